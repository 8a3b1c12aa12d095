//! Settings that apply to the whole S3 port or to all buckets, or give new buckets their defaults.

use std::time::Duration;

use coffer_access::acl::Ownership;
use coffer_s3_gateway::AllowedOrigin;
use coffer_storage_engine::bucket::Compression;

use super::error::ValueError;
use super::layers::{Entry, Layers};
use super::table::Setting;
use super::value;

const COMPATIBILITY: &str = "s3.compatibility";
const DAY: Duration = Duration::from_hours(24);

/// The server-wide side of bucket settings.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an independent setting")]
pub struct BucketSettings {
    /// Whether S3 requests are handled as MinIO does, where that differs from AWS.
    pub is_like_minio: bool,
    /// Whether new buckets block public access.
    pub block_public_access: bool,
    /// The object ownership of new buckets.
    pub object_ownership: Ownership,
    /// Origins that are allowed for buckets without a CORS configuration.
    pub cors_origins: Vec<String>,
    /// Whether customer keys are accepted over plain HTTP.
    pub allow_insecure_customer_keys: bool,
    /// Whether signatures of version 2 are accepted.
    pub signature_v2: bool,
    /// Whether anyone may read health details and metrics on the S3 port.
    pub has_public_metrics: bool,
    /// Whether objects are encrypted if neither their request nor their bucket says so.
    pub encrypt_by_default: bool,
    /// Which new objects are compressed in buckets without a setting of their own.
    pub compression: Compression,
    /// The length of a day in lifecycle rules, if it is shortened.
    pub lifecycle_day: Option<Duration>,
    /// How long access log lines are buffered.
    pub access_log_interval: Duration,
}

impl BucketSettings {
    pub(super) fn parse(layers: &mut Layers) -> Self {
        let is_like_minio = layers.value(COMPATIBILITY, is_minio);
        if is_like_minio {
            apply_minio_defaults(layers);
        }
        Self {
            is_like_minio,
            block_public_access: layers.value("s3.block_public_access", value::switch),
            object_ownership: layers.value("s3.object_ownership", ownership),
            cors_origins: layers.each("s3.cors_origins", origin),
            allow_insecure_customer_keys: layers
                .value("s3.allow_insecure_customer_keys", value::switch),
            signature_v2: layers.value("s3.signature_v2", value::switch),
            has_public_metrics: layers.value("s3.public_metrics", value::switch),
            encrypt_by_default: layers.value("encryption.by_default", value::switch),
            compression: layers.value("compression.default", compression),
            lifecycle_day: layers.optional("lifecycle.day", day).filter(|day| *day != DAY),
            access_log_interval: layers.value("log.bucket_interval", day),
        }
    }
}

fn is_minio(text: &str) -> Result<bool, ValueError> {
    match text.to_ascii_lowercase().as_str() {
        "aws" => Ok(false),
        "minio" => Ok(true),
        _ => Err(ValueError::unexpected(text, "aws or minio")),
    }
}

/// They are set like written values, so that the list of settings shows them with their cause.
fn apply_minio_defaults(layers: &mut Layers) {
    for (key, value) in [("s3.cors_origins", "*"), ("s3.block_public_access", "false")] {
        let setting = Setting::by_key(key).expect("it is in the table");
        // An empty list is a choice, but an empty switch is not.
        let is_chosen = |it: &Entry| setting.list || it.texts.iter().any(|text| !text.is_empty());
        if !layers.written(key).is_some_and(is_chosen) {
            layers.set(setting, vec![value.to_owned()], layers.origin(COMPATIBILITY));
        }
    }
}

fn ownership(text: &str) -> Result<Ownership, ValueError> {
    let expected = "BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter";
    Ownership::parse(text).ok_or_else(|| ValueError::unexpected(text, expected))
}

fn compression(text: &str) -> Result<Compression, ValueError> {
    let all = [Compression::Off, Compression::Unencrypted, Compression::All];
    let found = all.into_iter().find(|setting| text.eq_ignore_ascii_case(setting.name()));
    found.ok_or_else(|| ValueError::unexpected(text, "off, unencrypted or all"))
}

fn origin(text: &str) -> Result<String, ValueError> {
    let expected = "* or an origin such as https://app.example.com";
    let parsed = text.parse::<AllowedOrigin>();
    parsed.map(|_| text.to_owned()).map_err(|_| ValueError::unexpected(text, expected))
}

fn day(text: &str) -> Result<Duration, ValueError> {
    let day = value::span(text)?;
    let is_in_range = (Duration::from_secs(1)..=DAY).contains(&day);
    is_in_range.then_some(day).ok_or_else(|| ValueError::unexpected(text, "between 1 s and 1 d"))
}

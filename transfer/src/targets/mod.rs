//! Validates, shows and tests targets.

use std::pin::pin;
use std::time::Duration;

use coffer_access::Secret;
use coffer_access::policy::AccountNumber;
use coffer_access::targets::{Protocol, S3Settings, Target, TargetSecret};
use coffer_connectors::endpoint::Endpoint;
use coffer_connectors::guarded::InvalidRoute;
use coffer_mgmt_api::{TargetInfo, TargetKind, TargetTest, UpdateTarget};
use coffer_storage_engine::ports::World;
use coffer_types::{AccountId, BucketName, TargetName};
use futures::future::{self, BoxFuture, Either};

pub use crate::source::outbound;
use crate::source::{Source, explained};

const DEFAULT_REGION: &str = "us-east-1";
const TEXT_MAX: usize = 512;
/// A user is waiting for a test.
const TEST_TIMEOUT: Duration = Duration::from_secs(15);

/// A setting that a target cannot have. The message repeats no value, since that could be a secret.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct InvalidTarget {
    /// The field of the request.
    pub field: &'static str,
    message: String,
}

impl From<InvalidRoute> for InvalidTarget {
    fn from(error: InvalidRoute) -> Self {
        let field = match error {
            InvalidRoute::Url | InvalidRoute::Blocked(_) => "url",
            InvalidRoute::Ca | InvalidRoute::NoTrust => "ca",
            InvalidRoute::Proxy | InvalidRoute::ProxyBlocked(_) => "proxy",
        };
        Self { field, message: error.to_string() }
    }
}

/// A target with the default settings of its kind, which is not valid yet.
pub fn blank(kind: TargetKind) -> Target {
    let protocol = match kind {
        TargetKind::S3 => Protocol::S3(S3Settings {
            region: DEFAULT_REGION.to_owned(),
            access_key: String::new(),
            secret: TargetSecret(Secret::new("")),
            virtual_host: false,
            bucket: None,
        }),
    };
    Target { url: String::new(), ca: None, proxy: None, protocol }
}

/// The target with these changes, if it is valid then.
pub fn changed(target: Target, change: &UpdateTarget) -> Result<Target, InvalidTarget> {
    let Target { url, ca, proxy, protocol: Protocol::S3(old) } = target;
    let change = change.clone();
    let optional = |new: Option<String>, old| new.or(old).filter(|text| !text.is_empty());
    let secret = |text: coffer_mgmt_api::Hidden| TargetSecret(Secret::new(text.expose()));
    let settings = S3Settings {
        region: optional(change.region, Some(old.region)).unwrap_or(DEFAULT_REGION.to_owned()),
        access_key: change.access_key.unwrap_or(old.access_key),
        secret: change.secret.map_or(old.secret, secret),
        virtual_host: change.virtual_host.unwrap_or(old.virtual_host),
        bucket: optional(change.bucket, old.bucket),
    };
    let url = change.url.unwrap_or(url);
    let endpoint =
        Endpoint::read(url.trim()).filter(|_| url.len() <= TEXT_MAX).ok_or(InvalidRoute::Url)?;
    check(&settings, &endpoint)?;
    let target = Target {
        url: endpoint.url(),
        ca: optional(change.ca, ca),
        proxy: change.proxy.map(secret).or(proxy).filter(|it| !it.0.expose().is_empty()),
        protocol: Protocol::S3(settings),
    };
    outbound(&target)?;
    Ok(target)
}

fn check(settings: &S3Settings, endpoint: &Endpoint) -> Result<(), InvalidTarget> {
    let require = |holds: bool, field, message: &str| {
        if holds { Ok(()) } else { Err(InvalidTarget { field, message: message.to_owned() }) }
    };
    let has_only = |text: &str, is_allowed: fn(char) -> bool| {
        (1..=TEXT_MAX).contains(&text.len()) && text.chars().all(is_allowed)
    };
    let S3Settings { region, access_key, secret, virtual_host, bucket } = settings;
    let is_region = has_only(region, |c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    require(is_region, "region", "a region consists of letters, digits and hyphens")?;
    let is_key = has_only(access_key, |c| c.is_ascii_graphic());
    require(is_key, "accessKey", "an access key has 1 to 512 ASCII characters, without spaces")?;
    let is_secret = has_only(secret.0.expose(), |c| !c.is_control());
    require(is_secret, "secret", "a secret is one line of 1 to 512 characters")?;
    let has_name = endpoint.host.parse::<std::net::IpAddr>().is_err();
    require(has_name || !virtual_host, "virtualHost", "virtual-host addressing needs a host name")?;
    let is_place = bucket.as_deref().is_none_or(|place| {
        bucket_of(place).is_some()
            && !format!("{place}/").contains("./")
            && has_only(place, |c| c.is_ascii_alphanumeric() || "-_./".contains(c))
    });
    require(is_place, "bucket", "write BUCKET or BUCKET/PREFIX, with letters, digits and -_./")
}

fn bucket_of(place: &str) -> Option<BucketName> {
    BucketName::parse(place.split('/').next()?).ok()
}

/// A target of this account, as the API shows it.
pub fn shown(account: AccountId, name: &TargetName, target: &Target) -> TargetInfo {
    let S3Settings { region, access_key, virtual_host, bucket, .. } = target.s3().clone();
    TargetInfo {
        name: name.clone(),
        arn: format!("arn:aws:iam::{}:target/{name}", AccountNumber::of(account.as_bytes())),
        kind: TargetKind::S3,
        url: target.url.clone(),
        region,
        access_key,
        virtual_host,
        bucket,
        has_ca: target.ca.is_some(),
        proxy: target.proxy_address(),
    }
}

/// Lists the buckets of a target. If it has one for backups, its key may be limited to that.
pub fn test<'a>(target: &'a Target, world: &'a World) -> BoxFuture<'a, TargetTest> {
    Box::pin(async move {
        let list = pin!(async {
            let source = Source::new(target, world).map_err(|error| error.to_string())?;
            let Some(place) = &target.s3().bucket else {
                return source.buckets().await.map_err(|error| explained(&error));
            };
            let bucket = source.bucket(bucket_of(place).ok_or("its bucket is not valid")?);
            let prefix = place.split_once('/').map_or("", |(_, prefix)| prefix);
            bucket.check_listing(prefix).await.map_err(|error| explained(&error))?;
            Ok(source.buckets().await.unwrap_or_default())
        });
        let listed = match future::select(list, world.runtime.sleep(TEST_TIMEOUT)).await {
            Either::Left((listed, _)) => listed,
            Either::Right(_) => Err(format!(
                "{} gave no usable response within {} s",
                target.url,
                TEST_TIMEOUT.as_secs()
            )),
        };
        TargetTest { error: listed.as_ref().err().cloned(), buckets: listed.unwrap_or_default() }
    })
}

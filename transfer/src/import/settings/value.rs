//! The settings of a bucket that an import carries over.

use coffer_access::acl::{Acl, Ownership};
use coffer_access::cors::Cors;
use coffer_access::website::Website;
use coffer_access::{BucketRules, PublicAccessBlock, SimpleSettings};
use coffer_storage_engine::attributes::{DefaultRetention, Tags};
use coffer_storage_engine::bucket::Versioning;
use coffer_storage_engine::configuration::BucketConfiguration;
use coffer_storage_engine::keys::BucketEncryption;
use coffer_storage_engine::lifecycle::LifecycleRules;
use serde::{Deserialize, Serialize};

/// A setting. The names of the variants are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Setting {
    Versioning,
    Encryption,
    Ownership,
    Block,
    Acl,
    Cors,
    Tags,
    Website,
    Quota,
    Retention,
    Lifecycle,
    Policy,
}

// A new setting of buckets does not compile until it has a `Setting`, or a reason to be left out.
const _: fn(&BucketConfiguration, &BucketRules) = |configuration, rules| {
    let BucketConfiguration {
        versioning: _,
        lock: _,
        encryption: _,
        lifecycle: _,
        quota: _,
        // S3 does not report it. MinIO has one setting for the server, about which a move advises.
        compression: _,
    } = configuration;
    let BucketRules { policy: _, block: _, ownership: _, acl: _, predates_acls: _, simple: _ } =
        rules;
};
// Tags, CORS and the website are carried over. `left_out` reports logging and inventories.
const _: () = assert!(SimpleSettings::NAMES.len() == 5);

/// The value of one.
#[derive(Serialize)]
pub(super) enum Value {
    Versioning(Versioning),
    Encryption(BucketEncryption),
    Ownership(Ownership),
    Block(PublicAccessBlock),
    Acl(Acl),
    Cors(Cors),
    Tags(Tags),
    Website(Website),
    Quota(u64),
    Retention(DefaultRetention),
    Lifecycle(LifecycleRules),
    Policy(String),
}

impl Setting {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Versioning => "versioning",
            Self::Encryption => "default encryption",
            Self::Ownership => "object ownership",
            Self::Block => "public access block",
            Self::Acl => "ACL",
            Self::Cors => "CORS configuration",
            Self::Tags => "tag set",
            Self::Website => "website configuration",
            Self::Quota => "quota",
            Self::Retention => "default retention",
            Self::Lifecycle => "lifecycle configuration",
            Self::Policy => "policy",
        }
    }
}

impl Value {
    pub(super) fn digest(&self) -> String {
        let json = match self {
            Self::Policy(text) => serde_json::from_str(text).map(sorted),
            other => serde_json::to_value(other),
        };
        blake3::hash(json.unwrap_or_default().to_string().as_bytes()).to_hex().to_string()
    }
}

/// MinIO returns the lists of a policy in another order each time.
fn sorted(mut value: serde_json::Value) -> serde_json::Value {
    match &mut value {
        serde_json::Value::Array(items) => {
            *items = items.drain(..).map(sorted).collect();
            items.sort_by_cached_key(ToString::to_string);
        }
        serde_json::Value::Object(fields) => {
            fields.values_mut().for_each(|field| *field = sorted(field.take()));
            fields.sort_keys();
        }
        _ => {}
    }
    value
}

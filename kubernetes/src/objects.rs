//! The three kinds of objects. Their schemas are in helm/controller-kinds.yaml.
//!
//! Objects are watched untyped and parsed one at a time, so that one that cannot be parsed does not
//! stop the watch for all namespaces. No decision depends on a status, which a user might forge.

use coffer_mgmt_api::{CompressionMode, LifecycleRule, ObjectLock};
use coffer_types::BucketName;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::error::Error;

/// The label of the objects that the controller creates, and its value.
pub(crate) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
pub(crate) const CONTROLLER: &str = "coffer-controller";
pub(crate) const FINALIZER: &str = "coffer.internal/cleanup";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Bucket,
    Access,
    Binding,
}

impl Kind {
    pub(crate) const ALL: [Self; 3] = [Self::Bucket, Self::Access, Self::Binding];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Bucket => "Bucket",
            Self::Access => "BucketAccess",
            Self::Binding => "BucketBinding",
        }
    }

    pub(crate) fn resource(self) -> ApiResource {
        ApiResource::from_gvk(&GroupVersionKind::gvk("coffer.internal", "v1alpha1", self.name()))
    }

    /// The name of the bucket that an object of this kind is about.
    pub(crate) fn bucket_of(self, object: &DynamicObject) -> &str {
        match self {
            Self::Access => object.data["spec"]["bucketName"].as_str(),
            Self::Bucket | Self::Binding => object.metadata.name.as_deref(),
        }
        .unwrap_or_default()
    }
}

/// An object with its parsed specification.
pub(crate) struct Object<S> {
    pub(crate) raw: DynamicObject,
    pub(crate) bucket: BucketName,
    pub(crate) spec: S,
}

impl<S: DeserializeOwned> Object<S> {
    pub(crate) fn parse(kind: Kind, raw: DynamicObject) -> Result<Self, Error> {
        let bucket = BucketName::parse(kind.bucket_of(&raw)).map_err(Error::invalid_spec)?;
        let spec = S::deserialize(&raw.data["spec"]).map_err(Error::invalid_spec)?;
        Ok(Self { raw, bucket, spec })
    }
}

impl<S> Object<S> {
    pub(crate) fn name(&self) -> &str {
        self.raw.metadata.name.as_deref().unwrap_or_default()
    }

    pub(crate) fn namespace(&self) -> &str {
        self.raw.metadata.namespace.as_deref().unwrap_or_default()
    }

    pub(crate) fn uid(&self) -> &str {
        self.raw.metadata.uid.as_deref().unwrap_or_default()
    }

    pub(crate) fn is_being_deleted(&self) -> bool {
        self.raw.metadata.deletion_timestamp.is_some()
    }
}

pub(crate) type Bucket = Object<BucketSpec>;
pub(crate) type Access = Object<AccessSpec>;
pub(crate) type Binding = Object<BindingSpec>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct BucketSpec {
    pub(crate) versioning: bool,
    pub(crate) quota: Option<Quantity>,
    /// Without it, the bucket keeps the mode that it has.
    pub(crate) compression: Option<CompressionMode>,
    pub(crate) object_lock: Option<ObjectLock>,
    #[serde(default)]
    pub(crate) lifecycle: Vec<LifecycleRule>,
    pub(crate) policy: Option<Map<String, Value>>,
    pub(crate) deletion_policy: DeletionPolicy,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum DeletionPolicy {
    Retain,
    Delete,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AccessSpec {
    pub(crate) permission: Permission,
    #[serde(default)]
    pub(crate) prefix: String,
    pub(crate) secret_name: Option<String>,
    #[serde(default)]
    pub(crate) rotation: String,
    pub(crate) overlap_seconds: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Permission {
    ReadOnly,
    ReadWrite,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct BindingSpec {
    pub(crate) namespace: String,
    #[serde(default)]
    pub(crate) readers: Vec<String>,
    #[serde(default)]
    pub(crate) writers: Vec<String>,
    #[serde(default)]
    pub(crate) allow_policy_grants: bool,
}

/// A number of bytes: an integer, or a whole number with one of Kubernetes' suffixes.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) struct Quantity(pub(crate) u64);

impl TryFrom<Value> for Quantity {
    type Error = String;

    fn try_from(value: Value) -> Result<Self, String> {
        let bytes = value.as_u64().or_else(|| parse_bytes(value.as_str()?));
        bytes.map(Self).ok_or_else(|| format!("{value} is not a size below 16Ei, such as 10Gi"))
    }
}

fn parse_bytes(text: &str) -> Option<u64> {
    let (digits, suffix) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let unit = |base: u64, suffixes: [&str; 6]| {
        (0..).zip(suffixes).find(|(_, known)| *known == suffix).map(|(power, _)| base.pow(power))
    };
    let decimal = unit(1000, ["", "k", "M", "G", "T", "P"]);
    let binary = unit(1024, ["", "Ki", "Mi", "Gi", "Ti", "Pi"]);
    digits.parse::<u64>().ok()?.checked_mul(decimal.or(binary)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_the_suffixes_of_kubernetes() {
        for (text, bytes) in [("7", 7), ("2k", 2000), ("2Ki", 2048), ("3Pi", 3 << 50)] {
            assert_eq!(parse_bytes(text), Some(bytes), "{text}");
        }
        for text in ["", "Gi", "1GB", "1m", "1.5Gi", "-1", "16384Pi"] {
            assert_eq!(parse_bytes(text), None, "{text}");
        }
    }
}

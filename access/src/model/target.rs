//! Targets: other servers that this one connects to. Field order is part of the stored format.

use serde::{Deserialize, Serialize};

use super::secret::Secret;

/// A target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// Where it is.
    pub url: String,
    /// PEM certificates to trust in place of the machine's.
    pub ca: Option<String>,
    /// The URL of a proxy, which may contain a password.
    pub proxy: Option<TargetSecret>,
    /// Its protocol, and the settings of that.
    pub protocol: Protocol,
}

/// What a target speaks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    /// An S3 store.
    S3(S3Settings),
}

/// The settings of an S3 target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct S3Settings {
    /// The region to sign for, until the server names another.
    pub region: String,
    /// The id of the access key.
    pub access_key: String,
    /// Its secret.
    pub secret: TargetSecret,
    /// Whether the bucket goes into the host name instead of the path.
    pub virtual_host: bool,
    /// `BUCKET` or `BUCKET/PREFIX`, if backups may be stored there.
    pub bucket: Option<String>,
}

/// A secret that can be serialized, for the encrypted record of a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TargetSecret(pub Secret);

impl Serialize for TargetSecret {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.expose().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for TargetSecret {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&str>::deserialize(deserializer).map(|text| Self(Secret::new(text)))
    }
}

impl Target {
    /// Its S3 settings.
    pub fn s3(&self) -> &S3Settings {
        let Protocol::S3(settings) = &self.protocol;
        settings
    }

    /// The URL of its proxy, without user and password.
    pub fn proxy_address(&self) -> Option<String> {
        let (scheme, rest) = self.proxy.as_ref()?.0.expose().split_once("://")?;
        Some(format!("{scheme}://{}", rest.rsplit('@').next()?))
    }
}

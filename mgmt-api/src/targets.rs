//! Targets: other servers that this one connects to.

use std::fmt;

use coffer_types::{BucketName, TargetName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Hidden;

/// The protocol of a target.
#[derive(Clone, Debug, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum TargetKind {
    /// An S3 store.
    S3,
    /// An HTTP endpoint for events.
    Webhook,
    /// A Kafka cluster.
    Kafka,
    /// A NATS server.
    Nats,
    /// An AMQP 0-9-1 broker.
    Amqp,
    /// A server of packages, to import from.
    Registry,
}

impl TargetKind {
    /// Every kind.
    pub const ALL: [Self; 6] =
        [Self::S3, Self::Webhook, Self::Kafka, Self::Nats, Self::Amqp, Self::Registry];

    /// Its name in JSON and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::S3 => "s3",
            Self::Webhook => "webhook",
            Self::Kafka => "kafka",
            Self::Nats => "nats",
            Self::Amqp => "amqp",
            Self::Registry => "registry",
        }
    }

    /// Whether it is a webhook or a broker.
    pub fn receives_events(self) -> bool {
        !matches!(self, Self::S3 | Self::Registry)
    }
}

/// A target, without its secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetInfo {
    /// Its name.
    pub name: TargetName,
    /// Its name in policies.
    pub arn: String,
    /// Its protocol.
    pub kind: TargetKind,
    /// Where it is. The path and query of a webhook are shown as `/***`.
    pub url: String,
    /// The region that requests are signed for; empty except for S3.
    pub region: String,
    /// The ID of its access key; empty except for S3.
    pub access_key: String,
    /// Whether the bucket goes into the host name instead of the path.
    pub virtual_host: bool,
    /// Where backups are stored: `BUCKET` or `BUCKET/PREFIX`.
    pub bucket: Option<String>,
    /// Whether it has its own CA.
    pub has_ca: bool,
    /// Its proxy, without user and password.
    pub proxy: Option<String>,
    /// The most requests that deliveries send at once; null for the default of 32.
    pub concurrency: Option<u32>,
    /// How long a request may go without progress; null for the default: 30 for S3, otherwise 10.
    pub timeout_seconds: Option<u32>,
    /// The bandwidth of deliveries; null if it is unlimited.
    pub bytes_per_second: Option<u64>,
    /// How it receives events; null for S3 and for a registry.
    pub events: Option<EventTargetInfo>,
    /// The credentials of a registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registry: Option<RegistryTargetInfo>,
    /// Whether it works.
    pub health: HealthOfTarget,
    /// What uses it. Backups and imports are listed only for a caller who may see them.
    pub used_by: Vec<TargetUser>,
    /// In the response to a save: its test. Null with `noTest`, or without `coffer:UseTarget`.
    pub test: Option<TargetTest>,
}

/// How Coffer signs in to a server of packages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RegistryTargetInfo {
    /// Its user.
    pub username: Option<String>,
    /// Whether it has a token.
    pub has_token: bool,
}

/// What the tests and uses of a target have shown since it was saved, or since the leader started.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct HealthOfTarget {
    /// `working`, `failing` or `unused`. More may be added.
    pub state: String,
    /// When its failures began.
    pub failing_since: Option<Timestamp>,
    /// Its last error; only for a caller with `coffer:UseTarget` on it.
    pub error: Option<String>,
    /// When it last worked.
    pub last_success_at: Option<Timestamp>,
}

impl HealthOfTarget {
    /// Its last test or use succeeded.
    pub const WORKING: &str = "working";
    /// Its last test or use failed.
    pub const FAILING: &str = "failing";
    /// It was neither tested nor used.
    pub const UNUSED: &str = "unused";
}

impl Default for HealthOfTarget {
    fn default() -> Self {
        let state = Self::UNUSED.to_owned();
        Self { state, failing_since: None, error: None, last_success_at: None }
    }
}

/// Something that uses a target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetUser {
    /// `notifications`, `replication`, `backups`, `import`, `alerts` or `tier`. More may be added.
    pub kind: String,
    /// The bucket whose rules use it.
    pub bucket: Option<BucketName>,
    /// Whether the target cannot be deleted while this uses it.
    pub prevents_deletion: bool,
}

impl fmt::Display for TargetUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.bucket {
            Some(bucket) => write!(f, "{} of {bucket}", self.kind),
            None => f.write_str(&self.kind),
        }
    }
}

/// The settings of a target that receives events. Those of other kinds are null.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct EventTargetInfo {
    /// Its name in notification rules: `arn:coffer:sqs::NAME:KIND`.
    pub arn: String,
    /// The Kafka topic, NATS subject or AMQP routing key.
    pub topic: Option<String>,
    /// The user at a broker.
    pub username: Option<String>,
    /// Kafka's SASL mechanism: `plain` (the default), `scram-sha-256` or `scram-sha-512`.
    pub sasl: Option<String>,
    /// Whether a NATS stream must acknowledge each event.
    pub jetstream: Option<bool>,
    /// The AMQP exchange; empty for the default exchange.
    pub exchange: Option<String>,
    /// Whether a webhook or a NATS target has a token.
    pub has_token: Option<bool>,
    /// Whether a webhook has a signing secret.
    pub signed: Option<bool>,
}

/// Lists the targets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListTargets {}

/// All targets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Targets {
    /// By name.
    pub targets: Vec<TargetInfo>,
}

/// Gets a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetTarget {}

/// Creates a target, and tests it. A failed test does not fail the request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateTarget {
    /// Its name.
    pub name: TargetName,
    /// Its protocol.
    pub kind: TargetKind,
    /// `url` is required. S3 also needs `accessKey` and `secret`, Kafka and NATS need `topic`, and
    /// AMQP needs `username`, `secret`, and `topic` or `exchange`.
    pub settings: UpdateTarget,
}

/// Changes the settings that are given, and tests the target. An empty text removes an optional one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UpdateTarget {
    /// Scheme, host and port. A webhook or a registry may have a path, and a broker several hosts.
    #[serde(default)]
    pub url: Option<String>,
    /// The region to sign for; `us-east-1` by default.
    #[serde(default)]
    pub region: Option<String>,
    /// The ID of the access key.
    #[serde(default)]
    pub access_key: Option<String>,
    /// The secret key, a user's password or a webhook's signing secret. It is never returned.
    #[serde(default)]
    pub secret: Option<Hidden>,
    /// Whether the bucket goes into the host name instead of the path.
    #[serde(default)]
    pub virtual_host: Option<bool>,
    /// `BUCKET` or `BUCKET/PREFIX`, for backups. Requires `coffer:SetBackupRemote`.
    #[serde(default)]
    pub bucket: Option<String>,
    /// PEM certificates to trust in place of the machine's.
    #[serde(default)]
    pub ca: Option<String>,
    /// The URL of an HTTP proxy. Its user and password are never returned.
    #[serde(default)]
    pub proxy: Option<Hidden>,
    /// The Kafka topic, NATS subject or AMQP routing key.
    #[serde(default)]
    pub topic: Option<String>,
    /// The user at a broker or a registry.
    #[serde(default)]
    pub username: Option<String>,
    /// Kafka's SASL mechanism: `plain` (the default), `scram-sha-256` or `scram-sha-512`.
    #[serde(default)]
    pub sasl: Option<String>,
    /// Whether a NATS stream must acknowledge each event.
    #[serde(default)]
    pub jetstream: Option<bool>,
    /// The AMQP exchange; empty for the default exchange.
    #[serde(default)]
    pub exchange: Option<String>,
    /// The token of a webhook, a registry or a NATS target. It is never returned. Except for NATS, one
    /// with a space is the whole `Authorization` header.
    #[serde(default)]
    pub token: Option<Hidden>,
    /// The most requests that deliveries send at once, up to 256; 0 restores the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u32>,
    /// How long a request may go without progress, up to 3,600; 0 restores the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout_seconds: Option<u32>,
    /// The bandwidth of deliveries, at least 16,384; 0 is unlimited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes_per_second: Option<u64>,
    /// Saves the settings without contacting the target.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_test: bool,
}

/// Deletes a target. An import that uses it stops.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteTarget {}

/// Connects to a target with its credentials. One that receives events is sent an `s3:TestEvent`,
/// and a bucket for backups must allow writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TestTarget {}

/// The result of a test.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetTest {
    /// What went wrong; null if the target works.
    pub error: Option<String>,
    /// The buckets that its key can list, or the repositories of a registry.
    pub buckets: Vec<String>,
    /// Its response to the test event.
    pub response: Option<String>,
}

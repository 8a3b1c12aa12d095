//! Validates and shows targets, and knows their health.

mod events;
mod health;
mod limits;
mod log;
mod registry;
mod secrets;
mod settings;

use coffer_access::policy::AccountNumber;
use coffer_connectors::guarded::InvalidRoute;
use coffer_control_plane::targets::{Protocol, S3Settings, Target};
use coffer_mgmt_api::{
    EventTargetInfo, HealthOfTarget, RegistryTargetInfo, TargetInfo, TargetKind,
};
use coffer_types::{AccountId, TargetName};

pub use self::events::publisher;
pub(crate) use self::events::test_event;
pub use self::health::{FailingTarget, SAVE_TEST_TIMEOUT, TEST_TIMEOUT, TargetHealth};
pub(crate) use self::limits::{concurrency, limiter, requests_max, timeout};
pub use self::log::TargetLog;
pub(crate) use self::registry::remote_registry;
pub use self::settings::{blank, changed};
pub(crate) use self::settings::{bucket_of, split_place};
pub(crate) use crate::source::outbound;
pub use crate::source::{s3_client, s3_signer};

/// Shown in place of the path and query of a webhook.
const HIDDEN_PATH: &str = "/***";

/// A setting that a target cannot have. The message repeats no value, since that could be a secret.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct InvalidTarget {
    /// The field of the request.
    pub field: &'static str,
    message: String,
}

impl InvalidTarget {
    fn new(field: &'static str, message: impl Into<String>) -> Self {
        Self { field, message: message.into() }
    }
}

impl From<InvalidRoute> for InvalidTarget {
    fn from(error: InvalidRoute) -> Self {
        let field = match error {
            InvalidRoute::Url | InvalidRoute::Blocked(_) => "url",
            InvalidRoute::Ca | InvalidRoute::NoTrust => "ca",
            InvalidRoute::Proxy | InvalidRoute::ProxyBlocked(_) => "proxy",
            InvalidRoute::NotS3 => "kind",
        };
        Self { field, message: error.to_string() }
    }
}

/// The settings of a target of this account, as the API shows them.
pub fn shown(account: AccountId, name: &TargetName, target: &Target) -> TargetInfo {
    let S3Settings { region, access_key, virtual_host, bucket, .. } =
        target.s3().cloned().unwrap_or_default();
    let kind = match target.protocol {
        Protocol::S3(_) => TargetKind::S3,
        Protocol::Webhook(_) => TargetKind::Webhook,
        Protocol::Kafka(_) => TargetKind::Kafka,
        Protocol::Nats(_) => TargetKind::Nats,
        Protocol::Amqp(_) => TargetKind::Amqp,
        Protocol::Registry(_) => TargetKind::Registry,
    };
    TargetInfo {
        name: name.clone(),
        arn: format!("arn:aws:iam::{}:target/{name}", AccountNumber::of(account.as_bytes())),
        kind,
        url: shown_url(target),
        region,
        access_key,
        virtual_host,
        bucket,
        has_ca: target.ca.is_some(),
        proxy: target.proxy_address(),
        concurrency: target.limits.concurrency,
        timeout_seconds: target.limits.timeout_seconds,
        bytes_per_second: target.limits.bytes_per_second,
        events: shown_events(name, target),
        registry: target.registry().map(|it| RegistryTargetInfo {
            username: it.login.as_ref().map(|login| login.user.clone()),
            has_token: it.token.is_some(),
        }),
        health: HealthOfTarget::default(),
        used_by: Vec::new(),
        test: None,
    }
}

fn shown_url(target: &Target) -> String {
    let has_path =
        matches!(&target.protocol, Protocol::Webhook(it) if it.path.0.expose().len() > 1);
    format!("{}{}", target.url, if has_path { HIDDEN_PATH } else { "" })
}

fn shown_events(name: &TargetName, target: &Target) -> Option<EventTargetInfo> {
    let mut info = EventTargetInfo {
        arn: format!("arn:coffer:sqs::{name}:{}", target.kind()),
        topic: target.topic().map(str::to_owned),
        username: target.login().map(|login| login.user.clone()),
        ..EventTargetInfo::default()
    };
    match &target.protocol {
        Protocol::S3(_) | Protocol::Registry(_) => return None,
        Protocol::Webhook(it) => {
            info.has_token = Some(it.token.is_some());
            info.signed = Some(it.signing_secret.is_some());
        }
        Protocol::Kafka(it) => info.sasl = Some(it.sasl.clone()),
        Protocol::Nats(it) => {
            info.has_token = Some(it.token.is_some());
            info.jetstream = Some(it.jetstream);
        }
        Protocol::Amqp(it) => info.exchange = Some(it.exchange.clone()),
    }
    Some(info)
}

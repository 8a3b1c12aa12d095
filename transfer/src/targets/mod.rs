//! Validates, shows and tests targets.

mod events;
mod settings;

use std::pin::pin;
use std::time::Duration;

use coffer_access::policy::AccountNumber;
use coffer_access::targets::{Protocol, S3Settings, Target};
use coffer_connectors::guarded::InvalidRoute;
use coffer_mgmt_api::{EventTargetInfo, TargetInfo, TargetKind, TargetTest};
use coffer_storage_engine::ports::World;
use coffer_types::{AccountId, TargetName};
use futures::future::{self, BoxFuture, Either};

pub use self::events::publisher;
use self::settings::bucket_of;
pub use self::settings::{blank, changed};
pub use crate::source::outbound;
use crate::source::{Source, explained};

/// Shown in place of the path and query of a webhook.
const HIDDEN_PATH: &str = "/***";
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

/// A target of this account, as the API shows it.
pub fn shown(account: AccountId, name: &TargetName, target: &Target) -> TargetInfo {
    let S3Settings { region, access_key, virtual_host, bucket, .. } =
        target.s3().cloned().unwrap_or_default();
    TargetInfo {
        name: name.clone(),
        arn: format!("arn:aws:iam::{}:target/{name}", AccountNumber::of(account.as_bytes())),
        kind: match target.protocol {
            Protocol::S3(_) => TargetKind::S3,
            Protocol::Webhook(_) => TargetKind::Webhook,
            Protocol::Kafka(_) => TargetKind::Kafka,
            Protocol::Nats(_) => TargetKind::Nats,
            Protocol::Amqp(_) => TargetKind::Amqp,
        },
        url: shown_url(target),
        region,
        access_key,
        virtual_host,
        bucket,
        has_ca: target.ca.is_some(),
        proxy: target.proxy_address(),
        events: shown_events(name, target),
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
        Protocol::S3(_) => return None,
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

/// Lists the buckets of an S3 target, or sends a test event to any other.
pub fn test<'a>(target: &'a Target, world: &'a World) -> BoxFuture<'a, TargetTest> {
    Box::pin(async move {
        let tested = match target.s3() {
            Some(settings) => list_buckets(target, settings, world).await,
            None => send_test_event(target, world).await,
        };
        tested.unwrap_or_else(|error| TargetTest { error: Some(error), ..TargetTest::default() })
    })
}

async fn send_test_event(target: &Target, world: &World) -> Result<TargetTest, String> {
    let publisher = publisher(target).map_err(|error| error.to_string())?;
    let sent = publisher.publish(&events::test_event(world)).await;
    let response = sent.map_err(|error| error.to_string())?;
    Ok(TargetTest { response: Some(response), ..TargetTest::default() })
}

/// If the target has a bucket for backups, its key may be limited to that.
async fn list_buckets(
    target: &Target,
    settings: &S3Settings,
    world: &World,
) -> Result<TargetTest, String> {
    let list = pin!(async {
        let source = Source::new(target, world).map_err(|error| error.to_string())?;
        let Some(place) = &settings.bucket else {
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
    Ok(TargetTest { buckets: listed?, ..TargetTest::default() })
}

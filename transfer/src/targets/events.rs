//! The publishers of targets that receive events, and their test message.

use coffer_connectors::publish::{
    BrokerConfig, Destination, InvalidPublisher, Login, Message, Publisher, WebhookConfig,
};
use coffer_control_plane::targets::{Protocol, Target, TargetSecret};
use coffer_storage_engine::ports::World;
use coffer_types::calendar::Date;

use super::{InvalidTarget, outbound, timeout};

/// A client for a target that is not an S3 store. Keep it, because it holds the connections, and
/// creating it may read the machine's certificates.
pub fn publisher(target: &Target) -> Result<Publisher, InvalidTarget> {
    let exposed = |secret: &TargetSecret| secret.0.expose().to_owned().into();
    let destination = match &target.protocol {
        Protocol::S3(_) => {
            return Err(InvalidTarget::new("kind", "an S3 target cannot receive events"));
        }
        Protocol::Registry(_) => {
            return Err(InvalidTarget::new("kind", "a registry cannot receive events"));
        }
        Protocol::Webhook(it) => {
            return Ok(Publisher::webhook(WebhookConfig {
                outbound: outbound(target)?,
                url: &format!("{}{}", target.url, it.path.0.expose()),
                token: it.token.as_ref().map(|token| token.0.expose()),
                signing_secret: it.signing_secret.as_ref().map(|secret| secret.0.expose()),
                timeout: timeout(target),
            })?);
        }
        Protocol::Kafka(it) => {
            Destination::Kafka { topic: it.topic.clone(), sasl: it.sasl.parse()? }
        }
        Protocol::Nats(it) => Destination::Nats {
            subject: it.subject.clone(),
            jetstream: it.jetstream,
            token: it.token.as_ref().map(exposed),
        },
        Protocol::Amqp(it) => {
            Destination::Amqp { exchange: it.exchange.clone(), routing_key: it.routing_key.clone() }
        }
    };
    let login =
        target.login().map(|it| Login { user: it.user.clone(), password: exposed(&it.password) });
    Ok(Publisher::broker(BrokerConfig {
        url: &target.url,
        ca: target.ca.as_deref(),
        login,
        destination,
        timeout: timeout(target),
    })?)
}

/// AWS's `s3:TestEvent`. A test of a target concerns no bucket. The field `text` is an addition
/// for the webhooks of chat services, which reject a message without it.
pub(crate) fn test_event(world: &World) -> Message {
    let id = format!("test-{:016x}", world.rand.next_u64());
    let body = serde_json::json!({
        "Service": "Amazon S3",
        "Event": "s3:TestEvent",
        "Time": Date::of(world.clock.wall()).to_string(),
        "Bucket": "",
        "RequestId": id,
        "HostId": "coffer",
        "text": "This is a test event from Coffer.",
    });
    Message { key: id.clone(), id, body: body.to_string().into() }
}

impl From<InvalidPublisher> for InvalidTarget {
    fn from(error: InvalidPublisher) -> Self {
        let field = match error {
            InvalidPublisher::Route(route) => return route.into(),
            InvalidPublisher::Url(_) => "url",
            InvalidPublisher::CaWithoutTls(_) => "ca",
            InvalidPublisher::Token => "token",
            InvalidPublisher::SigningSecret => "secret",
            InvalidPublisher::Sasl => "sasl",
            InvalidPublisher::Topic(_) => "topic",
            InvalidPublisher::Exchange => "exchange",
            InvalidPublisher::NoLogin => "username",
        };
        Self::new(field, error.to_string())
    }
}

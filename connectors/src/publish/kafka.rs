//! Produces to a Kafka topic. The library always asks for `acks=all`.
//!
//! It also resolves names and follows the cluster's metadata itself, so the address guard covers
//! only the configured servers.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Buf;
use futures::future::BoxFuture;
use rskafka::chrono::DateTime;
use rskafka::client::error::Error;
use rskafka::client::partition::{Compression, PartitionClient, UnknownTopicHandling};
use rskafka::client::{Client, ClientBuilder, Credentials, SaslConfig};
use rskafka::record::Record;
use rskafka::{BackoffConfig, BackoffError, ConnectionError};
use tokio::sync::OnceCell;

use super::broker::{Dial, Producer};
use super::{Message, PublishError, Sasl};

/// The metadata of all topics must fit.
const RESPONSE_MAX: usize = 32 << 20;
/// Allows one retry, which replaces a connection that the broker closed while it was idle.
const BACKOFF: BackoffConfig = BackoffConfig {
    init_backoff: Duration::from_millis(20),
    max_backoff: Duration::from_millis(20),
    base: 2.0,
    deadline: Some(Duration::from_millis(30)),
};

pub(super) struct Kafka {
    client: Client,
    topic: String,
    /// At least one.
    partitions: Vec<Partition>,
}

struct Partition {
    id: i32,
    client: OnceCell<PartitionClient>,
}

pub(super) async fn connect(
    dial: Dial<'_>,
    topic: &str,
    sasl: Sasl,
) -> Result<Kafka, PublishError> {
    let Dial { settings, server, address, .. } = dial;
    let builder = if server.tls {
        ClientBuilder::new(vec![server.authority.clone()])
            .tls_config(Arc::new(settings.tls.clone()))
    } else {
        ClientBuilder::new(vec![address.to_string()])
    };
    let mut builder =
        builder.client_id("coffer").max_message_size(RESPONSE_MAX).backoff_config(BACKOFF);
    if let Some(login) = &settings.login {
        let credentials = Credentials::new(login.user.clone(), login.password.to_string());
        builder = builder.sasl_config(match sasl {
            Sasl::Plain => SaslConfig::Plain(credentials),
            Sasl::ScramSha256 => SaslConfig::ScramSha256(credentials),
            Sasl::ScramSha512 => SaslConfig::ScramSha512(credentials),
        });
    }
    let client = builder.build().await?;
    let topics = client.list_topics().await?;
    let ids = topics.into_iter().filter(|it| it.name == topic).flat_map(|it| it.partitions);
    let partitions: Vec<_> = ids.map(|id| Partition { id, client: OnceCell::new() }).collect();
    if partitions.is_empty() {
        return Err(PublishError::rejected("the topic does not exist, or the user may not see it"));
    }
    Ok(Kafka { client, topic: topic.to_owned(), partitions })
}

impl Producer for Kafka {
    fn send<'a>(&'a self, message: &'a Message) -> BoxFuture<'a, Result<String, PublishError>> {
        Box::pin(async move {
            // Another hash would reorder the events of a key across an upgrade.
            let hash = digest(&SHA256, message.key.as_bytes()).as_ref().get_u32();
            let Partition { id, client } = &self.partitions[hash as usize % self.partitions.len()];
            let open =
                || self.client.partition_client(&self.topic, *id, UnknownTopicHandling::Error);
            let client = client.get_or_try_init(open).await?;
            let record = Record {
                key: Some(message.key.clone().into()),
                value: Some(message.body.to_vec()),
                headers: [("id".to_owned(), message.id.clone().into())].into(),
                timestamp: DateTime::UNIX_EPOCH + UNIX_EPOCH.elapsed().unwrap_or_default(),
            };
            let offsets = client.produce(vec![record], Compression::NoCompression).await?;
            Ok(format!("partition {id}, offset {}", offsets.first().ok_or(PublishError::Closed)?))
        })
    }
}

impl From<Error> for PublishError {
    fn from(error: Error) -> Self {
        use BackoffError::DeadlineExceded;
        match error {
            Error::Connection(ConnectionError::RetryFailed(DeadlineExceded { source, .. })) => {
                Self::connect(source)
            }
            Error::RetryFailed(DeadlineExceded { source, .. }) => {
                source.downcast::<Error>().map_or_else(Self::rejected, |cause| (*cause).into())
            }
            Error::Connection(cause) => Self::connect(cause),
            Error::ServerError { protocol_error, .. } => Self::rejected(protocol_error),
            other => Self::rejected(other),
        }
    }
}

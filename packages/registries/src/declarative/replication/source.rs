//! The repository that a follower pulls from.

use bytes::{Bytes, BytesMut};
use coffer_access::Follow;
use futures::TryStreamExt;
use futures::stream::BoxStream;
use hyper::StatusCode;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::batch::Batch;
use crate::declarative::data::EventBlob;
use crate::declarative::upstream;
use crate::failure::{Failure, Kind};
use crate::store::Writer;

/// The bytes of events that a follower asks for. Each follower holds one batch in memory.
const BATCH_BYTES: usize = 1 << 20;
/// A response may exceed that by one event and the list of collected blobs.
const RESPONSE_MAX: usize = 4 * BATCH_BYTES;

pub(super) type Chunks = BoxStream<'static, Result<Bytes, Failure>>;

pub(super) struct Source<'a> {
    /// Of the follower.
    pub(super) writer: &'a Writer,
    pub(super) follow: &'a Follow,
}

impl Source<'_> {
    /// Fails once an administrator has stopped following this source.
    pub(super) fn require_followed(&self) -> Result<(), Failure> {
        let connections = self.writer.shared.access.connections(self.writer.repository());
        if connections.follow.as_ref() == Some(self.follow) {
            return Ok(());
        }
        Err(Failure::new(Kind::Conflict, "the repository no longer follows this source"))
    }

    pub(super) async fn batch(&self, after: u64, limit: usize) -> Result<Batch, Failure> {
        let path = format!("/-/events?after={after}&limit={limit}&bytes={BATCH_BYTES}");
        let chunks = self.get(&path, "check that the URL is that of a declarative repository");
        let (mut chunks, mut body) = (chunks.await?, BytesMut::new());
        while let Some(chunk) = chunks.try_next().await? {
            if body.len() + chunk.len() > RESPONSE_MAX {
                return Err(failed(&format!("sent a batch of more than {RESPONSE_MAX} bytes")));
            }
            body.extend_from_slice(&chunk);
        }
        let batch = Batch::parse(&body)?;
        if batch.after != after || (batch.events.is_empty() && batch.head > after) {
            return Err(failed(&format!("did not send the events after {after}")));
        }
        Ok(batch)
    }

    /// The bytes of a blob, which the caller must verify.
    pub(super) async fn blob(&self, blob: &EventBlob) -> Result<Chunks, Failure> {
        let store = utf8_percent_encode(&blob.store, NON_ALPHANUMERIC);
        let path = format!("/-/blobs/{store}/{}", blob.digest);
        self.get(&path, "if this persists, run `coffer registry verify` there").await
    }

    async fn get(&self, path: &str, remedy_if_missing: &str) -> Result<Chunks, Failure> {
        self.require_followed()?;
        let (shared, repository) = (&self.writer.shared, self.writer.repository());
        let fetched = upstream::fetch_source(shared, repository, self.follow, path).await?;
        let remedy = match fetched.status {
            StatusCode::OK => return Ok(fetched.body),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                "follow it with a token that may read all its packages, at a URL that does not redirect"
            }
            StatusCode::NOT_FOUND => remedy_if_missing,
            _ => "see its log",
        };
        Err(failed(&format!("responded with status {}: {remedy}", fetched.status.as_u16())))
    }
}

fn failed(what: &str) -> Failure {
    Failure::new(Kind::BadGateway, format!("the source {what}"))
}

//! Sweeps on request, and the export and import of events with their blobs.

use bytes::Bytes;
use coffer_access::action::AdministerRepository;
use coffer_repo_schema::{BlobStore, Schema};
use coffer_storage_engine::object::{ObjectError, ReadCondition};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};

use super::handle::{DeclarativeRepository, Opened};
use crate::declarative::data::{self, Upload, View};
use crate::declarative::replication::{self, Applied, Batch, BatchRequest, ReplicationStatus};
use crate::declarative::retention::{self, SweepReport};
use crate::failure::{Failure, quoted};
use crate::service::{Inbound, StreamedRequest};

/// A blob that is being read.
pub struct BlobDownload {
    /// Its size in bytes.
    pub size: u64,
    /// Its bytes. An error must abort the response.
    pub chunks: BoxStream<'static, Result<Bytes, Failure>>,
}

impl DeclarativeRepository {
    /// Applies the retention rules and deletes unreferenced blobs.
    pub fn sweep(&self, dry_run: bool) -> BoxFuture<'_, Result<SweepReport, Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.administer().await?;
            // A sweep is how a full drive gets space.
            let writer = self.asker.write_urgently(AdministerRepository, None)?;
            retention::sweep(&writer, &loaded, dry_run).await
        })
    }

    /// The state of the event log and of the follower.
    pub fn replication(&self) -> BoxFuture<'_, Result<ReplicationStatus, Failure>> {
        Box::pin(async move {
            let writer = self.asker.write(AdministerRepository, None)?;
            replication::status(&self.asker.shared, &writer).await
        })
    }

    /// The batch of events after the sequence number `after`, as JSON.
    pub fn read_events(
        &self,
        after: u64,
        limit: Option<usize>,
    ) -> BoxFuture<'_, Result<String, Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.administer().await?;
            let request = BatchRequest { after, events: limit, bytes: None };
            Ok(replication::read_batch(&self.asker, &loaded, request).await?.to_text())
        })
    }

    /// Applies a batch. With `restart`, the position in the source's log is forgotten first.
    pub fn apply_events<'a>(
        &'a self,
        batch: &'a str,
        restart: bool,
    ) -> BoxFuture<'a, Result<Applied, Failure>> {
        Box::pin(async move {
            let Opened { objects, loaded } = self.administer().await?;
            let batch = Batch::parse(batch.as_bytes())?;
            if restart {
                replication::restart(&objects).await?;
            }
            replication::apply_batch(&objects, &loaded, &batch).await
        })
    }

    /// Opens a blob; `None` if it is not stored. It can belong to any package, so the caller must
    /// be allowed to read all of them.
    pub fn read_blob<'a>(
        &'a self,
        store: &'a str,
        digest: &'a str,
    ) -> BoxFuture<'a, Result<Option<BlobDownload>, Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.administer().await?;
            let (reader, store) =
                (self.asker.read_everything()?, blob_store(&loaded.schema, store)?);
            let Some(blob) = View::new(&reader, &loaded).find_blob(store, digest).await? else {
                return Ok(None);
            };
            match reader.0.get(&blob.path, None, ReadCondition::default()).await {
                Ok(read) => {
                    let chunks = read.body.map_err(Failure::from).boxed();
                    Ok(Some(BlobDownload { size: read.info.size, chunks }))
                }
                Err(ObjectError::NoSuchKey { .. }) => Ok(None),
                Err(error) => Err(error.into()),
            }
        })
    }

    /// Stores a request's body, which must have this digest.
    pub fn write_blob<'a>(
        &'a self,
        store: &'a str,
        digest: &'a str,
        request: StreamedRequest,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let mut body = self.inbound(request);
            let stored = self.put_blob(store, digest, &mut body).await;
            body.drain().await;
            stored
        })
    }

    async fn put_blob(&self, store: &str, digest: &str, body: &mut Inbound) -> Result<(), Failure> {
        let Opened { objects, loaded } = self.administer().await?;
        let store = blob_store(&loaded.schema, store)?;
        let upload = Upload { length: body.length(), expected: Some(digest), ..Upload::default() };
        data::put_blob(&objects, &loaded, store, upload, body).await.map(drop)
    }
}

fn blob_store<'s>(schema: &'s Schema, name: &str) -> Result<&'s BlobStore, Failure> {
    let missing = || Failure::invalid(format!("the schema has no blob store {}", quoted(name)));
    schema.find_blob_store(name).map(|id| &schema[id]).ok_or_else(missing)
}

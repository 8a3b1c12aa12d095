//! The store's side of the audit file: the entries that a node has not written yet, and the head of
//! its hash chain.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use coffer_access::record::audit_file::{AUDIT_HEAD, decode_head, encode_head};
use coffer_access::{Authorized, DocumentStore, Server, action, documents, record};
use coffer_storage_engine::Engine;
use coffer_storage_engine::audit::{AuditStream, StoredEntry};
use coffer_storage_engine::documents::{Document, DocumentError, PutDocument};
use coffer_storage_engine::metadata::MetadataError;
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

use crate::audit::{Audit, ListedEntry};

pub use coffer_access::record::audit_file::ChainHead;

/// A file that lags by more than this is behind.
pub const LAG_MAX: Duration = Duration::from_secs(30);

/// The next entry of a stream, or a run of entries that were trimmed.
pub struct Unwritten {
    /// `ACCOUNT/TOPIC/GROUP`.
    pub stream: String,
    /// The numbers in the stream that this accounts for.
    pub numbers: Range<u64>,
    /// `None` if they were trimmed.
    pub entry: Option<ListedEntry>,
}

/// How far one node's file is.
pub struct FileProgress {
    /// The node's ID.
    pub node: String,
    /// The stored head.
    pub head: ChainHead,
    /// How many entries come after it.
    pub pending: u64,
    /// Whether one of them is older than [`LAG_MAX`], or was trimmed.
    pub is_behind: bool,
}

/// A fixed view of the audit log of all accounts. It pins the indexes, so drop it soon.
pub struct AuditView {
    streams: BTreeMap<String, AuditStream>,
}

impl AuditView {
    /// The log as this node has it now.
    pub fn of(engine: &Engine) -> Result<Self, MetadataError> {
        let streams = engine.audit_streams()?.into_iter().map(|stream| {
            let trail = stream.trail();
            let topic = AuditTopic::ALL.get(usize::from(trail.topic));
            let topic = topic.map_or("unknown", |topic| topic.as_str());
            (format!("{}/{topic}/{}", trail.account, stream.group().0), stream)
        });
        Ok(Self { streams: streams.collect() })
    }

    /// How many entries come after `head`, including trimmed ones.
    pub fn pending(&self, head: &ChainHead) -> u64 {
        let streams = self.streams.iter();
        streams.map(|(name, stream)| stream.numbers().end - position(head, name, stream)).sum()
    }

    /// What comes after `head` in one stream.
    pub fn next_in(
        &self,
        name: &str,
        head: &ChainHead,
    ) -> Result<Option<Unwritten>, MetadataError> {
        let Some(stream) = self.streams.get(name) else { return Ok(None) };
        read(name, stream, position(head, name, stream))
    }

    /// Visits what comes after `head` for as long as `visit` returns true: first the gaps, then
    /// the entries, oldest first.
    pub fn visit_after(
        &self,
        head: &ChainHead,
        mut visit: impl FnMut(Unwritten) -> bool,
    ) -> Result<(), MetadataError> {
        let order = |next: &Unwritten| {
            (next.entry.as_ref().and_then(|entry| entry.cursor), next.stream.clone())
        };
        let mut fronts = BTreeMap::new();
        for name in self.streams.keys() {
            fronts.extend(self.next_in(name, head)?.map(|next| (order(&next), next)));
        }
        while let Some((_, oldest)) = fronts.pop_first() {
            let next = read(&oldest.stream, &self.streams[&oldest.stream], oldest.numbers.end)?;
            fronts.extend(next.map(|next| (order(&next), next)));
            if !visit(oldest) {
                break;
            }
        }
        Ok(())
    }
}

fn position(head: &ChainHead, name: &str, stream: &AuditStream) -> u64 {
    let position = head.positions.get(name).copied().unwrap_or(0);
    // After an accepted loss of metadata, a stream can be shorter than it was, and reuses numbers.
    // Repeating its entries is better than skipping the new ones.
    if position > stream.numbers().end { stream.numbers().start } else { position }
}

fn read(name: &str, stream: &AuditStream, number: u64) -> Result<Option<Unwritten>, MetadataError> {
    let trimmed = number..stream.numbers().start;
    if !trimmed.is_empty() {
        return Ok(Some(Unwritten { stream: name.to_owned(), numbers: trimmed, entry: None }));
    }
    let Some(StoredEntry { cursor, time, bytes }) = stream.entry(number)? else { return Ok(None) };
    let entry = record::decode_entry(&bytes).map_err(|_| MetadataError::Row { table: "audit" })?;
    let entry = Some(ListedEntry { cursor: Some(cursor), time, entry });
    Ok(Some(Unwritten { stream: name.to_owned(), numbers: number..number + 1, entry }))
}

/// Reads this node's head. In a cluster, this waits until the node has caught up.
pub fn load_head(engine: &Engine) -> BoxFuture<'_, Result<ChainHead, DocumentError>> {
    Box::pin(async move {
        engine.barrier().await?;
        let stored = engine.document(AUDIT_HEAD, &engine.node_id().to_string())?;
        Ok(stored.as_ref().map(decode).transpose()?.unwrap_or_default())
    })
}

/// Stores this node's head. Its line must be durable.
pub fn save_head<'a>(
    engine: &'a Engine,
    head: &'a ChainHead,
) -> BoxFuture<'a, Result<(), DocumentError>> {
    Box::pin(async move {
        let node = engine.node_id().to_string();
        // Only this node writes the document. The condition keeps an attempt that has timed out from
        // overwriting a later one.
        let revision = engine.document(AUDIT_HEAD, &node)?.map_or(0, |stored| stored.revision);
        let put = PutDocument {
            expected_revision: Some(revision),
            ..documents::write(AUDIT_HEAD, node, encode_head(head))
        };
        // Deletions on a full drive are audited too.
        DocumentStore::put_document(&Engine::urgent(engine), put).await
    })
}

fn decode(stored: &Document) -> Result<ChainHead, MetadataError> {
    decode_head(&stored.bytes).map_err(|_| MetadataError::Row { table: AUDIT_HEAD.name() })
}

impl Audit {
    /// The progress of every node that has ever written an audit file.
    pub fn files(
        &self,
        list: &Authorized<action::ListAuditFiles, Server>,
    ) -> Result<Vec<FileProgress>, DocumentError> {
        // Read before the view, so that no head is ahead of it.
        let heads = self.engine.documents(AUDIT_HEAD)?;
        let view = AuditView::of(&self.engine)?;
        let mut files = Vec::new();
        for stored in heads {
            let head = decode(&stored)?;
            let mut is_behind = false;
            view.visit_after(&head, |oldest| {
                is_behind =
                    oldest.entry.is_none_or(|entry| entry.time.plus(LAG_MAX) < list.sent().time);
                false
            })?;
            let pending = view.pending(&head);
            files.push(FileProgress { node: stored.name, head, pending, is_behind });
        }
        Ok(files)
    }
}

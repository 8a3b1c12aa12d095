//! The event log, and the head object that every commit rewrites.
//!
//! Each event is an object named by its sequence number, written in the commit of its change. It
//! holds the hash of the event before it, so a follower notices gaps, reordering and edits.

use coffer_repo_schema::Schema;
use coffer_storage_engine::object::ETag;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::declarative::loaded::Loaded;
use crate::digest::{Algorithm, Digest};
use crate::failure::{Failure, Kind};
use crate::json;
use crate::store::{Commit, Expect, Reader, Stored, foreign};

pub(super) const HEAD: &str = ".coffer/declarative/head";
/// The version of the head, events, locators and index rows.
const LAYOUT: u32 = 1;

/// The end of the log.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    layout: u32,
    /// Counts commits, so that each gives this object a new entity tag.
    commits: u64,
    /// A random id of this log. Empty before the first commit.
    pub(crate) log: String,
    /// The sequence number of the last event; 0 if there is none.
    pub(crate) sequence: u64,
    /// The hash of the last event; empty if there is none.
    pub(crate) hash: String,
    #[serde(skip)]
    etag: Option<ETag>,
}

/// An entry of the log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Event {
    /// Stays the same when a follower copies the event into its own log.
    pub(crate) id: String,
    /// Its position in this log, from 1.
    pub(crate) sequence: u64,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) time: String,
    pub(crate) payload: Box<RawValue>,
    /// The blobs that a follower needs before it can apply the event.
    pub(crate) blobs: Vec<EventBlob>,
    /// The hash of the event before it; empty for the first.
    pub(crate) previous: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EventBlob {
    pub(crate) store: String,
    pub(crate) digest: String,
    pub(crate) size: u64,
}

/// The size of a batch. It has at least one event, if there is any.
#[derive(Clone, Copy)]
pub(crate) struct EventLimits {
    pub(crate) events: usize,
    pub(crate) bytes: usize,
}

impl Event {
    /// The SHA-256 of the event as compact JSON with sorted members, so that it survives tools
    /// that reformat JSON.
    pub(crate) fn hash(&self) -> String {
        let written = json::bytes(self);
        let canonical = serde_json::from_slice(&written).map(|mut tree: serde_json::Value| {
            tree.sort_all_objects();
            json::bytes(&tree)
        });
        // A payload that is nested too deeply to parse is rejected when it is applied.
        Digest::of(Algorithm::Sha256, &canonical.unwrap_or(written)).hex
    }
}

pub(crate) fn log_prefix(schema: &Schema) -> &str {
    schema.replication.log_prefix.as_deref().unwrap_or(".coffer/declarative/events/")
}

pub(super) fn event_path(schema: &Schema, sequence: u64) -> String {
    format!("{}{sequence:020}", log_prefix(schema))
}

pub(crate) async fn read_head(reader: &Reader) -> Result<Head, Failure> {
    match reader.json::<Head>(HEAD).await? {
        None => Ok(Head::default()),
        Some((head, etag)) if head.layout <= LAYOUT => Ok(Head { etag: Some(etag), ..head }),
        Some(_) => {
            let message = "a newer version of Coffer has written this repository: use that version";
            Err(Failure::new(Kind::Internal, message))
        }
    }
}

/// The events that follow the sequence number `after`, in order.
pub(crate) async fn read_events(
    reader: &Reader,
    loaded: &Loaded,
    after: u64,
    limits: EventLimits,
) -> Result<Vec<Event>, Failure> {
    let last = read_head(reader).await?.sequence;
    let (mut events, mut size) = (Vec::new(), 0);
    for sequence in (after..last).map(|before| before + 1).take(limits.events) {
        let path = event_path(&loaded.schema, sequence);
        let (bytes, _) = reader.read(&path).await?.ok_or_else(|| missing(&path))?;
        size += bytes.len() + 1;
        if size > limits.bytes && !events.is_empty() {
            break;
        }
        events
            .push(serde_json::from_slice(&bytes).map_err(|error| foreign(&path).caused_by(error))?);
    }
    Ok(events)
}

pub(super) fn missing(path: &str) -> Failure {
    Failure::new(Kind::Internal, format!("the event {path} is missing: restore it from a backup"))
}

impl Head {
    /// A head that continues after `last`, in place of one that is lost. The log gets a new id, so
    /// followers read it again and skip the events that they have.
    pub(super) fn rebuilt(last: Option<&Event>, replaces: Option<ETag>) -> Self {
        let sequence = last.map_or(0, |event| event.sequence);
        let hash = last.map(Event::hash).unwrap_or_default();
        Self { sequence, hash, etag: replaces, ..Self::default() }
    }

    /// Adds an event to the log, giving it its `sequence` and `previous`, and an id if it has none.
    pub(super) async fn append(
        &mut self,
        commit: &mut Commit<'_>,
        schema: &Schema,
        mut event: Event,
    ) -> Result<(), Failure> {
        self.sequence += 1;
        event.sequence = self.sequence;
        event.previous = std::mem::take(&mut self.hash);
        if event.id.is_empty() {
            event.id = format!("{}-{}", self.sequence, commit.writer.shared.new_id());
        }
        self.hash = event.hash();
        let path = event_path(schema, self.sequence);
        commit.put_bytes(Stored::json(&path).expecting(Expect::Nothing), json::bytes(&event)).await
    }

    /// Rewrites the head. The commit is rejected if another one was made since the head was read.
    pub(super) async fn advance(mut self, commit: &mut Commit<'_>) -> Result<(), Failure> {
        self.layout = LAYOUT;
        self.commits += 1;
        if self.log.is_empty() {
            self.log = commit.writer.shared.new_id();
        }
        let target = Stored::json(HEAD).expecting(Expect::seen(self.etag.take()));
        commit.put_bytes(target, json::bytes(&self)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVENT: &str = r#"{"id":"2-ab","sequence":2,"type":"t","time":"2026-01-02T03:04:05.006Z","payload":{"a":[1],"b":"é"},"blobs":[{"store":"s","digest":"sha256:00","size":1}],"previous":"ff"}"#;

    fn event(text: &str) -> Event {
        serde_json::from_str(text).expect("valid")
    }

    #[test]
    fn golden_bytes() {
        assert_eq!(json::bytes(&event(EVENT)), EVENT.as_bytes());
        assert_eq!(
            event(EVENT).hash(),
            "dc43e03baec89cf830ce048d0f9f016cd3d00a913880c2884422d1f73b09ec6c"
        );
        let golden = r#"{"layout":1,"commits":3,"log":"ab","sequence":2,"hash":"ff"}"#;
        let head: Head = serde_json::from_str(golden).expect("valid");
        assert_eq!(json::bytes(&head), golden.as_bytes());
    }

    #[test]
    fn the_hash_covers_content_but_not_formatting() {
        let reformatted = EVENT.replace(r#"{"a":[1],"b":"é"}"#, r#"{ "b": "\u00e9", "a": [ 1 ] }"#);
        assert_eq!(event(&reformatted).hash(), event(EVENT).hash());
        assert_ne!(event(&EVENT.replace("[1]", "[2]")).hash(), event(EVENT).hash());
    }
}

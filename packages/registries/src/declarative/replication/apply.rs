//! Applies the events of a batch in order, each in its own transaction.

use bytes::Bytes;
use coffer_repo_schema::Isolation;
use coffer_repo_schema::value::Value;

use super::batch::{self, Batch, BlobName};
use super::position::{self, Position, Positions};
use super::report::Applied;
use super::serve::blob_store;
use super::source::Source;
use super::validate::validate;
use crate::declarative::data::{
    self, Event, EventBlob, EventLimits, Replay, ReplayObject, Transaction, Turn, Upload, View,
};
use crate::declarative::loaded::Loaded;
use crate::declarative::run;
use crate::failure::{Failure, Kind, quoted};
use crate::store::{Expect, Writer};

/// Holds an empty object for each event that was received, under its id.
const MARKERS: &str = ".coffer/declarative/upkeep/applied/";

enum Outcome {
    Applied,
    Duplicate,
    Skipped,
}

/// Applies a batch whose blobs have been uploaded. If an event fails, those before it stay applied.
pub(crate) async fn apply_batch(
    writer: &Writer,
    loaded: &Loaded,
    batch: &Batch,
) -> Result<Applied, Failure> {
    Applier { writer, loaded, batch, source: None }.run().await
}

pub(super) struct Applier<'a> {
    pub(super) writer: &'a Writer,
    pub(super) loaded: &'a Loaded,
    pub(super) batch: &'a Batch,
    /// Where missing blobs are downloaded.
    pub(super) source: Option<&'a Source<'a>>,
}

impl Applier<'_> {
    pub(super) async fn run(&self) -> Result<Applied, Failure> {
        let start = Positions::read(self.writer).await?.of(&self.batch.log);
        self.batch.check_against(&start)?;
        let events = &self.batch.events;
        let (old, new) =
            events.split_at(events.partition_point(|it| it.sequence <= start.sequence));
        for event in old {
            if !self.is_known(event).await? {
                return Err(batch::diverged());
            }
        }
        for event in new {
            validate(&self.loaded.schema, event).map_err(|failure| about(event, failure))?;
        }

        let mut report = Applied { duplicates: old.len() as u64, ..Applied::default() };
        let (mut last, mut result) = (None, Ok(()));
        for event in new {
            match self.apply_once(event).await {
                Ok(Outcome::Applied) => report.applied += 1,
                Ok(Outcome::Duplicate) => report.duplicates += 1,
                Ok(Outcome::Skipped) => report.skipped += 1,
                Err(failure) => {
                    result = Err(about(event, failure));
                    break;
                }
            }
            last = Some(event);
            coffer_http_common::yield_now().await;
        }
        report.position = last.map_or(start.sequence, |event| event.sequence);
        if let Some(event) = last {
            let reached = Position { sequence: event.sequence, hash: event.hash(), ..start };
            result = result.and(position::advance(self.writer, reached).await);
        }
        result.map(|()| report)
    }

    async fn apply_once(&self, event: &Event) -> Result<Outcome, Failure> {
        if self.is_known(event).await? {
            return Ok(Outcome::Duplicate);
        }
        match self.apply(event).await {
            // Another import, or the follower, has applied it meanwhile.
            Err(_) if self.is_known(event).await? => Ok(Outcome::Duplicate),
            outcome => outcome,
        }
    }

    /// Whether the event was received before, or was emitted here and has come back.
    async fn is_known(&self, event: &Event) -> Result<bool, Failure> {
        if self.writer.has(&marker(event)).await? {
            return Ok(true);
        }
        let Some(sequence) = batch::origin_sequence(&event.id) else { return Ok(false) };
        let one = EventLimits { events: 1, bytes: usize::MAX };
        let own = data::read_events(self.writer, self.loaded, sequence - 1, one).await?;
        Ok(own.first().is_some_and(|own| own.id == event.id))
    }

    async fn apply(&self, event: &Event) -> Result<Outcome, Failure> {
        let schema = &self.loaded.schema;
        let has_pipeline =
            schema.find_event(&event.kind).is_some_and(|id| schema[id].apply.is_some());
        let is_applicable = has_pipeline && self.obtain_blobs(event).await?;
        self.source.map_or(Ok(()), Source::require_followed)?;
        if !is_applicable {
            return self.log_only(event).await.map(|()| Outcome::Skipped);
        }
        match run::apply_event(self.writer, self.loaded, event, &replay(event)).await {
            Ok(()) => Ok(Outcome::Applied),
            Err(failure) if failure.kind != Kind::Exists => Err(failure),
            Err(failure) => {
                self.require_same_artifact(event, failure).await?;
                self.log_only(event).await.map(|()| Outcome::Duplicate)
            }
        }
    }

    /// Makes sure that the event's blobs are stored. Returns false if the source has collected one.
    async fn obtain_blobs(&self, event: &Event) -> Result<bool, Failure> {
        for blob in &event.blobs {
            if !self.obtain(blob).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn obtain(&self, blob: &EventBlob) -> Result<bool, Failure> {
        let is_collected = self.batch.collected.contains(&BlobName::from(blob));
        let Some(store) = blob_store(&self.loaded.schema, &blob.store) else {
            let message = format!("the schema has no blob store {}", quoted(&blob.store));
            return if is_collected { Ok(false) } else { Err(batch::invalid(message)) };
        };
        let (view, digest) = (View::new(self.writer, self.loaded), &blob.digest);
        let stored = match (view.find_blob(store, digest).await?, self.source) {
            (Some(stored), _) => stored,
            (None, _) if is_collected => return Ok(false),
            (None, Some(source)) => {
                let upload =
                    Upload { length: Some(blob.size), expected: Some(digest), ..Upload::default() };
                let bytes = source.blob(blob).await?;
                data::put_blob(self.writer, self.loaded, store, upload, bytes).await?
            }
            (None, None) => {
                let message = format!("its blob {digest} is missing: upload it before the batch");
                return Err(Failure::new(Kind::Conflict, message).coded("BLOB_NOT_FOUND"));
            }
        };
        if stored.size != blob.size {
            return Err(batch::invalid(format!("its blob {digest} does not have the stated size")));
        }
        Ok(true)
    }

    /// Accepts a version that exists already if it has the event's blob. That happens when both
    /// repositories have cached it from an upstream, or it was published to both.
    async fn require_same_artifact(&self, event: &Event, exists: Failure) -> Result<(), Failure> {
        let schema = &*self.loaded.schema;
        let Some(packages) = &schema.packages else { return Err(exists) };
        let (document, versions) = (&schema[packages.versions.document], &packages.versions);
        let payload = Value::parse(event.payload.get().as_bytes()).ok();
        let Some(key) = payload.and_then(|payload| document.key.eval_key(&payload).ok()) else {
            return Err(exists);
        };
        let Some(local) = View::new(self.writer, self.loaded).get(document, &key).await? else {
            return Err(exists);
        };
        let digest = local.get(&versions.digest_field).and_then(Value::as_str).unwrap_or_default();
        let is_local = |blob: &EventBlob| {
            blob.digest == digest || blob.digest.strip_prefix("sha256:") == Some(digest)
        };
        if event.blobs.iter().any(is_local) {
            return Ok(());
        }
        let message = format!(
            "{} exists here with other content: delete it, or allow overwriting as the source does",
            quoted(&key)
        );
        Err(Failure::new(Kind::Exists, message))
    }

    /// Records an event without running its pipeline. Followers of this repository still get it.
    async fn log_only(&self, event: &Event) -> Result<(), Failure> {
        let turn = Turn::take(self.writer).await;
        let transaction = Transaction::begin(self.writer, self.loaded, Isolation::ReadCommitted);
        Ok(transaction.replaying(replay(event)).commit(Some(&turn)).await?)
    }
}

fn marker(event: &Event) -> String {
    [MARKERS, &event.id].concat()
}

fn replay(event: &Event) -> Replay {
    let marker = ReplayObject { path: marker(event), bytes: Bytes::new(), expect: Expect::Nothing };
    Replay { event: Some(event.clone()), objects: vec![marker] }
}

fn about(event: &Event, failure: Failure) -> Failure {
    let message = format!("event {} ({}): {failure}", event.sequence, quoted(&event.kind)).into();
    Failure { message, ..failure }
}

//! One request on one node, as the server runs it: a barrier, then the engine.
//!
//! It is recorded on the node, without the time to and from a client. That leaves the fewest orders
//! open, and a response still counts if the client has given up.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::bucket::{BucketError, Versioning};
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{ObjectError, TagCondition, VersionId, WriteCondition};
use coffer_storage_engine::ports::Runtime;
use coffer_storage_engine::{Engine, ErrorKind};
use coffer_types::Clock;
use futures::StreamExt;

use super::history::{ABSENT, Action, Operation, Outcome, Value};
use super::ledger::{Ledger, Seen};
use super::objects::{self, LONG_EVERY, Upload, VERSIONED};
use crate::failure::FailureKind;
use crate::scenario::describe;
use crate::world::Process;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    Get,
    Put,
    /// A put on the condition that the key is as some client saw it last.
    PutIf,
    Delete,
    /// A read and an unconditional put under the leader's lock, which must be atomic together.
    Update,
    /// Reads every version of the bucket with versioning.
    VerifyVersions,
    CreateBucket,
    DeleteBucket,
}

pub(super) struct Request {
    pub(super) method: Method,
    pub(super) key: String,
    /// How long the client pauses in the middle.
    pub(super) stall: Duration,
    pub(super) engine: Engine,
    pub(super) process: Process,
    pub(super) leader_lock: Arc<tokio::sync::Mutex<()>>,
    pub(super) ledger: Ledger,
    /// The time of the world, which no node knows.
    pub(super) clock: Arc<dyn Clock>,
    pub(super) called: Duration,
}

impl Request {
    /// Returns whether the request has succeeded.
    pub(super) async fn run(mut self) -> bool {
        self.called = self.clock.monotonic();
        Box::pin(self.execute()).await.unwrap_or_else(|error| self.failed(error.kind(), &error))
    }

    async fn execute(&self) -> Result<bool, ObjectError> {
        // A listing has to show only the versions that were acknowledged before its barrier.
        let versions = match self.method {
            Method::VerifyVersions => self.ledger.lock().versions.clone(),
            _ => BTreeMap::new(),
        };
        let barrier = self.engine.barrier().await?;
        match (self.method, self.engine.leader_term_of(barrier)) {
            (Method::Get, _) => self.get().await?,
            (Method::Put, _) => self.put(None, WriteCondition::default()).await?,
            (Method::PutIf, _) => self.put_if().await?,
            (Method::Delete, _) => {
                let index = self.begin(Action::Delete);
                self.engine.delete_object(objects::delete(&self.key)).await?;
                self.end(index, Outcome::Ok);
            }
            (Method::VerifyVersions, _) => self.verify_versions(versions).await?,
            (_, None) => return Ok(false),
            (Method::Update, Some(term)) => term.scope(self.update()).await?,
            (Method::CreateBucket | Method::DeleteBucket, Some(term)) => {
                match term.scope(self.change_bucket()).await {
                    Ok(()) | Err(BucketError::NotFound(_)) => {}
                    Err(error) => return Ok(self.failed(error.kind(), &error)),
                }
            }
        }
        Ok(true)
    }

    /// Checks that a fault explains the error.
    fn failed(&self, kind: ErrorKind, error: &(dyn Error + 'static)) -> bool {
        let error = describe(error);
        tracing::debug!(called = ?self.called, "{:?} {} failed: {error}", self.method, self.key);
        self.ledger.count("request failed");
        let must_succeed =
            self.ledger.lock().available_since.is_some_and(|since| since <= self.called);
        let is_explained = kind == ErrorKind::Unavailable
            || (kind == ErrorKind::Full && self.ledger.lock().may_be_full);
        if kind == ErrorKind::Corrupt {
            self.violate(FailureKind::Lost, &error);
        } else if !is_explained || must_succeed {
            self.violate(FailureKind::Wrong, &format!("no fault explains {kind:?}: {error}"));
        }
        false
    }

    fn violate(&self, kind: FailureKind, text: &str) {
        let Self { method, key, called, process, .. } = self;
        if process.is_alive() {
            let period = format!("{called:.3?} to {:.3?}", self.clock.monotonic());
            let text = format!("{method:?} {key} on n{}, {period}: {text}", process.host());
            self.ledger.violate(kind, text);
        }
    }

    /// Records an operation with an unknown outcome, and returns its index.
    fn begin(&self, action: Action) -> usize {
        let mut ledger = self.ledger.lock();
        let operations = ledger.history.entry(self.key.clone()).or_default();
        operations.push(Operation {
            node: self.process.host(),
            action,
            outcome: Outcome::Unknown,
            called: self.called,
            returned: self.called,
        });
        operations.len() - 1
    }

    fn end(&self, index: usize, outcome: Outcome) {
        // A response that is produced while the power goes off reaches no client.
        if self.process.is_alive() {
            let mut ledger = self.ledger.lock();
            let operation = &mut ledger.history.get_mut(&self.key).expect("it has begun")[index];
            operation.outcome = outcome;
            operation.returned = self.clock.monotonic();
            tracing::debug!(called = ?self.called, "{} {:?} {outcome:?}", self.key, operation.action);
        }
    }

    async fn get(&self) -> Result<(), ObjectError> {
        match self.engine.get_object(objects::get(&self.key)).await {
            Ok(read) => {
                let seen =
                    Seen { value: objects::value_of(&read.info), etag: read.info.etag.clone() };
                self.end(self.begin(Action::Get(seen.value)), Outcome::Ok);
                self.ledger.lock().last_seen.insert(self.key.clone(), seen);
                self.verify_body(read).await
            }
            Err(ObjectError::NoSuchKey { .. }) => {
                self.end(self.begin(Action::Get(ABSENT)), Outcome::Ok);
                self.ledger.lock().last_seen.remove(&self.key);
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    /// Checks each piece, because a download that fails later must not have sent other bytes either.
    async fn verify_body(&self, mut read: ObjectRead) -> Result<(), ObjectError> {
        let value = objects::value_of(&read.info);
        let expected = objects::bytes_of(value);
        let mut rest = Some(&expected[..]);
        self.process.sleep(self.stall).await;
        while let Some(unread) = rest
            && let Some(piece) = read.body.next().await
        {
            rest = unread.strip_prefix(&*piece?);
        }
        if rest.is_none_or(|unread| !unread.is_empty()) {
            self.violate(FailureKind::Torn, &format!("these are not the bytes of value {value}"));
        }
        Ok(())
    }

    async fn put_if(&self) -> Result<(), ObjectError> {
        let seen = self.ledger.lock().last_seen.get(&self.key).cloned();
        let mut condition = WriteCondition::default();
        match &seen {
            Some(seen) => condition.if_match = Some(TagCondition::OneOf(vec![seen.etag.clone()])),
            None => condition.if_none_match = Some(TagCondition::Any),
        }
        self.put(Some(seen.map_or(ABSENT, |seen| seen.value)), condition).await
    }

    async fn update(&self) -> Result<(), ObjectError> {
        let _lock = self.leader_lock.lock().await;
        let current = match self.engine.head_object(objects::get(&self.key)).await {
            Ok(info) => objects::value_of(&info),
            Err(ObjectError::NoSuchKey { .. }) => ABSENT,
            Err(error) => return Err(error),
        };
        self.put(Some(current), WriteCondition::default()).await
    }

    fn new_value(&self) -> Value {
        let is_long = !self.stall.is_zero() && self.method != Method::Update;
        let last = &mut self.ledger.lock().last_value;
        *last = (*last + 1).next_multiple_of(if is_long { LONG_EVERY } else { 1 });
        *last
    }

    async fn put(
        &self,
        expected: Option<Value>,
        condition: WriteCondition,
    ) -> Result<(), ObjectError> {
        let value = self.new_value();
        let index = self.begin(
            expected.map_or(Action::Put(value), |expected| Action::PutIf { expected, value }),
        );
        let Self { engine, process, key, stall, .. } = self;
        match (Upload { engine, process, key, value, condition, stall: *stall }).send().await {
            Ok(stored) => {
                self.end(index, Outcome::Ok);
                let mut ledger = self.ledger.lock();
                ledger.last_seen.insert(key.clone(), Seen { value, etag: stored.etag });
                if key.starts_with(VERSIONED) && process.is_alive() {
                    ledger.versions.insert(value, stored.version.expect("versioning is enabled"));
                }
            }
            Err(ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch)
                if self.method == Method::PutIf =>
            {
                self.end(index, Outcome::Rejected);
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Versions show what a later write hides from reads: a put that was lost, or applied twice.
    async fn verify_versions(
        &self,
        acknowledged: BTreeMap<Value, VersionId>,
    ) -> Result<(), ObjectError> {
        let mut found = BTreeMap::new();
        let mut after = None;
        loop {
            let list = ListVersions {
                bucket: objects::bucket_of(VERSIONED),
                prefix: String::new(),
                delimiter: String::new(),
                after,
                limit: 100,
            };
            let page = self.engine.list_versions(list).await?;
            for entry in page.entries {
                if let ListEntry::Item(info) = entry
                    && !info.is_delete_marker
                {
                    let get = GetObject {
                        version: Some(info.version),
                        ..objects::get(info.key.as_str())
                    };
                    let read = self.engine.get_object(get).await?;
                    let value = objects::value_of(&read.info);
                    if found.insert(value, info.version).is_some() {
                        self.violate(FailureKind::Wrong, &format!("put {value} was applied twice"));
                    }
                    self.verify_body(read).await?;
                }
            }
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let mut lost = acknowledged;
        lost.retain(|value, version| found.get(value) != Some(version));
        if !lost.is_empty() {
            self.violate(FailureKind::Lost, &format!("acknowledged versions are lost: {lost:?}"));
        }
        Ok(())
    }

    async fn change_bucket(&self) -> Result<(), BucketError> {
        let bucket = objects::bucket_of(&self.key);
        if self.method == Method::DeleteBucket {
            return self.engine.delete_bucket(&bucket).await;
        }
        match self.engine.create_bucket(objects::create_bucket(&self.key)).await {
            Ok(_) | Err(BucketError::Exists { .. }) => {}
            Err(error) => return Err(error),
        }
        if self.key == VERSIONED {
            self.engine.set_versioning(&bucket, Versioning::Enabled).await?;
        }
        Ok(())
    }
}

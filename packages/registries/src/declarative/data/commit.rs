//! Commits a transaction: validates its reads, applies the rules, and writes one command.
//!
//! The repository's turn is held from validation until the command is durable, so commits are
//! serial. Correctness does not depend on that lock: the head is read before anything is validated,
//! and the command requires it to be unchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use coffer_storage_engine::changes::Change;
use coffer_storage_engine::replica::LeaderTerm;
use tokio::sync::{OwnedMutexGuard, oneshot};

use super::blobs::{self, Blob};
use super::catalog::Package;
use super::documents;
use super::events::{self, EventBlob, Head};
use super::rules::{DocumentChange, Rules};
use super::transaction::{Transaction, too_large};
use super::view::View;
use crate::declarative::{cache, loaded};
use crate::failure::{Failure, Kind};
use crate::mail;
use crate::store::{Commit, Expect, Stored, Writer};
use crate::text::cut;

/// How often a command is built again after a sweep or an upload has changed one of its blobs.
const ATTEMPTS: usize = 3;
/// The most blobs that one transaction may reference or release.
const BLOBS_MAX: usize = 100;
/// The most bytes of keys in one property of an audit entry.
const AUDITED_BYTES_MAX: usize = 1_000;

/// Totals over all declarative repositories, for metrics.
#[derive(Default)]
pub(crate) struct Counters {
    pub(crate) commits: AtomicU64,
    pub(crate) conflicts: AtomicU64,
}

/// The exclusive right to commit to a repository. A transaction that runs entirely during a turn
/// does not conflict. Never hold one while waiting for a client or an upstream.
#[derive(Clone)]
pub(crate) struct Turn {
    _guard: Arc<OwnedMutexGuard<()>>,
}

impl Turn {
    pub(crate) async fn take(writer: &Writer) -> Self {
        Self { _guard: Arc::new(writer.shared.turn(writer.repository(), "").await) }
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum CommitError {
    /// Nothing was stored. Running the transaction again may succeed.
    #[error("another request changed the same data at the same time: try again")]
    Conflict,
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl From<CommitError> for Failure {
    fn from(error: CommitError) -> Self {
        match error {
            CommitError::Conflict => {
                Self::new(Kind::Conflict, error.to_string()).coded("TRANSACTION_CONFLICT")
            }
            CommitError::Failed(failure) => failure,
        }
    }
}

/// A command, and what has to follow it in memory.
#[derive(Default)]
struct Prepared {
    changes: Vec<Change>,
    audit: Vec<(&'static str, String)>,
    /// The packages whose cache entries are dropped. `None` stands for all.
    touched: BTreeSet<Option<String>>,
    /// For each rewritten summary, whether the package still exists.
    summaries: BTreeMap<String, bool>,
    releases: Vec<Release>,
}

impl Prepared {
    /// Bucket notifications derive their event from these properties. An entry names one release.
    fn audit_publication(&mut self, blobs: &[Blob]) {
        let Some(Release { package, version }) = self.releases.first() else { return };
        let version = cut(version, AUDITED_BYTES_MAX).to_owned();
        self.audit.extend([("published", version), ("package", package.clone())]);
        if let [blob] = blobs {
            self.audit.push(("digest", blob.digest.clone()));
        }
    }
}

/// A new version, or a new variant of one, to be announced.
struct Release {
    package: String,
    version: String,
}

impl Transaction<'_> {
    /// Stores all writes, or none. Pass the turn if the caller holds it.
    pub(crate) async fn commit(self, turn: Option<&Turn>) -> Result<(), CommitError> {
        let writes = !self.overlay.is_empty() || !self.events.is_empty() || self.replay.is_some();
        if !writes && self.seen.len() <= 1 && self.trace.is_empty() {
            return Ok(());
        }
        let turn = match turn {
            Some(turn) => turn.clone(),
            None => Turn::take(self.writer).await,
        };
        let counters = self.writer.shared.state::<Counters>();
        for _ in 0..ATTEMPTS {
            self.loaded.check_current(self.writer).await?;
            let head = events::read_head(self.writer).await?;
            if !self.reads_hold().await? {
                break;
            }
            if !writes {
                return Ok(());
            }
            let prepared = Box::pin(self.prepare(head)).await?;
            if submit(self.writer.clone(), prepared, turn.clone()).await? {
                counters.commits.fetch_add(1, Ordering::Relaxed);
                return Ok(());
            }
        }
        counters.conflicts.fetch_add(1, Ordering::Relaxed);
        Err(CommitError::Conflict)
    }

    async fn reads_hold(&self) -> Result<bool, Failure> {
        for (path, seen) in &self.seen {
            let stored = self.writer.head(path).await?;
            if stored.as_ref().map(|it| &it.etag) != seen.as_ref().map(|it| &it.etag) {
                return Ok(false);
            }
        }
        self.trace.holds(self.writer).await
    }

    async fn prepare(&self, mut head: Head) -> Result<Prepared, Failure> {
        let mut commit = self.writer.begin();
        commit.require(loaded::PATH, Expect::Tag(self.loaded.etag.clone()))?;
        self.put_replay_objects(&mut commit).await?;

        let before = View::new(self.writer, self.loaded);
        let rules = Rules { transaction: self, before, after: before.overlaid(&self.overlay) };
        let changes = self.document_changes(&rules).await?;
        for (path, bytes) in &self.overlay {
            match bytes {
                Some(bytes) => commit.put_bytes(Stored::json(path), bytes.clone()).await?,
                None => commit.delete(path)?,
            }
        }

        let referenced = self.renew_blobs(&mut commit, &changes).await?;
        for event in self.replay.iter().flat_map(|replay| &replay.event) {
            head.append(&mut commit, self.schema(), event.clone()).await?;
        }
        for event in &self.events {
            let mut event = event.clone();
            event.blobs = blobs_named_in(event.payload.get(), &referenced);
            head.append(&mut commit, self.schema(), event).await?;
        }
        head.advance(&mut commit).await?;

        let mut prepared = Prepared {
            audit: self.audit_entry(&changes),
            touched: self.touched(&changes),
            releases: changes.iter().filter_map(|change| self.release(change)).collect(),
            ..Prepared::default()
        };
        prepared.audit_publication(&referenced);
        rules.keep_history(&mut commit, &changes, &prepared.touched).await?;
        for name in prepared.touched.iter().flatten() {
            let Some(package) = Package::new(rules.after, name) else { continue };
            let summary = package.summary().await?;
            if summary.is_none() && self.writer.summary(name).await?.is_none() {
                continue;
            }
            commit.put_summary(name, summary.as_ref()).await?;
            prepared.summaries.insert(name.clone(), summary.is_some());
        }
        Ok(Prepared { changes: commit.into_changes(), ..prepared })
    }

    async fn put_replay_objects(&self, commit: &mut Commit<'_>) -> Result<(), Failure> {
        for object in self.replay.iter().flat_map(|replay| &replay.objects) {
            let stored = self.writer.head(&object.path).await?;
            if !object.expect.holds_for(stored.as_ref().map(|info| &info.etag)) {
                let message =
                    "another import or follower applied events at the same time: try again";
                return Err(Failure::new(Kind::Conflict, message).coded("REPLAY_CONFLICT"));
            }
            let target = Stored::json(&object.path).expecting(object.expect.clone());
            commit.put_bytes(target, object.bytes.clone()).await?;
        }
        Ok(())
    }

    /// Reads what the written documents replace, and checks that they may.
    async fn document_changes(
        &self,
        rules: &Rules<'_>,
    ) -> Result<Vec<DocumentChange<'_>>, Failure> {
        let mut changes = Vec::new();
        for (path, written) in &self.documents {
            let old = match self.seen.get(path) {
                Some(seen) => {
                    seen.as_ref().map(|it| documents::parse(path, &it.bytes)).transpose()?
                }
                None => rules.before.read(path).await?,
            };
            old.iter().try_for_each(|old| self.authorize(old))?;
            let new = rules.after.read(path).await?;
            let change = DocumentChange { document: written.document, key: &written.key, old, new };
            rules.check(&change).await?;
            changes.push(change);
        }
        Ok(changes)
    }

    /// Renews every blob that gains or loses a reference, and returns the blobs that the new
    /// documents refer to.
    async fn renew_blobs(
        &self,
        commit: &mut Commit<'_>,
        changes: &[DocumentChange<'_>],
    ) -> Result<Vec<Blob>, Failure> {
        let (mut kept, mut gained, mut released) =
            (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for change in changes {
            let [old, new]: [BTreeSet<String>; 2] = [&change.old, &change.new].map(|value| {
                let references = |value| blobs::references(self.schema(), change.document, value);
                value.iter().flat_map(references).collect()
            });
            gained.extend(new.difference(&old).cloned());
            released.extend(old.difference(&new).cloned());
            kept.extend(new);
        }
        let all = &kept | &released;
        if all.len() > BLOBS_MAX {
            return Err(too_large(&format!("references or releases more than {BLOBS_MAX} blobs")));
        }
        let mut referenced = Vec::new();
        for hex in &all {
            let copies = blobs::locate(self.writer, self.schema(), hex).await?;
            if copies.is_empty() && gained.contains(hex) {
                let message = format!(
                    "a document refers to the blob sha256:{hex}, which is not stored: upload it first"
                );
                return Err(Failure::new(Kind::Conflict, message).coded("BLOB_NOT_FOUND"));
            }
            for blob in copies {
                if gained.contains(hex) || released.contains(hex) {
                    blobs::renew(commit, &blob).await?;
                }
                if kept.contains(hex) {
                    referenced.push(blob);
                }
            }
        }
        Ok(referenced)
    }

    /// What a change publishes. Imports and replication only repeat what was published elsewhere.
    fn release(&self, change: &DocumentChange<'_>) -> Option<Release> {
        let packages = self.schema().packages.as_ref()?;
        let is_version = change.document.name == self.schema()[packages.versions.document].name;
        let is_new = change.old.is_none() && self.replay.is_none();
        let document = change.new.as_ref().filter(|_| is_version && is_new)?;
        let version = documents::text_of(document, &packages.versions.version_field);
        Some(Release { package: packages.name_of(document)?, version })
    }

    fn touched(&self, changes: &[DocumentChange<'_>]) -> BTreeSet<Option<String>> {
        let values = changes.iter().flat_map(|change| change.old.iter().chain(&change.new));
        values
            .map(|value| self.package_of(value))
            .chain(self.row_packages.iter().cloned())
            .collect()
    }

    fn audit_entry(&self, changes: &[DocumentChange<'_>]) -> Vec<(&'static str, String)> {
        let keys = |is_deleted: bool| {
            let matching = changes.iter().filter(|change| change.new.is_none() == is_deleted);
            matching.map(|change| change.key).collect::<Vec<_>>().join(", ")
        };
        let events: Vec<_> = self.events.iter().map(|event| event.kind.as_str()).collect();
        let mut entry = self.audit.clone();
        for (name, text) in
            [("written", keys(false)), ("deleted", keys(true)), ("events", events.join(", "))]
        {
            if !text.is_empty() {
                entry.push((name, cut(&text, AUDITED_BYTES_MAX).to_owned()));
            }
        }
        entry
    }
}

fn blobs_named_in(payload: &str, blobs: &[Blob]) -> Vec<EventBlob> {
    let payload = payload.to_ascii_lowercase();
    let named = blobs.iter().filter(|blob| payload.contains(blob.hex()));
    named
        .map(|it| EventBlob { store: it.store.clone(), digest: it.digest.clone(), size: it.size })
        .collect()
}

/// Commits in a task of its own. If the client disconnects meanwhile, the turn is still held until
/// the outcome is known, and the caches are still invalidated.
async fn submit(writer: Writer, prepared: Prepared, turn: Turn) -> Result<bool, Failure> {
    let (sender, receiver) = oneshot::channel();
    let runtime = Arc::clone(&writer.shared.config.world.runtime);
    let task = async move {
        let Prepared { changes, audit, touched, summaries, releases } = prepared;
        let audit: Vec<_> = audit.iter().map(|(name, text)| (*name, text.as_str())).collect();
        let result = writer.try_commit(changes, &audit).await;
        // Also after a failure, whose outcome is unknown.
        for package in &touched {
            cache::invalidate(&writer.shared, writer.repository(), package.as_deref());
        }
        if matches!(result, Ok(true)) {
            for Release { package, version } in &releases {
                mail::published(&writer, package, version, &[]);
            }
            for (package, exists) in &summaries {
                writer.shared.names.note(writer.repository(), package, *exists).await;
            }
        }
        drop(turn);
        let _ = sender.send(result);
    };
    runtime.spawn("declarative-commit", Box::pin(LeaderTerm::inherit(task)));
    let stopped = |_| Failure::new(Kind::Unavailable, "the server is stopping: try again");
    receiver.await.map_err(stopped)?
}

//! The façade: the public API of the engine for the crates above. It contains no logic.
//!
//! Methods that wait return boxed futures. An `async fn` would be compiled again in each crate that
//! awaits it, with that crate's optimisation level, and callers would copy its large state.

mod cluster;
mod compression;
mod consensus_log;
mod drive_reports;
mod feeds;
mod import;
#[doc(hidden)]
pub mod inspection;
mod jobs;
mod keys;
mod lifecycle;
mod maintenance;
pub mod membership;
mod quotas;
mod rehearsal;
mod site;
#[cfg(test)]
mod tests;
mod tiers;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::time::Duration;

use coffer_types::telemetry::STORE_SPANS;
use coffer_types::{AccountId, BucketName, ObjectKey, UploadId};
use futures::future::BoxFuture;

use crate::attributes::{ChangeAttributes, FoundAttributes, LockConfiguration, UploadAttributes};
use crate::audit::{AuditCursor, AuditEntry, AuditStream, Retention, StoredEntry, Trail};
use crate::background::{index_check, scrub, unreadable};
use crate::backup::{
    self, Backup, BackupError, Paused, Progress, Replaced, RestoreObjects, RestoredObjects,
    Snapshot,
};
use crate::bucket::{
    BucketError, BucketInfo, BucketMoment, BucketPage, BucketRef, BucketStats, CreateBucket,
    ListBuckets, SweepProgress, Versioning,
};
use crate::changes::{self, Change, CommitError, Staged, StagedCopy};
use crate::documents::{Document, DocumentError, DocumentKind, PutDocument};
use crate::keys::EncryptionRequest;
use crate::metadata::MetadataError;
use crate::model::BucketEncryption;
use crate::multipart::{
    BeginUpload, CompleteDone, CompleteUpload, CopyPart, ListParts, ListUploads, PartDone,
    PartPage, PutPart, UploadPage, UploadRef,
};
use crate::object::body::Body;
use crate::object::copy::{CopyDone, CopySource, CopyTarget};
use crate::object::delete::{DeleteDone, DeleteObject};
use crate::object::get::GetObject;
use crate::object::list::{ListObjects, ListVersions, ObjectPage, VersionPage};
use crate::object::put::{PutDone, PutObject};
use crate::object::{ObjectError, VersionId, VersionInfo};
use crate::ports::World;
use crate::start::life;
use crate::store::Store;
use crate::{attributes, audit, bucket, documents, multipart, object};

pub use self::maintenance::{NodeDrain, Rebalancing};
pub use crate::background::cluster::parity::{ParityEffect, ParityError, ParityPreview};
pub use crate::background::cluster::safety::ShardSafety;
pub use crate::background::unreadable::{UnreadableError, UnreadablePage, UnreadableVersion};
pub use crate::drive::health::Fault;
pub use crate::error::OpenError;
pub use crate::extents::{Moved, Moving, Redundancy, Tally};
pub use crate::format::scrub::{Pass, Scrub};
pub use crate::model::{ClockHistory, ClockJump, CommandActor};
pub use crate::object::get::{ByteStream, ObjectRead};
pub use crate::start::life::{Drain, DriveChangeError};
pub use crate::start::{
    EngineConfig, Protection, Sizes, StartPhase, StartProgress, StartReport, StoreKeySource,
};
pub use crate::status::{DriveReport, DriveState, EngineFailure, EngineStatus, Safety};
pub use crate::store::fence::WriteFence;

/// A running storage engine. Cheap to clone.
#[derive(Clone)]
pub struct Engine {
    store: Store,
}

impl Engine {
    /// Opens the drives and replays their log. The engine is ready to serve when this returns.
    pub fn open(
        config: EngineConfig,
        world: World,
    ) -> BoxFuture<'static, Result<(Self, StartReport), OpenError>> {
        Box::pin(async move {
            let (store, report) = crate::start::open(config, world).await?;
            Ok((Self { store }, report))
        })
    }

    /// The same engine, used on behalf of `asker`: the log records the asker with every command
    /// that results from a call.
    #[must_use]
    pub fn asked_by(&self, asker: CommandActor) -> Self {
        Self { store: self.store.asked_by(asker) }
    }

    /// The same engine, for one call that changes a bucket, documents or objects. The entry
    /// is committed with the change: after any crash there are both, or neither.
    #[must_use]
    pub fn audited(&self, entry: AuditEntry) -> Self {
        Self { store: self.store.audited(entry) }
    }

    /// The same engine, for small changes that a full drive must not prevent.
    #[must_use]
    pub fn urgent(&self) -> Self {
        Self { store: self.store.urgent() }
    }

    /// Whether no write that has failed can still take effect. Only then may a change be
    /// acknowledged without a command, because all is as it should be.
    pub fn is_settled(&self) -> bool {
        self.store.is_settled()
    }

    /// The clock and its jumps, for deciding whether something is old enough to be deleted.
    pub fn clock_history(&self) -> ClockHistory {
        self.store.clock_history()
    }

    /// The newest `limit` entries of these trails that are older than `before`, the newest first.
    pub fn audit(
        &self,
        trails: &[Trail],
        before: Option<AuditCursor>,
        limit: usize,
    ) -> Result<Vec<StoredEntry>, MetadataError> {
        audit::read(&self.store, trails, before, limit)
    }

    /// Removes the entries that are too old or too many from every trail of the audit.
    pub fn trim_audit(&self, keep: Retention) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(async move { self.trim_audit_with_grace(keep, Duration::ZERO).await })
    }

    /// The same, but keeps all entries younger than `grace`, which a follower may not have read.
    pub fn trim_audit_with_grace(
        &self,
        keep: Retention,
        grace: Duration,
    ) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(audit::trim(&self.store, keep, grace))
    }

    /// The audit log of all accounts. The streams pin views of the indexes, so drop them soon.
    pub fn audit_streams(&self) -> Result<Vec<AuditStream>, MetadataError> {
        AuditStream::all(&self.store)
    }

    /// Stops the engine: it refuses new writes, answers the commands that were proposed,
    /// checkpoints the indexes and releases the lock. When this returns, even with an error, the
    /// engine no longer touches any file, and the drive can be opened again at once. Uploads and
    /// reads that are still in progress fail.
    pub fn close(&self) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(crate::start::close(&self.store))
    }

    /// Exact statistics, without scanning the stored objects.
    pub fn status(&self) -> Result<EngineStatus, MetadataError> {
        crate::status::read(&self.store)
    }

    /// Why the engine accepts no writes until it is opened again; `None` if it accepts them. Cheap,
    /// and touches no file.
    pub fn failure(&self) -> Option<EngineFailure> {
        crate::status::failure(&self.store)
    }

    /// The directories to add for an absolute path, which may have a range such as `{5...8}`.
    pub fn directories_to_add<'a>(
        &'a self,
        path: &'a Path,
    ) -> BoxFuture<'a, Result<Vec<PathBuf>, DriveChangeError>> {
        Box::pin(life::directories_to_add(&self.store, path))
    }

    /// Takes an empty folder into service, in the place of a missing drive if there is one; or a
    /// drive of this store that has returned.
    pub fn add_drive<'a>(&'a self, path: &'a Path) -> BoxFuture<'a, Result<(), DriveChangeError>> {
        Box::pin(life::add(&self.store, path))
    }

    /// What draining a drive would mean, or why it would be refused.
    pub fn preview_drain(&self, path: &Path) -> Result<Drain, DriveChangeError> {
        life::preview(&self.store, path)
    }

    /// Begins to move all that a drive has to the others. Then it leaves the roster.
    pub fn drain_drive<'a>(
        &'a self,
        path: &'a Path,
    ) -> BoxFuture<'a, Result<Drain, DriveChangeError>> {
        Box::pin(life::drain(&self.store, path))
    }

    /// Keeps a drive that is being drained.
    pub fn cancel_drain<'a>(
        &'a self,
        path: &'a Path,
    ) -> BoxFuture<'a, Result<(), DriveChangeError>> {
        Box::pin(life::cancel(&self.store, path))
    }

    /// Sets the share of its time that the mover works while clients are served, in percent. With 0
    /// it heals only last copies, for which it never rests.
    pub fn set_pace(&self, percent: u8) -> BoxFuture<'_, Result<(), DriveChangeError>> {
        Box::pin(life::set_pace(&self.store, percent))
    }

    /// The folders of the drives that are in service.
    pub fn drive_folders(&self) -> Vec<PathBuf> {
        self.store.drives().serving().iter().map(|drive| drive.paths().root().to_owned()).collect()
    }

    /// Starts the scrub, once. It reads all that is stored `every` so often, and when it is asked to.
    pub fn start_scrubbing(&self, every: Option<Duration>) {
        scrub::start(&self.store, every);
    }

    /// How the scrub stands.
    pub fn scrub(&self) -> Result<Scrub, MetadataError> {
        scrub::state(&self.store)
    }

    /// How far the verification of the indexes after the start is, in percent; `None` once it has
    /// ended. Scrubs wait for that.
    pub fn index_check_percent(&self) -> Option<u8> {
        index_check::percent_done(&self.store)
    }

    /// Asks for a pass of the scrub now. One that was asked for before goes on.
    pub fn begin_scrub(&self) -> Result<Scrub, MetadataError> {
        scrub::begin(&self.store, true)
    }

    /// Ends the running pass of the scrub.
    pub fn cancel_scrub(&self) -> Result<Scrub, MetadataError> {
        scrub::cancel(&self.store)
    }

    /// The whole store as it is now, to make a backup of; one at a time. Up to `hold_max` bytes of
    /// what is deleted from now on are kept for it.
    pub fn snapshot(&self, hold_max: u64) -> Result<Snapshot, BackupError> {
        Snapshot::take(&self.store, hold_max)
    }

    /// Brings objects of a backup back. Nothing that is there is replaced.
    pub fn restore_objects<'a>(
        &'a self,
        restore: RestoreObjects<'a>,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<RestoredObjects, BackupError>> {
        Box::pin(backup::restore_objects(&self.store, restore, progress))
    }

    /// What is paused because this store was restored from a backup.
    pub fn paused(&self) -> Result<Vec<Paused>, MetadataError> {
        self.store.paused()
    }

    /// Resumes all of that.
    pub fn resume(&self) -> BoxFuture<'_, Result<(), DocumentError>> {
        Box::pin(backup::resume(&self.store))
    }

    /// A page of the versions that are known to be unreadable. The first cursor is empty. In a
    /// cluster, this works only on the leader.
    pub fn list_unreadable(
        &self,
        cursor: Vec<u8>,
    ) -> BoxFuture<'_, Result<UnreadablePage, UnreadableError>> {
        Box::pin(unreadable::list(&self.store, cursor))
    }

    /// Repairs those of them in a bucket with the bytes of a backup; one call at a time.
    pub fn replace_unreadable<'a>(
        &'a self,
        backup: &'a Backup,
        bucket: &'a BucketInfo,
        prefix: &'a str,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<Replaced, BackupError>> {
        Box::pin(backup::replace_unreadable(&self.store, backup, bucket, prefix, progress))
    }

    /// Gives a bucket that was just created the settings that the bucket `from` has in a backup, and
    /// returns it as it is then. Lifecycle rules are restored only under the same name.
    pub fn restore_bucket_settings<'a>(
        &'a self,
        backup: &'a Backup,
        from: &'a BucketName,
        into: &'a BucketInfo,
    ) -> BoxFuture<'a, Result<BucketInfo, BackupError>> {
        Box::pin(backup::restore_settings(&self.store, backup, from, into))
    }

    /// Creates a bucket.
    pub fn create_bucket(
        &self,
        create: CreateBucket,
    ) -> BoxFuture<'_, Result<BucketInfo, BucketError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.create_bucket");
            bucket::create::create(&self.store, create).await
        })
    }

    /// The same for a caller that has to recognize its bucket after a crash. The document that `note`
    /// makes is written before the bucket gets its name, and stays if the creation fails.
    pub fn create_noted_bucket(
        &self,
        create: CreateBucket,
        note: bucket::create::BucketNote,
    ) -> BoxFuture<'_, Result<BucketInfo, BucketError>> {
        Box::pin(bucket::create::create_noted(&self.store, create, Some(note)))
    }

    /// Deletes an empty bucket.
    pub fn delete_bucket<'a>(
        &'a self,
        bucket: &'a BucketRef,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.delete_bucket");
            bucket::remove::remove(&self.store, bucket).await
        })
    }

    /// Looks a bucket up.
    pub fn bucket(&self, name: &BucketName) -> Result<BucketInfo, BucketError> {
        bucket::read::get(&self.store, name)
    }

    /// Lists the buckets of one account.
    pub fn list_buckets(&self, list: &ListBuckets) -> Result<BucketPage, BucketError> {
        bucket::read::list(&self.store, list)
    }

    /// Exact counters of a bucket.
    pub fn bucket_stats(&self, name: &BucketName) -> Result<BucketStats, BucketError> {
        bucket::read::stats(&self.store, name)
    }

    /// Enables or suspends versioning.
    pub fn set_versioning<'a>(
        &'a self,
        bucket: &'a BucketRef,
        versioning: Versioning,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(bucket::versioning::set(&self.store, bucket, versioning))
    }

    /// Enables object lock on a bucket with versioning, or changes its default retention. It cannot
    /// be disabled again.
    pub fn set_object_lock<'a>(
        &'a self,
        bucket: &'a BucketRef,
        lock: LockConfiguration,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(bucket::settings::set_lock(&self.store, bucket, lock))
    }

    /// Sets or removes the encryption of writes that request none.
    pub fn set_default_encryption<'a>(
        &'a self,
        bucket: &'a BucketRef,
        encryption: Option<BucketEncryption>,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(bucket::settings::set_encryption(&self.store, bucket, encryption))
    }

    /// The current moment of a bucket, to pass to [`Self::drop_prefix`] as `until`. It includes
    /// every write that was acknowledged before.
    pub fn moment(&self, bucket: &BucketRef) -> Result<BucketMoment, BucketError> {
        bucket::empty::moment(&self.store, bucket)
    }

    /// Deletes everything that was written up to `until` and whose key begins with `prefix`:
    /// objects, versions, delete markers and open uploads. When this returns, the deletion is
    /// durable and no reader sees them any more; their space is reclaimed in the background. Later
    /// writes are kept, even if this is called again with the same `until`.
    pub fn drop_prefix<'a>(
        &'a self,
        bucket: &'a BucketRef,
        prefix: &'a str,
        until: BucketMoment,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(bucket::empty::drop_prefix(&self.store, bucket, prefix, until))
    }

    /// As [`Self::drop_prefix`] up to the current moment, for a request that names no moment. Its
    /// `fingerprint` is committed with the drop and kept for hours, during which a call with the
    /// same fingerprint deletes nothing.
    pub fn drop_prefix_once<'a>(
        &'a self,
        bucket: &'a BucketRef,
        prefix: &'a str,
        fingerprint: [u8; 32],
    ) -> BoxFuture<'a, Result<bucket::DropOnceOutcome, BucketError>> {
        Box::pin(bucket::empty::drop_prefix_once(&self.store, bucket, prefix, fingerprint))
    }

    /// What was dropped from a bucket and is still being swept, oldest first.
    pub fn sweeps(&self, bucket: &BucketRef) -> Result<Vec<SweepProgress>, BucketError> {
        bucket::empty::sweeps(&self.store, bucket)
    }

    /// Puts an object. When this returns, data and metadata are durable.
    pub fn put_object<'a>(
        &'a self,
        put: PutObject,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<PutDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.put_object");
            self.counted(object::put::put(&self.store, put, body).await)
        })
    }

    fn counted<T>(&self, upload: Result<T, ObjectError>) -> Result<T, ObjectError> {
        self.store.count_upload(upload.as_ref().err().map(ObjectError::kind));
        upload
    }

    /// What was staged counts as accepted only with its commit.
    fn counted_if_failed<T>(&self, staged: Result<T, ObjectError>) -> Result<T, ObjectError> {
        staged.inspect_err(|error| self.store.count_upload(Some(error.kind())))
    }

    /// Receives a body for a commit to this bucket, before its key is known.
    pub fn stage<'a>(
        &'a self,
        bucket: &'a BucketRef,
        length: Option<u64>,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<Staged, ObjectError>> {
        self.stage_encrypted(bucket, length, None, body)
    }

    /// Like [`Self::stage`]. `encryption` overrides the default of the bucket.
    pub fn stage_encrypted<'a>(
        &'a self,
        bucket: &'a BucketRef,
        length: Option<u64>,
        encryption: Option<&'a EncryptionRequest>,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<Staged, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.stage");
            let staged = changes::stage(&self.store, bucket, length, encryption, body).await;
            self.counted_if_failed(staged)
        })
    }

    /// Prepares a copy of an object for a commit to this bucket. It shares the bytes of its source
    /// where [`Self::copy_object`] would, and otherwise writes them again.
    pub fn stage_copy<'a>(
        &'a self,
        from: &'a CopySource,
        bucket: &'a BucketRef,
    ) -> BoxFuture<'a, Result<StagedCopy, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.stage");
            self.counted_if_failed(changes::stage_copy(&self.store, from, bucket).await)
        })
    }

    /// Makes all of these changes, in their order, or none. When this returns, they are durable.
    pub fn commit_changes<'a>(
        &'a self,
        bucket: &'a BucketRef,
        changes: Vec<Change>,
    ) -> BoxFuture<'a, Result<(), CommitError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.commit_changes");
            changes::commit(&self.store, bucket, changes).await
        })
    }

    /// Finds a version and opens its bytes.
    pub fn get_object(&self, get: GetObject) -> BoxFuture<'_, Result<ObjectRead, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.get_object");
            object::get::get(&self.store, get).await
        })
    }

    /// Finds a version. `range` and `part` are ignored.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn head_object(&self, get: GetObject) -> Result<VersionInfo, ObjectError> {
        let _span = tracing::trace_span!(target: STORE_SPANS, "store.head_object");
        object::get::head(&self.store, &get)
    }

    /// The position of the first of these keys that has an object, all at the same moment.
    pub fn first_existing(
        &self,
        bucket: &BucketRef,
        keys: &[ObjectKey],
    ) -> Result<Option<usize>, ObjectError> {
        object::find::first_existing(&self.store, bucket, keys)
    }

    /// Whether a version is known to be damaged, on the drives or in its tier. Nothing is read.
    pub fn is_damaged(&self, get: GetObject) -> Result<bool, ObjectError> {
        object::get::is_damaged(&self.store, get)
    }

    /// The tags, access data and lock of a version, or of the current one.
    pub fn object_attributes(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<FoundAttributes, ObjectError> {
        attributes::get(&self.store, bucket, key, version)
    }

    /// Changes one attribute of a version, and returns all of them as they are afterwards.
    pub fn change_attributes(
        &self,
        change: ChangeAttributes,
    ) -> BoxFuture<'_, Result<FoundAttributes, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.change_attributes");
            attributes::change(&self.store, change).await
        })
    }

    /// Deletes a version or hides a key.
    pub fn delete_object(
        &self,
        delete: DeleteObject,
    ) -> BoxFuture<'_, Result<DeleteDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.delete_object");
            object::delete::delete(&self.store, delete).await
        })
    }

    /// Copies an object. Errors of the source are [`ObjectError::Source`].
    pub fn copy_object(
        &self,
        source: CopySource,
        target: CopyTarget,
    ) -> BoxFuture<'_, Result<CopyDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.copy_object");
            self.counted(object::copy::copy(&self.store, source, target).await)
        })
    }

    /// Begins an upload in parts.
    pub fn begin_upload(&self, begin: BeginUpload) -> BoxFuture<'_, Result<UploadId, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.begin_upload");
            multipart::begin::begin(&self.store, begin).await
        })
    }

    /// The attributes and the encryption that an open upload was begun with.
    pub fn upload_attributes(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        upload: UploadId,
    ) -> Result<UploadAttributes, ObjectError> {
        attributes::of_upload(&self.store, bucket, key, upload)
    }

    /// Puts a part. When this returns, it is durable.
    pub fn put_part<'a>(
        &'a self,
        put: PutPart,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<PartDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.put_part");
            self.counted(multipart::part::put(&self.store, put, body).await)
        })
    }

    /// Creates a part from stored bytes. Errors of the source are [`ObjectError::Source`].
    pub fn copy_part(
        &self,
        source: CopySource,
        copy: CopyPart,
    ) -> BoxFuture<'_, Result<PartDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.copy_part");
            self.counted(multipart::part::copy(&self.store, source, copy).await)
        })
    }

    /// Creates an object from the uploaded parts. Repeating the call within a day returns the same
    /// result.
    pub fn complete_upload(
        &self,
        complete: CompleteUpload,
    ) -> BoxFuture<'_, Result<CompleteDone, ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.complete_upload");
            multipart::complete::complete(&self.store, complete).await
        })
    }

    /// Drops an open upload and its parts.
    pub fn abort_upload(&self, upload: UploadRef) -> BoxFuture<'_, Result<(), ObjectError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.abort_upload");
            multipart::abort::abort(&self.store, upload).await
        })
    }

    /// A page of the parts of an open upload.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn list_parts(&self, list: ListParts) -> Result<PartPage, ObjectError> {
        multipart::list::parts(&self.store, &list)
    }

    /// A page of open uploads.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn list_uploads(&self, list: ListUploads) -> Result<UploadPage, ObjectError> {
        multipart::list::uploads(&self.store, &list)
    }

    /// The metadata of a version, with a page of its parts in order of number: at most `limit`,
    /// beginning after the number `after`. Range and part of `get` are ignored.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn object_parts(
        &self,
        get: GetObject,
        after: u16,
        limit: usize,
    ) -> Result<(VersionInfo, PartPage), ObjectError> {
        multipart::list::parts_of_version(&self.store, &get, after, limit)
    }

    /// A page of current objects.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn list_objects(&self, list: ListObjects) -> Result<ObjectPage, ObjectError> {
        let _span = tracing::trace_span!(target: STORE_SPANS, "store.list_objects");
        object::list::objects(&self.store, &list)
    }

    /// A page of versions.
    #[allow(clippy::unused_async, clippy::unused_async_trait_impl)] // a cluster asks another node here
    pub async fn list_versions(&self, list: ListVersions) -> Result<VersionPage, ObjectError> {
        let _span = tracing::trace_span!(target: STORE_SPANS, "store.list_versions");
        object::list::versions(&self.store, &list)
    }

    /// A document, if there is one.
    pub fn document(
        &self,
        kind: DocumentKind,
        name: &str,
    ) -> Result<Option<Document>, DocumentError> {
        documents::access::get(&self.store, kind, name)
    }

    /// All documents of a kind, by name.
    pub fn documents(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        documents::access::list(&self.store, kind)
    }

    /// The names of the documents of a kind that another store key has sealed.
    pub fn unreadable_documents(&self, kind: DocumentKind) -> Result<Vec<String>, DocumentError> {
        documents::access::unreadable(&self.store, kind)
    }

    /// Writes or removes a document; returns its new revision (0 when removed).
    pub fn put_document(&self, put: PutDocument) -> BoxFuture<'_, Result<u64, DocumentError>> {
        Box::pin(async move { documents::access::put(&self.store, &[put]).await })
    }

    /// Writes and removes documents: all of them, or none if one has another revision than expected.
    /// Returns the revision of those that were written; 0 if all were removed.
    pub fn put_documents<'a>(
        &'a self,
        puts: &'a [PutDocument],
    ) -> BoxFuture<'a, Result<u64, DocumentError>> {
        Box::pin(async move {
            let _span = tracing::trace_span!(target: STORE_SPANS, "store.put_documents");
            documents::access::put(&self.store, puts).await
        })
    }

    /// All accounts that own buckets, each with the number of its buckets.
    pub fn bucket_owners(&self) -> Result<BTreeMap<AccountId, usize>, BucketError> {
        bucket::read::owners(&self.store)
    }

    /// Gives new names to buckets that have lost theirs, and makes `owner` their owner. Returns the
    /// new names.
    pub fn adopt_buckets(
        &self,
        owner: AccountId,
    ) -> BoxFuture<'_, Result<Vec<BucketName>, BucketError>> {
        Box::pin(bucket::adopt::adopt(&self.store, owner))
    }
}

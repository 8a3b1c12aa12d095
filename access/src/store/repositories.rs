//! The objects of a repository. A proof about one of its packages opens all keys below its prefix,
//! and no others: which of them belong to the package only its format knows. Paths are keys without
//! that prefix.
//!
//! A repository whose marker is a replica is written by another store, and is read-only here.

use std::ops::Deref;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, BucketRef, Versioning};
use coffer_storage_engine::changes::{Change, CommitError, Staged, StagedCopy};
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::feed::{Placement, ReplicationStatus, VersionIdentity};
use coffer_storage_engine::lifecycle::LifecycleRules;
use coffer_storage_engine::multipart::{BeginUpload, UploadRef};
use coffer_storage_engine::object::body::Body;
use coffer_storage_engine::object::copy::CopySource;
use coffer_storage_engine::object::get::{ByteRange, GetObject};
use coffer_storage_engine::object::list::{ListObjects, ObjectPage};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ForeignId, ObjectError, ReadCondition, ReadOptions, StoredHeader, VersionId, VersionInfo,
    WriteCondition, WriteOptions,
};
use coffer_types::{AuditTopic, ObjectKey, Timestamp, UploadId};
use futures::future::BoxFuture;

use super::Store;
use crate::action::{self, Action, ChangesPackages};
use crate::authorize::{Authorized, Denied, Headers};
use crate::directory::Access;
use crate::model::entry::{Properties, properties};
use crate::model::repository::{PackageOf, Repository};
use crate::model::resource::Subject;
use crate::{Principal, Sent, record};

/// Says that the objects around it are a repository, and of which format. Every commit requires it.
pub const REPOSITORY_MARKER: &str = coffer_package_types::layout::MARKER;

/// Reads the objects of a repository.
#[derive(Clone)]
pub struct RepositoryReader {
    engine: Engine,
    repository: Arc<Repository>,
    bucket: BucketRef,
}

/// Reads and changes them.
#[derive(Clone)]
pub struct RepositoryWriter {
    reader: RepositoryReader,
    access: Arc<Access>,
    /// Who is allowed what; nobody for the store's own work.
    allowed: Option<(Principal, Sent, &'static str, PackageOf)>,
}

/// Why nothing was committed.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// It is not allowed any more.
    #[error(transparent)]
    Denied(#[from] Denied),
    /// The repository was deleted meanwhile.
    #[error("the repository was deleted")]
    Gone,
    /// Another store writes the repository.
    #[error("this repository is a read-only replica: make changes at the primary site")]
    Replica,
    /// The engine did not commit it.
    #[error(transparent)]
    Commit(#[from] CommitError),
}

impl Store {
    /// Opens a repository for reading.
    pub fn read_repository<A: Action<Of = action::Package>>(
        &self,
        proof: &Authorized<A, PackageOf>,
    ) -> Result<RepositoryReader, BucketError> {
        RepositoryReader::open(self.engine.clone(), &proof.input().repository)
    }

    /// Opens a repository for changes.
    pub fn write_repository<A: ChangesPackages>(
        &self,
        proof: &Authorized<A, PackageOf>,
    ) -> Result<RepositoryWriter, BucketError> {
        let (principal, sent, of) = (proof.principal(), proof.sent(), proof.input());
        Ok(RepositoryWriter {
            reader: RepositoryReader::open(self.changed_by(proof), &of.repository)?,
            access: Arc::clone(&self.access),
            allowed: Some((principal.clone(), sent.clone(), proof.action().name(), of.clone())),
        })
    }

    /// Opens a repository to remove what has expired. Nobody asks for that, so there is no proof.
    pub fn tidy_repository(
        &self,
        repository: &Arc<Repository>,
    ) -> Result<RepositoryWriter, BucketError> {
        self.maintain_repository(repository).map(RepositoryWriter::urgent)
    }

    /// Opens a repository for the store's own work that frees no space, and so must not use the
    /// reserve of a full drive.
    pub fn maintain_repository(
        &self,
        repository: &Arc<Repository>,
    ) -> Result<RepositoryWriter, BucketError> {
        let reader = RepositoryReader::open(self.engine.clone(), repository)?;
        Ok(RepositoryWriter { reader, access: Arc::clone(&self.access), allowed: None })
    }
}

impl RepositoryReader {
    fn open(engine: Engine, repository: &Arc<Repository>) -> Result<Self, BucketError> {
        let bucket = engine.bucket(&repository.bucket)?;
        if bucket.owner != repository.owner {
            return Err(BucketError::NotFound(bucket.name));
        }
        Ok(Self { engine, repository: Arc::clone(repository), bucket: BucketRef::from(&bucket) })
    }

    /// A number that changes whenever one of its objects does, and with other writes too.
    pub fn log_position(&self) -> Result<u64, BucketError> {
        Ok(self.engine.moment(&self.bucket)?.position)
    }

    /// Whether another store writes it.
    pub fn is_replica(&self) -> Result<bool, ObjectError> {
        Ok(self.engine.check_fence().is_err()
            || marker(&self.engine, &self.bucket, &self.repository)?
                .as_ref()
                .is_some_and(is_replica))
    }

    /// The repository.
    pub fn repository(&self) -> &Arc<Repository> {
        &self.repository
    }

    /// The lifecycle rules of its bucket, which apply to its objects once it is deleted.
    pub fn lifecycle(&self) -> Result<Option<LifecycleRules>, BucketError> {
        self.engine.lifecycle(&self.bucket)
    }

    /// The key of a path; `None` if that would be too long.
    pub fn key(&self, path: &str) -> Option<ObjectKey> {
        ObjectKey::parse([&self.repository.prefix, path].concat()).ok()
    }

    /// Finds an object and opens its bytes.
    pub async fn get(
        &self,
        path: &str,
        range: Option<ByteRange>,
        condition: ReadCondition,
    ) -> Result<ObjectRead, ObjectError> {
        self.engine.get_object(GetObject { range, ..self.of(path, condition)? }).await
    }

    /// Finds an object.
    pub async fn head(
        &self,
        path: &str,
        condition: ReadCondition,
    ) -> Result<VersionInfo, ObjectError> {
        self.engine.head_object(self.of(path, condition)?).await
    }

    /// The position of the first of these paths that has an object. The search ends at a path that is too
    /// long for a key.
    pub fn first_existing(&self, paths: &[String]) -> Result<Option<usize>, ObjectError> {
        let keys: Vec<_> = paths.iter().map_while(|path| self.key(path)).collect();
        self.engine.first_existing(&self.bucket, &keys)
    }

    /// Whether an object is known to be damaged.
    pub fn is_damaged(&self, path: &str) -> bool {
        let get = self.of(path, ReadCondition::default());
        get.and_then(|get| self.engine.is_damaged(get)).unwrap_or(false)
    }

    /// A page of the objects whose paths have a prefix. The page, and `after`, have whole keys.
    pub async fn list(
        &self,
        (prefix, delimiter): (&str, &str),
        after: Option<String>,
        limit: usize,
    ) -> Result<ObjectPage, ObjectError> {
        let (bucket, prefix) = (self.bucket.clone(), [&self.repository.prefix, prefix].concat());
        let list = ListObjects { bucket, prefix, delimiter: delimiter.to_owned(), after, limit };
        self.engine.list_objects(list).await
    }

    fn of(&self, path: &str, condition: ReadCondition) -> Result<GetObject, ObjectError> {
        let key = self.key(path).ok_or(ObjectError::NoSuchKey { delete_marker: None })?;
        let bucket = self.bucket.clone();
        Ok(GetObject {
            bucket,
            key,
            version: None,
            range: None,
            part: None,
            condition,
            options: ReadOptions::default(),
        })
    }

    fn has(&self, key: &str) -> bool {
        key.starts_with(&self.repository.prefix)
    }
}

impl Deref for RepositoryWriter {
    type Target = RepositoryReader;

    fn deref(&self) -> &RepositoryReader {
        &self.reader
    }
}

impl RepositoryWriter {
    /// For changes that a full drive must not prevent, because they lead to free space.
    #[must_use]
    pub fn urgent(mut self) -> Self {
        self.reader.engine = self.reader.engine.urgent();
        self
    }

    /// Fails if it is a replica.
    pub fn require_primary(&self) -> Result<(), WriteError> {
        self.engine.check_fence().map_err(|error| CommitError::Failed(error.into()))?;
        if self.is_replica().map_err(CommitError::Failed)? {
            Err(WriteError::Replica)
        } else {
            Ok(())
        }
    }

    /// Stores its marker again with this body, as a replica or as an object of this store.
    pub fn set_replica<'a>(
        &'a self,
        is_replica: bool,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            let (principal, sent, action, of) = self.allowed.as_ref().expect("it has a caller");
            assert_eq!(*action, action::AdministerRepository.name());
            let mut entry =
                self.access.entry_of(AuditTopic::Packages, principal, sent, action, of.resource());
            entry.after = properties([("replica", is_replica.to_string())]);
            let engine = self.engine.clone().audited(record::encode_entry(&entry));
            let old = self.head(REPOSITORY_MARKER, ReadCondition::default()).await?;
            let put = PutObject {
                bucket: self.bucket.clone(),
                key: old.key,
                length: None,
                headers: old.headers,
                user_metadata: Vec::new(),
                class: 0,
                condition: WriteCondition::default(),
                options: WriteOptions::default(),
            };
            if is_replica {
                // A replica replaces a local version only if it is newer.
                let modified = old.modified.plus(Duration::from_millis(1));
                // With versioning it replaces none, and needs an id of its own.
                let id = match engine.bucket(self.bucket.name()).map(|bucket| bucket.versioning) {
                    Ok(Versioning::Enabled) => VersionId::Foreign(ForeignId::digest_of(&format!(
                        "{} {modified:?}",
                        old.position
                    ))),
                    _ => VersionId::Null,
                };
                let version = VersionIdentity { id, modified, etag: old.etag };
                let placement = Placement { previous: None, is_latest: true };
                engine.add_replica(put, version, placement).whole(body).await?;
            } else {
                engine.put_object(put, body).await?;
            }
            entry.log();
            Ok(())
        })
    }

    /// See [`Engine::is_settled`].
    pub fn is_settled(&self) -> bool {
        self.engine.is_settled()
    }

    /// All repositories in the same bucket, whose bytes can be shared: this one first. What is found
    /// there must not be shown to the sender.
    pub fn neighbours(&self) -> Vec<RepositoryReader> {
        let directory = self.access.glance();
        let others = directory.repositories.in_bucket(self.bucket.name()).iter();
        let others =
            others.filter(|it| it.owner == self.repository.owner && !it.is(&self.repository));
        let open = |it| RepositoryReader { repository: Arc::clone(it), ..self.reader.clone() };
        std::iter::once(&self.repository).chain(others).map(open).collect()
    }

    /// Receives a body for a commit.
    pub fn stage<'a>(
        &'a self,
        length: Option<u64>,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<Staged, ObjectError>> {
        Box::pin(async move { self.engine.stage(&self.bucket, length, body).await })
    }

    /// Prepares a copy of an object of any repository for a commit. See [`Engine::stage_copy`].
    pub fn stage_copy<'a>(
        &'a self,
        source: &'a RepositoryReader,
        path: &'a str,
        condition: ReadCondition,
    ) -> BoxFuture<'a, Result<StagedCopy, ObjectError>> {
        Box::pin(async move {
            let GetObject { bucket, key, version, condition, options, .. } =
                source.of(path, condition)?;
            let from = CopySource { bucket, key, version, condition, options };
            self.engine.stage_copy(&from, &self.bucket).await
        })
    }

    /// Makes all of these changes, or none. Whether they are allowed is decided again, at the time
    /// `now`. `told` goes into the audit with them, unless it is empty.
    pub fn commit<'a>(
        &'a self,
        changes: Vec<Change>,
        (now, headers): (Timestamp, &'a dyn Headers),
        told: &'a [(&'a str, &'a str)],
    ) -> BoxFuture<'a, Result<(), WriteError>> {
        Box::pin(async move {
            assert!(
                changes.iter().all(|it| self.has(target(it))),
                "a change outside the repository"
            );
            let (mut engine, mut entry) = (self.engine.clone(), None);
            if let Some((principal, sent, action, of)) = &self.allowed {
                let sent = Sent { time: now, ..sent.clone() };
                self.access.allows_still((principal, action, of), (&sent, headers))?;
                if !told.is_empty() {
                    let topic = AuditTopic::Packages;
                    let mut new =
                        self.access.entry_of(topic, principal, &sent, action, of.resource());
                    new.after = shown(told);
                    engine = engine.audited(record::encode_entry(&new));
                    entry = Some(new);
                }
            }
            // A new one writes its first object before it is stored.
            let is_new = matches!(&self.allowed, Some((.., of)) if of.package.is_none());
            let stored = self.access.repository(self.repository.name.as_str());
            if !is_new && stored.is_none_or(|it| !it.is(&self.repository)) {
                return Err(WriteError::Gone);
            }
            self.require_primary()?;
            engine.commit_changes(&self.bucket, changes).await?;
            entry.iter().for_each(crate::Entry::log);
            Ok(())
        })
    }

    /// Begins an upload whose object will have these headers.
    pub fn begin_upload(
        &self,
        key: ObjectKey,
        headers: Vec<StoredHeader>,
    ) -> BoxFuture<'_, Result<UploadId, ObjectError>> {
        Box::pin(async move {
            assert!(self.has(key.as_str()), "an upload outside the repository");
            let (bucket, user_metadata) = (self.bucket.clone(), Vec::new());
            let begin = BeginUpload {
                bucket,
                key,
                headers,
                user_metadata,
                class: 0,
                checksum: None,
                options: WriteOptions::default(),
            };
            self.engine.begin_upload(begin).await
        })
    }

    /// Drops all open uploads of a key.
    pub fn abort_uploads<'a>(
        &'a self,
        key: &'a ObjectKey,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(async move {
            use coffer_storage_engine::multipart::ListUploads;
            use coffer_storage_engine::object::list::ListEntry;
            assert!(self.has(key.as_str()), "an upload outside the repository");
            let (bucket, prefix) = (self.bucket.clone(), key.as_str().to_owned());
            let list =
                ListUploads { bucket, prefix, delimiter: String::new(), after: None, limit: 1_000 };
            for entry in self.engine.list_uploads(list).await?.entries {
                let ListEntry::Item(open) = entry else { continue };
                let upload = UploadRef {
                    bucket: self.bucket.clone(),
                    key: open.key,
                    upload: open.upload,
                    customer_key: None,
                };
                match self.engine.abort_upload(upload).await {
                    Ok(()) | Err(ObjectError::NoSuchUpload) => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(())
        })
    }

    /// Deletes all objects of the repository for good.
    pub async fn drop_all(&self) -> Result<(), BucketError> {
        let administers = action::AdministerRepository.name();
        assert!(matches!(&self.allowed, Some((_, _, action, _)) if *action == administers));
        let until = self.engine.moment(&self.bucket)?;
        self.engine.drop_prefix(&self.bucket, &self.repository.prefix, until).await
    }
}

/// The newest version of a repository's marker.
pub(super) fn marker(
    engine: &Engine,
    bucket: &BucketRef,
    repository: &Repository,
) -> Result<Option<VersionInfo>, ObjectError> {
    let Ok(key) = ObjectKey::parse([&repository.prefix, REPOSITORY_MARKER].concat()) else {
        return Ok(None);
    };
    Ok(engine.history(bucket, &key)?.into_iter().next().map(|version| version.info))
}

pub(super) fn is_replica(marker: &VersionInfo) -> bool {
    marker.replication == Some(ReplicationStatus::Replica)
}

/// The key that a change is about.
fn target(change: &Change) -> &str {
    match change {
        Change::Put { key, .. }
        | Change::Copy { key, .. }
        | Change::Move { key, .. }
        | Change::Refer { key, .. }
        | Change::Delete { key, .. }
        | Change::Part { upload: (key, _), .. }
        | Change::Complete { key, .. }
        | Change::Require { key, .. } => key.as_str(),
        Change::RequireEmpty { prefix } => prefix,
    }
}

fn shown(told: &[(&str, &str)]) -> Properties {
    properties(told.iter().map(|(name, value)| (*name, (*value).to_owned())))
}

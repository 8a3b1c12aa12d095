//! What a job does with one object.
//!
//! Every write is conditional on the state that was read, so a concurrent upload is never lost.

use coffer_access::action;
use coffer_control_plane::job::{Job, Outcome};
use coffer_mgmt_api::OnConflict;
use coffer_storage_engine::bucket::Versioning;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo, WriteCondition};
use coffer_types::{ObjectKey, Timestamp, VersionSeq};
use futures::TryStreamExt;

use super::dates::{Dates, Written};
use super::plan::{Destination, INVALID_DESTINATION_KEY, Operation, Plan};
use crate::objects::client::{BucketClient, OperationError, if_absent, if_unchanged};
use crate::objects::copy::{ObjectCopy, tags_of};
use crate::objects::lister::Found;

const SOURCE_CHANGED: &str = "the object was copied, but not deleted because it changed meanwhile";
const SOURCE_KEPT: &str =
    "the object was copied, but not deleted because versioning is no longer enabled";
const DATE_UNCLEAR: &str = "the object may have been written while the job ran, or earlier while \
                            the server's clock was ahead: run the job again";

/// One object of a job.
pub(super) struct Step<'a> {
    pub(super) plan: &'a Plan,
    pub(super) job: &'a Job,
    pub(super) found: &'a Found,
    pub(super) dates: Dates,
}

impl Step<'_> {
    pub(super) async fn run(&self) -> Result<Outcome, OperationError> {
        let changed = match &self.plan.operation {
            Operation::Delete | Operation::DeleteVersions => self.delete().await,
            Operation::Copy(to) => self.copy(to).await,
            Operation::Move(to) => self.move_to(to).await,
            Operation::Restore { only_deleted } => self.restore(*only_deleted).await,
        };
        match changed {
            Ok(true) => Ok(Outcome::Done { bytes: self.found.size }),
            Ok(false) => Ok(Outcome::Skipped),
            Err(error) if error.is_conflict() || error.is_no_such_key() => Ok(Outcome::Skipped),
            Err(error) => Err(error),
        }
    }

    /// Whether a version was written after the job started. Listings of current objects have no
    /// positions.
    fn is_new(
        &self,
        position: Option<VersionSeq>,
        modified: Timestamp,
    ) -> Result<bool, OperationError> {
        if let Some(seq) = position {
            return Ok(seq.0 > self.plan.position);
        }
        match self.dates.classify(modified, self.plan.client.caller.time()) {
            Written::Before => Ok(false),
            Written::After => Ok(true),
            Written::Unknown => Err(OperationError::Rejected(DATE_UNCLEAR)),
        }
    }

    /// Call this right before a write: the engine has no condition on the versioning state.
    fn check_versioning(&self) -> Result<(), OperationError> {
        let Plan { client, requires_versioning, .. } = self.plan;
        let bucket = || client.store.bucket(client.bucket.name());
        if *requires_versioning && bucket().is_ok_and(|it| it.versioning != Versioning::Enabled) {
            return Err(OperationError::VersioningSuspended);
        }
        Ok(())
    }

    async fn delete(&self) -> Result<bool, OperationError> {
        let Found { version, is_delete_marker, size, modified, ref etag, .. } = *self.found;
        if self.is_new(self.found.position, modified)? {
            return Ok(false);
        }
        let condition = match version {
            Some(VersionId::Seq(_) | VersionId::Foreign(_)) => WriteCondition::default(),
            _ if is_delete_marker => if_absent(),
            _ => if_unchanged(etag, modified, size),
        };
        self.check_versioning()?;
        self.plan.client.delete(self.deletion(condition)).await?;
        Ok(true)
    }

    fn deletion(&self, condition: WriteCondition) -> DeleteObject {
        let (bucket, key) = (self.plan.client.bucket.clone(), self.found.key.clone());
        DeleteObject {
            bucket,
            key,
            version: self.found.version,
            condition,
            bypass_governance: self.plan.bypasses_governance,
        }
    }

    async fn copy(&self, to: &Destination) -> Result<bool, OperationError> {
        let source = self.plan.client.head(&self.found.key, self.found.version).await?;
        self.copy_from(&source, to).await.map(|()| true)
    }

    async fn copy_from(
        &self,
        source: &VersionInfo,
        to: &Destination,
    ) -> Result<(), OperationError> {
        let Plan { client, selected, .. } = self.plan;
        let name = to.name_of(selected, source.key.as_str());
        if name.is_empty() && source.size == 0 && source.key.as_str().ends_with('/') {
            // The marker of a folder whose contents go to the root of a bucket, which needs none.
            return Ok(());
        }
        let key = ObjectKey::parse(name);
        let key = key.map_err(|_| OperationError::Rejected(INVALID_DESTINATION_KEY))?;
        if to.bucket.name() == client.bucket.name() && selected.contains(&key) {
            return Err(OperationError::Rejected("the destination key is part of the selection"));
        }
        let condition = match to.on_conflict {
            OnConflict::Skip => self.unless_taken(source, to, &key).await?,
            OnConflict::Replace => WriteCondition::default(),
        };
        let (version, bucket) = (self.found.version, &to.bucket);
        let copy = ObjectCopy { source, version, bucket, key: &key, metadata: None, condition };
        self.check_versioning()?;
        copy.run(client, &|| self.job.should_stop()).await.map(drop)
    }

    /// The condition that keeps another object at the destination. A move may replace an equal one,
    /// which an interrupted move leaves behind. It copies again rather than only deleting the
    /// source, because the bytes at the destination have not been verified.
    async fn unless_taken(
        &self,
        source: &VersionInfo,
        to: &Destination,
        key: &ObjectKey,
    ) -> Result<WriteCondition, OperationError> {
        if !matches!(self.plan.operation, Operation::Move(_)) {
            return Ok(if_absent());
        }
        let client = BucketClient { bucket: to.bucket.clone(), ..self.plan.client.clone() };
        if !client.caller.is_allowed(action::GetObject, client.read_of(key, None)) {
            return Ok(if_absent());
        }
        match client.current(key).await {
            Ok(Some(taken)) if is_same(&taken, source) => {
                // A copy shares the source's data without reading it, so a damaged source would take
                // the place of an intact duplicate.
                self.verify(None).await?;
                Ok(if_unchanged(&taken.etag, taken.modified, taken.size))
            }
            // The denial hides a missing key from a caller who may not list it.
            Ok(_) | Err(OperationError::Access(_)) => Ok(if_absent()),
            Err(error) => Err(error),
        }
    }

    /// Reads a version of the object to its end.
    async fn verify(&self, version: Option<VersionId>) -> Result<(), OperationError> {
        let client = &self.plan.client;
        let mut read = client.get(client.read_of(&self.found.key, version)).await?;
        while read.body.try_next().await?.is_some() {
            if self.job.should_stop() {
                return Err(OperationError::Stopped);
            }
        }
        Ok(())
    }

    /// Whether the current version is damaged. Fails if `source` is too, as when they share data.
    async fn can_repair(&self, source: Option<VersionId>) -> Result<bool, OperationError> {
        use ObjectError::{Corrupt, Missing, Unreadable};
        match self.verify(None).await {
            Err(OperationError::Object(Corrupt | Missing | Unreadable(_))) => {}
            other => return other.map(|()| false),
        }
        self.verify(source).await.map(|()| true)
    }

    async fn move_to(&self, to: &Destination) -> Result<bool, OperationError> {
        let (client, key) = (&self.plan.client, &self.found.key);
        let source = client.head(key, None).await?;
        if self.is_new(Some(source.position), source.modified)? {
            return Ok(false);
        }
        let deletion = self.deletion(if_unchanged(&source.etag, source.modified, source.size));
        // An object that may not be deleted is not copied either.
        client.caller.authorize(action::DeleteObject, &deletion)?;
        self.copy_from(&source, to).await?;
        // The condition of the delete cannot compare version IDs or metadata.
        match client.current(key).await? {
            None => return Ok(true),
            Some(now) if now != source => return Err(OperationError::Rejected(SOURCE_CHANGED)),
            Some(_) => {}
        }
        self.check_versioning().map_err(|_| OperationError::Rejected(SOURCE_KEPT))?;
        match client.delete(deletion).await {
            Err(error) if error.is_conflict() => Err(OperationError::Rejected(SOURCE_CHANGED)),
            other => other.map(|()| true),
        }
    }

    async fn restore(&self, only_deleted: bool) -> Result<bool, OperationError> {
        let (client, Found { key, version, .. }) = (&self.plan.client, self.found);
        if self.found.is_latest {
            return Ok(false);
        }
        let source = client.head(key, *version).await?;
        let condition = match client.current(key).await? {
            None => if_absent(),
            Some(_) if only_deleted => return Ok(false),
            Some(now) => {
                let is_new = self.is_new(Some(now.position), now.modified)?;
                if is_new || (is_same(&now, &source) && !self.can_repair(*version).await?) {
                    return Ok(false);
                }
                if_unchanged(&now.etag, now.modified, now.size)
            }
        };
        self.check_versioning()?;
        let (source, version, bucket) = (&source, *version, &client.bucket);
        let copy = ObjectCopy { source, version, bucket, key, metadata: None, condition };
        copy.run(client, &|| self.job.should_stop()).await?;
        Ok(true)
    }
}

/// Whether two versions have the same bytes, metadata and tags.
fn is_same(a: &VersionInfo, b: &VersionInfo) -> bool {
    a.etag == b.etag
        && a.size == b.size
        && a.class == b.class
        && a.headers == b.headers
        && a.user_metadata == b.user_metadata
        && tags_of(a) == tags_of(b)
}

//! Versions that another store replicates to this one. Each call needs `coffer:ReceiveReplicas` on
//! the bucket, and a permission for its key.

use coffer_storage_engine::Engine;
use coffer_storage_engine::attributes::{AttributeChange, ChangeAttributes};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::{Placement, RemoteChange, VersionIdentity};
use coffer_storage_engine::import::VersionImport;
use coffer_storage_engine::keys::{DefaultEncryption, EncryptionError};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_types::{ObjectKey, Timestamp};
use futures::future::BoxFuture;

use super::Store;
use super::repositories::{is_replica, marker};
use crate::Authorized;
use crate::action::{ObjectSetting, ReceiveReplicas, ReplicateDelete, ReplicateObject};
use crate::model::entry::properties;
use crate::record::site::SITE_KEPT;

type Receive = Authorized<ReceiveReplicas, BucketRef>;
type Followed<'a> = BoxFuture<'a, Result<(), ObjectError>>;

impl Store {
    /// Whether this bucket itself has the reader that wants to send to it.
    pub fn has_reader(&self, receive: &Receive, id: u64, created: Timestamp) -> bool {
        let state =
            self.engine.bucket_feed(receive.input()).ok().and_then(|feed| feed.state().ok()?);
        state.is_some_and(|state| {
            state.created == created && state.readers.iter().any(|reader| reader.id == id)
        })
    }

    /// A version of the other store, if it is here.
    pub fn find_replica(
        &self,
        receive: &Receive,
        find: &Authorized<ReplicateObject, GetObject>,
        version: &VersionIdentity,
    ) -> Result<Option<VersionInfo>, ObjectError> {
        self.engine.find_replica(receive.input(), &find.input().key, version)
    }

    /// The date of whatever has the id of that version here.
    pub fn date_of_id(
        &self,
        receive: &Receive,
        find: &Authorized<ReplicateObject, GetObject>,
        version: &VersionIdentity,
    ) -> Result<Option<Timestamp>, ObjectError> {
        self.engine.version_date(receive.input(), &find.input().key, version.id)
    }

    /// Whether the bucket's owner has an encryption key of this name, in any state.
    pub fn has_key_for_replicas(&self, receive: &Receive, name: &str) -> bool {
        let default = DefaultEncryption::Named(Some(name.to_owned()));
        let checked = self.engine.check_default_key(receive.input(), &default);
        !matches!(checked, Err(ObjectError::Encryption(EncryptionError::KeyMissing(_))))
    }

    /// Prepares to add a version or a delete marker.
    pub fn add_replica(
        &self,
        receive: &Receive,
        put: Authorized<ReplicateObject, PutObject>,
        version: VersionIdentity,
        placement: Placement,
    ) -> Result<VersionImport, ObjectError> {
        self.spare_own_repositories(receive, &put.input().key)?;
        let engine =
            self.object_writer(&put, |_| properties([("replica", version.id.to_string())]));
        let mut put = put.into_input();
        if !receive.principal().is_site() {
            self.access.attribute_write(receive.principal(), receive.input(), &mut put.options);
        }
        Ok(engine.add_replica(put, version, placement))
    }

    /// Removes a version that the other store has removed.
    pub fn remove_replica<'a>(
        &'a self,
        receive: &'a Receive,
        delete: Authorized<ReplicateDelete, DeleteObject>,
        version: VersionIdentity,
    ) -> Followed<'a> {
        Box::pin(async move {
            self.spare_own_repositories(receive, &delete.input().key)?;
            let engine = self.object_writer(&delete, |_| Vec::new());
            if receive.principal().is_site() {
                return remove_at_standby(&engine, receive.input(), &delete.input().key, &version)
                    .await;
            }
            engine
                .follow_replica(
                    receive.input(),
                    delete.into_input().key,
                    version,
                    RemoteChange::Removed,
                    false,
                )
                .await
        })
    }

    /// Applies a change that the other store made at this time.
    pub fn change_replica<'a>(
        &'a self,
        receive: &'a Receive,
        change: Authorized<ObjectSetting, ChangeAttributes>,
        version: VersionIdentity,
        time: Timestamp,
        keeps_later: bool,
    ) -> Followed<'a> {
        Box::pin(async move {
            let bypasses = matches!(
                change.input().change,
                AttributeChange::Retention { bypass_governance: true, .. }
            );
            let engine =
                match bypasses.then(|| self.bypass_entry(&change, receive.input())).flatten() {
                    Some(entry) => self.audited(&change, &entry),
                    None => self.object_writer(&change, |_| Vec::new()),
                };
            let ChangeAttributes { key, mut change, .. } = change.into_input();
            if let AttributeChange::LegalHold(hold) = &mut change {
                hold.by = self.access.display_name(receive.principal());
            }
            engine
                .follow_replica(
                    receive.input(),
                    key,
                    version,
                    RemoteChange::Attribute(change, time),
                    keeps_later,
                )
                .await
        })
    }

    /// Whether the sender is the other site, and [`Self::follow_class`] has an effect.
    pub fn follows_classes(&self, receive: &Receive) -> bool {
        receive.principal().is_site() && self.engine.supports_class_changes()
    }

    /// Gives a version the class that it has at the primary. No other sender can change a class.
    pub fn follow_class<'a>(
        &'a self,
        receive: &'a Receive,
        info: &'a VersionInfo,
        class: u8,
    ) -> Followed<'a> {
        Box::pin(async move {
            if !self.follows_classes(receive) {
                return Ok(());
            }
            let engine = self.changed_by(receive);
            engine.follow_class(receive.input(), info, class).await
        })
    }

    /// Gives a version the id that it has at the primary, and returns the id that it then has.
    pub fn follow_id<'a>(
        &'a self,
        receive: &'a Receive,
        info: &'a VersionInfo,
        version: &'a VersionIdentity,
    ) -> BoxFuture<'a, Result<VersionId, ObjectError>> {
        Box::pin(async move {
            if !self.follows_classes(receive) {
                return Ok(info.version);
            }
            let engine = self.changed_by(receive);
            engine.follow_id(receive.input(), info.key.clone(), version.clone()).await?;
            Ok(version.id)
        })
    }

    fn spare_own_repositories(
        &self,
        receive: &Receive,
        key: &ObjectKey,
    ) -> Result<(), ObjectError> {
        if receive.principal().is_site() {
            return Ok(());
        }
        let bucket = receive.input();
        for repository in self.access.glance().repositories.in_bucket(bucket.name()) {
            if key.as_str().starts_with(&repository.prefix)
                && marker(&self.engine, bucket, repository)?.is_some_and(|it| !is_replica(&it))
            {
                return Err(ObjectError::NotPermitted(
                    "replicas in a repository that is written at this site",
                ));
            }
        }
        Ok(())
    }
}

/// The primary has decided that the version may go, so the locks that its copy still has do not count.
async fn remove_at_standby(
    engine: &Engine,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: &VersionIdentity,
) -> Result<(), ObjectError> {
    let mut found = engine.find_replica(bucket, key, version)?;
    // The primary may have replaced its null version, and deleted it before that was sent.
    if found.is_none() && version.id == VersionId::Null {
        let mut history = engine.history(bucket, key)?.into_iter().map(|it| it.info);
        // What was written here is older than all that the primary did, whatever the clocks say.
        found = history.find(|it| {
            it.version == VersionId::Null && (!is_replica(it) || it.modified <= version.modified)
        });
    }
    let Some(info) = found else { return Ok(()) };
    // The primary did not know the lock of a leftover. If that cannot be read, the lock stays too.
    let name = bucket.id().map(|id| crate::Access::leftover_name(id, &info));
    let removed = if name.is_some_and(|it| !matches!(engine.document(SITE_KEPT, &it), Ok(None))) {
        let (key, version) = (key.clone(), VersionIdentity::of(&info));
        engine.follow_replica(bucket, key, version, RemoteChange::Removed, false).await
    } else {
        engine.delete_overriding_locks(bucket, &info).await
    };
    match removed {
        // A lock that the primary never got holds it at this site only.
        Err(ObjectError::Locked(_)) => Ok(()),
        other => other,
    }
}

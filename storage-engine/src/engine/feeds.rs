//! The calls for the feeds of buckets, and for the replicas that other stores send.

use coffer_types::{ObjectKey, Timestamp};
use futures::future::BoxFuture;

use super::Engine;
use crate::bucket::{BucketError, BucketRef};
use crate::feed::{BucketFeed, Placement, RemoteChange, Requester, VersionIdentity};
use crate::import::{Origin, VersionImport, replica};
use crate::metadata::MetadataError;
use crate::object::put::PutObject;
use crate::object::{ObjectError, VersionId, VersionInfo};
use crate::tier::class;

impl Engine {
    /// The same engine, for changes whose events name a requester.
    #[must_use]
    pub fn requested_by(self, requester: Requester) -> Self {
        Self { store: self.store.requested_by(requester) }
    }

    /// The feed of a bucket.
    pub fn bucket_feed(&self, bucket: &BucketRef) -> Result<BucketFeed, BucketError> {
        BucketFeed::of(&self.store, bucket)
    }

    /// All feeds that have begun, also those of deleted buckets.
    pub fn bucket_feeds(&self) -> Result<Vec<BucketFeed>, MetadataError> {
        BucketFeed::all(&self.store)
    }

    /// The version that another store knows by this identity.
    pub fn find_replica(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: &VersionIdentity,
    ) -> Result<Option<VersionInfo>, ObjectError> {
        replica::find(&self.store, bucket, key, version)
    }

    /// The date of the version or delete marker that has this id.
    pub fn version_date(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        id: VersionId,
    ) -> Result<Option<Timestamp>, ObjectError> {
        replica::date(&self.store, bucket, key, id)
    }

    /// Prepares to add a replica. Its commit fails with [`ObjectError::Conflict`] if it exists.
    pub fn add_replica(
        &self,
        put: PutObject,
        version: VersionIdentity,
        placement: Placement,
    ) -> VersionImport {
        let VersionIdentity { id, modified, etag } = version;
        VersionImport::new(
            self.store.clone(),
            put,
            Origin { id, modified, etag, after: None },
            Some(replica::Arrival { placement, replaces: None }),
        )
    }

    /// Applies what another store has done to a version, unless that is gone or has a later change.
    /// Where changes flow in one direction, later tags stay only with `keeps_later`.
    pub fn follow_replica<'a>(
        &'a self,
        bucket: &'a BucketRef,
        key: ObjectKey,
        version: VersionIdentity,
        change: RemoteChange,
        keeps_later: bool,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(replica::follow(&self.store, bucket, key, version, change, keeps_later))
    }

    /// Whether [`Self::follow_class`] has an effect. In a cluster, all nodes must be upgraded for that.
    pub fn supports_class_changes(&self) -> bool {
        class::is_supported(&self.store)
    }

    /// Gives a version the id that it has at the primary site. It needs [`Self::supports_class_changes`].
    pub fn follow_id<'a>(
        &'a self,
        bucket: &'a BucketRef,
        key: ObjectKey,
        version: VersionIdentity,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(replica::follow_id(&self.store, bucket, key, version))
    }

    /// Gives a version the class that it has at the primary site.
    pub fn follow_class<'a>(
        &'a self,
        bucket: &'a BucketRef,
        info: &'a VersionInfo,
        wanted: u8,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(class::follow(&self.store, bucket, info, wanted))
    }
}

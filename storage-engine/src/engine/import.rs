//! The calls for versions that come from another store.

use coffer_types::ObjectKey;
use futures::future::BoxFuture;

use super::Engine;
use crate::attributes::ChangeAttributes;
use crate::bucket::BucketRef;
use crate::import::{self, Origin, StoredVersion, VersionImport};
use crate::object::ObjectError;
use crate::object::put::PutObject;

impl Engine {
    /// All versions of a key, newest first.
    pub fn history(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
    ) -> Result<Vec<StoredVersion>, ObjectError> {
        import::history(&self.store, bucket, key)
    }

    /// Prepares to add a version of another store.
    pub fn import_version(&self, put: PutObject, origin: Origin) -> VersionImport {
        VersionImport::new(self.store.clone(), put, origin, None)
    }

    /// Changes an attribute of an imported version, unless a client has changed any since.
    pub fn import_attribute(
        &self,
        change: ChangeAttributes,
    ) -> BoxFuture<'_, Result<(), ObjectError>> {
        Box::pin(import::attribute(&self.store, change))
    }

    /// Removes the parts that interrupted imports have left. No import into the bucket may be running.
    pub fn abort_imports<'a>(
        &'a self,
        bucket: &'a BucketRef,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        Box::pin(import::abort_all(&self.store, bucket))
    }
}

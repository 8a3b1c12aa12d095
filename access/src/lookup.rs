//! What authorization reads from the engine: the attributes of versions and uploads.

use std::fmt;

use coffer_storage_engine::Engine;
use coffer_storage_engine::attributes::{FoundAttributes, UploadAttributes};
use coffer_storage_engine::bucket::{BucketRef, Versioning};
use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_types::{BucketName, ObjectKey, UploadId};

/// Reads without a proof, for the decisions that produce proofs. In production it is the
/// [`Engine`].
pub trait Lookup: Send + Sync {
    /// See [`Engine::object_attributes`].
    fn version(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<FoundAttributes, ObjectError>;

    /// See [`Engine::upload_attributes`].
    fn upload(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        upload: UploadId,
    ) -> Result<UploadAttributes, ObjectError>;

    /// Whether a bucket of this name exists and has object lock.
    fn has_object_lock(&self, bucket: &BucketName) -> bool;

    /// Whether a bucket of this name exists and its versioning is suspended.
    fn is_suspended(&self, bucket: &BucketName) -> bool;
}

impl fmt::Debug for dyn Lookup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Lookup")
    }
}

impl Lookup for Engine {
    fn version(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<FoundAttributes, ObjectError> {
        self.object_attributes(bucket, key, version)
    }

    fn upload(
        &self,
        bucket: &BucketRef,
        key: &ObjectKey,
        upload: UploadId,
    ) -> Result<UploadAttributes, ObjectError> {
        self.upload_attributes(bucket, key, upload)
    }

    fn has_object_lock(&self, bucket: &BucketName) -> bool {
        self.bucket(bucket).is_ok_and(|bucket| bucket.lock.is_some())
    }

    fn is_suspended(&self, bucket: &BucketName) -> bool {
        self.bucket(bucket).is_ok_and(|bucket| bucket.versioning == Versioning::Suspended)
    }
}

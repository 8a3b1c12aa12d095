//! One bucket as one caller may use it. Every call is authorized when it is made.

use coffer_access::acl::AclError;
use coffer_access::{Resource, Store, action};
use coffer_control_plane::job::{Delegate, DelegateError};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{
    ETag, ObjectError, ReadCondition, ReadOptions, TagCondition, VersionId, VersionInfo,
    WriteCondition,
};
use coffer_types::{ObjectKey, Timestamp};
use hyper::StatusCode;

use crate::failure::Failure;

/// Why an operation on an object failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OperationError {
    #[error(transparent)]
    Access(#[from] DelegateError),
    #[error(transparent)]
    Object(#[from] ObjectError),
    #[error("its ACL cannot be kept: {0}")]
    Acl(#[from] AclError),
    #[error("the selected object or version {:?} does not exist", .0.as_str())]
    NotFound(ObjectKey),
    /// The operation is not possible with this object.
    #[error("{0}")]
    Rejected(&'static str),
    /// The operation relies on earlier versions being kept.
    #[error("versioning is no longer enabled")]
    VersioningSuspended,
    /// The job was told to stop before the object was changed.
    #[error("the operation was stopped")]
    Stopped,
}

impl OperationError {
    /// Whether a conditional write found another state than it expected.
    pub(crate) fn is_conflict(&self) -> bool {
        use ObjectError::{NothingToMatch, PreconditionFailed};
        matches!(self, Self::Object(PreconditionFailed(_) | NothingToMatch))
    }

    /// Whether the key has no current version.
    pub(crate) fn is_no_such_key(&self) -> bool {
        matches!(self, Self::Object(ObjectError::NoSuchKey { .. }))
    }
}

impl From<DelegateError> for Failure {
    fn from(error: DelegateError) -> Self {
        match error {
            DelegateError::Revoked => Self::signed_out(),
            DelegateError::Denied(denied) => denied.into(),
        }
    }
}

impl From<OperationError> for Failure {
    fn from(error: OperationError) -> Self {
        match error {
            OperationError::Access(error) => error.into(),
            OperationError::Object(error) => error.into(),
            OperationError::Acl(error) => error.into(),
            OperationError::NotFound(_) => {
                let detail = error.to_string();
                Self::new(StatusCode::NOT_FOUND, "no-such-object", "Object not found", detail)
            }
            OperationError::Rejected(_)
            | OperationError::VersioningSuspended
            | OperationError::Stopped => {
                Self::bad_request("invalid-request", "Invalid request", error.to_string())
            }
        }
    }
}

/// A bucket and the caller who uses it.
#[derive(Clone)]
pub(crate) struct BucketClient {
    pub(crate) store: Store,
    pub(crate) caller: Delegate,
    pub(crate) bucket: BucketRef,
}

impl BucketClient {
    /// The input that reads a whole version.
    pub(crate) fn read_of(&self, key: &ObjectKey, version: Option<VersionId>) -> GetObject {
        let (bucket, condition) = (self.bucket.clone(), ReadCondition::default());
        GetObject {
            bucket,
            key: key.clone(),
            version,
            range: None,
            part: None,
            condition,
            options: ReadOptions::default(),
        }
    }

    /// The metadata of a version.
    pub(crate) async fn head(
        &self,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<VersionInfo, OperationError> {
        let get = self.caller.authorize(action::GetObject, self.read_of(key, version))?;
        self.store.head_object(get).await.map_err(|error| self.concealed(key, version, error))
    }

    /// The metadata of the current version, if there is one.
    pub(crate) async fn current(
        &self,
        key: &ObjectKey,
    ) -> Result<Option<VersionInfo>, OperationError> {
        match self.head(key, None).await {
            Err(error) if error.is_no_such_key() => Ok(None),
            other => other.map(Some),
        }
    }

    /// Whether any bytes of a version are in a tier.
    pub(crate) async fn is_tiered(
        &self,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<bool, OperationError> {
        let get = self.caller.authorize(action::GetObject, self.read_of(key, version))?;
        self.store.is_tiered(get).await.map_err(|error| self.concealed(key, version, error))
    }

    /// Opens a version.
    pub(crate) async fn get(&self, get: GetObject) -> Result<ObjectRead, OperationError> {
        let (key, version) = (get.key.clone(), get.version);
        let get = self.caller.authorize(action::GetObject, get)?;
        self.store.get_object(get).await.map_err(|error| self.concealed(&key, version, error))
    }

    /// Deletes an object or a version.
    pub(crate) async fn delete(&self, delete: DeleteObject) -> Result<(), OperationError> {
        self.store.delete_object(self.caller.authorize(action::DeleteObject, delete)?).await?;
        Ok(())
    }

    /// Hides that an object is missing from a caller who may not list it.
    pub(crate) fn concealed(
        &self,
        key: &ObjectKey,
        version: Option<VersionId>,
        error: ObjectError,
    ) -> OperationError {
        match self.caller.may_reveal(Resource::Object(&self.bucket, key, version), &error) {
            Ok(()) => error.into(),
            Err(denied) => denied.into(),
        }
    }
}

/// The condition that an object is still as it was read. The engine compares times to the second.
pub(crate) fn if_unchanged(etag: &ETag, modified: Timestamp, size: u64) -> WriteCondition {
    WriteCondition {
        if_match: Some(TagCondition::OneOf(vec![etag.clone()])),
        if_none_match: None,
        if_modified_at: Some(modified),
        if_size: Some(size),
    }
}

/// The condition that there is no object.
pub(crate) fn if_absent() -> WriteCondition {
    WriteCondition { if_none_match: Some(TagCondition::Any), ..WriteCondition::default() }
}

/// The condition that a read finds these bytes.
pub(crate) fn if_etag(etag: &ETag) -> ReadCondition {
    let if_match = Some(TagCondition::OneOf(vec![etag.clone()]));
    ReadCondition { if_match, ..ReadCondition::default() }
}

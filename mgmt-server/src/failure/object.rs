//! Errors about objects, their versions and their uploads. Most of them belong to reading and
//! writing bytes, which is not done here; they are told as they are.

use coffer_access::Denied;
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::object::ObjectError;
use hyper::StatusCode;

use super::Failure;

impl Failure {
    /// The text is not the id of a version.
    pub(crate) fn version(text: &str) -> Self {
        let detail = format!("{text:?} is not a valid version ID");
        Self::bad_request("invalid-version", "Invalid version ID", detail)
            .at(Some("version".to_owned()))
    }

    /// Upload not found, or it is over.
    pub(crate) fn no_such_upload() -> Self {
        let detail = "the multipart upload does not exist: it may have been completed or aborted";
        Self::new(StatusCode::NOT_FOUND, "no-such-upload", "Upload not found", detail)
    }

    /// A request names more objects than one may.
    pub(crate) fn too_many_objects(max: usize) -> Self {
        let detail = format!("a request can delete at most {max} objects");
        Self::bad_request("too-many-objects", "Too many objects", detail)
            .at(Some("objects".to_owned()))
    }

    fn no_such_object(detail: String) -> Self {
        Self::new(StatusCode::NOT_FOUND, "no-such-object", "Object not found", detail)
    }
}

impl From<ObjectError> for Failure {
    fn from(error: ObjectError) -> Self {
        match error {
            ObjectError::NoSuchBucket(name) => BucketError::NotFound(name).into(),
            ObjectError::NoSuchUpload => Self::no_such_upload(),
            ObjectError::Source(error) => (*error).into(),
            ObjectError::Metadata(error) => error.into(),
            ObjectError::NoSuchKey { .. } | ObjectError::NothingToMatch => {
                Self::no_such_object("the object does not exist".to_owned()).code("NoSuchKey")
            }
            ObjectError::NoSuchVersion(id) => {
                Self::no_such_object(format!("version {id} does not exist"))
                    .specifically("NoSuchVersion", "Version not found")
            }
            ObjectError::Encryption(error) => error.into(),
            ObjectError::NotPermitted(action) => Self::from(Denied::NotAllowed).for_action(action),
            ObjectError::Locked(_) => {
                let title = "Version is locked";
                Self::new(StatusCode::CONFLICT, "object-locked", title, error.to_string())
            }
            ObjectError::LockNotEnabled => Self::lock_not_enabled(),
            ObjectError::RetentionInPast => {
                Self::invalid_field("retention.until", error.to_string())
            }
            ObjectError::QuotaExceeded => {
                Self::conflict(error.to_string()).specifically("QuotaExceeded", "Quota exceeded")
            }
            ObjectError::Conflict => Self::conflict(error.to_string()),
            ObjectError::PreconditionFailed(_) | ObjectError::NotModified { .. } => {
                Self::conflict(error.to_string())
                    .specifically("PreconditionFailed", "Object has changed")
            }
            ObjectError::IsDeleteMarker { .. } => {
                let title = "Version is a delete marker";
                Self::bad_request("invalid-request", title, error.to_string())
                    .code("IsDeleteMarker")
            }
            ObjectError::TooLarge { .. } => {
                Self::bad_request("invalid-request", "Object too large", error.to_string())
                    .code("EntityTooLarge")
            }
            ObjectError::Tier(tier) if !tier.problem.is_damage() => {
                Self::unavailable(tier.to_string())
            }
            ObjectError::OutOfReach(_) => Self::unavailable(error.to_string()),
            ObjectError::Corrupt
            | ObjectError::Missing
            | ObjectError::Unreadable(_)
            | ObjectError::Tier(_) => {
                let detail = "the object's data cannot be read; the server's log names \
                              the cause under this request id";
                Self { cause: Some(Box::new(error)), ..Self::internal(detail) }
                    .specifically("ObjectUnreadable", "Object is unreadable")
            }
            ObjectError::RangeNotSatisfiable { .. }
            | ObjectError::WrongLength { .. }
            | ObjectError::Md5Mismatch
            | ObjectError::ChecksumMismatch { .. }
            | ObjectError::Body(_)
            | ObjectError::InvalidPart { .. }
            | ObjectError::InvalidPartOrder
            | ObjectError::NoParts
            | ObjectError::PartTooSmall { .. }
            | ObjectError::PartWithoutChecksum { .. }
            | ObjectError::ChecksumMismatchesUpload { .. }
            | ObjectError::WrongUploadSize { .. }
            | ObjectError::NoSuchPart { .. } => {
                Self::bad_request("invalid-request", "Invalid request", error.to_string())
            }
        }
    }
}

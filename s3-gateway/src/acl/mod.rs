//! Access control lists in requests and responses. What they allow is decided in `coffer_access`.

mod document;
mod grantee;
mod headers;

use coffer_access::ObjectsOf;
use coffer_access::acl::{AclError, AclRequest};
use coffer_access::action::PutObject;
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::VersionId;
use coffer_types::ObjectKey;
use hyper::header::HeaderMap;
use s3s::dto::AccessControlPolicy;

pub(crate) use self::document::render;
pub(crate) use self::headers::{ownership, requested};
use crate::asked::{Api, S3Call};
use crate::error::{Code, Failure};
use crate::{convert, wire};

/// The value of `Attributes::access` for an object that is written with these headers; `None` if
/// they ask for nothing that changes anything.
pub(crate) fn for_new_object(
    api: &Api,
    asked: &S3Call,
    bucket: &BucketInfo,
    key: &ObjectKey,
    headers: &HeaderMap,
) -> Result<Option<Vec<u8>>, Failure> {
    let Some(request) = requested(headers)? else { return Ok(None) };
    let access =
        api.access.acl_for_new_object(&asked.principal, &asked.sent, bucket, key, &request);
    access.or_else(|error| {
        // The reason describes the bucket, so it is only for those who may write to it.
        asked.may(PutObject, ObjectsOf(bucket.into()))?;
        Err(error.into())
    })
}

/// The list of `PutBucketAcl` or `PutObjectAcl`, which is either in the headers or in the body.
pub(crate) fn replacement(
    headers: &HeaderMap,
    body: Option<&AccessControlPolicy>,
) -> Result<AclRequest, Failure> {
    match (requested(headers)?, body) {
        (Some(request), None) => Ok(request),
        (None, Some(policy)) => document::parse(policy),
        (Some(_), Some(_)) => Err(Failure::of(Code::UnexpectedContent)),
        (None, None) => Err(Failure::of(Code::MissingSecurityHeader)),
    }
}

/// Names the version whose list was read or replaced.
pub(crate) fn add_version(headers: &mut HeaderMap, bucket: &BucketInfo, version: VersionId) {
    if let Some(version) = convert::shown_version(bucket.versioning, version) {
        headers.insert(wire::VERSION_ID, wire::version_header(version));
    }
}

impl From<AclError> for Failure {
    fn from(error: AclError) -> Self {
        let code = match error {
            AclError::Disabled | AclError::PublicByPolicy => Code::AccessControlListNotSupported,
            AclError::ConflictsWithOwnership => Code::InvalidBucketAclWithObjectOwnership,
            AclError::Blocked | AclError::WrongOwner => Code::AccessDenied,
            AclError::TooManyGrants => Code::MalformedAcl,
            AclError::UnknownAccount(id) => return grantee::invalid_id(&id.to_string()),
        };
        Self::new(code, crate::error::as_sentence(&error))
    }
}

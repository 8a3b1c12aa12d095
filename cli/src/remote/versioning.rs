//! Tells the user when a change can destroy a null version because versioning is suspended.

use coffer_mgmt_api::{ListObjects, Versioning};
use coffer_types::BucketName;

use super::call_error::CallError;
use super::session::Session;
use crate::output::warn;

/// The versioning state of a bucket, also for a user who may use only `prefix`.
pub(super) fn state(
    session: &Session,
    bucket: &BucketName,
    prefix: &str,
) -> Result<Versioning, CallError> {
    let list = ListObjects { prefix: prefix.to_owned(), ..ListObjects::default() };
    match session.call(bucket, &list) {
        Err(error) if error.is_denied() => Ok(session.bucket(bucket)?.versioning),
        listed => Ok(listed?.versioning),
    }
}

/// Warns if versioning is known to be suspended, and returns the state if it is known.
pub(super) fn warn_if_suspended(
    session: &Session,
    bucket: &BucketName,
    prefix: &str,
) -> Option<Versioning> {
    let state = state(session, bucket, prefix).ok();
    if state == Some(Versioning::Suspended) {
        warn_suspended(bucket);
    }
    state
}

pub(super) fn warn_suspended(bucket: &BucketName) {
    warn(&format!(
        "versioning is suspended for bucket {bucket}: writing or deleting an object permanently \
         replaces its null version, even a noncurrent one"
    ));
}

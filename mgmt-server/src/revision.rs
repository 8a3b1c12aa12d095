//! Conditional writes for settings that store no revision of their own.
//!
//! A read of such settings returns `DIGEST TARGET`: a digest of what can be edited, and the path and
//! query of the read itself. For a write that sends this back, the server repeats the read as the
//! same caller, and rejects the write if the digest differs. All writes run on the leader, which
//! keeps other writes to the same path, and the replacements that it gets through S3 for the same
//! bucket, out of the time between that check and the commit.

use coffer_mgmt_api::{
    GetBucketSettings, GetObjectDetails, IF_REVISION_HEADER, ListAlerts, ListLimits, signature,
};
use hyper::{HeaderMap, Uri};
use serde::Serialize;

use crate::answer;
use crate::failure::Failure;
use crate::route::Route;

/// The digest of what a read shows, without figures that change by themselves.
pub(crate) fn digest(editable: &impl Serialize) -> String {
    signature::hash(&answer::json(editable))
}

/// The revision that a write expects.
pub(crate) struct Condition {
    pub(crate) digest: String,
    pub(crate) read: Route,
    pub(crate) placeholder: String,
    pub(crate) query: String,
}

impl Condition {
    /// `None` if the request has no condition.
    pub(crate) fn of(headers: &HeaderMap) -> Result<Option<Self>, Failure> {
        let Some(value) = headers.get(IF_REVISION_HEADER) else { return Ok(None) };
        let invalid = || {
            let detail = format!("{IF_REVISION_HEADER} is not a revision that a read has returned");
            Failure::bad_request("malformed-revision", "Malformed revision", detail)
        };
        value.to_str().ok().and_then(Self::parse).map(Some).ok_or_else(invalid)
    }

    fn parse(text: &str) -> Option<Self> {
        let (digest, target) = text.split_once(' ')?;
        let target: Uri = target.parse().ok()?;
        let placeholder = target.path().split('/').nth(4).unwrap_or_default();
        let reads = [
            Route::of::<GetBucketSettings>(),
            Route::of::<GetObjectDetails>(),
            Route::of::<ListAlerts>(),
            Route::of::<ListLimits>(),
        ];
        let is_target = |it: &Route| it.line.path.replace("{bucket}", placeholder) == target.path();
        Some(Self {
            digest: digest.to_owned(),
            read: reads.into_iter().find(is_target)?,
            placeholder: placeholder.to_owned(),
            query: target.query().unwrap_or_default().to_owned(),
        })
    }
}

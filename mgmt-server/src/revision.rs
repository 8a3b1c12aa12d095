//! Conditional writes for settings that store no revision of their own.
//!
//! A read of such settings returns `DIGEST TARGET`: a digest of what can be edited, and the path and
//! query of the read itself. For a write that sends this back, the server repeats the read as the
//! same caller, and rejects the write if the digest differs. All writes run on the leader, which
//! keeps other writes to the same path, and the replacements that it gets through S3 for the same
//! bucket, out of the time between that check and the commit.

use coffer_mgmt_api::{IF_REVISION_HEADER, Method, Visitor, signature, visit_endpoints};
use hyper::{HeaderMap, Uri};
use percent_encoding::percent_decode_str;
use serde::Serialize;

use crate::answer;
use crate::failure::Failure;
use crate::route::{Handled, Route};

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
        let mut search = FindRead { path: target.path(), found: None };
        visit_endpoints(&mut search);
        Some(Self {
            digest: digest.to_owned(),
            read: search.found?,
            placeholder: percent_decode_str(placeholder).decode_utf8().ok()?.into_owned(),
            query: target.query().unwrap_or_default().to_owned(),
        })
    }
}

/// Finds the GET endpoint of a path. A read that returns no revision fails every condition.
struct FindRead<'a> {
    path: &'a str,
    found: Option<Route>,
}

impl FindRead<'_> {
    fn consider(&mut self, route: Route) {
        let (pattern, path) = (route.line.path.split('/'), self.path.split('/'));
        let is_match = pattern.clone().count() == path.clone().count()
            && pattern.zip(path).all(|(wanted, given)| wanted == given || wanted.starts_with('{'));
        // As in the router, a fixed path wins over one with a placeholder.
        let is_better = self.found.is_none() || route.line.path == self.path;
        if route.line.method == Method::Get && is_match && is_better {
            self.found = Some(route);
        }
    }
}

impl<E: Handled> Visitor<E> for FindRead<'_> {
    fn visit(&mut self) {
        self.consider(Route::of::<E>());
    }
}

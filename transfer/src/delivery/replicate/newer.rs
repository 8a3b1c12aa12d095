//! Keeps an older copy from replacing or deleting a newer object at a store that is not Coffer. Such
//! a store takes every write, so the decision is made here, from the headers of its current object.

use coffer_s3_gateway::foreign::ObjectHeaders;
use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::VersionId;
use coffer_types::Timestamp;
use hyper::HeaderMap;

use super::error::{ReplicationError, Result};
use super::matching::{mark, marked, marks_null_version};
use super::remote::Remote;
use crate::source::listing::bare_etag;
use crate::source::{header, original_date};

/// A change of a key, and what of that key it is meant to supersede.
#[derive(Clone, Copy)]
pub(super) struct Change<'a> {
    /// The version that is added or removed.
    pub(super) version: &'a VersionIdentity,
    /// A version that precedes it here, whatever their dates are.
    pub(super) previous: Option<&'a VersionIdentity>,
}

/// Fails if the key's current object there is newer than the change.
pub(super) async fn check(remote: &Remote<'_>, key: &str, change: Change<'_>) -> Result<()> {
    match remote.head(key).await? {
        Some(current) if is_newer(&current, change) => Err(ReplicationError::Newer),
        _ => Ok(()),
    }
}

fn is_newer(current: &HeaderMap, Change { version, previous }: Change<'_>) -> bool {
    let is_previous = previous.is_some_and(|it| {
        // A versioned store keeps the copies of the null versions that this one has replaced.
        let was_replaced = it.id == VersionId::Null
            && marks_null_version(current)
            && original_date(current).is_some_and(|date| date <= it.modified);
        was_replaced || mark(it).value == marked(current)
    });
    // Another tool may have copied the same bytes.
    let has_same_bytes = bare_etag(header(current, "etag")).as_deref()
        == Some(version.etag.as_str())
        && marked(current).is_empty();
    // A copy's own date is that of its arrival. Only what a client wrote there is judged by it.
    let written = || ObjectHeaders::parse(current).ok()?.modified;
    let date: Option<Timestamp> = original_date(current).or_else(written);
    !is_previous && !has_same_bytes && date > Some(version.modified)
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::object::ETag;

    use super::*;

    #[test]
    fn only_unknown_and_later_objects_are_newer() {
        let at = |seconds: u64, etag| VersionIdentity {
            id: VersionId::Null,
            modified: Timestamp::from_millis(seconds * 1_000),
            etag: ETag::new(etag),
        };
        let (sunday, monday, friday) = (at(10, "aa"), at(20, "bb"), at(60, "cc"));
        let stored = |etag: &str, copy_of: Option<&VersionIdentity>| {
            let mut headers = HeaderMap::new();
            headers.insert("etag", format!("\"{etag}\"").parse().unwrap());
            headers.insert("last-modified", "Thu, 01 Jan 1970 00:00:30 GMT".parse().unwrap());
            if let Some(version) = copy_of {
                headers.insert("x-amz-meta-coffer-source", mark(version).value.parse().unwrap());
            }
            headers
        };
        for (case, current, version, previous, expected) in [
            ("a later copy", stored("cc", Some(&friday)), &monday, Some(&sunday), true),
            ("an earlier copy that came late", stored("aa", Some(&sunday)), &monday, None, false),
            ("its own copy", stored("bb", Some(&monday)), &monday, None, false),
            ("the clock went back", stored("cc", Some(&friday)), &monday, Some(&friday), false),
            ("a replaced copy", stored("bb", Some(&monday)), &sunday, Some(&friday), false),
            ("a client's later write", stored("dd", None), &monday, None, true),
            ("a client's earlier write", stored("dd", None), &friday, None, false),
            ("the same bytes", stored("bb", None), &monday, None, false),
        ] {
            assert_eq!(is_newer(&current, Change { version, previous }), expected, "{case}");
        }
    }
}

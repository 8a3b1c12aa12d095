//! Reduces the URL layouts that clients use to one, and rejects malformed queries.

use crate::failure::{Failure, quoted};

pub(super) const API_VERSION: &str = "v1";
const QUERY_MAX: usize = 4 << 10;

/// Removes `api/v1` and a final slash, and turns GitHub's `repos` into `packages`. Unversioned
/// routes keep their `api`.
pub(super) fn normalize(mut segments: Vec<&str>) -> Result<Vec<&str>, Failure> {
    segments.pop_if(|last| last.is_empty());
    // A new Zion that is given the base URL of an old one repeats the prefix.
    while segments.starts_with(&["api", API_VERSION]) {
        segments.drain(..2);
    }
    match segments.as_slice() {
        ["api", version, ..] if is_version(version) => {
            return Err(Failure::not_found(format!(
                "there is no API version {}: use /api/{API_VERSION}",
                quoted(version)
            )));
        }
        ["repos", ..] => segments[0] = "packages",
        _ => {}
    }
    Ok(segments)
}

fn is_version(segment: &str) -> bool {
    matches!(segment.as_bytes(), [b'v', b'0'..=b'9', ..])
}

pub(super) fn check_query(query: &str) -> Result<(), Failure> {
    if query.len() > QUERY_MAX {
        return Err(Failure::invalid(format!("the query is longer than {QUERY_MAX} bytes")));
    }
    let is_forbidden = |c: char| c.is_control() && !c.is_ascii_whitespace();
    match form_urlencoded::parse(query.as_bytes()).find(|(_, value)| value.contains(is_forbidden)) {
        Some((name, _)) => Err(Failure::invalid(format!(
            "the parameter {} contains a control character",
            quoted(&name)
        ))),
        None => Ok(()),
    }
}

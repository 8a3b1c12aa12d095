//! Decides what happens to each version of a key. Pure.

use std::collections::BTreeMap;

use coffer_storage_engine::import::StoredVersion;
use coffer_storage_engine::object::{VersionId, VersionInfo};

use crate::source::listing::Listed;

#[derive(Clone, Copy, Debug)]
pub(super) enum Step<'a> {
    /// It is here already.
    Present(&'a StoredVersion),
    Copy,
    /// A later write here has the effect that it would have had on it anyway.
    Superseded,
    /// Copying it would hide what a client has written here.
    Conflict,
    /// A newer version is here already, and a history only grows at its end.
    OutOfOrder,
}

/// The step for each of `listed`, which has the oldest first. `stored` has the newest first.
pub(super) fn steps<'a>(listed: &[Listed], stored: &'a [StoredVersion]) -> Vec<Step<'a>> {
    let imported = stored.iter().filter(|it| it.is_imported);
    let by_id: BTreeMap<_, _> = imported.map(|it| (it.info.version.to_string(), it)).collect();
    let find =
        |it: &Listed| by_id.get(&it.id().to_string()).copied().filter(|own| is_same(it, &own.info));
    let present: Vec<_> = listed.iter().map(find).collect();
    let last_present = present.iter().rposition(Option::is_some);
    let own = stored.iter().find(|it| !it.is_imported).map(|it| &it.info);
    let step = |(index, (version, present)): (usize, (&Listed, Option<&'a StoredVersion>))| match (
        present, own,
    ) {
        (Some(stored), _) => Step::Present(stored),
        (None, Some(own)) if supersedes(own, version) => Step::Superseded,
        _ if last_present.is_some_and(|last| index < last) => Step::OutOfOrder,
        (None, Some(_)) => Step::Conflict,
        (None, None) => Step::Copy,
    };
    listed.iter().zip(present).enumerate().map(step).collect()
}

/// An id names one version for good, except that each write replaces the null version.
pub(super) fn is_same(listed: &Listed, stored: &VersionInfo) -> bool {
    stored.version == listed.id()
        && (stored.version != VersionId::Null
            || (stored.modified == listed.modified
                && stored.size == listed.size
                && stored.is_delete_marker == listed.is_marker
                // SeaweedFS lists another ETag for a null version than it returns with it.
&& (listed.version.is_some() || stored.etag.as_str() == listed.etag)))
}

fn supersedes(own: &VersionInfo, listed: &Listed) -> bool {
    let replaces = listed.version.is_none()
        || (listed.id(), own.version) == (VersionId::Null, VersionId::Null);
    // Most stores list whole seconds, and then the version may be from the end of its second.
    let millis = listed.modified.as_millis();
    let latest = if millis.is_multiple_of(1_000) { millis + 999 } else { millis };
    (replaces && own.modified.as_millis() > latest) || (own.is_delete_marker && listed.is_marker)
}

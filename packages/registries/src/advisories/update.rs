//! Applies advisories that were read to those that a cache has. Pure.
//!
//! A file changes only the advisories that it names, because it may be one of several. A feed is
//! complete, and replaces them all.

use std::collections::{BTreeMap, BTreeSet};

use coffer_package_types::{Advisory, LoadedAdvisories};

use super::Table;

/// A feed may always drop this many advisories without withdrawing them.
const DROPS_ALLOWED: usize = 10;

/// The advisories of a file or a feed.
pub(crate) struct Update {
    /// Lines of a [`Table`], in any order.
    pub(super) lines: Vec<Box<[u8]>>,
    /// The IDs of those lines, and of withdrawn advisories.
    pub(super) named: BTreeSet<String>,
    pub(super) loaded: LoadedAdvisories,
}

/// The advisories after an update.
pub(crate) struct Updated {
    pub(crate) table: Table,
    /// Counts the whole table, but dates only the update.
    pub(crate) loaded: LoadedAdvisories,
    /// Whether an earlier advisory has changed or is gone.
    pub(crate) revises: bool,
    /// Whether the update names less than half of the advisories, and so does not date them all.
    pub(crate) is_supplement: bool,
}

impl Update {
    /// This blocks. The error says why the update is rejected.
    pub(crate) fn apply(self, old: &Table, is_feed: bool) -> Result<Updated, String> {
        let Self { lines: new, named, mut loaded } = self;
        let mut lines: Vec<&[u8]> = new.iter().map(|it| &**it).collect();
        lines.sort_unstable();
        // For each advisory that the update does not name, whether it has a severity.
        let (mut others, mut other_lines, mut revises) = (BTreeMap::new(), Vec::new(), false);
        for line in old.0.split_inclusive(|it| *it == b'\n') {
            let json = line.splitn(2, |it| *it == b'\t').nth(1).unwrap_or_default();
            let Ok(Advisory { id, severity, .. }) = serde_json::from_slice(json) else { continue };
            if named.contains(&id) {
                revises |= lines.binary_search(&line).is_err();
            } else {
                *others.entry(id).or_insert(false) |= severity.is_some();
                other_lines.push(line);
            }
        }
        let is_supplement = others.len() > named.len();
        if !is_feed {
            loaded.count += others.len() as u64;
            loaded.unrated += others.values().filter(|is_rated| !**is_rated).count() as u64;
            lines.append(&mut other_lines);
        } else if is_supplement && others.len() > DROPS_ALLOWED {
            return Err(format!(
                "it lacks {} of the loaded advisories, and does not withdraw them; to use it \
                 anyway, first remove the loaded ones with --clear",
                others.len()
            ));
        }
        if lines.iter().map(|it| it.len()).sum::<usize>() > super::osv::TEXT_MAX {
            return Err("with the loaded advisories, the table exceeds 128 MiB".to_owned());
        }
        // A tab sorts before all that a name can have, so this is the order of the names.
        lines.sort_unstable();
        lines.dedup();
        let table = Table(lines.concat().into());
        Ok(Updated {
            table,
            loaded,
            revises: revises || is_feed,
            is_supplement: is_supplement && !is_feed,
        })
    }
}

//! Replaces a member's indexes and dumps with a staged snapshot, at a start. Everything here blocks.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use coffer_types::GroupId;

use super::markers;
use crate::commit::group_name;
use crate::drive::pool::SegmentPool;
use crate::error::OpenError;
use crate::format::identity::{CLUSTER, Identity};
use crate::format::marker::Marker;
use crate::index::dump::{self, DumpFile};
use crate::model::all_groups;

/// The index of each group in a snapshot that was installed.
pub(in crate::start) type Installed = BTreeMap<GroupId, u64>;

pub(super) fn staged_path(pool: &SegmentPool, group: GroupId) -> PathBuf {
    pool.paths().dumps().join(format!("incoming-{}", group_name(group)))
}

/// Installs the staged snapshot if it was committed, and removes what is left of any other.
pub(in crate::start) fn apply_staged(
    identity: &Identity,
    pools: &[Arc<SegmentPool>],
    only_checks: bool,
) -> Result<Option<Installed>, OpenError> {
    if identity.incompatible & CLUSTER == 0 {
        return Ok(None);
    }
    let failed = |error: io::Error| {
        OpenError::Refused(format!(
            "the snapshot from another node cannot be installed: {error}. Repair the drive, or empty \
             this node's directories so that it joins as a new node"
        ))
    };
    // A drive that was missing at an earlier start may return with that start's marker.
    let is_current = |marker: &Marker| matches!(marker, Marker::Snapshot { term, .. } if *term >= identity.roster.start.term);
    let marker = markers::read(pools, markers::SNAPSHOT).map_err(failed)?;
    let installed = match marker.into_iter().find(is_current) {
        Some(_) if only_checks => {
            let advice = "this node has received a snapshot: start it once to install that";
            return Err(OpenError::Refused(advice.to_owned()));
        }
        Some(marker) => Some(install(pools, marker).map_err(failed)?),
        None if only_checks => return Ok(None),
        None => None,
    };
    for pool in pools {
        match discard(pool) {
            // The number of this start makes its marker obsolete.
            Err(error) if identity.roster.is_many() => pool.judge("a snapshot", &error),
            discarded => discarded.map_err(failed)?,
        }
    }
    Ok(installed)
}

fn install(pools: &[Arc<SegmentPool>], marker: Marker) -> io::Result<Installed> {
    // Nothing is deleted unless every group has an intact replacement.
    let mut copies = BTreeMap::new();
    let mut installed = Installed::new();
    for group in all_groups() {
        let found: Vec<_> = pools.iter().map(|pool| find_copy(pool, group, marker)).collect();
        let damaged = || io::Error::other(format!("its file of {} is damaged", group_name(group)));
        installed.insert(group, found.iter().flatten().next().ok_or_else(damaged)?.position.index);
        copies.insert(group, found);
    }
    // Whichever drives the next start finds, it must know that this has begun.
    markers::write(pools, &marker)?;
    for (at, pool) in pools.iter().enumerate() {
        for (group, found) in &copies {
            replace_group(pool, *group, found[at].as_ref())?;
        }
        let fs = &pool.world().file_system;
        fs.sync_dir(&pool.paths().indexes())?;
        fs.sync_dir(&pool.paths().dumps())?;
    }
    tracing::info!("installing a snapshot of the cluster's metadata");
    Ok(installed)
}

/// A drive's intact copy of a group's snapshot. An interrupted start may have renamed it already.
fn find_copy(pool: &SegmentPool, group: GroupId, marker: Marker) -> Option<DumpFile> {
    let fs = &pool.world().file_system;
    let dumps = dump::kept(fs, &pool.paths().dumps(), &group_name(group)).ok()?.intact;
    let renamed = dumps.into_iter().map(|file| file.path);
    std::iter::once(staged_path(pool, group)).chain(renamed).find_map(|path| {
        let position = dump::verify(fs, &path).ok()?.position;
        let staged_under = Marker::Snapshot { term: position.term, sequence: position.sequence };
        (staged_under == marker && position.segment == 0).then_some(DumpFile { path, position })
    })
}

/// Leaves a drive with no index of a group, and with no dump but `copy`.
fn replace_group(pool: &SegmentPool, group: GroupId, copy: Option<&DumpFile>) -> io::Result<()> {
    let (fs, name) = (&pool.world().file_system, group_name(group));
    let is_of_group =
        |file: &&String| file.strip_prefix(&name).is_some_and(|rest| rest.starts_with(['-', '.']));
    for directory in [pool.paths().indexes(), pool.paths().dumps()] {
        for file in fs.list_dir(&directory)?.iter().filter(is_of_group) {
            let path = directory.join(file);
            if copy.is_none_or(|copy| copy.path != path) {
                fs.remove_file(&path)?;
            }
        }
    }
    let Some(copy) = copy.filter(|copy| copy.path == staged_path(pool, group)) else {
        return Ok(());
    };
    fs.rename(&copy.path, &dump::path(&pool.paths().dumps(), &name, copy.position.index))
}

/// Removes the marker from a drive, and then the staged files.
pub(super) fn discard(pool: &SegmentPool) -> io::Result<()> {
    let (fs, root) = (&pool.world().file_system, pool.paths().root());
    let marker = root.join(markers::SNAPSHOT);
    if fs.exists(&marker)? {
        fs.remove_file(&marker)?;
        fs.sync_dir(root)?;
    }
    for path in all_groups().map(|group| staged_path(pool, group)) {
        if fs.exists(&path)? {
            fs.remove_file(&path)?;
        }
    }
    Ok(())
}

//! What a running store holds, row by row, so that the simulator can compare the nodes of a cluster.
//!
//! Each call reads whole tables, so none is meant for a store in production.

use std::collections::BTreeMap;

use coffer_types::{DriveId, ExtentId, WriterEpoch};

use super::Engine;
use crate::drive::shards::{ShardIndex, ShardIndexError, ShardKey};
use crate::extents::Extent;
use crate::index::TableId;
use crate::metadata::tables::{EXTENTS, TABLES};
use crate::metadata::{MetadataError, invariants, query};
use crate::model::all_groups;
use crate::ports::HeldShard;

/// The table of fragments in a drive index.
const FRAGMENTS: TableId = TableId(0);

/// The tables of a metadata group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupDigest {
    /// The index of the last command that was applied.
    pub index: u64,
    /// A hash of each table that has rows, by name.
    pub tables: BTreeMap<&'static str, [u8; 32]>,
}

/// Where the row of an extent places its shards.
#[derive(Clone, Debug)]
pub struct ExtentPlacement {
    /// The extent.
    pub id: ExtentId,
    /// How many shards are needed to read it.
    pub needed: usize,
    /// The length of each shard.
    pub shard_len: u64,
    /// The number of the shard on each drive, by slot.
    pub shards: BTreeMap<u16, u16>,
}

/// The shards on one drive.
pub type DriveShards = BTreeMap<ExtentId, Vec<HeldShard>>;

#[doc(hidden)]
impl Engine {
    /// The digest of every group.
    pub fn inspect_tables(&self) -> Result<Vec<GroupDigest>, MetadataError> {
        let mut groups = Vec::new();
        for view in all_groups().map(|group| self.store.view(group)) {
            let mut tables = BTreeMap::new();
            for (table, name) in (0..).map(TableId).zip(TABLES) {
                let mut hasher = blake3::Hasher::new();
                for row in query::with_prefix(&view, table, &[]) {
                    let (key, value) = row?;
                    for bytes in [&*key, &*value] {
                        hasher.update(&(bytes.len() as u64).to_le_bytes()).update(bytes);
                    }
                }
                if hasher.count() > 0 {
                    tables.insert(*name, hasher.finalize().into());
                }
            }
            groups.push(GroupDigest { index: view.position().index, tables });
        }
        Ok(groups)
    }

    /// The invariants between tables that do not hold.
    pub fn inspect_invariants(&self) -> Result<Vec<String>, MetadataError> {
        let mut groups: Vec<_> =
            all_groups().map(|group| (group, self.store.view(group))).collect();
        let (_, system) = groups.remove(0);
        let mut problems = invariants::check_names(&system, &groups)?;
        for (_, view) in &groups {
            problems.append(&mut invariants::check_group(view)?);
        }
        Ok(problems)
    }

    /// Every extent that has a row and shards of its own.
    pub fn inspect_extents(&self) -> Result<Vec<ExtentPlacement>, MetadataError> {
        let mut extents = Vec::new();
        for group in all_groups() {
            let view = self.store.view(group);
            for row in query::with_prefix(&view, EXTENTS, &[]) {
                let (key, value) = row?;
                let Some(extent) = Extent::of_row(group, &key, &value)? else { continue };
                extents.push(ExtentPlacement {
                    id: extent.id,
                    needed: extent.layout.geometry.data.into(),
                    shard_len: extent.shard_len(),
                    shards: extent.layout.shards().collect(),
                });
            }
        }
        Ok(extents)
    }

    /// The first writer epoch that this node's redundancy mark does not cover.
    pub fn inspect_marked_floor(&self) -> Option<WriterEpoch> {
        Some(self.store.cluster_mark()?.floor)
    }

    /// Whether this node's last count as a leader skipped the extents under the mark.
    pub fn inspect_relies_on_mark(&self) -> bool {
        self.store.maintenance().relies_on_mark.load(std::sync::atomic::Ordering::Relaxed)
    }

    /// The shards on each local drive that is in service.
    pub fn inspect_drives(&self) -> Result<BTreeMap<DriveId, DriveShards>, ShardIndexError> {
        let drives = self.store.drives().serving().into_iter();
        drives.map(|drive| Ok((drive.pool().identity().drive, shards(drive.shards())?))).collect()
    }
}

fn shards(index: &ShardIndex) -> Result<DriveShards, ShardIndexError> {
    let mut shards = DriveShards::new();
    let view = index.index().view();
    for row in query::with_prefix(&view, FRAGMENTS, &[]) {
        let extent = ShardKey::from_bytes(&row?.0)?.extent;
        if shards.last_key_value().is_none_or(|(last, _)| *last != extent) {
            shards.insert(extent, index.held(extent)?);
        }
    }
    Ok(shards)
}

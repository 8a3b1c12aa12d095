//! The list of dumps, which determines how much of the log may be recycled.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use coffer_types::GroupId;

use crate::drive::layout::DrivePaths;
use crate::index::dump;
use crate::model::all_groups;
use crate::ports::{FileSystem, OpenMode};

/// What is known of a group's dumps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct KeptDumps {
    /// Log index of the older one; 0 while there are fewer than two.
    pub(crate) older: u64,
    /// Log index of the newest; 0 without one.
    pub(crate) newest: u64,
    /// Size of the newest in bytes.
    pub(crate) bytes: u64,
    /// How many have to be written until none is left that may be damaged.
    pub(crate) owed: usize,
}

impl KeptDumps {
    pub(crate) fn add(self, index: u64, bytes: u64) -> Self {
        Self { older: self.newest, newest: index, bytes, owed: self.owed.saturating_sub(1) }
    }
}

/// The dumps of all groups.
#[derive(Debug, Default)]
pub(crate) struct DumpBook {
    kept: Mutex<BTreeMap<GroupId, KeptDumps>>,
}

impl DumpBook {
    /// Reads the list from the folder of dumps.
    pub(crate) fn load(
        file_system: &Arc<dyn FileSystem>,
        paths: &DrivePaths,
    ) -> std::io::Result<Self> {
        let mut kept = BTreeMap::new();
        for group in all_groups() {
            let survey = dump::kept(file_system, &paths.dumps(), &group_name(group))?;
            let mut indexes = survey.intact.iter().map(|file| file.position.index);
            let newest = indexes.next().unwrap_or(0);
            let older = indexes.next().unwrap_or(0);
            let bytes = match survey.intact.first() {
                Some(file) => file_len(file_system, file)?,
                None => 0,
            };
            kept.insert(group, KeptDumps { older, newest, bytes, owed: 0 });
        }
        Ok(Self { kept: Mutex::new(kept) })
    }

    pub(crate) fn of(&self, group: GroupId) -> KeptDumps {
        let kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.get(&group).copied().unwrap_or_default()
    }

    /// Whether two dumps of each index fit into half a segment of this length.
    pub(crate) fn are_small(&self, segment_len: u64) -> bool {
        4 * all_groups().map(|group| self.of(group).bytes).sum::<u64>() <= segment_len
    }

    /// Asks for new dumps in place of those that a group has.
    pub(crate) fn distrust(&self, group: GroupId) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.entry(group).or_default().owed = dump::KEPT;
    }

    pub(crate) fn note(&self, group: GroupId, index: u64, bytes: u64) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let dumps = kept.entry(group).or_default();
        *dumps = dumps.add(index, bytes);
    }
}

/// The size of a dump.
pub(crate) fn file_len(
    file_system: &Arc<dyn FileSystem>,
    file: &dump::DumpFile,
) -> std::io::Result<u64> {
    file_system.open(&file.path, OpenMode::Read)?.len()
}

/// The name of a group's index and of its dumps.
pub(crate) fn group_name(group: GroupId) -> String {
    format!("group-{}", group.0)
}

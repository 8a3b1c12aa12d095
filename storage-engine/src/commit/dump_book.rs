//! The list of dumps, which determines how much of the log may be recycled.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_types::GroupId;

use crate::drive::log::LogSegments;
use crate::drive::pool::SegmentPool;
use crate::format::roster::Slot;
use crate::index::{IndexView, TakeDumpError, dump};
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
    /// Size of the older one in bytes.
    pub(crate) older_bytes: u64,
    /// How many have to be written until none is left that may be damaged.
    pub(crate) owed: usize,
}

impl KeptDumps {
    pub(crate) fn add(self, index: u64, bytes: u64) -> Self {
        let owed = self.owed.saturating_sub(1);
        Self { older: self.newest, newest: index, bytes, older_bytes: self.bytes, owed }
    }
}

/// The dumps of all groups on all drives.
#[derive(Debug)]
pub(crate) struct DumpBook {
    log: Arc<LogSegments>,
    kept: Mutex<BTreeMap<(Slot, GroupId), KeptDumps>>,
}

impl DumpBook {
    /// Reads the list from the folders of dumps. A drive that is behind gets new ones.
    pub(crate) fn load(log: &Arc<LogSegments>) -> std::io::Result<Self> {
        let (members, mut kept) = (log.set().members(), BTreeMap::new());
        for pool in members.in_service().filter(|pool| members.roster.counts(pool.slot())) {
            let (file_system, folder) = (&pool.world().file_system, pool.paths().dumps());
            for group in all_groups() {
                let survey = dump::kept(file_system, &folder, &group_name(group))?;
                let mut indexes = survey.intact.iter().map(|file| file.position.index);
                let newest = indexes.next().unwrap_or(0);
                let older = indexes.next().unwrap_or(0);
                let len = |at| survey.intact.get(at).map_or(Ok(0), |it| file_len(file_system, it));
                let dumps =
                    KeptDumps { older, newest, bytes: len(0)?, older_bytes: len(1)?, owed: 0 };
                kept.insert((pool.slot(), group), dumps);
            }
        }
        Ok(Self { log: Arc::clone(log), kept: Mutex::new(kept) })
    }

    fn kept(&self) -> MutexGuard<'_, BTreeMap<(Slot, GroupId), KeptDumps>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What one drive has.
    pub(crate) fn on(&self, slot: Slot, group: GroupId) -> KeptDumps {
        self.kept().get(&(slot, group)).copied().unwrap_or_default()
    }

    /// What each of the drives has that are to keep dumps. Nothing, if those are too few.
    pub(crate) fn of(&self, group: GroupId) -> KeptDumps {
        let members = self.log.set().members();
        let keepers = members.keepers();
        let all = keepers.iter().map(|pool| self.on(pool.slot(), group)).reduce(|a, b| KeptDumps {
            older: a.older.min(b.older),
            newest: a.newest.min(b.newest),
            bytes: a.bytes.max(b.bytes),
            older_bytes: a.older_bytes.max(b.older_bytes),
            owed: a.owed.max(b.owed),
        });
        let all = all.filter(|_| keepers.len() > members.roster.parity.into()).unwrap_or_default();
        KeptDumps { owed: all.owed.max((all.newest < self.log.retired(group)).into()), ..all }
    }

    /// Whether two dumps of each index fit into half a segment of this length.
    pub(crate) fn are_small(&self, segment_len: u64) -> bool {
        4 * all_groups().map(|group| self.of(group).bytes).sum::<u64>() <= segment_len
    }

    /// The groups whose index is the only copy of something: all their dumps end before what is
    /// retired of the log, so somebody has deleted the newer ones.
    pub(crate) fn missing(&self) -> Vec<GroupId> {
        let kept = self.kept().clone();
        let is_covered = |group| {
            kept.iter().any(|((_, of), it)| *of == group && it.newest >= self.log.retired(group))
        };
        all_groups().filter(|group| !is_covered(*group)).collect()
    }

    /// Asks for new dumps in place of those that a drive has of a group.
    pub(crate) fn distrust(&self, slot: Slot, group: GroupId) {
        self.kept().entry((slot, group)).or_default().owed = dump::KEPT;
    }

    /// Forgets what a drive has. Returns whether anything was known.
    pub(crate) fn forget(&self, slot: Slot) -> bool {
        self.kept().extract_if(.., |(on, _), _| *on == slot).count() > 0
    }

    /// Writes a dump to a drive. Blocks.
    pub(crate) fn write(
        &self,
        pool: &SegmentPool,
        group: GroupId,
        view: &IndexView,
        goes_on: &dyn Fn() -> bool,
    ) -> Result<(), TakeDumpError> {
        let (file_system, folder) = (&pool.world().file_system, pool.paths().dumps());
        let file = pool.dumping(|| dump::write_while(file_system, &folder, view, goes_on))?;
        let (index, bytes) = (file.position.index, file_len(file_system, &file)?);
        tracing::debug!(group = group.0, index, bytes, "dumped");
        let mut kept = self.kept();
        let dumps = kept.entry((pool.slot(), group)).or_default();
        *dumps = dumps.add(index, bytes);
        Ok(())
    }

    /// Deletes the older dump of a group to make room for a new one; returns whether it did. The
    /// newest is verified first: until the new one is written, a lost index can be rebuilt only from
    /// that. Blocks.
    pub(crate) fn drop_older(&self, pool: &SegmentPool, group: GroupId) -> std::io::Result<bool> {
        let (file_system, folder) = (&pool.world().file_system, pool.paths().dumps());
        let (name, known) = (group_name(group), self.on(pool.slot(), group));
        if known.older_bytes == 0 || known.newest < self.log.retired(group) {
            return Ok(false);
        }
        let found = dump::kept(file_system, &folder, &name)?;
        let [newest, older @ ..] = &found.intact[..] else { return Ok(false) };
        let is_verified = newest.position.index == known.newest
            && dump::damaged(file_system, &folder, &name)?.iter().all(|it| it.0 != newest.path);
        if !is_verified {
            return Ok(false);
        }
        // First, so that no more of the log is recycled on the strength of two dumps.
        self.kept().entry((pool.slot(), group)).and_modify(|dumps| {
            (dumps.older, dumps.older_bytes) = (0, 0);
        });
        older.iter().try_for_each(|file| file_system.remove_file(&file.path))?;
        file_system.sync_dir(&folder)?;
        Ok(true)
    }
}

/// The size of a dump.
fn file_len(file_system: &Arc<dyn FileSystem>, file: &dump::DumpFile) -> std::io::Result<u64> {
    file_system.open(&file.path, OpenMode::Read)?.len()
}

/// The name of a group's index and of its dumps.
pub(crate) fn group_name(group: GroupId) -> String {
    format!("group-{}", group.0)
}

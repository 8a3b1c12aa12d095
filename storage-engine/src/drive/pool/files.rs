//! Open segment files: a bounded cache, because a drive has more segments than a process may have
//! open files.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use crate::drive::layout::DrivePaths;
use crate::ports::{File, FileSystem, OpenMode};

#[derive(Debug, Default)]
struct Cached {
    /// Each file, and the value of `asked` when it was last requested.
    files: BTreeMap<u32, (Arc<dyn File>, u64)>,
    asked: u64,
    /// How many drives share the budget of open files.
    drives: usize,
}

impl Cached {
    fn oldest_unused(&self) -> Option<u32> {
        let unused = self.files.iter().filter(|(_, (file, _))| Arc::strong_count(file) == 1);
        unused.min_by_key(|(_, (_, last))| *last).map(|(id, _)| *id)
    }

    /// Closes unused files until this drive is below its share of the budget.
    fn evict(&mut self, budget: usize) {
        while self.files.len() >= budget.div_ceil(self.drives.max(1))
            && let Some(oldest) = self.oldest_unused()
        {
            self.files.remove(&oldest);
        }
    }
}

/// Segment files by id.
#[derive(Debug)]
pub(super) struct OpenFiles {
    file_system: Arc<dyn FileSystem>,
    paths: DrivePaths,
    open_max: usize,
    cached: Mutex<Cached>,
}

impl OpenFiles {
    pub(super) fn new(
        file_system: Arc<dyn FileSystem>,
        paths: DrivePaths,
        open_max: usize,
    ) -> Self {
        Self { file_system, paths, open_max, cached: Mutex::default() }
    }

    /// The file of a segment. Files in use stay in the cache, because removing them would not close
    /// them.
    pub(super) fn get(&self, id: u32) -> io::Result<Arc<dyn File>> {
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        cached.asked += 1;
        let asked = cached.asked;
        if let Some((file, last)) = cached.files.get_mut(&id) {
            *last = asked;
            return Ok(file.clone());
        }
        let file = self.file_system.open(&self.paths.segment(id), OpenMode::ReadWrite)?;
        cached.evict(self.open_max);
        cached.files.insert(id, (file.clone(), asked));
        Ok(file)
    }

    /// Limits this drive to its share of a budget that so many drives have together.
    pub(super) fn share_among(&self, drives: usize) {
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        if std::mem::replace(&mut cached.drives, drives) < drives {
            cached.evict(self.open_max);
        }
    }

    /// Closes the file of a segment that will be deleted, or has to be opened again.
    pub(super) fn forget(&self, id: u32) {
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        cached.files.remove(&id);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::drive::layout::{OpenDrive, open_drive};
    use crate::drive::testing::{ROOT, TestWorld, small_limits};

    #[test]
    fn files_in_use_stay_open_once_and_the_others_make_room() {
        let world = TestWorld::new();
        let limits = small_limits();
        let open = OpenDrive {
            root: Path::new(ROOT),
            given_key: None,
            limits: &limits,
            may_format: true,
            may_rebuild: false,
        };
        let opened = open_drive(&world.ports, &open).expect("opens");
        let files = OpenFiles::new(world.ports.file_system.clone(), opened.paths, 2);
        let known =
            || files.cached.lock().expect("whole").files.keys().copied().collect::<Vec<_>>();
        let get = |id| files.get(id).expect("a segment of a new drive");
        let held = get(1);
        get(2);
        get(3);
        assert_eq!(known(), [1, 3]);
        let other = get(3);
        get(2);
        assert_eq!(known(), [1, 2, 3], "those in use would be open anyway");
        drop((held, other));
        get(4);
        assert_eq!(known(), [2, 4]);
    }
}

//! New files for all copies of an index, which take the place of the old ones when they are whole.
//!
//! Both the old and the new file hold the same checkpoint when the name moves, so a crash may leave
//! either on any drive. The name only has to be durable before the next checkpoint is.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{Copy, Mirror};
use crate::index::error::is_full;
use crate::index::files::{Place, replace, sync_parent};
use crate::ports::File;
use crate::sync::lock;

/// The files are removed if it is dropped before [`Self::install`].
pub(in crate::index) struct Replacement {
    old: Arc<Mirror>,
    new: Arc<Mirror>,
    pairs: Vec<Pair>,
}

struct Pair {
    old: Copy,
    new: Arc<NewFile>,
}

impl Replacement {
    /// Creates an empty file beside each copy. `None` while a copy is being made, or if the drive of
    /// the last one has failed.
    pub(in crate::index) fn begin(old: &Arc<Mirror>) -> io::Result<Option<Self>> {
        let copies = old.copies.load_full();
        if copies.iter().any(|copy| !copy.is_whole || copy.slot.is_none()) {
            return Ok(None);
        }
        let mut this = Self { old: Arc::clone(old), new: Mirror::with(vec![]), pairs: vec![] };
        for copy in copies.iter() {
            let place = copy.place.clone();
            let file = replace(&place.file_system, &place.replacement())?;
            let new = Arc::new(NewFile { file, place, is_name_unsynced: AtomicBool::new(false) });
            this.new.edit(|all| all.push(Copy { file: Arc::clone(&new) as _, ..copy.clone() }));
            this.pairs.push(Pair { old: copy.clone(), new });
        }
        Ok(Some(this))
    }

    /// The new files.
    pub(in crate::index) fn mirror(&self) -> &Arc<Mirror> {
        &self.new
    }

    /// Whether there is still one new file for each copy.
    pub(in crate::index) fn is_complete(&self) -> bool {
        self.old.copies.load().len() == self.pairs.len()
            && self.new.copies.load().len() == self.pairs.len()
            && self.pairs.iter().all(|pair| self.old.has(&pair.old))
    }

    /// Renames the new files over the old ones. After an error nothing has changed. No checkpoint
    /// may run meanwhile.
    pub(in crate::index) fn install(&mut self) -> io::Result<()> {
        let copies = self.new.copies.load_full();
        for (number, (pair, copy)) in self.pairs.iter().zip(copies.iter()).enumerate() {
            let place = &pair.new.place;
            match place.file_system.rename(&place.replacement(), &place.path) {
                Ok(()) => pair.new.is_name_unsynced.store(true, Ordering::Release),
                Err(error) if number == 0 => return Err(error),
                Err(error) => {
                    place.remove_replacement();
                    self.new.lose(copy, error);
                }
            }
        }
        self.new.report_damage_from_now();
        // From here on a drive that leaves the old mirror leaves the new one, too.
        let _ = self.old.successor.set(Arc::clone(&self.new));
        for pair in self.pairs.drain(..).filter(|pair| !self.old.has(&pair.old)) {
            pair.old.slot.inspect(|slot| self.new.leave(*slot));
        }
        lock(&self.new.errors).extend(self.old.take_errors());
        self.old.drain_corrupt(|slot| _ = lock(&self.new.corrupt).insert(slot));
        Ok(())
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        for Pair { old, new } in &self.pairs {
            let is_fault = |(slot, error): &(_, _)| old.slot == Some(*slot) && !is_full(error);
            // A drive that has failed may hang. It loses the file when it gets a copy again.
            if self.old.has(old) && !lock(&self.new.errors).iter().any(is_fault) {
                new.place.remove_replacement();
            }
        }
    }
}

/// A file whose first flush after its rename also makes the name durable.
#[derive(Debug)]
struct NewFile {
    file: Arc<dyn File>,
    place: Place,
    is_name_unsynced: AtomicBool,
}

impl File for NewFile {
    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()?;
        if self.is_name_unsynced.load(Ordering::Acquire) {
            sync_parent(&self.place.file_system, &self.place.path)?;
            self.is_name_unsynced.store(false, Ordering::Release);
        }
        Ok(())
    }

    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        self.file.write_all_at(slices, offset)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file.try_read_at(buffer, offset)
    }

    fn prefetch(&self, range: Range<u64>) {
        self.file.prefetch(range);
    }

    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.file.drop_cache()
    }
}

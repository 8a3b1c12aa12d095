//! The file of an index, on several drives at once.
//!
//! Every copy gets the same writes and flushes in the same order, so each is a valid index by
//! itself after any crash. They may differ then; a start opens one and makes the others anew. A copy
//! that fails, or gives a damaged page, is left behind, as if its drive had lost power. The last one
//! is never left.

use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use arc_swap::ArcSwap;

use super::files::{replace, sync_parent, with_suffix};
use super::pages::Pages;
use super::saved::SavedPages;
use crate::format::roster::Slot;
use crate::planted::{Planted, PlantedBug};
use crate::ports::{File, FileSystem};
use crate::sync::lock;

/// Bytes that are copied while writes wait.
const CHUNK: usize = 64 << 10;

#[derive(Clone, Debug)]
struct Copy {
    file: Arc<dyn File>,
    /// `None` if its drive has failed, and it is kept only because it is the last one.
    slot: Option<Slot>,
    /// One that is still being made gets all writes, but is not read.
    is_whole: bool,
}

/// The copies of an index file.
#[derive(Debug)]
pub(crate) struct Mirror {
    copies: ArcSwap<Vec<Copy>>,
    /// Keeps writes apart from the copying of a chunk. It has the image that is being checked.
    writing: Mutex<Weak<SavedPages>>,
    errors: Mutex<Vec<(Slot, io::Error)>>,
    pages: Pages,
    /// The length of the file when a page that redb needs was damaged in every copy; else 0.
    damaged_len: AtomicU64,
}

impl Mirror {
    pub(super) fn of(file: Arc<dyn File>) -> Arc<Self> {
        let copies = ArcSwap::from_pointee(vec![Copy { file, slot: Some(0), is_whole: true }]);
        let (writing, errors, pages, damaged_len) = Default::default();
        Arc::new(Self { copies, writing, errors, pages, damaged_len })
    }

    /// Says on which drive the file is that was opened.
    pub(crate) fn is_on(&self, slot: Slot) {
        self.edit(|copies| copies[0].slot = Some(slot));
    }

    /// The drives that have a whole copy.
    pub(crate) fn slots(&self) -> Vec<Slot> {
        self.copies.load().iter().filter(|it| it.is_whole).filter_map(|it| it.slot).collect()
    }

    /// The length of the file, if a read has found it damaged in every copy.
    pub(crate) fn damaged_len(&self) -> Option<u64> {
        Some(self.damaged_len.load(Ordering::Relaxed)).filter(|len| *len > 0)
    }

    pub(crate) fn has_errors(&self) -> bool {
        !lock(&self.errors).is_empty()
    }

    /// Why copies were left behind since the last call.
    pub(crate) fn take_errors(&self) -> Vec<(Slot, io::Error)> {
        std::mem::take(&mut lock(&self.errors))
    }

    /// Leaves the copy on a drive behind.
    pub(crate) fn leave(&self, slot: Slot) {
        self.leave_where(|copy| copy.slot == Some(slot));
    }

    fn leave_where(&self, goes: impl Fn(&Copy) -> bool) {
        self.edit(|copies| {
            let last = copies.iter().find(|copy| copy.is_whole).cloned();
            copies.retain(|copy| !goes(copy));
            if !copies.iter().any(|copy| copy.is_whole) {
                copies.extend(last.map(|last| Copy { slot: None, ..last }));
            }
        });
    }

    fn edit(&self, edit: impl Fn(&mut Vec<Copy>)) {
        self.copies.rcu(|copies| {
            let mut copies = Vec::clone(copies);
            edit(&mut copies);
            copies
        });
    }

    /// Makes another copy while the index is in use. It gets its name when it is whole. An error is
    /// one of the new drive; nothing is made if the index cannot be read. Blocks.
    pub(crate) fn copy_to(
        &self,
        (fs, path): (&Arc<dyn FileSystem>, &Path),
        slot: Slot,
        planted: Planted,
        goes_on: impl Fn() -> bool,
    ) -> io::Result<()> {
        let unfinished = with_suffix(path, ".tmp");
        let new = Copy { file: replace(fs, &unfinished)?, slot: Some(slot), is_whole: false };
        let is_new = |copy: &Copy| Arc::ptr_eq(&copy.file, &new.file);
        let goes_on = || goes_on() && self.copies.load().iter().any(is_new);
        self.edit(|copies| copies.push(new.clone()));
        let made = self.fill(&*new.file, planted, &goes_on).and_then(|is_filled| {
            new.file.sync_data()?;
            if !is_filled || !goes_on() {
                return Ok(false);
            }
            fs.rename(&unfinished, path)?;
            sync_parent(fs, path).map(|()| true)
        });
        if matches!(made, Ok(true)) {
            self.edit(|all| {
                all.iter_mut().filter(|it| is_new(it)).for_each(|it| it.is_whole = true);
            });
            self.leave_where(|copy| copy.slot.is_none());
        } else {
            self.leave_where(is_new);
            // It only takes space; the next attempt replaces it.
            let _ = fs.remove_file(&unfinished);
        }
        made.map(drop)
    }

    /// Returns whether everything was copied.
    fn fill(
        &self,
        to: &dyn File,
        planted: Planted,
        goes_on: &dyn Fn() -> bool,
    ) -> io::Result<bool> {
        let (mut at, mut buffer, zeros) = (0, vec![0; CHUNK], vec![0; CHUNK]);
        while goes_on() {
            let _writes_wait = lock(&self.writing);
            let Ok(len) = self.len() else { break };
            if at >= len {
                return to.set_len(len).map(|()| true);
            }
            let chunk = &mut buffer[..usize::try_from(len - at).unwrap_or(CHUNK).min(CHUNK)];
            // A page that is damaged in every copy may be unused. If not, its reads go on failing.
            let read = self.any(|file| self.read(file, chunk, at));
            if read.or_else(|_| self.any(|file| file.read_exact_at(chunk, at))).is_err() {
                break;
            }
            if planted.is(PlantedBug::IndexCopyWithGap) {
                chunk.iter_mut().skip(crate::limits::PAGE_LEN).for_each(|byte| *byte = 0);
            }
            // redb extends its file long before it uses the space.
            if *chunk != zeros[..chunk.len()] {
                to.write_all_at(&mut [IoSlice::new(chunk)], at)?;
            }
            at += chunk.len() as u64;
        }
        Ok(false)
    }

    /// Reads all copies from their devices, and leaves those behind that are damaged where another
    /// one is not. Blocks.
    pub(crate) fn scrub(&self, goes_on: impl Fn() -> bool) -> io::Result<()> {
        let (mut at, mut buffer) = (0, vec![0; CHUNK]);
        if self.slots().len() > 1 {
            self.drop_cache()?;
        }
        while goes_on() && self.slots().len() > 1 {
            let (_writes_wait, copies) = (lock(&self.writing), self.copies.load_full());
            let Some(left @ 1..) = self.len()?.checked_sub(at) else { break };
            let chunk = &mut buffer[..usize::try_from(left).unwrap_or(CHUNK).min(CHUNK)];
            if self.any(|file| self.read(file, chunk, at)).is_ok() {
                for copy in copies.iter().filter(|copy| copy.is_whole).skip(1) {
                    if let Err(error) = self.read(&*copy.file, chunk, at) {
                        self.lose(copy, error);
                    }
                }
            }
            at += CHUNK as u64;
        }
        Ok(())
    }

    /// From now on pages are saved there before they change, for as long as it exists.
    pub(super) fn save_in(&self, saved: &Arc<SavedPages>) {
        *lock(&self.writing) = Arc::downgrade(saved);
    }

    /// Begins to change a range. Copying waits until the result is dropped.
    fn change(&self, offset: u64, len: u64) -> MutexGuard<'_, Weak<SavedPages>> {
        let writing = lock(&self.writing);
        if let Some(saved) = writing.upgrade() {
            saved.save((offset, len), |page, at| self.any(|file| file.read_exact_at(page, at)));
        }
        writing
    }

    fn read(&self, file: &dyn File, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        file.read_exact_at(buffer, offset).and_then(|()| self.pages.verify(offset, buffer))
    }

    fn lose(&self, lost: &Copy, error: io::Error) {
        self.leave_where(|copy| Arc::ptr_eq(&copy.file, &lost.file));
        lock(&self.errors).extend(lost.slot.map(|slot| (slot, error)));
    }

    /// Asks the first copy that answers.
    fn any<T>(&self, mut call: impl FnMut(&dyn File) -> io::Result<T>) -> io::Result<T> {
        let (copies, mut failed) = (self.copies.load(), Vec::new());
        for copy in copies.iter().filter(|copy| copy.is_whole) {
            match call(&*copy.file) {
                Ok(answer) => {
                    for (copy, error) in failed {
                        self.lose(copy, error);
                    }
                    return Ok(answer);
                }
                Err(error) => failed.push((copy, error)),
            }
        }
        Err(failed.swap_remove(0).1)
    }

    /// Changes every copy. Fails if none is left that has the change.
    fn all(&self, call: impl Fn(&dyn File) -> io::Result<()>) -> io::Result<()> {
        let mut result = Ok(());
        for copy in self.copies.load().iter() {
            let Err(error) = call(&*copy.file) else { continue };
            let is_same = |it: &Copy| Arc::ptr_eq(&it.file, &copy.file);
            if self.copies.load().iter().any(|it| it.is_whole && !is_same(it)) {
                self.lose(copy, error);
            } else {
                // Those that are being made would differ from it.
                self.leave_where(|it| !it.is_whole);
                result = Err(error);
            }
        }
        result
    }
}

impl File for Mirror {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        let len = slices.iter().map(|slice| slice.len() as u64).sum();
        let _changing = self.change(offset, len);
        let written = self.all(|file| file.write_all_at(&mut slices.to_vec(), offset));
        self.pages.forget(offset, len);
        written.and_then(|()| slices.first().map_or(Ok(()), |it| self.pages.verify(offset, it)))
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let _changing = self.change(len, u64::MAX);
        self.pages.forget(len, u64::MAX);
        self.all(|file| file.set_len(len))
    }

    fn sync_data(&self) -> io::Result<()> {
        // Nobody knows what a failed flush has written.
        self.all(|file| file.sync_data()).inspect_err(|_| self.pages.forget(0, u64::MAX))
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.all(|file| file.drop_cache())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.any(|file| self.read(file, buffer, offset)).inspect_err(|error| {
            if error.kind() == io::ErrorKind::InvalidData {
                self.damaged_len.store(self.len().unwrap_or(u64::MAX), Ordering::Relaxed);
            }
        })
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.any(|file| file.try_read_at(buffer, offset))
    }

    fn len(&self) -> io::Result<u64> {
        self.any(|file| file.len())
    }
}

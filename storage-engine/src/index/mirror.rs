//! The file of an index, on several drives at once.
//!
//! Every copy gets the same writes and flushes in the same order, so each is a valid index by
//! itself after any crash. A start uses those that hold the newest commit ([`adopted`]), and makes
//! the others anew. A copy that fails, or gives a damaged page, is left behind, as if its drive had
//! lost power. The last one is never left.

mod adopted;
mod replacement;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, Weak};

use arc_swap::ArcSwap;

use super::error::is_full;
use super::files::{Place, replace, sync_parent, with_suffix};
use super::open::set_aside;
use super::pages::Pages;
use super::saved::SavedPages;
use crate::format::roster::Slot;
use crate::limits::{PAGE_LEN, UNFLUSHED_MAX};
use crate::planted::{Planted, PlantedBug};
use crate::ports::{File, FileSystem};
use crate::sync::lock;

pub(crate) use adopted::IndexCopy;
pub(super) use replacement::Replacement;

/// Bytes that are copied while writes wait.
const CHUNK: usize = 64 << 10;
/// The remedy for an index whose files were set aside.
const RESTART: &str = "restart the server, which rebuilds it";

#[derive(Clone, Debug)]
struct Copy {
    file: Arc<dyn File>,
    place: Place,
    /// `None` if its drive has failed, and it is kept only because it is the last one.
    slot: Option<Slot>,
    /// One that is still being made gets all writes, but is not read.
    is_whole: bool,
}

/// A chunk in which a copy differs from the first one.
struct Mismatch<'a> {
    error: io::Error,
    offset: u64,
    expected: &'a [u8],
    /// False if only pages differ that nothing had read or written before.
    is_corrupt: bool,
}

/// The copies of an index file.
#[derive(Debug)]
pub(crate) struct Mirror {
    copies: ArcSwap<Vec<Copy>>,
    /// Keeps writes apart from the copying of a chunk. It has the image that is being checked.
    writing: Mutex<Weak<SavedPages>>,
    errors: Mutex<Vec<(Slot, io::Error)>>,
    /// The drives on which a corrupt page was repaired, until a scrub of them is requested.
    corrupt: Mutex<BTreeSet<Slot>>,
    pages: Pages,
    /// Off while the index is being opened: the caller handles damage that is found then.
    reports_damage: AtomicBool,
    /// What the operator has to do, once a page that redb needs was damaged in every copy.
    damage: OnceLock<&'static str>,
    /// The files that a compaction has put in place of these.
    successor: OnceLock<Arc<Self>>,
    /// Whether the copies are those of an earlier process.
    is_adopted: bool,
    /// The bytes that checks and comparisons have read.
    pub(crate) checked_bytes: AtomicU64,
    /// The length that was last read or set.
    known_len: AtomicU64,
}

impl Mirror {
    pub(super) fn of(file: Arc<dyn File>, place: Place) -> Arc<Self> {
        Self::with(vec![Copy { file, place, slot: Some(0), is_whole: true }])
    }

    fn with(copies: Vec<Copy>) -> Arc<Self> {
        Arc::new(Self::new(copies))
    }

    fn new(copies: Vec<Copy>) -> Self {
        let copies = ArcSwap::from_pointee(copies);
        let (writing, errors, pages, reports_damage, damage, successor) = Default::default();
        Self {
            copies,
            writing,
            errors,
            corrupt: Mutex::default(),
            pages,
            reports_damage,
            damage,
            successor,
            is_adopted: false,
            checked_bytes: AtomicU64::new(0),
            known_len: AtomicU64::new(0),
        }
    }

    /// Says on which drive the file is that was opened.
    pub(crate) fn is_on(&self, slot: Slot) {
        self.edit(|copies| copies[0].slot = Some(slot));
    }

    /// The drives that have a whole copy.
    pub(crate) fn slots(&self) -> Vec<Slot> {
        self.copies.load().iter().filter(|it| it.is_whole).filter_map(|it| it.slot).collect()
    }

    /// The length of one copy. No drive is asked, so one that hangs delays nothing.
    pub(crate) fn known_len(&self) -> u64 {
        self.known_len.load(Ordering::Relaxed)
    }

    /// The size of all copies together.
    pub(crate) fn size_of_copies(&self) -> u64 {
        self.known_len() * self.slots().len() as u64
    }

    /// What the operator has to do, if the index was found damaged in every copy.
    pub(crate) fn damage(&self) -> Option<&'static str> {
        self.damage.get().copied()
    }

    /// Whether the index is damaged, and opening it again will rebuild it.
    pub(crate) fn is_set_aside(&self) -> bool {
        self.damage() == Some(RESTART)
    }

    pub(super) fn report_damage_from_now(&self) {
        self.reports_damage.store(true, Ordering::Release);
    }

    /// Sets all copies aside, so that the next start rebuilds the index, however this process ends.
    pub(super) fn report_damage(&self, why: &str) {
        if !self.reports_damage.load(Ordering::Acquire) || self.successor.get().is_some() {
            return;
        }
        self.damage.get_or_init(|| {
            let mut remedy = RESTART;
            for Copy { place, .. } in self.copies.load().iter().filter(|copy| copy.is_whole) {
                let index_file = place.path.display();
                tracing::error!(%index_file, why, "an index is damaged: check the drive");
                if set_aside(&place.file_system, &place.path).is_err() {
                    remedy = "stop the server, and run `coffer store rebuild-index`";
                }
            }
            remedy
        });
    }

    fn has(&self, copy: &Copy) -> bool {
        self.copies
            .load()
            .iter()
            .any(|it| Arc::ptr_eq(&it.file, &copy.file) && it.slot == copy.slot)
    }

    pub(crate) fn has_errors(&self) -> bool {
        !lock(&self.errors).is_empty() || !lock(&self.corrupt).is_empty()
    }

    /// Why copies were left behind since the last call.
    pub(crate) fn take_errors(&self) -> Vec<(Slot, io::Error)> {
        std::mem::take(&mut lock(&self.errors))
    }

    /// Leaves the copy on a drive behind.
    pub(crate) fn leave(&self, slot: Slot) {
        self.leave_where(|copy| copy.slot == Some(slot));
        if let Some(successor) = self.successor.get() {
            successor.leave(slot);
        }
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
        let (unfinished, place) = (with_suffix(path, ".tmp"), Place::new(fs, path));
        place.remove_replacement();
        let new =
            Copy { file: replace(fs, &unfinished)?, place, slot: Some(slot), is_whole: false };
        let is_new = |copy: &Copy| Arc::ptr_eq(&copy.file, &new.file);
        let is_current = || self.successor.get().is_none() && self.damage().is_none();
        let goes_on = || goes_on() && is_current() && self.copies.load().iter().any(is_new);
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
            // An outdated copy may take the space that the new one needs.
            if made.as_ref().is_err_and(is_full) && self.slots().iter().any(|it| *it != slot) {
                let _ = fs.remove_file(path);
            }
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
            if at > 0 && at % UNFLUSHED_MAX == 0 {
                to.sync_data()?;
            }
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
                chunk.iter_mut().skip(PAGE_LEN).for_each(|byte| *byte = 0);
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
        self.read_copies(goes_on, |copy, mismatch| self.lose(copy, mismatch.error))
    }

    /// Writes wait while `on_mismatch` runs.
    fn read_copies(
        &self,
        goes_on: impl Fn() -> bool,
        on_mismatch: impl Fn(&Copy, Mismatch<'_>),
    ) -> io::Result<()> {
        let (mut at, mut buffer, mut other) = (0, vec![0; CHUNK], vec![0; CHUNK]);
        if self.slots().len() > 1 {
            self.drop_cache()?;
        }
        while goes_on() && self.slots().len() > 1 {
            // The devices are read without the lock, or a checkpoint would hardly ever get it.
            let are_equal = self.copies_agree(at, &mut buffer, &mut other);
            let (_writes_wait, copies) = (lock(&self.writing), self.copies.load_full());
            let Some(left @ 1..) = self.len()?.checked_sub(at) else { break };
            let chunk = &mut buffer[..usize::try_from(left).unwrap_or(CHUNK).min(CHUNK)];
            let (known, other) = (self.pages.known(at, chunk.len()), &mut other[..chunk.len()]);
            if self.any(|file| self.read(file, chunk, at)).is_ok() && !are_equal {
                for copy in copies.iter().filter(|copy| copy.is_whole).skip(1) {
                    if let Err(error) = self.read(&*copy.file, other, at) {
                        let mut pages =
                            chunk.chunks(PAGE_LEN).zip(other.chunks(PAGE_LEN)).zip(&known);
                        let is_corrupt = pages
                            .any(|((expected, found), is_known)| *is_known && expected != found);
                        on_mismatch(
                            copy,
                            Mismatch { error, offset: at, expected: chunk, is_corrupt },
                        );
                    }
                }
            }
            self.checked_bytes.fetch_add(chunk.len() as u64, Ordering::Relaxed);
            at += CHUNK as u64;
        }
        Ok(())
    }

    /// Whether all copies have the same bytes at an offset. A concurrent write can make them seem to differ.
    fn copies_agree(&self, offset: u64, first: &mut [u8], other: &mut [u8]) -> bool {
        let copies = self.copies.load_full();
        let mut files = copies.iter().filter(|copy| copy.is_whole).map(|copy| &copy.file);
        files.next().is_some_and(|file| file.read_exact_at(first, offset).is_ok())
            && files.all(|file| file.read_exact_at(other, offset).is_ok() && first == other)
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
        written.inspect(|()| slices.iter().take(1).for_each(|it| self.pages.note(offset, it)))
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let _changing = self.change(len, u64::MAX);
        self.pages.forget(len, u64::MAX);
        self.all(|file| file.set_len(len))
            .inspect(|()| self.known_len.store(len, Ordering::Relaxed))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.all(|file| file.sync_data())
    }

    fn drop_cached_range(&self, range: Range<u64>) -> io::Result<()> {
        self.all(|file| file.drop_cached_range(range.clone()))
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.all(|file| file.drop_cache())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.any(|file| self.read(file, buffer, offset))
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.any(|file| file.try_read_at(buffer, offset))
    }

    fn prefetch(&self, range: Range<u64>) {
        if let Some(first) = self.copies.load().iter().find(|copy| copy.is_whole) {
            first.file.prefetch(range);
        }
    }

    fn len(&self) -> io::Result<u64> {
        self.any(|file| file.len()).inspect(|len| self.known_len.store(*len, Ordering::Relaxed))
    }
}

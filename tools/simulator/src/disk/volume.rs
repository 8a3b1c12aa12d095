//! Volumes: top-level directories that are file systems of their own, each with its capacity.
//!
//! Space is counted in pages. A write needs a new page for a hole, for a page that a snapshot
//! shares, and, on a copy-on-write volume, for any page that was flushed before. The page that it
//! replaces is released by the next flush, unless a snapshot holds it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use coffer_storage_engine::ports::{Overwrite, Space};

use super::content::{Content, PAGE, pages};
use super::{Disk, Inode, State};

/// The size and behavior of a volume.
#[derive(Clone, Copy, Debug)]
pub struct VolumeOptions {
    /// Its size in bytes.
    pub capacity: u64,
    /// When overwriting flushed data needs new space. Even with copy-on-write, the first write to
    /// preallocated space does not.
    pub overwrite: Overwrite,
    /// An overwrite without space succeeds, and the next flush of the file fails.
    pub fails_at_flush: bool,
}

/// A volume and its pages in use, by owner.
#[derive(Clone, Debug)]
pub(super) struct Volume {
    root: PathBuf,
    options: VolumeOptions,
    files: u64,
    snapshots: u64,
    other_programs: u64,
}

/// The pages of one file on a volume.
#[derive(Clone, Debug, Default)]
pub(super) struct Blocks {
    volume: usize,
    /// How many pages [`Volume::files`] currently counts for this file.
    charged: u64,
    /// Pages that belong to a snapshot.
    shared: BTreeSet<usize>,
    /// Pages with an unflushed copy.
    copied: BTreeSet<usize>,
    /// Pages that were preallocated and not written since.
    preallocated: BTreeSet<usize>,
}

impl Volume {
    fn used(&self) -> u64 {
        self.files + self.snapshots + self.other_programs
    }

    fn capacity(&self) -> u64 {
        self.options.capacity / PAGE as u64
    }

    fn free(&self) -> u64 {
        self.capacity().saturating_sub(self.used())
    }
}

impl Blocks {
    fn needs_copy(&self, content: &Content, page: usize, options: VolumeOptions) -> bool {
        let is_flushed = !content.is_dirty(page) && !self.preallocated.contains(&page);
        let always_copies = options.overwrite == Overwrite::CopyOnWrite;
        !self.copied.contains(&page)
            && (self.shared.contains(&page) || (always_copies && is_flushed))
    }
}

impl State {
    pub(super) fn volume_of(&self, path: &Path) -> Option<usize> {
        self.volumes.iter().position(|volume| path.starts_with(&volume.root))
    }

    /// The accounting for a new file; `None` outside of volumes.
    pub(super) fn new_blocks(&self, path: &Path) -> Option<Blocks> {
        self.volume_of(path).map(|volume| Blocks { volume, ..Blocks::default() })
    }

    pub(super) fn volume_space(&self, path: &Path) -> Option<Space> {
        let volume = &self.volumes[self.volume_of(path)?];
        Some(Space { total: volume.options.capacity, available: volume.free() * PAGE as u64 })
    }

    /// Finds space for a write, and returns how many of its leading bytes fit.
    pub(super) fn admit(&mut self, file: u64, offset: u64, len: usize) -> usize {
        let Some(Inode { content, blocks: Some(blocks), .. }) = self.files.get_mut(&file) else {
            return len;
        };
        let volume = &self.volumes[blocks.volume];
        let (mut free, mut admitted) = (volume.free(), 0);
        for (page, _, count) in pages(offset, len) {
            let is_hole = content.is_hole(page);
            if is_hole || blocks.needs_copy(content, page, volume.options) {
                if free == 0 && (is_hole || !volume.options.fails_at_flush) {
                    break;
                }
                free = free.saturating_sub(1);
                if !is_hole {
                    blocks.copied.insert(page);
                }
            }
            blocks.preallocated.remove(&page);
            admitted += count;
        }
        admitted
    }

    pub(super) fn mark_preallocated(&mut self, file: u64, offset: u64, len: usize) {
        if let Some(blocks) = &mut self.file(file).blocks {
            blocks.preallocated.extend(pages(offset, len).map(|(page, ..)| page));
        }
    }

    pub(super) fn overwrite(&self, file: u64) -> Overwrite {
        let blocks = self.files.get(&file).and_then(|inode| inode.blocks.as_ref());
        blocks.map_or(Overwrite::InPlace, |blocks| self.volumes[blocks.volume].options.overwrite)
    }

    /// Gives a file its own copy of the pages that snapshots share, as far as there is space.
    /// Returns whether there was enough.
    pub(super) fn unshare(&mut self, file: u64) -> bool {
        let Some(Inode { blocks: Some(blocks), .. }) = self.files.get_mut(&file) else {
            return true;
        };
        let uncopied: Vec<_> = blocks.shared.difference(&blocks.copied).copied().collect();
        let free = usize::try_from(self.volumes[blocks.volume].free()).unwrap_or(usize::MAX);
        for page in uncopied.iter().take(free) {
            blocks.shared.remove(page);
        }
        self.charge(file);
        uncopied.len() <= free
    }

    /// Accounts for a flush. Returns `false` if the overwritten pages have no space.
    pub(super) fn place_copies(&mut self, file: u64) -> bool {
        let Some(Inode { blocks: Some(blocks), .. }) = self.files.get_mut(&file) else {
            return true;
        };
        let volume = &self.volumes[blocks.volume];
        let copied = std::mem::take(&mut blocks.copied);
        let fits = copied.is_empty() || volume.used() <= volume.capacity();
        for page in copied.iter().filter(|_| fits) {
            blocks.shared.remove(page);
        }
        self.charge(file);
        fits
    }

    /// Updates the volume after a file has gained pages, or lost its last name or handle.
    pub(super) fn charge(&mut self, file: u64) {
        let Some(Inode { content, blocks: Some(blocks), names, handles, .. }) =
            self.files.get_mut(&file)
        else {
            return;
        };
        let own = content.allocated() + blocks.copied.len() as u64 - blocks.shared.len() as u64;
        let own = if *names > 0 || *handles > 0 { own } else { 0 };
        let volume = &mut self.volumes[blocks.volume];
        volume.files = volume.files + own - std::mem::replace(&mut blocks.charged, own);
    }

    /// Like [`Self::charge`], for a file that may have lost pages.
    pub(super) fn charge_shrunk(&mut self, file: u64) {
        if let Some(Inode { content, blocks: Some(blocks), .. }) = self.files.get_mut(&file) {
            for set in [&mut blocks.shared, &mut blocks.copied, &mut blocks.preallocated] {
                set.retain(|page| !content.is_hole(*page));
            }
        }
        self.charge(file);
    }

    /// Counts the pages of all files again after a restart.
    pub(super) fn recount_volumes(&mut self, power_was_cut: bool) {
        for volume in &mut self.volumes {
            volume.files = 0;
        }
        for blocks in self.files.values_mut().filter_map(|inode| inode.blocks.as_mut()) {
            blocks.charged = 0;
            if power_was_cut {
                blocks.copied.clear();
            }
        }
        for file in self.files.keys().copied().collect::<Vec<_>>() {
            self.charge_shrunk(file);
        }
    }

    /// The index of the volume at `root`, and its files that have a name.
    fn files_of_volume(&self, root: &Path) -> (usize, Vec<u64>) {
        let volume = self.volume_of(root).expect("the path is on a volume");
        let is_on_it = |inode: &Inode| inode.blocks.as_ref().is_some_and(|it| it.volume == volume);
        let files = self.files.iter().filter(|(_, inode)| inode.names > 0 && is_on_it(inode));
        (volume, files.map(|(number, _)| *number).collect())
    }
}

impl Disk {
    /// Creates an empty volume at a top-level directory.
    pub fn make_volume(&self, root: &Path, options: VolumeOptions) {
        self.make_folder(root);
        let root = root.to_owned();
        let volume = Volume { root, options, files: 0, snapshots: 0, other_programs: 0 };
        self.state().volumes.push(volume);
    }

    /// The size and free space of the volume that holds a path, if there is one.
    pub fn volume_space(&self, path: &Path) -> Option<Space> {
        self.state().volume_space(path)
    }

    /// Takes a snapshot: flushes all files of the volume, and shares their pages.
    pub fn take_snapshot(&self, root: &Path) {
        let mut state = self.state();
        let (volume, files) = state.files_of_volume(root);
        for file in files {
            let Inode { content, blocks: Some(blocks), .. } = state.file(file) else { continue };
            content.sync();
            let rewritten = std::mem::take(&mut blocks.copied);
            let still_shared = blocks.shared.difference(&rewritten).count();
            let all = 0..usize::try_from(content.len()).expect("files are small").div_ceil(PAGE);
            blocks.shared = all.filter(|page| !content.is_hole(*page)).collect();
            let added = (blocks.shared.len() - still_shared) as u64;
            state.volumes[volume].snapshots += added;
            state.charge(file);
        }
    }

    /// Deletes all snapshots of a volume.
    pub fn delete_snapshots(&self, root: &Path) {
        let mut state = self.state();
        let (volume, files) = state.files_of_volume(root);
        state.volumes[volume].snapshots = 0;
        for file in files {
            state.file(file).blocks.iter_mut().for_each(|blocks| blocks.shared.clear());
            state.charge(file);
        }
    }

    /// Lets another program take the free space of a volume, except for `left` bytes.
    pub fn fill_volume(&self, root: &Path, left: u64) {
        let mut state = self.state();
        let (volume, _) = state.files_of_volume(root);
        let volume = &mut state.volumes[volume];
        volume.other_programs += volume.free().saturating_sub(left / PAGE as u64);
    }

    /// Releases the space that [`Self::fill_volume`] took.
    pub fn unfill_volume(&self, root: &Path) {
        let mut state = self.state();
        let (volume, _) = state.files_of_volume(root);
        state.volumes[volume].other_programs = 0;
    }
}

#[cfg(test)]
mod tests;

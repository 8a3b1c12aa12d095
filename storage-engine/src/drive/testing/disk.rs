//! A file system in memory that keeps apart what is cached and what is on the device.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::ports::{File, FileLock, FileSystem, FolderId, OpenMode, Overwrite, Space};

const SECTOR: usize = 512;
/// The space that a file uses is counted in blocks of this many bytes, once they are written: only
/// growing the length uses none.
const BLOCK: usize = 4096;

/// What becomes of an unsynced sector in a power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// The sector has its old contents: the write had not reached the device.
    Old,
    /// The sector has its new contents: the write had reached the device.
    New,
    /// The sector has neither, but garbage.
    Garbage,
}

#[derive(Clone, Debug, Default)]
struct Contents {
    cached: Vec<u8>,
    device: Vec<u8>,
    dirty: BTreeSet<usize>,
    /// Blocks that were ever written.
    blocks: BTreeSet<usize>,
}

impl Contents {
    /// A file whose contents are all on the device.
    fn settled(device: Vec<u8>) -> Self {
        let blocks = (0..device.len().div_ceil(BLOCK)).collect();
        Self { cached: device.clone(), device, dirty: BTreeSet::new(), blocks }
    }
}

#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "each is a fault of its own")]
struct State {
    names: BTreeMap<PathBuf, Arc<Mutex<Contents>>>,
    durable_names: BTreeMap<PathBuf, Arc<Mutex<Contents>>>,
    folders: BTreeMap<PathBuf, u64>,
    /// How many folders were created. The next one gets the next number.
    made: u64,
    locked: Vec<Locked>,
    mounted: bool,
    capacity: Option<u64>,
    /// Bytes that are reported as available beyond the capacity, as under a quota.
    beyond_quota: u64,
    /// Bytes that a snapshot holds. Files count only the blocks that they have written since.
    in_snapshot: u64,
    overwrite: Option<Overwrite>,
    /// Writes and flushes of segments that still succeed before one finds no space.
    calls_with_space: Option<u32>,
    /// No write below this folder finds space, not even one that overwrites.
    full_folder: Option<PathBuf>,
    /// Flushes that still succeed before one fails.
    good_flushes: Option<u32>,
    good_folder_syncs: Option<u32>,
    /// Writes that still succeed before one fails.
    good_writes: Option<u32>,
    unreadable: Vec<(PathBuf, u64)>,
    flushes: u64,
    writes: u64,
    /// Nothing is cached: every read waits for the device.
    cold: bool,
    /// The process has too many open files to open another.
    crowded: bool,
    /// The file system is mounted read-only.
    read_only: bool,
    /// It became read-only after an error: it looks writable, and refuses to sync.
    aborted: bool,
}

/// What a lock is held on: the file or folder itself, whatever becomes of its name.
#[derive(Clone, Debug)]
enum Locked {
    File(Arc<Mutex<Contents>>),
    Folder(u64),
}

impl Locked {
    fn is(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::File(one), Self::File(other)) => Arc::ptr_eq(one, other),
            (Self::Folder(one), Self::Folder(other)) => one == other,
            _ => false,
        }
    }
}

impl State {
    fn used(&self) -> u64 {
        let own = self.names.values().map(|file| (lock(file).blocks.len() * BLOCK) as u64);
        self.in_snapshot + own.sum::<u64>()
    }

    /// Whether this is the write or flush that is to find no space.
    fn lacks_space(&mut self, path: &Path) -> bool {
        // A file stands for its copy and its temporary files too.
        let is_full = |full: &PathBuf| path.to_string_lossy().starts_with(&*full.to_string_lossy());
        if self.full_folder.as_ref().is_some_and(is_full) {
            return true;
        }
        if !path.parent().is_some_and(|folder| folder.ends_with("seg"))
            && !path.to_string_lossy().contains("consensus.redb")
        {
            return false;
        }
        let lacks = self.calls_with_space == Some(0);
        self.calls_with_space = self.calls_with_space.and_then(|left| left.checked_sub(1));
        lacks
    }

    fn may_change(&self) -> io::Result<()> {
        if self.read_only { Err(io::ErrorKind::ReadOnlyFilesystem.into()) } else { Ok(()) }
    }

    /// Refuses growth for which there is no space.
    fn admit(&self, grown: u64) -> io::Result<()> {
        match self.capacity {
            Some(capacity) if grown > 0 && self.used() + grown > capacity => {
                Err(io::ErrorKind::StorageFull.into())
            }
            _ => Ok(()),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryDisk {
    state: Arc<Mutex<State>>,
    dead: Arc<AtomicBool>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Moves what is at a path, or below it, to another place, or removes it.
fn moved<T>(names: &mut BTreeMap<PathBuf, T>, from: &Path, to: Option<&Path>) {
    for (path, node) in std::mem::take(names) {
        match (path.strip_prefix(from), to) {
            (Err(_), _) => drop(names.insert(path, node)),
            (Ok(rest), Some(to)) if rest.as_os_str().is_empty() => {
                names.insert(to.to_owned(), node);
            }
            (Ok(rest), Some(to)) => drop(names.insert(to.join(rest), node)),
            (Ok(_), None) => {}
        }
    }
}

impl MemoryDisk {
    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    fn alive(&self) -> io::Result<()> {
        if self.dead.load(Ordering::Relaxed) {
            return Err(io::Error::other("of a process that is gone"));
        }
        Ok(())
    }

    /// A power cut: old handles fail from now on, and the new disk has what the device has.
    pub(crate) fn power_cut(&self, mut fate: impl FnMut(u64) -> Fate) -> Self {
        self.dead.store(true, Ordering::Relaxed);
        let old = self.state();
        let mut names = BTreeMap::new();
        let mut number = 0;
        for (path, file) in &old.durable_names {
            let file = lock(file);
            let mut device = file.device.clone();
            for sector in &file.dirty {
                let (from, to) = (sector * SECTOR, (sector + 1) * SECTOR);
                number += 1;
                let new = match fate(number) {
                    Fate::Old => continue,
                    Fate::New => {
                        file.cached.get(from..to.min(file.cached.len())).map(<[u8]>::to_vec)
                    }
                    Fate::Garbage => Some(vec![0xa5; SECTOR]),
                };
                let new = new.unwrap_or_default();
                // A length that was not synced is lost.
                let to = (from + new.len()).min(device.len());
                if from < to {
                    device[from..to].copy_from_slice(&new[..to - from]);
                }
            }
            names.insert(path.clone(), Arc::new(Mutex::new(Contents::settled(device))));
        }
        let state = State {
            durable_names: names.clone(),
            names,
            folders: old.folders.clone(),
            made: old.made,
            mounted: old.mounted,
            capacity: old.capacity,
            ..State::default()
        };
        Self { state: Arc::new(Mutex::new(state)), dead: Arc::default() }
    }

    /// A copy of all files and folders, as another program would make it of a stopped store.
    pub(crate) fn copy(&self) -> Self {
        let copy = |file: &Arc<Mutex<Contents>>| {
            Arc::new(Mutex::new(Contents::settled(lock(file).cached.clone())))
        };
        let old = self.state();
        let names: BTreeMap<_, _> =
            old.names.iter().map(|(path, file)| (path.clone(), copy(file))).collect();
        let state = State {
            durable_names: names.clone(),
            names,
            folders: old.folders.clone(),
            made: old.made,
            mounted: old.mounted,
            capacity: old.capacity,
            ..State::default()
        };
        Self { state: Arc::new(Mutex::new(state)), dead: Arc::default() }
    }

    /// Another process on the same disk: the page cache stays, locks and planted faults do not.
    pub(crate) fn reopened(&self) -> Self {
        self.dead.store(true, Ordering::Relaxed);
        let mut state = self.state();
        let new = State {
            names: std::mem::take(&mut state.names),
            durable_names: std::mem::take(&mut state.durable_names),
            folders: state.folders.clone(),
            made: state.made,
            mounted: state.mounted,
            capacity: state.capacity,
            in_snapshot: state.in_snapshot,
            overwrite: state.overwrite,
            ..State::default()
        };
        Self { state: Arc::new(Mutex::new(new)), dead: Arc::default() }
    }

    /// After this many more flushes one fails, and loses what it should have flushed.
    pub(crate) fn fail_flush_after(&self, flushes: u32) {
        self.state().good_flushes = Some(flushes);
    }

    /// After this many more syncs of folders one fails, and does nothing.
    pub(crate) fn fail_folder_sync_after(&self, syncs: u32) {
        self.state().good_folder_syncs = Some(syncs);
    }

    /// After this many more writes one fails.
    pub(crate) fn fail_write_after(&self, writes: u32) {
        self.state().good_writes = Some(writes);
    }

    /// Whether every read waits for the device.
    pub(crate) fn set_cold(&self, cold: bool) {
        self.state().cold = cold;
    }

    pub(crate) fn flushes(&self) -> u64 {
        self.state().flushes
    }

    pub(crate) fn writes(&self) -> u64 {
        self.state().writes
    }

    pub(crate) fn set_full_folder(&self, folder: Option<PathBuf>) {
        self.state().full_folder = folder;
    }

    pub(crate) fn set_mounted(&self, mounted: bool) {
        self.state().mounted = mounted;
    }

    pub(crate) fn set_capacity(&self, bytes: u64) {
        self.state().capacity = Some(bytes);
    }

    /// Limits the space without saying so: the file system seems to have much more.
    pub(crate) fn set_quota(&self, bytes: u64) {
        let mut state = self.state();
        (state.capacity, state.beyond_quota) = (Some(bytes), (1 << 40) - bytes);
    }

    /// Takes a snapshot: from now on, overwriting a block takes new space, and deleting it frees none.
    pub(crate) fn snapshot(&self, overwrite: Overwrite) {
        let mut state = self.state();
        (state.in_snapshot, state.overwrite) = (state.used(), Some(overwrite));
        state.names.values().for_each(|file| lock(file).blocks.clear());
    }

    /// After this many more writes and flushes of segments or the consensus log, one fails for lack of
    /// space. A flush loses what it should have flushed.
    pub(crate) fn lack_space_after(&self, calls: u32) {
        self.state().calls_with_space = Some(calls);
    }

    /// Whether that call is still to come. It is called off.
    pub(crate) fn cancel_lack_of_space(&self) -> bool {
        self.state().calls_with_space.take().is_some()
    }

    /// Bytes of all files.
    pub(crate) fn used(&self) -> u64 {
        self.state().used()
    }

    /// Makes every read of a file fail that includes this offset.
    pub(crate) fn set_unreadable(&self, path: &Path, offset: u64) {
        self.state().unreadable.push((path.to_owned(), offset));
    }

    /// Bytes of a file as the device has them.
    pub(crate) fn device_bytes(&self, path: &Path) -> Vec<u8> {
        lock(&self.state().names[path]).device.clone()
    }

    /// Creates a file, durably, as another program would.
    pub(crate) fn put(&self, path: &Path, contents: &[u8]) {
        let file = Arc::new(Mutex::new(Contents::settled(contents.to_vec())));
        let mut state = self.state();
        state.names.insert(path.to_owned(), Arc::clone(&file));
        state.durable_names.insert(path.to_owned(), file);
    }

    /// Changes bytes of a file directly, in the cache and on the device.
    pub(crate) fn change(&self, path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
        let file = self.state().names[path].clone();
        let mut file = lock(&file);
        change(&mut file.device);
        file.cached = file.device.clone();
    }

    /// Renames a folder with all that is in it, or removes it.
    pub(crate) fn move_folder(&self, from: &Path, to: Option<&Path>) {
        let mut state = self.state();
        let State { names, durable_names, folders, .. } = &mut *state;
        moved(names, from, to);
        moved(durable_names, from, to);
        moved(folders, from, to);
    }

    /// Whether the process has too many open files to open another.
    pub(crate) fn set_crowded(&self, crowded: bool) {
        self.state().crowded = crowded;
    }

    /// Whether the file system is mounted read-only.
    pub(crate) fn set_read_only(&self, read_only: bool) {
        self.state().read_only = read_only;
    }

    /// The file system meets an error and becomes read-only, as ext4 does.
    pub(crate) fn abort(&self) {
        let mut state = self.state();
        (state.read_only, state.aborted) = (true, true);
    }

    pub(crate) fn remove(&self, path: &Path) {
        let mut state = self.state();
        state.names.remove(path);
        state.durable_names.remove(path);
    }

    pub(crate) fn names(&self) -> Vec<PathBuf> {
        self.state().names.keys().cloned().collect()
    }
}

impl FileSystem for MemoryDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        self.alive()?;
        let mut state = self.state();
        if state.crowded {
            return Err(io::ErrorKind::ResourceBusy.into());
        }
        if mode != OpenMode::Read {
            state.may_change()?;
        }
        let contents = match (state.names.get(path), mode) {
            (Some(_), OpenMode::CreateNew) => return Err(io::ErrorKind::AlreadyExists.into()),
            (Some(file), _) => file.clone(),
            (None, OpenMode::CreateNew) => {
                let file = Arc::<Mutex<Contents>>::default();
                state.names.insert(path.to_owned(), file.clone());
                file
            }
            (None, _) => return Err(io::ErrorKind::NotFound.into()),
        };
        Ok(Arc::new(MemoryFile { disk: self.clone(), path: path.to_owned(), contents }))
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.alive()?;
        let mut state = self.state();
        if !state.folders.contains_key(path) {
            state.may_change()?;
            state.made += 1;
            let number = state.made;
            state.folders.insert(path.to_owned(), number);
        }
        Ok(())
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        self.alive()?;
        let state = self.state();
        let below = state
            .names
            .keys()
            .chain(state.folders.keys())
            .filter(|name| name.parent() == Some(path));
        let names = below.filter_map(|name| Some(name.file_name()?.to_str()?.to_owned()));
        Ok(names.collect::<BTreeSet<_>>().into_iter().collect())
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.alive()?;
        let mut state = self.state();
        if state.aborted {
            return Err(io::ErrorKind::ReadOnlyFilesystem.into());
        }
        if let Some(good) = &mut state.good_folder_syncs {
            let left = good.checked_sub(1).ok_or_else(|| io::Error::other("the sync failed"))?;
            *good = left;
        }
        state.durable_names.retain(|name, _| name.parent() != Some(path));
        let names: Vec<_> = state
            .names
            .iter()
            .filter(|(name, _)| name.parent() == Some(path))
            .map(|(name, file)| (name.clone(), file.clone()))
            .collect();
        state.durable_names.extend(names);
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.alive()?;
        let mut state = self.state();
        state.may_change()?;
        let file = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        state.names.insert(to.to_owned(), file);
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.alive()?;
        let mut state = self.state();
        state.may_change()?;
        state.names.remove(path).map(|_| ()).ok_or(io::ErrorKind::NotFound.into())
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.alive()?;
        let state = self.state();
        Ok(state.names.contains_key(path) || state.folders.contains_key(path))
    }

    fn is_writable(&self, _: &Path) -> io::Result<bool> {
        let state = self.state();
        Ok(!state.read_only || state.aborted)
    }

    fn is_mount_point(&self, _: &Path) -> io::Result<bool> {
        Ok(self.state().mounted)
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        self.alive()?;
        let number = self.state().folders.get(path).copied().ok_or(io::ErrorKind::NotFound)?;
        Ok(FolderId { device: 0, number })
    }

    fn space(&self, _: &Path) -> io::Result<Space> {
        self.alive()?;
        let state = self.state();
        let total = state.capacity.unwrap_or(1 << 40) + state.beyond_quota;
        Ok(Space { total, available: total.saturating_sub(state.used()) })
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        self.alive()?;
        let mut state = self.state();
        let folder = state.folders.get(path).copied().map(Locked::Folder);
        let found = folder.or_else(|| state.names.get(path).cloned().map(Locked::File));
        let found = found.ok_or(io::ErrorKind::NotFound)?;
        if state.locked.iter().any(|held| held.is(&found)) {
            return Ok(None);
        }
        state.locked.push(found.clone());
        Ok(Some(Box::new(MemoryLock { disk: self.clone(), held: found })))
    }
}

#[derive(Debug)]
struct MemoryLock {
    disk: MemoryDisk,
    held: Locked,
}

impl FileLock for MemoryLock {}

impl Drop for MemoryLock {
    fn drop(&mut self) {
        self.disk.state().locked.retain(|held| !held.is(&self.held));
    }
}

#[derive(Debug)]
struct MemoryFile {
    disk: MemoryDisk,
    path: PathBuf,
    contents: Arc<Mutex<Contents>>,
}

impl File for MemoryFile {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        self.disk.alive()?;
        let bytes = slices.iter().map(|slice| &**slice).collect::<Vec<_>>().concat();
        let from = usize::try_from(offset).expect("small");
        let to = from + bytes.len();
        let blocks = from / BLOCK..to.div_ceil(BLOCK);
        {
            let mut state = self.disk.state();
            state.may_change()?;
            state.writes += 1;
            if state.good_writes == Some(0) {
                return Err(io::Error::other("a planted write error"));
            }
            if state.lacks_space(&self.path) {
                return Err(io::ErrorKind::StorageFull.into());
            }
            state.good_writes = state.good_writes.map(|left| left - 1);
            let written = lock(&self.contents).blocks.range(blocks.clone()).count();
            let grown = blocks.len() - written;
            state.admit((grown * BLOCK) as u64)?;
        }
        let mut contents = lock(&self.contents);
        if contents.cached.len() < to {
            contents.cached.resize(to, 0);
        }
        contents.cached[from..to].copy_from_slice(&bytes);
        contents.dirty.extend(from / SECTOR..to.div_ceil(SECTOR));
        contents.blocks.extend(blocks);
        Ok(())
    }

    fn fill_holes(&self) -> io::Result<()> {
        if self.overwrite() == Overwrite::UnlessShared {
            let blocks = lock(&self.contents).cached.len().div_ceil(BLOCK);
            let shared = blocks - lock(&self.contents).blocks.len();
            self.disk.state().admit((shared * BLOCK) as u64)?;
            lock(&self.contents).blocks.extend(0..blocks);
        }
        Ok(())
    }

    fn overwrite(&self) -> Overwrite {
        self.disk.state().overwrite.unwrap_or(Overwrite::InPlace)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.disk.alive()?;
        let range = offset..offset + buffer.len() as u64;
        let unreadable = |(path, at): &(PathBuf, u64)| *path == self.path && range.contains(at);
        if self.disk.state().unreadable.iter().any(unreadable) {
            return Err(io::Error::other("a planted read error"));
        }
        let contents = lock(&self.contents);
        let from = usize::try_from(offset).expect("small");
        let bytes = contents.cached.get(from..from + buffer.len());
        buffer.copy_from_slice(bytes.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        if self.disk.state().cold {
            return Ok(0);
        }
        self.read_exact_at(buffer, offset).map(|()| buffer.len())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.disk.alive()?;
        let failed = {
            let mut state = self.disk.state();
            state.flushes += 1;
            let failed = state.good_flushes == Some(0);
            state.good_flushes = state.good_flushes.and_then(|left| left.checked_sub(1));
            failed
        };
        let lacks_space = self.disk.state().lacks_space(&self.path);
        let mut contents = lock(&self.contents);
        let Contents { cached, device, dirty, .. } = &mut *contents;
        let dirty = std::mem::take(dirty);
        if lacks_space {
            return Err(io::ErrorKind::StorageFull.into());
        }
        if failed {
            // As Linux does: the pages are clean now, but the device never got them.
            return Err(io::Error::other("a planted flush error"));
        }
        // Clean pages are not written, even where the device lacks them.
        device.resize(cached.len(), 0);
        for sector in dirty {
            let range = sector * SECTOR..((sector + 1) * SECTOR).min(cached.len());
            device[range.clone()].copy_from_slice(&cached[range]);
        }
        Ok(())
    }

    fn len(&self) -> io::Result<u64> {
        self.disk.alive()?;
        Ok(lock(&self.contents).cached.len() as u64)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.disk.alive()?;
        let len = usize::try_from(len).expect("small");
        let mut contents = lock(&self.contents);
        let old = contents.cached.len();
        contents.cached.resize(len, 0);
        contents.dirty.retain(|sector| sector * SECTOR < len);
        contents.blocks.retain(|block| block * BLOCK < len);
        // Data that was cut off earlier must not reappear.
        contents.dirty.extend(old / SECTOR..len.div_ceil(SECTOR));
        Ok(())
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.disk.alive()?;
        let mut contents = lock(&self.contents);
        if contents.dirty.is_empty() {
            contents.cached = contents.device.clone();
        }
        Ok(())
    }
}

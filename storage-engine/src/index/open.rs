//! Creating, opening and setting aside index files.
//!
//! A file gets its name only when it is whole: it is built as `<name>.tmp`, made durable, renamed,
//! and its folder made durable. So an index file that exists was complete once; if it does not
//! open, it is damaged.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::{Builder, Database, DatabaseError, StorageBackend, WriteTransaction};

use super::Position;
use super::backend::{BackendState, FileBackend};
use super::database::{self, Base, Layout, Loaded};
use super::error::{OpenIndexError, is_full};
use super::files::{Place, replace, sync_parent, with_suffix};
use super::mirror::Mirror;
use super::prefetch::Prefetcher;
use super::runs::RunOptions;
use super::shared::{Index, Opened, Shared};
use super::writer::IndexWriter;
use crate::limits::PAGE_LEN;
use crate::ports::{File, FileSystem, OpenMode};

/// The name, the tables and the cache size of an index.
#[derive(Clone, Debug)]
pub struct IndexOptions {
    /// Its name, stored in the file: an index of another name is refused.
    pub name: String,
    /// Its tables; a [`super::TableId`] is a place in this list. Names that start with `coffer.`
    /// are reserved. The order may change and tables may be added from one version to the next,
    /// because the file identifies them by name.
    pub tables: &'static [&'static str],
    /// Memory for pages of the database.
    pub cache_bytes: usize,
    /// The tables that can be stored as sorted runs.
    pub runs: RunOptions,
}

impl Index {
    /// Makes a new, empty index at the beginning of its log, replacing any file of
    /// that name.
    pub fn create(
        file_system: &Arc<dyn FileSystem>,
        path: &Path,
        options: &IndexOptions,
    ) -> Result<(Self, IndexWriter), OpenIndexError> {
        build(file_system, path, options, Position::default(), |_, _| Ok(()))
    }

    /// Opens an index where its last checkpoint left it. The caller has to replay the log from
    /// [`super::IndexView::position`] of the view on.
    ///
    /// The file is synced and its cached pages are dropped first: after a process died, the page
    /// cache may differ from what is on the drive.
    pub fn open(
        file_system: &Arc<dyn FileSystem>,
        path: &Path,
        options: &IndexOptions,
    ) -> Result<(Self, IndexWriter), OpenIndexError> {
        let file = existing(file_system, path)?;
        settle(&*file)?;
        open_even_if_full(file, options).map(Shared::start)
    }

    /// Like [`Self::open`], but runs [`check`] first if the file is no longer than `check_max`.
    pub fn open_checked(
        file_system: &Arc<dyn FileSystem>,
        path: &Path,
        options: &IndexOptions,
        check_max: u64,
    ) -> Result<(Self, IndexWriter), OpenIndexError> {
        Place::new(file_system, path).remove_replacement();
        let file = existing(file_system, path)?;
        settle_header(&*file)?;
        Self::open_mirror(file, options, check_max)
    }

    /// The page cache must hold no page in use that the drive lacks.
    pub(super) fn open_mirror(
        file: Arc<Mirror>,
        options: &IndexOptions,
        check_max: u64,
    ) -> Result<(Self, IndexWriter), OpenIndexError> {
        let is_unchecked = file.len().map_err(OpenIndexError::Io)? > check_max;
        if !is_unchecked {
            // Through the mirror, which thereby knows all pages.
            check_file(Arc::clone(&file) as _, Some(Arc::clone(&file)), options)?;
            file.compare_copies(|| true).map_err(OpenIndexError::Io)?;
        }
        let opened = open_even_if_full(file, options)?;
        Ok(Shared::start(Opened { is_unchecked, ..opened }))
    }
}

fn existing(file_system: &Arc<dyn FileSystem>, path: &Path) -> Result<Arc<Mirror>, OpenIndexError> {
    if !file_system.exists(path).map_err(OpenIndexError::Io)? {
        return Err(OpenIndexError::Absent);
    }
    let file = file_system.open(path, OpenMode::ReadWrite).map_err(OpenIndexError::Io)?;
    Ok(Mirror::of(file, Place::new(file_system, path)))
}

/// Makes sure that later reads come from the drive, not from the page cache. Refuses an empty file.
fn settle(file: &dyn File) -> Result<(), OpenIndexError> {
    settle_with(file, || file.drop_cache())
}

/// The same for the header alone. That suffices after a crash: a header names a commit only after the
/// commit's pages were flushed, so any other page that the drive lacks is unused.
pub(super) fn settle_header(file: &dyn File) -> Result<(), OpenIndexError> {
    settle_with(file, || file.drop_cached_range(0..PAGE_LEN as u64))
}

fn settle_with(
    file: &dyn File,
    evict: impl FnOnce() -> io::Result<()>,
) -> Result<(), OpenIndexError> {
    let settled = match file.sync_data() {
        // What a full drive cannot flush belongs to a checkpoint that never became durable.
        Err(error) if is_full(&error) => file.drop_cache(),
        synced => synced.and_then(|()| evict()),
    };
    if settled.and_then(|()| file.is_empty()).map_err(OpenIndexError::Io)? {
        // redb would create a new database in it.
        return Err(OpenIndexError::Damaged("it is empty".to_owned()));
    }
    Ok(())
}

/// Opens a file where its last checkpoint left it.
pub(super) fn open_file(
    file: Arc<Mirror>,
    options: &Arc<IndexOptions>,
) -> Result<Opened, OpenIndexError> {
    settle(&*file)?;
    open_settled(file, options)
}

fn open_settled(file: Arc<Mirror>, options: &Arc<IndexOptions>) -> Result<Opened, OpenIndexError> {
    let state = Arc::new(BackendState::of(&file));
    let backend = FileBackend::new(Arc::clone(&file) as _, Arc::clone(&state));
    let (loaded, repaired) = open_database(backend, &state, options)?;
    Ok(Opened { file, state, loaded, repaired, is_unchecked: false, is_full: false })
}

/// redb writes its header when it opens a file, which needs space on copy-on-write storage. Without
/// that space the index starts as after a checkpoint that found the drive full.
fn open_even_if_full(file: Arc<Mirror>, options: &IndexOptions) -> Result<Opened, OpenIndexError> {
    let options = Arc::new(options.clone());
    match open_settled(Arc::clone(&file), &options) {
        Err(OpenIndexError::Io(error)) if is_full(&error) => Ok(Opened {
            state: Arc::new(BackendState::failed(&error)),
            loaded: open_shadow(&file, &options)?,
            file,
            repaired: false,
            is_unchecked: false,
            is_full: true,
        }),
        opened => opened,
    }
}

/// Opens the database of a backend and says whether redb had to walk the whole file.
fn open_database(
    backend: impl StorageBackend,
    state: &Arc<BackendState>,
    options: &Arc<IndexOptions>,
) -> Result<(Loaded, bool), OpenIndexError> {
    guarded(state, || {
        let (database, repaired) = start_database(backend, options.cache_bytes)
            .map_err(|error| database::refusal(&error.into(), state))?;
        Ok((database::load(database, state, options)?, repaired))
    })
}

/// redb asserts what it expects of a file. So a panic while opening or checking one is treated as
/// damage. It is safe to catch: nothing continues to use the database, and the index is rebuilt.
fn guarded<T>(
    state: &BackendState,
    work: impl FnOnce() -> Result<T, OpenIndexError>,
) -> Result<T, OpenIndexError> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
        state.fence();
        if let Some(error) = state.drive_error() {
            return Err(OpenIndexError::Io(error));
        }
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        Err(OpenIndexError::Damaged(text.unwrap_or("reading it panicked").to_owned()))
    })
}

pub(super) fn start_database(
    backend: impl StorageBackend,
    cache_bytes: usize,
) -> Result<(Database, bool), DatabaseError> {
    let repaired = Arc::new(AtomicBool::new(false));
    let seen = Arc::clone(&repaired);
    let database = Builder::new()
        .set_cache_size(cache_bytes)
        .set_repair_callback(move |_| seen.store(true, Ordering::Relaxed))
        .create_with_backend(backend)?;
    Ok((database, repaired.load(Ordering::Relaxed)))
}

/// Opens what a file holds now, without ever writing to it.
pub(super) fn open_shadow(
    file: &Arc<Mirror>,
    options: &Arc<IndexOptions>,
) -> Result<Loaded, OpenIndexError> {
    let state = Arc::new(BackendState::of(file));
    let backend = FileBackend::shadow(Arc::clone(file) as _, &options.name, Arc::clone(&state))
        .map_err(OpenIndexError::Io)?;
    open_database(backend, &state, options).map(|(loaded, _)| loaded)
}

/// Reads a whole index file and verifies the checksum of every page, without writing to it. This
/// finds rot in pages that no request reads. Returns the
/// position of the last checkpoint. The index must not be open.
pub fn check(
    file_system: &Arc<dyn FileSystem>,
    path: &Path,
    options: &IndexOptions,
) -> Result<Position, OpenIndexError> {
    check_file(existing(file_system, path)?, None, options)
}

/// A page that is corrupt in `file` is no error if one of the adopted `copies` has it.
pub(super) fn check_file(
    file: Arc<dyn File>,
    copies: Option<Arc<Mirror>>,
    options: &IndexOptions,
) -> Result<Position, OpenIndexError> {
    settle(&*file)?;
    let state = Arc::new(BackendState::default());
    let prefetcher = Prefetcher::new(Arc::clone(&file));
    let backend =
        FileBackend::shadow(file, &options.name, Arc::clone(&state)).map_err(OpenIndexError::Io)?;
    let backend = backend.with_copies(copies).with_prefetcher(prefetcher);
    let (loaded, _) = open_database(backend, &state, &Arc::new(options.clone()))?;
    guarded(&state, || {
        let Loaded { mut database, base } = loaded;
        let position = base.position;
        drop(base);
        match database.check_integrity() {
            Ok(true) => Ok(position),
            Ok(false) => Err(OpenIndexError::Damaged("its pages do not add up".to_owned())),
            Err(error) => Err(database::refusal(&error.into(), &state)),
        }
    })
}

/// Builds an index file with one durable transaction, and gives it its name when it is whole.
pub(super) fn build(
    file_system: &Arc<dyn FileSystem>,
    path: &Path,
    options: &IndexOptions,
    position: Position,
    put_rows: impl FnOnce(&WriteTransaction, &mut Layout) -> Result<(), redb::Error>,
) -> Result<(Index, IndexWriter), OpenIndexError> {
    let fill = |transaction: &WriteTransaction| {
        let mut layout = Layout::create(transaction, options, options.runs.from_the_start)?;
        put_rows(transaction, &mut layout)?;
        layout.put_header(transaction, options, position)
    };
    let unfinished = with_suffix(path, ".tmp");
    let created = replace(file_system, &unfinished).map_err(OpenIndexError::Io)?;
    let created = Mirror::of(created, Place::new(file_system, path));
    let state = Arc::new(BackendState::of(&created));
    let backend = FileBackend::new(Arc::clone(&created) as _, Arc::clone(&state));
    let refused = |error: redb::Error| {
        state.fence();
        // On a full drive it would take the last free space.
        let _ = file_system.remove_file(&unfinished);
        database::refusal(&error, &state)
    };
    let (database, _) =
        start_database(backend, options.cache_bytes).map_err(|error| refused(error.into()))?;
    let base = database::commit(&database, fill)
        .and_then(|()| Base::read(&database, &Arc::new(options.clone()), None))
        .map_err(refused)?;
    let name = || {
        file_system.rename(&unfinished, path)?;
        sync_parent(file_system, path)
    };
    name().map_err(|error| {
        state.fence();
        OpenIndexError::Io(error)
    })?;
    let loaded = Loaded { database, base };
    Ok(Shared::start(Opened {
        file: created,
        state,
        loaded,
        repaired: false,
        is_unchecked: false,
        is_full: false,
    }))
}

/// Gives a damaged index file another name, `<name>.damaged`, so that a new one can be built and
/// the old one can be examined. This replaces a file that was set aside earlier.
pub fn set_aside(file_system: &Arc<dyn FileSystem>, path: &Path) -> io::Result<PathBuf> {
    let aside = with_suffix(path, ".damaged");
    // A read that found the damage may have done it already.
    if file_system.exists(path)? || !file_system.exists(&aside)? {
        file_system.rename(path, &aside)?;
    }
    sync_parent(file_system, path)?;
    Ok(aside)
}

/// The position of an index's last checkpoint, without writing to its file. The index must not be
/// open.
pub fn position(
    file_system: &Arc<dyn FileSystem>,
    path: &Path,
    options: &IndexOptions,
) -> Result<Position, OpenIndexError> {
    let file = existing(file_system, path)?;
    settle_header(&*file)?;
    Ok(open_shadow(&file, &Arc::new(options.clone()))?.base.position)
}

/// Undoes [`set_aside`], and replaces an index that was built since.
pub fn put_back(file_system: &Arc<dyn FileSystem>, path: &Path) -> io::Result<()> {
    file_system.rename(&with_suffix(path, ".damaged"), path)?;
    sync_parent(file_system, path)
}

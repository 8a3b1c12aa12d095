//! The folder of a drive: its files, its lock, its first start.
//!
//! ```text
//! drive.id        the identity of the drive; written last, first as forming, then as formed
//! drive.id.copy   a copy of it, so that the next start can restore either of the two
//! log.end         how far the log was durable at the last clean stop
//! store.key       the key that seals secrets, unless it is given from outside
//! store.key.<id>  a key that it has replaced, for older backups
//! store-key.wrapped   the key, encrypted by a key service
//! lock            locked in addition to the folder itself
//! probe           one of several drives shows with it that it takes writes, and keeps them
//! credentials*    reserved for the server
//! endpoints       written by the server while it runs
//! restore.unfinished   exists while a backup is restored to the folder
//! cluster.*       markers of a cluster member, for its next start
//! seg/<id>.seg    segments; the id as 8 hexadecimal digits
//! idx/            index databases
//! dump/           dumps of the indexes
//! ```
//!
//! **Only one process** at a time can use a drive. It locks the folder itself, so deleting files
//! does not release the lock; it is released when the process ends. Earlier versions lock only the
//! file `lock`, so that file is locked as well.
//!
//! **First start**, each step synced before the next: store key, first segments, `drive.id` as
//! forming, `drive.id` as formed. Files are written under a temporary name, synced and renamed,
//! then the folder is synced. After a power cut before the last step, the next start formats the
//! folder again, provided that it holds only our files (or those that file systems and desktops
//! leave in any folder) and no segment was ever activated. Segments are activated only on a formed
//! drive, so an activated one means that `drive.id` was lost, not that a first start was
//! interrupted. Any other folder is refused with an explanation and not changed. On a formed drive,
//! foreign files are ignored.

pub(super) mod folder;
mod identity;
mod index_file;
pub(crate) mod joining;
mod lost_key;
pub(crate) mod member;
pub(super) mod new_segment;
mod restoring;

use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use coffer_types::DriveId;
use zeroize::Zeroizing;

use self::folder::Folder;
use self::identity::{Found, Search, only_drive};
use super::refused::DriveRefused;
use crate::format::FormatError;
use crate::format::identity::{CLUSTER, FormState, Identity, KNOWN_INCOMPATIBLE};
use crate::format::log_end::KnownEnd;
use crate::format::store_key::StoreKey;
use crate::format::wrapped_key;
use crate::limits::Limits;
use crate::ports::{File, FileLock, FileSystem, OpenMode, World};

pub use self::identity::{keep, named_drive};
pub(crate) use self::lost_key::replace_lost_key;
pub(crate) use self::restoring::{Restoring, refuse_unfinished};

const ID: &str = "drive.id";
const ID_COPY: &str = "drive.id.copy";
const LOG_END: &str = "log.end";
pub(crate) const STORE_KEY: &str = "store.key";
const LOCK: &str = "lock";
const SEGMENTS: &str = "seg";
const INDEXES: &str = "idx";
const DUMPS: &str = "dump";
const CREDENTIALS: &str = "credentials";
const ENDPOINTS: &str = "endpoints";
const TRAFFIC: &str = "traffic.jsonl";
const RESTORING: &str = "restore.unfinished";
const PROBE: &str = "probe";
const TEMPORARY: &str = ".tmp";
/// What file systems and desktops leave in any folder.
pub(crate) const LITTER: [&str; 4] = ["lost+found", ".DS_Store", "Thumbs.db", "desktop.ini"];
/// No small file of ours is longer; a longer one is damage.
const SMALL_FILE_MAX: u64 = 1 << 20;

/// Paths inside the folder of a drive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrivePaths {
    root: PathBuf,
}

impl DrivePaths {
    /// The drive in this folder.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// The folder itself.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The identity of the drive.
    pub fn id(&self) -> PathBuf {
        self.root.join(ID)
    }

    /// The copy of [`Self::id`].
    pub fn id_copy(&self) -> PathBuf {
        self.root.join(ID_COPY)
    }

    /// The key that seals secrets.
    pub fn store_key(&self) -> PathBuf {
        self.root.join(STORE_KEY)
    }

    /// The file that the process locks in addition to the folder.
    pub fn lock(&self) -> PathBuf {
        self.root.join(LOCK)
    }

    /// The folder of the segments.
    pub fn segments(&self) -> PathBuf {
        self.root.join(SEGMENTS)
    }

    /// One segment.
    pub fn segment(&self, id: u32) -> PathBuf {
        self.segments().join(segment_name(id))
    }

    /// The folder of the index databases.
    pub fn indexes(&self) -> PathBuf {
        self.root.join(INDEXES)
    }

    /// The file of an index.
    pub fn index(&self, name: &str) -> PathBuf {
        self.indexes().join(format!("{name}.redb"))
    }

    /// The folder of the dumps.
    pub fn dumps(&self) -> PathBuf {
        self.root.join(DUMPS)
    }
}

/// The file name of a segment.
pub fn segment_name(id: u32) -> String {
    format!("{id:08x}.seg")
}

/// The id of the segment with this file name; `None` if it is not one of a segment.
pub fn segment_id(name: &str) -> Option<u32> {
    let digits = name.strip_suffix(".seg")?;
    let id = u32::from_str_radix(digits, 16).ok()?;
    (segment_name(id) == name).then_some(id)
}

/// How to open the folder of a drive.
#[derive(Clone, Debug)]
pub struct OpenDrive<'a> {
    /// The folder.
    pub root: &'a Path,
    /// The key that seals secrets, if it comes from outside.
    pub given_key: Option<StoreKey>,
    /// Sizes. The segment length is used only to format a drive, or to rebuild its identity.
    pub limits: &'a Limits,
    /// Whether an empty or missing folder is formatted.
    pub may_format: bool,
    /// Whether a lost identity is rebuilt from the segments.
    pub may_rebuild: bool,
}

/// A drive that only this process uses, until this value is dropped.
#[derive(Debug)]
pub struct OpenedDrive {
    /// Where its files are.
    pub paths: DrivePaths,
    /// Its identity.
    pub identity: Identity,
    /// The key that seals secrets.
    pub store_key: StoreKey,
    /// Whether it was formatted now.
    pub formatted: bool,
    /// What was wrong with `drive.id`, in words, if anything; [`keep`] writes the file again.
    pub mended: Option<String>,
    /// Its folder, which checks that the path still leads to it.
    pub folder: Folder,
    /// Keeps other processes out.
    pub lock: Arc<dyn FileLock>,
}

/// Opens the drive in a folder. A folder without a drive is formatted first, if that is allowed and
/// it holds no foreign files.
pub fn open_drive(world: &World, open: &OpenDrive<'_>) -> Result<OpenedDrive, DriveRefused> {
    open_beside(world, open, None)
}

/// The same for a drive that belongs, or is to belong, to the store of `other`.
fn open_beside(
    world: &World,
    open: &OpenDrive<'_>,
    other: Option<&Identity>,
) -> Result<OpenedDrive, DriveRefused> {
    let fs = &*world.file_system;
    let paths = DrivePaths::new(open.root);
    let search = Search { world, paths: &paths, open };
    if !open.may_format {
        check_formed(fs, &search)?;
    }
    create_root(fs, &paths)?;
    // Checked before anything is written, so that a foreign folder stays as it is.
    if let Found::Empty = search.run()? {
        check_ours(fs, &paths)?;
    }
    let lock = take_lock(fs, &paths)?;
    // Checked again under the lock: another process may have formatted the folder meanwhile.
    let (identity, store_key, mended, formatted) = match search.run()? {
        Found::Formed(identity, mended) => {
            check_features(&paths, &identity)?;
            if other.is_none() {
                check_identity(&paths, &identity)?;
            }
            sync_folders(fs, &paths)?;
            let store_key = read_key(fs, &paths, open)?;
            // After a rotation only the metadata knows the key, and the start checks it there.
            let node = other.unwrap_or(&identity);
            let first_key =
                if node.may_have_rotated_key() { node.store_key } else { store_key.id() };
            if first_key != identity.store_key {
                let own = read_key(fs, &paths, &OpenDrive { given_key: None, ..open.clone() });
                if own.is_ok_and(|own| own.id() == identity.store_key) {
                    return Err(DriveRefused::KeyOnDrive { path: paths.store_key() });
                }
                return Err(DriveRefused::WrongKey);
            }
            (*identity, store_key, mended, false)
        }
        Found::Empty => {
            check_ours(fs, &paths)?;
            let (identity, store_key) = format(world, &paths, open, other)?;
            (identity, store_key, None, true)
        }
    };
    let folder = Folder::of(&world.file_system, &paths, identity.drive)
        .map_err(DriveRefused::io("access", paths.root()))?;
    Ok(OpenedDrive { paths, identity, store_key, formatted, mended, folder, lock: lock.into() })
}

/// Refuses a folder without a drive, before anything is created in it.
fn check_formed(fs: &dyn FileSystem, search: &Search<'_>) -> Result<(), DriveRefused> {
    let root = search.paths.root();
    if !list_if_there(fs, root)?.is_empty()
        && let Found::Formed(..) = search.run()?
    {
        return Ok(());
    }
    Err(DriveRefused::NoStore { folder: root.to_owned() })
}

/// A process that was killed may have left file names that exist only in the page cache. They are
/// made durable before anything depends on them.
fn sync_folders(fs: &dyn FileSystem, paths: &DrivePaths) -> Result<(), DriveRefused> {
    for folder in [paths.root().to_owned(), paths.segments(), paths.indexes(), paths.dumps()] {
        if fs.exists(&folder).map_err(DriveRefused::io("read", &folder))? {
            fs.sync_dir(&folder).map_err(DriveRefused::io("sync", &folder))?;
        }
    }
    Ok(())
}

/// Replaces a small file as a whole: after a power cut it has its old or its new contents.
pub fn replace_file(
    fs: &dyn FileSystem,
    folder: &Path,
    name: &str,
    contents: &[u8],
) -> io::Result<()> {
    let temporary = folder.join(format!("{name}{TEMPORARY}"));
    if fs.exists(&temporary)? {
        fs.remove_file(&temporary)?;
    }
    let file = fs.open(&temporary, OpenMode::CreateNew)?;
    file.write_all_at(&mut [IoSlice::new(contents)], 0)?;
    file.sync_data()?;
    drop(file);
    fs.rename(&temporary, &folder.join(name))?;
    fs.sync_dir(folder)
}

/// Tries whether a drive can be written to, and returns the file to flush. Several processes may do so at once: only
/// the one that has its lock adds a number.
pub(crate) fn probe(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    number: Option<u64>,
) -> io::Result<Arc<dyn File>> {
    let path = paths.root().join(PROBE);
    let file = match fs.open(&path, OpenMode::CreateNew) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            fs.open(&path, OpenMode::ReadWrite)
        }
        created => created,
    }?;
    file.write_all_at(&mut [IoSlice::new(&probe_text(number))], 0)?;
    Ok(file)
}

/// Whether the file of [`probe`] can be read, and lacks this number.
pub(crate) fn has_other_probe(fs: &dyn FileSystem, paths: &DrivePaths, number: u64) -> bool {
    let found = read_small(fs, &paths.root().join(PROBE));
    found.is_ok_and(|found| !found.starts_with(&probe_text(Some(number))))
}

fn probe_text(number: Option<u64>) -> Vec<u8> {
    number.map_or_else(|| "\n".to_owned(), |number| format!("\n{number:016x}\n")).into_bytes()
}

/// Refuses a folder without a formed drive if it holds foreign files: anything but what an
/// interrupted first start leaves, and [`LITTER`].
fn check_ours(fs: &dyn FileSystem, paths: &DrivePaths) -> Result<(), DriveRefused> {
    let foreign =
        |folder: &Path, name: String| DriveRefused::NotOurs { folder: folder.to_owned(), name };
    let root = paths.root();
    for name in fs.list_dir(root).map_err(DriveRefused::io("list", root))? {
        let ours = match name.strip_suffix(TEMPORARY).unwrap_or(&name) {
            ID | ID_COPY | STORE_KEY | LOCK | LOG_END | ENDPOINTS | TRAFFIC | PROBE | SEGMENTS
            | INDEXES | DUMPS | RESTORING => true,
            other => other.starts_with(CREDENTIALS) || LITTER.contains(&other),
        };
        if !ours {
            return Err(foreign(root, name));
        }
    }
    for folder in [paths.indexes(), paths.dumps(), paths.segments()] {
        let is_segment = |name: &str| folder == paths.segments() && is_segment(name);
        let mut names = list_if_there(fs, &folder)?.into_iter();
        if let Some(name) = names.find(|name| !is_segment(name) && !LITTER.contains(&&**name)) {
            return Err(foreign(&folder, name));
        }
    }
    Ok(())
}

/// Whether a name in the folder of the segments is one of ours: a segment, or an unfinished one.
pub(super) fn is_segment(name: &str) -> bool {
    segment_id(name.strip_suffix(TEMPORARY).unwrap_or(name)).is_some()
}

fn list_if_there(fs: &dyn FileSystem, folder: &Path) -> Result<Vec<String>, DriveRefused> {
    if fs.exists(folder).map_err(DriveRefused::io("access", folder))? {
        fs.list_dir(folder).map_err(DriveRefused::io("list", folder))
    } else {
        Ok(Vec::new())
    }
}

fn check_features(paths: &DrivePaths, identity: &Identity) -> Result<(), DriveRefused> {
    let path = paths.id();
    let unknown = identity.incompatible & !(KNOWN_INCOMPATIBLE | CLUSTER);
    if unknown != 0 {
        return Err(DriveRefused::Features { path, bits: unknown });
    }
    Ok(())
}

/// Refuses all but the only drive of a store.
fn check_identity(paths: &DrivePaths, identity: &Identity) -> Result<(), DriveRefused> {
    check_features(paths, identity)?;
    let (path, roster) = (paths.id(), &identity.roster);
    if !roster.drives.contains(&identity.drive) || roster.removed.contains(&identity.drive) {
        return Err(DriveRefused::Foreign { path });
    }
    if roster.drives.len() != 1 {
        return Err(DriveRefused::DrivesMissing { path, drives: roster.drives.len() });
    }
    Ok(())
}

/// The key that is given, or else the one on the drive.
fn read_key(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    open: &OpenDrive<'_>,
) -> Result<StoreKey, DriveRefused> {
    if let Some(given) = &open.given_key {
        return Ok(given.clone());
    }
    let path = paths.store_key();
    if !fs.exists(&path).map_err(DriveRefused::io("access", &path))? {
        let is_wrapped = has_wrapped_key(fs, paths.root());
        return Err(if is_wrapped {
            DriveRefused::KeyWrapped
        } else {
            DriveRefused::KeyMissing { path }
        });
    }
    let bytes = read_small(fs, &path).map_err(DriveRefused::io("read", &path))?;
    StoreKey::parse(&Zeroizing::new(bytes)).map_err(|error| match error {
        FormatError::Version(version) => DriveRefused::Newer { path, version },
        source => DriveRefused::Damaged { path, source },
    })
}

fn has_wrapped_key(fs: &dyn FileSystem, root: &Path) -> bool {
    fs.exists(&root.join(wrapped_key::FILE_NAME)).unwrap_or(false)
}

fn create_root(fs: &dyn FileSystem, paths: &DrivePaths) -> Result<(), DriveRefused> {
    let root = paths.root();
    let parent = root.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if fs.exists(root).map_err(DriveRefused::io("access", root))? {
        // Whoever has made it may have been killed before its name was durable. The parent need not
        // be readable, though.
        let _ = fs.sync_dir(parent);
        return Ok(());
    }
    fs.create_dir(root).map_err(DriveRefused::io("create", root))?;
    fs.sync_dir(parent).map_err(DriveRefused::io("sync", parent))
}

/// Both locks that keep other processes out.
#[derive(Debug)]
struct DriveLock {
    _folder: Box<dyn FileLock>,
    _file: Box<dyn FileLock>,
}

impl FileLock for DriveLock {}

fn take_lock(fs: &dyn FileSystem, paths: &DrivePaths) -> Result<Box<dyn FileLock>, DriveRefused> {
    let root = paths.root();
    let locked = || DriveRefused::Locked { folder: root.to_owned() };
    let lock = |path| fs.try_lock(path).map_err(DriveRefused::io("lock", path));
    let folder = lock(root)?.ok_or_else(locked)?;
    let path = paths.lock();
    match fs.open(&path, OpenMode::CreateNew) {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        Err(error) => return Err(DriveRefused::io("create", &path)(error)),
    }
    let file = lock(&path)?.ok_or_else(locked)?;
    Ok(Box::new(DriveLock { _folder: folder, _file: file }))
}

fn format(
    world: &World,
    paths: &DrivePaths,
    open: &OpenDrive<'_>,
    other: Option<&Identity>,
) -> Result<(Identity, StoreKey), DriveRefused> {
    let fs = &*world.file_system;
    let (root, rand) = (paths.root(), &*world.rand);
    let failed = DriveRefused::io("format", root);
    for folder in [paths.segments(), paths.indexes(), paths.dumps()] {
        fs.create_dir(&folder).map_err(&failed)?;
    }
    fs.sync_dir(root).map_err(&failed)?;
    let store_key = match &open.given_key {
        Some(given) => given.clone(),
        None => new_key(world, paths).map_err(&failed)?,
    };
    let drive = DriveId::random(rand);
    let identity = only_drive(world, paths, drive, (store_key.id(), open.limits.segment_len));
    let mut identity = identity.map_err(&failed)?;
    if let Some(other) = other {
        // It is not in that roster yet. Until it is, nothing is stored on it.
        identity = Identity { drive, mount_point: identity.mount_point, ..other.clone() };
    }
    new_segment::create_first(fs, paths, drive, open.limits).map_err(&failed)?;
    let forming = Identity { state: FormState::Forming, ..identity.clone() };
    replace_file(fs, root, ID, &forming.encode()).map_err(&failed)?;
    replace_file(fs, root, ID, &identity.encode()).map_err(&failed)?;
    Ok((identity, store_key))
}

/// Draws a store key, and writes it to the drive.
fn new_key(world: &World, paths: &DrivePaths) -> io::Result<StoreKey> {
    let mut bytes = Zeroizing::new([0; 32]);
    world.rand.fill(&mut *bytes);
    let key = StoreKey::new(bytes);
    replace_file(&*world.file_system, paths.root(), STORE_KEY, &key.encode())?;
    Ok(key)
}

/// How far the log was durable at the last clean stop, if that is known.
pub(crate) fn known_end(fs: &dyn FileSystem, paths: &DrivePaths) -> Option<u64> {
    let bytes = read_small(fs, &paths.root().join(LOG_END)).ok()?;
    KnownEnd::parse(&bytes).ok().map(|end| end.sequence)
}

/// Records how far the log is durable, for [`known_end`].
pub(crate) fn note_end(fs: &dyn FileSystem, paths: &DrivePaths, sequence: u64) -> io::Result<()> {
    replace_file(fs, paths.root(), LOG_END, &KnownEnd { sequence }.encode())
}

pub(crate) fn read_small(fs: &dyn FileSystem, path: &Path) -> io::Result<Vec<u8>> {
    let file: Arc<dyn File> = fs.open(path, OpenMode::Read)?;
    let len = usize::try_from(file.len()?.min(SMALL_FILE_MAX)).expect("bounded");
    let mut bytes = vec![0; len];
    file.read_exact_at(&mut bytes, 0)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests;

//! Keeps a start from creating a new, empty store in place of an existing one.
//!
//! A store that grew by `coffer drive add` is often still started with only its first drive, which
//! knows where the others are. When that disk is replaced, the start sees one empty directory. So
//! before a store is created, other directories are searched for a drive whose store has or had
//! a member at one of the named paths. A store on one drive leaves only [other signs](earlier_store).

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::drive::mount_table::{self, Mount};
use coffer_storage_engine::format::identity::{CLUSTER, FORMAT_6, Identity};
use coffer_storage_engine::format::roster::Roster;
use coffer_storage_engine::ports::FileSystem;

use crate::config::Settings;
use crate::host::drive_files::names;
use crate::host::earlier_store;
use coffer_cli_common::failure::Failure;

/// A disk that does not respond must not block the first start of an unrelated store.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(10);
/// How many entries of one directory are examined.
const ENTRIES_MAX: usize = 256;
/// No `drive.id` is longer.
const IDENTITY_MAX: u64 = 1 << 20;
/// Types of file systems that are searched. Others hold no drives, or are slow to ask.
const LOCAL_TYPES: [&str; 8] = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs"];

/// The directories to open: the named ones, and drives of the same store that only a lower layer of
/// the settings names. Fails if a new store would be created by mistake.
pub fn drives_to_open(settings: &Settings) -> Result<Vec<PathBuf>, Failure> {
    let named = &settings.drives;
    if any_holds_a_store(named) {
        return Ok(named.clone());
    }
    let configured = search(settings.overridden_drives.iter().cloned(), named, only);
    if !configured.is_empty() {
        // An empty directory replaces a lost member, but must not bring a drained one back.
        let is_member = |drive: &&PathBuf| configured.iter().any(|it| it.has_member_at(drive));
        let replacements = named.iter().filter(is_member).cloned();
        return Ok(replacements.chain(configured.iter().map(|it| it.path.clone())).collect());
    }
    if is_requested(settings) {
        return Ok(named.clone());
    }
    // These are never opened: any user could have put a directory there.
    let parents =
        named.iter().filter_map(|drive| Some(OsFileSystem.absolute(drive).parent()?.to_owned()));
    let found = search(parents.chain(mount_points()), named, with_entries);
    if !found.is_empty() {
        let found: Vec<_> = found.into_iter().map(|drive| drive.path).collect();
        let (empty, others) = (names(named), names(&found));
        return Err(Failure::failed(format!(
            "{empty} holds no store, but the store on {others} had a drive there, so no new store \
             was created. If a disk is not mounted, mount it. If it was replaced or drained, name \
             all drives, on the command line or as `drives` in the settings. To create a new \
             store, set \
             create_store to true"
        )));
    }
    if settings.create_store == Some(false) && settings.cluster.is_some() {
        return Err(Failure::failed(format!(
            "{} holds no store, and create_store is false. Mount its disk; to join or found the \
             cluster as a new node, set create_store to true for one start",
            names(named)
        )));
    }
    if settings.create_store == Some(false) {
        return Err(Failure::failed(format!(
            "{} holds no store, and create_store is false. Mount its disk, name the other drives \
             of the store, or restore a backup; to create a new store, set create_store to true",
            names(named)
        )));
    }
    if let Some(sign) = settings.cluster.is_none().then(|| earlier_store::sign(settings)).flatten()
    {
        return Err(Failure::failed(format!(
            "{} holds no store, but {sign}, so no new store was created. Mount its disk, or \
             restore a backup; to create a new store, set create_store to true for one start",
            names(named)
        )));
    }
    Ok(named.clone())
}

/// Why a node on empty directories must not found a cluster. This blocks.
pub fn obstacle_to_founding(settings: &Settings) -> Option<String> {
    if is_requested(settings) || any_holds_a_store(&settings.drives) {
        return None;
    }
    earlier_store::sign(settings)
}

/// Whether `create_store` is true, and not merely by default.
fn is_requested(settings: &Settings) -> bool {
    settings.create_store == Some(true)
}

/// Whether one of these drives belongs to a node of a cluster.
pub fn any_is_in_a_cluster(drives: &[PathBuf]) -> bool {
    let identities = in_parallel(drives.to_vec(), |drive| read_identity(&drive));
    identities.flatten().any(|identity| identity.incompatible & CLUSTER != 0)
}

/// Whether one of these drives has an older format than this version writes; `None` if none of them
/// shows a store.
pub fn any_has_an_older_format(drives: &[PathBuf]) -> Option<bool> {
    let identities = in_parallel(drives.to_vec(), |drive| read_identity(&drive));
    identities.flatten().map(|identity| !identity.has_marks(FORMAT_6)).max()
}

/// A directory that cannot be read, or does not respond, is left for the engine to judge.
fn any_holds_a_store(drives: &[PathBuf]) -> bool {
    let results = in_parallel(drives.to_vec(), |drive| {
        let paths = DrivePaths::new(drive);
        [paths.id(), paths.id_copy()].iter().any(|file| file.try_exists().unwrap_or(true))
    });
    results.take_while(|holds| !holds).count() < drives.len()
}

/// A drive that is where its store last saw it. Any other is a copy, or was set aside.
struct FoundDrive {
    path: PathBuf,
    roster: Roster,
}

impl FoundDrive {
    fn at(path: &Path) -> Option<Self> {
        let Identity { drive, roster, .. } = read_identity(path)?;
        let (path, slot) = (OsFileSystem.absolute(path), roster.slot(drive)?);
        (roster.has(slot) && path == Path::new(&roster.names([slot])))
            .then_some(Self { path, roster })
    }

    fn has_member_at(&self, path: &Path) -> bool {
        let path = OsFileSystem.absolute(path);
        self.roster.slots().any(|slot| path == Path::new(&self.roster.names([slot])))
    }

    /// Whether its store has, or ever had, a drive at one of these absolute paths.
    fn knows_one_of(&self, paths: &[PathBuf]) -> bool {
        self.roster.seats.iter().any(|seat| paths.iter().any(|path| path == Path::new(&seat.path)))
    }
}

/// The drives in or below `places` whose store has or had a drive at one of the `named` paths.
fn search(
    places: impl Iterator<Item = PathBuf>,
    named: &[PathBuf],
    candidates: fn(PathBuf) -> Vec<PathBuf>,
) -> Vec<FoundDrive> {
    let places: BTreeSet<_> = places.collect();
    let named: Vec<_> = named.iter().map(|drive| OsFileSystem.absolute(drive)).collect();
    let found = in_parallel(places.into_iter().collect(), move |place| {
        let drives = candidates(place).into_iter().filter_map(|path| FoundDrive::at(&path));
        drives.filter(|drive| drive.knows_one_of(&named)).collect::<Vec<_>>()
    });
    let by_path: BTreeMap<_, _> =
        found.flatten().map(|drive| (drive.path.clone(), drive)).collect();
    by_path.into_values().collect()
}

fn only(place: PathBuf) -> Vec<PathBuf> {
    vec![place]
}

/// The directory, its entries, and the `coffer` directory in each of those.
fn with_entries(place: PathBuf) -> Vec<PathBuf> {
    let entries = fs::read_dir(&place).into_iter().flatten().flatten().take(ENTRIES_MAX);
    let entries = entries.flat_map(|entry| [entry.path().join("coffer"), entry.path()]);
    entries.chain([place]).collect()
}

fn mount_points() -> Vec<PathBuf> {
    let table = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    let is_local = |mount: &Mount| LOCAL_TYPES.contains(&mount.kind.as_str());
    mount_table::parse(&table).filter(is_local).map(|mount| mount.point).collect()
}

fn read_identity(drive: &Path) -> Option<Identity> {
    let paths = DrivePaths::new(drive);
    [paths.id(), paths.id_copy()].iter().filter(|file| file.is_file()).find_map(|file| {
        let mut bytes = Vec::new();
        fs::File::open(file).ok()?.take(IDENTITY_MAX).read_to_end(&mut bytes).ok()?;
        Identity::parse(&bytes).ok()
    })
}

/// Examines each path on a thread of its own, and yields the results that arrive in time.
fn in_parallel<T: Send + 'static>(
    paths: Vec<PathBuf>,
    examine: impl Fn(PathBuf) -> T + Clone + Send + 'static,
) -> impl Iterator<Item = T> {
    let (sender, results) = mpsc::sync_channel(paths.len());
    for path in paths {
        let (sender, examine) = (sender.clone(), examine.clone());
        // A path without a thread has no result, like one that timed out.
        let _ = thread::Builder::new().spawn(move || drop(sender.send(examine(path))));
    }
    let deadline = Instant::now() + SEARCH_TIMEOUT;
    std::iter::from_fn(move || {
        results.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok()
    })
}

//! Clean stops, and what may happen to the files before the next start.
//!
//! A start must reuse the last count if nothing has happened. Whatever has, a healthy status must
//! hold when drives are lost, and the copies of each index must end up identical.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use coffer_storage_engine::ports::{FileSystem, OpenMode};

use super::drives::create;
use super::rig::Rig;
use super::site::Site;
use super::{Checked, wrong};

const PAGE: usize = 4096;

/// The contents of files, by path.
pub(super) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// What happens to a stopped store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Nothing,
    FilesDeleted,
    FilesTruncated,
    IndexRot,
    IndexRolledBack,
    DriveRolledBack,
    /// A version that ignores the records of a stop serves, and leaves them in place.
    OlderVersion,
    OfflineCheck,
    InterruptedStop,
}

const CHANGES: [Change; 11] = [
    Change::Nothing,
    Change::FilesDeleted,
    Change::FilesDeleted,
    Change::FilesTruncated,
    Change::IndexRot,
    Change::IndexRot,
    Change::IndexRolledBack,
    Change::DriveRolledBack,
    Change::OlderVersion,
    Change::OfflineCheck,
    Change::InterruptedStop,
];

pub(super) fn changes_while_stopped(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    if site.chance(3, 4) {
        rig.index_check_max = 0;
    }
    create(rig, site.pick(&[2, 3, 3, 4, 6]))?;
    for _ in 0..site.between(1, 2) {
        let root = site.pick(&site.drives());
        stop_healthy(rig)?;
        let earlier = read_files(&site, &root);
        write_some(rig)?;
        stop_healthy(rig)?;
        let change = site.pick(&CHANGES);
        site.note(format!("{change:?} on {}", root.display()));
        apply(rig, change, &root, &earlier)?;
        // A start that is cut has used up the records, and the change would meet a full start.
        let claim = rig.without_cuts(|rig| rig.uninterrupted(async |store| store.claim()))?;
        site.count(if rig.has_resumed { "start resumed" } else { "start in full" });
        if site.chance(1, 2) {
            rig.test_claim(claim)?;
        }
        write_some(rig)?;
        stop_healthy(rig)?;
        compare_index_copies(&site)?;
    }
    rig.finish()
}

/// A case that [`changes_while_stopped`] meets too rarely for a test to rely on its seeds.
pub(super) fn drive_index_rots(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    rig.index_check_max = 0;
    create(rig, site.pick(&[2, 3]))?;
    write_some(rig)?;
    stop_healthy(rig)?;
    let path = site.pick(&site.drives()).join("idx/shards.redb");
    rot_pages(&site, &path, &site.disk().bytes_of(&path).unwrap_or_default());
    let claim = rig.without_cuts(|rig| rig.uninterrupted(async |store| store.claim()))?;
    rig.test_claim(claim)?;
    rig.finish()
}

pub(super) fn write_some(rig: &mut Rig) -> Checked {
    let count = rig.site.between(1, 20);
    rig.step(async |store| store.mixed_writes(count).await)
}

pub(super) fn stop_healthy(rig: &mut Rig) -> Checked {
    rig.uninterrupted(async |store| {
        let is_healthy = async || {
            let safety = store.status()?.safety;
            Ok(safety.is_safe && !safety.is_unchecked)
        };
        store.eventually("the store does not become healthy and checked", is_healthy).await
    })?;
    rig.close();
    Ok(())
}

pub(super) fn apply(rig: &mut Rig, change: Change, root: &Path, earlier: &Files) -> Checked {
    let site = Rc::clone(&rig.site);
    let some_files = |directories: &[&str]| {
        let files = site.disk().files_below(&root.join(site.pick(directories)));
        site.sample(files, site.pick(&[1, 1, 3]))
    };
    match change {
        Change::Nothing => {
            // A stop that interrupts compaction can leave a copy of a deleted shard, which the next
            // start finds and takes for a change. So garbage is collected first.
            rig.uninterrupted(async |store| {
                store.sleep(Duration::from_secs(5)).await;
                Ok(())
            })?;
            stop_healthy(rig)?;
            let is_recorded = stop_records(&site).len() == site.drives().len();
            rig.without_cuts(|rig| rig.uninterrupted(async |_| Ok(())))?;
            if is_recorded && !rig.has_resumed {
                return wrong(
                    "nothing has changed since a clean stop, but the start is a full one",
                );
            }
        }
        Change::FilesDeleted => {
            for (path, _) in some_files(&["seg", "seg", "idx", "dump"]) {
                edit(&site, &path, |fs| fs.remove_file(&path));
            }
        }
        Change::FilesTruncated => {
            // Not snapshots: a corrupt one stays until the next scrub, after any kind of start.
            for (path, len) in some_files(&["seg", "seg", "idx"]) {
                let len = site.between(0, len / 2);
                edit(&site, &path, |fs| fs.open(&path, OpenMode::ReadWrite)?.set_len(len));
            }
        }
        Change::IndexRot => rot_indexes(&site, root),
        Change::IndexRolledBack => {
            let indexes = earlier.iter().filter(|(path, _)| is_index(path));
            for (path, bytes) in site.sample(indexes.collect(), 2) {
                write_file(&site, path, bytes);
            }
        }
        Change::DriveRolledBack => {
            for (path, _) in site.disk().files_below(root) {
                edit(&site, &path, |fs| fs.remove_file(&path));
            }
            for (path, bytes) in earlier {
                write_file(&site, path, bytes);
            }
        }
        Change::OlderVersion => {
            let records = stop_records(&site);
            for path in records.keys() {
                edit(&site, path, |fs| fs.remove_file(path));
            }
            write_some(rig)?;
            rig.stop();
            for (path, bytes) in &records {
                write_file(&site, path, bytes);
            }
        }
        Change::OfflineCheck => rig.check_offline()?,
        Change::InterruptedStop => {
            write_some(rig)?;
            rig.close_with_power_cut();
        }
    }
    Ok(())
}

/// Flips bits behind the headers, mostly at the beginning of a page, which is sure to be in use.
fn rot_indexes(site: &Site, root: &Path) {
    let files = read_files(site, &root.join("idx")).into_iter().filter(|(path, _)| is_index(path));
    for (path, bytes) in site.sample(files.collect(), 3) {
        rot_pages(site, &path, &bytes);
    }
}

fn rot_pages(site: &Site, path: &Path, bytes: &[u8]) {
    let written = (PAGE..bytes.len()).step_by(PAGE).filter(|at| bytes[*at] != 0);
    for page in site.sample(written.collect(), site.pick(&[1, 1, 4])) {
        let within = site.between(0, site.pick(&[20, 20, PAGE as u64 - 1]));
        site.disk().flip(path, page as u64 + within, 1);
    }
}

/// Copies with the same header would be adopted together, so they must have the same bytes.
pub(super) fn compare_index_copies(site: &Site) -> Checked {
    let files = index_directories(site);
    let mut first_copies = BTreeMap::new();
    for (path, bytes) in &files {
        if !is_index(path) || path.ends_with("shards.redb") {
            continue;
        }
        let Some(header) = bytes.get(..PAGE) else { continue };
        let first = *first_copies.entry((path.file_name(), header)).or_insert(path);
        if files[first] != *bytes {
            return wrong(format!("{} differs from {}", path.display(), first.display()));
        }
    }
    Ok(())
}

pub(super) fn is_index(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "redb")
}

fn stop_records(site: &Site) -> Files {
    index_directories(site).into_iter().filter(|(path, _)| path.ends_with("clean.stop")).collect()
}

fn index_directories(site: &Site) -> Files {
    site.drives().iter().flat_map(|root| read_files(site, &root.join("idx"))).collect()
}

pub(super) fn read_files(site: &Site, directory: &Path) -> Files {
    let files = site.disk().files_below(directory).into_iter();
    files.filter_map(|(path, _)| site.disk().bytes_of(&path).map(|bytes| (path, bytes))).collect()
}

pub(super) fn write_file(site: &Site, path: &Path, bytes: &[u8]) {
    edit(site, path, |fs| {
        if fs.exists(path)? {
            fs.remove_file(path)?;
        }
        fs.open(path, OpenMode::CreateNew)?.write_all_at(&mut [IoSlice::new(bytes)], 0)
    });
}

/// Changes a file durably, as another program would.
pub(super) fn edit(
    site: &Site,
    path: &Path,
    change: impl FnOnce(&dyn FileSystem) -> io::Result<()>,
) {
    let fs = site.ports().file_system;
    let edited = site.world.run(async {
        change(&*fs)?;
        if fs.exists(path)? {
            fs.open(path, OpenMode::ReadWrite)?.sync_data()?;
        }
        fs.sync_dir(path.parent().expect("a file of a drive"))
    });
    assert!(matches!(edited, Ok(Ok(()))), "{} cannot be changed", path.display());
}

//! Crashes of a store with long indexes, and what may happen to its files before the next start.
//!
//! Such a start neither copies the indexes nor counts all extents. The full count that follows it must
//! confirm its status, and the copies of each index must end up identical.

use std::rc::Rc;
use std::time::Duration;

use coffer_storage_engine::index::{self, IndexOptions};

use super::clean_stop::{
    Change, apply, compare_index_copies, edit, is_index, read_files, stop_healthy, write_file,
    write_some,
};
use super::drives::create;
use super::process::Process;
use super::rig::Rig;
use super::{Checked, wrong};

const CHANGES: [Change; 5] = [
    Change::FilesDeleted,
    Change::FilesTruncated,
    Change::IndexRot,
    Change::IndexRolledBack,
    Change::DriveRolledBack,
];

pub(super) fn changes_after_crash(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    rig.index_check_max = 0;
    create(rig, site.pick(&[2, 3, 3, 4, 6]))?;
    if site.chance(1, 3) {
        start_with_older_copies(rig)?;
    }
    // The next start writes new marks, which cover all objects so far.
    rig.stop();
    for _ in 0..site.between(1, 2) {
        let root = site.pick(&site.drives());
        write_some(rig)?;
        rig.uninterrupted(async |store| {
            store.until_safe().await?;
            store.sleep(site.limits.look_every).await;
            Ok(())
        })?;
        let earlier = read_files(&site, &root);
        write_some(rig)?;
        if site.chance(1, 2) {
            rig.kill();
        } else {
            rig.cut_power();
        }
        match site.between(0, 5) {
            0 => {}
            // The drive index may not know of a new segment yet, and only a mark covers an old one.
            age @ 1..=3 => {
                let mut segments = read_files(&site, &root.join("seg"));
                segments.retain(|path, bytes| (earlier.get(path) != Some(bytes)) == (age == 1));
                for path in
                    site.sample(segments.into_keys().collect(), if age == 1 { 1 } else { 4 })
                {
                    site.note(format!("{} deleted", path.display()));
                    edit(&site, &path, |fs| fs.remove_file(&path));
                }
            }
            _ => {
                let change = site.pick(&CHANGES);
                site.note(format!("{change:?} on {}", root.display()));
                apply(rig, change, &root, &earlier)?;
            }
        }
        let claim = rig.without_cuts(|rig| rig.uninterrupted(async |store| store.claim()))?;
        site.count(if rig.has_used_marks { "start from marks" } else { "start in full" });
        if claim.is_some() && site.chance(1, 3) {
            rig.test_claim(claim)?;
        } else if rig.has_used_marks {
            rig.uninterrupted(confirm_count)?;
        }
        write_some(rig)?;
        stop_healthy(rig)?;
        compare_index_copies(&site)?;
    }
    rig.finish()
}

/// Each copy must be a valid index by itself at any moment, so an older one must not get the writes of the
/// others.
fn start_with_older_copies(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let root = site.pick(&site.drives());
    stop_healthy(rig)?;
    let mut older = read_files(&site, &root.join("idx"));
    older.retain(|path, _| is_index(path) && !path.ends_with("shards.redb"));
    write_some(rig)?;
    stop_healthy(rig)?;
    for (path, bytes) in &older {
        write_file(&site, path, bytes);
    }
    rig.without_cuts(|rig| rig.uninterrupted(async |_| Ok(())))?;
    rig.kill();
    for (path, _) in
        site.disk().files_below(&root).iter().filter(|(path, _)| older.contains_key(path))
    {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let options = IndexOptions {
            name,
            tables: &[],
            cache_bytes: 1 << 20,
            runs: index::RunOptions::default(),
        };
        let fs = site.ports().file_system;
        if let Ok(Err(error)) = site.world.run(async { index::check(&fs, path, &options) }) {
            return wrong(format!("{} after a start: {error}", path.display()));
        }
    }
    Ok(())
}

/// Only a full count adds up bytes. The status is read often, because repairs follow at once.
async fn confirm_count(store: &Process) -> Checked {
    for _ in 0..10_000 {
        let status = store.status()?;
        let count = status.safety.redundancy.unwrap_or_default();
        // A drive whose index turns out to be corrupt leaves for a moment.
        let all_serve = status.drives.iter().all(|drive| drive.why.is_none());
        if !count.is_full() && all_serve {
            return wrong(format!(
                "the start reported full redundancy, but a count finds {count:?}"
            ));
        }
        if count.full.bytes > 0 || !all_serve {
            break;
        }
        store.sleep(Duration::from_micros(200)).await;
    }
    Ok(())
}

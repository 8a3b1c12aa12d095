//! Scenarios in which drives fill up.
//!
//! Unless a scenario removes a drive, every status and every start is checked for reports of failure or
//! damage. Deletes must work on a full store, and once it holds little data it must accept writes
//! for as long as they come, and return most of its space to the file system.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use coffer_storage_engine::ports::Overwrite;
use futures::future::try_join_all;

use super::ledger::Blob;
use super::process::{Outcome, Process};
use super::rig::Rig;
use super::site::Site;
use super::{Checked, wrong};
use crate::disk::VolumeOptions;

/// How long a client retries a delete. Log space is reclaimed by a job that runs once a second.
const DELETE_TIME: Duration = Duration::from_secs(10);
/// After this many rejected writes in a row, with pauses between them, a store counts as full.
const REJECTIONS: u32 = 3;
/// About how many segments a drive needs for the log, for open writers and as its reserve.
const FIXED_SEGMENTS: u64 = 14;
/// How many more it needs where overwriting takes space: the reserve is two segments larger, and the
/// four free segments do not count towards it.
const COPY_ON_WRITE_SEGMENTS: u64 = 6;
/// How many more segments a drive may have after a fill than before it, even if all that was written
/// is deleted: those of two upload lanes and of compaction, which stay open, and one more free one.
const OPENED_SEGMENTS: u64 = 4;
/// Each upload lane may also hold its next segment.
const NEXT_SEGMENTS: u64 = 2;
/// Outdated dumps and dead log of up to this many segments per drive do not cause new dumps.
const STALE_SEGMENTS: u64 = 2;

pub(super) fn full(rig: &mut Rig) -> Checked {
    create(rig, rig.site.pick(&[1, 1, 1, 2, 3, 4]), Site::plain(rig.site.capacity))?;
    fill_and_empty(rig, 0)
}

pub(super) fn copy_on_write(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let overwrite = site.pick(&[Overwrite::CopyOnWrite, Overwrite::UnlessShared]);
    let fails_at_flush = site.chance(1, 3);
    site.note(format!("{overwrite:?}, fails at flush: {fails_at_flush}"));
    let options = VolumeOptions { capacity: site.capacity, overwrite, fails_at_flush };
    create(rig, site.pick(&[1, 1, 1, 2, 3]), options)?;
    if overwrite == Overwrite::UnlessShared || site.chance(1, 2) {
        fill_beside_snapshot(rig)?;
    }
    fill_and_empty(rig, COPY_ON_WRITE_SEGMENTS)
}

/// Writers that are faster than compaction must be slowed down, and never rejected.
pub(super) fn overwrites(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let capacity = 96 * site.limits.segment_len;
    let drives = site.pick(&[1, 1, 1, 2, 3]);
    let (drives, overwrite, new_blob): (_, _, fn(&Site) -> Blob) = match rig.report().seed % 13 {
        0..4 => (drives, Overwrite::UnlessShared, Site::large_blob),
        // Their space comes back through packs.
        4 => (3, Overwrite::InPlace, |site| site.blob(site.limits.small_max as u64)),
        _ => (drives, Overwrite::InPlace, Site::large_blob),
    };
    create(rig, drives, VolumeOptions { overwrite, ..Site::plain(capacity) })?;
    rig.step(async |store| store.fill("large/", u64::MAX, new_blob).await)?;
    // Compaction fills these short segments less densely than uploads do, so it can keep up only
    // with this much. Random sizes alone could by chance add up to more.
    let bytes_max = site.ledger.borrow().bytes() / 100 * 65;
    rig.uninterrupted(async |store| store.delete_most("large/", 60).await)?;
    rig.uninterrupted(async |store| {
        store.sleep(Duration::from_secs(20)).await;
        let (keys, written) = (site.ledger.borrow().present("large/"), Cell::new(0));
        let client = async |own: &[String]| -> Checked {
            while written.get() < capacity {
                let (mut blob, key) = (new_blob(&site), site.pick(own));
                if site.ledger.borrow().bytes() > bytes_max {
                    blob.size = blob.size.min(site.ledger.borrow().size(&key));
                }
                written.set(written.get() + blob.size);
                let outcome = store.put(&key, blob).await?;
                if outcome != Outcome::Acknowledged {
                    return wrong(format!("an overwrite gets {outcome:?}: {}", store.describe()));
                }
            }
            Ok(())
        };
        try_join_all(keys.chunks(keys.len().div_ceil(8)).map(client)).await
    })?;
    rig.finish()
}

pub(super) fn grow(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    // A second drive for a single one adds redundancy and no capacity, so that is left out.
    let (old, added) = site.pick(&[(1, 2), (2, 1), (2, 2), (3, 1), (3, 2), (3, 3), (4, 1), (4, 2)]);
    create(rig, old, Site::plain(site.capacity))?;
    rig.step(async |store| store.fill_completely().await)?;
    let stored = site.ledger.borrow().bytes();
    for _ in 0..added {
        let root = site.new_drive(Site::plain(site.capacity * site.between(4, 8)));
        rig.step(async |store| store.add_drive(&root).await)?;
        rig.step(async |store| {
            store.sleep(site.delay(22)).await;
            Ok(())
        })?;
    }
    site.count("full store grown");
    // Moving shards makes room for a third more if one drive joins three or four, and otherwise for
    // at least half as much again. Half of that is required.
    let more = stored / if old > 2 && added == 1 { 6 } else { 4 };
    rig.step(async |store| store.write_bytes("new/", more).await)?;
    rig.finish()
}

/// Two drives cannot hold the data of three. Their rebuild must stop while uploads still fit.
pub(super) fn rebuild(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let new_drive = || site.new_drive(Site::plain(2 * site.capacity));
    rig.create(vec![new_drive(), new_drive(), new_drive()])?;
    let usable = rig.uninterrupted(async |store| store.status())?.safety.usable;
    rig.uninterrupted(async |store| store.write_bytes("old/", usable / 100 * 55).await)?;
    if rig.uninterrupted(async |store| store.status())?.safety.rebuild_fits != Some(false) {
        return wrong("status does not say that a rebuild would not fit");
    }
    let lost = site.pick(&site.drives());
    site.lose(&lost);
    rig.step(async |store| {
        store.until_out_of_service(&lost).await?;
        store.sleep(Duration::from_secs(30)).await;
        Ok(())
    })?;
    site.count("rebuild without space");
    rig.uninterrupted(async |store| store.write_bytes("new/", usable / 40).await)?;
    let added = new_drive();
    rig.step(async |store| store.add_drive(&added).await)?;
    rig.finish()
}

fn create(rig: &mut Rig, drives: u64, options: VolumeOptions) -> Checked {
    rig.site.drives_are_sound.set(true);
    rig.create((0..drives).map(|_| rig.site.new_drive(options)).collect())
}

/// Fills the store and empties it again, once or twice. Each drive reserves `extra_segments` beyond
/// [`FIXED_SEGMENTS`].
fn fill_and_empty(rig: &mut Rig, extra_segments: u64) -> Checked {
    let site = Rc::clone(&rig.site);
    let unused = site.used();
    // What is left beside the segments that even an empty store has open, free or reserved.
    let usable = site.capacity - FIXED_SEGMENTS * site.limits.segment_len;
    // Metadata takes about seven times its size, in the index, two dumps, the reserve for a third
    // and the log. The larger shares give dumps beyond the fixed reserve, a sixteenth of the drive.
    let for_metadata = usable - extra_segments * site.limits.segment_len;
    let metadata = for_metadata * site.pick(&[0, 2, 8, 11, 12]) / 100;
    site.note(format!("{} KiB of metadata", metadata >> 10));
    rig.step(async |store| store.write_metadata(metadata).await)?;
    let mut peak = 0;
    for _ in 0..site.pick(&[1, 1, 2]) {
        let before = site.used();
        rig.step(async |store| store.fill("large/", u64::MAX, Site::large_blob).await)?;
        if site.chance(1, 2) {
            rig.step(async |store| store.fill("small/", u64::MAX, Site::small_blob).await)?;
        }
        site.count("store filled");
        peak = site.used();
        disturb_full_store(rig)?;
        let kept = site.pick(&[0, 0, 10]);
        for prefix in site.sample(vec!["large/", "small/"], 2) {
            rig.step(async |store| store.delete_most(prefix, kept).await)?;
        }
        let opened = site.drives().len() as u64 * OPENED_SEGMENTS * site.limits.segment_len;
        // The second of the two dumps of the metadata may have been written only after `before`.
        let late_dumps = site.drives().len() as u64 * metadata;
        let most_back = before + late_dumps + (peak.saturating_sub(before) / 2).max(opened);
        if site.chance(1, 2) {
            rig.step(async |store| store.until_used_at_most(most_back).await)?;
        }
        let written = Cell::new(0);
        rig.step(async |store| store.overwrite(&written, site.capacity * 3 / 2).await)?;
    }
    rig.step(async |store| store.verify().await)?;
    rig.step(async |store| store.delete_most("", 0).await)?;
    let kept_segments =
        site.drives().len() as u64 * (OPENED_SEGMENTS + NEXT_SEGMENTS + STALE_SEGMENTS);
    let nearly_all_back =
        unused + (peak.saturating_sub(unused) / 3).max(kept_segments * site.limits.segment_len);
    rig.step(async |store| store.until_used_at_most(nearly_all_back).await)?;
    rig.step(async |store| store.write_bytes("new/", usable / 3).await)?;
    rig.finish()
}

/// Restarts a full store, or lets another program take its last free bytes for a while.
fn disturb_full_store(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    for _ in 0..site.pick(&[0, 0, 1, 3]) {
        rig.stop();
        rig.step(async |store| store.mixed_writes(2).await)?;
    }
    if site.chance(1, 4) {
        let (root, left) = (site.pick(&site.drives()), site.pick(&[0, 0, 8 << 10, 64 << 10]));
        site.note(format!("another program fills {} up to {left} bytes", root.display()));
        site.count("filled by others");
        site.disk().fill_volume(&root, left);
        rig.attempt(async |store| {
            store.mixed_writes(site.between(1, 60)).await?;
            store.sleep(site.delay(23)).await;
            store.status().map(drop)
        })?;
        site.note("it frees its space");
        site.disk().unfill_volume(&root);
    }
    if site.chance(1, 4) {
        rig.step(async |store| store.verify().await)?;
    }
    Ok(())
}

/// Snapshots a store that has free segments, then fills it.
fn fill_beside_snapshot(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let unused = site.used();
    // A snapshot of a full drive may leave no page for a delete, whatever the store does.
    let is_full = site.chance(1, 4);
    let bytes = if is_full { u64::MAX } else { site.capacity * site.between(15, 40) / 100 };
    rig.step(async |store| store.fill("old/", bytes, Site::large_blob).await)?;
    let kept = site.pick(&[10, 50, 100]);
    rig.step(async |store| {
        store.delete_most("old/", kept).await?;
        store.sleep(site.delay(24)).await;
        Ok(())
    })?;
    if site.chance(1, 2) {
        rig.stop();
    }
    site.note("snapshot");
    site.count("snapshot");
    site.drives().iter().for_each(|root| site.disk().take_snapshot(root));
    rig.step(async |store| store.fill("large/", u64::MAX, Site::large_blob).await)?;
    if site.chance(1, 3) {
        rig.stop();
    }
    rig.step(async |store| {
        store.sleep(site.delay(22)).await;
        let keys = site.ledger.borrow().present("");
        for key in site.sample(keys, 10) {
            if is_full {
                store.delete(&key).await.map(drop)
            } else {
                store.must_delete(&key).await
            }?;
        }
        store.verify().await
    })?;
    site.note("the snapshot is deleted");
    site.drives().iter().for_each(|root| site.disk().delete_snapshots(root));
    rig.step(async |store| store.delete_most("", 0).await)?;
    let total = site.capacity * site.drives().len() as u64;
    rig.step(async |store| store.until_used_at_most(unused + (total - unused) / 3).await)
}

impl Process {
    /// A key with this prefix that was never used.
    fn new_key(&self, prefix: &str) -> String {
        format!("{prefix}{}", self.site.between(0, 1 << 40))
    }

    /// Runs the same client one to four times at once.
    async fn concurrently(&self, client: impl AsyncFn(u64) -> Checked) -> Checked {
        try_join_all((0..self.site.between(1, 4)).map(|number| client(number))).await.map(drop)
    }

    /// Writes tiny objects with long headers, until the store has about this much metadata.
    async fn write_metadata(&self, bytes: u64) -> Checked {
        let each = self.site.limits.small_max.min(6_000) as u64 * 3 / 4;
        let present = self.site.ledger.borrow().present("metadata/").len() as u64;
        for _ in present..bytes / each {
            // All in one bucket, so that one dump has to hold them.
            let key = format!("{}0", self.new_key("metadata/"));
            self.must_put(&key, Blob { metadata: each, ..self.site.blob(1) }).await?;
        }
        Ok(())
    }

    /// Writes new objects until the store is full or holds `limit` bytes.
    pub(super) async fn fill(&self, prefix: &str, limit: u64, blob: fn(&Site) -> Blob) -> Checked {
        let stored = Cell::new(self.site.ledger.borrow().bytes());
        self.concurrently(async |_| {
            let mut rejections = 0;
            while rejections < REJECTIONS && stored.get() < limit {
                let blob = blob(&self.site);
                if self.put(&self.new_key(prefix), blob).await? == Outcome::Acknowledged {
                    stored.set(stored.get() + blob.size);
                    rejections = 0;
                } else {
                    rejections += 1;
                    self.sleep(Duration::from_millis(500)).await;
                    self.status()?;
                }
            }
            Ok(())
        })
        .await?;
        self.site.note(format!("{prefix} written, {} KiB used", self.site.used() >> 10));
        Ok(())
    }

    /// Fills the store again and again, until compaction finds no more space either.
    pub(super) async fn fill_completely(&self) -> Checked {
        loop {
            let before = self.site.ledger.borrow().acknowledged;
            self.fill("large/", u64::MAX, Site::large_blob).await?;
            if self.site.ledger.borrow().acknowledged == before {
                return Ok(());
            }
            self.sleep(Duration::from_secs(2)).await;
        }
    }

    /// Requires the store to accept this many bytes of new objects.
    pub(super) async fn write_bytes(&self, prefix: &str, bytes: u64) -> Checked {
        self.site.note(format!("write {} KiB", bytes >> 10));
        let mut written = 0;
        for number in 0.. {
            if written >= bytes {
                break;
            }
            let blob = self.site.large_blob();
            self.must_put(&format!("{prefix}{number}"), blob).await?;
            written += blob.size;
        }
        Ok(())
    }

    /// Overwrites a few objects until `written` reaches `bytes`, so that the log and the segments
    /// have to be recycled many times while the store holds little.
    async fn overwrite(&self, written: &Cell<u64>, bytes: u64) -> Checked {
        self.site.note("overwrite");
        let small_max = self.site.limits.small_max as u64;
        self.concurrently(async |client| {
            while written.get() < bytes {
                let (key, blob) = if self.site.chance(1, 100) {
                    (format!("hot/large/{client}"), self.site.large_blob())
                } else {
                    let key = format!("hot/{client}/{}", self.site.between(0, 7));
                    (key, self.site.blob(small_max))
                };
                self.must_put(&key, blob).await?;
                // A batch of the log occupies whole pages.
                written.set(written.get() + blob.size + 4_096);
            }
            Ok(())
        })
        .await
    }

    async fn must_delete(&self, key: &str) -> Checked {
        let is_done = async || {
            let is_done = self.delete(key).await? == Outcome::Acknowledged;
            if !is_done {
                self.site.count("delete retried");
            }
            Ok(is_done)
        };
        if self.wait(DELETE_TIME, is_done).await? {
            return Ok(());
        }
        wrong(format!("deletes are rejected: {}", self.describe()))
    }

    /// Deletes the objects with a prefix, except for about `kept` percent of them.
    pub(super) async fn delete_most(&self, prefix: &str, kept: u64) -> Checked {
        self.site.note(format!("delete {} % of {prefix:?}", 100 - kept));
        if kept == 0 && self.site.chance(1, 2) {
            if self.wait(DELETE_TIME, async || self.drop_prefix(prefix).await).await? {
                return Ok(());
            }
            return wrong(format!("deletes are rejected: {}", self.describe()));
        }
        let keys = self.site.ledger.borrow().present(prefix);
        let count = keys.len() * usize::try_from(100 - kept).expect("a percentage") / 100;
        for key in self.site.sample(keys, count) {
            self.must_delete(&key).await?;
        }
        Ok(())
    }

    async fn until_used_at_most(&self, bytes: u64) -> Checked {
        let otherwise = format!("space is not returned, over {} KiB stay in use", bytes >> 10);
        self.eventually(&otherwise, async || self.status().map(|_| self.site.used() <= bytes)).await
    }
}

//! Small objects are moved into packs, and out of sparse ones, while clients, backups and faults go on.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use coffer_storage_engine::backup::{Backup, Progress};
use coffer_storage_engine::format::record::RecordKind;
use futures::future::try_join;

use super::backups::{back_up, back_up_after, compare_restored};
use super::process::{BUCKETS, Process, bucket_name};
use super::rig::Rig;
use super::site::Site;
use super::{Checked, done, wrong};
use crate::rot::{PieceKind, pieces};

const KEYS: u64 = 200;
const TARGET: &str = "/target";

pub(super) fn small_objects(rig: &mut Rig) -> Checked {
    let site = Rc::get_mut(&mut rig.site).expect("no process has started");
    site.limits.packing_delay = Duration::from_millis(site.pick(&[1, 600, 3_000]));
    let site = Rc::clone(&rig.site);
    site.drives_are_sound.set(true);
    let drives = site.pick(&[3, 4, 5, 6, 6]);
    if site.chance(1, 4) {
        rig.create((0..drives).map(|_| site.new_drive(Site::plain(site.capacity))).collect())?;
        return free_space_by_deleting(rig);
    }
    rig.create((0..drives).map(|_| site.new_roomy_drive()).collect())?;
    rig.step(async |store| store.change_small(2 * KEYS, 0).await)?;
    for deleted_percent in [10, 80, 10] {
        rig.step(async |store| {
            store.until_packed().await?;
            store.verify().await
        })?;
        rig.step(async |store| store.change_small(KEYS / 2, deleted_percent).await)?;
        if site.chance(1, 3) {
            rig.stop();
        }
    }
    rig.uninterrupted(async |store| {
        store.until_packed().await?;
        store.back_up_under_deletes().await
    })?;
    rig.uninterrupted(async |store| store.until_packed().await)?;
    site.drives_are_sound.set(false);
    rig.uninterrupted(async |store| store.survive_rot(site.chance(1, 2)).await)?;
    rig.finish()
}

/// No pack loses all its members, so only repacking can free space, on drives that are full.
fn free_space_by_deleting(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    rig.step(async |store| {
        store.change_small(KEYS, 0).await?;
        store.until_packed().await?;
        store.fill("small/", u64::MAX, Site::small_blob).await
    })?;
    let stored = site.ledger.borrow().bytes();
    if site.chance(1, 3) {
        site.note("throttle 0");
        rig.step(async |store| done(store.engine.set_pace(0).await))?;
    }
    // After the smaller deletion, most packs are not sparse.
    let (kept, written) = site.pick(&[(40, stored / 8), (78, stored / 40)]);
    rig.uninterrupted(async |store| store.delete_most("small/", kept).await)?;
    rig.step(async |store| store.write_bytes("new/", written).await)?;
    site.count("full store repacked");
    rig.step(async |store| done(store.engine.set_pace(33).await))?;
    rig.finish()
}

impl Process {
    async fn change_small(&self, count: u64, deleted_percent: u64) -> Checked {
        for _ in 0..count {
            let key = format!("small/{}", self.site.between(0, KEYS));
            if self.site.chance(deleted_percent, 100) {
                self.delete(&key).await?;
            } else {
                self.put(&key, self.site.small_blob()).await?;
            }
            if self.site.chance(1, 40) {
                self.sleep(self.site.delay(21)).await;
            }
        }
        Ok(())
    }

    /// Waits until the shards take no more than packs may: a third more than coding needs.
    async fn until_packed(&self) -> Checked {
        let is_packed = async || {
            let status = self.status()?;
            let (width, parity) = (status.drives.len() as u64, u64::from(status.safety.parity));
            // Each group may have a quarter of a pack left.
            let unpacked = 2 * (parity + 1) * width * self.site.limits.fragment_max as u64 / 4;
            let coded = self.site.ledger.borrow().bytes() * width / (width - parity);
            let extents = done(self.engine.inspect_extents())?;
            let has_packs = extents.iter().any(|extent| extent.needed > 1);
            Ok(has_packs && status.live_bytes <= coded * 4 / 3 + unpacked)
        };
        self.eventually("small objects are not packed", is_packed).await?;
        self.site.count("packed");
        match done(self.engine.inspect_invariants())?.first() {
            Some(problem) => wrong(problem),
            None => Ok(()),
        }
    }

    /// A backup must have what was deleted, and repacked, after it began.
    async fn back_up_under_deletes(&self) -> Checked {
        let churn = async {
            self.change_small(KEYS, 70).await?;
            self.sleep(Duration::from_secs(8)).await;
            Ok(())
        };
        back_up_after(self, TARGET, churn).await?;
        self.change_small(KEYS, 0).await?;
        let backup = back_up(self, TARGET);
        let (backup, ()) = try_join(backup, self.verify()).await?;
        compare_restored(self, &backup).await
    }

    /// Damages every pack on as many drives as the parity, or on one more. Then a backup has to repair
    /// the objects that are listed as unreadable.
    async fn survive_rot(&self, exceeds_parity: bool) -> Checked {
        let backup = back_up(self, TARGET).await?;
        let rotting = usize::from(self.status()?.safety.parity) + usize::from(exceeds_parity);
        for root in self.site.sample(self.site.drives(), rotting) {
            let payloads = PieceKind::RecordPayload(RecordKind::Fragment);
            for piece in pieces(self.site.disk(), &root).remove(&payloads).into_iter().flatten() {
                self.site.draw(|rng| piece.rot(self.site.disk(), rng));
            }
        }
        if exceeds_parity {
            self.site.count("packs lost");
            self.restore_unreadable(&backup).await?;
        }
        self.verify().await?;
        self.scrub().await
    }

    pub(super) async fn restore_unreadable(&self, backup: &Backup) -> Checked {
        self.scrub().await?;
        let mut listed = BTreeSet::new();
        let is_listed = async || {
            let page = self.engine.list_unreadable(Vec::new()).await.unwrap_or_default();
            listed.extend(page.versions.into_iter().map(|version| version.name.key));
            Ok(!listed.is_empty())
        };
        self.eventually("lost objects are not listed", is_listed).await?;
        let is_repaired = async || {
            for name in BUCKETS {
                let (bucket, progress) =
                    (done(self.engine.bucket(&bucket_name(name)))?, Progress::default());
                let replaced =
                    done(self.engine.replace_unreadable(backup, &bucket, "", &progress).await)?;
                if replaced.not_saved + replaced.not_written > 0 {
                    return wrong(format!("a backup does not repair packs: {replaced:?}"));
                }
            }
            Ok(self.is_safe(&self.status()?))
        };
        self.eventually("lost packs stay", is_repaired).await
    }
}

//! Scenarios in which a second problem meets a change of drives.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use coffer_storage_engine::engine::DriveState;
use coffer_storage_engine::format::record::RecordKind;
use futures::future::try_join;

use super::process::Process;
use super::rig::Rig;
use super::site::Site;
use super::{Checked, wrong};
use crate::rot::{PieceKind, pieces};

/// Creates a healthy store with some objects. Returns its parity.
pub(super) fn create(rig: &mut Rig, drives: u64) -> Checked<usize> {
    rig.create((0..drives).map(|_| rig.site.new_roomy_drive()).collect())?;
    let count = rig.site.between(5, 60);
    rig.step(async |store| store.mixed_writes(count).await)?;
    rig.uninterrupted(async |store| {
        store.until_safe().await?;
        Ok(store.status()?.safety.parity.into())
    })
}

/// A drain must not lose what was readable before it. Rot is limited to as many drives as the
/// parity, so everything is readable; nothing reads it before the drains, which would heal it.
pub(super) fn rot_then_drain(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let drives = site.pick(&[2, 2, 2, 3, 3, 4, 4, 5, 6]);
    let parity = create(rig, drives)?;
    let rotting = usize::try_from(site.between(1, parity as u64)).expect("a few drives");
    for root in site.sample(site.drives(), rotting) {
        rot_objects(&site, &root);
    }
    for _ in 0..site.between(1, (drives - 1).min(3)) {
        let root = site.pick(&site.drives());
        let writes = site.pick(&[0, 0, 10]);
        rig.step(async |store| try_join(store.drain(&root), store.mixed_writes(writes)).await)?;
        site.count("drained after rot");
        site.named.borrow_mut().retain(|named| *named != root);
        site.lose(&root);
        if site.chance(1, 3) {
            rig.stop();
        }
    }
    rig.step(async |store| store.verify().await)?;
    // Rot that no read has met still counts against the parity, so a scrub comes before the claim.
    rig.uninterrupted(async |store| store.scrub().await)?;
    rig.finish()
}

/// Flips bits in the bytes of some objects on a drive.
fn rot_objects(site: &Site, root: &Path) {
    let mut all = pieces(site.disk(), root);
    let kinds = [RecordKind::Shard, RecordKind::Fragment].map(PieceKind::RecordPayload);
    let payloads: Vec<_> = kinds.iter().filter_map(|kind| all.remove(kind)).flatten().collect();
    let victims = site.sample(payloads, site.pick(&[1, 5, 30]));
    site.note(format!("{} records rot on {}", victims.len(), root.display()));
    for piece in victims {
        site.draw(|rng| piece.rot(site.disk(), rng));
    }
}

/// The survivors must start with the advised flags, and have what they had.
pub(super) fn failure_during_catch_up(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let drives = site.pick(&[2, 2, 2, 2, 3, 3, 4, 5]);
    let parity = create(rig, drives)?;
    site.ledger.borrow_mut().mark();
    let mut others = site.sample(site.drives(), parity + 1);
    let late = others.remove(0);
    site.fail(&late);
    rig.step(async |store| {
        store.until_out_of_service(&late).await?;
        store.mixed_writes(site.between(1, 60)).await
    })?;
    if site.chance(1, 4) {
        rig.stop();
    }
    site.bring_back(&late);
    rig.step(async |store| store.until_back(&late).await)?;
    let writes = site.pick(&[0, 1, 10]);
    rig.attempt(async |store| {
        store.mixed_writes(writes).await?;
        store.sleep(site.delay(20)).await;
        Ok(())
    })?;
    let members = rig.uninterrupted(async |store| {
        let status = store.status()?;
        // A drive that was away for too long has left, and then the store is merely healing.
        let is_behind = store.state_of(&late)? != Some(DriveState::InService);
        site.count(if store.is_safe(&status) {
            "failed after catch-up"
        } else {
            "failed in catch-up"
        });
        site.note(format!("behind: {is_behind}, safe: {}", store.is_safe(&status)));
        // With more than two drives, what the late one has missed is on `parity + 1` others.
        if drives == 2 && !store.is_safe(&status) {
            site.ledger.borrow_mut().lose_since_mark(is_behind);
        }
        Ok(status.drives.len())
    })?;
    rig.may_accept_loss = drives == 2;
    others.truncate(if members as u64 == drives && site.chance(1, 2) { parity } else { 1 });
    for root in &others {
        site.lose(root);
    }
    if site.chance(2, 3) {
        rig.attempt(async |store| {
            store.sleep(site.delay(23)).await;
            store.check_unavailable_is_not_damaged()
        })?;
    }
    rig.stop();
    rig.step(async |store| store.verify().await)?;
    replace(rig, &others)
}

/// Replaces lost drives, and deletes what was lost with them. The store must become healthy.
fn replace(rig: &mut Rig, lost: &[PathBuf]) -> Checked {
    let site = Rc::clone(&rig.site);
    site.named.borrow_mut().retain(|root| !lost.contains(root));
    rig.restart_if_advised()?;
    for _ in lost {
        let root = site.new_roomy_drive();
        rig.step(async |store| store.add_drive(&root).await)?;
    }
    rig.step(async |store| {
        let mut keys = site.ledger.borrow().keys.clone();
        keys.retain(|_, entry| entry.may_be_unreadable);
        for key in keys.keys() {
            store.must_put(key, site.any_blob()).await?;
        }
        store.must_put("new/1", site.large_blob()).await
    })?;
    if rig.may_accept_loss {
        // A store that has accepted a loss reports that until its next start.
        rig.stop();
    }
    rig.finish()
}

/// A minority of drives fails, and too few are left to write with the parity that was asked for.
/// Adding drives must end the outage.
pub(super) fn outage(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    let (drives, parity, failing) = site.pick(&[(3, 2, 1), (3, 2, 1), (4, 3, 1), (5, 3, 2)]);
    rig.parity = parity;
    create(rig, drives)?;
    let healthy = rig.uninterrupted(async |store| store.status())?.safety.write_tolerance;
    let (lost, starts) = (site.sample(site.drives(), failing), rig.starts());
    for root in &lost {
        site.lose(root);
    }
    rig.step(async |store| {
        store.mixed_writes(site.between(0, 5)).await?;
        for root in &lost {
            store.until_out_of_service(root).await?;
        }
        store.verify().await
    })?;
    if site.chance(1, 3) {
        rig.stop();
    }
    site.count("outage");
    let new: Vec<_> = lost.iter().map(|_| site.new_roomy_drive()).collect();
    let add = async |store: &Process| {
        if !store.status()?.safety.accepts_drives {
            return Ok(false);
        }
        for root in &new {
            store.add_drive(root).await?;
        }
        Ok(true)
    };
    if !rig.step(add)? {
        // Only a store that was started with too few drives may ask for another start.
        if rig.starts() == starts {
            return wrong("a running store with too few drives accepts no new one");
        }
        site.note("start with empty drives");
        site.named.borrow_mut().retain(|root| !new.contains(root));
        site.named.borrow_mut().extend(new.iter().cloned());
        rig.stop();
    }
    let tolerance = rig.uninterrupted(async |store| store.status())?.safety.write_tolerance;
    if tolerance > healthy {
        return wrong(format!("the write tolerance is {tolerance}, and {healthy} when healthy"));
    }
    rig.step(async |store| store.must_put("new/1", site.any_blob()).await)?;
    rig.finish()
}

impl Process {
    /// Objects whose only copies are on drives that are away must not be reported as damaged.
    fn check_unavailable_is_not_damaged(&self) -> Checked {
        let status = self.status()?;
        if !status.safety.lacks_changes || status.damage.is_empty() {
            return Ok(());
        }
        self.site.count("objects unavailable");
        match status.damage.iter().find(|line| line.ends_with("damaged")) {
            Some(line) => wrong(format!("its drive is only away, but the status says: {line}")),
            None => Ok(()),
        }
    }

    /// Drains a drive, and waits until it has left.
    async fn drain(&self, root: &Path) -> Checked {
        self.site.note(format!("drain {}", root.display()));
        let mut rejection = None;
        // A drain is rejected while an earlier change of drives is being completed.
        let is_accepted = async || {
            if !self.is_member(root)? {
                return Ok(true);
            }
            rejection = self.engine.drain_drive(root).await.err();
            Ok(rejection.is_none())
        };
        if !self.wait(super::process::RECOVERY_TIME, is_accepted).await? {
            return wrong(format!("the drain is rejected: {rejection:?}: {}", self.describe()));
        }
        self.eventually("the drain does not end", async || Ok(!self.is_member(root)?)).await
    }

    /// Waits until a drive that has returned is in use again, or has left the store.
    pub(super) async fn until_back(&self, root: &Path) -> Checked {
        if self.site.chance(1, 2) {
            // It is rejected if the store has found the drive first.
            drop(self.engine.add_drive(root).await);
        }
        let is_back = async || Ok(!matches!(self.state_of(root)?, Some(DriveState::Failed(_))));
        self.eventually("a drive that has returned is not used", is_back).await
    }

    pub(super) async fn scrub(&self) -> Checked {
        self.site.note("scrub");
        self.engine.start_scrubbing(None);
        self.engine.begin_scrub().map(drop).or_else(|error| wrong(format!("no scrub: {error}")))?;
        let has_ended = async || Ok(self.status()?.scrub.running.is_none());
        self.eventually("the scrub does not end", has_ended).await
    }
}

//! Versions move to a tier and back while it fails in every way, and while backups and a second copy of
//! the store depend on it. In the end it must hold exactly the pieces that versions use.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::backup::{Backup, BackupOptions};
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::ports::{Runtime, TierBody, TierCall, TierFile, TierStore};
use coffer_storage_engine::tier::{
    NewTier, RestoreObject, TierChange, TierError, TierLocation, TierProblem, TierStatus,
};
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use futures::{StreamExt, stream};

use super::backups::{back_up_with, open_restored};
use super::process::{Process, bucket_of, object_key};
use super::rig::Rig;
use super::{Checked, done, wrong};

const CLASS: u8 = 5;
const KEYS: u64 = 12;
/// Long enough for several heartbeats, after which everything that may be removed is.
const QUIET: Duration = Duration::from_secs(90);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Fault {
    #[default]
    None,
    Down,
    Full,
    /// It stores a file, and reports an error.
    LosesResponses,
    Truncates,
    StoresOtherBytes,
    ReturnsOtherBytes,
}

#[derive(Default)]
struct State {
    files: BTreeMap<String, Bytes>,
    fault: Fault,
    verifies_checksums: bool,
}

/// The server of the tier, which outlives the store's processes.
#[derive(Clone, Default)]
pub(super) struct Remote(Arc<Mutex<State>>);

struct Connection {
    remote: Remote,
    runtime: Arc<dyn Runtime>,
}

impl Remote {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("a panic ends the run")
    }

    pub(super) fn connect(&self, runtime: Arc<dyn Runtime>) -> Arc<dyn TierStore> {
        Arc::new(Connection { remote: self.clone(), runtime })
    }

    fn pieces(&self) -> Vec<String> {
        self.state().files.keys().filter(|name| name.contains("/data/")).cloned().collect()
    }
}

fn flipped(bytes: &[u8]) -> Bytes {
    let mut bytes = bytes.to_vec();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    bytes.into()
}

impl Connection {
    fn call<'a, T: Send>(
        &'a self,
        work: impl FnOnce(&mut State) -> Result<T, TierProblem> + Send + 'a,
    ) -> TierCall<'a, T> {
        Box::pin(async move {
            self.runtime.sleep(Duration::from_millis(3)).await;
            let result = match &mut *self.remote.state() {
                State { fault: Fault::Down, .. } => Err(TierProblem::Unavailable("down".into())),
                state => work(state),
            };
            self.runtime.sleep(Duration::from_millis(2)).await;
            result
        })
    }
}

impl TierStore for Connection {
    fn put<'a>(&'a self, _: &'a TierLocation, name: &'a str, body: Vec<Bytes>) -> TierCall<'a, ()> {
        self.call(move |state| {
            let body = Bytes::from(body.concat());
            let stored = match state.fault {
                Fault::Full => return Err(TierProblem::Unavailable("full".into())),
                Fault::Truncates | Fault::StoresOtherBytes if state.verifies_checksums => {
                    return Err(TierProblem::Unavailable("wrong checksum".into()));
                }
                Fault::Truncates => body.slice(..body.len() - 1),
                Fault::StoresOtherBytes => flipped(&body),
                _ => body,
            };
            state.files.insert(name.to_owned(), stored);
            match state.fault {
                Fault::LosesResponses => Err(TierProblem::Unavailable("timeout".into())),
                _ => Ok(()),
            }
        })
    }

    fn verifies_checksums<'a>(&'a self, _: &'a TierLocation, _: &'a str) -> BoxFuture<'a, bool> {
        Box::pin(std::future::ready(self.remote.state().verifies_checksums))
    }

    fn get<'a>(
        &'a self,
        _: &'a TierLocation,
        name: &'a str,
        range: Range<u64>,
    ) -> TierCall<'a, TierBody> {
        self.call(move |state| {
            let file = state.files.get(name).ok_or(TierProblem::Missing)?;
            let within =
                |offset| usize::try_from(offset).map_or(file.len(), |it| it.min(file.len()));
            let mut bytes = file.slice(within(range.start)..within(range.end));
            if state.fault == Fault::ReturnsOtherBytes && !bytes.is_empty() {
                bytes = flipped(&bytes);
            }
            // Of a length that divides no block.
            let chunks: Vec<_> = bytes.chunks(3_001).map(|it| Ok(bytes.slice_ref(it))).collect();
            Ok(stream::iter(chunks).boxed())
        })
    }

    fn list<'a>(
        &'a self,
        _: &'a TierLocation,
        prefix: &'a str,
        after: &'a str,
    ) -> TierCall<'a, Vec<TierFile>> {
        self.call(move |state| {
            let files = state.files.range::<str, _>((Bound::Excluded(after), Bound::Unbounded));
            let files = files.filter(|(name, _)| name.starts_with(prefix)).take(12);
            Ok(files
                .map(|(name, it)| TierFile { name: name.clone(), len: it.len() as u64 })
                .collect())
        })
    }

    fn remove<'a>(&'a self, _: &'a TierLocation, name: &'a str) -> TierCall<'a, ()> {
        self.call(move |state| {
            state.files.remove(name);
            Ok(())
        })
    }
}

pub(super) fn moves_and_faults(rig: &mut Rig) -> Checked {
    let (site, remote) = (Rc::clone(&rig.site), Remote::default());
    site.tier.replace(Some(remote.clone()));
    site.class.set(CLASS);
    site.drives_are_sound.set(true);
    let drives = site.pick(&[1, 1, 3, 4]);
    remote.state().verifies_checksums = drives == 3;
    rig.create((0..drives).map(|_| site.new_roomy_drive()).collect())?;
    rig.step(async |store| store.change_cold(KEYS).await)?;
    rig.step(async |store| store.create_tier().await)?;
    rig.step(async |store| store.change_tier(|it| it.confirm = true).await)?;
    for _ in 0..site.between(2, 5) {
        let fault = site.pick(&[
            Fault::None,
            Fault::Down,
            Fault::Full,
            Fault::LosesResponses,
            Fault::Truncates,
            Fault::StoresOtherBytes,
            Fault::ReturnsOtherBytes,
        ]);
        site.note(format!("tier: {fault:?}"));
        remote.state().fault = fault;
        rig.step(async |store| store.work_under_fault().await)?;
        remote.state().fault = Fault::None;
        if site.chance(1, 3) {
            rig.stop();
        }
        rig.step(async |store| store.verify().await)?;
    }
    rig.step(async |store| store.until_moved().await)?;
    match site.between(0, 3) {
        0 => rig.uninterrupted(async |store| store.restore_after_deletes().await)?,
        1 => rig.uninterrupted(async |store| store.survive_second_copy().await)?,
        2 => rig.uninterrupted(async |store| store.repair_lost_piece(&remote).await)?,
        _ => rig.step(async |store| store.read_restored(&remote).await)?,
    }
    remote.state().fault = Fault::None;
    rig.step(async |store| store.until_no_leak(&remote).await)?;
    if site.chance(1, 2) {
        rig.step(async |store| store.drain_tier(&remote).await)?;
    }
    site.class.set(0);
    rig.finish()
}

impl Process {
    fn tier(&self) -> Checked<TierStatus> {
        done(self.engine.tiers())?.pop().map_or_else(|| wrong("the tier is gone"), Ok)
    }

    async fn change_tier(&self, edit: impl FnOnce(&mut TierChange)) -> Checked {
        let mut change = TierChange::default();
        edit(&mut change);
        done(self.engine.change_tier(CLASS, change).await)
    }

    async fn change_cold(&self, count: u64) -> Checked {
        let site = &self.site;
        for _ in 0..count {
            let key = format!("cold/{}", site.between(0, KEYS));
            match site.between(0, 11) {
                0 | 1 => self.delete(&key).await?,
                // Up to three pieces.
                2 => self.put(&key, site.blob(site.between(1, 600 << 10))).await?,
                _ => self.put(&key, site.any_blob()).await?,
            };
        }
        Ok(())
    }

    /// What was labelled earlier must not move by itself.
    async fn create_tier(&self) -> Checked {
        let (target, bucket, prefix) = ("target".into(), "bucket".into(), String::new());
        let location = TierLocation { target, bucket, prefix, remote_class: None };
        let name = "COLD".to_owned();
        let new = NewTier { class: CLASS, name, location, alias: None, keep_deleted_days: 0 };
        match self.engine.create_tier(new).await {
            Err(TierError::Exists) => {}
            created => done(created)?,
        }
        self.sleep(Duration::from_secs(2)).await;
        let counts = self.tier()?.counts;
        if counts.pieces + counts.queued > 0 { wrong("labels move unconfirmed") } else { Ok(()) }
    }

    async fn restore(&self, key: &str) -> Checked {
        let (bucket, key) = (bucket_of(key), object_key(key));
        let request = RestoreObject { bucket, key, version: None, expected: None, days: 1 };
        match self.engine.restore_object(request).await {
            Err(ObjectError::NoSuchKey { .. }) => Ok(()),
            result => done(result).map(drop),
        }
    }

    /// A read may fail, but never return other bytes.
    async fn work_under_fault(&self) -> Checked {
        for _ in 0..4 {
            self.change_cold(3).await?;
            self.sleep(self.site.delay(21)).await;
            if self.site.chance(1, 8) {
                self.restore(&format!("cold/{}", self.site.between(0, KEYS))).await?;
            }
        }
        let keys = self.site.ledger.borrow().keys.clone();
        for (key, entry) in keys {
            match self.read(&key).await {
                Err(ObjectError::Tier(_)) => self.site.count("tier read rejected"),
                _ => drop(self.verify_key(&key, &entry).await?),
            }
        }
        Ok(())
    }

    async fn until_moved(&self) -> Checked {
        let is_moved = async || {
            let status = self.tier()?;
            Ok(!status.is_scanning && status.counts.queued + status.counts.restoring == 0)
        };
        self.eventually("versions do not move to their tier", is_moved).await?;
        if self.tier()?.counts.pieces > 0 {
            self.site.count("moved to a tier");
        }
        self.verify().await?;
        done(self.engine.inspect_invariants())?.first().map_or(Ok(()), wrong)
    }

    async fn back_up_tiers(&self, includes_tiers: bool) -> Checked<Backup> {
        let options = BackupOptions { keep: 1, includes_tiers, ..BackupOptions::default() };
        back_up_with(self, "/target", options, async { Ok(()) }).await
    }

    /// A backup must still have what was deleted long before its restore.
    async fn restore_after_deletes(&self) -> Checked {
        if self.site.chance(1, 2) {
            self.back_up_tiers(self.site.chance(1, 2)).await?;
        }
        let backup = self.back_up_tiers(self.site.chance(1, 3)).await?;
        let saved = self.site.ledger.borrow().clone();
        self.drop_prefix("cold/").await?;
        self.sleep(QUIET).await;
        let (restored, current) =
            (open_restored(self, &backup).await?, self.site.ledger.replace(saved));
        restored.verify().await?;
        done(restored.engine.inspect_invariants())?.first().map_or(Ok(()), wrong)?;
        self.site.ledger.replace(current);
        self.site.count("tiered backup restored");
        done(restored.engine.close().await)
    }

    /// A rehearsal deletes everything, and nothing keeps it from removing pieces but the original's marker.
    async fn survive_second_copy(&self) -> Checked {
        let rehearsal = open_restored(self, &self.back_up_tiers(false).await?).await?;
        // A restored store removes nothing from a tier until that is confirmed.
        rehearsal.change_tier(|it| it.confirm = true).await?;
        done(rehearsal.engine.release_backups(Timestamp::from_millis(u64::MAX)).await)?;
        let saved = self.site.ledger.borrow().clone();
        rehearsal.drop_prefix("cold/").await?;
        self.site.ledger.replace(saved);
        self.sleep(QUIET).await;
        self.verify().await?;
        if (self.tier()?.other_copies, rehearsal.tier()?.other_copies) != (1, 1) {
            return wrong("two copies of a store do not see each other");
        }
        self.site.count("second copy seen");
        done(rehearsal.engine.close().await)
    }

    async fn repair_lost_piece(&self, remote: &Remote) -> Checked {
        self.until_no_leak(remote).await?;
        let backup = self.back_up_tiers(true).await?;
        let Some(name) = self.site.sample(remote.pieces(), 1).pop() else { return Ok(()) };
        remote.state().files.remove(&name);
        self.scrub().await?;
        if self.tier()?.counts.damaged != 1 {
            return wrong("the scrub does not find a lost piece");
        }
        self.restore_unreadable(&backup).await?;
        self.site.count("piece repaired");
        self.verify().await
    }

    /// Restored versions do not need their tier.
    async fn read_restored(&self, remote: &Remote) -> Checked {
        remote.state().fault = Fault::None;
        let keys = self.site.ledger.borrow().present("");
        for key in keys {
            self.restore(&key).await?;
        }
        self.until_moved().await?;
        remote.state().fault = Fault::Down;
        self.site.count("restored from a tier");
        self.verify().await
    }

    async fn until_no_leak(&self, remote: &Remote) -> Checked {
        done(self.engine.release_backups(Timestamp::from_millis(u64::MAX)).await)?;
        self.change_tier(|it| it.claim = true).await?;
        let is_exact = async || {
            let counts = self.tier()?.counts;
            Ok(counts.deleted_pieces == 0 && remote.pieces().len() as u64 == counts.pieces)
        };
        self.eventually("the tier keeps files that no version uses", is_exact).await?;
        self.verify().await
    }

    async fn drain_tier(&self, remote: &Remote) -> Checked {
        if done(self.engine.tiers())?.is_empty() {
            return Ok(());
        }
        self.change_tier(|it| it.is_draining = Some(true)).await?;
        self.change_cold(4).await?;
        let is_deleted = async || match self.engine.delete_tier(CLASS, false).await {
            Err(TierError::NotEmpty | TierError::HasDeleted(_)) => Ok(false),
            result => done(result).map(|()| true),
        };
        self.eventually("the tier is not drained", is_deleted).await?;
        self.site.count("tier drained");
        if remote.pieces().is_empty() { Ok(()) } else { wrong("a deleted tier keeps pieces") }
    }
}

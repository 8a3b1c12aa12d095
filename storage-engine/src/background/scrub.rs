//! The scrub: reads every extent, index and dump and the log from the device, so that rot is found
//! while another drive or a backup still has the bytes.
//!
//! A pass follows each group's table of extents, not the drive's own index: so it also finds what
//! the drive has lost altogether. Ids ascend, so that is about the order in which bytes were
//! written. Findings and the cursor are in the drive index, which makes them durable in that order.
//! With several drives each has its own findings, which the mover heals, and the first the cursor.
//!
//! Damage seldom comes alone. A drive on which some is found gets a [`ScrubNeed`], which starts a
//! pass, and the store does not count as safe until that pass has ended.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId, Timestamp};

use super::{JobError, damaged, index_check};
use crate::commit::{KeptDumps, group_name};
use crate::drive::LocalDrive;
use crate::drive::layout::member::MemberFolder;
use crate::drive::pool::SegmentPool;
use crate::drive::shards::ScrubNeed;
use crate::error::chain;
use crate::extents::Extent;
use crate::format::scrub::{Pass, Running, Scrub};
use crate::index::dump;
use crate::jobs::{JobSpec, Step};
use crate::metadata::MetadataError;
use crate::metadata::tables::EXTENTS;
use crate::model::all_groups;
use crate::ports::{Flaw, ShardRange};
use crate::store::Store;
use crate::tasks::blocking;
use crate::tier;

/// A scheduled pass rests so many times as long as it reads. At 200 MB/s it takes 12 days for 20 TB.
const REST: u32 = 9;
/// A step that would rest longer has not been reading all the time.
const REST_MAX: Duration = Duration::from_secs(10);
/// A step ends after the bytes of so many fragments.
const STEP_FRAGMENTS: u64 = 8;
/// Time after a start before the schedule begins, after an error before the next attempt, and
/// between two checkpoints of the cursor.
const MINUTE: Duration = Duration::from_mins(1);
/// While the store waits for a pass to be safe, an error delays it only by so many `look_every`.
const URGENT_RETRY: u32 = 10;

/// Starts the job. It begins a pass `every` so often, on request, and when damage is found.
pub(crate) fn start(store: &Store, every: Option<Duration>) {
    store.local().has_scrub_job.store(true, Ordering::Relaxed);
    let spec = JobSpec::every_node("scrub").stalls_after(super::STALL_AFTER_WHOLE_INDEX);
    store.spawn_job(spec, move |store| run(store, every));
}

/// How the scrub stands. On a drive that has failed none is running: the next start goes on.
pub(crate) fn state(store: &Store) -> Result<Scrub, MetadataError> {
    let scrub = store.drives().first().shards().scrub();
    let scrub = scrub.map_err(|error| MetadataError::DriveFailed(chain(&error)))?;
    Ok(Scrub { running: scrub.running.filter(|_| failure(store).is_none()), ..scrub })
}

/// Whether damage was found on a drive, and no pass has read all of it since. An engine without the
/// job does not wait for a pass that would never run.
pub(crate) fn is_needed_on(store: &Store, drive: &LocalDrive) -> bool {
    store.local().has_scrub_job.load(Ordering::Relaxed) && drive.shards().scrub_need().is_some()
}

/// The same for any drive in service.
pub(crate) fn is_needed(store: &Store) -> bool {
    store.drives().serving().iter().any(|drive| is_needed_on(store, drive))
}

fn has_need(store: &Store, need: ScrubNeed) -> bool {
    store.drives().serving().iter().any(|drive| drive.shards().scrub_need() == Some(need))
}

fn change_needs(store: &Store, edit: fn(ScrubNeed) -> Option<ScrubNeed>) {
    store.drives().serving().iter().for_each(|drive| change_need(drive, edit));
}

fn change_need(drive: &LocalDrive, edit: fn(ScrubNeed) -> Option<ScrubNeed>) {
    // An index that cannot be changed fails its drive, which must not stop the scrub of the others.
    if let Err(error) = drive.shards().change_scrub_need(edit) {
        tracing::debug!(error = chain(&error), "a drive has kept its need for a scrub");
    }
}

/// A pass has skipped a drive while it was offline, so it does not meet that drive's need.
pub(crate) fn rejoin(drive: &LocalDrive) {
    change_need(drive, |need| Some(if need == ScrubNeed::Running { ScrubNeed::Due } else { need }));
}

/// Begins a pass from the start, unless one that somebody has asked for is running.
pub(crate) fn begin(store: &Store, is_asked: bool) -> Result<Scrub, MetadataError> {
    let pass = Pass { began: store.world().clock.wall(), bytes: 0, damaged: 0 };
    let expected = store.extents().live_bytes();
    let before = match store.cluster() {
        Some(cluster) => {
            // Every node has its own ids, and the pass must not follow their uploads for ever.
            let epoch = cluster.topology().next_epoch;
            store.maintenance().raise_epoch_floor(epoch);
            ExtentId { epoch, counter: 0 }
        }
        None => store.extents().next_id(),
    };
    let running = Running { pass, expected, is_asked, group: GroupId::SYSTEM, after: None, before };
    let scrub = change(store, |scrub| {
        if !scrub.running.is_some_and(|running| running.is_asked) {
            (scrub.since, scrub.running) = (Some(pass.began), Some(running));
        }
    })?;
    if scrub.running == Some(running) {
        change_needs(store, |_| Some(ScrubNeed::Running));
    }
    Ok(scrub)
}

/// Ends the running pass. The schedule counts from its beginning all the same, and a drive that
/// needs a scrub goes on needing one.
pub(crate) fn cancel(store: &Store) -> Result<Scrub, MetadataError> {
    change_needs(store, |_| Some(ScrubNeed::Deferred));
    change(store, |scrub| scrub.running = None)
}

/// Copies the cursor and the schedule to the next drive, if they are on one that is about to close.
pub(crate) fn hand_over(store: &Store, leaving: &LocalDrive) {
    if store.drives().first().slot() != leaving.slot() {
        return;
    }
    let mut serving = store.drives().serving().into_iter();
    let Some(next) = serving.find(|drive| drive.slot() != leaving.slot()) else { return };
    let state = leaving.shards().scrub();
    if let Err(error) = state.and_then(|state| next.shards().change_scrub(|own| *own = state)) {
        tracing::warn!(error = chain(&error), "the progress of the scrub was lost with a drive");
    }
}

fn change(store: &Store, edit: impl FnOnce(&mut Scrub)) -> Result<Scrub, MetadataError> {
    let changed = match failure(store) {
        Some(why) => Err(why),
        None => store.drives().first().shards().change_scrub(edit).map_err(|error| chain(&error)),
    };
    changed.map_err(MetadataError::DriveFailed)
}

fn failure(store: &Store) -> Option<String> {
    let of_drive = || store.drives().first().pool().health().failure().map(str::to_owned);
    store.local().damaged_index.get().cloned().or_else(of_drive)
}

async fn run(store: Store, every: Option<Duration>) {
    // An index has one image at a time.
    store.checkpoints().checked.until(true).await;
    let (store, now) = (&store, store.world().clock.monotonic());
    let mut job = Job { store, every, started: now, saved: now };
    // What cannot be read on a drive that has failed may well be intact.
    while failure(store).is_none() || store.drives().is_many() {
        let stamp = store.drives().members().stamp();
        let step = Step::begin();
        let rest = match job.turn().await {
            Ok(rest) => {
                step.succeed();
                rest
            }
            Err(error) => {
                let error = chain(&*error);
                if !store.is_closing() {
                    tracing::warn!(error, "the scrub will be retried");
                }
                // A drive that has failed meanwhile is reported as such.
                if failure(store).is_some() || stamp != store.drives().members().stamp() {
                    step.postpone();
                } else {
                    step.fail(&error);
                }
                if is_needed(store) { store.limits().look_every * URGENT_RETRY } else { MINUTE }
            }
        };
        store.sleep(rest).await;
    }
}

struct Job<'s> {
    store: &'s Store,
    every: Option<Duration>,
    /// When the job started, and when it last made its cursor durable.
    started: Duration,
    saved: Duration,
}

impl Job<'_> {
    /// Takes one step, and returns how long to rest.
    async fn turn(&mut self) -> Result<Duration, JobError> {
        let (store, clock) = (self.store, &self.store.world().clock);
        let (shards, began) = (Arc::clone(store.drives().first().shards()), clock.monotonic());
        let scrub = shards.scrub()?;
        if needs_new_pass(store, scrub.running) {
            begin_after_damage(store).await?;
            return Ok(Duration::ZERO);
        }
        let Some(before) = scrub.running else { return self.follow_schedule(scrub.since) };
        let work_store = store.clone();
        let after = blocking(store.world(), move || step(&work_store, before)).await??;
        let took = clock.monotonic().saturating_sub(began);
        let mut pass = before.pass;
        if after.is_none() {
            pass.damaged += tier::check::scrub(store).await?;
            // Whoever sees that the pass has ended also sees the names of what it has found.
            damaged::review(store).await?;
            let Pass { bytes, damaged, .. } = pass;
            tracing::info!(bytes, damaged, "the scrub has read everything");
        }
        match shards.scrub()?.running {
            // It was cancelled, and what the last step has found must not start it again.
            None => change_needs(store, |_| Some(ScrubNeed::Deferred)),
            Some(now) if now == before && after.is_none() => {
                change_needs(store, |need| (need != ScrubNeed::Running).then_some(need));
            }
            Some(_) => {}
        }
        change(store, |scrub| {
            // Unless it was cancelled, or begun again.
            if scrub.running == Some(before) {
                scrub.running = after;
                scrub.last = if after.is_none() { Some(pass) } else { scrub.last };
            }
        })?;
        let has_news = after.is_none_or(|after| after.pass.damaged > before.pass.damaged);
        if has_news || began >= self.saved + MINUTE {
            self.saved = began;
            // A full drive is scrubbed, too; a crash then takes the cursor back.
            let saved = shards.checkpoint(&store.world().runtime).await;
            saved.or_else(|error| if error.is_full() { Ok(()) } else { Err(error) })?;
        }
        let is_urgent = before.is_asked || has_need(store, ScrubNeed::Running);
        Ok((took * if is_urgent { 1 } else { REST }).min(REST_MAX))
    }

    fn follow_schedule(&self, since: Option<Timestamp>) -> Result<Duration, JobError> {
        let (store, clock) = (self.store, &self.store.world().clock);
        let Some(every) = self.every else { return Ok(store.limits().look_every) };
        let is_settled = clock.monotonic() >= self.started + every.min(MINUTE);
        if since.is_none() && is_empty(store) {
            change(store, |it| it.since = Some(clock.wall()))?;
        } else if is_settled && is_due(since, every, clock.wall()) {
            begin(store, false)?;
        }
        Ok(every.min(store.limits().look_every))
    }
}

/// Whether damage calls for a pass now. A scheduled pass may have read the drive days ago, so it is
/// begun again. Any other ends first: otherwise a drive that keeps failing reads would never be read
/// to its end.
fn needs_new_pass(store: &Store, running: Option<Running>) -> bool {
    let (is_due, is_running) =
        (has_need(store, ScrubNeed::Due), has_need(store, ScrubNeed::Running));
    let is_called_for = match running {
        Some(running) => is_due && !is_running && !running.is_asked,
        // The cursor can be lost in a crash, or with its drive.
        None => is_due || is_running,
    };
    is_called_for && failure(store).is_none()
}

async fn begin_after_damage(store: &Store) -> Result<(), JobError> {
    begin(store, false)?;
    for drive in store.drives().serving().iter().filter(|drive| is_needed_on(store, drive)) {
        let root = drive.paths().root();
        tracing::info!(drive = %root.display(), "damage was found on a drive: a scrub begins");
        // The damage may soon be repaired, and a crash must not forget the need then. On a full
        // drive it can; other errors fail the drive.
        let _ = drive.shards().checkpoint(&store.world().runtime).await;
    }
    Ok(())
}

/// A time far in the future is that of a clock that was wrong, and must not put the scrub off.
fn is_due(since: Option<Timestamp>, every: Duration, now: Timestamp) -> bool {
    since.is_none_or(|since| now >= since.plus(every) || since >= now.plus(every))
}

fn is_empty(store: &Store) -> bool {
    let all = Bound::Unbounded;
    all_groups().all(|group| store.view(group).range(EXTENTS, all, all).next().is_none())
}

/// Reads the next extents of a group, or its dumps after the last one. `None` at the end. Blocks.
fn step(store: &Store, mut running: Running) -> Result<Option<Running>, JobError> {
    let Some(group) = all_groups().find(|group| *group == running.group) else { return Ok(None) };
    let (limits, view) = (store.limits(), store.view(group));
    let most = (limits.sweep_rows, STEP_FRAGMENTS * limits.fragment_max as u64);
    let extents = Extent::page(&view, group, (running.after, running.before), most)?;
    drop(view);
    for drive in store.drives().serving() {
        verify_shards(store, &drive, &extents, &mut running.pass)?;
    }
    if extents.is_empty() {
        verify_index(store, group)?;
        if group == GroupId::SYSTEM {
            verify_drives(store)?;
        }
    }
    running.group = GroupId(group.0 + u16::from(extents.is_empty()));
    running.after = extents.last().map(|extent| extent.id);
    Ok(Some(running))
}

/// Reads the indexes, dumps, store keys and log that a drain leaves, and has damaged ones replaced.
/// Blocks.
pub(super) fn verify_metadata(store: &Store) -> Result<(), JobError> {
    // A drive is often drained because it is failing, and its own files must not hold that up.
    let mut staying = store.drives().serving();
    staying.retain(|drive| !store.drives().members().roster.is_draining(drive.slot()));
    for group in all_groups() {
        store.index(group).mirror().scrub(|| !store.is_closing())?;
        staying.iter().try_for_each(|drive| verify_dumps(store, drive.pool(), group))?;
    }
    staying.iter().try_for_each(|drive| keep_key(store, drive))?;
    verify_log(store)
}

/// Writes the store key to one of several drives again if it is damaged or gone.
fn keep_key(store: &Store, drive: &LocalDrive) -> Result<(), JobError> {
    if store.drives().is_many() && store.local().keeps_key {
        let (world, root) = (drive.pool().world(), drive.paths().root());
        let _writing = drive.pool().lock_key_file();
        MemberFolder { world, root, limits: store.limits() }.keep_key(&store.key())?;
    }
    Ok(())
}

/// Reads the index of a group, and its dumps.
fn verify_index(store: &Store, group: GroupId) -> Result<(), JobError> {
    store.index(group).mirror().scrub(|| !store.is_closing())?;
    index_check::of_group(store, group);
    store.drives().serving().iter().try_for_each(|it| verify_dumps(store, it.pool(), group))
}

/// Reads what belongs to no group.
fn verify_drives(store: &Store) -> Result<(), JobError> {
    verify_log(store)?;
    verify_headers(store);
    for drive in store.drives().serving() {
        keep_key(store, &drive)?;
        index_check::of_drive(store, &drive);
    }
    Ok(())
}

/// Reads what a drive should have of some extents.
fn verify_shards(
    store: &Store,
    drive: &LocalDrive,
    extents: &[Extent],
    pass: &mut Pass,
) -> Result<(), JobError> {
    let own_slot = match store.cluster() {
        Some(cluster) => cluster.topology().slot_of(drive.pool().drive()),
        None => Some(drive.slot()),
    };
    let own = |extent: &Extent| {
        let (_, shard) = extent.layout.shards().find(|(slot, _)| Some(*slot) == own_slot)?;
        Some(ShardRange { extent: extent.id, shard, offset: 0, len: extent.shard_len() })
    };
    pass.bytes += extents.iter().filter_map(own).map(|shard| shard.len).sum::<u64>();
    let (need, damaged_before) = (drive.shards().scrub_need(), pass.damaged);
    let flaws = drive.verify(extents.iter().filter_map(own))?;
    for extent @ &Extent { id, group, .. } in extents.iter().filter(|it| flaws.contains_key(&it.id))
    {
        // Shards go after their row has changed, so this one was not just deleted or moved.
        if Extent::get(&store.view(group), group, id)?.is_some_and(|now| own(&now) == own(extent)) {
            pass.damaged += 1;
            if flaws[&id] == Flaw::Missing {
                // No list of the drive shows this loss.
                drive.shards().drop_mark()?;
            }
            store.extents().count_again();
            if flaws[&id] == Flaw::Missing && !store.drives().is_many() && store.cluster().is_none()
            {
                drive.shards().note_missing(id, group)?;
            }
        }
    }
    // What a pass finds itself does not call for another one.
    if pass.damaged > damaged_before && need != Some(ScrubNeed::Due) {
        drive.shards().set_scrub_need(ScrubNeed::Running)?;
    }
    Ok(())
}

/// The indexes have all that the log has, so dumps take the place of a segment that is damaged.
fn verify_log(store: &Store) -> Result<(), JobError> {
    for path in store.local().log.segments.verify(|| !store.is_closing())? {
        let segment = path.display();
        tracing::warn!(%segment, "the log is damaged and is replaced by index snapshots: check the drive");
        store.extents().count_again();
    }
    Ok(())
}

/// One of several drives is taken out for a moment if a segment is not as it was when the drive was
/// opened: opening it again finds out what is left, and has that healed.
fn verify_headers(store: &Store) {
    for drive in store.drives().serving().iter().filter(|_| store.drives().is_many()) {
        let (pool, all) = (drive.pool(), drive.pool().segments());
        let lost =
            all.iter().take_while(|_| !store.is_closing()).find(|it| pool.has_lost_header(it));
        if let Some(lost) = lost.filter(|_| store.drives().members().can_spare(&[drive.slot()])) {
            pool.health().fail(format!("segment {:08x} is damaged, and will be replaced", lost.id));
        }
    }
}

/// A dump has only what the index has, so one that is damaged or gone is replaced.
fn verify_dumps(store: &Store, pool: &SegmentPool, group: GroupId) -> Result<(), JobError> {
    let (fs, folder) = (&pool.world().file_system, pool.paths().dumps());
    let KeptDumps { older, newest, .. } = store.dump_book().on(pool.slot(), group);
    if !fs.exists(&folder)? {
        fs.create_dir(&folder).and_then(|()| fs.sync_dir(pool.paths().root()))?;
    }
    let found = dump::kept(fs, &folder, &group_name(group))?;
    if found.intact.len() + found.damaged.len() < usize::from(older > 0) + usize::from(newest > 0) {
        tracing::warn!(group = group.0, "an index snapshot is gone and is written again");
        store.dump_book().distrust(pool.slot(), group);
    }
    for (path, error) in dump::damaged(fs, &folder, &group_name(group))? {
        let (dump, error) = (path.display(), chain(&error));
        tracing::warn!(%dump, error, "an index snapshot is damaged and is written again: check the drive");
        store.dump_book().distrust(pool.slot(), group);
    }
    Ok(())
}

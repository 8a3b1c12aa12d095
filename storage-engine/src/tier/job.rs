//! The leader's job. Each tier has three loops that never wait for each other or for another tier:
//! uploads, downloads, and the heartbeat with its removals. All that remains to be done is in the
//! index, so they can stop anywhere.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use coffer_types::{GroupId, Timestamp};
use futures::FutureExt;
use futures::future::join3;
use futures::stream::{FuturesUnordered, StreamExt};

use super::copies::Registration;
use super::plan::Goal;
use super::rejected::Rejected;
use super::removal::Remover;
use super::transfer::{Failures, Transfer};
use super::{WorkError, batch_len, check, heartbeat, manage, propose, restore};
use crate::backoff::Backoff;
use crate::error::chain;
use crate::extents::Observed;
use crate::jobs::{JobSpec, Step};
use crate::metadata::MetadataError;
use crate::metadata::command::{Direction, TierCommand, VersionKey};
use crate::metadata::lifecycle::Source;
use crate::metadata::tables::LIFECYCLE_DUE;
use crate::metadata::tier::{QueueRow, StoredTier, TierRow, UnusedRow, has_rows, key_suffix};
use crate::model::Tier;
use crate::ports::TierStore;
use crate::remote::first;
use crate::store::Store;
use crate::store::paused::Paused;

/// A scan waits while so many versions are queued, because it may run on a full drive.
const QUEUED_MAX: u64 = 10_000;
/// After so many rejected uploads in a row the tier is probably full, and the loop pauses.
const REJECTIONS_MAX: u32 = 8;

/// Connects the store to its tiers, and starts their jobs. Only the first call counts.
pub(crate) fn start(store: &Store, remote: Arc<dyn TierStore>) {
    if store.extents().tiers().store.set(remote).is_ok() && !store.drives().set().is_read_only() {
        store.spawn_job(JobSpec::leader("tiers"), run);
        store.spawn_job(JobSpec::every_node("tier-checks"), check::run);
    }
}

async fn run(store: Store) {
    let (mut workers, mut running) = (FuturesUnordered::new(), BTreeSet::new());
    let mut restores_ended: Option<Timestamp> = None;
    loop {
        let turn = async {
            let step = Step::begin();
            let result = follow_documents(&store, &mut restores_ended).await;
            match &result {
                Ok(_) => step.succeed(),
                Err(error) => step.fail_unless_transient(error.kind(), error),
            }
            store.sleep(store.limits().look_every).await;
            result.unwrap_or_default()
        };
        let work = async {
            while let Some(id) = workers.next().await {
                running.remove(&id);
            }
            std::future::pending().await
        };
        for Tier { class, id, .. } in first(turn, work).await {
            if running.insert(id) {
                workers.push(Worker { store: &store, class, id, is_reachable: false.into() }.run());
            }
        }
    }
}

/// Brings the groups up to date, and returns the tiers.
async fn follow_documents(
    store: &Store,
    restores_ended: &mut Option<Timestamp>,
) -> Result<Vec<Tier>, MetadataError> {
    let tiers = StoredTier::all(&store.view(GroupId::SYSTEM))?;
    for stored in &tiers {
        manage::configure_groups(store, stored).await?;
    }
    // Restores end at the start of a day.
    let today = store.lifecycle().day().start(store.world().clock.wall());
    if *restores_ended != Some(today) {
        restore::end_due(store, today).await?;
        *restores_ended = Some(today);
    }
    Ok(tiers.into_iter().map(|stored| stored.tier).collect())
}

/// The work for one tier.
struct Worker<'a> {
    store: &'a Store,
    class: u8,
    id: u64,
    /// Whether the last heartbeat has succeeded.
    is_reachable: AtomicBool,
}

impl Drop for Worker<'_> {
    /// Another leader will find out for itself.
    fn drop(&mut self) {
        if let Some(observed) = self.store.extents().tiers().observed().get_mut(&self.class) {
            let suspects = std::mem::take(&mut observed.suspects);
            *observed = Observed { suspects, ..Observed::default() };
        }
    }
}

/// Where a loop is among the versions of one group.
#[derive(Default)]
struct Cursor {
    /// The last version of its queue that was tried in this pass.
    queue: Option<VersionKey>,
    /// The last row that its scan has read.
    scan: VersionKey,
    /// For which confirmation the scan runs.
    confirmed: Option<Timestamp>,
    /// Whether the pass has reached the end of the queue, and of the scan.
    is_queue_done: bool,
    is_scan_done: bool,
    has_finished: bool,
}

impl Worker<'_> {
    /// Returns the id of the tier once that is deleted.
    async fn run(self) -> u64 {
        let loops = join3(
            self.keep_up(),
            self.keep_moving(Direction::Out),
            self.keep_moving(Direction::Back),
        );
        let deleted = async {
            while !matches!(self.tier(), Ok(None)) {
                self.store.sleep(self.store.limits().look_every).await;
            }
        };
        Box::pin(first(deleted, loops.map(drop))).await;
        self.id
    }

    fn tier(&self) -> Result<Option<Tier>, MetadataError> {
        let stored = StoredTier::get(&self.store.view(GroupId::SYSTEM), self.class)?;
        Ok(stored.map(|stored| stored.tier).filter(|tier| tier.id == self.id))
    }

    fn part(&self) -> Paused {
        Paused::Tier(self.class)
    }

    fn current_tier(&self) -> Result<Tier, MetadataError> {
        self.tier()?.ok_or(MetadataError::Unavailable)
    }

    /// Records the result of some work, and logs the beginning and the end of a failure.
    fn note(
        &self,
        what: &str,
        field: fn(&mut Observed) -> &mut Option<String>,
        error: Option<&WorkError>,
    ) {
        // The store itself is changing its leader, or stopping.
        if matches!(error, Some(WorkError::Metadata(MetadataError::Unavailable))) {
            return;
        }
        let tier = self.tier().ok().flatten().map(|tier| tier.name).unwrap_or_default();
        let mut observed = self.store.extents().tiers().observed();
        let last = field(observed.entry(self.class).or_default());
        let error = error.map(|error| chain(error));
        match (&last, &error) {
            (None, Some(error)) => tracing::warn!(tier, what, error, "a tier fails; retrying"),
            (Some(_), None) => tracing::info!(tier, what, "a tier works again"),
            _ => {}
        }
        *last = error;
    }

    /// Sends heartbeats, and removes deleted pieces in between.
    async fn keep_up(&self) {
        let (store, mut registration, mut remover) =
            (self.store, Registration::default(), Remover::default());
        loop {
            let next = store.world().clock.monotonic() + heartbeat(store);
            let beat = async {
                let tier = self.current_tier()?;
                Ok((registration.renew(store, &tier).await?, tier))
            };
            let beat = beat.await;
            self.note("connection", |it| &mut it.unavailable, beat.as_ref().err());
            self.is_reachable.store(beat.is_ok(), Ordering::Relaxed);
            let Ok((other_copies, tier)) = beat else {
                store.sleep(heartbeat(store).min(store.limits().look_every * 5)).await;
                continue;
            };
            let link = store.extents().tiers();
            link.observed().entry(self.class).or_default().other_copies = other_copies;
            if registration.is_alone(store) && matches!(store.is_paused(self.part()), Ok(false)) {
                let removed = remover.remove_until(store, &tier, next).await;
                self.note("removals", |it| &mut it.removal_error, removed.as_ref().err());
            }
            store.sleep(next.saturating_sub(store.world().clock.monotonic())).await;
        }
    }

    async fn keep_moving(&self, direction: Direction) {
        let store = self.store;
        let look_every = store.limits().look_every;
        let mut backoff = Backoff::new(look_every, heartbeat(store));
        let mut failures =
            Failures { is_cautious: false, skipped: None, rejected: Rejected::new(backoff) };
        let mut scanned = BTreeSet::new();
        if direction == Direction::Out {
            store.until_resumed(self.part()).await;
        }
        loop {
            // The location may be a wrong one, which must not get any pieces.
            if direction == Direction::Out && !self.is_reachable.load(Ordering::Relaxed) {
                store.sleep(look_every).await;
                continue;
            }
            let error = self.pass(direction, &mut failures, &mut scanned).await.err();
            failures.is_cautious |= matches!(error, Some(WorkError::Tier(_)));
            // Rejected versions have their own pauses, so they do not delay new ones.
            if error.is_none() && failures.skipped.is_none() {
                backoff.reset();
            }
            let error = error.or_else(|| failures.problem().map(WorkError::Version));
            self.note_transfers(direction, error.as_ref());
            store.sleep(backoff.next_pause()).await;
        }
    }

    fn note_transfers(&self, direction: Direction, error: Option<&WorkError>) {
        match direction {
            Direction::Out => self.note("uploads", |it| &mut it.upload_error, error),
            Direction::Back => self.note("downloads", |it| &mut it.recall_error, error),
        }
    }

    /// Tries everything that waits at least once. That can take days, so the groups take turns, those
    /// that have finished go on with new work, and the state is reported as it changes.
    async fn pass(
        &self,
        direction: Direction,
        failures: &mut Failures,
        scanned: &mut BTreeSet<Vec<u8>>,
    ) -> Result<(), WorkError> {
        let store = self.store;
        let mut cursors: Vec<_> = store.data_groups().map(|it| (it, Cursor::default())).collect();
        let mut rejections = 0;
        failures.skipped = None;
        while cursors.iter().any(|(_, cursor)| !cursor.has_finished) {
            let goal = &Goal::new(store, self.class, direction)?;
            if direction == Direction::Out {
                // In this loop, so that no upload from before a prefix was known ends after its scan.
                restore::bring_back_residents(store, goal, scanned).await?;
            }
            for (group, cursor) in &mut cursors {
                let (tier, group) = (&self.current_tier()?, *group);
                let before = (failures.is_cautious, failures.problem());
                let mut transfer = Transfer {
                    store,
                    tier,
                    group,
                    goal,
                    failures: &mut *failures,
                    has_moved: false,
                };
                let step = match direction {
                    Direction::Out => self.step_out(&mut transfer, cursor).await,
                    Direction::Back => self.step_back(&mut transfer, cursor).await,
                };
                if transfer.has_moved {
                    rejections = 0;
                }
                match step {
                    Ok(()) => cursor.has_finished |= cursor.is_queue_done && cursor.is_scan_done,
                    Err(WorkError::Rejected { .. }) if rejections < REJECTIONS_MAX => {
                        rejections += 1;
                    }
                    Err(error) => return Err(error),
                }
                if before != (failures.is_cautious, failures.problem()) {
                    let problem = failures.problem().map(WorkError::Version);
                    self.note_transfers(direction, problem.as_ref());
                }
            }
        }
        Ok(())
    }

    async fn step_out(
        &self,
        transfer: &mut Transfer<'_>,
        cursor: &mut Cursor,
    ) -> Result<(), WorkError> {
        let (store, group, class) = (self.store, transfer.group, self.class);
        // Nothing is being uploaded now, so all reservations are left over.
        while has_rows(&store.view(group), &UnusedRow::key(class, &[]))? {
            propose(store, group, class, TierCommand::Abandon).await?;
        }
        let state = TierRow::read(&store.view(group), class)?;
        if cursor.confirmed != state.due_scan() {
            (cursor.confirmed, cursor.scan) = (state.due_scan(), VersionKey::new());
        }
        cursor.is_scan_done = true;
        if let Some(confirmed) = cursor.confirmed.filter(|_| state.counts.queued < QUEUED_MAX) {
            let page =
                transfer.goal.scan(store, group, &[], std::mem::take(&mut cursor.scan)).await?;
            for some in page.versions.chunks(batch_len(store)) {
                let versions = some.iter().map(|version| version.key.clone()).collect();
                propose(store, group, class, TierCommand::Enqueue(versions)).await?;
            }
            match page.next {
                Some(next) => (cursor.scan, cursor.is_scan_done) = (next, false),
                None => drop(propose(store, group, class, TierCommand::Scanned(confirmed)).await?),
            }
        }
        self.work_on_queue(transfer, cursor, state.is_open).await
    }

    /// Restores come first, because clients wait for them.
    async fn step_back(
        &self,
        transfer: &mut Transfer<'_>,
        cursor: &mut Cursor,
    ) -> Result<(), WorkError> {
        let (store, group) = (self.store, transfer.group);
        self.work_on_queue(transfer, cursor, true).await?;
        let state = TierRow::read(&store.view(group), self.class)?;
        cursor.is_scan_done |= state.is_open || state.counts.pieces == 0;
        if cursor.is_queue_done && !cursor.is_scan_done {
            let page =
                transfer.goal.scan(store, group, &[], std::mem::take(&mut cursor.scan)).await?;
            // The rest of the page is read again, after a look at the queue and at the tier's state.
            let versions = page.versions.into_iter().take(8 * batch_len(store));
            let versions: Vec<_> = versions.map(|version| version.key).collect();
            transfer.versions(&versions).await?;
            let next = versions.last().cloned().or(page.next);
            (cursor.is_scan_done, cursor.scan) = (next.is_none(), next.unwrap_or_default());
        }
        Ok(())
    }

    /// Works on the next versions of a queue, and takes those out of it that need nothing more.
    async fn work_on_queue(
        &self,
        transfer: &mut Transfer<'_>,
        cursor: &mut Cursor,
        may_move: bool,
    ) -> Result<(), WorkError> {
        let (store, group, goal) = (self.store, transfer.group, transfer.goal);
        let key = |version: &[u8]| QueueRow::key(self.class, goal.direction, version);
        let queued = {
            let (view, after) = (store.view(group), cursor.queue.as_deref().map(key));
            let rows = view.below(LIFECYCLE_DUE, &key(&[]), after.as_deref());
            let versions = rows.take(batch_len(store)).map(|row| Ok(key_suffix(&row?.0).to_vec()));
            versions.collect::<Result<Vec<_>, MetadataError>>()?
        };
        if may_move {
            transfer.retry_rejected().await?;
            transfer.versions(&queued).await?;
        }
        // Only now, so that the other versions of a page get their turn after a rejection.
        (cursor.is_queue_done, cursor.queue) = (queued.is_empty(), queued.last().cloned());
        let (seen, versions) = {
            let (view, mut done) = (store.view(group), Vec::new());
            let is_closed =
                goal.direction == Direction::Out && !TierRow::read(&view, self.class)?.is_open;
            for version in queued {
                if is_closed || !goal.has_work(&view, &version)? {
                    transfer.failures.rejected.remove(&version);
                    done.push(version);
                }
            }
            (view.position().index, done)
        };
        if !versions.is_empty() {
            let dequeue = TierCommand::Dequeue { direction: goal.direction, versions, seen };
            propose(store, group, self.class, dequeue).await?;
        }
        Ok(())
    }
}

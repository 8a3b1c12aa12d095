//! The rebalancer of a cluster: it compares each extent's row with what the drives of all nodes
//! hold, and heals, spreads, drains and balances. It runs on the leader, for one term.
//!
//! ```text
//! count ─► last copies ─► reduced ─► the rest ─► count ─► remove drained drives
//! ```
//!
//! It may be dropped at any point: the next leader begins with a count, first of what no [mark](marks) covers.
//! It reaches drives only through the [fence](super::fence), except to read.

mod count;
mod drain;
mod marks;
mod nodes;
mod plan;
mod swap;
mod transfer;
mod unmarked;
mod walk;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_types::WriterEpoch;

use self::count::Count;
use self::nodes::Nodes;
use self::plan::Planner;
use self::walk::Walk;
use super::client::Client;
use super::epochs::ClosedEpochs;
use super::monitor::{Monitor, POLL_EVERY};
use super::server::Server;
use super::{MemberStore, extents_per_command, throttle};
use crate::background::damaged;
use crate::background::mover::budget::Reserve;
use crate::background::mover::plan::{Move, Plan, Urgency};
use crate::background::mover::{RETRY, record_pass};
use crate::error::{ErrorKind, chain};
use crate::extents::Extent;
use crate::format::redundancy_mark::ClusterMark;
use crate::format::roster::Slot;
use crate::jobs::Step;
use crate::metadata::MetadataError;
use crate::sync::lock;

/// One command swaps the extents of so many fragments.
const STEP_FRAGMENTS: u64 = 64;
/// After this long, the nodes' reports of their free space include a step.
const REPORT_DELAY: Duration = Duration::from_secs(1);

/// Why a pass has ended early.
#[derive(Debug, thiserror::Error)]
enum PassError {
    #[error("the nodes or drives have changed")]
    Interrupted,
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

/// Rebalances until it is dropped. It may block its thread.
pub(super) async fn run(server: &Arc<Server>, monitor: &Monitor) {
    let store = &server.member.store;
    let mut rebalancer = Rebalancer {
        server,
        member: &server.member,
        monitor,
        client: &Client::new(server),
        counted_epochs: ClosedEpochs::through(WriterEpoch(0)),
        is_full: false,
        busy_since: None,
        interruptions: 0,
        mark: None,
        next_floor: None,
        full_count_at: None,
        silent_since: BTreeMap::new(),
        retry_at: None,
        retry_delay: Duration::ZERO,
        full_drives: 0,
        was_paused: false,
    };
    loop {
        store.sleep(POLL_EVERY).await;
        let step = Step::begin();
        match rebalancer.turn().await {
            Ok(()) => step.succeed(),
            Err(PassError::Metadata(error)) if error.kind() != ErrorKind::Unavailable => {
                step.fail_unless_transient(error.kind(), &error);
                let error = chain(&error);
                tracing::warn!(error, "extents could not be moved; this will be retried");
                store.sleep(store.limits().look_every * RETRY).await;
            }
            Err(error) => {
                tracing::debug!(%error, "the rebalancer begins again");
                step.postpone();
            }
        }
        record_pass(store, lock(&monitor.moving).take());
    }
}

struct Rebalancer<'a> {
    server: &'a Server,
    member: &'a MemberStore,
    monitor: &'a Monitor,
    client: &'a Client,
    /// The epochs whose extents were all counted.
    counted_epochs: ClosedEpochs,
    /// Whether the last count found full redundancy, and nothing has changed since.
    is_full: bool,
    /// Since when a node that is up has not responded about the mark.
    busy_since: Option<Duration>,
    /// How many full counts in a row were interrupted by newer changes.
    interruptions: u32,
    /// The drives' mark, while nothing that was counted since they confirmed it has to move.
    mark: Option<ClusterMark>,
    /// The mark advances once the epochs below this one are counted.
    next_floor: Option<WriterEpoch>,
    /// When to count the extents that a mark has let a pass skip.
    full_count_at: Option<Duration>,
    /// Since when each drive has not responded.
    silent_since: BTreeMap<Slot, Duration>,
    /// When to look again at what the last pass has left undone.
    retry_at: Option<Duration>,
    retry_delay: Duration,
    /// How many drives took no shards at the last turn.
    full_drives: usize,
    was_paused: bool,
}

impl<'a> Rebalancer<'a> {
    async fn turn(&mut self) -> Result<(), PassError> {
        if self.monitor.revisions().is_empty() {
            // The first poll has not ended yet.
            return Ok(());
        }
        if let Some(supplied) = self.member.store.extents().take_supplied()? {
            self.mark = None;
            return self.write_supplied(&supplied.extents).await;
        }
        // A drive that has filled up calls for balancing. One with new space allows wider layouts.
        let full =
            self.member.drives.view().drives.values().filter(|it| !it.accepts_shards).count();
        if std::mem::replace(&mut self.full_drives, full) != full {
            self.retry_at.get_or_insert(self.member.now() + self.retry_delay);
        }
        let is_paused = self.is_paused(Urgency::Safe);
        let is_resumed = std::mem::replace(&mut self.was_paused, is_paused) && !is_paused;
        let is_due = self.retry_at.is_some_and(|due| is_resumed || due <= self.member.now());
        let is_current = self.monitor.summary(self.member).is_some_and(|last| last.is_current);
        if !is_current || (!is_due && self.closed_epochs_need_pass().await?) {
            self.is_full = false;
        } else if !is_due {
            return self.advance_mark().await;
        }
        self.retry_at = Some(self.member.now());
        self.mark = None;
        if self.is_full || !self.pass_over_unmarked().await? {
            self.pass().await?;
        }
        Ok(())
    }

    /// Gives new shards to extents whose bytes a restore has supplied.
    async fn write_supplied(&mut self, extents: &[Extent]) -> Result<(), PassError> {
        let store = &self.member.store;
        let mut nodes = self.connect().await?;
        for some in extents.chunks(extents_per_command(store)) {
            let listing = nodes.list(some).await?;
            let Ok(targets) = store.extents().targets() else { break };
            let Planner { mut budget, lacks_drives, .. } = self.planner(&nodes);
            let reserve = Reserve::for_restore(lacks_drives);
            let moves = some.iter().filter_map(|extent| {
                budget.plan_restore(&targets, extent, listing.shards(extent), reserve)
            });
            let moves = moves.collect();
            swap::execute(store, &mut nodes, moves).await?;
            if budget.is_close_to_limit(reserve) {
                store.sleep(REPORT_DELAY).await;
            }
        }
        Ok(())
    }

    /// Counts the epochs that have closed: their last extents may have been committed after the
    /// last count, with a layout from before it.
    async fn closed_epochs_need_pass(&mut self) -> Result<bool, PassError> {
        if ClosedEpochs::of(&self.member.cluster.topology()) == self.counted_epochs {
            return Ok(false);
        }
        let mut nodes = self.connect().await?;
        if nodes.view.drives.values().any(|drive| drive.is_draining) {
            return Ok(true);
        }
        let closed = ClosedEpochs::of(&nodes.topology);
        let walk = Walk::of_epochs(&self.member.store, &closed.since(&self.counted_epochs));
        let count = self.count(&mut nodes, walk).await?;
        self.counted_epochs = closed;
        let published = lock(&self.monitor.count).as_ref().map_or(0, |last| last.tolerates);
        Ok(!count.is_settled() || count.result.tolerates < published)
    }

    async fn pass(&mut self) -> Result<(), PassError> {
        let began = self.member.now();
        self.full_count_at = None;
        let mut nodes = self.connect().await?;
        let mut count = self.count_all(&mut nodes).await?;
        let took = self.member.now().saturating_sub(began);
        if self.move_due(&mut nodes, &count, WriterEpoch(0)).await? {
            nodes = self.connect().await?;
            count = self.count_all(&mut nodes).await?;
        }
        drain::remove_drained(&self.member.store, &nodes.topology, &count.result.named).await;
        let is_done = count.is_settled() && nodes.are_all_targets();
        // A node that was only catching up announces no change when it is done.
        let factor = if count.has_gaps { 1 } else { RETRY };
        self.retry_delay = took.max(self.member.store.limits().look_every) * factor;
        self.retry_at = (!is_done).then(|| self.member.now() + self.retry_delay);
        // Closing epochs must not shorten that delay.
        self.full_count_at = self.retry_at.filter(|_| self.is_full);
        Ok(())
    }

    async fn connect(&self) -> Result<Nodes<'a>, PassError> {
        let nodes = Nodes::new(self.server, self.monitor, self.client);
        // Afterwards the rows show all that any node had committed when it was last polled.
        self.member.store.barrier().await?;
        Ok(nodes)
    }

    /// Counts every extent, and publishes the result.
    async fn count_all(&mut self, nodes: &mut Nodes<'_>) -> Result<Count, PassError> {
        let store = &self.member.store;
        let mark = marks::confirm(store, nodes).await;
        let is_background = self.is_full && mark.is_some_and(|it| it.covers_any());
        let mut walk = Walk::from_epoch(store, WriterEpoch(0));
        let mut count = Count::new(nodes, &self.planner(nodes));
        while let Some(page) = walk.next(store).await? {
            if is_background {
                self.interrupt_on_change(nodes).await?;
            }
            self.count_page(nodes, &page, &mut count).await?;
        }
        let count = count.finish(nodes, &self.planner(nodes));
        self.interruptions = 0;
        self.publish(nodes, &count, mark)?;
        // A later pass must not hide a loss that its drive has not noticed.
        if let Some(epoch) = count.oldest_degraded.filter(|_| nodes.are_all_targets()) {
            marks::remove(store, nodes, epoch).await;
        }
        Ok(count)
    }

    /// `mark` was confirmed before the count began.
    fn publish(
        &mut self,
        nodes: &Nodes<'_>,
        count: &Count,
        mark: Option<ClusterMark>,
    ) -> Result<(), PassError> {
        tracing::debug!(result = ?count.result, work = ?count.work, ?mark, "extents were counted");
        self.member.store.extents().census().unreadable = Arc::new(count.unreadable.clone());
        damaged::name_only(&self.member.store, &count.lost)?;
        self.counted_epochs = ClosedEpochs::of(&nodes.topology);
        *lock(&self.monitor.count) = Some(count.result.clone());
        self.member
            .store
            .maintenance()
            .relies_on_mark
            .store(count.relies_on_mark, Ordering::Relaxed);
        self.is_full = count.result.redundancy.is_full() && !count.has_gaps;
        // A mark that advanced over pending moves would be dropped by them.
        self.mark = mark.filter(|_| self.is_full && count.work.is_empty());
        Ok(())
    }

    async fn count(&mut self, nodes: &mut Nodes<'_>, mut walk: Walk) -> Result<Count, PassError> {
        let mut count = Count::new(nodes, &self.planner(nodes));
        while let Some(page) = walk.next(&self.member.store).await? {
            self.count_page(nodes, &page, &mut count).await?;
        }
        Ok(count.finish(nodes, &self.planner(nodes)))
    }

    async fn count_page(
        &mut self,
        nodes: &mut Nodes<'_>,
        page: &[Extent],
        count: &mut Count,
    ) -> Result<(), PassError> {
        let listing = nodes.list(page).await?;
        self.silent_since.retain(|slot, _| !nodes.responding.contains(slot));
        let planner = self.planner(nodes);
        for extent in page {
            let shards = listing.shards(extent);
            let plan = planner.plan(extent, &shards, &mut count.balance, Reserve::Usable);
            count.add(&self.member.store, &planner, extent, &shards, plan).await?;
        }
        Ok(())
    }

    fn planner(&mut self, nodes: &Nodes<'_>) -> Planner {
        for (slot, drive) in &nodes.view.drives {
            if !nodes.responding.contains(slot) {
                let since = drive.away_since.unwrap_or_else(|| self.member.now());
                let known = self.silent_since.entry(*slot).or_insert(since);
                // It may have been back in between, without being asked.
                *known = drive.away_since.unwrap_or(*known);
            }
        }
        Planner::new(self.member, nodes, &self.silent_since)
    }

    /// Does the work of a count that began at epoch `first`. Returns false if none is due.
    async fn move_due(
        &mut self,
        nodes: &mut Nodes<'_>,
        count: &Count,
        first: WriterEpoch,
    ) -> Result<bool, PassError> {
        let mut due = count.work.clone();
        due.retain(|urgency, _| !self.is_paused(*urgency));
        if due.is_empty() {
            return Ok(false);
        }
        lock(&self.monitor.moving).get_or_insert_default().expected += due.values().sum::<u64>();
        for urgency in due.into_keys() {
            // Other moves add no bytes, or belong to a drain, which has checked the space.
            let reserve = if urgency == Urgency::Safe { Reserve::Usable } else { count.reserve };
            self.move_all(nodes, Walk::from_epoch(&self.member.store, first), urgency, reserve)
                .await?;
        }
        Ok(true)
    }

    /// Moves the extents that are this urgent.
    async fn move_all(
        &mut self,
        nodes: &mut Nodes<'_>,
        mut walk: Walk,
        urgency: Urgency,
        reserve: Reserve,
    ) -> Result<(), PassError> {
        let store = &self.member.store;
        let step_len = STEP_FRAGMENTS * nodes.view.fragment_len() as u64;
        let mut balance = nodes.balance();
        while let Some(page) = walk.next(store).await? {
            let listing = nodes.list(&page).await?;
            let mut left = page.iter().peekable();
            while left.len() > 0 {
                if self.is_paused(urgency) {
                    return Ok(());
                }
                // Each step plans with the space that the last one has left.
                let mut planner = self.planner(nodes);
                let mut moves = Vec::new();
                let mut len = 0;
                while len < step_len
                    && moves.len() < extents_per_command(store)
                    && let Some(&extent) = left.peek()
                {
                    let shards = listing.shards(extent);
                    if planner.urgency(&shards) == urgency {
                        match planner.plan(extent, &shards, &mut balance, reserve) {
                            Plan::Move(to) => {
                                len += extent.len;
                                planner.budget.spend(extent, &to);
                                moves.push(Move { extent, to, shards });
                            }
                            // It may fit into what this step releases.
                            Plan::NoRoom if planner.budget.is_close_to_limit(reserve) => break,
                            Plan::NoRoom | Plan::Stay => {}
                        }
                    }
                    left.next();
                }
                if !moves.is_empty() {
                    self.step(nodes, moves, urgency).await?;
                }
                if planner.budget.is_close_to_limit(reserve) {
                    store.sleep(REPORT_DELAY).await;
                }
            }
        }
        Ok(())
    }

    async fn step(
        &self,
        nodes: &mut Nodes<'_>,
        moves: Vec<Move<'_>>,
        urgency: Urgency,
    ) -> Result<(), PassError> {
        let began = self.member.now();
        let written = swap::execute(&self.member.store, nodes, moves).await?;
        self.member.store.extents().census().moved += written;
        lock(&self.monitor.moving).get_or_insert_default().done += written;
        let rested = if urgency != Urgency::LastCopy && self.monitor.is_busy() {
            self.rest(nodes, self.member.now().saturating_sub(began)).await
        } else {
            Ok(())
        };
        let elapsed = self.member.now().saturating_sub(began);
        lock(&self.monitor.moving).get_or_insert_default().elapsed += elapsed;
        rested
    }

    /// Leaves the drives to clients for their share of the time.
    async fn rest(&self, nodes: &Nodes<'_>, worked: Duration) -> Result<(), PassError> {
        let began = self.member.now();
        while let Some(pause) = throttle::pause_after(worked, throttle::percent(&self.member.store))
            && let end = began + pause
            && end > self.member.now()
        {
            nodes.check_unchanged()?;
            self.member.store.sleep(end.saturating_sub(self.member.now()).min(POLL_EVERY)).await;
        }
        Ok(())
    }

    fn is_paused(&self, urgency: Urgency) -> bool {
        urgency != Urgency::LastCopy && throttle::percent(&self.member.store) == 0
    }
}

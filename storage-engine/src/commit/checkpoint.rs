//! Decides when an index is checkpointed, and does it.
//!
//! A checkpoint is due when the overlay is large, when many commands wait in it, or when the log
//! has grown so much since the last one that a start would read too much. On a nearly full
//! drive it is due earlier. One runs at a time, so that groups take turns on the drive.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use coffer_types::GroupId;
use tokio::sync::Notify;

use super::throttle::Throttle;
use crate::drive::set::DriveSet;
use crate::error::chain;
use crate::index::{CheckProgress, Checkpoint, CheckpointError, Index};
use crate::limits::{Limits, PAGE_LEN};
use crate::metadata::state_machine::{BatchEnd, Group, StateMachines};
use crate::ports::Runtime;
use crate::switch::Switch;
use crate::sync::lock;
use crate::tasks::spawn_on_fresh_thread;

/// The state of checkpoints that other parts of the engine use.
#[derive(Debug)]
pub(crate) struct CheckpointState {
    busy: AtomicBool,
    /// Notified after each checkpoint: another one may be due, and more of the log may be recycled.
    pub(crate) taken: Notify,
    /// Checkpoints since the start.
    pub(crate) count: AtomicU64,
    /// The bytes of the overlays that each group has handed to checkpoints since the start.
    frozen_bytes: Mutex<BTreeMap<GroupId, u64>>,
    /// Why all writes are refused: a checkpoint failed, or a command could not be applied.
    pub(crate) failure: OnceLock<String>,
    /// Whether proposals wait because an overlay is too large.
    pub(crate) crowded: Switch,
    pub(crate) throttle: Throttle,
    /// On once the indexes that the start has left unchecked were checked, too.
    pub(crate) checked: Switch,
    pub(crate) check_progress: Mutex<CheckProgress>,
}

impl CheckpointState {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            busy: AtomicBool::new(false),
            taken: Notify::new(),
            count: AtomicU64::new(0),
            frozen_bytes: Mutex::default(),
            failure: OnceLock::new(),
            crowded: Switch::default(),
            throttle: Throttle::default(),
            check_progress: Mutex::default(),
            checked: Switch::default(),
        })
    }

    /// The bytes of the rows that a group has written or removed since the start. Its dump has grown
    /// by no more than that.
    pub(crate) fn changed_bytes(&self, group: GroupId, index: &Index) -> u64 {
        let frozen = lock(&self.frozen_bytes).get(&group).copied().unwrap_or(0);
        frozen + index.status().active.bytes as u64
    }

    /// Whether the background check of an index is still to end. Until then, pages that nothing has
    /// read may have rot from before the start.
    pub(crate) fn is_unchecked(&self, index: &Index) -> bool {
        index.was_unchecked() && !self.checked.is_on()
    }
}

/// Decides after each batch whether a checkpoint is due, and starts it.
#[derive(Debug)]
pub(crate) struct Checkpoints {
    runtime: Arc<dyn Runtime>,
    limits: Limits,
    drives: Arc<DriveSet>,
    pub(crate) state: Arc<CheckpointState>,
    /// Log bytes flushed since the start.
    log_bytes: u64,
    batches: u64,
    /// Where the log continues.
    pub(crate) end: Option<BatchEnd>,
    /// The value of `log_bytes` at each group's last checkpoint, by group number.
    at_checkpoint: Vec<(GroupId, u64)>,
}

impl Checkpoints {
    pub(crate) fn new(
        runtime: Arc<dyn Runtime>,
        limits: Limits,
        drives: Arc<DriveSet>,
        groups: &[GroupId],
    ) -> Self {
        Self {
            runtime,
            limits,
            drives,
            state: CheckpointState::new(),
            log_bytes: 0,
            batches: 0,
            end: None,
            at_checkpoint: groups.iter().map(|id| (*id, 0)).collect(),
        }
    }

    /// Called after every batch with its length.
    pub(crate) fn after_batch(&mut self, machines: &mut StateMachines, bytes: u64, end: BatchEnd) {
        self.log_bytes += bytes;
        self.batches += 1;
        self.end = Some(end);
        let mut crowded = false;
        let mut largest = 0;
        let mut due = None;
        for group in machines.groups_mut() {
            let status = group.index.status();
            largest = largest.max(status.active.bytes);
            crowded |= status.active.bytes + status.frozen.bytes > self.limits.overlay_max;
            let waiting = self.log_bytes - self.at(group.id);
            let is_due = status.pending_commands() >= self.limits.checkpoint_commands
                || status.active.bytes >= self.limits.checkpoint_bytes
                || waiting >= self.limits.checkpoint_log_bytes
                || self.may_outgrow_reserve(status.active.rows);
            let is_put_off = self.state.is_unchecked(&group.index)
                && status.active.bytes < self.limits.overlay_max / 4;
            if is_due && !is_put_off && due.is_none_or(|(_, most)| waiting > most) {
                due = Some((group.id, waiting));
            }
        }
        self.state.crowded.turn(crowded);
        let is_behind = self.state.busy.load(Ordering::Acquire);
        self.state.throttle.adjust(if is_behind { largest } else { 0 }, &self.limits);
        if let Some((due, _)) = due {
            self.begin(machines, due);
        }
    }

    /// Whether a checkpoint of so many rows must not wait for more. With scattered keys it copies a
    /// page for each row, far more than the overlay's bytes. Several such checkpoints could take the
    /// whole reserve, and the drive index could then never record a freed segment. Small ones reuse
    /// each other's pages instead.
    fn may_outgrow_reserve(&self, rows: usize) -> bool {
        rows * PAGE_LEN >= self.limits.checkpoint_bytes
            && self.drives.members().in_service().any(|pool| pool.needs_small_checkpoints())
    }

    /// Begins the checkpoint of a group, unless another one runs or all writes are refused.
    pub(crate) fn begin(&mut self, machines: &mut StateMachines, due: GroupId) {
        if self.state.failure.get().is_some() || self.state.busy.swap(true, Ordering::AcqRel) {
            return;
        }
        if let Some(end) = self.end {
            machines.reached(due, end);
        }
        let group = machines.groups_mut().find(|group| group.id == due);
        let group = group.expect("every group has a machine");
        let before = group.index.status();
        match group.writer.freeze() {
            Ok(Some(checkpoint)) => {
                // A checkpoint that is begun again has the same overlay.
                if before.frozen.bytes == 0 {
                    *lock(&self.state.frozen_bytes).entry(due).or_default() +=
                        before.active.bytes as u64;
                }
                self.set_at(due);
                self.start(group.index.clone(), Some(checkpoint.with_readers(&self.runtime)));
            }
            // The last checkpoint found the drive full: after any other failure, writes are refused
            // and this code is not reached.
            Err(CheckpointError::FailedBefore) => self.start(group.index.clone(), None),
            Err(error) => self.state.fail(&error),
            Ok(None) => {
                self.set_at(due);
                self.state.busy.store(false, Ordering::Release);
            }
        }
    }

    /// Batches flushed since the start.
    pub(crate) fn batches(&self) -> u64 {
        self.batches
    }

    fn at(&self, id: GroupId) -> u64 {
        self.at_checkpoint.iter().find(|(group, _)| *group == id).map_or(0, |(_, at)| *at)
    }

    fn set_at(&mut self, id: GroupId) {
        let log_bytes = self.log_bytes;
        self.at_checkpoint.iter_mut().filter(|(group, _)| *group == id).for_each(|(_, at)| {
            *at = log_bytes;
        });
    }

    /// Runs a checkpoint or, if there is none, makes the index ready to retry one that found the
    /// drive full.
    fn start(&self, index: Index, checkpoint: Option<Checkpoint>) {
        let (state, drives) = (Arc::clone(&self.state), Arc::clone(&self.drives));
        let work = move || {
            match checkpoint.map(Checkpoint::run) {
                Some(Ok(_)) => {
                    state.count.fetch_add(1, Ordering::Relaxed);
                }
                Some(Err(error)) if !error.is_full() => state.fail(&error),
                Some(Err(_)) | None => state.take_up(&index, &drives),
            }
            // Even if the overlay is still too large: only a new batch can begin the next
            // checkpoint.
            state.crowded.turn(false);
            state.throttle.release();
            state.busy.store(false, Ordering::Release);
            state.taken.notify_waiters();
        };
        spawn_on_fresh_thread(&self.runtime, "checkpoint", Box::new(work));
    }
}

impl CheckpointState {
    /// Waits while an overlay is too large because its checkpoint has not kept up.
    pub(crate) async fn wait_for_room(&self) {
        self.crowded.until(false).await;
    }

    /// Called after a checkpoint that found the drive full: a later batch begins it again. Until
    /// then the log holds the changes that it would have written.
    fn take_up(&self, index: &Index, drives: &DriveSet) {
        let (members, slots) = (drives.members(), index.mirror().slots());
        for pool in members.pools().filter(|pool| slots.contains(&pool.slot())) {
            pool.give_up_one();
        }
        match index.resume() {
            Ok(()) => tracing::warn!("the drive was full; the checkpoint is retried"),
            Err(error) if error.is_full() => {
                tracing::warn!("the drive is too full for a checkpoint, which will be retried");
            }
            Err(error) => {
                self.refuse_writes(&format!(
                    "the failed checkpoint of an index could not be resumed: {}",
                    chain(&error)
                ));
            }
        }
    }

    fn fail(&self, error: &CheckpointError) {
        self.refuse_writes(&format!("an index could not be checkpointed: {}", chain(error)));
    }

    /// Refuses all writes until the next start. Only the first reason is kept.
    pub(crate) fn refuse_writes(&self, why: &str) {
        if self.failure.set(why.to_owned()).is_ok() {
            tracing::error!(error = why, "no more writes until restart");
        }
        self.crowded.turn(false);
    }
}

/// Checkpoints the largest overlay once all of them together have grown to `max` bytes. Used by a
/// start while it replays the log, here up to `end`: no other checkpoints run then. On a full drive
/// the overlays grow on, because a start must not fail there. Blocks.
pub(crate) fn relieve(
    machines: &mut StateMachines,
    end: BatchEnd,
    max: usize,
) -> Result<(), CheckpointError> {
    let sizes = machines.groups_mut().map(|group| (group.index.status().active.bytes, group.id));
    let sizes: Vec<_> = sizes.collect();
    let Some((_, largest)) = sizes.iter().max() else { return Ok(()) };
    if sizes.iter().map(|(bytes, _)| bytes).sum::<usize>() < max {
        return Ok(());
    }
    machines.reached(*largest, end);
    let group = machines.groups_mut().find(|group| group.id == *largest);
    let taken = group
        .map(|group| group.writer.freeze())
        .transpose()
        .and_then(|begun| begun.flatten().map_or(Ok(()), |checkpoint| checkpoint.run().map(drop)));
    match taken {
        // After any other failure the start has ended, so the last checkpoint found the drive full.
        Err(CheckpointError::FailedBefore) => Ok(()),
        Err(error) if error.is_full() => Ok(()),
        taken => taken,
    }
}

/// Checkpoints and closes all groups, so that the next start replays nothing. An error in one group
/// does not stop the others. Returns the first error.
pub(crate) fn checkpoint_all<'g>(
    groups: impl Iterator<Item = &'g mut Group>,
) -> Result<(), CheckpointError> {
    let mut all = Ok(());
    for group in groups {
        let begun = group.writer.freeze();
        let taken = begun.and_then(|begun| begun.map_or(Ok(()), |it| it.run().map(drop)));
        all = all.and(taken).and(group.index.close());
    }
    all
}

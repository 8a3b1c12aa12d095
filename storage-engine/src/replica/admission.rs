//! The leader's decision whether a command becomes an entry.
//!
//! A committed command is never rejected, and `apply` sees only its own group. So whatever depends
//! on the topology or on free space is decided here.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{GroupId, Timestamp};

use super::{Rejection, Replica, Topology, TopologyChange};
use crate::format::batch::BatchBuilder;
use crate::format::consensus_entry::ConsensusEntry;
use crate::metadata::Command;
use crate::model::{CommandActor, all_groups};
use crate::planted::PlantedBug;

/// If two clocks differ by more, one of them is wrong. Signatures tolerate as much.
const CLOCK_SKEW_MAX_MILLIS: u64 = 15 * 60 * 1_000;

/// Admits the commands of one term.
#[derive(Debug)]
pub struct Admission {
    replica: Replica,
    /// The topology as it will be after all admitted commands. An epoch counts as closed from the
    /// moment its closing is admitted, so no row of it can follow that in the log.
    projected: Arc<Topology>,
}

impl Replica {
    /// Begins to admit commands. All entries of earlier terms must have been applied.
    pub fn admission(&self, term: u64) -> Admission {
        self.member.stamping_term.store(term, Ordering::SeqCst);
        Admission { replica: self.clone(), projected: self.topology() }
    }

    /// The data of an entry that no leader admits, to recover a cluster that has none.
    pub fn entry_for(&self, change: TopologyChange) -> Bytes {
        self.stamp(ConsensusEntry {
            group: GroupId::SYSTEM,
            is_urgent: true,
            level: self.topology().level,
            header: self.store.local().log.header(CommandActor::default()),
            command: &Command::ChangeTopology(change).encode(),
        })
    }

    fn stamp(&self, mut entry: ConsensusEntry<'_>) -> Bytes {
        let log = &self.store.local().log;
        let header = &mut entry.header;
        header.log_time = log.time.now();
        header.proposer_time = date(log.clock.wall(), header.proposer_time, header.log_time);
        entry.encode().into()
    }
}

/// The date of a command. It is normally the leader's: by the clock of each proposer, an overwrite
/// could seem older than what it replaced.
///
/// But signatures were checked only against the proposer's clock. A leader with a wrong one would
/// void new retentions, or date objects so early that they expire. So where the two are far apart,
/// log time decides between them, since no wall clock can move that far.
fn date(leader: Timestamp, proposer: Timestamp, log_time: Timestamp) -> Timestamp {
    let distance = |a: Timestamp, b: Timestamp| a.as_millis().abs_diff(b.as_millis());
    let is_leader_wrong = distance(leader, proposer) > CLOCK_SKEW_MAX_MILLIS
        && distance(leader, log_time) > distance(proposer, log_time);
    if is_leader_wrong { proposer } else { leader }
}

impl Admission {
    /// Whether a submitted command, or the data of an entry, can change the voters or learners.
    pub fn changes_members(command: &[u8]) -> bool {
        let entry = ConsensusEntry::parse(command).ok().filter(|it| it.group == GroupId::SYSTEM);
        let command = entry.and_then(|entry| Command::decode(entry.command).ok());
        matches!(
            command.as_ref().map(Command::innermost),
            Some(Command::ChangeTopology(change)) if change.changes_members()
        )
    }

    /// Returns the data of the entry for a submitted command. Each must be appended, in the order of
    /// admission.
    pub fn admit(&mut self, submitted: &[u8]) -> Result<Bytes, Rejection> {
        let entry = ConsensusEntry::parse(submitted).or(Err(Rejection::Unsupported))?;
        let mut command = Command::decode(entry.command).or(Err(Rejection::Unsupported))?;
        let limits = self.replica.limits();
        let cost = submitted.len() + command.placeholders() * BatchBuilder::cost(0);
        if cost > limits.ordered_command_max() || !self.is_supported(entry.group, &command) {
            return Err(Rejection::Unsupported);
        }
        let mut is_open = true;
        command.each_new_extent(&mut |new| {
            is_open &= self.projected.open_epochs.contains_key(&new.id.epoch);
        });
        if !is_open && !limits.planted.is(PlantedBug::ClosedEpochAccepted) {
            return Err(Rejection::ClosedEpoch);
        }
        if !entry.is_urgent && !command.frees_space() && self.is_any_node_full() {
            return Err(Rejection::Full);
        }
        let level = self.projected.level;
        if let Command::ChangeTopology(change) = command.innermost() {
            // The proposer learns of a failed condition from the outcome.
            let _ = Arc::make_mut(&mut self.projected).apply(change);
        }
        Ok(self.replica.stamp(ConsensusEntry { level, ..entry }))
    }

    fn is_any_node_full(&self) -> bool {
        self.replica.is_log_full() || self.replica.member.view.has_full_peer()
    }

    fn is_supported(&self, group: GroupId, command: &Command) -> bool {
        if matches!(command, Command::Ordered(..)) || all_groups().all(|known| known != group) {
            return false;
        }
        match command.innermost() {
            Command::FoundCluster(_)
            | Command::PutDocument { .. }
            | Command::ChangeTopology(TopologyChange::Recover { .. }) => false,
            Command::ChangeTopology(TopologyChange::RaiseLevel(level))
                if *level > self.replica.member.max_level =>
            {
                false
            }
            Command::ChangeTopology(_) => group == GroupId::SYSTEM,
            Command::Orphans(extents) => {
                extents.iter().all(|extent| self.projected.is_closed(extent.epoch))
            }
            _ => true,
        }
    }
}

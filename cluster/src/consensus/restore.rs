//! Reads the consensus log at a start, and decides whether the node may go on under its raft id.

use coffer_storage_engine::consensus_log::{ConsensusLog, ConsensusLogError};
use coffer_storage_engine::replica::{RaftPosition, Role};
use coffer_types::ClusterId;

use super::driver::Members;
use super::storage::LogView;
use super::stored::{DurableState, decode_entries};

const READ_CHUNK: usize = 4 << 20;

/// The contents of a consensus log.
#[derive(Debug)]
pub(super) struct Contents {
    pub(super) state: DurableState,
    pub(super) log: LogView,
}

/// What a start finds on the drives.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) contents: Option<Contents>,
    pub(super) damage: Option<String>,
}

/// What the engine says about this node.
#[derive(Debug)]
pub(super) struct Expected<'a> {
    pub(super) cluster: ClusterId,
    pub(super) raft_id: u64,
    pub(super) members: &'a Members,
    pub(super) applied: RaftPosition,
    pub(super) may_have_lost_log: bool,
}

/// Verifies all entries, and keeps those after `applied` in memory.
pub(super) async fn read(
    file: &mut ConsensusLog,
    applied: u64,
) -> Result<Found, ConsensusLogError> {
    match read_contents(file, applied).await {
        Ok(contents) => Ok(Found { contents, damage: file.damage().map(str::to_owned) }),
        Err(ConsensusLogError::Damaged(reason)) => {
            Ok(Found { contents: None, damage: Some(reason) })
        }
        Err(error) => Err(error),
    }
}

async fn read_contents(
    file: &mut ConsensusLog,
    applied: u64,
) -> Result<Option<Contents>, ConsensusLogError> {
    let Some(state) = DurableState::decode(file.state())? else { return Ok(None) };
    let index = file.indexes().start.saturating_sub(1);
    let mut log = LogView::after(RaftPosition { index, term: state.base_term });
    while file.indexes().contains(&(log.last() + 1)) {
        let from = log.last() + 1;
        let rows = file.read(from, READ_CHUNK).await?;
        for entry in decode_entries(from, &rows)? {
            log.push(entry);
        }
        log.evict(applied);
    }
    Ok(Some(Contents { state, log }))
}

/// What the driver starts with. Its log contains the applied position.
pub(super) fn reconcile(found: Found, expected: &Expected<'_>) -> Contents {
    let Expected { cluster, raft_id, applied, .. } = *expected;
    let loss = loss(&found, expected);
    let Contents { mut state, mut log } = match found.contents {
        Some(contents) if expected.owns(&contents) => contents,
        _ => Contents { state: DurableState::new(cluster, raft_id), log: LogView::after(applied) },
    };
    state.retired = state.retired.or(loss);
    if !log.contains(applied) {
        // A snapshot was installed. Entries that do not follow from it were never committed.
        log = LogView::after(applied);
    }
    // Lost commands keep their positions in their groups. If their entries were applied again, the
    // groups would be ahead of the cluster's, and no snapshot could be installed.
    let applicable = if expected.may_have_lost_log { applied.index } else { log.last() };
    state.committed = state.committed.clamp(applied.index, applicable);
    if state.term < applied.term {
        state.term = applied.term;
        state.vote = raft::INVALID_ID;
    }
    Contents { state, log }
}

/// Why the node may have forgotten what it has promised under its raft id.
fn loss(found: &Found, expected: &Expected<'_>) -> Option<String> {
    if let Some(damage) = &found.damage {
        return Some(format!("its consensus log is damaged: {damage}"));
    }
    let voters = expected.members.values().filter(|member| member.role == Role::Voter).count();
    let votes = expected.members.get(&expected.raft_id).is_some_and(|own| own.role == Role::Voter);
    let reason = match &found.contents {
        _ if expected.may_have_lost_log => "it was started after a loss of log or drives",
        Some(contents) if expected.owns(contents) => {
            if contents.log.base().index <= expected.applied.index {
                return None;
            }
            "its indexes are older than its consensus log"
        }
        // A raft id begins as a learner, or as the only voter of a new cluster.
        _ if votes && voters > 1 => "its consensus log is missing",
        _ => return None,
    };
    Some(reason.to_owned())
}

impl Expected<'_> {
    fn owns(&self, contents: &Contents) -> bool {
        contents.state.cluster == self.cluster && contents.state.raft_id == self.raft_id
    }
}

#[cfg(test)]
mod tests {
    use raft::eraftpb::Entry;

    use super::*;

    #[test]
    fn committed_entries_are_not_applied_after_a_loss_of_log() {
        let cluster = ClusterId::from_bytes([1; 16]);
        let applied = RaftPosition::FOUNDING;
        for (may_have_lost_log, committed) in [(false, 2), (true, 1)] {
            let mut log = LogView::after(applied);
            log.push(Entry { index: 2, term: 1, ..Entry::default() });
            let state = DurableState { committed: 2, ..DurableState::new(cluster, 1) };
            let found = Found { contents: Some(Contents { state, log }), damage: None };
            let members = &Members::new();
            let expected = Expected { cluster, raft_id: 1, members, applied, may_have_lost_log };
            assert_eq!(reconcile(found, &expected).state.committed, committed);
        }
    }
}

//! Decides whether half of a node's drives hold everything that it has promised (decision 58). Pure.
//!
//! A node that continues without a drive begins a new start, and promises nothing until another
//! voter has flushed that start. So a drive that was left behind lacks a start that a voter knows.

use std::collections::{BTreeMap, BTreeSet};

use coffer_storage_engine::replica::DriveQuorum;
use coffer_types::{ClusterId, DriveId};
use serde::{Deserialize, Serialize};

use super::starts::{Start, Starts};

/// What a node's durable state says about its drives, and who would know of a change. Its fields are
/// part of the stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DriveGuard {
    /// None of these is left behind without a witness. Empty if no half of them could start alone.
    pub(super) drives: BTreeSet<DriveId>,
    /// The raft ids of which one must record that a drive is left behind.
    pub(super) witnesses: BTreeSet<u64>,
    /// Those to ask at a start. Two drives can be one write apart, so this includes the witnesses of
    /// the previous write and of the next.
    pub(super) to_ask: BTreeSet<u64>,
    /// A drive was left behind, and no witness has recorded that yet.
    pub(super) is_pending: bool,
}

impl DriveGuard {
    pub(super) fn has_lost_drive(&self, quorum: &DriveQuorum) -> bool {
        !self.drives.is_subset(&quorum.counted)
    }

    /// The guard of the next write. It reaches a new set of voters in two steps.
    pub(super) fn next(&self, other_voters: &BTreeSet<u64>, quorum: &DriveQuorum) -> Self {
        let witnesses = other_voters & &self.to_ask;
        let to_ask = other_voters | &self.witnesses;
        let drives = if to_ask.is_empty() || !quorum.is_divisible {
            BTreeSet::new()
        } else if witnesses.is_empty() {
            self.drives.clone()
        } else {
            quorum.counted.clone()
        };
        Self { drives, witnesses, to_ask, is_pending: false }
    }

    /// Whether drives with this guard can have been left behind only with a witness.
    pub(super) fn covers(&self, quorum: &DriveQuorum) -> bool {
        !self.witnesses.is_empty()
            && (quorum.is_met || (!self.is_pending && self.drives == quorum.counted))
    }
}

/// What a node knows about the starts of the others. The order of fields is part of the protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Testimony {
    pub(super) cluster: ClusterId,
    pub(super) raft_id: u64,
    /// For each member, by raft id: its latest start, if the node has seen any.
    pub(super) seen: BTreeMap<u64, Option<Start>>,
    /// Set if the node itself waits for confirmation, so that `seen` may be out of date.
    pub(super) claim: Option<Claim>,
}

/// What the drives of a waiting node say about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Claim {
    pub(super) starts: Starts,
    pub(super) to_ask: BTreeSet<u64>,
}

/// Why a node's drives are not confirmed. Nodes are named by their raft ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unconfirmed {
    /// This voter has given no testimony.
    NoTestimony(u64),
    /// This node has continued on the drives that it lacks now, or its raft id was replaced.
    Outdated(u64),
    /// No voter has started, so none could witness that this node continues.
    AllWaiting,
}

impl Testimony {
    /// Checks this node's claim, and those of all waiting nodes on whose testimony it depends.
    pub(crate) fn confirm(&self, others: &[Self]) -> Result<(), Unconfirmed> {
        let find = |id: u64| {
            let mut all = std::iter::once(self).chain(others);
            let found = all.find(|it| it.cluster == self.cluster && it.raft_id == id);
            found.ok_or(Unconfirmed::NoTestimony(id))
        };
        let mut involved = BTreeMap::from([(self.raft_id, self)]);
        let mut unchecked = vec![self];
        let mut result = Ok(());
        while let Some(node) = unchecked.pop() {
            let Some(claim) = &node.claim else { continue };
            for &id in &claim.to_ask {
                match find(id) {
                    Ok(witness) if !witness.agrees_with(node.raft_id, claim) => {
                        return Err(Unconfirmed::Outdated(node.raft_id));
                    }
                    Ok(witness) if involved.insert(id, witness).is_none() => {
                        unchecked.push(witness);
                    }
                    Ok(_) => {}
                    // A contradiction is the more useful reason, so the search goes on.
                    Err(silent) => result = result.and(Err(silent)),
                }
            }
        }
        result?;
        let has_started = involved.values().any(|node| node.claim.is_none());
        if has_started { Ok(()) } else { Err(Unconfirmed::AllWaiting) }
    }

    fn agrees_with(&self, raft_id: u64, claim: &Claim) -> bool {
        let seen = self.seen.get(&raft_id);
        seen.is_some_and(|start| start.is_none_or(|start| claim.starts.include(start)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Node `id` of three. `seen` has the number of each node's latest start; its own is the first.
    fn node(id: u64, seen: [u64; 3], is_waiting: bool) -> Testimony {
        let mut starts = Starts::default();
        starts.push(0);
        let to_ask = (1..=3).filter(|other| *other != id).collect();
        Testimony {
            cluster: ClusterId::from_bytes([1; 16]),
            raft_id: id,
            seen: (1..).zip(seen.map(|number| Some(Start { number, nonce: 0 }))).collect(),
            claim: is_waiting.then_some(Claim { starts, to_ask }),
        }
    }

    #[test]
    fn waiting_nodes_confirm_each_other_if_one_voter_has_started() {
        let [first, second] = [1, 2].map(|id| node(id, [1; 3], true));
        let with_third = |third| first.confirm(&[second.clone(), third]);
        assert_eq!(with_third(node(3, [1; 3], false)), Ok(()));
        assert_eq!(with_third(node(3, [1; 3], true)), Err(Unconfirmed::AllWaiting));
        assert_eq!(first.confirm(&[node(3, [1; 3], false)]), Err(Unconfirmed::NoTestimony(2)));
    }

    #[test]
    fn a_later_start_outweighs_any_agreement_and_any_silence() {
        let first = node(1, [1; 3], true);
        let witness = node(3, [2, 1, 1], false);
        let outdated = Err(Unconfirmed::Outdated(1));
        assert_eq!(first.confirm(&[node(2, [1; 3], false), witness.clone()]), outdated);
        assert_eq!(first.confirm(&[witness]), outdated);
    }

    #[test]
    fn an_outdated_node_confirms_nobody() {
        let others = [node(2, [1; 3], true), node(3, [1, 2, 1], false)];
        assert_eq!(node(1, [1; 3], true).confirm(&others), Err(Unconfirmed::Outdated(2)));
    }

    #[test]
    fn a_witness_must_have_its_raft_id_and_know_that_of_the_claim() {
        let first = node(1, [1; 3], true);
        let with_third = |third| first.confirm(&[node(2, [1; 3], false), third]);
        let mut third = node(3, [1; 3], false);
        let renewed = Testimony { raft_id: 4, ..third.clone() };
        assert_eq!(with_third(renewed), Err(Unconfirmed::NoTestimony(3)));
        third.seen.remove(&1);
        assert_eq!(with_third(third), Err(Unconfirmed::Outdated(1)));
    }

    #[test]
    fn the_witnesses_of_a_write_are_asked_by_the_writes_beside_it() {
        let counted: BTreeSet<_> = [1, 2].map(|id| DriveId::from_bytes([id; 16])).into();
        let quorum = DriveQuorum { counted, is_divisible: true, ..DriveQuorum::default() };
        let mut guard = DriveGuard::default();
        for voters in [&[2, 3][..], &[2, 3, 4], &[3, 4], &[5, 6], &[], &[7]] {
            for _ in 0..2 {
                let next = guard.next(&voters.iter().copied().collect(), &quorum);
                assert!(next.witnesses.is_subset(&guard.to_ask));
                assert!(guard.witnesses.is_subset(&next.to_ask));
                assert!(!guard.covers(&quorum) || next.drives == guard.drives);
                guard = next;
            }
            assert!(guard.witnesses.iter().eq(voters) && guard.to_ask == guard.witnesses);
            assert_eq!(guard.covers(&quorum), !voters.is_empty());
        }
    }
}

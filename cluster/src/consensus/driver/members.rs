//! Keeps the library's configuration equal to the topology.
//!
//! The topology changes only once its command is flushed in the engine's log. So a node never
//! restarts with an older configuration than it has used.

use std::collections::BTreeMap;

use coffer_storage_engine::replica::Role;
use coffer_types::NodeId;
use raft::eraftpb::{ConfChange, ConfChangeType, ConfState};

use super::Driver;

/// By raft id.
pub(crate) type Members = BTreeMap<u64, Member>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) node: NodeId,
    pub(crate) address: String,
    pub(crate) role: Role,
}

fn with_role(members: &Members, role: Role) -> impl Iterator<Item = u64> {
    members.iter().filter(move |(_, member)| member.role == role).map(|(id, _)| *id)
}

pub(super) fn configuration(members: &Members) -> ConfState {
    ConfState::from((with_role(members, Role::Voter), with_role(members, Role::Learner)))
}

impl Driver {
    pub(crate) fn members(&self) -> &Members {
        &self.members
    }

    /// A leader sees one change at a time; a follower may have applied several.
    pub(crate) fn set_members(&mut self, members: Members) {
        let old = std::mem::replace(&mut self.members, members);
        // Voters are added first, so that there always is one.
        for (role, change) in [
            (Role::Voter, ConfChangeType::AddNode),
            (Role::Learner, ConfChangeType::AddLearnerNode),
        ] {
            let is_new = |id: &u64| old.get(id).is_none_or(|member| member.role != role);
            for id in with_role(&self.members, role).filter(is_new).collect::<Vec<_>>() {
                self.change_configuration(change, id);
            }
        }
        for (&id, member) in &old {
            if self.members.contains_key(&id) {
                continue;
            }
            self.change_configuration(ConfChangeType::RemoveNode, id);
            self.state.peer_starts.remove(&id);
            if id == self.id() {
                // A new raft id takes effect when the store is reopened.
                self.progress.needs_snapshot =
                    self.members.values().any(|new| new.node == member.node);
            }
        }
        // The library would go on leading, and panic at its next flush if it was removed.
        if self.leads() && !self.node.raft.promotable() {
            if let Some(successor) = self.successor() {
                self.node.raft.send_timeout_now(successor);
            }
            self.step_down();
        }
    }

    fn change_configuration(&mut self, change_type: ConfChangeType, node_id: u64) {
        tracing::debug!(raft_id = self.id(), ?change_type, node_id, "raft's configuration changes");
        let change = ConfChange { change_type, node_id, ..ConfChange::default() };
        if let Err(error) = self.node.apply_conf_change(&change) {
            self.retire(format!("its list of voters is invalid: {error}"));
        }
    }

    pub(super) fn node_id(&self, raft_id: u64) -> Option<NodeId> {
        let member = self.members.get(&raft_id).map(|member| member.node);
        member.or_else(|| self.guests.get(&raft_id).copied())
    }

    pub(crate) fn other_voters(&self) -> impl Iterator<Item = u64> {
        with_role(&self.members, Role::Voter).filter(|id| *id != self.id())
    }
}

//! The leader polls all nodes: it learns when to count again, and they learn the last count.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_types::NodeId;
use futures::future::join_all;

use super::MemberStore;
use super::client::Client;
use super::protocol::{NodeReport, Request, Response};
use super::server::Server;
use crate::extents::Moving;
use crate::peers::LeaderTerm;
use crate::store::maintenance::{ClusterCount, NodeRevision, Summary};
use crate::sync::lock;

pub(super) const POLL_EVERY: Duration = Duration::from_millis(500);
pub(super) const POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// What a leader knows about the nodes and their shards during one term.
pub(super) struct Monitor {
    pub(super) term: u64,
    /// From the nodes that responded to the last poll.
    reports: Mutex<BTreeMap<NodeId, NodeReport>>,
    pub(super) count: Mutex<Option<ClusterCount>>,
    pub(super) moving: Mutex<Option<Moving>>,
}

impl Monitor {
    pub(super) fn of_current_term() -> Self {
        let LeaderTerm(term) =
            LeaderTerm::current().expect("leader jobs run in their term's scope");
        Self { term, reports: Mutex::default(), count: Mutex::default(), moving: Mutex::default() }
    }

    /// Polls until it is dropped.
    pub(super) async fn run(&self, server: &Arc<Server>) {
        let member = &server.member;
        let state = member.store.maintenance();
        let client = Client::new(server);
        loop {
            let summary = self.summary(member).map(Box::new);
            let request = Request::Poll { summary, epoch_floor: state.epoch_floor() };
            let nodes: Vec<_> = member.cluster.topology().nodes.keys().copied().collect();
            let calls: Vec<_> = nodes
                .iter()
                .map(|node| client.call(*node, request.clone(), POLL_TIMEOUT))
                .collect();
            let mut reports = BTreeMap::new();
            for (node, response) in nodes.into_iter().zip(join_all(calls).await) {
                if let Some(Response::Report(report)) = response {
                    // Above the next epoch, no rotation would ever satisfy it.
                    let most = member.cluster.topology().next_epoch;
                    if report.epoch_floor <= most {
                        state.raise_epoch_floor(report.epoch_floor);
                    }
                    reports.insert(node, report);
                }
            }
            *lock(&self.reports) = reports;
            member.store.sleep(POLL_EVERY).await;
        }
    }

    pub(super) fn revisions(&self) -> BTreeMap<NodeId, NodeRevision> {
        lock(&self.reports).iter().map(|(node, report)| (*node, report.revision)).collect()
    }

    /// Whether any node is serving clients.
    pub(super) fn is_busy(&self) -> bool {
        lock(&self.reports).values().any(|report| report.is_busy)
    }

    /// `None` before the first count of this term.
    pub(super) fn summary(&self, member: &MemberStore) -> Option<Summary> {
        let count = lock(&self.count).clone()?;
        let topology = member.cluster.topology();
        let is_sound = |node| lock(&self.reports).get(node).is_some_and(|report| report.is_sound);
        let history = member.store.extents().census().history.clone();
        Some(Summary {
            term: self.term,
            is_current: count.topology_epoch == topology.epoch && count.nodes == self.revisions(),
            are_nodes_sound: topology.nodes.keys().all(is_sound),
            moving: *lock(&self.moving),
            history,
            count,
        })
    }
}

//! The cluster as the management API shows and changes it.

mod merge;
mod reports;

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::{Authorized, Server, action};
use coffer_cluster::{ChangeError, Node, NodeStatus};
use coffer_mgmt_api::{ListMetrics, Metrics, NodeInfo, NodeRole, NodeState, Nodes, Overview};
use coffer_mgmt_server::{ClusterService, NodeChange, NodeChangeError};
use coffer_storage_engine::ports::network::Network;
use coffer_storage_engine::replica::Role;
use coffer_types::NodeId;
use futures::future::BoxFuture;

use self::reports::{Query, Reports, local_drives};
use crate::observability::process::ServerProcess;

/// Connects the management API to this node and its peers.
pub(crate) struct ClusterAdmin {
    node: Node,
    reports: Reports,
}

impl ClusterAdmin {
    /// Also serves this node's reports to its peers, until the result is dropped.
    pub(crate) fn start(
        node: Node,
        network: Arc<dyn Network>,
        process: Arc<ServerProcess>,
    ) -> Arc<dyn ClusterService> {
        Arc::new(Self { reports: Reports::start(node.clone(), network, process), node })
    }
}

impl ClusterService for ClusterAdmin {
    fn nodes(
        &self,
        _: &Authorized<action::GetOverview, Server>,
        details: bool,
    ) -> BoxFuture<'_, Nodes> {
        Box::pin(async move {
            let status = self.node.status();
            let mut drives = BTreeMap::new();
            if details {
                drives.insert(status.this_node, local_drives(&self.node));
                let reports = self.reports.collect(&status, &Query::Drives).await;
                drives.extend(reports.into_iter().map(|report| (report.node, report.body)));
            }
            let nodes = status.nodes.into_iter().map(|node| NodeInfo {
                drives: drives.remove(&node.id).unwrap_or_default(),
                clock_offset_millis: node.clock_offset_ms.filter(|_| details),
                ..node_info(node)
            });
            Nodes {
                cluster: Some(status.cluster.to_string()),
                epoch: status.epoch,
                this_node: status.this_node.to_string(),
                leader: status.leader.map(|leader| leader.to_string()),
                healthy: status.healthy,
                tolerates: status.tolerates,
                nodes: nodes.collect(),
                warnings: status.warnings,
            }
        })
    }

    fn change<'a>(
        &'a self,
        change: NodeChange<'a>,
        node: &'a str,
    ) -> BoxFuture<'a, Result<NodeId, NodeChangeError>> {
        Box::pin(async move {
            let result = match change {
                NodeChange::CheckDrain(_) => {
                    self.node.preview_drain(node).map(|preview| preview.node)
                }
                NodeChange::Drain(_) => self.node.drain(node).await,
                NodeChange::CancelDrain(_) => self.node.cancel_drain(node).await,
                NodeChange::Remove(_) => self.node.remove(node).await,
                NodeChange::RemoveAcceptingLoss(_) => self.node.remove_accepting_loss(node).await,
            };
            result.map_err(|error| match error {
                ChangeError::UnknownNode(_) => NodeChangeError::UnknownNode(error.to_string()),
                ChangeError::Unavailable(_) => NodeChangeError::Unavailable(error.to_string()),
                _ => NodeChangeError::Rejected(error.to_string()),
            })
        })
    }

    fn overview(&self, mut overview: Overview) -> BoxFuture<'_, Overview> {
        Box::pin(async move {
            let status = self.node.status();
            for report in self.reports.collect(&status, &Query::Overview).await {
                merge::add_overview(&mut overview, report);
            }
            merge::add_cluster_alerts(&mut overview, &status);
            overview
        })
    }

    fn metrics(&self, local: Metrics, list: ListMetrics) -> BoxFuture<'_, Metrics> {
        Box::pin(async move {
            let range = list.range;
            let reports = self.reports.collect(&self.node.status(), &Query::Metrics(list)).await;
            merge::sum_metrics(local, reports.into_iter().map(|report| report.body), range)
        })
    }
}

fn node_info(node: NodeStatus) -> NodeInfo {
    NodeInfo {
        id: node.id.to_string(),
        address: Some(node.address),
        role: match node.role {
            Role::Voter => NodeRole::Voter,
            Role::Learner => NodeRole::Learner,
        },
        state: match node.state {
            coffer_cluster::NodeState::Joining => NodeState::Joining,
            coffer_cluster::NodeState::Up => NodeState::Up,
            coffer_cluster::NodeState::Draining => NodeState::Draining,
            coffer_cluster::NodeState::Away => NodeState::Away,
        },
        version: node.version,
        applied: node.applied,
        stored: node.stored,
        drives: Vec::new(),
        clock_offset_millis: None,
    }
}

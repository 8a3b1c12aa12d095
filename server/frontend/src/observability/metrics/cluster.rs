//! Metrics of the cluster as this node sees it. A store without peers has none.

use std::fmt;
use std::time::Duration;

use coffer_cluster::{ConsensusStats, Node, NodeState};
use prometheus_client::encoding::EncodeMetric;
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;

use super::MetricWriter;

/// The values of one scrape.
#[derive(Default)]
pub(super) struct ClusterMetrics {
    healthy: bool,
    tolerates: u32,
    tolerates_zone: bool,
    rebuild_fits: bool,
    slow_links: usize,
    epoch: u64,
    nodes: Vec<NodeState>,
    consensus: ConsensusStats,
}

impl ClusterMetrics {
    pub(super) fn of(node: &Node) -> Self {
        let status = node.status();
        Self {
            healthy: status.healthy,
            tolerates: status.tolerates,
            tolerates_zone: status.tolerates_zone == Some(true),
            rebuild_fits: node.engine().rebuild_fits() == Some(true),
            slow_links: node.engine().slow_links().len(),
            epoch: status.epoch,
            nodes: status.nodes.iter().map(|node| node.state).collect(),
            consensus: node.stats(),
        }
    }
}

impl MetricWriter<'_, '_> {
    pub(super) fn cluster(&mut self, values: &ClusterMetrics) -> Result<(), fmt::Error> {
        let help = "1 if all nodes are up, with full redundancy";
        self.gauge("cluster_healthy", help, values.healthy.into())?;
        let help = "How many more nodes may fail without an outage";
        self.gauge("cluster_tolerated_failures", help, values.tolerates.into())?;
        let help = "1 if the cluster has zones, and any one may fail without an outage";
        self.gauge("cluster_tolerates_zone", help, values.tolerates_zone.into())?;
        let help = "1 if all drives are up, and any one node could be rebuilt on the others";
        self.gauge("cluster_rebuild_fits", help, values.rebuild_fits.into())?;
        let help = "Nodes that this node avoids because they respond slowly";
        self.gauge("cluster_slow_links", help, values.slow_links as u64)?;
        let help = "Changes of members, roles, addresses and drives";
        self.gauge("cluster_epoch", help, values.epoch)?;
        let states = [NodeState::Joining, NodeState::Up, NodeState::Draining, NodeState::Away];
        let counts = states.map(|state| {
            let count = values.nodes.iter().filter(|node| **node == state).count();
            (state.as_str().to_owned(), count as u64)
        });
        self.gauges("cluster_nodes", "Nodes of the cluster", "state", counts)?;
        self.consensus(&values.consensus)
    }

    fn consensus(&mut self, stats: &ConsensusStats) -> Result<(), fmt::Error> {
        self.gauge("cluster_has_leader", "1 if this node knows a leader", stats.has_leader.into())?;
        self.gauge("cluster_is_leader", "1 if this node is the leader", stats.is_leader.into())?;
        self.gauge("cluster_term", "The current raft term", stats.term)?;
        let help = "The last entry that this node knows to be committed";
        self.gauge("cluster_committed_index", help, stats.committed)?;
        let help = "The last entry that this node has applied";
        self.gauge("cluster_applied_index", help, stats.applied)?;
        self.gauge("cluster_log_entries", "Entries in the consensus log", stats.log_entries)?;
        self.gauge("cluster_log_bytes", "Approximate size of the consensus log", stats.log_bytes)?;
        let help = "Terms in which this node has seen a leader";
        self.counter("cluster_leader_changes", help, stats.leader_changes)?;
        self.counter("cluster_proposals", "Commands submitted on this node", stats.proposals)?;
        let help = "Commands whose outcome this node did not learn in time";
        self.counter("cluster_unknown_outcomes", help, stats.unknown_outcomes)?;
        self.counter("cluster_barriers", "Read barriers on this node", stats.barriers)?;
        let help = "Requests for the leader's commit position, which barriers share";
        self.counter("cluster_barrier_rounds", help, stats.barrier_rounds)?;
        self.counter("cluster_log_flushes", "Flushes of the consensus log", stats.flushes)?;
        let encoder = self.encoder.encode_descriptor(
            "cluster_log_flush_seconds",
            "Time spent flushing the consensus log",
            None,
            MetricType::Counter,
        )?;
        ConstCounter::new(Duration::from_micros(stats.flush_micros).as_secs_f64()).encode(encoder)
    }
}

#[cfg(test)]
mod example {
    use prometheus_client::collector::Collector;
    use prometheus_client::encoding::DescriptorEncoder;

    use super::*;
    use crate::observability::metrics::Metrics;

    #[derive(Debug)]
    struct Example;

    impl Collector for Example {
        fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
            MetricWriter { encoder: &mut encoder }.cluster(&ClusterMetrics::default())
        }
    }

    impl Metrics {
        /// Adds the cluster's metrics without a cluster, for the reference page.
        pub(crate) fn with_example_cluster(mut self) -> Self {
            self.registry.register_collector(Box::new(Example));
            self
        }
    }
}

//! What an operator should correct although the cluster may be serving, for status and for the log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::jobs::Step;
use coffer_storage_engine::ports::network::NetworkError;
use coffer_storage_engine::replica::{Phase, Topology};
use coffer_types::NodeId;

use super::NodeState;
use crate::membership::client::advice;
use crate::membership::clocks::CLOCK_OFFSET_MAX_MS;
use crate::membership::member::Member;
use crate::membership::peers::PeerRecord;
use crate::membership::pings::AWAY_AFTER;
use crate::membership::protocol::{Condition, Report};
use crate::membership::zones;
use crate::tasks::lock;

/// A problem is logged once, when two checks in a row have found it.
const LOG_EVERY: Duration = Duration::from_secs(5);

/// Whether all nodes have the same settings digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Agreement {
    /// They do, as far as each was last heard.
    All,
    /// Some node has not said since this one started.
    Unknown,
    /// The nodes at these addresses have another.
    Differs(Vec<String>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Problem {
    Away(NodeId),
    Unwritable(NodeId),
    /// It responds, but its own pings fail. This is normal for a moment after it was away.
    OneWay(NodeId),
    Clock(NodeId),
    Encryption(NodeId),
    Settings,
    NoSpace,
    Cut {
        from: NodeId,
        to: NodeId,
    },
    SlowLinks(NodeId),
    Zones,
    Rival,
}

impl Problem {
    /// The server logs settings that differ, since it is the one to ignore them. A cut is logged by
    /// its two nodes, slow links come and go, and zones are set one node at a time.
    fn is_logged(self) -> bool {
        !matches!(self, Self::Settings | Self::Cut { .. } | Self::SlowLinks(_) | Self::Zones)
    }
}

pub(super) fn agreement(member: &Member) -> Agreement {
    let Some(own) = member.config.settings_digest else { return Agreement::Unknown };
    let (topology, peers) = (member.topology(), lock(&member.peers));
    let (mut differing, mut agreement) = (Vec::new(), Agreement::All);
    for (node, info) in topology.nodes.iter().filter(|(node, _)| **node != member.id.node) {
        match peers.get(node).and_then(|peer| peer.report.as_ref()?.settings_digest) {
            Some(digest) if digest != own => differing.push(info.address.clone()),
            None if info.phase != Phase::Joining => agreement = Agreement::Unknown,
            _ => {}
        }
    }
    if differing.is_empty() { agreement } else { Agreement::Differs(differing) }
}

pub(super) fn current(member: &Member) -> BTreeMap<Problem, String> {
    let topology = member.topology();
    let records = member.records(&topology);
    let mut found = link_problems(member.id.node, &topology, &records);
    let deferred = zones::next_change(member, &topology, &records).err().map(|it| it.to_string());
    found.extend(
        deferred.or_else(|| zone_problem(&topology, &records)).map(|text| (Problem::Zones, text)),
    );
    // The previous release reports the setting only once it has started.
    let encrypts = |record: &PeerRecord| {
        record.current().filter(|report| report.is_ready).map(|report| report.encrypts_by_default)
    };
    let any_encrypts = records.values().any(|record| encrypts(record) == Some(true));
    for (node, record) in records {
        let info = &topology.nodes[&node];
        let address = &info.address;
        // A node that is fetching its snapshot responds, but not to pings.
        let is_starting = NodeState::of(info, &record) == NodeState::Joining
            && matches!(record.error, Some(NetworkError::NotListening | NetworkError::Closed));
        let has_settled = member.now() > member.started_at + AWAY_AFTER;
        if !is_starting
            && let Some((problem, text)) = node_problem(node, &record, &member.config.advertise)
            && (has_settled || problem != Problem::OneWay(node))
        {
            found.insert(problem, format!("the node {address} {text}"));
        }
        if any_encrypts && encrypts(&record) == Some(false) {
            let text = format!(
                "encryption.by_default is off on {address} but on elsewhere, and that node \
                 encrypts only because of the others: give all nodes the same setting"
            );
            found.insert(Problem::Encryption(node), text);
        }
        let offset = record.clock_offset_ms.filter(|_| record.is_up()).unwrap_or(0);
        if offset.unsigned_abs() > CLOCK_OFFSET_MAX_MS {
            let seconds = (offset.unsigned_abs() + 500) / 1000;
            let direction = if offset > 0 { "ahead of" } else { "behind" };
            let text = format!(
                "the clock of {address} is {seconds} s {direction} that of {}: synchronize the \
                 clocks, for example with NTP",
                member.config.advertise
            );
            found.insert(Problem::Clock(node), text);
        }
    }
    if let Agreement::Differs(addresses) = agreement(member) {
        let text = format!(
            "the root key or the configured accounts differ between {} and {}: the stored ones stay \
             in effect until all nodes have the same settings",
            member.config.advertise,
            addresses.join(", ")
        );
        found.insert(Problem::Settings, text);
    }
    if let Some(address) = &lock(&member.findings).rival {
        let text = format!(
            "{address} was recovered separately, so two clusters serve this store: stop one, and see \
             \"After losing the majority\" in docs/operations/cluster.md"
        );
        found.insert(Problem::Rival, text);
    }
    if member.engine.shard_safety().lacks_space {
        let text = "shards must move, but no node has space for them beside the uploads of clients: \
                    bring back or replace missing nodes, add drives, or delete objects";
        found.insert(Problem::NoSpace, text.to_owned());
    }
    found
}

/// Why zones that are configured do not protect the cluster. One zone for all nodes promises nothing.
fn zone_problem(topology: &Topology, records: &BTreeMap<NodeId, PeerRecord>) -> Option<String> {
    let up = || records.iter().filter_map(|(node, it)| Some((node, &it.current()?.location.zone)));
    let zones: BTreeSet<_> = up().map(|(_, zone)| zone).collect();
    if zones.len() < 2 {
        return None;
    }
    if let Some((node, _)) = up().find(|(_, zone)| zone.is_none()) {
        let address = &topology.nodes[node].address;
        return Some(format!(
            "the node {address} has no zone, but others do: set its cluster.zone"
        ));
    }
    (!topology.has_zones()).then(|| "zones are ignored until there are three".to_owned())
}

/// What the nodes report about their links to nodes that are up.
fn link_problems(
    own: NodeId,
    topology: &Topology,
    records: &BTreeMap<NodeId, PeerRecord>,
) -> BTreeMap<Problem, String> {
    let address = |node: NodeId| topology.nodes[&node].address.as_str();
    let up = || records.iter().filter_map(|(node, record)| Some((*node, record.current()?)));
    let mut found = BTreeMap::new();
    for (to, target) in up() {
        let mut slow_from = Vec::new();
        for (from, source) in up() {
            // A node that has just started has not reached all others yet.
            let are_ready = source.is_ready && target.is_ready;
            if to != own && are_ready && source.location.unreachable.contains(&to) {
                let text = format!(
                    "the node {} cannot reach {}: check the network between them",
                    address(from),
                    address(to)
                );
                found.insert(Problem::Cut { from, to }, text);
            } else if source.location.slow.contains(&to) {
                slow_from.push(address(from));
            }
        }
        if !slow_from.is_empty() {
            let text = format!(
                "the link to {} from {} is slow, so uploads avoid that node: check its network and \
                 its drives",
                address(to),
                slow_from.join(" and ")
            );
            found.insert(Problem::SlowLinks(to), text);
        }
    }
    found
}

fn node_problem(node: NodeId, record: &PeerRecord, own_address: &str) -> Option<(Problem, String)> {
    let Some(report) = record.current() else {
        // The caller has named the node already.
        let reason = advice(record.error.as_ref()?).replacen("the node ", "it ", 1);
        return Some((Problem::Away(node), format!("is offline: {reason}")));
    };
    if let Some(text) = write_problem(report) {
        return Some((Problem::Unwritable(node), text.to_owned()));
    }
    (!record.reaches_us && report.is_ready).then(|| {
        let advice = "check cluster.advertise, and that UDP is not blocked";
        (Problem::OneWay(node), format!("cannot reach {own_address}: {advice}"))
    })
}

fn write_problem(report: &Report) -> Option<&'static str> {
    Some(match (report.is_log_full, report.condition == Condition::Failed) {
        (true, true) => {
            "is full and cannot write its log: free space on its drives, or stop and remove it"
        }
        // A second drive would only mirror the full one.
        (true, false) => {
            "is full, so writes are rejected: free space on its drives, delete objects, or drain \
             or stop it"
        }
        // `coffer drive add` needs a read barrier, which this node cannot pass.
        (false, true) => {
            "cannot write its log: check its drives with `coffer status` there, and bring back \
             any other voters; replacing its drives takes a restart"
        }
        (false, false) => return None,
    })
}

pub(super) async fn log(member: Arc<Member>) {
    let mut debounce = Debounce::default();
    loop {
        member.sleep(LOG_EVERY).await;
        let step = Step::begin();
        for text in debounce.confirmed(current(&member)) {
            tracing::warn!("{text}");
        }
        step.succeed();
    }
}

#[derive(Default)]
struct Debounce {
    seen: BTreeSet<Problem>,
    logged: BTreeSet<Problem>,
}

impl Debounce {
    /// The texts of the problems that the previous check found too, unless they were logged since.
    fn confirmed(&mut self, found: BTreeMap<Problem, String>) -> Vec<String> {
        self.logged.retain(|problem| found.contains_key(problem));
        let seen = std::mem::replace(&mut self.seen, found.keys().copied().collect());
        let mut is_due = |problem: Problem| {
            problem.is_logged() && seen.contains(&problem) && self.logged.insert(problem)
        };
        found.into_iter().filter(|(problem, _)| is_due(*problem)).map(|(_, text)| text).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_returning_node_is_not_logged_as_cut_off() {
        let node = NodeId::from_bytes([1; 16]);
        let mut debounce = Debounce::default();
        let mut check = |record: &PeerRecord| {
            debounce.confirmed(node_problem(node, record, "here").into_iter().collect())
        };
        let mut record = PeerRecord::unheard(Duration::ZERO);
        record.error = Some(NetworkError::Closed);
        assert!(check(&record).is_empty());
        record.away_since = None;
        record.report = Some(Report { is_ready: true, ..Report::default() });
        assert!(check(&record).is_empty(), "its own pings get some time to recover");
        assert!(check(&record)[0].starts_with("cannot reach here"));
        assert!(check(&record).is_empty(), "it is logged once");
    }
}

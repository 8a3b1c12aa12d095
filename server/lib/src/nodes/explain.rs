//! Says why a cluster is not healthy, in the same words for `node list`, `status` and the console.

use std::collections::BTreeMap;

use coffer_cluster::{ClusterStatus, Node, NodeState, NodeStatus};
use coffer_environment::units::{bytes, count};
use coffer_mgmt_api::{Alert, AlertKind, Severity};
use coffer_storage_engine::engine::{ParityEffect, Rebalancing};

use super::parity;

const NO_LEADER: &str = "the cluster has no leader, so this node rejects reads and writes: a \
                         majority of the voters must run and reach each other";

/// One sentence for each problem. A cluster that is not healthy has at least one.
pub(super) fn problems(status: &ClusterStatus, rebalancing: &Rebalancing) -> Vec<String> {
    let mut problems = status.warnings.clone();
    if status.leader.is_none() {
        problems.insert(0, NO_LEADER.to_owned());
    } else if !status.healthy {
        let responding = status
            .nodes
            .iter()
            .filter(|node| matches!(node.state, NodeState::Up | NodeState::Draining));
        for node in responding.filter(|node| rebalancing.offline_drives.contains(&node.id)) {
            let address = &node.address;
            problems
                .push(format!("a drive of {address} is offline: see `coffer node list --drives`"));
        }
        problems.extend(data_at_risk(rebalancing));
        problems.extend(activity(status, rebalancing).map(str::to_owned));
        if problems.is_empty() {
            let text = "a node or drive is catching up, or needs a scrub: see `coffer node list \
                        --drives`";
            problems.push(text.to_owned());
        }
    }
    problems
}

/// The problems as alerts: one for each node that they name, and one for the rest. So a second
/// failure starts a new alert, and a changing figure does not.
pub(super) fn alerts(
    node: &Node,
    status: &ClusterStatus,
    own_address: &str,
    missing_nodes: &[String],
) -> Vec<Alert> {
    let rebalancing = node.engine().rebalancing();
    let mut problems = problems(status, &rebalancing);
    let isolation = match status.leader {
        None => Some(problems.remove(0)),
        Some(_) => node.readiness().err().map(|reason| reason.to_string()),
    };
    let isolation = isolation.map(|why| Alert::new(AlertKind::NoLeader, why).on_node(own_address));
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for problem in problems {
        let words = problem.split([' ', ',']).map(|word| word.trim_end_matches(':'));
        let mut named = words.filter(|word| status.nodes.iter().any(|it| it.address == *word));
        groups.entry(named.next().map(str::to_owned)).or_default().push(problem.clone());
    }
    for address in missing_nodes {
        let unreported = || vec![format!("the node {address} has not reported its alerts")];
        groups.entry(Some(address.clone())).or_insert_with(unreported);
    }
    let is_data_at_risk = data_at_risk(&rebalancing).is_some();
    let alerts = groups.into_iter().map(|(address, mut problems)| {
        let alert = Alert::new(AlertKind::Nodes, problems.remove(0)).with_details(problems);
        match address {
            Some(address) => alert.about(address),
            None if is_data_at_risk => Alert { severity: Severity::Critical, ..alert },
            None => alert,
        }
    });
    isolation.into_iter().chain(alerts).collect()
}

/// What would make a cluster safer, although nothing is wrong with it.
pub(super) fn advice(node: &Node, older_version_on: &[String]) -> Vec<String> {
    let (engine, mut advice) = (node.engine(), Vec::new());
    if !older_version_on.is_empty() {
        let older = older_version_on.join(", ");
        advice.push(format!(
            "an older version runs on {older}: upgrade or remove those nodes to finish the upgrade, which \
             cannot be undone"
        ));
    }
    if engine.rebuild_fits() == Some(false) {
        let text = "the rebuild of a lost node would not fit on the others, so some objects would \
                    lack redundancy until it is replaced: add a node or drives";
        advice.push(text.to_owned());
    }
    advice.extend(parity::recommended(engine).map(|ParityEffect { parity, tolerates, .. }| {
        format!(
            "with parity {parity}, {tolerates} nodes could fail: see `coffer node parity {parity} \
             --dry-run`"
        )
    }));
    advice
}

fn data_at_risk(rebalancing: &Rebalancing) -> Option<String> {
    let counted = rebalancing.redundancy?;
    if counted.unreadable.extents > 0 {
        return Some(format!(
            "{} cannot be read: bring back the missing nodes and drives, or restore or delete what \
             `coffer object unreadable` lists",
            count(counted.unreadable.objects, "object")
        ));
    }
    let last_copy = counted.last_copy.bytes;
    (last_copy > 0).then(|| format!("{} of objects have no redundancy left", bytes(last_copy)))
}

/// What the cluster is doing about it, or waiting for.
fn activity(status: &ClusterStatus, rebalancing: &Rebalancing) -> Option<&'static str> {
    let any = |state| status.nodes.iter().any(|node| node.state == state);
    // A replacement has the address of the node that it replaces.
    let is_awaited = |node: &NodeStatus| {
        status.nodes.iter().all(|it| it.address != node.address || it.state == NodeState::Away)
    };
    let lacks_shards = rebalancing
        .redundancy
        .is_some_and(|counted| counted.reduced.extents > 0 || counted.last_copy.extents > 0);
    Some(if rebalancing.moving.is_some() {
        "data is being moved: `coffer status` shows the progress"
    } else if rebalancing.is_paused && (lacks_shards || any(NodeState::Draining)) {
        "rebuilds and drains are paused: resume them with `coffer drive throttle 33`"
    } else if status.nodes.iter().any(is_awaited) && lacks_shards {
        "the shards of a missing node are rebuilt only after `heal_after`, or once it is removed \
         or replaced, and as far as they fit"
    } else if any(NodeState::Draining) {
        "a drain is running; it also waits for earlier uploads, a backup, and missing nodes"
    } else if any(NodeState::Joining) {
        "a node is joining"
    } else if status.nodes.len() < 3 {
        "the cluster has fewer than three nodes: start the others"
    } else if rebalancing.redundancy.is_none() {
        "redundancy is being verified"
    } else {
        return None;
    })
}

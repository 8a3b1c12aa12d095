//! Combines the alerts of several nodes into a list that is the same on each of them.

use std::collections::BTreeMap;

use coffer_mgmt_api::{Alert, AlertKind};

/// What one node reports.
pub struct NodeAlerts {
    /// Its address.
    pub address: String,
    /// Whether it leads the cluster.
    pub is_leader: bool,
    /// Its local alerts.
    pub alerts: Vec<Alert>,
}

/// Whose word counts for a kind of alert.
#[derive(PartialEq, Eq)]
enum Scope {
    /// Each node reports its own problem.
    Node,
    /// Any node may notice the one problem.
    Shared,
    /// Only the leader knows the latest attempt.
    Leader,
}

fn scope(alert: &Alert) -> Scope {
    use AlertKind as Kind;
    match alert.known_kind() {
        Some(
            Kind::Backup
            | Kind::BackupKey
            | Kind::BackupTiers
            | Kind::Paused
            | Kind::NoBackup
            | Kind::OneCopy
            | Kind::Site
            | Kind::Replication
            | Kind::Notification
            | Kind::Target
            | Kind::Report
            | Kind::Policies
            | Kind::KeysUnused
            | Kind::AlertDelivery,
        ) => Scope::Leader,
        Some(
            Kind::Provider
            | Kind::Certificate
            | Kind::Repository
            | Kind::Provisioning
            | Kind::WritesSlowed,
        ) => Scope::Shared,
        _ => Scope::Node,
    }
}

/// The alerts of a cluster. Without the leader's report, the other nodes' knowledge has to do.
pub fn merge(mut nodes: Vec<NodeAlerts>) -> Vec<Alert> {
    nodes.sort_by_cached_key(|node| (!node.is_leader, node.address.clone()));
    let has_leader = nodes.iter().any(|node| node.is_leader);
    // What stops the writes of the whole cluster is reported by every node.
    let is_everywhere = |alert: &Alert| {
        let is_same = |it: &Alert| it.id == alert.id && it.message == alert.message;
        alert.known_kind() == Some(AlertKind::WritesRefused)
            && nodes.iter().all(|node| node.alerts.iter().any(is_same))
    };
    let mut merged = BTreeMap::new();
    for node in &nodes {
        for alert in node.alerts.iter().cloned() {
            let alert = match scope(&alert) {
                Scope::Leader if has_leader && !node.is_leader => continue,
                Scope::Node if !is_everywhere(&alert) => alert.on_node(&node.address),
                _ => alert,
            };
            merged.entry(alert.id.clone()).or_insert(alert);
        }
    }
    merged.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(leader: &str, reports: [(&str, &[AlertKind]); 2]) -> Vec<String> {
        let nodes = reports.map(|(address, kinds)| NodeAlerts {
            address: address.to_owned(),
            is_leader: address == leader,
            alerts: kinds.iter().map(|kind| Alert::new(*kind, String::new())).collect(),
        });
        merge(nodes.into()).into_iter().map(|alert| alert.id).collect()
    }

    #[test]
    fn each_kind_is_taken_from_the_nodes_that_know() {
        use AlertKind::{Backup, Clock, Provider, Target, WritesRefused};
        assert_eq!(ids("a", [("a", &[Clock]), ("b", &[Clock])]), ["clock@a", "clock@b"]);
        assert_eq!(ids("a", [("a", &[Provider]), ("b", &[Provider])]), ["provider"]);
        assert_eq!(ids("a", [("a", &[]), ("b", &[Provider, Target, Backup])]), ["provider"]);
        assert_eq!(ids("b", [("a", &[]), ("b", &[Backup])]), ["backup"]);
        assert_eq!(ids("none", [("a", &[Backup]), ("b", &[Backup])]), ["backup"]);
        assert_eq!(ids("a", [("a", &[]), ("b", &[WritesRefused])]), ["writesRefused@b"]);
        assert_eq!(ids("a", [("a", &[WritesRefused]), ("b", &[WritesRefused])]), ["writesRefused"]);
    }
}

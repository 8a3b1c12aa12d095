//! Notifications, their targets, and replication. The scripts are in `tests/clients/events/`.

use std::time::Duration;

use coffer_tests::{event_script, installed};

const LIMIT: Duration = Duration::from_mins(5);

#[test]
fn targets() {
    event_script("targets.py").passes(11, LIMIT);
}

#[test]
fn notifications() {
    let mc = installed("bin/mc");
    event_script("notifications.py").env("MC", &mc).passes(10, LIMIT);
}

#[test]
fn slow_webhooks() {
    event_script("slow_peers.py").arg("Webhooks").passes(4, LIMIT);
}

#[test]
fn slow_links() {
    event_script("slow_peers.py").arg("Links").passes(3, LIMIT);
}

#[test]
fn rejected_events() {
    event_script("rejected.py").arg("Rejected").passes(5, LIMIT);
}

#[test]
fn rejected_events_in_a_cluster() {
    event_script("rejected.py").arg("InACluster").passes(1, LIMIT);
}

#[test]
fn consumers_of_minio() {
    event_script("minio_consumers.py").passes(4, LIMIT);
}

#[test]
fn replication() {
    event_script("replication.py").passes(18, LIMIT);
}

#[test]
fn ledger_under_crashes() {
    event_script("ledger.py").arg("Ledger.test_crashes_of_both_stores").passes(1, LIMIT);
}

#[test]
fn checks() {
    event_script("checks.py").passes(14, LIMIT);
}

#[test]
fn commands() {
    event_script("commands.py").passes(2, LIMIT);
}

//! Clusters of real processes. The scripts are in `tests/clients/cluster/`, and start their own
//! nodes.

use std::time::Duration;

use coffer_tests::cluster_script;

const LIMIT: Duration = Duration::from_mins(10);

#[test]
fn founding() {
    cluster_script("founding.py").passes(6, LIMIT);
}

#[test]
fn porcupine_accepts_the_history_of_real_processes_and_rejects_a_stale_read() {
    let checker = coffer_tests::installed("bin/linearizability");
    cluster_script("histories.py").env("CHECKER", &checker).passes(5, LIMIT);
}

#[test]
fn clients_go_on_while_nodes_fail() {
    cluster_script("failures.py").arg("Failover.test_each_node_is_killed").passes(1, LIMIT);
}

#[test]
fn a_paused_node_does_not_blame_the_others() {
    cluster_script("failures.py").arg("Pause").passes(1, LIMIT);
}

#[test]
fn a_node_that_is_cut_off_serves_nothing_and_catches_up() {
    if cluster_script("namespaces.py").start().wait().is_ok_and(|status| status.success()) {
        cluster_script("failures.py").arg("CutOff.test_the_leader").passes(1, LIMIT);
    } else {
        coffer_tests::skip("network namespaces need root and iproute2");
    }
}

#[test]
fn everything_works_through_any_node() {
    cluster_script("any_node.py").passes(17, LIMIT);
}

#[test]
fn a_backup_restores_to_one_machine() {
    cluster_script("maintenance.py").arg("Backup").passes(1, LIMIT);
}

#[test]
fn traces_and_acme_settings() {
    cluster_script("traces.py").arg("Contents").passes(5, LIMIT);
    cluster_script("acme.py").arg("Settings").passes(1, LIMIT);
}

#[test]
fn forwarding_and_settings() {
    cluster_script("forwarding.py").passes(9, LIMIT);
}

#[test]
fn key_rotation_and_handover() {
    cluster_script("operations.py").arg("UnderLoad").passes(2, LIMIT);
}

#[test]
fn repairs_by_removing_nodes() {
    cluster_script("repairs.py").arg("Removal").passes(4, LIMIT);
}

#[test]
fn repairs_by_recovering_from_a_survivor() {
    cluster_script("repairs.py").arg("Recovery").passes(3, LIMIT);
}

#[test]
fn repairs_of_a_damaged_member() {
    cluster_script("repairs.py").arg("DamagedMember").passes(5, LIMIT);
}

#[test]
fn a_power_cut_destroys_drives_of_two_nodes() {
    cluster_script("two_drives.py").arg("PowerCut").passes(2, LIMIT);
}

#[test]
fn a_node_returns_with_only_its_older_drive() {
    cluster_script("two_drives.py").arg("OlderDrive").passes(1, LIMIT);
}

#[test]
fn repairs_with_a_late_survivor() {
    cluster_script("losses.py").arg("LateSurvivor").passes(3, LIMIT);
}

#[test]
fn repairs_from_a_backup() {
    cluster_script("losses.py").arg("FromBackup").passes(3, LIMIT);
}

#[test]
fn zones_parity_and_a_new_disk() {
    cluster_script("rollouts.py").arg("Changes").passes(1, LIMIT);
}

#[test]
fn requests_are_traced_and_nodes_examined_through_any_node() {
    cluster_script("diagnostics.py").passes(5, LIMIT);
}

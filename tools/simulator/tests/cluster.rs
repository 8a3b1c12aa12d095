//! Runs with several nodes. `make test` and `make soak` run many more seeds.

use coffer_simulator::{ClusterFault, ClusterOptions, ClusterScenario, RunOptions, RunReport, run};

fn play(seed: u64) -> RunReport {
    let cluster = ClusterOptions {
        scenarios: vec![ClusterScenario::Random],
        faults: vec![ClusterFault::Partition, ClusterFault::PowerCut, ClusterFault::Join],
        nodes: Some(3..=3),
        exports_history: true,
    };
    let options = RunOptions { cuts: 2, drives: Some(1..=2), ..RunOptions::default() };
    run(seed, &RunOptions { cluster: Some(cluster), ..options })
}

#[test]
fn a_cluster_replays_event_by_event() {
    let [first, again, other] = [1, 1, 2].map(play);
    assert_eq!(first.failure, None);
    assert!(first.drive_events.contains_key("node joined"));
    assert_eq!(first.trace, again.trace);
    assert_eq!(first.history, again.history);
    assert_ne!(first.history, other.history);
}

#[test]
fn the_level_rises_with_the_last_upgrade_and_older_versions_are_rejected() {
    let cluster = ClusterOptions {
        scenarios: vec![ClusterScenario::Upgrade],
        nodes: Some(3..=3),
        ..ClusterOptions::default()
    };
    let options = RunOptions { operations: 20, drives: Some(1..=1), ..RunOptions::default() };
    let report = run(0, &RunOptions { cluster: Some(cluster), ..options });
    assert_eq!(report.failure, None);
    assert_eq!(report.drive_events["older version rejected"], 2);
}

#[test]
fn a_panic_in_any_job_of_a_node_shows_and_loses_nothing() {
    let cluster = ClusterOptions {
        scenarios: vec![ClusterScenario::Panics],
        nodes: Some(3..=3),
        ..ClusterOptions::default()
    };
    let options = RunOptions { operations: 10, drives: Some(1..=1), ..RunOptions::default() };
    let report = run(0, &RunOptions { cluster: Some(cluster), ..options });
    assert_eq!(report.failure, None);
    assert!(report.drive_events.contains_key("job died"));
}

#[test]
fn repairs_growth_and_bad_links_cause_no_outage() {
    use ClusterScenario::{BadLinks, Grow, Rebuild, Wipe, Zones};
    for scenario in [Rebuild, Grow, Wipe, Zones, BadLinks] {
        let nodes = if scenario == Zones { 4..=4 } else { 3..=3 };
        let cluster = ClusterOptions {
            scenarios: vec![scenario],
            nodes: Some(nodes),
            ..ClusterOptions::default()
        };
        let options = RunOptions { operations: 10, drives: Some(1..=1), ..RunOptions::default() };
        let report = run(0, &RunOptions { cluster: Some(cluster), ..options });
        assert_eq!(report.failure, None, "{scenario:?}");
    }
}

#[test]
fn half_of_the_drives_start_a_node_only_if_they_are_current() {
    let cluster = ClusterOptions {
        scenarios: vec![ClusterScenario::LostDrives],
        ..ClusterOptions::default()
    };
    let options = RunOptions { operations: 10, cluster: Some(cluster), ..RunOptions::default() };
    let report = run(0, &options);
    assert_eq!(report.failure, None);
    assert!(report.drive_events.contains_key("started on half of the drives"));
}

#[test]
fn status_keeps_saying_that_a_rebuild_lacks_space_while_a_few_extents_fit() {
    let cluster =
        ClusterOptions { scenarios: vec![ClusterScenario::Rebuild], ..ClusterOptions::default() };
    let report = run(621, &RunOptions { cluster: Some(cluster), ..RunOptions::default() });
    assert_eq!(report.failure, None);
}

#[test]
fn a_new_leader_reports_health_from_the_mark_before_it_counts_everything() {
    let cluster = ClusterOptions {
        scenarios: vec![ClusterScenario::Marks],
        nodes: Some(3..=3),
        ..ClusterOptions::default()
    };
    let options =
        RunOptions { operations: 10, cuts: 8, drives: Some(1..=1), ..RunOptions::default() };
    let report = run(2, &RunOptions { cluster: Some(cluster), ..options });
    assert_eq!(report.failure, None);
    assert!(report.drive_events.contains_key("healthy from a mark"));
    assert!(report.drive_events.contains_key("mark kept by a full pass"));
    assert!(!report.drive_events.contains_key("mark dropped by a full pass"));
}

#[test]
fn a_request_that_outlives_its_store_is_told_to_try_again() {
    let cluster =
        ClusterOptions { scenarios: vec![ClusterScenario::Random], ..ClusterOptions::default() };
    let report = run(24, &RunOptions { cluster: Some(cluster), ..RunOptions::default() });
    assert_eq!(report.failure, None);
}

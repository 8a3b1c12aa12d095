//! Scenarios with full and changing drives, and with wrong clocks. `make test` and `make soak` run many more seeds.

use coffer_simulator::{RunOptions, RunReport, Scenario, run};

fn play(scenario: Scenario, seed: u64) -> RunReport {
    run(seed, &RunOptions { scenarios: vec![scenario], ..RunOptions::default() })
}

fn assert_passes(scenario: Scenario, seed: u64, event: &str) {
    let report = play(scenario, seed);
    assert_eq!(report.failure, None, "seed {seed}");
    assert!(report.drive_events.contains_key(event), "seed {seed} has no {event:?}");
}

#[test]
fn a_scenario_replays_event_by_event() {
    for scenario in [Scenario::CatchUp, Scenario::Spanning] {
        let (first, again, other) = (play(scenario, 1), play(scenario, 1), play(scenario, 2));
        assert_eq!(first.trace, again.trace, "{}", scenario.name());
        assert_ne!(first.trace, other.trace, "{}", scenario.name());
    }
}

#[test]
fn seeds_that_once_failed() {
    for (scenario, seed, event) in [
        (Scenario::CatchUp, 1, "failed in catch-up"),
        (Scenario::CatchUp, 19, "objects unavailable"),
        (Scenario::RotDrain, 2, "drained after rot"),
        (Scenario::Spanning, 1, "claim tested"),
        (Scenario::Spanning, 26, "upload over return"),
        (Scenario::Outage, 1, "outage"),
        (Scenario::DriveIndexRot, 11, "index rebuilt"),
        (Scenario::DriveIndexRot, 1, "last index rebuilt"),
    ] {
        assert_passes(scenario, seed, event);
    }
}

#[test]
fn a_store_becomes_healthy_after_a_loss_is_accepted_once() {
    for seed in [557, 1187, 1313] {
        assert_passes(Scenario::CatchUp, seed, "failed in catch-up");
    }
}

#[test]
fn a_full_store_accepts_deletes() {
    for (scenario, seed) in [
        (Scenario::Full, 686),
        (Scenario::Full, 784),
        (Scenario::Full, 1188),
        (Scenario::CopyOnWrite, 311),
        (Scenario::CopyOnWrite, 995),
    ] {
        assert_passes(scenario, seed, "store filled");
    }
}

#[test]
fn compaction_leaves_space_for_deletes_under_an_unnoticed_snapshot() {
    assert_passes(Scenario::CopyOnWrite, 282, "snapshot");
}

#[test]
fn a_full_mirror_is_not_read_only_after_a_kill() {
    assert_passes(Scenario::CopyOnWrite, 1501, "snapshot");
}

#[test]
fn a_copy_on_write_store_returns_space_and_accepts_writes_again() {
    for seed in [197, 526, 603, 624, 757, 883] {
        assert_passes(Scenario::CopyOnWrite, seed, "store filled");
    }
}

#[test]
fn versions_expire_on_time_and_locks_hold_while_the_clock_jumps() {
    let report = play(Scenario::Retention, 1);
    assert_eq!(report.failure, None);
    for event in ["clock jumped", "version expired", "version deleted", "locked version kept"] {
        assert!(report.drive_events.contains_key(event), "no {event:?}");
    }
}

#[test]
fn a_panic_in_any_job_shows_and_loses_nothing() {
    // One drive, and three.
    for seed in [0, 1] {
        let report = play(Scenario::Panics, seed);
        assert_eq!(report.failure, None, "seed {seed}");
        for event in ["job died", "job restarted"] {
            assert!(report.drive_events.contains_key(event), "seed {seed} has no {event:?}");
        }
    }
}

#[test]
fn backups_with_deltas_equal_their_snapshots() {
    for seed in 0..2 {
        assert_passes(Scenario::Backups, seed, "backup with deltas");
    }
}

#[test]
fn a_deletion_is_sent_although_a_replica_has_taken_its_id() {
    for seed in [135, 289, 363, 427] {
        assert_passes(Scenario::Replicas, seed, "replica added");
    }
}

#[test]
fn a_start_after_a_crash_counts_only_the_newest_extents() {
    let reports: Vec<_> = (0..10).map(|seed| play(Scenario::Crash, seed)).collect();
    assert_eq!(reports.iter().find_map(|report| report.failure.as_ref()), None);
    assert!(reports.iter().any(|report| report.drive_events.contains_key("start from marks")));
}

#[test]
fn small_objects_are_packed_repacked_and_restored() {
    let reports = [1, 3].map(|seed| play(Scenario::Packs, seed));
    assert_eq!(reports.iter().find_map(|report| report.failure.as_ref()), None);
    for event in ["packs lost", "full store repacked", "backup restored"] {
        assert!(reports.iter().any(|it| it.drive_events.contains_key(event)), "no {event:?}");
    }
}

#[test]
fn repacking_into_copies_does_not_use_up_the_reserve_of_the_other_drives() {
    assert_passes(Scenario::Packs, 987, "full store repacked");
}

#[test]
fn a_restart_rebuilds_the_drive_index_of_a_read_only_store() {
    assert_passes(Scenario::CleanStop, 140, "last index rebuilt");
}

#[test]
fn writers_wait_for_the_garbage_that_they_have_just_made() {
    for seed in [83, 126, 167] {
        assert_eq!(play(Scenario::Overwrites, seed).failure, None, "seed {seed}");
    }
}

#[test]
fn compaction_goes_on_in_free_segments_where_a_snapshot_is_possible() {
    assert_eq!(play(Scenario::Overwrites, 91).failure, None);
}

#[test]
fn a_deletion_is_sent_although_an_older_replica_has_crossed_it() {
    assert_passes(Scenario::Replicas, 589, "replica added");
}

#[test]
fn objects_in_a_tier_survive_its_failures_and_restored_backups() {
    let reports: Vec<_> = (0..20).map(|seed| play(Scenario::Tiers, seed)).collect();
    for report in &reports {
        assert_eq!(report.failure, None, "seed {}", report.seed);
    }
    for event in [
        "moved to a tier",
        "tier read rejected",
        "tiered backup restored",
        "second copy seen",
        "piece repaired",
        "restored from a tier",
        "tier drained",
    ] {
        assert!(reports.iter().any(|it| it.drive_events.contains_key(event)), "no {event:?}");
    }
}

#[test]
fn keys_in_a_key_service_survive_rotations_and_outages() {
    let reports: Vec<_> = (0..12).map(|seed| play(Scenario::KeyService, seed)).collect();
    for report in &reports {
        assert_eq!(report.failure, None, "seed {}", report.seed);
    }
    for event in ["old versions retired", "store key rotated", "service sealed", "key revoked"] {
        assert!(reports.iter().any(|it| it.drive_events.contains_key(event)), "no {event:?}");
    }
}

#[test]
fn a_discarded_rehearsal_leaves_everything_as_it_was() {
    let reports: Vec<_> = (0..8).map(|seed| play(Scenario::Rehearsal, seed)).collect();
    for report in &reports {
        assert_eq!(report.failure, None, "seed {}", report.seed);
    }
    for event in ["new bucket undone", "write undone", "removal undone", "attributes undone"] {
        assert!(reports.iter().any(|it| it.drive_events.contains_key(event)), "no {event:?}");
    }
}

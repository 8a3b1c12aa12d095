//! The engine under faults: a fixed share of what `make soak` does in full.

use coffer_simulator::{
    Aim, DiskFaults, FailureKind, Fault, Place, Restart, RunOptions, SimWorld, Summary, run,
};
use coffer_storage_engine::{Engine, EngineConfig, Limits, Sizes, StoreKeySource};

fn options(places: &[Place]) -> RunOptions {
    RunOptions { operations: 200, cuts: 6, places: places.to_vec(), ..RunOptions::default() }
}

/// Runs seeds and fails with what the first failing one saw, or if too many are undecided.
/// Stops early once `is_enough` holds.
fn seeds(
    seeds: std::ops::Range<u64>,
    options: &RunOptions,
    is_enough: impl Fn(&Summary) -> bool,
) -> Summary {
    let mut summary = Summary::default();
    for seed in seeds {
        if is_enough(&summary) {
            break;
        }
        let report = run(seed, options);
        let failure = report.failure.as_ref();
        if let Some(failure) = failure.filter(|failure| failure.kind != FailureKind::Undecided) {
            panic!("seed {seed} with {options:?}: {:?}: {}", failure.kind, failure.text);
        }
        summary.add(report);
    }
    println!("{summary}");
    assert!(summary.is_good(), "too many seeds are undecided: {summary}");
    summary
}

#[test]
fn nothing_acknowledged_is_lost_and_nothing_torn() {
    let summary = seeds(0..40, &options(&[]), |_| false);
    assert!(summary.cuts.values().sum::<u64>() > 33, "the power was hardly ever cut: {summary}");
    assert!(summary.operations > 40 * 150, "clients were hardly ever answered: {summary}");
}

#[test]
fn a_backup_names_the_failed_checkpoint_that_ended_it() {
    assert_eq!(run(80, &RunOptions { cuts: 8, ..options(&[Place::Restore]) }).failure, None);
}

/// They have the same drives, sizes and limits as then; the order of events changes with the engine.
#[test]
fn seeds_with_several_drives_that_once_failed() {
    let options = RunOptions { cuts: 8, drives: Some(1..=8), ..RunOptions::default() };
    for seed in [11, 101, 173, 297, 321, 600, 881, 962, 1_395, 1_470, 1_487] {
        assert_eq!(run(seed, &options).failure, None, "seed {seed}");
    }
}

/// Two copies write the same bytes to one key, and a third copy shares the extent of either.
#[test]
fn space_is_accounted_for_after_a_copy_of_one_of_two_equal_objects() {
    let options = RunOptions { cuts: 8, ..options(&[Place::DropPrefix]) };
    assert_eq!(run(604, &options).failure, None);
}

/// A flush fails before the indexes are verified, and a backup is waiting for that check.
#[test]
fn a_backup_does_not_wait_for_a_check_on_a_failed_drive() {
    let options = RunOptions { cuts: 8, ..options(&[Place::Restore]) };
    assert_eq!(run(32, &options).failure, None);
}

#[test]
fn every_place_is_struck() {
    for place in Place::ALL {
        let count = |summary: &Summary| summary.cuts.get(&place).copied().unwrap_or_default();
        let summary = seeds(1_000..1_030, &options(&[place]), |summary| count(summary) >= 20);
        let struck = count(&summary);
        assert!(struck >= 5, "{} was struck {struck} times: {summary}", place.name());
    }
}

#[test]
fn the_same_seed_gives_the_same_trace() {
    for seed in 0..8 {
        let (first, second) = (run(seed, &options(&[])), run(seed, &options(&[])));
        assert_eq!(first.trace, second.trace, "seed {seed}");
        assert_eq!(first.operations, second.operations, "seed {seed}");
    }
}

/// A restore has found this: the name of the folder was made durable only by whoever created it.
#[test]
fn a_folder_that_a_killed_start_has_made_outlives_a_power_cut() {
    let config = EngineConfig {
        drives: vec!["/new".into()],
        store_key: StoreKeySource::OnDrive,
        sizes: Sizes::Given(Limits::for_drive(1 << 30)),
        accept_loss: false,
        protection: coffer_storage_engine::Protection::default(),
        progress: coffer_storage_engine::StartProgress::default(),
    };
    for seed in 0..12 {
        let world = SimWorld::new(seed, DiskFaults::default());
        let formats = || {
            let opened = world.run(Engine::open(config.clone(), world.ports())).ok();
            opened.map(|opened| opened.expect("it starts").1.formatted)
        };
        world.disk().aim(Aim { place: Place::Anywhere, nth: 1 + seed % 2, fault: Fault::Kill });
        assert_eq!(formats(), None);
        world.restart(Restart::Process);
        assert_eq!(formats(), Some(true));
        world.restart(Restart::PowerCut);
        assert_eq!(formats(), Some(false), "seed {seed}");
    }
}

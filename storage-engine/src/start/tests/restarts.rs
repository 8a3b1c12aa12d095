//! A start after a clean stop does not repeat work in proportion to what the last run wrote.

use super::*;
use crate::background::scrub;
use crate::limits::PAGE_LEN;
use crate::model::all_groups;
use crate::start::{Load, StartPhase, StartReport, load};

/// Opens a store whose indexes are all checked in the background, as large ones are.
pub(super) fn open_on(world: &TestWorld, drives: u8) -> (Store, StartReport) {
    let config = EngineConfig {
        drives: (0..drives).map(|slot| format!("/drive-{slot}").into()).collect(),
        ..engine_config(Limits { index_check_max: 0, ..small_limits() })
    };
    world.runtime.run(open(config, world.ports.clone())).expect("it opens")
}

/// A new store with objects of 100 bytes, each in a WAL batch of its own.
pub(super) fn with_small_objects(world: &TestWorld, drives: u8, objects: u8) -> Store {
    let (store, _) = open_on(world, drives);
    create_bucket(world, &store);
    (0..objects).for_each(|number| try_put(world, &store, number, 100).expect("written"));
    world.runtime.run_for(Duration::from_secs(3));
    store
}

pub(super) fn stopped(drives: u8, objects: u8) -> TestWorld {
    let world = TestWorld::new();
    let store = with_small_objects(&world, drives, objects);
    world.runtime.run(close(&store)).expect("it closes");
    world
}

#[test]
fn one_drive_reads_only_the_last_wal_segment() {
    let world = stopped(1, 100);
    let (store, report) = open_on(&world, 1);
    assert!(report.replayed_bytes <= small_limits().segment_len, "{report:?}");
    (0..100).for_each(|number| assert_eq!(read(&world, &store, number), [number; 100]));
}

#[test]
fn closed_wal_segments_are_not_flushed_again() {
    for drives in [1, 3] {
        let [few, many] = [20, 250].map(|objects| {
            let world = stopped(drives, objects);
            let before = world.disk.flushes();
            let _opened = open_on(&world, drives);
            world.disk.flushes() - before
        });
        // The larger store has 16 more WAL segments. The pool's flushes vary a little.
        assert!(many < few + 12, "{drives} drives: {few} and {many} flushes");
    }
}

#[test]
fn the_recorded_index_copies_are_adopted_whatever_other_drives_hold() {
    let world = TestWorld::new();
    let store = with_small_objects(&world, 3, 1);
    let slots = store.index(GroupId::SYSTEM).mirror().slots();
    let other = (0..3).find(|slot| !slots.contains(slot)).expect("two of three have a copy");
    world.runtime.run(close(&store)).expect("it closes");
    // This copy is from a later run, so it would rank first.
    let later = world.copied(7);
    later.runtime.run(close(&open_on(&later, 3).0)).expect("it closes");
    let path = |slot| PathBuf::from(format!("/drive-{slot}/idx/group-0.redb"));
    world.disk.put(&path(other), &later.disk.device_bytes(&path(slots[0])));

    let (store, report) = open_on(&world, 3);
    assert!(report.resumed, "{report:?}");
    assert!(all_groups().all(|group| store.index(group).mirror().is_adopted()));
}

#[test]
fn a_corrupt_index_page_makes_only_its_drive_need_a_scrub() {
    for copy in 0..2 {
        let world = TestWorld::new();
        let store = with_small_objects(&world, 3, 20);
        let slot = store.index(GroupId::SYSTEM).mirror().slots()[copy];
        world.runtime.run(close(&store)).expect("it closes");
        let path = PathBuf::from(format!("/drive-{slot}/idx/group-0.redb"));
        let mut bytes = world.disk.device_bytes(&path);
        // Unused pages, too: those must not count against the other drive.
        bytes.chunks_mut(PAGE_LEN).skip(1).for_each(|page| page[9] ^= 1);
        world.disk.put(&path, &bytes);

        let (store, _) = open_on(&world, 3);
        world.runtime.run_for(Duration::from_secs(3));
        scrub::start(&store, None);
        let status = || crate::status::read(&store).expect("read");
        let needs: Vec<_> = status().drives.iter().map(|drive| drive.needs_scrub).collect();
        assert_eq!(needs, [0, 1, 2].map(|it| it == slot));
        assert!(!status().safety.is_safe);
        world.runtime.run_for(Duration::from_secs(30));
        assert!(status().safety.is_safe);
    }
}

#[test]
fn a_start_reports_its_replay_and_then_the_verification() {
    let world = TestWorld::new();
    let _killed = with_small_objects(&world, 1, 3);
    let world = world.after_kill();
    let limits = Limits { index_check_max: 0, ..small_limits() };
    let config = EngineConfig { drives: vec!["/drive-0".into()], ..engine_config(limits) };
    let copy = world.copied(1);
    let loaded = load(Load::of(copy.ports.clone(), config.clone())).expect("it loads");
    let commands = loaded.report.replayed_commands;
    assert!(commands >= 3);
    assert_eq!(config.progress.phase(), Some(StartPhase::Replaying { commands }));

    let (store, _) = world.runtime.run(open(config.clone(), world.ports.clone())).expect("opens");
    assert_eq!(config.progress.phase(), None);
    world.runtime.run_for(Duration::from_secs(3));
    let percent = || crate::status::read(&store).expect("read").safety.checked_percent;
    assert_eq!(percent(), None);
    store.checkpoints().checked.turn(false);
    assert_eq!(percent(), Some(99));
}

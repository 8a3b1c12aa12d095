//! The scrub finds what nobody reads.

use std::ops::Bound::Unbounded;

use super::damaged::{flip, spoil_shard};
use super::*;
use crate::background::scrub;
use crate::extents::Extent;
use crate::format::redundancy_mark::RedundancyMark;
use crate::format::scrub::Pass;
use crate::index::dump;
use crate::ports::{Drive, ShardRange};

const HOUR: Duration = Duration::from_hours(1);

fn scrubbed(world: &TestWorld) -> Store {
    let store = opened(world);
    scrub::start(&store, Some(HOUR));
    world.runtime.run_for(Duration::from_secs(5));
    store
}

fn filled(world: &TestWorld) -> Store {
    let store = scrubbed(world);
    create_bucket(world, &store);
    (0..OBJECTS).for_each(|number| put(world, &store, number));
    store
}

fn last(store: &Store) -> Option<Pass> {
    scrub::state(store).expect("read").last
}

fn damaged_keys(store: &Store) -> Vec<String> {
    let damage = crate::status::read(store).expect("read").damage;
    damage.iter().map(|line| line.split([':', '/']).nth(1).expect("a key").to_owned()).collect()
}

#[test]
fn what_is_rotten_unreadable_or_missing_is_named_until_it_is_deleted() {
    let mut world = TestWorld::new();
    let store = filled(&world);
    let extent = |number| store.extents().of_this_start(number);
    flip(&world, &store, extent(0));
    spoil_shard(&world, &store, extent(2));
    world.runtime.run(store.extents().release(&[extent(23)])).expect("released");
    world.runtime.run_for(HOUR / 2);
    assert_eq!(last(&store), None, "a new store is not due yet");
    world.runtime.run_for(HOUR);
    let pass = last(&store).expect("it was due");
    assert_eq!((pass.bytes, pass.damaged), (u64::from(OBJECTS) * LEN as u64, 3));
    assert_eq!(damaged_keys(&store), ["key-0", "key-2", "key-23"]);

    drop(store);
    world = world.after_kill();
    let store = scrubbed(&world);
    assert_eq!(last(&store), Some(pass));
    assert_eq!(damaged_keys(&store), ["key-0", "key-23"], "a restart cures this disk's sectors");
    for number in [0, 2, 23] {
        delete(&world, &store, number);
    }
    world.runtime.run_for(Duration::from_secs(5));
    assert_eq!(damaged_keys(&store), [""; 0]);
    assert_eq!(store.drives().first().shards().missing(1).expect("read"), []);
}

#[test]
fn a_missing_shard_invalidates_the_redundancy_mark() {
    let world = TestWorld::new();
    let store = filled(&world);
    let drive = store.drives().first();
    let mark = RedundancyMark { parity: 0, drives: 1, term: 1, sequence: 1 };
    drive.shards().set_redundancy_mark(mark).expect("written");
    let lost = [store.extents().of_this_start(23)];
    world.runtime.run(store.extents().release(&lost)).expect("released");
    assert_eq!(drive.shards().redundancy_mark(), Some(mark));
    scrub::begin(&store, true).expect("begun");
    world.runtime.run_for(Duration::from_mins(2));
    assert_eq!(drive.shards().redundancy_mark(), None);
}

#[test]
fn a_pass_that_cannot_read_finds_no_damage_and_goes_on_after_a_restart() {
    let world = TestWorld::new();
    let store = filled(&world);
    world.runtime.run_for(Duration::from_secs(5));
    world.disk.set_crowded(true);
    let began = scrub::begin(&store, true).expect("begun").since.expect("now");
    world.runtime.run_for(Duration::from_secs(5));
    world.disk.set_crowded(false);
    assert_eq!((last(&store), damaged_keys(&store).len()), (None, 0));
    // What is newer than the pass is left to the next one.
    put(&world, &store, OBJECTS);
    world.runtime.run(close(&store)).expect("it closes");
    let bytes = u64::from(OBJECTS) * LEN as u64;
    assert_eq!(last(&scrubbed(&world)), Some(Pass { began, bytes, damaged: 0 }));
}

#[test]
fn a_cancelled_pass_does_not_count_and_a_wrong_clock_does_not_put_the_next_one_off() {
    let world = TestWorld::new();
    let store = filled(&world);
    let year = 365 * 24 * 3_600_000;
    world.move_clock(year);
    scrub::begin(&store, true).expect("begun");
    scrub::cancel(&store).expect("cancelled");
    world.runtime.run_for(Duration::from_mins(2));
    assert_eq!(last(&store), None);
    world.move_clock(-year);
    world.runtime.run_for(Duration::from_secs(5));
    assert!(last(&store).is_some());
}

#[test]
fn a_damaged_or_deleted_dump_is_replaced() {
    let world = TestWorld::new();
    let store = filled(&world);
    let (fs, folder) = (&world.ports.file_system, store.drives().first().paths().dumps());
    let path = dump::write(fs, &folder, &store.view(GroupId::SYSTEM)).expect("written").path;
    world.disk.change(&path, |bytes| *bytes.last_mut().expect("a dump") ^= 1);
    let damaged = || dump::damaged(fs, &folder, "group-0").expect("listed").len();
    assert_eq!(damaged(), 1);
    for _ in 0..2 {
        scrub::begin(&store, true).expect("begun");
        world.runtime.run_for(Duration::from_secs(10));
        let intact = dump::kept(fs, &folder, "group-0").expect("listed").intact;
        assert_eq!((damaged(), intact.len()), (0, dump::KEPT));
        fs.remove_file(&intact[0].path).expect("removed");
    }
}

#[test]
fn rot_in_a_long_index_is_found_after_the_start_and_mended_by_the_next_one() {
    for is_before_start in [true, false] {
        let world = TestWorld::new();
        fill_several_pages(&world);
        let rot = || rot_key_7(&world);
        let start = || {
            let limits = Limits { fragment_max: 8 << 10, index_check_max: 0, ..small_limits() };
            let opened = world.runtime.run(open(engine_config(limits), world.ports.clone()));
            world.runtime.run_for(Duration::from_secs(5));
            opened.expect("it opens")
        };
        is_before_start.then(rot);
        let (store, _) = start();
        if is_before_start {
            assert!(world.runtime.run(get::get(&store, whole(6))).is_err());
        } else {
            assert_eq!(crate::status::failure(&store), None);
            rot();
            scrub::start(&store, None);
            scrub::begin(&store, true).expect("begun");
            world.runtime.run_for(Duration::from_secs(30));
        }
        let failure = crate::status::failure(&store).expect("it was found");
        assert!(failure.restart_mends && failure.why.contains("is damaged"), "{failure:?}");
        let _ = world.runtime.run(close(&store));
        drop(store);
        let (store, report) = start();
        assert_eq!(report.rebuilt_indexes.len(), 1);
        (6..8).for_each(|number| assert_eq!(read(&world, &store, number), content(number)));
    }
}

#[test]
fn a_full_drive_does_not_pass_for_a_check_of_a_long_index() {
    let world = TestWorld::new();
    fill_several_pages(&world);
    rot_key_7(&world);
    let limits = Limits { fragment_max: 8 << 10, index_check_max: 0, ..small_limits() };
    world.disk.set_capacity(world.disk.used());
    let opened = world.runtime.run(open(engine_config(limits), world.ports.clone()));
    let (store, _) = opened.expect("it opens");
    world.runtime.run_for(Duration::from_secs(30));
    let failure = crate::status::failure(&store).expect("the rot was found");
    assert!(failure.why.contains("is damaged"), "{failure:?}");
}

/// Opening an index reads the root page of each table, so the rot has to be in another one.
fn fill_several_pages(world: &TestWorld) {
    let store = filled(world);
    (100..200).for_each(|number| try_put(world, &store, number, 0).expect("written"));
    world.runtime.run(close(&store)).expect("it closes");
}

fn without_check() -> EngineConfig {
    engine_config(Limits { fragment_max: 8 << 10, index_check_max: 0, ..small_limits() })
}

#[test]
fn the_first_request_after_a_start_gets_no_other_objects_row_and_no_false_miss() {
    let world = TestWorld::new();
    fill_several_pages(&world);
    rot_key_7(&world);
    let loaded = crate::start::load(crate::start::Load::of(world.ports.clone(), without_check()));
    // Nothing runs in the background yet.
    let loaded = loaded.expect("it opens");
    let mut errors = 0;
    for (_, view) in loaded.states.views() {
        for table in (0..).map(crate::index::TableId).take(view.options().tables.len()) {
            errors += view.range(table, Unbounded, Unbounded).filter(Result::is_err).count();
        }
    }
    assert!(errors > 0);
    drop(loaded);
    let (store, report) =
        world.runtime.run(open(without_check(), world.ports.clone())).expect("ok");
    assert_eq!(report.rebuilt_indexes.len(), 1, "the read has set it aside");
    (6..8).for_each(|number| assert_eq!(read(&world, &store, number), content(number)));
}

#[test]
fn a_start_whose_replay_meets_rot_rebuilds_the_index() {
    let world = TestWorld::new();
    fill_several_pages(&world);
    let store = opened(&world);
    try_put(&world, &store, 7, 100).expect("written");
    let world = world.after_kill();
    rot_key_7(&world);
    let copy = world.copied(1);
    let first = crate::start::load(crate::start::Load::of(copy.ports.clone(), without_check()));
    assert!(first.is_err(), "only the replay finds it");
    let (store, report) =
        world.runtime.run(open(without_check(), world.ports.clone())).expect("ok");
    assert_eq!(report.rebuilt_indexes.len(), 1);
    assert_eq!(read(&world, &store, 6), content(6));
    assert_eq!(read(&world, &store, 7), content(7).slice(..100));
}

/// Turns `key-7` into `key-6` in the indexes of the groups.
fn rot_key_7(world: &TestWorld) {
    let is_index = |path: &PathBuf| path.to_string_lossy().contains("idx/group-");
    for path in world.disk.names().into_iter().filter(is_index) {
        world.disk.change(&path, |bytes| {
            let keys = (0..bytes.len()).filter(|at| bytes[*at..].starts_with(b"key-7"));
            keys.collect::<Vec<_>>().into_iter().for_each(|at| bytes[at + 4] = b'6');
        });
    }
}

#[test]
fn dumps_that_were_deleted_before_a_start_are_missed_and_written_again() {
    let world = TestWorld::new();
    // Each start leaves a log segment, and after a few of them the old ones retire.
    let serve = || {
        let store = opened(&world);
        world.runtime.run_for(Duration::from_secs(30));
        world.runtime.run(close(&store)).expect("it closes");
    };
    let problems = || {
        let checked = world.runtime.run(crate::check::check(config(), world.ports.clone()));
        checked.expect("checked").problems
    };
    (0..7).for_each(|_| serve());
    assert_eq!(problems(), [""; 0]);
    let (fs, folder) = (&world.ports.file_system, PathBuf::from(ROOT).join("dump"));
    for dump in dump::kept(fs, &folder, "group-0").expect("listed").intact {
        fs.remove_file(&dump.path).expect("removed");
    }
    assert!(matches!(&problems()[..], [one] if one.contains("snapshots of group-0 are gone")));
    serve();
    assert_eq!(problems(), [""; 0]);
}

/// Mirrored objects, and a scrub without a schedule.
fn mirrored(world: &TestWorld) -> Store {
    let store = restarts::with_small_objects(world, 2, 30);
    scrub::start(&store, None);
    store
}

fn extents(store: &Store) -> Vec<ExtentId> {
    let (ids, most) = ((None, store.extents().next_id()), (u32::MAX, u64::MAX));
    let page = |group| Extent::page(&store.view(group), group, ids, most).expect("read");
    store.data_groups().flat_map(page).map(|extent| extent.id).collect()
}

/// Flips a bit in each object on the first drive.
fn rot_all(world: &TestWorld, store: &Store) {
    for extent in extents(store) {
        flip(world, store, extent);
    }
}

/// Reads the first drive's copy of the first object, as a request would.
fn meet_rot(world: &TestWorld, store: &Store) {
    let range = ShardRange { extent: extents(store)[0], shard: 0, offset: 0, len: 100 };
    let drive = store.drives().first();
    assert_eq!(world.runtime.run(drive.verify_shards(vec![range])).expect("read").len(), 1);
}

fn is_safe(store: &Store) -> bool {
    crate::status::read(store).expect("read").safety.is_safe
}

#[test]
fn damage_starts_one_pass_and_the_store_is_safe_only_after_it() {
    let world = TestWorld::new();
    let store = mirrored(&world);
    rot_all(&world, &store);
    world.runtime.run_for(Duration::from_secs(5));
    assert!(is_safe(&store) && last(&store).is_none(), "nothing has read the drive");
    meet_rot(&world, &store);
    for _ in 0..200 {
        assert!(last(&store).is_some() || !is_safe(&store));
        world.runtime.run_for(Duration::from_millis(100));
    }
    // A second pass would have found nothing.
    assert!(last(&store).is_some_and(|pass| pass.damaged >= 29), "{:?}", last(&store));
    assert!(is_safe(&store));
}

#[test]
fn neither_cancelling_nor_a_restart_ends_the_need_for_a_scrub() {
    let world = TestWorld::new();
    let store = mirrored(&world);
    rot_all(&world, &store);
    meet_rot(&world, &store);
    scrub::cancel(&store).expect("cancelled");
    world.runtime.run_for(Duration::from_secs(10));
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);

    let (store, _) = restarts::open_on(&world, 2);
    scrub::start(&store, None);
    world.runtime.run_for(Duration::from_secs(10));
    let drive = crate::status::read(&store).expect("read").drives.remove(0);
    assert_eq!((drive.damaged, drive.needs_scrub, is_safe(&store)), (0, true, false));
    assert_eq!(last(&store), None);
    scrub::begin(&store, true).expect("begun");
    world.runtime.run_for(Duration::from_secs(20));
    assert!(is_safe(&store));
}

#[test]
fn a_failed_read_on_the_only_drive_has_the_other_damage_named() {
    let world = TestWorld::new();
    let store = filled(&world);
    for number in [0, 5] {
        spoil_shard(&world, &store, store.extents().of_this_start(number));
    }
    assert!(world.runtime.run(get::get(&store, whole(0))).is_err());
    assert!(scrub::is_needed(&store));
    world.runtime.run_for(Duration::from_secs(10));
    assert_eq!(damaged_keys(&store), ["key-0", "key-5"]);
    assert!(!scrub::is_needed(&store));
}

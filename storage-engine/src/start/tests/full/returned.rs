//! Space returns to the file system, and dumps always find room.

use std::ops::Range;
use std::pin::pin;
use std::time::Duration;

use super::super::{Once, bucket, create_bucket, delete, key, read, try_put};
use crate::drive::testing::{Fate, TestWorld, engine_config, small_limits};
use crate::format::segment::Stream;
use crate::limits::Limits;
use crate::model::{StoredHeader, WriteCondition};
use crate::object::WriteOptions;
use crate::object::delete::DeleteObject;
use crate::object::put::{self, PutObject};
use crate::ports::WriteClass;
use crate::start::open;
use crate::store::Store;

pub(super) const SEGMENT: u64 = 64 << 10;

/// The reserve for checkpoints is small enough for a drive of a few MiB.
pub(super) fn start(world: &TestWorld) -> Store {
    let limits = Limits {
        checkpoint_bytes: 64 << 10,
        held_log_max: 64 * SEGMENT,
        trim_after: Duration::from_secs(3),
        ..small_limits()
    };
    let opened = world.runtime.run(open(engine_config(limits), world.ports.clone()));
    opened.expect("it opens").0
}

pub(super) fn wait(world: &TestWorld, seconds: u64) {
    world.runtime.run_for(Duration::from_secs(seconds));
}

/// Writes objects until one is refused; returns the numbers of those that were accepted.
pub(super) fn fill(world: &TestWorld, store: &Store, first: u8) -> Range<u8> {
    let refused = (first..u8::MAX).find(|it| try_put(world, store, *it, 20_000).is_err());
    first..refused.expect("the drive gets full")
}

fn segment_files(world: &TestWorld) -> Vec<std::path::PathBuf> {
    let mut names = world.disk.names();
    names.retain(|name| name.extension().is_some_and(|it| it == "seg"));
    names
}

#[test]
fn most_space_returns_after_nine_of_ten_objects_are_deleted() {
    for len in [20_000, 8_000] {
        let world = TestWorld::new();
        let store = start(&world);
        create_bucket(&world, &store);
        (0..250).for_each(|number| try_put(&world, &store, number, len).expect("written"));
        let before = segment_files(&world).len();
        (0..250).filter(|it| it % 10 > 0).for_each(|number| delete(&world, &store, number));
        wait(&world, 20);
        let after = segment_files(&world).len();
        // What is kept (such short segments are packed loosely), the open segments and the pool.
        let most = 25 * len * 3 / usize::try_from(SEGMENT).expect("small") + 11;
        assert!(after <= most && before > 2 * most, "{len} bytes: {before} files, then {after}");
        assert!(
            store.drives().first().pool().returned_bytes() >= (before - after) as u64 * SEGMENT
        );

        drop(store);
        let world = world.after_power_cut(|_| Fate::Old);
        let store = start(&world);
        assert_eq!(crate::status::read(&store).expect("read").damage, Vec::<String>::new());
        for number in (0..250).step_by(10) {
            assert_eq!(read(&world, &store, number), vec![number; len]);
        }
    }
}

#[test]
fn free_segments_of_an_earlier_process_are_returned() {
    let world = TestWorld::new();
    let store = start(&world);
    let pool = store.drives().first().pool().clone();
    let take = |_| pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
    let taken: Vec<_> = (0..80).map(take).collect();
    for segment in &taken {
        pool.give_back(segment).expect("given back");
    }
    let newest = pool.generation();
    drop((taken, pool, store));

    let world = world.after_kill();
    let store = start(&world);
    wait(&world, 6);
    assert!(segment_files(&world).len() <= 8, "{:?}", segment_files(&world));
    drop(store);
    let world = world.after_power_cut(|_| Fate::Old);
    assert!(start(&world).drives().first().pool().generation() > newest);
}

#[test]
fn steady_overwrites_reuse_their_files() {
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    let overwrite = |seconds| {
        for _ in 0..seconds {
            (0..24).for_each(|number| try_put(&world, &store, number, 20_000).expect("written"));
            wait(&world, 1);
        }
    };
    overwrite(8);
    let before = store.drives().first().pool().returned_bytes();
    overwrite(20);
    let returned = store.drives().first().pool().returned_bytes() - before;
    assert!(returned < 20 * 24 * 20_000 / 10, "{returned} bytes of segments were deleted");
}

/// Objects without bytes whose rows are large.
fn put_rows(world: &TestWorld, store: &Store, numbers: Range<u8>) {
    numbers.for_each(|number| put_row(world, store, number, &"x".repeat(1_900)));
}

fn put_row(world: &TestWorld, store: &Store, number: u8, value: &str) {
    let object = PutObject {
        bucket: bucket().into(),
        key: key(number),
        length: Some(0),
        headers: Vec::new(),
        user_metadata: (0..4)
            .map(|it| StoredHeader { name: format!("name-{it}"), value: value.to_owned() })
            .collect(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    world.runtime.run(put::put(store, object, pin!(Once(None)))).expect("written");
}

#[test]
fn dumps_shrink_after_deletes_of_an_earlier_process() {
    let dump_bytes = |world: &TestWorld| -> usize {
        let names = world.disk.names().into_iter();
        let dumps = names.filter(|name| name.extension().is_some_and(|it| it == "dump"));
        dumps.map(|name| world.disk.device_bytes(&name).len()).sum()
    };
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    // Dumps are compressed, so repeated letters would take no space.
    let noise = |seed: u8| {
        let word = |at| format!("{:016x}", xxhash_rust::xxh3::xxh3_64(&[seed, at]));
        (0..110).map(word).collect::<Vec<_>>().concat()
    };
    (0..200).for_each(|number| put_row(&world, &store, number, &noise(number)));
    wait(&world, 12);
    let before = dump_bytes(&world);
    assert!(before > 500_000, "{before}");
    // All at once: a large log would be another reason for new dumps.
    let deletes = (0..200).map(|number| {
        let object = DeleteObject {
            bucket: bucket().into(),
            key: key(number),
            version: None,
            condition: WriteCondition::default(),
            bypass_governance: false,
        };
        delete::delete(&store, object)
    });
    world.runtime.run(futures::future::try_join_all(deletes)).expect("deleted");
    drop(store);

    let world = world.after_kill();
    let _store = start(&world);
    wait(&world, 12);
    assert!(dump_bytes(&world) < before / 10, "{before}, then {}", dump_bytes(&world));
}

/// Each dump is larger than the fixed reserve.
#[test]
fn a_drive_that_was_full_once_goes_on_taking_overwrites() {
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    put_rows(&world, &store, 0..60);
    wait(&world, 2);
    world.disk.set_capacity(world.disk.used() + (4 << 20));
    let large = fill(&world, &store, 60);
    assert!(large.len() > 50, "{large:?}");
    large.for_each(|number| delete(&world, &store, number));
    wait(&world, 5);
    for count in 0..1_000_u32 {
        let number = 60 + u8::try_from(count % 10).expect("small");
        try_put(&world, &store, number, 8_000).unwrap_or_else(|it| panic!("put {count}: {it}"));
        if count % 20 == 0 {
            wait(&world, 1);
        }
    }
}

/// Another program has taken the space that was reserved for dumps.
#[test]
fn the_older_dump_makes_room_for_a_new_one() {
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    put_rows(&world, &store, 0..100);
    let overwrite = || (0..60).for_each(|_| try_put(&world, &store, 200, 8_000).expect("written"));
    while store.local().log.held().len() < 40 {
        overwrite();
    }
    wait(&world, 12);
    assert!(store.local().log.held().len() <= 1, "both dumps are up to date");
    overwrite();
    assert!(store.local().log.held().len() > 5);
    world.disk.set_capacity(world.disk.used());
    wait(&world, 12);
    assert!(store.local().log.held().len() <= 1, "the log is recycled");
    let dumps = world.disk.names();
    assert!(dumps.iter().all(|name| name.extension().is_none_or(|it| it != "tmp")), "{dumps:?}");
}

/// The file system reports plenty of space, and refuses it.
#[test]
fn a_quota_leaves_the_reserve_to_deletes_and_may_be_raised() {
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    world.disk.set_quota(world.disk.used() + (1 << 20));
    let written = fill(&world, &store, 0);
    wait(&world, 3);
    assert!(crate::status::read(&store).expect("read").write_refusal.is_some());
    assert!(crate::status::failure(&store).is_none());
    (0..10).for_each(|number| delete(&world, &store, number));

    world.disk.set_quota(1 << 30);
    wait(&world, 5);
    for number in written.end..written.end + 60 {
        try_put(&world, &store, number, 20_000).expect("there is room");
    }
}

#[test]
fn a_full_drive_that_turns_read_only_is_reported_as_failed() {
    let world = TestWorld::new();
    let store = start(&world);
    create_bucket(&world, &store);
    world.disk.set_quota(world.disk.used() + (1 << 20));
    fill(&world, &store, 0);
    wait(&world, 3);
    assert!(crate::status::failure(&store).is_none());
    world.disk.abort();
    wait(&world, 10);
    assert!(crate::status::failure(&store).is_some());
}

//! A full drive: it says what it refuses, and deleting objects frees space, even if another program
//! has filled up the file system.

mod copy_on_write;
mod returned;

use std::time::Duration;

use coffer_types::{GroupId, WriterEpoch};

use super::{LEN, OBJECTS, churn, config, create_bucket, delete, opened, put, read, try_put};
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::error::ErrorKind;
use crate::limits::Limits;
use crate::metadata::command::Command;
use crate::start::{close, open};
use crate::store::Store;

fn delete_all(world: &TestWorld, store: &Store) {
    for number in 0..OBJECTS {
        delete(world, store, number);
    }
}

/// Checkpoints of metadata are due all the time, and so is the drive index's once something is
/// collected. Neither finds a free block, unless the pool gives up a free segment.
#[test]
fn deletes_make_room_where_another_program_has_the_rest() {
    for checkpoint_commands in [u64::MAX, 4] {
        let world = TestWorld::new();
        let mut config = config();
        if let crate::engine::Sizes::Given(limits) = &mut config.sizes {
            limits.checkpoint_commands = checkpoint_commands;
        }
        let opened = world.runtime.run(open(config, world.ports.clone()));
        let (store, _) = opened.expect("it opens");
        churn(&world, &store);
        world.runtime.run_for(Duration::from_secs(5));
        world.disk.set_capacity(world.disk.used());
        delete_all(&world, &store);
        world.runtime.run_for(Duration::from_secs(10));
        assert_eq!(store.checkpoints().failure.get(), None, "only a start would help");
        put(&world, &store, 1);
        assert_eq!(read(&world, &store, 1), vec![1; LEN]);
        world.runtime.run(close(&store)).expect("closed");
    }
}

/// The log has room for small objects long after no segment is left for large ones.
#[test]
fn a_drive_that_is_full_for_large_objects_alone_says_so_until_space_is_back() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    let refusal = || crate::status::read(&store).expect("read").write_refusal;
    let room = store.limits().reserve_bytes() + 8 * store.limits().segment_len;
    world.disk.set_capacity(world.disk.used() + room);
    let refused = (0..OBJECTS).find_map(|number| {
        assert_eq!(refusal(), None, "{number} objects were accepted");
        try_put(&world, &store, number, LEN).err()
    });
    assert!(refused.is_some(), "the drive is not full");
    try_put(&world, &store, OBJECTS, 1_000).expect("there is room for a small one");
    let told = refusal().expect("it is told");
    assert!(told.contains("above 8 KiB"), "{told}");

    delete_all(&world, &store);
    world.runtime.run_for(Duration::from_secs(10));
    assert_eq!(refusal(), None);
    put(&world, &store, 1);
}

#[test]
fn a_store_says_for_a_while_that_it_has_rejected_most_uploads() {
    let world = TestWorld::new();
    let store = opened(&world);
    let is_reported = || {
        let status = crate::status::read(&store).expect("read");
        assert_eq!(status.write_refusal, None, "there is space for other uploads");
        status.rejects_most_uploads
    };
    let count = |error, uploads| (0..uploads).for_each(|_| store.count_upload(error));
    count(Some(ErrorKind::Full), 2);
    count(Some(ErrorKind::Invalid), 5);
    assert!(!is_reported());
    count(Some(ErrorKind::Full), 100);
    count(None, 1);
    assert!(is_reported());
    count(None, 9);
    assert!(!is_reported());

    count(Some(ErrorKind::Full), 3);
    assert!(is_reported());
    world.runtime.run_for(Duration::from_secs(31));
    assert!(!is_reported());
    count(Some(ErrorKind::Full), 1);
    assert!(!is_reported());
}

/// Each start that writes takes a segment for the log. However soon the next one follows, the drive
/// must not run out of them.
#[test]
fn a_full_drive_is_served_after_any_number_of_restarts() {
    for (is_clean, deletes) in [(true, false), (false, false), (true, true), (false, true)] {
        let mut world = TestWorld::new();
        // As on a real drive, a segment has room for the checkpoints and dumps of a small store.
        let config = engine_config(Limits { segment_len: 1 << 20, ..small_limits() });
        let started = world.runtime.run(open(config, world.ports.clone()));
        let (mut store, _) = started.expect("it opens");
        churn(&world, &store);
        let more = 100..u8::MAX;
        more.clone().for_each(|number| put(&world, &store, number));
        world.runtime.run_for(Duration::from_secs(5));
        world.disk.set_capacity(world.disk.used());
        for number in 0..12 {
            if is_clean {
                world.runtime.run(close(&store)).expect("closed");
            }
            drop(store);
            world = world.after_kill();
            store = opened(&world);
            assert_eq!(read(&world, &store, 23), vec![23; LEN], "after {number} restarts");
            let newest =
                store.drives().first().shards().newest_epoch(WriterEpoch(0)).expect("read");
            assert!(newest < store.epoch(), "the ids of {newest:?} could be given again");
            if deletes {
                delete(&world, &store, number);
            }
        }
        more.for_each(|number| delete(&world, &store, number));
        delete_all(&world, &store);
        world.runtime.run_for(Duration::from_secs(10));
        put(&world, &store, 1);
        assert_eq!(read(&world, &store, 1), vec![1; LEN]);
        world.runtime.run(close(&store)).expect("closed");
    }
}

/// Many small commands fill segments of the log faster than the background jobs free them. Those that
/// free space wait for one.
#[test]
fn what_frees_space_waits_for_a_log_segment() {
    let world = TestWorld::new();
    let config = engine_config(Limits { segment_len: 1 << 20, ..small_limits() });
    let (store, _) = world.runtime.run(open(config, world.ports.clone())).expect("it opens");
    churn(&world, &store);
    world.disk.set_capacity(world.disk.used());
    for number in 0..4_000 {
        let forget = Command::PutDocument {
            kind: "kind".to_owned(),
            name: number.to_string(),
            expected_revision: None,
            sealed: false,
            bytes: None,
        };
        let done = world.runtime.run(store.propose(GroupId::SYSTEM, forget));
        assert!(done.is_ok(), "command {number}: {done:?}");
    }
}

/// Each process that is killed leaves a log segment, however much room there is. They return to the
/// pool while the next process runs.
#[test]
fn what_killed_processes_left_of_the_log_is_recycled() {
    let mut world = TestWorld::new();
    let mut store = opened(&world);
    create_bucket(&world, &store);
    for number in 0..8 {
        try_put(&world, &store, number, 1_000).expect("written");
        drop(store);
        world = world.after_kill();
        store = opened(&world);
    }
    assert_eq!(store.local().log.segments.left().len(), 8);
    world.runtime.run_for(Duration::from_secs(10));
    assert_eq!(store.local().log.segments.left().len(), 0);
    drop(store);
    world = world.after_kill();
    store = opened(&world);
    for number in 0..8 {
        assert_eq!(read(&world, &store, number), vec![number; 1_000]);
    }
}

#[test]
fn a_full_drive_takes_what_is_urgent() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    world.disk.set_capacity(world.disk.used());
    let refused = (0..200).find(|number| try_put(&world, &store, *number, 4_000).is_err());
    assert!(refused.is_some() && super::propose(&world, &store, "usual").is_err());
    super::propose(&world, &store.urgent(), "urgent").expect("the reserve has room");
}

#[test]
fn a_key_that_a_failed_write_may_bring_is_not_said_to_be_deleted() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    world.runtime.run_for(Duration::from_secs(5));
    world.disk.fail_flush_after(0);
    try_put(&world, &store, 1, 10).expect_err("its flush fails");
    let (bucket, key, condition) =
        (super::bucket().into(), super::key(1), super::WriteCondition::default());
    let deleted = delete::delete(
        &store,
        delete::DeleteObject { bucket, key, version: None, condition, bypass_governance: false },
    );
    world.runtime.run(deleted).expect_err("the next start may find the object");
}

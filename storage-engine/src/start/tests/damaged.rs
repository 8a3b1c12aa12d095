//! Which damage the health report lists.

use super::*;
use crate::engine::Sizes;
use crate::multipart::complete;
use crate::object::copy::{self, CopySource, CopyTarget};
use crate::object::{ReadOptions, WriteOptions};

#[test]
fn only_damage_is_listed_and_each_object_once() {
    let world = TestWorld::new();
    let mut config = config();
    if let Sizes::Given(limits) = &mut config.sizes {
        limits.open_segments = 1;
    }
    let start = || world.runtime.run(open(config.clone(), world.ports.clone())).expect("opens").0;
    let store = start();
    let wanted = CreateBucket {
        name: bucket(),
        owner: AccountId::from_bytes([1; 32]),
        location: None,
        object_lock: false,
    };
    world.runtime.run(bucket::create::create(&store, wanted)).expect("created");
    put(&world, &store, 1);
    let extent = store.extents().of_this_start(0);
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);

    // After a start, only the newest log segment is open.
    let store = start();
    let read = || world.runtime.run(get::get(&store, whole(1))).map(drop);
    let damage = || crate::status::read(&store).expect("read").damage;
    world.disk.set_crowded(true);
    let refused = read();
    assert!(matches!(refused, Err(ObjectError::OutOfReach(_))), "{refused:?}");
    assert_eq!(damage(), [""; 0]);
    world.disk.set_crowded(false);
    read().expect("the bytes are there");

    spoil_shard(&world, &store, extent);
    for _ in 0..2 {
        let refused = read();
        assert!(matches!(refused, Err(ObjectError::Unreadable(_))), "{refused:?}");
    }
    assert_eq!(damage().len(), 1);
}

/// Makes the first bytes of an extent unreadable.
pub(super) fn spoil_shard(world: &TestWorld, store: &Store, extent: ExtentId) {
    let drive = &store.drives().first();
    let location = drive.shards().get(ShardKey::whole(extent, 0)).expect("reads").expect("there");
    world.disk.set_unreadable(&drive.paths().segment(location.segment), location.offset);
}

#[test]
fn damaged_objects_are_listed_until_they_are_overwritten_or_deleted() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    for number in 0..3 {
        put(&world, &store, number);
        spoil_shard(&world, &store, store.extents().of_this_start(number.into()));
        let refused = world.runtime.run(get::get(&store, whole(number))).map(drop);
        assert!(matches!(refused, Err(ObjectError::Unreadable(_))), "{refused:?}");
    }
    let damage = || crate::status::read(&store).expect("read").damage;
    assert_eq!(damage().len(), 3);
    put(&world, &store, 0);
    delete(&world, &store, 1);
    let left = damage();
    assert!(left.len() == 1 && left[0].contains("key-2"), "{left:?}");
}

/// Copies an object; the copy shares the bytes of its source.
fn copy(world: &TestWorld, store: &Store, from: u8, to: u8) {
    try_copy(world, store, from, to).expect("copied");
}

fn try_copy(world: &TestWorld, store: &Store, from: u8, to: u8) -> Result<(), ObjectError> {
    let source = CopySource {
        bucket: bucket().into(),
        key: key(from),
        version: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    let target = CopyTarget {
        bucket: bucket().into(),
        key: key(to),
        metadata: None,
        own_headers: Vec::new(),
        class: 0,
        checksum: None,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
        copies_tags: true,
    };
    world.runtime.run(copy::copy(store, source, target)).map(drop)
}

/// Whoever renames an object, which is a copy and a delete, learns of the damage before the delete.
#[test]
fn an_object_that_could_not_be_read_is_not_copied_by_reference() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    put(&world, &store, 1);
    let extent = store.extents().of_this_start(0);
    flip(&world, &store, extent);
    copy(&world, &store, 1, 2);
    world.runtime.run(get::get(&store, whole(1))).map(drop).expect_err("damaged");
    let refused = try_copy(&world, &store, 1, 3);
    assert!(matches!(refused, Err(ObjectError::Source(_))), "{refused:?}");
    flip(&world, &store, extent);
    copy(&world, &store, 1, 3);
}

/// Flips a bit of an extent. Doing it again restores the extent, even if it was moved since.
pub(super) fn flip(world: &TestWorld, store: &Store, extent: ExtentId) {
    let drive = &store.drives().first();
    let location = drive.shards().get(ShardKey::whole(extent, 0)).expect("reads").expect("there");
    let at = usize::try_from(location.offset).expect("small") + 9;
    world.disk.change(&drive.paths().segment(location.segment), |bytes| bytes[at] ^= 1);
}

#[test]
fn damage_that_compaction_finds_is_listed_with_the_names_of_its_objects() {
    let world = TestWorld::new();
    let store = opened(&world);
    create_bucket(&world, &store);
    let upload = dates::upload(&world, &store);
    world.runtime.run(complete::complete(&store, upload)).expect("completed");
    copy(&world, &store, 0, 100);
    (1..OBJECTS).for_each(|number| put(&world, &store, number));
    for counter in [0, 1] {
        flip(&world, &store, store.extents().of_this_start(counter));
    }
    let damage = || crate::status::read(&store).expect("read").damage;
    assert_eq!(damage(), [""; 0], "nobody has read it yet");
    // Compaction reads what is left in the segments.
    (2..OBJECTS).for_each(|number| delete(&world, &store, number));
    world.runtime.run_for(Duration::from_secs(30));
    let found = damage();
    let is_named = |name: &str| found.iter().any(|line| line.starts_with(name));
    let names = ["bucket/key-0: ", "bucket/key-1: ", "bucket/key-100: "];
    assert!(found.len() == 3 && names.into_iter().all(is_named), "{found:?}");
    delete(&world, &store, 0);
    put(&world, &store, 1);
    assert_eq!(damage().len(), 1, "the copy is still damaged");
    delete(&world, &store, 100);
    assert_eq!(damage(), [""; 0]);
}

#[test]
fn damage_is_remembered_by_later_starts_until_the_bytes_are_intact_again() {
    let mut world = TestWorld::new();
    let mut store = opened(&world);
    create_bucket(&world, &store);
    put(&world, &store, 1);
    let extent = store.extents().of_this_start(0);
    flip(&world, &store, extent);
    world.runtime.run(get::get(&store, whole(1))).err().expect("it is damaged");
    for is_killed in [false, true] {
        if !is_killed {
            world.runtime.run(close(&store)).expect("it closes");
        }
        drop(store);
        world = world.after_kill();
        store = opened(&world);
        world.runtime.run_for(Duration::from_secs(5));
        let damage = crate::status::read(&store).expect("read").damage;
        assert!(damage.len() == 1 && damage[0].starts_with("bucket/key-1: "), "{damage:?}");
    }
    // The segment is restored from a copy.
    flip(&world, &store, extent);
    world.runtime.run(close(&store)).expect("it closes");
    let store = opened(&world);
    world.runtime.run_for(Duration::from_secs(5));
    assert_eq!(crate::status::read(&store).expect("read").damage, [""; 0]);
}

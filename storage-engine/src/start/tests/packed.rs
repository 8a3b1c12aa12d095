//! When the packer works, and when it does not.

use std::path::Path;
use std::sync::atomic::Ordering;

use super::restarts::open_on;
use super::*;
use crate::Protection;
use crate::background::scrub;
use crate::extents::Extent;
use crate::metadata::query;
use crate::metadata::rows::PackRow;
use crate::object::copy::{self, CopySource, CopyTarget, NewMetadata};
use crate::ports::Overwrite;
use crate::start::life;

const SMALL: usize = 2_000;
/// Two rounds, and a little more.
const PACKING_TIME: Duration = Duration::from_secs(70);

fn filled(world: &TestWorld, drives: u8) -> Store {
    let (store, _) = open_on(world, drives);
    fill(world, &store);
    store
}

fn fill(world: &TestWorld, store: &Store) {
    create_bucket(world, store);
    (0..100).for_each(|number| try_put(world, store, number, SMALL).expect("written"));
}

fn packed(store: &Store) -> u64 {
    store.maintenance().packed.load(Ordering::Relaxed)
}

/// Copies an object onto itself, so that a new version owns its extent.
fn touch(world: &TestWorld, store: &Store, number: u8) {
    let from = CopySource {
        bucket: bucket().into(),
        key: key(number),
        version: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    let to = CopyTarget {
        bucket: bucket().into(),
        key: key(number),
        metadata: Some(NewMetadata::default()),
        own_headers: Vec::new(),
        class: 0,
        checksum: None,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
        copies_tags: false,
    };
    world.runtime.run(copy::copy(store, from, to)).expect("copied");
}

#[test]
fn an_object_that_is_touched_all_the_time_holds_back_no_others() {
    let world = TestWorld::new();
    let store = filled(&world, 3);
    for _ in 0..10 {
        touch(&world, &store, 0);
        world.runtime.run_for(PACKING_TIME / 10);
    }
    assert!(packed(&store) > 90, "{} are packed", packed(&store));
}

#[test]
fn young_objects_are_not_packed() {
    let world = TestWorld::new();
    let (store, _) = open_on(&world, 3);
    create_bucket(&world, &store);
    // The rounds begin after 30, 60 and 90 seconds.
    world.runtime.run_for(Duration::from_secs(50));
    (0..100).for_each(|number| try_put(&world, &store, number, SMALL).expect("written"));
    world.runtime.run_for(Duration::from_secs(25));
    assert_eq!(packed(&store), 0);
    world.runtime.run_for(Duration::from_secs(25));
    assert_eq!(packed(&store), 100);
}

#[test]
fn survivors_of_lost_packs_are_rescued_after_an_accepted_loss_and_while_paused() {
    let world = TestWorld::new();
    let store = filled(&world, 6);
    world.runtime.run_for(PACKING_TIME);
    assert!(packed(&store) > 90, "{} are packed", packed(&store));
    world.runtime.run(life::set_pace(&store, 0)).expect("paused");
    world.runtime.run(close(&store)).expect("closed");
    drop(store);

    let root = |slot| PathBuf::from(format!("/drive-{slot}"));
    (3..6).for_each(|slot| world.disk.move_folder(&root(slot), None));
    let base = engine_config(small_limits());
    let config = EngineConfig {
        drives: (0..3).map(root).collect(),
        accept_loss: true,
        protection: Protection { accept_degraded: true, ..base.protection },
        ..base
    };
    let (store, report) = world.runtime.run(open(config, world.ports.clone())).expect("it opens");
    assert!(report.accepted_loss);
    for added in ["/new-0", "/new-1", "/new-2"] {
        world.ports.file_system.create_dir(Path::new(added)).expect("created");
        world.runtime.run(life::add(&store, Path::new(added))).expect("added");
    }
    world.runtime.run_for(PACKING_TIME);
    assert!(packed(&store) > 10, "{} are rescued", packed(&store));
}

#[test]
fn members_beside_the_damage_of_a_lost_pack_are_rescued_and_not_listed() {
    let world = TestWorld::new();
    let store = filled(&world, 3);
    world.runtime.run_for(PACKING_TIME);
    let (group, pack) = (store.data_groups())
        .find_map(|group| {
            let first = query::next_pack(&store.view(group), PackRow::PREFIX, None);
            Some((group, first.expect("read")?))
        })
        .expect("a pack");
    let members = query::members(&store.view(group), pack).expect("read").len();
    let row = Extent::get(&store.view(group), group, pack).expect("read").expect("a row");
    for drive in store.drives().serving() {
        for (_, shard) in row.layout.shards() {
            let key = ShardKey { extent: pack, shard, fragment: 0 };
            let Some(place) = drive.shards().get(key).expect("read") else { continue };
            let path = drive.pool().paths().segment(place.segment);
            let offset = usize::try_from(place.offset).expect("small");
            world.disk.change(&path, |bytes| bytes[offset] ^= 1);
        }
    }
    let before = packed(&store);
    scrub::begin(&store, true).expect("begun");
    scrub::start(&store, None);
    world.runtime.run_for(PACKING_TIME);
    // Each of the two data shards has lost its first byte.
    assert_eq!(packed(&store) - before, members as u64 - 2);
    let redundancy = crate::status::read(&store).expect("read").safety.redundancy.expect("counted");
    assert_eq!((redundancy.unreadable.objects, redundancy.last_copy.objects), (2, 0));
}

#[test]
fn packing_leaves_space_to_uploads_where_a_snapshot_may_keep_the_copies() {
    for (overwrite, is_packed) in [(Overwrite::InPlace, true), (Overwrite::CopyOnWrite, false)] {
        let world = TestWorld::new();
        world.disk.put(Path::new("/other-data"), &vec![1; 32 << 20]);
        world.disk.snapshot(overwrite);
        let limits = Limits { checkpoint_bytes: 64 << 10, ..small_limits() };
        let drives = (0..3).map(|slot| format!("/drive-{slot}").into()).collect();
        let config = EngineConfig { drives, ..engine_config(limits) };
        let (store, _) = world.runtime.run(open(config, world.ports.clone())).expect("it opens");
        fill(&world, &store);
        world.disk.set_capacity(world.disk.used() * 5 / 4);
        world.runtime.run_for(PACKING_TIME);
        assert_eq!(packed(&store) > 0, is_packed, "{overwrite:?}");
    }
}

#[test]
fn the_space_that_is_kept_for_packing_is_not_reported_as_usable() {
    let world = TestWorld::new();
    let store = filled(&world, 3);
    world.runtime.run_for(PACKING_TIME);
    let usable = || crate::status::read(&store).expect("read").safety.usable;
    let with_headroom = usable();
    store.extents().set_headroom(0);
    assert!(with_headroom < usable());
}

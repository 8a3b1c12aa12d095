//! Index files shrink after most objects were deleted.

use super::*;
use crate::object::WriteOptions;

const COUNT: u8 = 250;

/// Few objects with much metadata make a large index quickly.
fn put_with_metadata(world: &TestWorld, store: &Store, number: u8) {
    let object = PutObject {
        bucket: bucket().into(),
        key: key(number),
        length: Some(1),
        headers: Vec::new(),
        user_metadata: vec![crate::model::StoredHeader {
            name: "note".into(),
            value: "x".repeat(1_900),
        }],
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    let body = pin!(Once(Some(content(number).slice(..1))));
    world.runtime.run(put::put(store, object, body)).expect("written");
}

/// The pages that were ever written in the largest index file of a group, on each drive.
fn largest(world: &TestWorld, drives: &[PathBuf]) -> Vec<usize> {
    let on = |drive: &PathBuf| {
        let is_index = |path: &PathBuf| {
            path.starts_with(drive) && path.to_string_lossy().contains("idx/group-")
        };
        let files = world.disk.names().into_iter().filter(is_index);
        let used = |bytes: Vec<u8>| bytes.chunks(4096).filter(|page| page[0] != 0).count();
        files.map(|path| used(world.disk.device_bytes(&path))).max().expect("an index")
    };
    drives.iter().map(on).collect()
}

#[test]
fn an_idle_store_compacts_every_copy_of_an_index_that_has_lost_most_rows() {
    for names in [&[ROOT][..], &[ROOT, "/second"]] {
        let world = TestWorld::new();
        let drives: Vec<_> = names.iter().map(PathBuf::from).collect();
        let limits = Limits { checkpoint_bytes: 32 << 10, ..small_limits() };
        let config = EngineConfig { drives: drives.clone(), ..engine_config(limits) };
        let (store, _) = world.runtime.run(open(config.clone(), world.ports.clone())).expect("ok");
        create_bucket(&world, &store);
        (0..COUNT).for_each(|number| put_with_metadata(&world, &store, number));
        world.runtime.run_for(Duration::from_secs(15));
        let before = largest(&world, &drives);
        (0..COUNT).filter(|it| it % 10 != 9).for_each(|number| delete(&world, &store, number));
        world.runtime.run_for(Duration::from_secs(40));
        put_with_metadata(&world, &store, 0);
        store.data_groups().for_each(|group| {
            store.local().log.checkpoint(group);
            world.runtime.run_for(Duration::from_millis(10));
        });
        for (before, after) in before.into_iter().zip(largest(&world, &drives)) {
            assert!(after <= before / 3, "{before} pages before, {after} after");
        }
        assert!(crate::background::keepers::have_all(&store));
        let world = world.after_power_cut(|_| crate::drive::testing::Fate::Old);
        let (store, report) = world.runtime.run(open(config, world.ports.clone())).expect("ok");
        assert_eq!(report.rebuilt_indexes, [""; 0]);
        for number in 0..COUNT {
            let is_there = world.runtime.run(get::get(&store, whole(number))).is_ok();
            assert_eq!(is_there, number % 10 == 9 || number == 0, "object {number}");
        }
    }
}

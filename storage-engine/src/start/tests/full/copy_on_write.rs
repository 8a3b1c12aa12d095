//! Where overwriting takes space, any write can find the drive full. That never fails it.

use std::collections::BTreeMap;
use std::pin::pin;

use futures::future::join;

use super::super::{Once, bucket, content, create_bucket, delete, key, read, try_put};
use super::returned::{fill, start, wait};
use crate::drive::testing::{Fate, TestWorld};
use crate::model::WriteCondition;
use crate::object::WriteOptions;
use crate::object::put::{self, PutObject};
use crate::ports::Overwrite;
use crate::start::close;
use crate::store::Store;

fn assert_not_failed(store: &Store, when: &str) {
    assert_eq!(crate::status::failure(store), None, "{when}");
}

/// The snapshot holds the free segments, and those that deletes and compaction empty later.
#[test]
fn deletes_go_on_after_a_snapshot_has_filled_the_drive() {
    for overwrite in [Overwrite::UnlessShared, Overwrite::CopyOnWrite] {
        let world = TestWorld::new();
        let store = start(&world);
        create_bucket(&world, &store);
        (0..120).for_each(|number| try_put(&world, &store, number, 20_000).expect("written"));
        (90..120).for_each(|number| delete(&world, &store, number));
        wait(&world, 3);
        world.runtime.run(close(&store)).expect("closed");
        drop(store);
        world.disk.snapshot(overwrite);
        // Checkpoints and compaction take a part of this for as long as the snapshot exists.
        world.disk.set_capacity(world.disk.used() + (2_304 << 10));

        let world = world.after_kill();
        let store = start(&world);
        let new = fill(&world, &store, 120);
        assert!(new.len() > 20, "{overwrite:?}: {new:?}");
        (0..90).filter(|it| it % 3 > 0).for_each(|number| delete(&world, &store, number));
        wait(&world, 10);
        assert_not_failed(&store, "full");
        drop(store);

        let world = world.after_kill();
        let store = start(&world);
        new.for_each(|number| delete(&world, &store, number));
        wait(&world, 10);
        try_put(&world, &store, 250, 20_000).expect("what was written since is free again");
        for number in (0..90).step_by(3) {
            assert_eq!(read(&world, &store, number), vec![number; 20_000]);
        }
    }
}

/// Two uploads at once, so that they share flushes. Returns those that were acknowledged.
fn put_pair(world: &TestWorld, store: &Store, numbers: [u8; 2], len: usize) -> Vec<u8> {
    let put = async |number| {
        let object = PutObject {
            bucket: bucket().into(),
            key: key(number),
            length: Some(len as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
        };
        let body = pin!(Once(Some(content(number).slice(..len))));
        put::put(store, object, body).await.ok().map(|_| number)
    };
    let (first, second) = world.runtime.run(join(put(numbers[0]), put(numbers[1])));
    first.into_iter().chain(second).collect()
}

/// Each write and flush of a segment in turn: headers, zeros, the log, fragments and footers.
#[test]
fn no_call_that_lacks_space_fails_the_drive_or_loses_what_is_acknowledged() {
    for call in 0.. {
        let world = TestWorld::new();
        let store = start(&world);
        create_bucket(&world, &store);
        world.disk.lack_space_after(call);
        let mut acknowledged = BTreeMap::new();
        for (pair, len) in (0..).zip([20_000, 8_000, 20_000, 8_000, 20_000, 8_000]) {
            let done = put_pair(&world, &store, [2 * pair, 2 * pair + 1], len);
            acknowledged.extend(done.into_iter().map(|number| (number, len)));
        }
        if world.disk.cancel_lack_of_space() {
            assert!(call > 40, "only {call} calls were tried");
            return;
        }
        assert_not_failed(&store, &format!("call {call}"));
        wait(&world, 3);
        try_put(&world, &store, 100, 20_000).unwrap_or_else(|it| panic!("call {call}: {it}"));
        acknowledged.insert(100, 20_000);
        drop(store);

        let world = world.after_power_cut(|_| Fate::Old);
        let store = start(&world);
        for (number, len) in acknowledged {
            assert_eq!(read(&world, &store, number), vec![number; len], "call {call}");
        }
        drop(store);
        world.runtime.stop();
    }
}

//! What a drain does to small objects and to the scrub.

use std::path::Path;

use super::restarts::with_small_objects;
use super::*;
use crate::background::scrub;
use crate::format::segment::Stream;
use crate::limits::PAGE_LEN;
use crate::start::life;

/// Returns as soon as the first drive has left the membership, which is before it is closed.
fn drain_first(world: &TestWorld, store: &Store) {
    world.runtime.run(life::drain(store, Path::new("/drive-0"))).expect("it may be drained");
    world.runtime.run(async {
        while store.drives().members().roster.has(0) {
            store.sleep(Duration::from_millis(1)).await;
        }
    });
}

#[test]
fn small_shards_are_moved_in_shared_batches() {
    let world = TestWorld::new();
    let store = with_small_objects(&world, 3, 100);
    let moved = store.drives().first().shards().live_bytes() / 100;
    assert!(moved >= 20, "only {moved} shards are on the drive");
    drain_first(&world, &store);
    let segments = store.drives().serving().into_iter().flat_map(|it| it.shards().segments());
    let bulk = segments.filter(|(_, row)| row.stream == Stream::Bulk);
    let pages = bulk.map(|(_, row)| row.scanned).sum::<u64>() / PAGE_LEN as u64;
    assert!(pages < moved, "{moved} shards take {pages} pages");
    (0..100).for_each(|number| assert_eq!(read(&world, &store, number), [number; 100]));
}

#[test]
fn a_scrub_outlives_the_drive_that_had_its_cursor() {
    let world = TestWorld::new();
    let store = with_small_objects(&world, 3, 3);
    let begun = scrub::begin(&store, true).expect("begun");
    drain_first(&world, &store);
    world.runtime.run_for(Duration::from_secs(2));
    assert!(store.drives().get(0).is_none(), "the drive is closed");
    assert_eq!(scrub::state(&store).expect("read").running, begun.running);
    scrub::start(&store, None);
    world.runtime.run_for(Duration::from_secs(2));
    assert_eq!(scrub::state(&store).expect("read").last.map(|pass| pass.damaged), Some(0));
}

//! A drive that missed the roster of a start is not mistaken for a drive of another history.

use std::path::Path;

use super::restarts::{open_on, stopped};
use super::*;
use crate::start::{Load, Protection, accepted, load};

fn stop(world: &TestWorld, store: Store) {
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
}

fn put_small_objects(world: &TestWorld, store: &Store) {
    (1..20).for_each(|number| try_put(world, store, number, 100).expect("written"));
    world.runtime.run_for(Duration::from_secs(3));
}

#[test]
fn a_drive_that_was_full_at_a_start_is_accepted_after_a_clean_stop() {
    for full_drive in 0..3 {
        let world = stopped(3, 1);
        world.disk.set_full_folder(Some(format!("/drive-{full_drive}").into()));
        let (store, _) = open_on(&world, 3);
        world.disk.set_full_folder(None);
        world.runtime.run_for(Duration::from_secs(3));
        put_small_objects(&world, &store);
        stop(&world, store);

        let (store, report) = open_on(&world, 3);
        assert_eq!(report.left_out, Vec::<String>::new());
        (0..20).for_each(|number| assert_eq!(read(&world, &store, number), [number; 100]));
    }
}

#[test]
fn a_returned_drive_is_accepted_after_a_crash_while_a_loss_is_accepted() {
    let world = stopped(5, 1);
    world.disk.move_folder(Path::new("/drive-4"), Some(Path::new("/away")));
    let (store, _) = open_on(&world, 4);
    put_small_objects(&world, &store);
    let kept = store.index(GroupId::SYSTEM).mirror().slots()[0];
    stop(&world, store);
    world.disk.move_folder(Path::new("/away"), Some(Path::new("/drive-4")));
    let root = |slot| PathBuf::from(format!("/drive-{slot}"));
    (0..4).filter(|slot| *slot != kept).for_each(|slot| world.disk.move_folder(&root(slot), None));

    let base = engine_config(small_limits());
    let config = EngineConfig {
        drives: vec![root(kept), root(4)],
        accept_loss: true,
        protection: Protection { accept_degraded: true, ..base.protection },
        ..base
    };
    let loaded = load(Load::of(world.ports.clone(), config.clone())).expect("loaded");
    drop(accepted::settle(loaded).expect("the loss is accepted"));

    let world = world.after_kill();
    let (store, _) = world.runtime.run(open(config, world.ports.clone())).expect("it opens");
    assert_eq!(store.drives().serving().len(), 2);
}

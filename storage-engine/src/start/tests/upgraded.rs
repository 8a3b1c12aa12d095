//! The migration of a store of an older format: the marks of its drives, and the runs of its indexes.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{LEN, churn, config, delete, kept, opened, put, read};
use crate::drive::layout::DrivePaths;
use crate::drive::testing::{Fate, ROOT, TestWorld};
use crate::engine::{EngineConfig, Sizes};
use crate::format::identity::{FORMAT_6, Identity};
use crate::model::all_groups;
use crate::start::{close, open};
use crate::store::Store;

/// The marks of a store of format 4 that has used no later feature.
const OLD_MARKS: u64 = 0x7f;

fn on(roots: &[&str]) -> EngineConfig {
    EngineConfig { drives: roots.iter().map(PathBuf::from).collect(), ..config() }
}

/// A stopped store with the marks and the indexes of an older format.
fn old_store(roots: &[&str]) -> TestWorld {
    let (world, mut config) = (TestWorld::new(), on(roots));
    if let Sizes::Given(limits) = &mut config.sizes {
        // The store must be closed before it converts its indexes.
        (limits.creates_runs, limits.look_every) = (false, Duration::from_hours(1));
    }
    let (store, _) = world.runtime.run(open(config, world.ports.clone())).expect("it opens");
    churn(&world, &store);
    assert!(all_groups().all(|group| store.index(group).lacks_runs()));
    world.runtime.run(close(&store)).expect("closed");
    drop(store);
    for paths in roots.iter().map(DrivePaths::new) {
        let old = Identity { incompatible: OLD_MARKS, ..identity(&world, paths.root()) };
        world.disk.put(&paths.id(), &old.encode());
        world.disk.put(&paths.id_copy(), &old.encode());
    }
    world.after_kill()
}

fn identity(world: &TestWorld, root: &Path) -> Identity {
    Identity::parse(&world.disk.device_bytes(&DrivePaths::new(root).id())).expect("intact")
}

fn marks(world: &TestWorld, root: &str) -> u64 {
    identity(world, root.as_ref()).incompatible
}

fn lacks_runs(store: &Store) -> bool {
    all_groups().any(|group| store.index(group).lacks_runs())
}

fn assert_whole(world: &TestWorld, store: &Store) {
    kept().for_each(|number| assert_eq!(read(world, store, number), vec![number; LEN]));
}

#[test]
fn a_new_store_has_the_newest_format() {
    let world = TestWorld::new();
    assert!(!lacks_runs(&opened(&world)));
    assert_eq!(marks(&world, ROOT), FORMAT_6);
}

#[test]
fn a_power_cut_after_any_failed_flush_of_the_migration_loses_nothing() {
    let world = old_store(&[ROOT]);
    let before = world.disk.flushes();
    let store = opened(&world);
    world.runtime.run_for(Duration::from_secs(3));
    assert!(!lacks_runs(&store));
    for flushes in 0..u32::try_from(world.disk.flushes() - before).expect("a few") {
        let world = old_store(&[ROOT]);
        world.disk.fail_flush_after(flushes);
        let started = world.runtime.run(open(config(), world.ports.clone()));
        world.runtime.run_for(Duration::from_secs(3));
        drop(started);
        let world = world.after_power_cut(|_| Fate::Old);
        let store = opened(&world);
        assert_eq!(marks(&world, ROOT), FORMAT_6, "flush {flushes}");
        world.runtime.run_for(Duration::from_secs(3));
        assert!(!lacks_runs(&store), "flush {flushes}");
        assert_whole(&world, &store);
        drop(store);
        world.runtime.stop();
    }
}

#[test]
fn a_full_store_serves_and_deletes_and_migrates_once_there_is_space() {
    let world = old_store(&[ROOT]);
    world.disk.set_capacity(world.disk.used());
    let store = opened(&world);
    world.runtime.run_for(Duration::from_secs(30));
    assert_eq!(marks(&world, ROOT), FORMAT_6);
    assert!(lacks_runs(&store), "there was space for the conversion");
    assert_whole(&world, &store);
    kept().for_each(|number| delete(&world, &store, number));

    world.disk.set_capacity(1 << 30);
    world.runtime.run_for(Duration::from_mins(6));
    assert!(!lacks_runs(&store));
    put(&world, &store, 1);
    assert_eq!(read(&world, &store, 1), vec![1; LEN]);
}

#[test]
fn a_drive_that_cannot_take_the_marks_gets_them_later() {
    let world = old_store(&[ROOT]);
    world.disk.set_full_folder(Some(DrivePaths::new(ROOT).id()));
    let store = opened(&world);
    assert_whole(&world, &store);
    assert_eq!(marks(&world, ROOT), OLD_MARKS);

    world.disk.set_full_folder(None);
    world.runtime.run_for(Duration::from_secs(30));
    assert_eq!(marks(&world, ROOT), FORMAT_6);
}

#[test]
fn a_drive_that_was_absent_is_marked_when_it_returns() {
    let roots = ["/a", "/b", "/c"];
    let world = old_store(&roots);
    world.disk.move_folder("/c".as_ref(), Some("/away".as_ref()));
    let (store, _) = world.runtime.run(open(on(&roots), world.ports.clone())).expect("it opens");
    let all = |last| ["/a", "/b", last].map(|root| marks(&world, root));
    assert_eq!(all("/away"), [FORMAT_6, FORMAT_6, OLD_MARKS]);

    world.disk.move_folder("/away".as_ref(), Some("/c".as_ref()));
    world.runtime.run_for(Duration::from_mins(1));
    assert_eq!(store.drives().serving().len(), 3);
    assert_eq!(all("/c"), [FORMAT_6; 3]);
    assert_whole(&world, &store);
}

#[test]
fn a_check_writes_nothing_even_if_it_has_to_rebuild_an_index() {
    let world = old_store(&[ROOT]);
    world.disk.remove(&DrivePaths::new(ROOT).index("group-1"));
    let files = || {
        let names = world.disk.names().into_iter().filter(|it| it.extension().is_some());
        names.map(|path| (world.disk.device_bytes(&path), path)).collect::<Vec<_>>()
    };
    let before = files();
    let report = world.runtime.run(crate::check(config(), world.ports.clone())).expect("it opens");
    assert!(report.problems.iter().any(|it| it.contains("rebuilt")), "{:?}", report.problems);
    assert_eq!(files(), before);
}

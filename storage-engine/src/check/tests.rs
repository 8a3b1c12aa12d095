//! Rebuilding needs bounded memory, can be interrupted anywhere, and never skips a loss.

use std::collections::BTreeSet;
use std::path::PathBuf;

use coffer_types::{ExtentId, GroupId};

use super::{check, rebuild_index};
use crate::drive::shards::ShardKey;
use crate::drive::testing::{Fate, ROOT, TestWorld, engine_config, small_limits};
use crate::engine::EngineConfig;
use crate::format::block_checksums;
use crate::limits::Limits;
use crate::metadata::command::Command;
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::tables::document_key;
use crate::model::all_groups;
use crate::model::kinds::DocumentKind;
use crate::ports::SmallShard;
use crate::start::{self, Load};
use crate::store::Store;

/// Overlay bytes of all groups at which a start takes a checkpoint.
const OVERLAY_MAX: usize = 32 << 10;

/// Every change stays in memory and in the log: no index is checkpointed.
fn lazy() -> EngineConfig {
    engine_config(small_limits())
}

fn eager() -> EngineConfig {
    engine_config(Limits { checkpoint_bytes: 8 << 10, overlay_max: OVERLAY_MAX, ..small_limits() })
}

fn name(number: u64) -> String {
    format!("document-{number:05}")
}

/// A store with documents, each logged together with a shard, that are in no index file yet.
/// Returns the extents of the shards.
fn filled(documents: u64) -> (TestWorld, Vec<ExtentId>) {
    let world = TestWorld::new();
    let (store, _) = world.runtime.run(start::open(lazy(), world.ports.clone())).expect("opens");
    let mut extents = Vec::new();
    for number in 0..documents {
        let bytes = bytes::Bytes::from(number.to_string());
        let extent = store.extents().next_id();
        let small = SmallShard { extent, checksums: block_checksums(&bytes), bytes };
        let document = Command::PutDocument {
            kind: "kind".to_owned(),
            name: name(number),
            expected_revision: None,
            sealed: false,
            bytes: Some(vec![7; 100]),
        };
        let done = world.runtime.run(store.propose_with(GroupId::SYSTEM, document, vec![small]));
        done.expect("applied");
        extents.push(extent);
    }
    drop(store);
    (world.after_kill(), extents)
}

/// Asserts that every document exists and that its shard can be found.
fn assert_whole(store: &Store, extents: &[ExtentId]) {
    let view = store.view(GroupId::SYSTEM);
    let drive = store.drives().first();
    let shards = drive.shards();
    for (number, extent) in (0..).zip(extents) {
        let row = view.get(
            DocumentRow::TABLE,
            &document_key(DocumentKind::unlisted("kind", false), &name(number)),
        );
        assert!(row.expect("reads").is_some(), "document {number}");
        let place = shards.get(ShardKey::whole(*extent, 0)).expect("reads");
        assert!(place.is_some(), "the shard of document {number}");
    }
}

#[test]
fn a_rebuild_holds_a_bounded_part_of_the_log_in_memory() {
    for documents in [500, 900, 1_300] {
        let (world, _) = filled(documents);
        let rebuild: BTreeSet<_> = all_groups().collect();
        let load = Load { rebuild, rebuild_shards: true, ..Load::of(world.ports.clone(), eager()) };
        let mut loaded = start::load(load).expect("loads");
        let held: usize =
            loaded.states.groups_mut().map(|group| group.index.status().active.bytes).sum();
        assert!(held < 2 * OVERLAY_MAX, "{held} bytes of {documents} documents");
    }
}

#[test]
fn a_rebuild_that_breaks_off_anywhere_leaves_a_store_that_the_next_start_completes() {
    let (mut world, extents) = filled(400);
    for writes in (0..).step_by(20) {
        world.disk.fail_write_after(writes);
        let rebuilt = world.runtime.run(rebuild_index(eager(), world.ports.clone()));
        world = world.after_power_cut(|sector| match sector % 3 {
            0 => Fate::Old,
            1 => Fate::New,
            _ => Fate::Garbage,
        });
        let opened = world.runtime.run(start::open(lazy(), world.ports.clone()));
        let (store, _) = opened.unwrap_or_else(|error| panic!("{writes} writes: {error}"));
        assert_whole(&store, &extents);
        drop(store);
        world = world.after_kill();
        if rebuilt.is_ok() {
            assert!(writes > 200, "it hardly writes: {writes}");
            return;
        }
    }
}

#[test]
fn a_store_that_can_only_be_read_is_checked_and_stays_as_it_is() {
    let (world, _) = filled(400);
    let files = |world: &TestWorld| {
        let names = world.disk.names().into_iter();
        names.map(|name| (name.clone(), world.disk.device_bytes(&name))).collect::<Vec<_>>()
    };
    let index = PathBuf::from(ROOT).join("idx/group-0.redb");
    for is_damaged in [false, true] {
        if is_damaged {
            world.disk.change(&index, |bytes| bytes.fill(7));
        }
        let before = files(&world);
        world.disk.set_read_only(true);
        let report = world.runtime.run(check(eager(), world.ports.clone())).expect("checked");
        world.disk.set_read_only(false);
        assert!(report.replayed_commands >= 400 && report.notes.is_empty(), "{report:?}");
        let named = report.problems.iter().filter(|problem| problem.contains("group-0")).count();
        assert_eq!((report.problems.len(), named), (named, usize::from(is_damaged)), "{report:?}");
        assert!(files(&world) == before, "something was written");
    }
    let opened = world.runtime.run(start::open(lazy(), world.ports.clone()));
    let (_served, _) = opened.expect("opens");
    world.disk.set_read_only(true);
    let refused = world.runtime.run(check(eager(), world.ports.clone()));
    let refused = refused.expect_err("it is served").to_string();
    assert!(refused.contains("in use by another process"), "{refused}");
}

#[test]
fn a_store_on_a_file_system_that_failed_and_takes_no_writes_is_checked() {
    let (world, _) = filled(400);
    world.disk.abort();
    let report = world.runtime.run(check(eager(), world.ports.clone())).expect("checked");
    assert!(report.replayed_commands >= 400 && report.problems.is_empty(), "{report:?}");
}

#[test]
fn a_check_steps_over_a_loss_only_to_look_further() {
    let (world, _) = filled(400);
    let lost = name(100);
    for path in world.disk.names() {
        if path.starts_with(PathBuf::from(ROOT).join("seg")) {
            world.disk.change(&path, |bytes| {
                let found = bytes.windows(lost.len()).position(|at| at == lost.as_bytes());
                if let Some(at) = found {
                    bytes[at] ^= 1;
                }
            });
        }
    }
    let report = world.runtime.run(check(eager(), world.ports.clone())).expect("checked");
    assert!(report.problems.iter().any(|problem| problem.contains("command")), "{report:?}");
    let world = world.after_kill();
    let opened = world.runtime.run(start::open(lazy(), world.ports.clone()));
    let refused = opened.err().expect("a lost command is not passed over").to_string();
    assert!(refused.contains("lost"), "{refused}");
}

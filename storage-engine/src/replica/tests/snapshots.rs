//! A snapshot is installed in all groups or in none, wherever the power is cut.

use bytes::Bytes;

use super::harness::{Member, founded, open_alone};
use super::{bucket, document};
use crate::documents::PutDocument;
use crate::drive::testing::{Fate, MemoryDisk, TestWorld, engine_config, small_limits};
use crate::engine::OpenError;
use crate::engine::membership::{SnapshotError, SnapshotSink, format_for_joining};
use crate::model::all_groups;
use crate::replica::LeaderTerm;

/// A leader with rows in two groups, and a follower that has only its first entry.
fn leader_and_follower() -> (Member, Member) {
    let world = founded();
    let follower = Member::open(world.copied(1)).expect("opens");
    let leader = Member::leading(world, 2);
    leader.run(LeaderTerm(2).scope(leader.engine.create_bucket(bucket()))).expect("created");
    for number in 0..=small_limits().fragment_max / 1000 {
        let bytes = Some(vec![7; 2000].into());
        let put = PutDocument { bytes, ..document(&number.to_string(), Some(0)) };
        leader.run(leader.engine.put_document(put)).expect("written");
    }
    follower.append(leader.entries().remove(0)).expect("applied");
    (leader, follower)
}

fn export(member: &Member) -> Vec<Bytes> {
    let mut source = member.engine.export_snapshot().expect("taken");
    std::iter::from_fn(|| member.run(source.next_part()).expect("read")).collect()
}

async fn stage(sink: SnapshotSink, parts: &[Bytes]) -> Result<(), SnapshotError> {
    for part in parts {
        sink.write(part.clone()).await?;
    }
    sink.finish().await?;
    sink.commit().await
}

#[test]
fn a_new_node_continues_from_a_snapshot_and_never_serves_without_one() {
    let (leader, _) = leader_and_follower();
    let parts = export(&leader);
    assert!(parts.len() > all_groups().count(), "a group is split");
    let (world, config) = (TestWorld::new().copied(2), engine_config(small_limits()));
    let format = format_for_joining(&config, &world.ports, leader.engine.invitation());
    world.runtime.run(format).expect("formatted");
    assert!(matches!(open_alone(&world), Err(OpenError::Member)));
    assert!(matches!(Member::open(world.clone()), Err(OpenError::NotMember)));

    let sink = world.runtime.run(SnapshotSink::for_joining(&config, &world.ports));
    world.runtime.run(stage(sink.expect("loaded"), &parts)).expect("staged");
    let joiner = Member::open(world).expect("opens");
    assert_eq!(joiner.engine.store_id(), leader.engine.store_id());
    assert_ne!(joiner.replica.node(), leader.replica.node());

    leader.run(leader.engine.put_document(document("later", Some(0)))).expect("written");
    let applied = joiner.replica.applied();
    for entry in leader.entries().into_iter().filter(|entry| entry.position > applied) {
        joiner.append(entry).expect("applied");
    }
    let restarted = Member::open(joiner.world.after_power_cut(|_| Fate::Old)).expect("opens");
    assert_eq!(restarted.tables(), leader.tables());
}

#[test]
fn a_power_cut_at_any_flush_leaves_the_old_state_or_the_new() {
    let (leader, follower) = leader_and_follower();
    let (old, new, parts) = (follower.tables(), leader.tables(), export(&leader));
    follower.run(follower.engine.close()).expect("closed");
    for fail_after in [MemoryDisk::fail_folder_sync_after, MemoryDisk::fail_flush_after] {
        for calls in 0.. {
            let member = Member::open(follower.world.copied(3)).expect("opens");
            fail_after(&member.world.disk, calls);
            let staged = member.run(stage(member.engine.import_snapshot(), &parts));
            let is_installed = staged.is_ok()
                && member.run(member.engine.close()).is_ok()
                && Member::open(member.world.clone()).is_ok();
            let reopened = Member::open(member.world.after_power_cut(|_| Fate::Old));
            let tables = reopened.expect("opens").tables();
            assert!(tables == new || (staged.is_err() && tables == old), "after {calls} calls");
            // Some failures are tolerated, so one success does not mean that all calls were tried.
            if is_installed && calls >= 30 {
                break;
            }
        }
    }
}

#[test]
fn a_snapshot_that_is_damaged_incomplete_or_outdated_changes_nothing() {
    let (leader, follower) = leader_and_follower();
    let parts = export(&leader);
    let import = |to: &Member, parts: &[Bytes]| to.run(stage(to.engine.import_snapshot(), parts));
    let mut damaged = parts[0].to_vec();
    damaged[parts[0].len() / 2] ^= 1;
    assert!(matches!(import(&follower, &[damaged.into()]), Err(SnapshotError::Dump(_))));
    let truncated = &parts[..parts.len() - 1];
    assert!(matches!(import(&follower, truncated), Err(SnapshotError::Incomplete)));
    assert!(matches!(import(&leader, &export(&follower)), Err(SnapshotError::Outdated)));

    let sink = follower.engine.import_snapshot();
    follower.append(leader.entries().remove(1)).expect("applied");
    assert!(matches!(follower.run(stage(sink, &parts)), Err(SnapshotError::Outdated)));
    let tables = follower.tables();
    let restarted = Member::open(follower.world.after_kill()).expect("opens");
    assert_eq!(restarted.tables(), tables);
    let files = restarted.world.disk.names();
    assert!(!files.iter().any(|path| path.to_string_lossy().contains("incoming")));
}

//! A replica logs every entry exactly once, whatever its clock and its drive do.

mod harness;
mod leader;
mod loss;
mod snapshots;

use std::time::Duration;

use bytes::Bytes;
use coffer_types::{AccountId, BucketName};
use futures::FutureExt;

use self::harness::{Member, founded, open_alone};
use super::{CommittedEntry, LeaderTerm, RaftPosition};
use crate::bucket::CreateBucket;
use crate::documents::PutDocument;
use crate::drive::testing::TestWorld;
use crate::engine::OpenError;
use crate::format::identity::{CLUSTER, Identity};
use crate::metadata::Command;
use crate::metadata::command::Order;
use crate::model::kinds::JOB;
use crate::model::topology::{PREVIOUS_LEVEL, Topology, TopologyChange};

const YEAR_MILLIS: i64 = 365 * 24 * 3_600_000;

fn document(name: &str, expected_revision: Option<u64>) -> PutDocument {
    let bytes = Some(vec![1].into());
    PutDocument { kind: JOB, name: name.to_owned(), expected_revision, bytes }
}

fn bucket() -> CreateBucket {
    let name = BucketName::parse("bucket").expect("a name");
    CreateBucket { name, owner: AccountId::from_bytes([1; 32]), location: None, object_lock: true }
}

fn empty_entry(index: u64) -> CommittedEntry {
    CommittedEntry { position: RaftPosition { index, term: 2 }, data: Bytes::new() }
}

#[test]
fn a_store_opens_only_as_what_it_is() {
    let is_marked = |world: &TestWorld| {
        let identity = Identity::parse(&world.disk.device_bytes("/drive/drive.id".as_ref()));
        identity.expect("intact").incompatible & CLUSTER != 0
    };
    let alone = TestWorld::new();
    alone.runtime.run(open_alone(&alone).expect("opens").close()).expect("closed");
    assert!(matches!(Member::open(alone.clone()), Err(OpenError::NotMember)));
    assert!(open_alone(&alone).is_ok() && !is_marked(&alone));

    let world = founded();
    assert!(matches!(open_alone(&world), Err(OpenError::Member)));
    let member = Member::open(world).expect("opens");
    assert_eq!(member.replica.applied(), RaftPosition::FOUNDING);
    assert!(is_marked(&member.world));
}

#[test]
fn a_cluster_of_an_older_release_commits_nothing_before_its_level_has_risen() {
    let leader = Member::leading(founded(), 2);
    let topology = Topology { level: PREVIOUS_LEVEL - 1, ..(*leader.replica.topology()).clone() };
    leader.replica.member.view.publish_topology(&topology.into());
    assert!(leader.run(leader.engine.put_document(document("a", Some(0)))).is_err());
    let rise = TopologyChange::RaiseLevel(PREVIOUS_LEVEL);
    leader.run(leader.replica.store.change_topology(rise)).expect("committed");
    leader.run(leader.engine.put_document(document("a", Some(0)))).expect("written");
}

#[test]
fn restarts_and_a_wrong_clock_leave_a_follower_with_the_same_tables() {
    let world = founded();
    let copy = world.copied(1);
    copy.move_clock(10 * YEAR_MILLIS);
    let leader = Member::leading(world, 2);
    leader.run(LeaderTerm(2).scope(leader.engine.create_bucket(bucket()))).expect("created");
    leader.run(leader.engine.put_document(document("a", Some(0)))).expect("written");
    leader.elect(3);

    let mut follower = Member::open(copy).expect("opens");
    for entry in leader.entries() {
        let position = entry.position;
        follower.append(entry).expect("applied");
        if position.index.is_multiple_of(2) {
            follower.run(follower.engine.close()).expect("closed");
        }
        follower = Member::open(follower.world.after_kill()).expect("opens");
        assert_eq!(follower.replica.applied(), position);
    }
    assert_eq!(follower.tables(), leader.tables());
}

#[test]
fn a_member_notices_the_loss_of_a_group_that_has_been_idle_since_a_snapshot() {
    let world = founded();
    let follower = Member::open(world.copied(1)).expect("opens");
    let leader = Member::leading(world, 2);
    leader.run(LeaderTerm(2).scope(leader.engine.create_bucket(bucket()))).expect("created");
    let mut source = leader.engine.export_snapshot().expect("taken");
    let sink = follower.engine.import_snapshot();
    while let Some(part) = leader.run(source.next_part()).expect("read") {
        follower.run(sink.write(part)).expect("written");
    }
    follower.run(sink.finish()).expect("complete");
    follower.run(sink.commit()).expect("committed");

    let world = Member::open(follower.world.after_kill()).expect("opens").world.after_kill();
    for path in world.disk.names() {
        if path.to_string_lossy().contains("group-1") {
            world.disk.remove(&path);
        }
    }
    assert!(matches!(Member::open(world), Err(OpenError::Lost(_))));
}

#[test]
fn a_leader_whose_clock_is_years_ahead_advances_log_time_by_an_hour() {
    let leader = Member::leading(founded(), 2);
    let time = &leader.replica.store.local().log.time;
    let before = time.now();
    leader.world.move_clock(10 * YEAR_MILLIS);
    for name in ["a", "b", "c"] {
        leader.run(leader.engine.put_document(document(name, Some(0)))).expect("written");
    }
    assert!(time.now() < before.plus(Duration::from_mins(61)));
}

#[test]
fn a_repeated_missing_or_unreadable_entry_stops_the_replica() {
    let unreadable = CommittedEntry { data: Bytes::from_static(&[9]), ..empty_entry(2) };
    for entry in [empty_entry(1), empty_entry(3), unreadable] {
        let member = Member::open(founded()).expect("opens");
        assert!(member.append(entry).is_err());
        assert!(member.append(empty_entry(2)).is_err());
        assert!(member.replica.failure().is_some());
        assert_eq!(member.replica.applied(), RaftPosition::FOUNDING);
    }
}

#[test]
fn entries_wait_for_space_and_none_is_skipped() {
    let member = Member::open(founded()).expect("opens");
    member.world.disk.set_capacity(member.world.disk.used());
    let blocked = (2..1_000).find(|index| {
        let pending = member.run(member.replica.append(vec![empty_entry(*index)]));
        // Faster than the background jobs can free segments.
        member.world.runtime.run_for(Duration::from_millis(5));
        pending.expect("queued").now_or_never().map(|it| it.expect("applied")).is_none()
    });
    let blocked = blocked.expect("the drive fills up");
    member.idle();
    assert!(member.replica.is_log_full());

    member.world.disk.set_capacity(1 << 30);
    member.append(empty_entry(blocked + 1)).expect("applied");
    let reference = Member::open(founded()).expect("opens");
    (2..=blocked + 1).for_each(|index| reference.append(empty_entry(index)).expect("applied"));
    assert_eq!(member.tables(), reference.tables());
}

#[test]
fn ordered_commands_have_golden_bytes_and_do_not_nest() {
    let order = Order { position: RaftPosition { index: 300, term: 7 }, level: 1 };
    let command = Command::Ordered(order, Box::new(Command::Noop));
    assert_eq!(command.encode(), [4, 0xac, 2, 7, 1, 2, 32]);
    assert_eq!(Command::Orphans(Vec::new()).encode(), [2, 35, 0]);
    assert_eq!(Command::decode(&command.encode()).expect("decodes"), command);
    assert!(Command::decode(&order.wrap(&command.encode())).is_err());
}

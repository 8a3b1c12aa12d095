//! Admission, term scopes and writer epochs.

use std::future::poll_fn;
use std::task::Poll;

use coffer_types::{BucketId, ExtentId, GroupId, NodeId, ObjectKey, WriterEpoch};
use futures::FutureExt;
use futures::future::BoxFuture;

use super::harness::{Member, founded};
use super::{YEAR_MILLIS, bucket, document};
use crate::bucket::BucketRef;
use crate::bucket::unfinished::unfinished;
use crate::documents::PutDocument;
use crate::error::ErrorKind;
use crate::format::consensus_entry::ConsensusEntry;
use crate::metadata::Command;
use crate::metadata::command::{NewExtent, PutVersion};
use crate::model::kinds::{JOB, USER};
use crate::model::{TagRow, WriteCondition};
use crate::replica::{LEVEL, LeaderTerm, Liveness, PeerState, Rejection, TopologyChange};

const PEER: NodeId = NodeId::from_bytes([7; 16]);
const BUCKET: BucketId = BucketId { epoch: WriterEpoch(1), counter: 1 };

fn put(id: ExtentId) -> Command {
    Command::PutVersion(PutVersion {
        bucket: BUCKET,
        key: ObjectKey::parse("key").expect("a key"),
        size: 1,
        etag: TagRow::Md5([0; 16]),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        checksums: Vec::new(),
        extents: vec![NewExtent { id, geometry: 0, code: 0, drives: vec![0], len: 1, crc64: 0 }],
        condition: WriteCondition::default(),
        class: 0,
    })
}

#[test]
fn an_epoch_is_closed_from_the_admission_of_its_closing() {
    let leader = Member::leading(founded(), 2);
    let epoch = leader.replica.topology().lowest_open_epoch();
    let extent = ExtentId { epoch, counter: 1 };
    let put = leader.submitted(1, &put(extent));
    let orphans = leader.submitted(1, &Command::Orphans(vec![extent]));
    let close = Command::ChangeTopology(TopologyChange::CloseEpochs(vec![epoch]));
    let close = leader.submitted(0, &close);
    let mut admission = leader.replica.admission(2);
    assert!(admission.admit(&put).is_ok());
    assert_eq!(admission.admit(&orphans), Err(Rejection::Unsupported));

    admission.admit(&close).expect("admitted");
    assert_eq!(admission.admit(&put), Err(Rejection::ClosedEpoch));
    assert!(admission.admit(&orphans).is_ok());
}

#[test]
fn what_a_node_could_not_log_or_apply_is_not_admitted() {
    let leader = Member::leading(founded(), 2);
    let mut admission = leader.replica.admission(2);
    for submitted in [
        vec![1, 2, 3],
        leader.submitted(99, &Command::Noop),
        leader.submitted(1, &Command::CloseFeed { name: "x".repeat(64 << 10) }),
        leader.submitted(0, &Command::ChangeTopology(TopologyChange::RaiseLevel(LEVEL + 1))),
    ] {
        assert_eq!(admission.admit(&submitted), Err(Rejection::Unsupported));
    }
}

#[test]
fn one_wrong_clock_does_not_date_a_command() {
    let date_offset = |proposer_offset: i64, leader_offset: i64| {
        let leader = Member::leading(founded(), 2);
        let now = leader.world.ports.clock.wall();
        leader.world.move_clock(proposer_offset);
        let submitted = leader.submitted(1, &Command::Noop);
        leader.world.move_clock(leader_offset - proposer_offset);
        let admitted = leader.replica.admission(2).admit(&submitted).expect("admitted");
        let date = ConsensusEntry::parse(&admitted).expect("an entry").header.proposer_time;
        date.as_millis().cast_signed() - now.as_millis().cast_signed()
    };
    for wrong in [YEAR_MILLIS, -YEAR_MILLIS] {
        assert_eq!(date_offset(0, wrong), 0);
        assert_eq!(date_offset(wrong, 0), 0);
    }
    assert_eq!(date_offset(0, -60_000), -60_000, "with little skew, the leader's clock counts");
}

#[test]
fn a_full_peer_leaves_only_urgent_writes_and_removals() {
    let leader = Member::leading(founded(), 2);
    let full = PeerState { is_log_full: true, ..PeerState::default() };
    leader.liveness.set(Liveness::from([(PEER, full)]));
    let rejected = leader.run(leader.engine.put_document(document("a", Some(0))));
    assert_eq!(rejected.map_err(|error| error.kind()), Err(ErrorKind::Full));
    let revision = leader.run(leader.engine.urgent().put_document(document("a", Some(0))));
    let removal = PutDocument { bytes: None, ..document("a", Some(revision.expect("written"))) };
    assert!(leader.run(leader.engine.put_document(removal)).is_ok());
}

#[test]
fn a_write_without_a_condition_needs_the_current_term() {
    let leader = Member::leading(founded(), 2);
    let before = leader.engine.document_view().position();
    let write = || leader.engine.put_document(document("a", None));
    assert!(leader.run(write()).is_err());
    assert!(leader.run(leader.engine.create_bucket(bucket())).is_err());
    let detached = leader.run(LeaderTerm(2).scope(async { Some(LeaderTerm::inherit(write())) }));
    assert!(leader.run(detached.expect("a future")).is_ok());
    leader.elect(3);
    assert!(leader.run(LeaderTerm(2).scope(write())).is_err());

    let view = leader.engine.document_view();
    assert!(view.changed_since(JOB, before));
    assert!(!view.changed_since(USER, before) && !view.changed_since(JOB, view.position()));
}

#[test]
fn documents_that_can_never_fit_are_not_reported_as_an_overload() {
    let leader = Member::leading(founded(), 2);
    let large = PutDocument { bytes: Some(vec![0; 4 << 20].into()), ..document("a", Some(0)) };
    let error = leader.run(leader.engine.put_document(large)).expect_err("too large");
    assert_eq!(error.kind(), ErrorKind::Invalid);
}

#[test]
fn an_epoch_closes_after_its_last_pin_and_after_a_restart() {
    let leader = Member::leading(founded(), 2);
    let epochs = &leader.replica.member.view.epochs;
    let pin = epochs.try_pin().expect("open");
    let first = pin.epoch();
    epochs.rotate();
    leader.idle();
    let second = epochs.current().expect("open");
    assert!(second > first && !leader.replica.topology().is_closed(first));
    drop(pin);
    leader.idle();
    assert_eq!(leader.replica.topology().lowest_open_epoch(), second);

    let restarted = Member::leading(leader.world.after_kill(), 3);
    assert!(restarted.replica.topology().is_closed(second));
    assert_eq!(restarted.replica.topology().open_epochs.len(), 1);
}

#[test]
fn the_leader_closes_the_epochs_of_a_node_that_stays_away() {
    let leader = Member::leading(founded(), 2);
    let add = TopologyChange::AddNode { node: PEER, address: "b:1".to_owned() };
    for change in [add, TopologyChange::OpenEpoch { node: PEER }] {
        leader.run(leader.replica.change(change)).expect("changed");
    }
    let away = PeerState { away_since: Some(leader.world.runtime.now()), ..PeerState::default() };
    leader.liveness.set(Liveness::from([(PEER, away)]));
    for open in [1, 0] {
        leader.idle();
        leader.idle();
        assert_eq!(leader.replica.topology().epochs_of(PEER).count(), open);
    }
}

#[test]
fn the_next_leader_removes_a_bucket_without_a_name() {
    let leader = Member::leading(founded(), 2);
    let store = &leader.replica.store;
    let open = store.propose(GroupId(1), Command::OpenBucket { bucket: BUCKET });
    leader.run(LeaderTerm(2).scope(open)).expect("opened");
    leader.idle();
    assert_eq!(unfinished(store).expect("read").len(), 1);
    leader.elect(3);
    assert_eq!(unfinished(store).expect("read"), []);
}

#[test]
fn the_leader_removes_what_a_cancelled_bucket_request_left() {
    let leader = Member::leading(founded(), 2);
    let store = &leader.replica.store;
    let name = bucket().name;
    let create = || leader.engine.create_bucket(bucket());
    let cancel_after_first_command = |mut request: BoxFuture<'_, ()>| {
        leader.run(LeaderTerm(2).scope(poll_fn(move |context| {
            if unfinished(store).expect("read").is_empty() {
                request.as_mut().poll(context)
            } else {
                Poll::Ready(())
            }
        })));
        assert_eq!(unfinished(store).expect("read").len(), 1);
        leader.idle();
        leader.idle();
        assert_eq!(unfinished(store).expect("read"), []);
        assert!(leader.engine.bucket(&name).is_err());
    };
    cancel_after_first_command(create().map(drop).boxed());

    leader.run(LeaderTerm(2).scope(create())).expect("created");
    let created = BucketRef::from(name.clone());
    cancel_after_first_command(leader.engine.delete_bucket(&created).map(drop).boxed());
}

//! The conditions of topology changes, and the stored form of a topology.

use super::TopologyChange::{
    AddNode, ChooseParity, CloseEpochs, NewRaftId, OpenEpoch, RaiseLevel, Readmit, Recover,
    RemoveDrives, RemoveNode, RemoveReplaced, SetDrives, SetPhase, SetRole, SetZone,
};
use super::*;
use crate::metadata::rows::Row;

fn node(number: u8) -> NodeId {
    NodeId::from_bytes([number; 16])
}

fn add(number: u8) -> TopologyChange {
    AddNode { node: node(number), address: "a".to_owned() }
}

fn set_drive(owner: u8, drive: u8, phase: DrivePhase) -> TopologyChange {
    let drives = vec![NodeDrive { drive: DriveId::from_bytes([drive; 16]), phase }];
    SetDrives { node: node(owner), drives }
}

/// Voters from 1 on, each with a drive and an open epoch of its own number.
fn cluster(size: u8) -> Topology {
    let mut topology = Topology::founded_by(ClusterId::from_bytes([9; 16]), node(1), "a".into());
    for number in 1..=size {
        let node = node(number);
        for change in [
            add(number),
            SetPhase { node, phase: Phase::Active },
            SetRole { node, raft_id: number.into(), role: Role::Voter },
            set_drive(number, number, DrivePhase::Active),
            OpenEpoch { node },
        ] {
            topology.apply(&change).expect("applies");
        }
    }
    topology
}

#[test]
fn golden_bytes() {
    let golden = [
        &[1][..],
        &[9; 16],
        &[2, 1, 0, 0],
        &[1; 16],
        &[0, 1],
        &[1; 16],
        &[1, b'a', 1, 0, 1, 0, 0, 2, 1, 0],
        &[1; 32],
        &[0, 0, 1, 1],
        &[1; 16],
        &[2],
    ]
    .concat();
    let topology = Topology { level: 1, ..cluster(1) };
    assert_eq!(topology.encode(), [&[2], &golden[1..], &[0, 0]].concat());
    assert_eq!(Topology::decode(&golden).expect("version 1"), topology);
    assert_eq!(postcard::to_vec(&CloseEpochs(vec![WriterEpoch(5)])), Ok(vec![11, 1, 5]));
}

#[test]
fn a_rejected_change_changes_nothing() {
    for (size, change, error) in [
        (3, RemoveNode { node: node(2) }, TopologyError::TooFewNodes),
        (3, SetPhase { node: node(2), phase: Phase::Draining }, TopologyError::TooFewNodes),
        (3, RemoveNode { node: node(8) }, TopologyError::UnknownNode),
        (3, SetRole { node: node(2), raft_id: 7, role: Role::Voter }, TopologyError::StaleRaftId),
        (3, set_drive(1, 2, DrivePhase::Active), TopologyError::ForeignDrive),
        (3, RemoveDrives { slots: vec![0], epoch: 1 }, TopologyError::StaleEpoch),
        (1, NewRaftId { node: node(1), old: 1 }, TopologyError::LastVoter),
        (32, add(33), TopologyError::TooManyNodes),
    ] {
        let mut topology = cluster(size);
        assert_eq!(topology.apply(&change), Err(error));
        assert_eq!(topology, cluster(size));
    }
}

#[test]
fn restarts_and_repeated_changes_keep_the_epoch() {
    let mut topology = cluster(3);
    let renew = NewRaftId { node: node(2), old: 2 };
    topology.apply(&renew).expect("applies");
    for change in [renew, add(3), OpenEpoch { node: node(1) }, CloseEpochs(vec![WriterEpoch(1)])] {
        topology.apply(&change).expect("applies");
        assert_eq!(topology.epoch, cluster(3).epoch + 1);
    }
    assert_eq!(topology.node_of_raft_id(4), Some(node(2)));
    assert_eq!(topology.lowest_open_epoch(), WriterEpoch(3));
}

#[test]
fn removed_nodes_and_slots_do_not_return() {
    let mut topology = cluster(4);
    topology.apply(&RemoveNode { node: node(4) }).expect("applies");
    assert!(topology.is_closed(WriterEpoch(4)));
    assert_eq!(topology.apply(&add(4)), Err(TopologyError::RemovedNode));
    topology.apply(&RemoveDrives { slots: vec![0], epoch: topology.epoch }).expect("applies");
    topology.apply(&set_drive(1, 1, DrivePhase::Draining)).expect("applies");
    assert_eq!(topology.slots_of(node(1)).next(), None);
    topology.apply(&set_drive(1, 1, DrivePhase::Active)).expect("applies");
    assert_eq!(topology.slots_of(node(1)).next(), Some(4));
}

#[test]
fn a_cancellation_that_overtakes_the_end_of_a_drain_keeps_the_node() {
    let mut topology = cluster(4);
    let node = node(4);
    let remove = TopologyChange::RemoveDrained { node };
    topology.apply(&SetPhase { node, phase: Phase::Draining }).expect("applies");
    assert_eq!(topology.apply(&remove), Err(TopologyError::StaleEpoch), "it has a drive");
    topology.apply(&RemoveDrives { slots: vec![3], epoch: topology.epoch }).expect("applies");
    assert_eq!(topology.clone().apply(&remove), Ok(()));
    topology.apply(&SetPhase { node, phase: Phase::Active }).expect("applies");
    assert_eq!(topology.apply(&remove), Err(TopologyError::StaleEpoch));
}

#[test]
fn a_recovery_leaves_one_voter_and_skips_what_the_majority_may_have_used() {
    let mut topology = cluster(5);
    let cluster = ClusterId::from_bytes([8; 16]);
    topology.apply(&Recover { cluster, survivor: node(2), keep: vec![node(3)] }).expect("applies");
    assert!(topology.voters().eq([node(2)]));
    assert_eq!(topology.removed, BTreeSet::from([node(1), node(4), node(5)]));
    assert!(topology.nodes[&node(3)].raft_id > 1_000);
    assert!(topology.lowest_open_epoch() > WriterEpoch(1_000));
}

fn set_zone(number: u8, zone: &str) -> TopologyChange {
    SetZone { node: node(number), zone: Some(zone.to_owned()) }
}

#[test]
fn a_policy_waits_for_level_3_and_is_appended_to_the_row() {
    let mut topology = Topology { level: 1, ..cluster(1) };
    assert_eq!(topology.apply(&set_zone(1, "z")), Err(TopologyError::NotUpgraded));
    topology.apply(&RaiseLevel(3)).expect("applies");
    let choose = ChooseParity { parity: 4, epoch: topology.epoch };
    topology.apply(&choose).expect("applies");
    assert_eq!(topology.apply(&choose), Err(TopologyError::StaleEpoch));
    topology.apply(&set_zone(1, "z")).expect("applies");

    let plain = Topology { policy: PlacementPolicy::default(), ..topology.clone() }.encode();
    let plain = [&[1], &plain[1..plain.len() - 2]].concat();
    assert_eq!(Topology::decode(&plain).expect("version 1").policy, PlacementPolicy::default());
    let golden = [&[2], &plain[1..], &[1, 4, 1], &[1; 16], &[1, b'z']].concat();
    assert_eq!(topology.encode(), golden);
    assert_eq!(Topology::decode(&golden).expect("decodes"), topology);
}

#[test]
fn zones_count_from_three_on() {
    let mut topology = cluster(5);
    let domains = |topology: &Topology| [1, 2, 3, 4, 5].map(|it| topology.domain_of(node(it)).0);
    for change in [RaiseLevel(3), set_zone(1, "a"), set_zone(2, "a"), set_zone(3, "b")] {
        topology.apply(&change).expect("applies");
    }
    assert_eq!(domains(&topology), [1, 2, 3, 4, 5].map(node));
    topology.apply(&set_zone(4, "c")).expect("applies");
    assert_eq!(domains(&topology), [1, 1, 3, 4, 5].map(node));
}

#[test]
fn a_readmitted_node_gets_its_slots_back_but_no_vote() {
    let mut topology = cluster(4);
    let readmit = Readmit { node: node(2), address: "b".to_owned() };
    for change in [RaiseLevel(3), RemoveNode { node: node(2) }, readmit.clone()] {
        topology.apply(&change).expect("applies");
    }
    assert_eq!(topology.drives, cluster(4).drives);
    let info = &topology.nodes[&node(2)];
    assert_eq!((info.raft_id, info.role, info.phase), (5, Role::Learner, Phase::Joining));
    assert_eq!(topology.apply(&readmit), Err(TopologyError::NotRemoved));
}

#[test]
fn a_replaced_node_stays_if_it_has_returned_since_the_decision() {
    let mut topology = cluster(4);
    let remove = |topology: &Topology| RemoveReplaced { node: node(2), epoch: topology.epoch };
    topology.apply(&RaiseLevel(3)).expect("applies");
    let outdated = remove(&topology);
    topology.apply(&NewRaftId { node: node(2), old: 2 }).expect("applies");
    assert_eq!(topology.apply(&outdated), Err(TopologyError::StaleEpoch));
    topology.apply(&remove(&topology)).expect("applies");
    assert!(topology.removed.contains(&node(2)));
}

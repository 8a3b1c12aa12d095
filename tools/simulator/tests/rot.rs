//! Rot in every kind of piece: a fixed share of what `simulator --rot` does.

use coffer_simulator::rot::PieceKind;
use coffer_simulator::{RunOptions, Summary, run};
use coffer_storage_engine::format::record::RecordKind;

/// How often each kind must be damaged. `make soak` runs further seeds.
const PIECES_MIN: u64 = 10;

#[test]
fn rot_is_named_never_served_and_takes_nothing_with_it() {
    let options = RunOptions { operations: 150, cuts: 2, rot: true, ..RunOptions::default() };
    let written = [
        RecordKind::Command,
        RecordKind::Shard,
        RecordKind::Fragment,
        RecordKind::Start,
        RecordKind::EpochStart,
        RecordKind::GroupSet,
        RecordKind::SegmentFooter,
    ];
    let records =
        written.map(|kind| [PieceKind::RecordHeader(kind), PieceKind::RecordPayload(kind)]);
    let others = [
        PieceKind::Identity,
        PieceKind::SegmentSlot,
        PieceKind::BatchHead,
        PieceKind::RecordHeader(RecordKind::Mark),
        PieceKind::Index,
        PieceKind::Dump,
    ];
    let kinds: Vec<_> = others.into_iter().chain(records.into_iter().flatten()).collect();
    let mut summary = Summary::default();
    for seed in 0..40 {
        let report = run(seed, &options);
        if let Some(failure) = &report.failure {
            panic!("seed {seed} with {options:?}: {:?}: {}", failure.kind, failure.text);
        }
        summary.add(report);
        if kinds.iter().all(|kind| summary.rot.pieces(*kind) >= PIECES_MIN) {
            break;
        }
    }
    println!("{summary}");
    for kind in kinds {
        assert!(summary.rot.pieces(kind) >= PIECES_MIN, "{kind:?} hardly ever rotted: {summary}");
    }
}

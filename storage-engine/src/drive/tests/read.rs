//! Reads: ranges, missing shards, rot, shards that are moved during a read.

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use proptest::prelude::*;

use super::harness::{TestDrive, content, medium, tiny};
use crate::drive::buffers::LONG_MAX;
use crate::drive::read::PIECE;
use crate::drive::shards::ShardKey;
use crate::limits::{BLOCK_LEN, Limits};
use crate::ports::{Drive, ReadError, ShardRange};

fn flip(drive: &TestDrive, key: ShardKey, at: u64) {
    let location = drive.shards.get(key).expect("reads").expect("is there");
    let path = drive.pool.paths().segment(location.segment);
    let at = usize::try_from(location.offset + at).expect("small");
    drive.world.disk.change(&path, |bytes| bytes[at] ^= 1);
}

#[test]
fn ranges_give_exactly_their_bytes() {
    let mut drive = TestDrive::first(&medium());
    let len = 650_001;
    let extent = drive.put(len).expect("puts");
    let all = content(extent, len);
    let ends = [0, 1, 65_535, 65_536, 65_537, 199_999, 200_000, 200_001, 400_000, len - 1, len];
    for cold in [false, true] {
        drive.world.disk.set_cold(cold);
        for from in ends {
            for to in ends.into_iter().filter(|to| *to >= from) {
                let read = drive.read_range(extent, from as u64..to as u64).expect("reads");
                assert!(read == all[from..to], "{from}..{to}, cold: {cold}");
            }
        }
    }
    let past = drive.read_range(extent, 0..len as u64 + 1);
    assert!(matches!(past, Err(ReadError::Absent { .. })));
}

#[test]
fn a_small_read_takes_any_part() {
    let mut drive = TestDrive::first(&medium());
    let extent = drive.put(100_000).expect("puts");
    let all = content(extent, 100_000);
    for cold in [false, true] {
        drive.world.disk.set_cold(cold);
        for range in [0..100_000_usize, 0..1, 65_535..65_537, 99_999..100_000] {
            let asked = TestDrive::range(extent, range.start as u64..range.end as u64);
            assert_eq!(drive.run(drive.drive.read(asked)).expect("reads"), all[range]);
        }
    }
    let past = drive.run(drive.drive.read(TestDrive::range(extent, 0..100_001)));
    assert!(matches!(past, Err(ReadError::Absent { .. })));
    let other =
        drive.run(drive.drive.read(ShardRange { shard: 1, ..TestDrive::range(extent, 0..1) }));
    assert!(matches!(other, Err(ReadError::Absent { .. })));
}

#[test]
fn a_rotten_block_is_named_and_never_served() {
    let mut drive = TestDrive::first(&medium());
    let extent = drive.put(390_000).expect("puts");
    let key = ShardKey { extent, shard: 0, fragment: 1 };
    flip(&drive, key, BLOCK_LEN as u64 + 7);
    let all = content(extent, 390_000);
    for cold in [false, true] {
        drive.world.disk.set_cold(cold);
        // The first fragment and the first block of the second can be read.
        let good = 200_000 + BLOCK_LEN;
        assert_eq!(drive.read_range(extent, 0..good as u64).expect("reads"), all[..good]);
        let from = (good + BLOCK_LEN) as u64;
        assert!(drive.read_range(extent, from..390_000).is_ok());
        let stream = drive.drive.stream(vec![TestDrive::range(extent, 0..390_000)]);
        let pieces: Vec<_> = drive.run(stream.collect());
        let (last, before) = pieces.split_last().expect("some");
        let at = good as u64;
        assert!(
            matches!(last, Err(ReadError::Corrupt { extent: e, offset }) if (*e, *offset) == (extent, at))
        );
        let before: Vec<u8> =
            before.iter().flat_map(|piece| piece.as_ref().expect("verified").to_vec()).collect();
        assert_eq!(before, all[..before.len()]);
    }
}

fn with_long_fragments() -> TestDrive {
    TestDrive::first(&Limits { fragment_max: 1 << 20, queue_bytes: 4 << 20, ..medium() })
}

#[test]
fn stalled_readers_hold_only_a_few_long_pieces() {
    let mut drive = with_long_fragments();
    let extent = drive.put(1 << 20).expect("puts");
    let all = content(extent, 1 << 20);
    let read = || {
        let stream = drive.drive.stream(vec![TestDrive::range(extent, 0..1 << 20)]);
        let pieces: Vec<Bytes> = drive.run(stream.try_collect()).expect("reads");
        assert!(pieces.concat() == all, "wrong bytes");
        pieces
    };
    let lengths = || read().iter().map(Bytes::len).collect::<Vec<_>>();
    let mut held: Vec<_> = (0..LONG_MAX).map(|_| read()).collect();
    assert_eq!(lengths(), [PIECE; 4]);
    assert!(held.pop().is_some());
    assert_eq!(lengths(), [PIECE, 3 * PIECE]);
}

#[test]
fn a_long_piece_is_trimmed_and_verified_to_its_end() {
    let mut drive = with_long_fragments();
    let extent = drive.put(2 << 20).expect("puts");
    let all = content(extent, 2 << 20);
    flip(&drive, ShardKey { extent, shard: 0, fragment: 1 }, (1 << 20) - 1);
    let last_block = (2 << 20) - BLOCK_LEN as u64;
    for cold in [false, true] {
        drive.world.disk.set_cold(cold);
        let read = drive.read_range(extent, 70_001..2_000_001).expect("reads");
        assert!(read == all[70_001..2_000_001], "cold: {cold}");
        let read = drive.read_range(extent, 0..2 << 20);
        assert!(matches!(read, Err(ReadError::Corrupt { offset, .. }) if offset == last_block));
    }
}

#[test]
fn a_drive_that_cannot_read_says_so() {
    let mut drive = TestDrive::first(&medium());
    let extent = drive.put(300_000).expect("puts");
    let key = ShardKey::whole(extent, 0);
    let location = drive.shards.get(key).expect("reads").expect("is there");
    let path = drive.pool.paths().segment(location.segment);
    drive.world.disk.set_unreadable(&path, location.offset + 5);
    assert!(matches!(drive.read_range(extent, 0..300_000), Err(ReadError::Io { .. })));
    let small = drive.run(drive.drive.read(TestDrive::range(extent, 0..10)));
    assert!(matches!(small, Err(ReadError::Io { .. })));
}

#[test]
fn what_is_not_read_because_the_store_closes_is_not_damaged() {
    let (mut drive, tasks) = TestDrive::with_tasks(&tiny());
    let extent = drive.put(7_000).expect("puts");
    drive.run(drive.drive.close());
    drive.run(tasks.end());
    drive.world.disk.set_cold(true);
    let read = drive.read_range(extent, 0..7_000);
    assert!(matches!(read, Err(ReadError::NotNow { .. })), "{read:?}");
}

#[test]
fn a_reader_follows_its_shards_through_compaction_and_recycling() {
    for cold in [false, true] {
        let mut drive = TestDrive::first(&tiny());
        let extent = drive.put(16_000).expect("puts");
        let neighbours: Vec<_> = (0..2).map(|_| drive.put(8_000).expect("puts")).collect();
        drive.world.disk.set_cold(cold);
        let stream = drive.drive.stream(vec![TestDrive::range(extent, 0..16_000)]);
        let mut stream = std::pin::pin!(stream);
        let mut read = drive.run(stream.next()).expect("some").expect("reads").to_vec();
        drive.remove(&neighbours);
        // Other uploads and removals, until every segment was recycled.
        let old = drive.shards.get(ShardKey::whole(extent, 0)).expect("reads").expect("there");
        for _ in 0..40 {
            let gone: Vec<_> = (0..6).map(|_| drive.put(8_000).expect("puts")).collect();
            drive.remove(&gone);
            drive.settle();
        }
        let now = drive.shards.get(ShardKey::whole(extent, 0)).expect("reads").expect("there");
        assert_ne!(old.place(), now.place(), "it was never moved");
        while let Some(piece) = drive.run(stream.next()) {
            read.extend_from_slice(&piece.expect("reads"));
        }
        assert_eq!(read, content(extent, 16_000));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(30))]
    #[test]
    fn any_range_of_any_length(len in 1_usize..700_000, a in 0.0..1.0_f64, b in 0.0..1.0_f64) {
        let mut drive = TestDrive::first(&medium());
        let extent = drive.put(len).expect("puts");
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, clippy::cast_precision_loss)]
        let point = |share: f64| (share * len as f64) as usize;
        let (from, to) = (point(a.min(b)), point(a.max(b)));
        let read = drive.read_range(extent, from as u64..to as u64).expect("reads");
        prop_assert!(read == content(extent, len)[from..to]);
    }
}

//! What every [`Drive`] must do.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId, WriterEpoch};
use futures::future::{BoxFuture, join_all};
use futures::{FutureExt, StreamExt, TryStreamExt};

use super::Bench;
use crate::format::block_checksums;
use crate::limits::BLOCK_LEN;
use crate::ports::{
    DamagedFragment, Drive, DriveError, Flaw, Fragment, HeldShard, ReadError, Receipt, ShardKey,
    ShardRange, WriteClass,
};

/// Makes drives for the suite.
pub trait DriveBench: Bench {
    /// A new and empty drive, the only one of its store. The previous one has been closed.
    fn make(&mut self) -> BoxFuture<'_, Arc<dyn Drive>>;

    /// Changes a byte of an extent on the disk.
    fn damage(&self, extent: ExtentId, offset: u64);

    /// Makes a byte of an extent unreadable on the device; returns whether the bench can do that.
    fn lose(&self, extent: ExtentId, offset: u64) -> bool;
}

/// Checks drives; the future must be driven by the runtime that they use.
pub async fn drive(bench: &mut dyn DriveBench) {
    what_is_flushed_can_be_read_and_nothing_else(bench).await;
    a_range_gives_exactly_its_bytes(bench).await;
    what_is_not_there_is_absent(bench).await;
    a_damaged_block_is_corrupt_and_its_neighbours_are_not(bench).await;
    what_the_device_does_not_give_is_neither_absent_nor_corrupt(bench).await;
    what_is_released_is_absent(bench).await;
    a_shard_can_be_written_again(bench).await;
    shards_are_listed_and_released_individually(bench).await;
    verification_finds_missing_and_damaged_shards(bench).await;
    damage_stays_listed_until_it_is_forgotten(bench).await;
    a_broken_upload_leaves_nothing(bench).await;
    a_failed_flush_ends_all_writes_and_no_reads(bench).await;
    a_full_drive_says_so_and_can_be_read(bench).await;
}

/// Bytes of a fragment: several blocks, the last one not whole.
const FRAGMENT: usize = 2 * BLOCK_LEN + 1_000;
const BLOCK: u64 = BLOCK_LEN as u64;

/// An extent of the highest epoch, which no start considers closed.
fn extent(counter: u64) -> ExtentId {
    ExtentId { epoch: WriterEpoch(u32::MAX), counter }
}

/// Bytes that differ from extent to extent and from place to place.
fn content(extent: ExtentId, len: usize) -> Bytes {
    let mut state = extent.counter.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let byte = |_| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        state.to_be_bytes()[0]
    };
    (0..len).map(byte).collect::<Vec<_>>().into()
}

/// Appends an extent's only shard.
async fn append(
    drive: &dyn Drive,
    extent: ExtentId,
    len: usize,
) -> Result<Vec<Receipt>, DriveError> {
    append_shard(drive, extent, 0, len).await
}

async fn append_shard(
    drive: &dyn Drive,
    extent: ExtentId,
    shard: u16,
    len: usize,
) -> Result<Vec<Receipt>, DriveError> {
    let lane = drive.choose_lane();
    let whole = content(extent, len);
    let mut receipts = Vec::new();
    for (fragment, at) in (0..).zip((0..len).step_by(FRAGMENT)) {
        let payload = whole.slice(at..len.min(at + FRAGMENT));
        let middle = payload.len() / 3;
        let fragment = Fragment {
            key: ShardKey { extent, shard, fragment },
            group: GroupId(1),
            shard_offset: u32::try_from(at).expect("small"),
            last: at + payload.len() == len,
            checksums: block_checksums(&payload),
            payload: vec![payload.slice(..middle), payload.slice(middle..)],
        };
        receipts.push(drive.append(lane, fragment, false).await?);
    }
    Ok(receipts)
}

async fn put(drive: &dyn Drive, extent: ExtentId, len: usize) -> Result<(), DriveError> {
    drive.flush(append(drive, extent, len).await?).await
}

fn range(extent: ExtentId, offset: u64, len: u64) -> ShardRange {
    ShardRange { extent, shard: 0, offset, len }
}

/// Reads a range as a stream and in one piece, and checks that both agree.
async fn read(drive: &dyn Drive, range: ShardRange) -> Result<Bytes, ReadError> {
    let pieces = drive.stream(vec![range]).try_collect::<Vec<_>>().await;
    let streamed = pieces.map(|pieces| Bytes::from(pieces.concat()));
    let whole = drive.read(range).await;
    match (&streamed, &whole) {
        (Ok(streamed), Ok(whole)) => assert!(streamed == whole, "{range:?} differs"),
        (Err(streamed), Err(whole)) => assert_eq!(streamed.to_string(), whole.to_string()),
        (streamed, whole) => panic!("{range:?}: {streamed:?} as a stream, {whole:?} in one piece"),
    }
    whole
}

/// Expects that an extent can be read completely.
async fn expect(drive: &dyn Drive, extent: ExtentId, len: usize) {
    let bytes = read(drive, range(extent, 0, len as u64)).await;
    assert!(
        bytes.expect("it was flushed") == content(extent, len),
        "{extent:?} says something else"
    );
}

async fn expect_absent(drive: &dyn Drive, extent: ExtentId) {
    let found = read(drive, range(extent, 0, 1)).await;
    assert!(matches!(found, Err(ReadError::Absent { .. })), "{found:?}");
}

/// Lists the shards of an extent with both methods, and checks that they agree.
async fn held(drive: &dyn Drive, extent: ExtentId) -> Vec<HeldShard> {
    let held = drive.held(extent).await.expect("the index reads");
    assert_eq!(drive.held_or_fail(extent).await.expect("the index reads"), held);
    held
}

async fn what_is_flushed_can_be_read_and_nothing_else(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    assert_eq!((drive.slot(), drive.is_one_of_many()), (0, false));
    drive.flush(Vec::new()).await.expect("nothing to flush");
    let len = 2 * FRAGMENT + 7;
    let receipts = append(&*drive, extent(1), len).await.expect("queued");
    bench.later().await;
    expect_absent(&*drive, extent(1)).await;
    drive.flush(receipts).await.expect("flushes");
    expect(&*drive, extent(1), len).await;

    // Many at once, of very different lengths, in several lanes.
    let many: Vec<_> = (0..12).map(|n| (extent(10 + n), 1 << n)).collect();
    let puts = many.iter().map(|(extent, len)| put(&*drive, *extent, *len));
    join_all(puts).await.into_iter().for_each(|put| put.expect("flushes"));
    for (extent, len) in many {
        expect(&*drive, extent, len).await;
    }
    // A flush of receipts from several lanes covers them all.
    let mut receipts = Vec::new();
    for n in 30..34 {
        receipts.extend(append(&*drive, extent(n), 5_000).await.expect("queued"));
    }
    drive.flush(receipts).await.expect("flushes");
    for n in 30..34 {
        expect(&*drive, extent(n), 5_000).await;
    }
    let status = drive.status();
    assert_eq!((&status.failure, drive.fault()), (&None, None));
    assert_eq!(drive.live_bytes(), status.live_bytes);
    assert!(status.live_bytes >= (len + 4 * 5_000) as u64, "{status:?}");
    assert!(status.space.is_some_and(|space| space.total > 0), "{status:?}");
}

async fn a_range_gives_exactly_its_bytes(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    let len = 2 * FRAGMENT + 500;
    put(&*drive, extent(1), len).await.expect("puts");
    put(&*drive, extent(2), 100).await.expect("puts");
    let all = content(extent(1), len);
    let ends = [0, 1, BLOCK_LEN - 1, BLOCK_LEN, FRAGMENT - 1, FRAGMENT, FRAGMENT + 1, len - 1, len];
    for from in ends {
        for to in ends.into_iter().filter(|to| *to > from) {
            let asked = range(extent(1), from as u64, (to - from) as u64);
            let bytes = read(&*drive, asked).await.expect("reads");
            assert!(bytes == all[from..to], "{from}..{to}");
            match drive.read_unverified(asked).await {
                Ok(bytes) => assert!(bytes == all[from..to], "{from}..{to} unverified"),
                Err(_) => assert_ne!(from / FRAGMENT, (to - 1) / FRAGMENT, "inside one fragment"),
            }
        }
    }
    // Several runs in one stream, also of the same extent and in descending order.
    let runs = vec![
        range(extent(1), FRAGMENT as u64 - 3, 6),
        range(extent(2), 90, 10),
        range(extent(1), 0, 3),
    ];
    let pieces: Vec<_> = drive.stream(runs).try_collect().await.expect("reads");
    let other = content(extent(2), 100);
    let expected = [&all[FRAGMENT - 3..FRAGMENT + 3], &other[90..], &all[..3]].concat();
    assert_eq!(pieces.concat(), expected);
}

async fn what_is_not_there_is_absent(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    let len = FRAGMENT + 10;
    put(&*drive, extent(1), len).await.expect("puts");
    expect_absent(&*drive, extent(2)).await;
    let end = len as u64;
    let beyond =
        [range(extent(1), end, 1), range(extent(1), 0, end + 1), range(extent(1), end - 1, 2)];
    for asked in beyond {
        match read(&*drive, asked).await {
            Err(ReadError::Absent { extent: of, offset }) => {
                assert_eq!((of, offset), (extent(1), end), "the first byte that is not there");
            }
            other => panic!("{asked:?}: {other:?}"),
        }
    }
    let column = ShardRange { shard: 1, ..range(extent(1), 0, 1) };
    assert!(matches!(read(&*drive, column).await, Err(ReadError::Absent { .. })));
    // The pieces before an error are valid, and nothing follows the error.
    let runs = vec![range(extent(1), 0, end + 1), range(extent(1), 0, 1)];
    let mut pieces: Vec<_> = drive.stream(runs).collect().await;
    assert!(matches!(pieces.pop(), Some(Err(ReadError::Absent { .. }))));
    let good: Vec<_> = pieces.into_iter().map(|piece| piece.expect("before the error")).collect();
    assert!(good.concat() == content(extent(1), len), "the pieces say something else");
}

async fn a_damaged_block_is_corrupt_and_its_neighbours_are_not(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    let len = 2 * FRAGMENT;
    put(&*drive, extent(1), len).await.expect("puts");
    let bad = FRAGMENT as u64 + BLOCK;
    bench.damage(extent(1), bad + 7);
    for asked in
        [range(extent(1), bad + 7, 1), range(extent(1), bad, 1), range(extent(1), 0, len as u64)]
    {
        match read(&*drive, asked).await {
            Err(ReadError::Corrupt { extent: of, offset }) => {
                assert_eq!((of, offset), (extent(1), bad), "the damaged block");
            }
            other => panic!("{asked:?}: {other:?}"),
        }
    }
    let all = content(extent(1), len);
    for (from, to) in [(0, bad), (bad + BLOCK, len as u64)] {
        let bytes = read(&*drive, range(extent(1), from, to - from)).await.expect("not damaged");
        let [from, to] = [from, to].map(|at| usize::try_from(at).expect("small"));
        assert!(bytes == all[from..to], "{from}..{to}");
    }
}

async fn what_the_device_does_not_give_is_neither_absent_nor_corrupt(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    put(&*drive, extent(1), 5_000).await.expect("puts");
    put(&*drive, extent(2), 5_000).await.expect("puts");
    if bench.lose(extent(1), 10) {
        let lost = read(&*drive, range(extent(1), 0, 5_000)).await;
        assert!(matches!(lost, Err(ReadError::Io { .. })), "{lost:?}");
        expect(&*drive, extent(2), 5_000).await;
    }
}

async fn what_is_released_is_absent(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    for n in 1..=3 {
        put(&*drive, extent(n), FRAGMENT + 1).await.expect("puts");
    }
    let before = drive.status().live_bytes;
    drive.release(&[]).await.expect("nothing to release");
    drive.release(&[extent(1), extent(9), extent(3)]).await.expect("releases");
    for gone in [extent(1), extent(3)] {
        expect_absent(&*drive, gone).await;
    }
    expect(&*drive, extent(2), FRAGMENT + 1).await;
    assert_eq!(drive.status().live_bytes, before - 2 * (FRAGMENT as u64 + 1));
    drive.release(&[extent(1)]).await.expect("again");
    drive.checkpoint().await.expect("a checkpoint");
    expect_absent(&*drive, extent(1)).await;
    expect(&*drive, extent(2), FRAGMENT + 1).await;
}

async fn a_shard_can_be_written_again(bench: &mut dyn DriveBench) {
    let (drive, len) = (bench.make().await, 3 * FRAGMENT);
    let is_whole = |held: Vec<HeldShard>| held.first().map(|held| held.is_whole);
    assert_eq!(is_whole(held(&*drive, extent(1)).await), None);
    put(&*drive, extent(1), len + FRAGMENT).await.expect("puts");
    bench.damage(extent(1), 5);
    drive.read(range(extent(1), 0, 10)).await.expect_err("it is damaged");
    assert_eq!(is_whole(held(&*drive, extent(1)).await), Some(false));
    put(&*drive, extent(1), len).await.expect("puts again");
    assert_eq!(is_whole(held(&*drive, extent(1)).await), Some(true));
    assert_eq!(drive.status().live_bytes, len as u64);
    expect(&*drive, extent(1), len).await;
}

async fn shards_are_listed_and_released_individually(bench: &mut dyn DriveBench) {
    let (drive, len) = (bench.make().await, FRAGMENT + 1);
    let whole = |shard| HeldShard { shard, len: Some(len as u64), is_whole: true };
    for shard in [0, 3] {
        let receipts = append_shard(&*drive, extent(1), shard, len).await.expect("queued");
        drive.flush(receipts).await.expect("flushes");
    }
    assert_eq!(held(&*drive, extent(1)).await, [whole(0), whole(3)]);
    assert_eq!(drive.live_bytes(), 2 * len as u64);

    drive.release_shard(extent(1), 3).await.expect("releases");
    for (extent, shard) in [(extent(1), 3), (extent(1), 1), (extent(9), 0)] {
        drive.release_shard(extent, shard).await.expect("an unknown shard is no error");
    }
    drive.checkpoint().await.expect("a checkpoint");
    assert_eq!(held(&*drive, extent(1)).await, [whole(0)]);
    assert_eq!(drive.live_bytes(), len as u64);
    let released = read(&*drive, ShardRange { shard: 3, ..range(extent(1), 0, 1) }).await;
    assert!(matches!(released, Err(ReadError::Absent { .. })), "{released:?}");
    expect(&*drive, extent(1), len).await;
}

async fn verification_finds_missing_and_damaged_shards(bench: &mut dyn DriveBench) {
    let (drive, len) = (bench.make().await, 2 * FRAGMENT);
    assert_eq!(drive.verify_shards(Vec::new()).await.expect("nothing to read"), BTreeMap::new());
    for n in 1..=3 {
        put(&*drive, extent(n), len).await.expect("puts");
    }
    bench.damage(extent(2), len as u64 - 1);
    let ranges = vec![
        range(extent(1), 0, len as u64),
        // The damage is outside the range, but in its shard.
        range(extent(2), 0, 1),
        range(extent(3), 0, len as u64 + 1),
        range(extent(4), 0, 1),
    ];
    let flaws =
        [(extent(2), Flaw::Damaged), (extent(3), Flaw::Missing), (extent(4), Flaw::Missing)];
    assert_eq!(drive.verify_shards(ranges).await.expect("verifies"), flaws.into());
    assert!(held(&*drive, extent(1)).await[0].is_whole);
    assert!(!held(&*drive, extent(2)).await[0].is_whole);
    assert_eq!(drive.fault(), None, "damage is not a failure");
}

async fn damage_stays_listed_until_it_is_forgotten(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    let key = |n| ShardKey { extent: extent(n), shard: 0, fragment: 0 };
    let listed = |n| DamagedFragment { key: key(n), exists: true };
    for n in 1..=3 {
        put(&*drive, extent(n), 5_000).await.expect("puts");
    }
    bench.damage(extent(1), 7);
    bench.damage(extent(2), 7);
    assert_eq!(drive.damaged(9).await.expect("lists"), [], "nothing has read them yet");
    drive.read(range(extent(2), 0, 10)).await.expect_err("it is damaged");
    for (n, is_damaged) in [(1, true), (3, false), (4, false)] {
        assert_eq!(drive.recheck(key(n)).await.expect("reads"), is_damaged, "{n}");
    }
    assert_eq!(drive.damaged(9).await.expect("lists"), [listed(1), listed(2)]);
    assert_eq!(drive.damaged(1).await.expect("lists"), [listed(1)]);

    for n in [1, 4] {
        drive.forget_damaged(key(n)).await.expect("forgets");
    }
    assert_eq!(drive.damaged(9).await.expect("lists"), [listed(2)]);
    drive.release_shard(extent(2), 0).await.expect("releases");
    let left = drive.damaged(9).await.expect("lists");
    assert!(!left.contains(&listed(2)), "a released fragment does not exist: {left:?}");
}

async fn a_broken_upload_leaves_nothing(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    let waiting = append(&*drive, extent(1), FRAGMENT + 1).await.expect("queued");
    put(&*drive, extent(2), FRAGMENT + 1).await.expect("puts");
    drop(waiting);
    drive.abandon(vec![extent(1), extent(2), extent(9)]);
    bench.later().await;
    // Other uploads flush every lane, also the one in which the abandoned fragments waited.
    for n in 10..20 {
        put(&*drive, extent(n), 100).await.expect("puts");
    }
    for gone in [extent(1), extent(2)] {
        expect_absent(&*drive, gone).await;
    }
    for n in 10..20 {
        expect(&*drive, extent(n), 100).await;
    }
}

async fn a_failed_flush_ends_all_writes_and_no_reads(bench: &mut dyn DriveBench) {
    let drive = bench.make().await;
    put(&*drive, extent(1), FRAGMENT + 1).await.expect("puts");
    let one = append(&*drive, extent(2), 100).await.expect("queued");
    let two = append(&*drive, extent(3), 100).await.expect("queued");
    let three = append(&*drive, extent(4), 100).await.expect("queued");
    bench.later().await;
    let mut until_failed = drive.until_failed();
    assert_eq!((&mut until_failed).now_or_never(), None);
    bench.fail_next_flush();
    let failed = |result: Result<(), DriveError>| {
        assert!(matches!(result, Err(DriveError::Failed(_))), "{result:?}");
    };
    // Every receipt gets the error, not only those of the flush that failed.
    for receipts in [one, two, three, Vec::new()] {
        let nothing = receipts.is_empty();
        let flushed = drive.flush(receipts).await;
        if !nothing {
            failed(flushed);
        }
    }
    failed(put(&*drive, extent(5), 100).await);
    failed(drive.admit(WriteClass::Normal));
    failed(drive.admit(WriteClass::Reserve));
    assert!(drive.status().failure.is_some() && drive.fault().is_some());
    assert!(!drive.accepts_shards());
    until_failed.await;
    drive.until_failed().await;
    bench.later().await;
    expect(&*drive, extent(1), FRAGMENT + 1).await;
    for n in 2..=5 {
        expect_absent(&*drive, extent(n)).await;
    }
}

async fn a_full_drive_says_so_and_can_be_read(bench: &mut dyn DriveBench) {
    const PUTS_MAX: u64 = 10_000;
    let drive = bench.make().await;
    drive.admit(WriteClass::Normal).expect("there is room");
    let free = drive.free_bytes();
    assert!(drive.accepts_shards() && free > 0, "{free} bytes are free");
    bench.fill();
    let mut there = 0;
    let refused = loop {
        match put(&*drive, extent(there), FRAGMENT).await {
            Ok(()) => there += 1,
            Err(error) => break error,
        }
        assert!(there < PUTS_MAX, "it never fills");
    };
    assert_eq!(refused, DriveError::Full);
    assert!(!drive.accepts_shards());
    assert!(drive.free_bytes() < free);
    drive.admit(WriteClass::Reserve).expect("the reserve stays");
    assert_eq!(drive.status().failure, None, "full is not failed");
    for n in 0..there {
        expect(&*drive, extent(n), FRAGMENT).await;
    }
    expect_absent(&*drive, extent(there)).await;
    let all: Vec<_> = (0..there).map(extent).collect();
    drive.release(&all).await.expect("what gives space back goes on");
    drive.checkpoint().await.expect("a checkpoint");
}

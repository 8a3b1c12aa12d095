//! The life cycle of segments: creation, activation, recycling, a full drive.

use std::io::IoSlice;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use super::*;

use crate::drive::testing::{Fate, ROOT, TestWorld, small_limits};
use crate::format::batch::{BatchBuilder, BatchFields};
use crate::format::record::{RecordHead, RecordKind};
use crate::format::segment::DATA_START;
use crate::limits::PAGE_LEN;
use coffer_types::{Clock, DriveId, Timestamp};

fn opened(world: &TestWorld) -> OpenedDrive {
    let limits = small_limits();
    let open = layout::OpenDrive {
        root: Path::new(ROOT),
        given_key: None,
        limits: &limits,
        may_format: true,
        may_rebuild: false,
    };
    layout::open_drive(&world.ports, &open).expect("opens")
}

fn pool(world: &TestWorld) -> Arc<SegmentPool> {
    let opened = opened(world);
    let pool = SegmentPool::open(&world.ports, &opened, &small_limits(), DriveHealth::default());
    Arc::new(pool.expect("opens"))
}

fn free(pool: &SegmentPool) -> usize {
    pool.segments().iter().filter(|segment| segment.free).count()
}

fn write_batch(open: &OpenSegment) {
    let mut builder = BatchBuilder::new(Stream::Log, open.header.segment_ref());
    let head = RecordHead::new(RecordKind::Mark, coffer_types::GroupId(0), 1, 0);
    builder.push_parts(&head, &[]);
    builder.seal(&BatchFields { term: 1, first_sequence: 1, durable_sequence: 0, previous: 0 });
    open.file.write_all_at(&mut builder.io_slices(), DATA_START).expect("writes");
    open.file.sync_data().expect("flushes");
}

#[test]
fn an_activated_segment_survives_a_power_cut_at_every_flush() {
    for flushes in 0..3 {
        for fate in [Fate::Old, Fate::New, Fate::Garbage] {
            let world = TestWorld::new();
            let before = pool(&world);
            let first = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
            let id = first.header.segment;
            before.release(&[id]);
            world.disk.fail_flush_after(flushes);
            let again = before.acquire(Stream::Log, WriteClass::Normal, 1);
            assert_eq!(again.is_ok(), flushes == 2, "{flushes} flushes");
            assert_eq!(before.health().failure().is_some(), flushes < 2);
            let world = world.after_power_cut(|_| fate);
            let header =
                pool(&world).segment(id).expect("it is there").header.expect("a slot is whole");
            if flushes == 2 {
                assert_eq!(header, again.expect("activated").header);
            } else {
                assert!(header.generation.counter >= first.header.generation.counter);
            }
        }
    }
}

#[test]
fn generations_ascend_over_the_drive_and_over_starts() {
    let world = TestWorld::new();
    let before = pool(&world);
    let a = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment").header;
    let b = before.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment").header;
    assert!(a.generation < b.generation);
    assert_ne!(a.generation.random, b.generation.random);
    let world = world.after_kill();
    let after = pool(&world);
    let c = after.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment").header;
    assert!(b.generation < c.generation);
    assert!(![a.segment, b.segment].contains(&c.segment), "an activated segment is not free");
}

#[test]
fn a_newer_batch_outranks_a_damaged_header() {
    let world = TestWorld::new();
    let before = pool(&world);
    let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    write_batch(&open);
    let id = open.header.segment;
    let path = before.paths().segment(id);
    let world = world.after_kill();
    world.disk.change(&path, |bytes| bytes[..2 * PAGE_LEN].fill(0xa5));
    let found = pool(&world).segment(id).expect("it is there");
    assert_eq!(found.header.map(|header| header.generation), Ok(open.header.generation));
    assert!(!found.free);
    world.disk.change(&path, |bytes| bytes[..3 * PAGE_LEN].fill(0xa5));
    let world = world.after_kill();
    let found = pool(&world).segment(id).expect("it is there");
    assert!(found.header.is_err() && !found.free, "set aside, not reused");
}

#[test]
fn foreign_and_newer_segments_refuse_the_drive() {
    let world = TestWorld::new();
    let path = pool(&world).paths().segment(1);
    let mut header = SegmentHeader::parse(&world.disk.device_bytes(&path)).expect("a header");
    header.drive = DriveId::from_bytes([9; 16]);
    let world = world.after_kill();
    let page = header.encode();
    world.disk.change(&path, |bytes| {
        bytes[..2 * PAGE_LEN].copy_from_slice(&[page, page].concat());
    });
    let drive = opened(&world);
    let open = || SegmentPool::open(&world.ports, &drive, &small_limits(), DriveHealth::default());
    assert!(matches!(open(), Err(DriveRefused::Foreign { .. })));
    let mut newer = page;
    newer[4] = 9;
    let checksum = crate::format::crc64(&newer[..64]);
    newer[64..72].copy_from_slice(&checksum.to_le_bytes());
    world.disk.change(&path, |bytes| bytes[..PAGE_LEN].copy_from_slice(&newer));
    assert!(matches!(open(), Err(DriveRefused::Newer { version: 9, .. })));
}

#[test]
fn a_segment_given_back_is_free_after_a_restart() {
    let world = TestWorld::new();
    let before = pool(&world);
    let all = free(&before);
    let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    before.give_back(&open).expect("given back");
    assert_eq!(free(&before), all);
    let world = world.after_power_cut(|_| Fate::Old);
    assert_eq!(free(&pool(&world)), all);
}

#[test]
fn a_segment_that_cannot_be_given_back_fails_the_drive() {
    let world = TestWorld::new();
    let pool = pool(&world);
    let open = pool.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    world.disk.fail_flush_after(1);
    pool.give_back(&open).expect_err("the second slot is not flushed");
    assert!(pool.health().failure().is_some());
    assert!(!pool.segment(open.header.segment).expect("there").free);
}

#[test]
fn a_segment_is_retired_for_good_or_not_at_all() {
    for (fate, fails) in
        [Fate::Old, Fate::New, Fate::Garbage].into_iter().flat_map(|it| [(it, true), (it, false)])
    {
        let world = TestWorld::new();
        let before = pool(&world);
        let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
        if fails {
            world.disk.fail_flush_after(0);
        }
        assert_eq!(before.mark_retired(open.header.segment).is_err(), fails);
        assert_eq!(before.health().failure().is_some(), fails);
        let world = world.after_power_cut(|_| fate);
        let found = pool(&world).segment(open.header.segment).expect("it is there");
        let header = found.header.expect("slot A is whole");
        assert_eq!(header.generation, open.header.generation);
        let retired = header.state == SegmentState::Retired;
        assert!(retired || fails, "{fate:?}");
    }
}

/// If a segment counts again although newer ones are retired, the log has a gap.
#[test]
fn a_retired_segment_stays_retired_until_its_next_life() {
    for (flushes, fate) in
        [Fate::Old, Fate::New, Fate::Garbage].into_iter().flat_map(|it| [(0, it), (1, it)])
    {
        let world = TestWorld::new();
        let before = pool(&world);
        let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
        before.mark_retired(open.header.segment).expect("retired");
        world.disk.fail_flush_after(flushes);
        before.give_back(&open).expect_err("a flush fails");
        let world = world.after_power_cut(|_| fate);
        let found = pool(&world).segment(open.header.segment).expect("it is there");
        let header = found.header.expect("a slot is whole");
        assert_ne!(header.state, SegmentState::Active, "{flushes} flushes, {fate:?}");
    }
}

/// After one power cut has damaged a slot, the next must not damage the other.
#[test]
fn two_cuts_in_a_row_leave_a_header() {
    let fates = [Fate::Old, Fate::New, Fate::Garbage];
    for case in 0..2 * 2 * 2 * 9 {
        let (retires, first, second) = (case % 2 == 0, case / 2 % 2, case / 4 % 2);
        let (one, other) = (fates[case / 8 % 3], fates[case / 24]);
        let world = TestWorld::new();
        let before = pool(&world);
        let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
        world.disk.fail_flush_after(u32::try_from(first).expect("small"));
        let id = open.header.segment;
        let cut = if retires { before.mark_retired(id) } else { before.give_back(&open) };
        cut.expect_err("a flush fails");
        let world = world.after_power_cut(|_| one);
        let between = pool(&world);
        let header = between.segment(id).expect("it is there").header.expect("a slot is whole");
        let file = between.file(id).expect("opens");
        world.disk.fail_flush_after(u32::try_from(second).expect("small"));
        between.give_back(&OpenSegment::new(header, file)).expect_err("a flush fails");
        let world = world.after_power_cut(|_| other);
        let after = pool(&world).segment(id).expect("it is there").header;
        let after = after.unwrap_or_else(|error| panic!("case {case}: {error}"));
        let came_back = after.state == SegmentState::Active && header.state != SegmentState::Active;
        assert!(!came_back, "case {case}");
    }
}

/// Some retired segments may be gone already: if the others were read as a log, it would have gaps.
#[test]
fn rot_of_either_slot_leaves_a_segment_retired() {
    for slot in SLOT_OFFSETS {
        let world = TestWorld::new();
        let before = pool(&world);
        let open = before.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
        before.mark_retired(open.header.segment).expect("retired");
        let path = before.paths().segment(open.header.segment);
        let world = world.after_power_cut(|_| Fate::Old);
        world.disk.change(&path, |bytes| bytes[usize::try_from(slot).expect("small") + 9] ^= 1);
        let found = pool(&world).segment(open.header.segment).expect("it is there");
        let header = found.header.expect("a slot is whole");
        assert_eq!(header.state, SegmentState::Retired, "slot at {slot}");
    }
}

#[test]
fn the_pool_grows_in_the_background_to_its_target() {
    let world = TestWorld::new();
    let pool = pool(&world);
    for _ in 0..6 {
        pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
    }
    assert_eq!(free(&pool), 0);
    pool.grow_in_background();
    world.runtime.run_for(Duration::from_millis(5));
    assert_eq!(free(&pool), small_limits().pool_target);
    let world = world.after_power_cut(|_| Fate::Old);
    assert_eq!(free(&self::pool(&world)), small_limits().pool_target);
}

#[test]
fn the_log_gets_zeros_even_in_a_segment_that_a_crash_left_unused() {
    let world = TestWorld::new();
    let unused = pool(&world).acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
    assert!(unused.header.unwritten);
    let world = world.after_kill();
    let pool = pool(&world);
    pool.release(&[unused.header.segment]);
    let open = pool.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    assert!(!open.header.unwritten);
}

/// A segment that is being filled with zeros is not free, so writes would be refused until then.
#[test]
fn a_segment_that_was_truncated_is_extended_when_it_is_reused() {
    let world = TestWorld::new();
    let before = pool(&world);
    let header = before.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment").header;
    let world = world.after_kill();
    world.disk.change(&before.paths().segment(header.segment), |it| it.truncate(4 * PAGE_LEN));
    let pool = pool(&world);
    pool.release(&[header.segment]);
    let mut all = (0..9).map(|_| pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("room"));
    let again = all.find(|it| it.header.segment == header.segment).expect("it is reused");
    assert_eq!((again.header.len, again.file.len().expect("known")), (header.len, header.len));
}

#[test]
fn segments_are_filled_in_advance_only_while_there_is_plenty_of_space() {
    for (capacity, jobs) in [(1 << 40, 1), (0, 0)] {
        let world = TestWorld::new();
        let pool = pool(&world);
        world.disk.set_capacity(capacity);
        for _ in 0..3 {
            pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
        }
        assert!(pool.admits(WriteClass::Normal), "the reserve is whole");
        pool.grow_in_background();
        assert_eq!(world.runtime.running(), jobs, "with {capacity} bytes");
    }
}

/// Advances by `tick` whenever it is read.
#[derive(Debug)]
struct TickingClock {
    tick: Duration,
    reads: AtomicU32,
}

impl Clock for TickingClock {
    fn wall(&self) -> Timestamp {
        Timestamp::default()
    }

    fn monotonic(&self) -> Duration {
        self.tick * self.reads.fetch_add(1, Ordering::Relaxed)
    }
}

#[test]
fn zeros_are_flushed_in_steps_that_grow_on_a_slow_device() {
    // The segment has 14 pages after its header.
    for (tick, flushes) in [(Duration::ZERO, 14), (Duration::from_secs(1), 4)] {
        let mut world = TestWorld::new();
        world.ports.clock = Arc::new(TickingClock { tick, reads: 0.into() });
        let pool = pool(&world);
        let (path, data) = (pool.paths().segment(1), 2 * PAGE_LEN..);
        let expected = world.disk.device_bytes(&path);
        world.disk.change(&path, |bytes| bytes[data].fill(1));
        let before = world.disk.flushes();
        pool.flush_zeros(1, expected.len() as u64, PAGE_LEN as u64).expect("filled");
        assert_eq!(world.disk.flushes() - before, flushes);
        assert_eq!(world.disk.device_bytes(&path), expected);
    }
}

#[test]
fn a_full_drive_keeps_a_reserve_and_takes_writes_again() {
    let world = TestWorld::new();
    world.disk.set_capacity(12 * 64 * 1024 + 64 * 1024);
    let pool = pool(&world);
    pool.reserve_bytes(64 * 1024);
    let take = |stream, class| pool.acquire(stream, class, 1).map(|open| open.header.segment);
    let mut taken = Vec::new();
    loop {
        match take(Stream::Bulk, WriteClass::Normal) {
            Ok(id) => taken.push(id),
            Err(AcquireError::Full) => break,
            Err(error) => panic!("{error}"),
        }
    }
    assert!(taken.len() >= 6, "{taken:?}");
    assert!(pool.admits(WriteClass::Normal), "the reserve is whole still");
    for _ in 0..2 {
        taken.push(take(Stream::Log, WriteClass::Reserve).expect("deletes go on"));
    }
    assert!(!pool.admits(WriteClass::Normal));
    assert!(pool.admits(WriteClass::Reserve));
    assert!(matches!(take(Stream::Log, WriteClass::Reserve), Err(AcquireError::Full)));
    taken.push(take(Stream::Bulk, WriteClass::Reserve).expect("compaction goes on"));
    assert!(matches!(take(Stream::Bulk, WriteClass::Reserve), Err(AcquireError::Full)));
    pool.release(&taken[..4]);
    assert!(pool.admits(WriteClass::Normal));
    take(Stream::Bulk, WriteClass::Normal).expect("space came back");
}

#[test]
fn a_file_system_that_gives_less_than_it_says_is_full_not_failed() {
    let world = TestWorld::new();
    let pool = pool(&world);
    for _ in 0..6 {
        pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
    }
    pool.refresh_space().expect("asked");
    // Another program takes the space before the segment is created.
    world.disk.set_capacity(6 * 64 * 1024);
    let grown = pool.create();
    assert!(matches!(grown, Err(AcquireError::Full)), "{grown:?}");
    assert_eq!(pool.health().failure(), None);
    assert!(!world.disk.names().iter().any(|name| name.extension().is_some_and(|e| e == "tmp")));
}

#[test]
fn a_drive_that_went_away_gives_no_segment() {
    let world = TestWorld::new();
    let pool = pool(&world);
    world.disk.remove(&pool.paths().id());
    let acquired = pool.acquire(Stream::Log, WriteClass::Normal, 1);
    assert!(matches!(acquired, Err(AcquireError::Gone(_))));
    assert!(pool.health().failure().is_some());
}

#[test]
fn too_many_open_files_hinder_a_drive_and_do_not_end_it() {
    let world = TestWorld::new();
    let pool = pool(&world);
    let free_before = free(&pool);
    world.disk.set_crowded(true);
    let acquired = pool.acquire(Stream::Log, WriteClass::Normal, 1);
    assert!(matches!(acquired, Err(AcquireError::NotNow(_))), "{acquired:?}");
    assert_eq!(pool.health().failure(), None);
    assert!(pool.health().hindrance().is_some(), "it is told");
    assert_eq!(free(&pool), free_before);
    world.disk.set_crowded(false);
    pool.acquire(Stream::Log, WriteClass::Normal, 1).expect("tried again");
    assert_eq!(pool.health().hindrance(), None);
}

#[test]
fn files_of_others_among_the_segments_are_passed_over() {
    let world = TestWorld::new();
    let segments = pool(&world).segments().len();
    let world = world.after_kill();
    let folder = DrivePaths::new(ROOT).segments();
    for name in [".DS_Store", "notes.tmp", "00000001.seg.bak"] {
        world.disk.put(&folder.join(name), b"of somebody else");
    }
    assert_eq!(pool(&world).segments().len(), segments);
    let names = world.disk.names();
    assert!(names.contains(&folder.join("notes.tmp")), "and left alone");
}

#[test]
fn a_broken_creation_is_cleared_away() {
    let world = TestWorld::new();
    let paths = pool(&world).paths().clone();
    let leftover = paths.segments().join("00000063.seg.tmp");
    world.disk.put(&leftover, b"half");
    let world = world.after_kill();
    let pool = pool(&world);
    assert!(!world.disk.names().contains(&leftover));
    let file = pool.file(1).expect("opens");
    file.write_all_at(&mut [IoSlice::new(b"x")], DATA_START).expect("writes");
}

#[test]
fn a_drive_that_does_not_answer_is_told_until_it_does() {
    let world = TestWorld::new();
    let pool = pool(&world);
    let asked = pool.ask();
    world.runtime.advance(Duration::from_secs(9));
    assert!(pool.listen());
    world.runtime.advance(Duration::from_secs(3));
    assert!(!pool.listen());
    let told = pool.health().hindrance();
    assert_eq!(told.as_deref(), Some("the drive has not responded for 12 s"));
    // The drive is still in its folder, but has not responded yet.
    pool.look().expect("there");
    assert!(pool.health().hindrance().is_some());
    drop(asked);
    pool.look().expect("there");
    assert_eq!(pool.health().hindrance(), None);
}

#[test]
fn no_new_segment_gets_the_number_of_one_whose_file_is_missing() {
    let world = TestWorld::new();
    let pool = pool(&world);
    let there = pool.segments().len();
    pool.number_after(99);
    let acquire = |_| pool.acquire(Stream::Bulk, WriteClass::Normal, 1).expect("a segment");
    let numbers: Vec<_> = (0..=there).map(|number| acquire(number).header.segment).collect();
    assert_eq!(numbers.iter().max(), Some(&100), "{numbers:?}");
}

/// A pool on a full file system, and the segments that were all it had.
fn exhausted_pool(world: &TestWorld) -> (Arc<SegmentPool>, Vec<OpenSegment>) {
    let pool = pool(world);
    world.disk.set_capacity(world.disk.used());
    let take = |_| pool.acquire(Stream::Bulk, WriteClass::Last, 1).expect("a segment");
    let taken = (0..free(&pool)).map(take).collect();
    (pool, taken)
}

#[test]
fn the_last_free_segment_is_given_up_although_it_has_the_newest_generation() {
    let world = TestWorld::new();
    let (before, taken) = exhausted_pool(&world);
    before.give_back(&taken[0]).expect("given back");
    let (id, newest) = (taken[0].header.segment, before.generation());
    assert!(!before.give_up_one());
    assert!(before.give_up_even_the_last());
    assert_eq!(before.available(), taken[0].header.len - 3 * PAGE_LEN as u64);
    assert!(!before.give_up_even_the_last(), "nothing is left");

    let world = world.after_power_cut(|_| Fate::Old);
    world.disk.set_capacity(1 << 30);
    let after = pool(&world);
    assert_eq!((after.generation(), after.shortest()), (newest, taken[0].header.len));
    let next = after.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    assert_ne!(next.header.segment, id);
    after.trim();
    assert_eq!(after.segment(id), None, "another segment is the newest now");
}

#[test]
fn the_log_gets_the_last_free_segment_if_nothing_else_uses_it() {
    let world = TestWorld::new();
    let (pool, taken) = exhausted_pool(&world);
    pool.give_back(&taken[0]).expect("given back");
    let is_granted = |class| pool.acquire(Stream::Log, class, 1).is_ok();
    for seconds in [2, 7] {
        assert!(!is_granted(WriteClass::Reserve), "compaction may need it");
        world.runtime.advance(Duration::from_secs(seconds));
    }
    assert!(!is_granted(WriteClass::Normal));
    assert!(is_granted(WriteClass::Reserve));
}

#[test]
fn the_first_log_segment_of_a_start_waits_for_the_last_room_of_a_checkpoint() {
    for (free, available, waits) in
        [(100, 0, true), (0, 100, true), (100, 50, false), (0, 150, false), (200, 0, false)]
    {
        let mut space = SpaceAccount::new(100);
        space.keep(300);
        space.set_free(FreeBytes { all: free, fresh: 0 });
        space.set_reported(available);
        let mut is_granted =
            |second| space.request(Stream::Log, WriteClass::Last, Duration::from_secs(second));
        assert_eq!(is_granted(0), !waits, "{free} free, {available} available");
        assert!(is_granted(5), "{free} free, {available} available");
    }
}

#[test]
fn an_offer_of_the_last_space_stands_until_the_log_takes_it() {
    let mut space = SpaceAccount::new(100);
    space.keep(300);
    space.set_free(FreeBytes { all: 100, fresh: 0 });
    let (class, at) = (WriteClass::Reserve, Duration::from_secs);
    assert!(!space.offers_to_log(class, at(0)));
    assert!(space.offers_to_log(class, at(5)) && space.offers_to_log(class, at(6)));
    assert!(space.request(Stream::Log, class, at(6)));
    assert!(!space.offers_to_log(class, at(6)));
}

#[test]
fn on_one_of_several_copy_on_write_drives_the_log_waits_for_the_space_of_checkpoints() {
    let mut space = SpaceAccount::new(100);
    space.set_overwrite(crate::ports::Overwrite::CopyOnWrite);
    space.set_one_of_many(true);
    space.keep(300);
    let mut is_granted = |available, second| {
        space.set_reported(available);
        space.request(Stream::Log, WriteClass::Reserve, Duration::from_secs(second))
    };
    assert!(is_granted(400, 0));
    assert!(!is_granted(300, 0) && !is_granted(300, 4));
    assert!(is_granted(300, 5));
    assert!(!is_granted(200, 5), "each segment has its own wait");
    assert!(is_granted(200, 10));
}

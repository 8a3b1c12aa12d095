//! A clock that is wrong for one start: dates follow it, and nothing else does.

use std::time::Duration;

use coffer_types::{PartNumber, Timestamp};

use super::*;
use crate::engine::StartReport;
use crate::multipart::{
    BeginUpload, CompleteDone, CompleteUpload, ListedPart, PutPart, UploadRef, begin, complete,
    part,
};
use crate::object::WriteOptions;

const TEN_YEARS: i64 = 10 * 365 * 24 * 3_600_000;

fn begun(world: &TestWorld) -> (Store, StartReport) {
    world.runtime.run(open(config(), world.ports.clone())).expect("it opens")
}

fn end(world: &TestWorld, store: Store) {
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
}

fn modified(store: &Store, number: u8) -> Timestamp {
    get::head(store, &whole(number)).expect("found").modified
}

#[test]
fn a_wrong_clock_dates_what_is_written_under_it_and_nothing_later() {
    let world = TestWorld::new();
    end(&world, churned(&world));

    world.move_clock(TEN_YEARS);
    let (store, report) = begun(&world);
    let doubt = report.clock.expect("it is far ahead");
    assert!(doubt.starts_with("the clock is 3650 days ahead"), "{doubt}");
    put(&world, &store, 2);
    let wrong = modified(&store, 2);
    end(&world, store);

    world.move_clock(-TEN_YEARS);
    let (store, report) = begun(&world);
    let doubt = report.clock.expect("it is far behind");
    assert!(doubt.contains("days behind the last write"), "{doubt}");
    let before = world.ports.clock.wall();
    assert!(wrong > before.plus(Duration::from_hours(24)), "{wrong:?}");
    put(&world, &store, 2);
    put(&world, &store, 1);
    let now = before..=world.ports.clock.wall();
    for number in [1, 2] {
        let modified = modified(&store, number);
        assert!(now.contains(&modified), "{modified:?} is not in {now:?}");
    }
    end(&world, store);

    let (_, report) = begun(&world);
    assert_eq!(report.clock, None, "the last write was made under the clock as it is");
}

/// An upload of `key(0)` in one part, which is ready to be completed.
pub(super) fn upload(world: &TestWorld, store: &Store) -> CompleteUpload {
    let begin = BeginUpload {
        bucket: bucket().into(),
        key: key(0),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        checksum: None,
        options: WriteOptions::default(),
    };
    let id = world.runtime.run(begin::begin(store, begin)).expect("begun");
    let upload = UploadRef { bucket: bucket().into(), key: key(0), upload: id, customer_key: None };
    let number = PartNumber::new(1).expect("a number");
    let put = PutPart { upload: upload.clone(), number, length: None };
    let done = world.runtime.run(part::put(store, put, pin!(Once(Some(content(0))))));
    let etag = done.expect("written").etag;
    let parts = vec![ListedPart { number, etag, checksums: Vec::new() }];
    let condition = WriteCondition::default();
    CompleteUpload {
        upload,
        parts,
        size: None,
        checksum: None,
        checksum_kind: None,
        small_parts: false,
        condition,
    }
}

#[test]
fn a_completion_is_remembered_for_a_day_whatever_the_clock_says() {
    let world = TestWorld::new();
    let store = churned(&world);
    let upload = upload(&world, &store);
    let complete = |store: &Store| -> Result<CompleteDone, ObjectError> {
        world.runtime.run(complete::complete(store, upload.clone()))
    };
    let first = complete(&store).expect("completed");
    end(&world, store);

    let mut store = begun(&world).0;
    for jump in [TEN_YEARS, -2 * TEN_YEARS, TEN_YEARS] {
        world.move_clock(jump);
        world.runtime.run_for(Duration::from_secs(5));
        assert_eq!(complete(&store).expect("remembered"), first, "after a jump by {jump}");
        end(&world, store);
        store = begun(&world).0;
        world.runtime.run_for(Duration::from_secs(5));
        assert_eq!(complete(&store).expect("remembered"), first, "after a start");
    }
    world.runtime.advance(Duration::from_hours(24));
    world.runtime.run_for(Duration::from_secs(5));
    assert!(matches!(complete(&store), Err(ObjectError::NoSuchUpload)), "a day is over");
}

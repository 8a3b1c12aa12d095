//! Entries are stored with their changes, read in order across groups, and trimmed oldest first.

use coffer_types::{AccountId, BucketName};

use super::*;
use crate::bucket::{BucketRef, CreateBucket, Versioning, create, remove, versioning};
use crate::documents::access::put;
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::metadata::rows::{Row, TrailRow};

const TRAIL: Trail = Trail { account: AccountId::from_bytes([7; 32]), topic: 1 };
const OTHER: Trail = Trail { topic: 2, ..TRAIL };

fn opened(world: &TestWorld) -> Store {
    let opened = crate::start::open(engine_config(small_limits()), world.ports.clone());
    world.runtime.run(opened).expect("it opens").0
}

/// The store, a second later, for a change whose entry is this byte.
fn noting(world: &TestWorld, store: &Store, trail: Trail, byte: u8) -> Store {
    world.runtime.advance(Duration::from_secs(1));
    store.audited(AuditEntry { trail, bytes: vec![byte] })
}

fn new_bucket() -> CreateBucket {
    let name = BucketName::parse("bucket").expect("a name");
    CreateBucket { name, owner: TRAIL.account, location: None, object_lock: false }
}

/// All entries, read in pages of two.
fn listed(store: &Store, trails: &[Trail]) -> Vec<u8> {
    let (mut all, mut before) = (Vec::new(), None);
    loop {
        let page = read(store, trails, before, 2).expect("read");
        let Some(last) = page.last() else { return all };
        before = AuditCursor::parse(&last.cursor.to_string());
        all.extend(page.iter().map(|entry| entry.bytes[0]));
    }
}

#[test]
fn a_change_of_several_commands_has_one_entry_and_a_refused_one_has_none() {
    let world = TestWorld::new();
    let store = opened(&world);
    let with = |byte| noting(&world, &store, TRAIL, byte);
    let made = world.runtime.run(create::create(&with(1), new_bucket())).expect("created");
    let bucket = BucketRef::from(&made);
    world.runtime.run(create::create(&with(2), new_bucket())).expect_err("taken");
    world.runtime.run(versioning::set(&with(3), &bucket, Versioning::Enabled)).expect("set");
    world.runtime.run(remove::remove(&with(4), &bucket)).expect("removed");
    world.runtime.run(remove::remove(&with(5), &bucket)).expect_err("gone");
    assert_eq!(listed(&store, &[TRAIL]), [4, 3, 1]);
    world.runtime.run(crate::start::close(&store)).expect("it closes");
    assert_eq!(listed(&opened(&world), &[TRAIL]), [4, 3, 1]);
}

#[test]
fn a_trail_loses_its_oldest_entries_whichever_group_has_them() {
    let world = TestWorld::new();
    let store = opened(&world);
    let made = world.runtime.run(create::create(&noting(&world, &store, OTHER, 0), new_bucket()));
    let bucket = BucketRef::from(&made.expect("created"));
    for byte in 1..=9 {
        let store = noting(&world, &store, TRAIL, byte);
        if byte % 3 == 0 {
            world.runtime.run(versioning::set(&store, &bucket, Versioning::Enabled)).expect("set");
        } else {
            world.runtime.run(put(&store, &[])).expect("stored");
        }
    }
    let trimmed = |age, entries| {
        world
            .runtime
            .run(trim(&store, Retention { age, entries }, Duration::ZERO))
            .expect("trimmed");
        listed(&store, &[TRAIL, OTHER])
    };
    let day = Duration::from_hours(24);
    assert_eq!(trimmed(day, 9), [9, 8, 7, 6, 5, 4, 3, 2, 1, 0]);
    assert_eq!(trimmed(day, 5), [9, 8, 7, 6, 5, 0]);
    assert_eq!(trimmed(Duration::from_millis(2_500), 5), [9, 8, 7]);
    world.move_clock(10 * 365 * 86_400_000);
    assert_eq!(trimmed(day, 5), [9, 8, 7], "a clock that is wrong deletes nothing");
}

#[test]
fn golden_bytes() {
    let entry = AuditEntry { trail: TRAIL, bytes: vec![8, 9] };
    let audited = Command::Audited(entry, Box::new(Command::WriteBatch(Vec::new())));
    let trim = Command::TrimAudit { trail: TRAIL, before: 300 };
    assert!(trim.frees_space() && !audited.frees_space());
    for (command, golden) in [
        (audited, [&[3][..], &[7; 32], &[1, 2, 8, 9, 22, 0]].concat()),
        (trim, [&[2, 23][..], &[7; 32], &[1, 0xac, 2]].concat()),
    ] {
        assert_eq!(command.encode(), golden);
        assert_eq!(Command::decode(&golden).expect("decodes"), command);
    }
    let [time, logged] = [4, 5].map(Timestamp::from_millis);
    assert_eq!(AuditRow { time, logged, index: 6, bytes: vec![7] }.encode(), [1, 4, 5, 6, 1, 7]);
    assert_eq!(TrailRow { first: 2, next: 3 }.encode(), [1, 2, 3]);
}

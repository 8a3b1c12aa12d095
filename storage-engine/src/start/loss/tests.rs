//! Acknowledged changes that are missing in the log are always reported, and what is left is served
//! once the loss was accepted.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use coffer_types::AccountId;

use super::super::tests::{Once, bucket, key, read, whole};
use super::super::{close, open};
use crate::bucket::{self, CreateBucket};
use crate::drive::testing::{ROOT, TestWorld, engine_config, small_limits};
use crate::engine::{EngineConfig, OpenError, StartReport};
use crate::format::segment::{SegmentState, Stream};
use crate::limits::Limits;
use crate::model::WriteCondition;
use crate::object::WriteOptions;
use crate::object::body::Body;
use crate::object::get;
use crate::object::put::{self, PutObject};
use crate::store::Store;

const OBJECTS: u8 = 200;
const OWNER: AccountId = AccountId::from_bytes([1; 32]);

fn config(accept_loss: bool) -> EngineConfig {
    let limits = Limits { segment_len: 4 << 20, ..small_limits() };
    EngineConfig { accept_loss, ..engine_config(limits) }
}

fn start(world: &TestWorld, accept_loss: bool) -> Result<(Store, StartReport), OpenError> {
    world.runtime.run(open(config(accept_loss), world.ports.clone()))
}

fn refusal(world: &TestWorld) -> String {
    match start(world, false) {
        Err(OpenError::Lost(text)) => text,
        other => panic!("not refused as a loss: {:?}", other.map(|(_, report)| report)),
    }
}

fn put(world: &TestWorld, store: &Store, number: u8, len: usize) {
    let object = PutObject {
        bucket: bucket().into(),
        key: key(number),
        length: Some(len as u64),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        condition: WriteCondition::default(),
        class: 0,
        options: WriteOptions::default(),
    };
    let body: std::pin::Pin<&mut dyn Body> =
        std::pin::pin!(Once(Some(Bytes::from(vec![number; len]))));
    world.runtime.run(put::put(store, object, body)).expect("written");
}

fn is_listed(store: &Store, number: u8) -> bool {
    get::head(store, &whole(number)).is_ok()
}

fn listed(store: &Store) -> usize {
    (0..OBJECTS).filter(|number| is_listed(store, *number)).count()
}

/// A store with small objects, stopped cleanly.
fn stopped() -> TestWorld {
    let world = TestWorld::new();
    let (store, _) = start(&world, false).expect("it opens");
    let create = CreateBucket { name: bucket(), owner: OWNER, location: None, object_lock: false };
    world.runtime.run(bucket::create::create(&store, create)).expect("created");
    (0..OBJECTS).for_each(|number| put(&world, &store, number, 1_000));
    world.runtime.run(close(&store)).expect("it closes");
    world
}

/// The log segment that holds most, and how much of it is used.
fn log_segment(world: &TestWorld) -> (PathBuf, usize) {
    let names = world.disk.names().into_iter();
    let segments = names.filter(|name| name.extension().is_some_and(|it| it == "seg"));
    let used = |path: &PathBuf| {
        let bytes = world.disk.device_bytes(path);
        bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
    };
    segments.map(|path| (path.clone(), used(&path))).max_by_key(|(_, used)| *used).expect("one")
}

fn zero_the_second_half(world: &TestWorld) {
    let (path, used) = log_segment(world);
    world.disk.change(&path, |bytes| bytes[used / 2..used].fill(0));
}

#[test]
fn a_log_whose_tail_reads_as_zeros_is_refused_and_the_index_keeps_the_names() {
    let world = stopped();
    zero_the_second_half(&world);
    for _ in 0..2 {
        // Reported each time: the first refusal changed nothing.
        let text = refusal(&world);
        assert!(text.contains("the log ends here"), "{text}");
        assert!(text.contains("200 objects in 1 bucket are left"), "{text}");
        assert!(text.contains("versions are gone: bucket/key-"), "{text}");
    }
    let (store, report) = start(&world, true).expect("accepted");
    assert!(report.accepted_loss && !report.damage.is_empty(), "{report:?}");
    assert_eq!(listed(&store), usize::from(OBJECTS));
    put(&world, &store, 7, 2_000);
    // The acceptance is durable at once, even if the process is killed.
    drop(store);
    let world = world.after_kill();
    let (store, report) = start(&world, false).expect("it was accepted once");
    assert!(!report.accepted_loss, "{report:?}");
    assert_eq!(listed(&store), usize::from(OBJECTS));
}

/// Bad sectors, or a cable, that work again after their loss was accepted.
#[test]
fn bytes_that_come_back_after_their_loss_was_accepted_refuse_no_start() {
    for (from, closes) in [(1, true), (1, false), (3, true), (3, false)] {
        let world = stopped();
        let (path, used) = log_segment(&world);
        let (from, to) = (used / 4 * from, used / 4 * (from + 1));
        let before = world.disk.device_bytes(&path);
        world.disk.change(&path, |bytes| bytes[from..to].fill(0));
        let (store, _) = start(&world, true).expect("accepted");
        (0..50).for_each(|number| put(&world, &store, number, 2_000));
        let world = if closes {
            world.runtime.run(close(&store)).expect("it closes");
            world
        } else {
            world.after_kill()
        };
        drop(store);
        world.disk.change(&path, |bytes| bytes[from..to].copy_from_slice(&before[from..to]));
        for _ in 0..2 {
            let (store, _) = start(&world, false).expect("it was accepted");
            assert_eq!(listed(&store), usize::from(OBJECTS));
            assert_eq!(unreadable(&world, &store), 0);
            world.runtime.run(close(&store)).expect("it closes");
        }
    }
}

#[test]
fn a_drive_index_that_is_ahead_of_the_log_is_proof_enough() {
    let world = stopped();
    zero_the_second_half(&world);
    for group in 0..5 {
        world.disk.remove(&PathBuf::from(ROOT).join(format!("idx/group-{group}.redb")));
    }
    let text = refusal(&world);
    assert!(text.contains("the drive index has read it up to"), "{text}");
    let (store, _) = start(&world, true).expect("accepted");
    assert!(listed(&store) < usize::from(OBJECTS), "nobody knows those names any more");
}

#[test]
fn a_rebuild_keeps_an_index_that_knows_more_than_dumps_and_log() {
    let world = stopped();
    zero_the_second_half(&world);
    let rebuild = |accept| {
        let rebuild = crate::check::rebuild_index(config(accept), world.ports.clone());
        world.runtime.run(rebuild)
    };
    for _ in 0..2 {
        let refused = rebuild(false).expect_err("a loss");
        assert!(matches!(refused, OpenError::Lost(_)), "{refused}");
        refusal(&world);
    }
    rebuild(true).expect("accepted");
    let (store, _) = start(&world, false).expect("it was accepted");
    assert_eq!(listed(&store), usize::from(OBJECTS));
}

/// Opens a store that dumps often and keeps little of its log.
fn with_little_log(world: &TestWorld) -> Store {
    let config = engine_config(Limits { held_log_max: 256 << 10, ..small_limits() });
    world.runtime.run(open(config, world.ports.clone())).expect("it opens").0
}

/// A store whose log was recycled, so that its beginning is in the dumps alone.
fn recycled() -> (TestWorld, usize) {
    let world = TestWorld::new();
    let store = with_little_log(&world);
    let create = CreateBucket { name: bucket(), owner: OWNER, location: None, object_lock: false };
    world.runtime.run(bucket::create::create(&store, create)).expect("created");
    // Large objects are stored outside the log, and remain when it is recycled.
    (0..20).for_each(|number| put(&world, &store, number, 20_000));
    let oldest = || {
        let segments = store.drives().first().pool().segments().into_iter();
        let log = segments.filter_map(|info| info.header.ok().filter(|_| !info.free));
        let log = log.filter(|header| header.stream == Some(Stream::Log));
        let live = log.filter(|header| header.state != SegmentState::Retired);
        live.map(|header| header.generation.counter).min()
    };
    let first = oldest();
    let is_recycled = || oldest() > first.map(|first| first + 20);
    for _ in 0..100 {
        (20..60).for_each(|number| put(&world, &store, number, 2_000));
        world.runtime.run_for(Duration::from_secs(2));
        if is_recycled() {
            break;
        }
    }
    assert!(is_recycled(), "the log still has its beginning");
    world.runtime.run(close(&store)).expect("it closes");
    let stored = live_bytes(&store);
    (world, stored)
}

fn live_bytes(store: &Store) -> usize {
    let rows = store.drives().first().shards().segments();
    rows.iter().map(|(_, row)| usize::try_from(row.live_bytes).expect("small")).sum()
}

#[test]
fn without_index_and_dumps_names_come_from_the_log_and_no_byte_is_collected() {
    let (world, stored) = recycled();
    for path in world.disk.names() {
        let folder = path.parent().and_then(|folder| folder.file_name());
        if folder.is_some_and(|name| name == "idx" || name == "dump") {
            world.disk.remove(&path);
        }
    }
    let text = refusal(&world);
    assert!(text.contains("neither in the log nor in an index snapshot"), "{text}");
    assert!(text.contains("--accept-loss"), "{text}");
    let (store, report) = start(&world, true).expect("accepted");
    assert!(report.accepted_loss, "{report:?}");
    let named: Vec<_> = if report.unnamed_buckets > 0 {
        world.runtime.run(bucket::adopt::adopt(&store, OWNER)).expect("adopted")
    } else {
        vec![bucket()]
    };
    assert_eq!(named.len(), 1, "{named:?}");
    let stats = bucket::read::stats(&store, &named[0]).expect("there");
    assert!(stats.objects >= 40, "the log still says {stats:?}");
    for accepted in [true, false] {
        world.runtime.run_for(Duration::from_secs(30));
        assert!(live_bytes(&store) >= stored, "{} of {stored} are left", live_bytes(&store));
        if accepted {
            world.runtime.run(close(&store)).expect("it closes");
        }
    }
    // A later start does not collect them either.
    let (store, _) = start(&world, false).expect("it was accepted");
    world.runtime.run_for(Duration::from_secs(30));
    assert!(live_bytes(&store) + 200_000 >= stored, "{} of {stored}", live_bytes(&store));
}

#[test]
fn a_log_file_that_was_cut_short_is_a_loss_and_is_accepted_once() {
    let world = stopped();
    let (path, used) = log_segment(&world);
    world.disk.change(&path, |bytes| bytes.truncate(used / 2));
    for _ in 0..2 {
        let text = refusal(&world);
        assert!(text.contains("the file ends here"), "{text}");
    }
    let (store, _) = start(&world, true).expect("accepted");
    assert_eq!(listed(&store), usize::from(OBJECTS));
    world.runtime.run(close(&store)).expect("it closes");
    let (store, report) = start(&world, false).expect("it was accepted");
    assert!(!report.accepted_loss, "{report:?}");
    assert_eq!(listed(&store), usize::from(OBJECTS));
}

#[test]
fn a_segment_file_without_a_header_is_accepted_once() {
    let world = stopped();
    let names = world.disk.names().into_iter();
    let last = names.filter(|name| name.extension().is_some_and(|it| it == "seg")).max();
    world.disk.change(&last.expect("one"), Vec::clear);
    let text = refusal(&world);
    assert!(text.contains("its header is damaged"), "{text}");
    let (store, _) = start(&world, true).expect("accepted");
    world.runtime.run(close(&store)).expect("it closes");
    let (store, _) = start(&world, false).expect("it was accepted");
    assert_eq!(listed(&store), usize::from(OBJECTS));
}

/// Objects that cannot be read.
fn unreadable(world: &TestWorld, store: &Store) -> usize {
    let read = |number: &u8| world.runtime.run(get::get(store, whole(*number))).is_ok();
    (0..OBJECTS).filter(|number| !read(number)).count()
}

#[test]
fn a_refusal_counts_the_versions_that_will_be_unreadable() {
    let cut = |to: fn(usize) -> usize| {
        move |world: &TestWorld| {
            let (path, used) = log_segment(world);
            world.disk.change(&path, |bytes| bytes.truncate(to(used)));
        }
    };
    let damages: [&dyn Fn(&TestWorld); 2] = [&cut(|_| 0), &cut(|used| used / 2)];
    for damage in damages {
        let world = stopped();
        // Of the objects in the damaged segment, some were replaced since, and are elsewhere.
        let (store, _) = start(&world, false).expect("it opens");
        (0..50).for_each(|number| put(&world, &store, number, 900));
        world.runtime.run(close(&store)).expect("it closes");
        damage(&world);
        let text = refusal(&world);
        let (store, _) = start(&world, true).expect("accepted");
        let lost = unreadable(&world, &store);
        assert!((1..=150).contains(&lost), "{lost}: {text}");
        let counted = format!("the bytes of {lost} versions are gone");
        assert!(text.contains(&counted), "{counted}: {text}");
    }
}

#[test]
fn a_store_without_any_segment_is_no_empty_store() {
    let world = stopped();
    let names = world.disk.names().into_iter();
    names
        .filter(|name| name.extension().is_some_and(|it| it == "seg"))
        .for_each(|name| world.disk.remove(&name));
    for accept_loss in [false, true] {
        let refused = start(&world, accept_loss).err().expect("refused").to_string();
        assert!(refused.contains("holds no segment"), "{refused}");
    }
}

/// The files of one folder of the drive.
fn files_of(world: &TestWorld, folder: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let names = world.disk.names().into_iter();
    let inside = names.filter(|name| name.parent().is_some_and(|parent| parent.ends_with(folder)));
    inside.map(|name| (name.clone(), world.disk.device_bytes(&name))).collect()
}

#[test]
fn dumps_of_a_later_day_take_no_index_away() {
    let (world, _) = recycled();
    let earlier = [files_of(&world, "seg"), files_of(&world, "idx")].concat();
    let store = with_little_log(&world);
    for _ in 0..40 {
        (60..100).for_each(|number| put(&world, &store, number, 2_000));
        world.runtime.run_for(Duration::from_secs(2));
    }
    world.runtime.run(close(&store)).expect("it closes");
    // Segments and indexes of the earlier day, dumps of the later one.
    for (path, _) in [files_of(&world, "seg"), files_of(&world, "idx")].concat() {
        world.disk.remove(&path);
    }
    for (path, bytes) in &earlier {
        world.disk.put(path, bytes);
    }
    for _ in 0..2 {
        let text = refusal(&world);
        assert!(text.contains("an index snapshot of group"), "{text}");
        let check = crate::check::check(config(false), world.ports.clone());
        assert!(!world.runtime.run(check).expect("checked").problems.is_empty());
        let rebuild = crate::check::rebuild_index(config(false), world.ports.clone());
        world.runtime.run(rebuild).expect_err("refused as well");
    }
    let (store, _) = start(&world, true).expect("accepted");
    assert_eq!(listed(&store), 60, "all of the earlier day, and nothing else");
    for number in 0..60 {
        let len = if number < 20 { 20_000 } else { 2_000 };
        assert_eq!(read(&world, &store, number), vec![number; len], "{number}");
    }
}

#[test]
fn an_end_of_the_log_that_went_with_all_indexes_is_missed() {
    let world = stopped();
    zero_the_second_half(&world);
    for (path, _) in files_of(&world, "idx") {
        world.disk.remove(&path);
    }
    let text = refusal(&world);
    assert!(text.contains("when the store was last closed"), "{text}");
    let (store, _) = start(&world, true).expect("accepted");
    drop(store);
    start(&world.after_kill(), false).expect("it was accepted");
}

/// Segments and one index of an earlier day, the other indexes of the last one.
#[test]
fn a_loss_is_accepted_once_also_where_one_index_is_older() {
    for group in 0..5 {
        let world = stopped();
        let index = PathBuf::from(ROOT).join(format!("idx/group-{group}.redb"));
        let earlier =
            [files_of(&world, "seg"), vec![(index.clone(), world.disk.device_bytes(&index))]];
        let (store, _) = start(&world, false).expect("it opens");
        (0..OBJECTS).for_each(|number| put(&world, &store, number, 900));
        world.runtime.run(close(&store)).expect("it closes");
        for (path, _) in files_of(&world, "seg") {
            world.disk.remove(&path);
        }
        for (path, bytes) in earlier.iter().flatten() {
            world.disk.put(path, bytes);
        }
        refusal(&world);
        let (mut store, _) = start(&world, true).expect("accepted");
        let mut world = world;
        // New segments get generations that the lost ones had.
        for round in 0..8 {
            put(&world, &store, round, 2_000);
            drop(store);
            world = world.after_kill();
            store = start(&world, false).expect("it was accepted once").0;
            for number in 0..=round {
                assert_eq!(read(&world, &store, number), vec![number; 2_000], "{group}, {round}");
            }
        }
    }
}

/// All files are restored from an earlier day, except the drive index. Its locations are wrong, and
/// new segments would get generations that it already knows.
#[test]
fn a_drive_index_of_a_later_day_is_never_believed() {
    let day = || {
        let world = stopped();
        let end = PathBuf::from(ROOT).join("log.end");
        let end = vec![(end.clone(), world.disk.device_bytes(&end))];
        let earlier = [files_of(&world, "seg"), files_of(&world, "idx"), end].concat();
        for _ in 0..3 {
            let (store, _) = start(&world, false).expect("it opens");
            (0..OBJECTS).for_each(|number| put(&world, &store, number, 900));
            world.runtime.run(close(&store)).expect("it closes");
        }
        for (path, _) in files_of(&world, "seg") {
            world.disk.remove(&path);
        }
        let others = earlier.iter().filter(|(path, _)| !path.ends_with("shards.redb"));
        others.for_each(|(path, bytes)| world.disk.put(path, bytes));
        world
    };
    for accepts in [true, false] {
        let world = day();
        for _ in 0..2 {
            let text = refusal(&world);
            assert!(text.contains("coffer store rebuild-index"), "{text}");
        }
        if !accepts {
            let rebuild = crate::check::rebuild_index(config(false), world.ports.clone());
            world.runtime.run(rebuild).expect("that is all it takes");
        }
        let (store, _) = start(&world, accepts).expect("it opens");
        (0..50).for_each(|number| put(&world, &store, number, 2_000));
        drop(store);
        let world = world.after_kill();
        let (store, _) = start(&world, false).expect("it opens");
        for number in 0..OBJECTS {
            let len = if number < 50 { 2_000 } else { 1_000 };
            assert_eq!(read(&world, &store, number), vec![number; len], "{number}");
        }
    }
}

#[test]
fn a_segment_file_that_is_gone_is_told_until_nothing_refers_to_it() {
    let world = TestWorld::new();
    let (store, _) = start(&world, false).expect("it opens");
    let create = CreateBucket { name: bucket(), owner: OWNER, location: None, object_lock: false };
    world.runtime.run(bucket::create::create(&store, create)).expect("created");
    (0..OBJECTS).for_each(|number| put(&world, &store, number, 40_000));
    let drive = store.drives().first();
    let pool = drive.pool();
    let bulk = pool.segments().into_iter().filter(|info| {
        info.header.is_ok_and(|header| header.stream == Some(Stream::Bulk)) && !info.free
    });
    let path = pool.paths().segment(bulk.map(|info| info.id).min().expect("one"));
    world.runtime.run(close(&store)).expect("it closes");
    let bytes = world.disk.device_bytes(&path);
    world.disk.remove(&path);
    let damage = |store: &Store| crate::status::read(store).expect("read").damage;
    for _ in 0..3 {
        let (store, report) = start(&world, false).expect("the others are there");
        assert!(report.gone.iter().any(|line| line.contains("its file is gone")), "{report:?}");
        assert_eq!(damage(&store), report.gone);
        (0..100).for_each(|number| put(&world, &store, number, 40_000));
        world.runtime.run(close(&store)).expect("it closes");
    }
    // The file comes back, and is lost again.
    world.disk.put(&path, &bytes);
    let (store, report) = start(&world, false).expect("it opens");
    assert_eq!(report.gone, [""; 0]);
    (0..OBJECTS).for_each(|number| assert_eq!(read(&world, &store, number)[0], number));
    world.runtime.run(close(&store)).expect("it closes");
    world.disk.remove(&path);
    let (store, report) = start(&world, false).expect("the others are there");
    assert_eq!(report.gone.len(), 1);
    (0..OBJECTS).for_each(|number| put(&world, &store, number, 40_000));
    world.runtime.run_for(Duration::from_secs(30));
    assert_eq!(damage(&store), [""; 0], "everything in it was replaced");
}

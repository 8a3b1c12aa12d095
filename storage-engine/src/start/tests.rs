//! After a store was closed, none of its tasks runs, and the drive can be opened again at once.

mod asked;
mod changes;
mod damaged;
mod dates;
mod drained;
mod full;
mod lives;
mod packed;
mod restarts;
mod rotated;
mod scrubbed;
mod shrunk;
mod stale_roster;
mod tiered;
mod upgraded;

use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{AccountId, BucketName, CommandId, ExtentId, GroupId, ObjectKey, Timestamp};
use futures::StreamExt;
use tokio::sync::oneshot;

use super::{close, open};
use crate::bucket::{self, CreateBucket};
use crate::commit;
use crate::documents::{self, PutDocument};
use crate::drive::log::{FlushedBatch, FlushedCommand, LogPlace};
use crate::drive::shards::{Place, ShardKey};
use crate::drive::testing::{ROOT, TestWorld, engine_config, small_limits};
use crate::engine::{EngineConfig, StoreKeySource};
use crate::format::block_checksums;
use crate::format::command_header::{CommandHeader, LogTimes};
use crate::limits::Limits;
use crate::metadata::MetadataError;
use crate::metadata::apply::LogPoint;
use crate::metadata::command::{Command, Outcome};
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::state_machine::{BatchEnd, Placed, Ticket};
use crate::metadata::tables::document_key;
use crate::model::kinds::{DocumentKind, USER};
use crate::model::{CommandActor, ReadCondition, WriteCondition};
use crate::object::body::{Body, BodyError, ExpectedDigests};
use crate::object::delete::{self, DeleteObject};
use crate::object::get::{self, GetObject};
use crate::object::put::{self, PutObject};
use crate::object::{ObjectError, ReadOptions, WriteOptions};
use crate::ports::SmallShard;
use crate::store::Store;

/// Objects of a test, each in one extent of a few fragments.
const OBJECTS: u8 = 24;
const LEN: usize = 20_000;

/// A body of one piece.
pub(crate) struct Once(pub(crate) Option<Bytes>);

impl Body for Once {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        Poll::Ready(self.0.take().map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

/// The objects that are not deleted. Two of four are kept, because uploads alternate between two
/// lanes and every segment should keep something.
fn kept() -> impl Iterator<Item = u8> {
    (0..OBJECTS).filter(|number| number % 4 >= 2)
}

pub(super) fn bucket() -> BucketName {
    BucketName::parse("bucket").expect("a name")
}

pub(super) fn key(number: u8) -> ObjectKey {
    ObjectKey::parse(format!("key-{number}")).expect("a key")
}

fn content(number: u8) -> Bytes {
    vec![number; LEN].into()
}

fn config() -> EngineConfig {
    engine_config(Limits { fragment_max: 8 << 10, ..small_limits() })
}

/// Opens the store on the drive of `world`. No index may need a rebuild.
fn opened(world: &TestWorld) -> Store {
    let opened = world.runtime.run(open(config(), world.ports.clone()));
    let (store, report) = opened.expect("it opens");
    assert!(report.rebuilt_indexes.is_empty(), "{:?}", report.rebuilt_indexes);
    store
}

fn put(world: &TestWorld, store: &Store, number: u8) {
    try_put(world, store, number, LEN).expect("written");
}

fn try_put(world: &TestWorld, store: &Store, number: u8, len: usize) -> Result<(), ObjectError> {
    let object = PutObject {
        bucket: bucket().into(),
        key: key(number),
        length: Some(len as u64),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    let body = pin!(Once(Some(content(number).slice(..len))));
    world.runtime.run(put::put(store, object, body)).map(drop)
}

/// The current version of an object, whole.
pub(super) fn whole(number: u8) -> GetObject {
    GetObject {
        bucket: bucket().into(),
        key: key(number),
        version: None,
        range: None,
        part: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    }
}

pub(super) fn read(world: &TestWorld, store: &Store, number: u8) -> Vec<u8> {
    let read = async {
        let mut body = get::get(store, whole(number)).await.expect("found").body;
        let mut bytes = Vec::new();
        while let Some(piece) = body.next().await {
            bytes.extend_from_slice(&piece.expect("read"));
        }
        bytes
    };
    world.runtime.run(read)
}

/// Fills a store, then deletes half the objects, so that there is much to collect and to copy.
fn churned(world: &TestWorld) -> Store {
    let store = opened(world);
    churn(world, &store);
    store
}

fn create_bucket(world: &TestWorld, store: &Store) {
    let create = CreateBucket {
        name: bucket(),
        owner: AccountId::from_bytes([1; 32]),
        location: None,
        object_lock: false,
    };
    world.runtime.run(bucket::create::create(store, create)).expect("created");
}

fn churn(world: &TestWorld, store: &Store) {
    create_bucket(world, store);
    for number in 0..OBJECTS {
        put(world, store, number);
    }
    (0..OBJECTS).filter(|number| number % 4 < 2).for_each(|number| delete(world, store, number));
}

fn delete(world: &TestWorld, store: &Store, number: u8) {
    let condition = WriteCondition::default();
    let what = DeleteObject {
        bucket: bucket().into(),
        key: key(number),
        version: None,
        condition,
        bypass_governance: false,
    };
    world.runtime.run(delete::delete(store, what)).expect("deleted");
}

/// Where the kept objects are stored.
fn places(store: &Store) -> Vec<Place> {
    let drive = store.drives().first();
    let shards = drive.shards();
    let place = |number: u8| {
        let extent = store.extents().of_this_start(number.into());
        shards.get(ShardKey::whole(extent, 0)).expect("reads").expect("there").place()
    };
    kept().map(place).collect()
}

#[test]
fn nothing_runs_behind_a_close_whatever_it_interrupts() {
    for rounds in (0..60).step_by(3) {
        let world = TestWorld::new();
        let store = churned(&world);
        let before = places(&store);
        // Run until compaction has moved something, but still has more to do.
        for _ in 0..10_000 {
            if places(&store) != before {
                break;
            }
            world.runtime.round();
        }
        assert_ne!(places(&store), before, "nothing was compacted");
        (0..rounds).for_each(|_| world.runtime.round());
        world.runtime.run(close(&store)).expect("it closes");
        assert_eq!(world.runtime.running(), 0, "{rounds} rounds later");
        let touched = (world.disk.writes(), world.disk.flushes());
        world.runtime.run_for(Duration::from_secs(5));
        assert_eq!((world.disk.writes(), world.disk.flushes()), touched);

        let again = opened(&world);
        for number in kept() {
            assert_eq!(read(&world, &again, number), content(number), "{number}");
        }
        world.runtime.run(close(&again)).expect("it closes");
    }
}

fn document(name: &str) -> Command {
    Command::PutDocument {
        kind: "kind".to_owned(),
        name: name.to_owned(),
        expected_revision: None,
        sealed: false,
        bytes: Some(vec![7]),
    }
}

fn propose(world: &TestWorld, store: &Store, name: &str) -> Result<Outcome, MetadataError> {
    world.runtime.run(store.propose(GroupId::SYSTEM, document(name)))
}

fn has(store: &Store, name: &str) -> bool {
    let key = document_key(DocumentKind::unlisted("kind", false), name);
    store.view(GroupId::SYSTEM).get(DocumentRow::TABLE, &key).expect("reads").is_some()
}

/// Stores bytes that are not a valid row as the row of a document, or removes them.
fn spoil(store: &Store, name: &str, spoilt: bool) {
    let mut machines = commit::lock(&store.local().log.machines);
    let mut groups = machines.states.groups_mut();
    let system = groups.find(|group| group.id == GroupId::SYSTEM).expect("there");
    let mut transaction = system.writer.begin();
    let key = document_key(DocumentKind::unlisted("kind", false), name);
    if spoilt {
        transaction.put(DocumentRow::TABLE, &key, &[0xff]);
    } else {
        transaction.remove(DocumentRow::TABLE, &key);
    }
    let position = transaction.position();
    transaction.commit(position);
}

#[test]
fn nothing_is_applied_behind_a_command_that_could_not_be() {
    for clean in [false, true] {
        let mut world = TestWorld::new();
        let store = opened(&world);
        propose(&world, &store, "before").expect("applied");
        spoil(&store, "stuck", true);
        // The command has a shard, which can be found: the drive index has read the log up to
        // there.
        let bytes = content(1).slice(..100);
        let checksums = block_checksums(&bytes);
        let small = vec![SmallShard { extent: store.extents().next_id(), bytes, checksums }];
        let stuck = store.propose_with(GroupId::SYSTEM, document("stuck"), small);
        let answer = world.runtime.run(stuck);
        assert!(matches!(answer, Err(MetadataError::Row { .. })), "{answer:?}");
        let answer = propose(&world, &store, "after");
        assert!(matches!(answer, Err(MetadataError::DriveFailed(_))), "{answer:?}");
        // Marks are written, too.
        world.runtime.run_for(Duration::from_secs(3));
        spoil(&store, "stuck", false);
        if clean {
            world.runtime.run(close(&store)).expect("it closes");
        } else {
            drop(store);
            world = world.after_kill();
        }
        // The next start finds the command where it was logged.
        let again = opened(&world);
        assert_eq!(["before", "stuck", "after"].map(|it| has(&again, it)), [true, true, false]);
        propose(&world, &again, "after").expect("applied");
    }
}

#[test]
fn shards_that_cannot_be_found_stop_the_machines() {
    let world = TestWorld::new();
    let store = opened(&world);
    propose(&world, &store, "before").expect("applied");
    let shared = &store.local().log.machines;
    let (reply, answer) = oneshot::channel();
    let command = FlushedCommand {
        group: GroupId::SYSTEM,
        index: store.view(GroupId::SYSTEM).position().index + 1,
        header: CommandHeader {
            id: CommandId { epoch: store.epoch(), counter: 99 },
            proposer_time: Timestamp::default(),
            log_time: Timestamp::default(),
            asker: CommandActor::default(),
        },
        shards: Vec::new(),
        ticket: Ticket { command: document("lost"), reply },
    };
    let batch = FlushedBatch {
        term: 1,
        commands: vec![command],
        len: 0,
        end: LogPlace::default(),
        files: [].into(),
    };
    let failed = || MetadataError::DriveFailed("no index".to_owned());
    let applied = commit::lock(shared).apply(&batch, |_| Err(failed()));
    assert!(matches!(applied, Err(MetadataError::DriveFailed(_))), "{applied:?}");
    drop((batch, answer));
    let answer = propose(&world, &store, "after");
    assert!(matches!(answer, Err(MetadataError::DriveFailed(_))), "{answer:?}");
    assert_eq!(["before", "lost", "after"].map(|it| has(&store, it)), [true, false, false]);
}

#[test]
fn a_command_of_an_unknown_group_stops_the_machines() {
    let world = TestWorld::new();
    let store = opened(&world);
    let command = document("lost");
    let point = LogPoint { group: GroupId(99), index: 1, times: LogTimes::default() };
    let placed = [Placed { point, term: 1, command: &command }];
    let mut machines = commit::lock(&store.local().log.machines);
    for _ in 0..2 {
        let applied = machines.states.apply(&placed, BatchEnd::default());
        assert!(matches!(applied, Err(MetadataError::NoGroup { group: 99 })), "{applied:?}");
    }
    assert!(machines.states.apply(&[], BatchEnd::default()).is_err(), "stopped for good");
}

#[test]
fn a_rebuild_says_of_each_index_why() {
    let world = TestWorld::new();
    let store = opened(&world);
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
    world.disk.remove(&PathBuf::from(ROOT).join("idx/group-1.redb"));
    let rebuilt = world.runtime.run(crate::check::rebuild_index(config(), world.ports.clone()));
    let rebuilt = rebuilt.expect("rebuilt");
    let has = |start: &str| rebuilt.iter().any(|line| line.starts_with(start));
    assert!(has("group-1: there is no index file; "), "{rebuilt:?}");
    assert!(has("group-2: a rebuild was requested; "), "{rebuilt:?}");
}

#[test]
fn index_files_in_the_place_of_others_are_built_anew() {
    let world = TestWorld::new();
    let store = opened(&world);
    propose(&world, &store, "before").expect("applied");
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
    let files = ["group-0", "group-1", "shards"]
        .map(|name| PathBuf::from(ROOT).join("idx").join(name).with_extension("redb"));
    let bytes = files.clone().map(|path| world.disk.device_bytes(&path));
    for (path, next) in files.iter().zip([1, 2, 0]) {
        world.disk.put(path, &bytes[next]);
    }
    let started = world.runtime.run(open(config(), world.ports.clone()));
    let (store, report) = started.expect("an index is never the only copy");
    let said = report.rebuilt_indexes.join("\n");
    for why in ["to \"group-1\", not to \"group-0\"", "to \"shards\", not to \"group-1\""] {
        assert!(said.contains(why), "{said}");
    }
    assert!(has(&store, "before"));
}

/// The result of a write after the folder was checked again.
fn written_after_a_look(world: &TestWorld, store: &Store, name: &str) -> Result<(), String> {
    world.runtime.run_for(store.limits().look_every + Duration::from_millis(100));
    propose(world, store, name).map(drop).map_err(|error| error.to_string())
}

#[test]
fn nothing_is_acknowledged_into_a_folder_that_was_moved_away() {
    let (root, away) = (PathBuf::from(ROOT), PathBuf::from("/elsewhere"));
    let world = TestWorld::new();
    let store = opened(&world);
    written_after_a_look(&world, &store, "before").expect("it is there");
    world.disk.move_folder(&root, Some(&away));
    let refused = written_after_a_look(&world, &store, "away").expect_err("it is gone");
    assert!(refused.contains("moved"), "{refused}");
    let told = crate::status::read(&store).expect("read").write_refusal.expect("it is told");
    assert!(told.contains("moved"), "{told}");

    // The folder comes back: it has all acknowledged writes, and the next start serves them.
    world.disk.move_folder(&away, Some(&root));
    written_after_a_look(&world, &store, "back").expect_err("only a start tells what became of it");
    // It closes as far as it can.
    let _ = world.runtime.run(close(&store));
    drop(store);
    let again = opened(&world);
    assert_eq!(["before", "away", "back"].map(|it| has(&again, it)), [true, false, false]);
    written_after_a_look(&world, &again, "again").expect("served again");
}

#[test]
fn another_store_in_the_place_of_a_moved_one_is_not_touched() {
    let (root, away) = (PathBuf::from(ROOT), PathBuf::from("/elsewhere"));
    let world = TestWorld::new();
    let first = opened(&world);
    world.disk.move_folder(&root, Some(&away));
    // The first store has not checked its folder yet.
    let second = opened(&world);
    propose(&world, &second, "of the second").expect("a store of its own");
    written_after_a_look(&world, &first, "of the first").expect_err("replaced");
    written_after_a_look(&world, &second, "more").expect("the second goes on");
    let _ = world.runtime.run(close(&first));
    world.runtime.run(close(&second)).expect("it closes");
    drop((first, second));
    let second = opened(&world);
    let names = ["of the second", "more", "of the first"];
    assert_eq!(names.map(|it| has(&second, it)), [true, true, false]);
}

#[test]
fn deleted_segments_end_the_writes() {
    let world = TestWorld::new();
    let store = opened(&world);
    world.disk.move_folder(&PathBuf::from(ROOT).join("seg"), None);
    let refused = written_after_a_look(&world, &store, "lost").expect_err("deleted");
    assert!(refused.contains("deleted"), "{refused}");
}

#[test]
fn too_many_open_files_refuse_writes_only_while_they_last() {
    let world = TestWorld::new();
    let store = opened(&world);
    world.disk.set_crowded(true);
    let mut refused = None;
    for number in 0..2_000 {
        if let Err(error) = propose(&world, &store, &format!("crowded-{number}")) {
            refused = Some(error);
            break;
        }
    }
    assert!(matches!(refused, Some(MetadataError::Unavailable)), "{refused:?}");
    let told = crate::status::read(&store).expect("read").write_refusal.expect("it is told");
    assert!(told.contains("for now"), "{told}");
    world.disk.set_crowded(false);
    written_after_a_look(&world, &store, "later").expect("tried again");
    assert_eq!(crate::status::read(&store).expect("read").write_refusal, None);
}

#[test]
fn a_start_mends_the_identity_of_its_drive_and_says_so() {
    let world = TestWorld::new();
    let store = opened(&world);
    propose(&world, &store, "before").expect("applied");
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
    let (id, copy) =
        (PathBuf::from(ROOT).join("drive.id"), PathBuf::from(ROOT).join("drive.id.copy"));
    let bytes = world.disk.device_bytes(&id);
    assert_eq!(world.disk.device_bytes(&copy), bytes);
    for (lost, said) in [(&copy, 0), (&id, 1)] {
        world.disk.remove(lost);
        let started = world.runtime.run(open(config(), world.ports.clone()));
        let (store, report) = started.expect("it opens");
        assert_eq!(report.mended.len(), said, "{:?}", report.mended);
        assert!(has(&store, "before"));
        world.runtime.run(close(&store)).expect("it closes");
        assert_eq!(world.disk.device_bytes(lost), bytes);
    }
}

#[test]
fn a_lost_identity_is_rebuilt_with_the_key_of_the_store_alone() {
    let world = TestWorld::new();
    let key = |byte| StoreKeySource::Given(zeroize::Zeroizing::new([byte; 32]));
    let config = |byte| EngineConfig { store_key: key(byte), ..config() };
    let start = |byte| world.runtime.run(open(config(byte), world.ports.clone()));
    let (store, _) = start(1).expect("it opens");
    let secret = PutDocument {
        kind: USER,
        name: "secret".to_owned(),
        expected_revision: None,
        bytes: Some(zeroize::Zeroizing::new(b"sealed".to_vec())),
    };
    world.runtime.run(documents::access::put(&store, &[secret])).expect("written");
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);
    for name in ["drive.id", "drive.id.copy"] {
        world.disk.remove(&PathBuf::from(ROOT).join(name));
    }
    start(1).map(drop).expect_err("both are lost");
    let rebuild =
        |byte| world.runtime.run(crate::check::rebuild_index(config(byte), world.ports.clone()));
    let refused = rebuild(2).expect_err("another key");
    assert!(refused.to_string().contains("store key"), "{refused}");
    let rebuilt = rebuild(1).expect("rebuilt");
    assert!(rebuilt.iter().any(|line| line.contains("drive.id")), "{rebuilt:?}");
    let (store, report) = start(1).expect("it opens");
    assert!(report.mended.is_empty(), "{:?}", report.mended);
    let found = documents::access::get(&store, USER, "secret").expect("it opens");
    assert_eq!(&*found.expect("there").bytes, b"sealed");
}

#[test]
fn the_status_shows_that_writers_wait_for_a_checkpoint() {
    let world = TestWorld::new();
    let store = opened(&world);
    for is_waiting in [true, false] {
        store.checkpoints().crowded.turn(is_waiting);
        assert_eq!(crate::status::read(&store).expect("read").safety.is_throttled, is_waiting);
    }
}

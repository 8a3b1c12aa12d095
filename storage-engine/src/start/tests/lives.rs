//! Two lives of one store, mixed: a stopped store was copied, both copies were used, and then files
//! of one were copied over those of the other. Whatever a start makes of it, a name never returns
//! bytes that were not put under that name.

use std::path::{Path, PathBuf};
use std::pin::pin;

use bytes::Bytes;
use coffer_types::AccountId;
use futures::StreamExt;

use super::super::{close, open};
use super::{Once, bucket, key, whole};
use crate::bucket::CreateBucket;
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::engine::{EngineConfig, OpenError};
use crate::limits::Limits;
use crate::model::WriteCondition;
use crate::object::WriteOptions;
use crate::object::get;
use crate::object::put::{self, PutObject};
use crate::store::Store;

/// Who wrote an object: the store before it was copied, one of its lives, or the mixture.
const BASE: u8 = 0;
const FIRST: u8 = 1;
const SECOND: u8 = 2;
const MIXTURE: u8 = 3;

/// Small objects are in the log, large ones in bulk segments.
const LENS: [usize; 2] = [1_000, 20_000];

fn config(accept_loss: bool) -> EngineConfig {
    EngineConfig {
        accept_loss,
        ..engine_config(Limits { segment_len: 128 << 10, ..small_limits() })
    }
}

fn start(world: &TestWorld, accept_loss: bool) -> Result<Store, OpenError> {
    let opened = world.runtime.run(open(config(accept_loss), world.ports.clone()));
    opened.map(|(store, _)| store)
}

/// The same length for every writer, so that the offsets in all lives are the same.
fn content(writer: u8, number: u8) -> Vec<u8> {
    [writer, number].repeat(LENS[usize::from(number % 2)] / 2)
}

fn put(world: &TestWorld, store: &Store, writer: u8, number: u8) {
    let content = content(writer, number);
    let object = PutObject {
        bucket: bucket().into(),
        key: key(number),
        length: Some(content.len() as u64),
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    };
    let body = pin!(Once(Some(Bytes::from(content))));
    world.runtime.run(put::put(store, object, body)).expect("written");
}

/// The bytes of an object, if it is there and can be read to its end.
fn read(world: &TestWorld, store: &Store, number: u8) -> Option<Vec<u8>> {
    world.runtime.run(async {
        let mut body = get::get(store, whole(number)).await.ok()?.body;
        let mut bytes = Vec::new();
        while let Some(piece) = body.next().await {
            bytes.extend_from_slice(&piece.ok()?);
        }
        Some(bytes)
    })
}

/// Returns how many objects can be read. Those that can have to be right.
fn judge(world: &TestWorld, store: &Store, what: &str) -> usize {
    let right = |number: &u8| {
        let Some(bytes) = read(world, store, *number) else { return false };
        let written = [BASE, FIRST, SECOND, MIXTURE].map(|writer| content(writer, *number));
        let head = &bytes[..bytes.len().min(4)];
        assert!(written.contains(&bytes), "{what}: key-{number} has the bytes {head:?}");
        true
    };
    (0..120).filter(right).count()
}

/// Ends a life, cleanly or not.
fn end(world: TestWorld, store: Store, clean: bool) -> TestWorld {
    if clean {
        world.runtime.run(close(&store)).expect("it closes");
        drop(store);
        world
    } else {
        drop(store);
        world.after_kill()
    }
}

/// A store, copied twice, and what became of the copies.
fn lives(clean: bool, writes: [u8; 2]) -> [TestWorld; 2] {
    let world = TestWorld::new();
    let store = start(&world, false).expect("it opens");
    let owner = AccountId::from_bytes([1; 32]);
    let create = CreateBucket { name: bucket(), owner, location: None, object_lock: false };
    world.runtime.run(bucket::create::create(&store, create)).expect("created");
    (0..20).for_each(|number| put(&world, &store, BASE, number));
    let base = end(world, store, true);
    let live = |writer: u8, first: u8, count: u8| {
        let mut world = base.copied(u64::from(writer) << 40);
        // Twice, so that segments and indexes of several starts are mixed.
        for half in 0..2 {
            let store = start(&world, false).expect("it opens");
            let from = first + half * (count / 2);
            (from..from + count / 2).for_each(|number| put(&world, &store, writer, number));
            (0..6).for_each(|number| put(&world, &store, writer, number));
            world = end(world, store, clean);
        }
        world
    };
    [live(FIRST, 20, writes[0]), live(SECOND, 60, writes[1])]
}

/// Copies files over those of another store, without deleting any.
fn overlay(under: &TestWorld, over: &TestWorld, which: &dyn Fn(&Path) -> bool) -> TestWorld {
    let mixture = under.copied(u64::from(MIXTURE) << 40);
    for path in over.disk.names().iter().filter(|path| which(path)) {
        let bytes = over.disk.copy().device_bytes(path);
        mixture.disk.put(path, &bytes);
    }
    mixture
}

fn is_in(path: &Path, folder: &str) -> bool {
    path.parent().is_some_and(|parent| parent.ends_with(folder))
}

/// Uses a mixture in every way that a refusal proposes. Returns whether it was refused at first.
fn use_it(mixture: &TestWorld, what: &str) -> bool {
    let mut refused = false;
    for (accepts, rebuilds) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut world = mixture.copied(77);
        let what = format!("{what}, accepted {accepts}, rebuilt {rebuilds}");
        if rebuilds {
            let rebuild = crate::check::rebuild_index(config(accepts), world.ports.clone());
            // A refusal is fine.
            let _ = world.runtime.run(rebuild);
        }
        let Ok(store) = start(&world, accepts) else {
            refused |= !accepts && !rebuilds;
            rebuild_and_serve(mixture, &what);
            continue;
        };
        judge(&world, &store, &what);
        (100..120).for_each(|number| put(&world, &store, MIXTURE, number));
        judge(&world, &store, &format!("{what}, then written"));
        world = end(world, store, false);
        if let Ok(store) = start(&world, false) {
            judge(&world, &store, &format!("{what}, then restarted"));
        }
    }
    refused
}

/// The way out that a refusal names for those who have no complete copy.
fn rebuild_and_serve(mixture: &TestWorld, what: &str) {
    let world = mixture.copied(78);
    let rebuild = crate::check::rebuild_index(config(true), world.ports.clone());
    world.runtime.run(rebuild).unwrap_or_else(|error| panic!("{what}, rebuilt: {error}"));
    let store = start(&world, false).unwrap_or_else(|error| panic!("{what}: {error}"));
    judge(&world, &store, &format!("{what}, rebuilt"));
}

#[test]
fn a_life_alone_is_whole() {
    for clean in [true, false] {
        for world in lives(clean, [40, 20]) {
            let store = start(&world, false).expect("it opens");
            assert!(judge(&world, &store, "alone") >= 40);
        }
    }
}

#[test]
fn files_of_another_life_never_give_a_name_other_bytes() {
    // With the last value: whether a mixture is refused if both lives were stopped cleanly.
    let folders: [(&str, &[&str], bool); 5] = [
        ("everything", &["seg", "idx", "dump", "drive"], false),
        ("seg/", &["seg"], true),
        ("idx/", &["idx"], true),
        ("dump/", &["dump"], false),
        ("idx/ and dump/", &["idx", "dump"], true),
    ];
    for (clean, writes) in [(true, [40, 20]), (false, [40, 20]), (false, [4, 30])] {
        let [first, second] = lives(clean, writes);
        for (under, over, order) in [(&first, &second, "2 over 1"), (&second, &first, "1 over 2")] {
            for (name, folders, is_refused) in folders {
                let which = |path: &Path| folders.iter().any(|folder| is_in(path, folder));
                let mixture = overlay(under, over, &which);
                let what = format!("{name} of {order}, {writes:?}, clean {clean}");
                let refused = use_it(&mixture, &what);
                assert!(refused || !is_refused || !clean, "{what} was not refused");
            }
        }
    }
}

#[test]
fn one_file_of_another_life_never_gives_a_name_other_bytes() {
    for clean in [true, false] {
        let [first, second] = lives(clean, [30, 30]);
        let names: Vec<PathBuf> = second.disk.names();
        for name in names.iter().filter(|name| !is_in(name, "drive")) {
            let mixture = overlay(&first, &second, &|path| path == name);
            use_it(&mixture, &format!("{}, clean {clean}", name.display()));
        }
    }
}

//! What the façade counts.

use std::pin::pin;

use coffer_types::{AccountId, BucketName, ObjectKey};

use super::Engine;
use crate::bucket::{BucketRef, CreateBucket};
use crate::changes::Change;
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::error::ErrorKind;
use crate::keys::tests::engine::Scarce;
use crate::object::copy::{CopySource, CopyTarget, NewMetadata};
use crate::object::{ReadCondition, ReadOptions, WriteCondition, WriteOptions};

#[test]
fn commits_and_copies_count_as_uploads_but_staged_bodies_do_not() {
    let world = TestWorld::new();
    let opened = Engine::open(engine_config(small_limits()), world.ports.clone());
    let engine = world.runtime.run(opened).expect("it opens").0;
    let (name, owner) =
        (BucketName::parse("logs").expect("a name"), AccountId::from_bytes([1; 32]));
    let create = CreateBucket { name, owner, location: None, object_lock: false };
    let bucket: BucketRef =
        (&world.runtime.run(engine.create_bucket(create)).expect("created")).into();
    let key = |name: &str| ObjectKey::parse(name).expect("a key");
    let reject = || engine.store.count_upload(Some(ErrorKind::Full));

    for _ in 0..3 {
        reject();
    }
    let bytes = pin!(Scarce::of(b"bytes", 100));
    let body = world.runtime.run(engine.stage(&bucket, None, bytes)).expect("staged");
    assert!(engine.store.rejects_most_uploads());
    let (metadata, condition) = (NewMetadata::default(), WriteCondition::default());
    let put = Change::Put { key: key("object"), body, metadata, condition };
    world.runtime.run(engine.commit_changes(&bucket, vec![put])).expect("committed");
    assert!(!engine.store.rejects_most_uploads());

    reject();
    assert!(engine.store.rejects_most_uploads());
    let from = CopySource {
        bucket: bucket.clone(),
        key: key("object"),
        version: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    let to = CopyTarget {
        bucket: bucket.clone(),
        key: key("copy"),
        metadata: None,
        own_headers: Vec::new(),
        class: 0,
        checksum: None,
        condition: WriteCondition::default(),
        options: WriteOptions { attributes: None, encryption: None },
        copies_tags: false,
    };
    world.runtime.run(engine.copy_object(from, to)).expect("copied");
    assert!(!engine.store.rejects_most_uploads());
}

//! A name may pass from one bucket to another; a reference to the first bucket must not lead to the
//! second.

use coffer_types::{AccountId, BucketId, BucketName, ObjectKey};

use super::{BucketError, BucketInfo, BucketRef, CreateBucket, Versioning};
use super::{create, read, remove, versioning};
use crate::documents::{PutDocument, access, kinds};
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::object::delete::{self, DeleteObject};
use crate::object::{ObjectError, WriteCondition};
use crate::store::Store;

fn name() -> BucketName {
    BucketName::parse("bucket").expect("a name")
}

fn store(world: &TestWorld) -> Store {
    let opened = crate::start::open(engine_config(small_limits()), world.ports.clone());
    world.runtime.run(opened).expect("it opens").0
}

fn created(world: &TestWorld, store: &Store, owner: u8) -> BucketInfo {
    let create = CreateBucket {
        name: name(),
        owner: AccountId::from_bytes([owner; 32]),
        location: None,
        object_lock: false,
    };
    world.runtime.run(create::create(store, create)).expect("created")
}

#[test]
fn what_was_found_is_meant_and_not_what_has_its_name_now() {
    let world = TestWorld::new();
    let store = store(&world);
    let first = BucketRef::from(&created(&world, &store, 1));
    world.runtime.run(remove::remove(&store, &name().into())).expect("removed");
    let second = created(&world, &store, 2);

    let gone = world.runtime.run(remove::remove(&store, &first));
    assert!(matches!(gone, Err(BucketError::NotFound(_))), "{gone:?}");
    let gone = world.runtime.run(versioning::set(&store, &first, Versioning::Enabled));
    assert!(matches!(gone, Err(BucketError::NotFound(_))), "{gone:?}");
    let what = DeleteObject {
        bucket: first,
        key: ObjectKey::parse("key").expect("a key"),
        version: None,
        condition: WriteCondition::default(),
        bypass_governance: false,
    };
    let gone = world.runtime.run(delete::delete(&store, what));
    assert!(matches!(gone, Err(ObjectError::NoSuchBucket(_))), "{gone:?}");
    assert_eq!(read::get(&store, &name()).expect("there"), second);
}

#[test]
fn a_note_names_only_the_bucket_that_its_writer_has_created() {
    fn note(name: &BucketName, id: BucketId) -> PutDocument {
        PutDocument::new(kinds::SETTINGS, name.to_string(), Some(id.to_bytes().to_vec()))
    }
    let world = TestWorld::new();
    let store = store(&world);
    let create_noted = || {
        let owner = AccountId::from_bytes([1; 32]);
        let create = CreateBucket { name: name(), owner, location: None, object_lock: false };
        world.runtime.run(create::create_noted(&store, create, Some(note)))
    };
    let noted = || {
        let document = access::get(&store, kinds::SETTINGS, "bucket").expect("read");
        document.expect("there").bytes.to_vec()
    };
    let first = create_noted().expect("created");
    assert_eq!(noted(), first.id.to_bytes());

    world.runtime.run(remove::remove(&store, &name().into())).expect("removed");
    created(&world, &store, 1);
    assert!(matches!(create_noted(), Err(BucketError::Exists { .. })));
    assert_eq!(noted(), first.id.to_bytes());
}

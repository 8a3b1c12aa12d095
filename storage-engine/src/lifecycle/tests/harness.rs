//! A store with one bucket, in virtual time.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_types::{AccountId, BucketName, ObjectKey, Timestamp};

use crate::attributes::{self, AttributeChange, ChangeAttributes, Tag, Tags};
use crate::bucket::{self, BucketInfo, BucketRef, CreateBucket, Versioning};
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::lifecycle::{LifecycleRules, LifecycleStatus, Rule, job, rules, status};
use crate::limits::Limits;
use crate::metadata::invariants;
use crate::metadata::lifecycle::Source;
use crate::metadata::tables::LIFECYCLE_DUE;
use crate::model::{ListEntry, ListUploads, ListVersions, VersionId, WriteCondition, WriteOptions};
use crate::multipart::{self, BeginUpload};
use crate::object::delete::{self, DeleteObject};
use crate::object::put::{self, PutDone, PutObject};
use crate::object::{ObjectError, list};
use crate::start::tests::Once;
use crate::start::{close, open};
use crate::store::Store;

pub(super) const HOUR: Duration = Duration::from_hours(1);
pub(super) const DAY: Duration = Duration::from_hours(24);

pub(super) struct Fixture {
    pub(super) world: TestWorld,
    pub(super) store: Store,
    pub(super) bucket: BucketInfo,
    pub(super) protected: Arc<Mutex<Vec<String>>>,
}

pub(super) fn key(text: &str) -> ObjectKey {
    ObjectKey::parse(text).expect("a key")
}

pub(super) fn tags(key: &str) -> Tags {
    Tags::of_object(vec![Tag { key: key.into(), value: String::new() }]).expect("valid")
}

/// Batches of three versions, so that short histories take several.
pub(super) fn open_store(world: &TestWorld) -> Store {
    let config = engine_config(Limits { sweep_rows: 12, ..small_limits() });
    world.runtime.run(open(config, world.ports.clone())).expect("it opens").0
}

impl Fixture {
    /// The time is noon, and the job runs.
    pub(super) fn new(versioning: Versioning) -> Self {
        let fixture = Self::without_job(versioning, false);
        fixture.start_job();
        fixture
    }

    pub(super) fn without_job(versioning: Versioning, object_lock: bool) -> Self {
        let world = TestWorld::new();
        let since_midnight = world.ports.clock.wall().as_millis() % 86_400_000;
        world.move_clock(43_200_000 - since_midnight.cast_signed());
        let store = open_store(&world);
        let (name, owner) =
            (BucketName::parse("b-1").expect("a name"), AccountId::from_bytes([1; 32]));
        let create = CreateBucket { name, owner, location: None, object_lock };
        let bucket = world.runtime.run(bucket::create::create(&store, create)).expect("created");
        let fixture = Self { world, store, bucket, protected: Arc::default() };
        if versioning != Versioning::Off {
            fixture.set_versioning(versioning);
        }
        fixture
    }

    pub(super) fn start_job(&self) {
        let protected = Arc::clone(&self.protected);
        job::start(
            &self.store,
            Arc::new(move |_, _| protected.lock().expect("unpoisoned").clone()),
        );
    }

    pub(super) fn run<T>(&self, future: impl Future<Output = T>) -> T {
        self.world.runtime.run(future)
    }

    pub(super) fn target(&self) -> BucketRef {
        BucketRef::from(&self.bucket)
    }

    pub(super) fn now(&self) -> Timestamp {
        self.world.ports.clock.wall()
    }

    pub(super) fn set_versioning(&self, versioning: Versioning) {
        self.run(bucket::versioning::set(&self.store, &self.target(), versioning)).expect("set");
    }

    /// Without any, removes the rules.
    pub(super) fn set_rules(&self, rules: &[Rule]) {
        let rules =
            (!rules.is_empty()).then(|| LifecycleRules::new(rules.to_vec()).expect("valid"));
        self.run(rules::set(&self.store, &self.target(), rules)).expect("set");
    }

    /// Lets time pass, lets the job finish, and checks the tables.
    pub(super) fn pass(&self, time: Duration) {
        self.world.runtime.advance(time);
        let mut position = None;
        for _ in 0..200 {
            self.world.runtime.run_for(Duration::from_millis(50));
            if position.replace(self.position()) == Some(self.position()) {
                let findings = invariants::check_group(&self.store.view(self.bucket.group));
                return assert_eq!(findings.expect("read"), Vec::<String>::new());
            }
        }
        panic!("the job does not come to rest");
    }

    /// Stops the store for a while.
    pub(super) fn restart(&mut self, downtime: Duration) {
        self.run(close(&self.store)).expect("closed");
        self.world.runtime.advance(downtime);
        self.store = open_store(&self.world);
        self.start_job();
        self.pass(Duration::ZERO);
    }

    /// The log position of the bucket's group.
    pub(super) fn position(&self) -> u64 {
        self.store.view(self.bucket.group).position().index
    }

    pub(super) fn try_put(
        &self,
        name: &str,
        len: usize,
        options: WriteOptions,
    ) -> Result<PutDone, ObjectError> {
        let put = PutObject {
            bucket: self.target(),
            key: key(name),
            length: Some(len as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options,
        };
        self.run(put::put(&self.store, put, pin!(Once(Some(vec![7; len].into())))))
    }

    pub(super) fn put(&self, name: &str, len: usize) -> PutDone {
        self.try_put(name, len, WriteOptions::default()).expect("written")
    }

    pub(super) fn delete(&self, name: &str, version: Option<VersionId>) {
        let (bucket, key, condition) = (self.target(), key(name), WriteCondition::default());
        let delete = DeleteObject { bucket, key, version, condition, bypass_governance: false };
        self.run(delete::delete(&self.store, delete)).expect("deleted");
    }

    pub(super) fn change(&self, name: &str, version: Option<VersionId>, change: AttributeChange) {
        let (bucket, key) = (self.target(), key(name));
        let change = ChangeAttributes { bucket, key, version, expected: None, change };
        self.run(attributes::change(&self.store, change)).expect("changed");
    }

    pub(super) fn begin_upload(&self, name: &str) {
        let begin = BeginUpload {
            bucket: self.target(),
            key: key(name),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            checksum: None,
            options: WriteOptions::default(),
        };
        self.run(multipart::begin::begin(&self.store, begin)).expect("begun");
    }

    /// All versions as `key:size`, delete markers as `key:-`, then uploads as `key:upload`.
    pub(super) fn contents(&self) -> String {
        let (bucket, prefix, delimiter, limit) = (self.target(), String::new, String::new, 1_000);
        let versions =
            ListVersions { bucket, prefix: prefix(), delimiter: delimiter(), after: None, limit };
        let bucket = self.target();
        let uploads =
            ListUploads { bucket, prefix: prefix(), delimiter: delimiter(), after: None, limit };
        let mut items = Vec::new();
        for entry in list::versions(&self.store, &versions).expect("listed").entries {
            let ListEntry::Item(it) = entry else { continue };
            let size = if it.is_delete_marker { "-".into() } else { it.size.to_string() };
            items.push(format!("{}:{size}", it.key.as_str()));
        }
        for entry in multipart::list::uploads(&self.store, &uploads).expect("listed").entries {
            let ListEntry::Item(it) = entry else { continue };
            items.push(format!("{}:upload", it.key.as_str()));
        }
        items.join(" ")
    }

    pub(super) fn status(&self) -> LifecycleStatus {
        status::read(&self.store, &self.target()).expect("read").expect("it has rules")
    }

    /// How many rows of `lifecycle_due` begin with a prefix.
    pub(super) fn rows(&self, prefix: &[u8]) -> usize {
        self.store.view(self.bucket.group).below(LIFECYCLE_DUE, prefix, None).count()
    }
}

//! Extents are written, read and healed through drives that are not local ones.

mod forwarder;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{AccountId, BucketName, ExtentId, ObjectKey};
use futures::future::BoxFuture;
use futures::{FutureExt, TryStreamExt};

use self::forwarder::{Network, Request};
use super::Extent;
use crate::bucket::{self, CreateBucket};
use crate::drive::testing::{TestWorld, engine_config, small_limits};
use crate::engine::EngineConfig;
use crate::format::roster::Slot;
use crate::model::{ReadCondition, WriteCondition};
use crate::object::body::{Body, BodyError, ExpectedDigests};
use crate::object::get::{self, GetObject};
use crate::object::put::{self, PutObject};
use crate::object::{ReadOptions, WriteOptions};
use crate::ports::suite::{self, Bench, DriveBench, LocalBench};
use crate::ports::{Drive, DriveError, ShardKey};
use crate::start::{self, life};
use crate::store::Store;

/// Several stripes, the last one not full.
const LEN: usize = 40_000;

struct OnePiece(Option<Bytes>);

impl Body for OnePiece {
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

fn content() -> Vec<u8> {
    (0..=250).cycle().take(LEN).collect()
}

fn bucket_name() -> BucketName {
    BucketName::parse("bucket").expect("a name")
}

fn key() -> ObjectKey {
    ObjectKey::parse("key".to_owned()).expect("a key")
}

fn root(slot: Slot) -> PathBuf {
    format!("/drive-{slot}").into()
}

/// The drives that have received a request of this method.
fn receivers(requests: &[Request], method: &str) -> BTreeSet<Slot> {
    requests.iter().filter(|request| request.method == method).map(|request| request.slot).collect()
}

/// A store with one object, whose drives are all behind forwarders.
struct Fixture {
    world: TestWorld,
    store: Store,
    network: Arc<Network>,
}

impl Fixture {
    fn new(drives: Slot) -> Self {
        let world = TestWorld::new();
        let config = EngineConfig {
            drives: (0..drives).map(root).collect(),
            ..engine_config(small_limits())
        };
        let (store, _) =
            world.runtime.run(start::open(config, world.ports.clone())).expect("opens");
        let network = Network::new(&world.ports.runtime);
        store.drives().wrap_ports(|drive| network.connect(drive));

        let owner = AccountId::from_bytes([1; 32]);
        let create =
            CreateBucket { name: bucket_name(), owner, location: None, object_lock: false };
        world.runtime.run(bucket::create::create(&store, create)).expect("created");
        let object = PutObject {
            bucket: bucket_name().into(),
            key: key(),
            length: Some(LEN as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
        };
        let body = pin!(OnePiece(Some(content().into())));
        world.runtime.run(put::put(&store, object, body)).expect("written");
        Self { world, store, network }
    }

    fn assert_readable(&self) {
        let object = GetObject {
            bucket: bucket_name().into(),
            key: key(),
            version: None,
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        };
        let body = self.world.runtime.run(get::get(&self.store, object)).expect("found").body;
        let pieces: Vec<_> = self.world.runtime.run(body.try_collect()).expect("read");
        assert!(pieces.concat() == content(), "the object has other bytes");
    }

    /// The extent of the object, as its row has it now.
    fn extent(&self) -> Extent {
        let end = self.store.extents().next_id();
        let page = |group| Extent::page(&self.store.view(group), group, (None, end), (1, u64::MAX));
        self.store
            .data_groups()
            .flat_map(|group| page(group).expect("reads"))
            .next()
            .expect("a row")
    }

    /// Flips a bit at the start of a shard, on the disk.
    fn damage(&self, index: usize) {
        let extent = self.extent();
        let (slot, shard) = extent.layout.shards().nth(index).expect("a shard");
        let drive = self.store.drives().get(slot).expect("open");
        let location = drive.shards().get(ShardKey::whole(extent.id, shard));
        let location = location.expect("reads").expect("stored");
        let at = usize::try_from(location.offset).expect("small");
        self.world.disk.change(&drive.paths().segment(location.segment), |bytes| bytes[at] ^= 1);
    }

    /// Whether the local drives have every shard that the row names. Bypasses the forwarders.
    fn is_whole(&self) -> bool {
        let extent = self.extent();
        extent.layout.shards().all(|(slot, shard)| {
            let held = self.store.drives().get(slot).expect("open").shards().held(extent.id);
            held.expect("reads")
                .iter()
                .any(|held| held.shard == shard && extent.is_whole_shard(held))
        })
    }

    fn run_until(&self, is_done: impl Fn() -> bool) {
        let deadline = self.world.runtime.now() + Duration::from_mins(5);
        while !is_done() {
            assert!(self.world.runtime.now() < deadline, "timed out");
            self.world.runtime.run_for(Duration::from_millis(100));
        }
    }
}

#[test]
fn an_extent_is_written_read_and_healed_through_forwarders() {
    let fixture = Fixture::new(3);
    let layout = fixture.extent().layout;
    assert_eq!((layout.geometry.data, layout.geometry.parity), (2, 1));
    let requests = fixture.network.take_requests();
    for method in ["append", "flush"] {
        assert_eq!(receivers(&requests, method), [0, 1, 2].into(), "{method}");
    }

    fixture.assert_readable();
    let data_drives = layout.drives[..2].iter().copied().collect();
    assert_eq!(receivers(&fixture.network.take_requests(), "stream"), data_drives);

    // The read decodes around the damage, and the drive lists it for the mover.
    fixture.damage(0);
    fixture.assert_readable();
    assert!(!fixture.is_whole());
    assert!(receivers(&fixture.network.take_requests(), "read").contains(&layout.drives[2]));
    fixture.run_until(|| fixture.is_whole());
    let requests = fixture.network.take_requests();
    for method in ["append", "flush"] {
        assert_eq!(receivers(&requests, method), [layout.drives[0]].into(), "{method}");
    }
    assert_eq!(receivers(&requests, "held_or_fail"), [0, 1, 2].into());

    // With a second shard damaged, the read depends on the healed one.
    fixture.damage(1);
    fixture.assert_readable();
}

#[test]
fn a_drive_is_drained_through_forwarders() {
    let fixture = Fixture::new(2);
    let Fixture { world, store, network } = &fixture;
    // A drain is rejected until the second drive has a copy of the metadata.
    fixture.run_until(|| store.drives().members().roster.parity == 1);
    world.runtime.run(life::drain(store, &root(1))).expect("accepted");
    fixture.run_until(|| !store.drives().members().roster.has(1));
    let requests = network.take_requests();
    assert_eq!(receivers(&requests, "verify_shards"), [0].into());
    assert_eq!(receivers(&requests, "release_shard"), [1].into());
    assert_eq!(fixture.extent().layout.drives, [0]);
    fixture.assert_readable();
}

#[test]
fn writers_stop_waiting_for_one_of_many_drives_when_it_fails() {
    let Fixture { world, store, .. } = Fixture::new(3);
    let drive = store.drives().get(0).expect("open");
    assert!(drive.is_one_of_many());
    // The runtime does not run meanwhile, so the device never responds.
    let mut checkpoint = drive.checkpoint();
    assert_eq!((&mut checkpoint).now_or_never(), None);
    drive.pool().health().fail("broken");
    assert_eq!(checkpoint.now_or_never(), Some(Err(DriveError::NotNow("broken".to_owned()))));
    let flushed = world.runtime.run(drive.flush(Vec::new()));
    assert_eq!(flushed, Err(DriveError::NotNow("broken".to_owned())));
}

struct ForwardingBench {
    local: LocalBench<TestWorld>,
    network: Arc<Network>,
}

impl Bench for ForwardingBench {
    fn later(&self) -> BoxFuture<'static, ()> {
        self.local.later()
    }

    fn fail_next_flush(&self) {
        self.local.fail_next_flush();
    }

    fn fill(&self) {
        self.local.fill();
    }
}

impl DriveBench for ForwardingBench {
    fn make(&mut self) -> BoxFuture<'_, Arc<dyn Drive>> {
        Box::pin(async { self.network.connect(self.local.make().await) })
    }

    fn damage(&self, extent: ExtentId, offset: u64) {
        self.local.damage(extent, offset);
    }

    fn lose(&self, extent: ExtentId, offset: u64) -> bool {
        self.local.lose(extent, offset)
    }
}

#[test]
fn a_forwarder_passes_the_suite() {
    let world = TestWorld::new();
    let local = LocalBench::new(world.clone(), Path::new("/"));
    let mut bench = ForwardingBench { local, network: Network::new(&world.ports.runtime) };
    world.runtime.run(suite::drive(&mut bench));
}

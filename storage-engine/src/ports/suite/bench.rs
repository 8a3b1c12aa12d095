//! Local drives and logs for the suites. Each belongs to a complete store in a folder of its own.
//! The store can run on any world that can inject disk faults.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId};
use futures::future::BoxFuture;

use super::{DriveBench, LogBench};
use crate::drive::shards::{Location, ShardKey};
use crate::index::IndexView;
use crate::limits::Limits;
use crate::metadata::MetadataLog;
use crate::ports::{Drive, World};
use crate::start;
use crate::start::{EngineConfig, Sizes, StoreKeySource};
use crate::store::Store;

/// The faults and delays that a suite needs below the newest instance of its bench.
pub trait Bench {
    /// Gives background work some time to run.
    fn later(&self) -> BoxFuture<'static, ()>;

    /// Makes the next flush fail.
    fn fail_next_flush(&self);

    /// Leaves only the reserve free: new data can only use space that is already allocated.
    fn fill(&self);
}

/// A world that can inject disk faults.
pub trait Harm: Send + Sync {
    /// The ports of this world.
    fn ports(&self) -> World;

    /// Makes the next flush of a file fail.
    fn fail_next_flush(&self);

    /// Limits the free space of the disk to this many bytes; `None` removes the limit.
    fn set_room(&self, bytes: Option<u64>);

    /// Changes a byte of a file.
    fn damage(&self, path: &Path, offset: u64);

    /// Makes a byte of a file unreadable on the device; returns whether this world can do that.
    fn lose(&self, path: &Path, offset: u64) -> bool {
        let _ = (path, offset);
        false
    }
}

/// Makes local drives and logs below a folder that exists.
pub struct LocalBench<H> {
    world: H,
    folder: PathBuf,
    made: u32,
    store: Option<Store>,
}

impl<H: Harm> LocalBench<H> {
    /// A bench without a store.
    pub fn new(world: H, folder: &Path) -> Self {
        Self { world, folder: folder.to_owned(), made: 0, store: None }
    }

    fn store(&self) -> &Store {
        self.store.as_ref().expect("something was made")
    }

    /// Closes the previous store and opens a new one.
    async fn open(&mut self) -> &Store {
        if let Some(old) = self.store.take() {
            // If the test broke the store on purpose, closing it may fail.
            let _ = start::close(&old).await;
        }
        self.world.set_room(None);
        self.made += 1;
        let config = EngineConfig {
            drives: vec![self.folder.join(format!("store-{}", self.made))],
            store_key: StoreKeySource::OnDrive,
            sizes: Sizes::Given(limits()),
            accept_loss: false,
            protection: start::Protection::default(),
            progress: start::StartProgress::default(),
        };
        let (store, _) = start::open(config, self.world.ports()).await.expect("a store opens");
        self.store.insert(store)
    }

    /// The file and the offset where a byte of an extent lies.
    fn place(&self, extent: ExtentId, offset: u64) -> (PathBuf, u64) {
        let drive = &self.store().drives().first();
        let fragments = drive.shards().fragments(extent, 0).expect("the drive index reads");
        let holds = |(_, it): &(ShardKey, Location)| {
            let start = u64::from(it.shard_offset);
            (start..start + u64::from(it.len)).contains(&offset)
        };
        let (_, found) = fragments.into_iter().find(holds).expect("the extent was put");
        let within = offset - u64::from(found.shard_offset);
        (drive.paths().segment(found.segment), found.offset + within)
    }
}

/// Small segments, and fragments of several blocks.
fn limits() -> Limits {
    Limits {
        segment_len: 1 << 20,
        fragment_max: 200_000,
        log_batch_max: 128 << 10,
        queue_bytes: 1 << 20,
        ..Limits::for_drive(1 << 30)
    }
}

impl<H: Harm> Bench for LocalBench<H> {
    fn later(&self) -> BoxFuture<'static, ()> {
        self.world.ports().runtime.sleep(Duration::from_secs(1))
    }

    fn fail_next_flush(&self) {
        self.world.fail_next_flush();
    }

    fn fill(&self) {
        self.world.set_room(Some(limits().reserve_bytes()));
    }
}

impl<H: Harm> DriveBench for LocalBench<H> {
    fn make(&mut self) -> BoxFuture<'_, Arc<dyn Drive>> {
        Box::pin(async { self.open().await.drives().first() as _ })
    }

    fn damage(&self, extent: ExtentId, offset: u64) {
        let (path, offset) = self.place(extent, offset);
        self.world.damage(&path, offset);
    }

    fn lose(&self, extent: ExtentId, offset: u64) -> bool {
        let (path, offset) = self.place(extent, offset);
        self.world.lose(&path, offset)
    }
}

impl<H: Harm> LogBench for LocalBench<H> {
    fn make(&mut self) -> BoxFuture<'_, Arc<dyn MetadataLog>> {
        Box::pin(async { self.open().await.shared_log() })
    }

    fn view(&self, group: GroupId) -> IndexView {
        self.store().view(group)
    }

    fn drive(&self) -> Arc<dyn Drive> {
        self.store().drives().first()
    }
}

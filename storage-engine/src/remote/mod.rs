//! The drives of a whole cluster, as uploads and downloads use them.
//!
//! ```text
//! extents ─► ClusterDrives ─┬──────────────────────────────► host ─► drives of this node
//!                           └► link ═ network ═► server ───► host ─► drives of another
//! ```
//!
//! Slots here are those of the topology, which rows of extents name. The roster of each node has its
//! own. A drive that is out of reach gives `NotNow`, never an error that means loss or corruption.
//!
//! Nothing here can remove a shard of a committed extent. The rebalancer and garbage collection have
//! a protocol of their own, which is fenced by the leader's term.

pub(crate) mod fuzzing;
mod host;
mod incoming;
mod latency;
mod link;
mod parity;
mod protocol;
mod report;
mod server;
mod upload;
mod view;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{DriveId, ExtentId, NodeId};
use futures::future::{BoxFuture, join_all};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use self::host::Host;
use self::link::{Links, Traffic};
use self::protocol::{LocatedShard, Request, Response};
use self::view::ViewCache;
use crate::drive::LocalDrive;
use crate::drive::drives::Drives;
use crate::jobs::{self, JobSpec};
use crate::limits::{BLOCK_LEN, Limits};
use crate::peers::ClusterView;
use crate::ports::{Drive, DriveError, ReadError, ShardRange, Task, World};
use crate::sync::lock;
use crate::tasks::Tasks;

pub(crate) use link::first;
pub(crate) use parity::ParityRule;
pub(crate) use report::headroom;
pub(crate) use upload::ShardUpload;
pub(crate) use view::{DriveInfo, DriveView};

/// The most abandoned extents that wait for their removal. The orphan search finds any others.
const ABANDONED_MAX: usize = 4096;

/// A drive, and the node that has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DriveAddress {
    pub(crate) node: NodeId,
    pub(crate) drive: DriveId,
}

/// The parts of the store that this module works with.
pub(crate) struct Context {
    pub(crate) cluster: Arc<ClusterView>,
    pub(crate) drives: Arc<Drives>,
    pub(crate) world: World,
    pub(crate) tasks: Tasks,
    pub(crate) limits: Limits,
}

impl Context {
    /// Runs a task until it ends or the store closes.
    fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let tasks = self.tasks.clone();
        let task: Task = Box::pin(task);
        self.world.runtime.spawn(name, Box::pin(async move { tasks.until_closing(task).await }));
    }

    fn now(&self) -> Duration {
        self.world.clock.monotonic()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.world.runtime.sleep(duration)
    }

    /// A drive of this node, if it may be written to.
    fn writable(&self, id: DriveId) -> Result<Arc<LocalDrive>, DriveError> {
        let may_write = self.drives.members().may_write().is_ok();
        let drive = self.drives.by_id(id).filter(|drive| may_write && drive.fault().is_none());
        drive.ok_or_else(drive_unavailable)
    }
}

fn drive_unavailable() -> DriveError {
    DriveError::NotNow("a drive is out of service".to_owned())
}

/// Reads and writes shards on any node.
pub(crate) struct ClusterDrives {
    context: Arc<Context>,
    host: Arc<Host>,
    links: Links,
    view: Mutex<ViewCache>,
    next_upload: AtomicU64,
    abandoned: mpsc::Sender<ExtentId>,
    /// The bytes that all downloads together may read ahead.
    read_ahead: Arc<Semaphore>,
}

impl fmt::Debug for ClusterDrives {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ClusterDrives({})", self.node())
    }
}

impl ClusterDrives {
    /// Begins to serve this node's drives.
    pub(crate) fn start(context: Context) -> Arc<Self> {
        let context = Arc::new(context);
        let (abandoned, queue) = mpsc::channel(ABANDONED_MAX);
        let drives = Arc::new(Self {
            host: Host::new(&context),
            links: Links::new(&context),
            view: Mutex::new(ViewCache::new(&context)),
            next_upload: AtomicU64::new(0),
            abandoned,
            read_ahead: Arc::new(Semaphore::new(2 * context.limits.queue_bytes)),
            context,
        });
        server::start(&drives.host);
        let spec = JobSpec::every_node("abandoned-shards").stops_server_on_panic();
        let remove = jobs::once(Arc::clone(&drives).remove_abandoned(queue));
        drives.spawn(spec.name, drives.context.tasks.runner().run(spec, remove));
        drives
    }

    pub(crate) fn node(&self) -> NodeId {
        self.context.cluster.node
    }

    pub(crate) fn peers(&self) -> &ClusterView {
        &self.context.cluster
    }

    /// Runs a task until it ends or the store closes.
    pub(crate) fn spawn(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        self.context.spawn(name, task);
    }

    pub(crate) fn now(&self) -> Duration {
        self.context.now()
    }

    /// The drives now. The view is never older than the topology that this node has applied.
    pub(crate) fn view(&self) -> Arc<DriveView> {
        lock(&self.view).current(&self.context)
    }

    /// The nodes whose requests have just failed or are overdue, although they may not be away yet.
    pub(crate) fn slow_nodes(&self) -> BTreeSet<NodeId> {
        let mut slow = self.links.slow_nodes();
        slow.extend(self.slow_links());
        slow
    }

    /// The nodes that respond much more slowly than the others, to uploads or to pings.
    pub(crate) fn slow_links(&self) -> BTreeSet<NodeId> {
        let mut slow = self.context.cluster.slow_peers();
        slow.extend(self.links.lagging_node());
        slow
    }

    /// Looks at this node's drives, and encodes their state for [`Self::note_report`] on the others.
    pub(crate) fn report(&self) -> Bytes {
        lock(&self.view).refresh_local(&self.context).encode()
    }

    pub(crate) fn note_report(&self, node: NodeId, report: &[u8]) {
        // A node whose store is not open sends none.
        let Some(report) = report::NodeReport::decode(report) else { return };
        let has_restarted = node != self.node() && lock(&self.view).note(node, report);
        if has_restarted {
            self.links.renew(node);
        }
    }

    fn note_failed_write(&self, drive: DriveId, error: &DriveError) {
        if *error == DriveError::Full {
            lock(&self.view).note_full(&self.context, drive);
        }
    }

    /// Asks all nodes to place new shards elsewhere if they can.
    pub(crate) fn announce_stop(&self) {
        lock(&self.view).is_stopping = true;
    }

    /// Ends this node's writer epoch soon. Its extents are then searched for orphans and counted,
    /// which removes the shards that a failed write may have left.
    pub(crate) fn request_cleanup(&self) {
        self.context.cluster.epochs.rotate();
    }

    /// When this returns, everything that uploads of closed epochs wrote to this node is findable,
    /// and nothing more will arrive.
    pub(crate) async fn settle_closed_epochs(&self) {
        self.host.settle_closed_epochs().await;
    }

    /// Memory for bytes that no client has asked for yet, if any is left.
    pub(crate) fn reserve_read_ahead(&self, bytes: u64) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.read_ahead).try_acquire_many_owned(bytes.try_into().ok()?).ok()
    }

    /// Reads up to one unit of a shard. The node that has it verifies it.
    pub(crate) fn read(
        &self,
        address: DriveAddress,
        range: ShardRange,
    ) -> impl Future<Output = Result<Bytes, ReadError>> {
        self.read_shard(address, range, true)
    }

    /// See [`crate::ports::Drive::read_unverified`]. Only for packs.
    pub(crate) fn read_unverified(
        &self,
        address: DriveAddress,
        range: ShardRange,
    ) -> impl Future<Output = Result<Bytes, ReadError>> {
        self.read_shard(address, range, false)
    }

    async fn read_shard(
        &self,
        DriveAddress { node, drive }: DriveAddress,
        range: ShardRange,
        is_verified: bool,
    ) -> Result<Bytes, ReadError> {
        if node == self.node() {
            return self.host.read(drive, range, is_verified).await;
        }
        let traffic =
            if range.len <= BLOCK_LEN as u64 { Traffic::Small } else { Traffic::Downloads };
        let unavailable = |why| ReadError::NotNow { extent: range.extent, why };
        let request = if is_verified {
            Request::Read { drive, range }
        } else {
            Request::ReadUnverified { drive, range }
        };
        let reply = self.links.get(node, traffic).call(request).await;
        let reply = reply.map_err(|lost| unavailable(lost.to_string()))?;
        match reply.body {
            Response::Done if reply.payload.len() as u64 == range.len => Ok(reply.payload),
            Response::ReadFailed(error) => Err(error),
            _ => Err(unavailable("a node sent an unexpected response".to_owned())),
        }
    }

    /// The shards of an extent on every node that responds.
    pub(crate) async fn locate(&self, extent: ExtentId) -> BTreeMap<NodeId, Vec<LocatedShard>> {
        let ask = |node| async move {
            let reply = self.links.get(node, Traffic::Small).call(Request::Locate(extent)).await;
            let Response::Located(shards) = reply.ok()?.body else { return None };
            Some((node, shards))
        };
        let replies = join_all(self.peers_up().into_iter().map(ask)).await;
        let mut found: BTreeMap<_, _> = replies.into_iter().flatten().collect();
        found.insert(self.node(), self.host.locate(extent).await);
        found
    }

    fn peers_up(&self) -> Vec<NodeId> {
        let cluster = &self.context.cluster;
        let is_peer_up = |node: &NodeId| *node != cluster.node && cluster.is_up(*node);
        cluster.topology().nodes.keys().copied().filter(is_peer_up).collect()
    }
}

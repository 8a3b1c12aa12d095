//! Transfers snapshots. A node that the raft log cannot bring up to date pulls one.
//!
//! The channel carries a [`SnapshotRequest`], an [`Offer`], one frame for each part, and an empty
//! frame as the end.

use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::Engine;
use coffer_storage_engine::engine::membership::{SnapshotError, SnapshotSink};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::ports::network::{Channel, Network, NetworkError, Peer, Service};
use coffer_types::NodeId;
use futures::StreamExt;
use futures::stream::BoxStream;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;

use crate::consensus::Raft;
use crate::tasks::timeout;

/// Snapshots that one node sends at a time. Each reads all indexes.
const TRANSFERS_MAX: usize = 2;
/// Channels that are served at a time, including those whose receiver is installing.
const CHANNELS_MAX: usize = 256;
/// How long the receiver waits for a frame.
const RECEIVE_TIMEOUT: Duration = Duration::from_secs(20);
/// Building indexes may take this many times as long as the transfer.
const INSTALL_FACTOR: u32 = 20;

/// Who needs a snapshot.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotRequest {
    pub(crate) node: NodeId,
    /// The id whose votes the node remembers. A snapshot must not hand it another that was in use.
    pub(crate) raft_id: u64,
}

#[derive(Debug, Serialize, Deserialize)]
enum Offer {
    Accepted,
    Busy,
    StaleRaftId,
}

/// Why a snapshot was not transferred.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TransferError {
    #[error(transparent)]
    Network(#[from] NetworkError),
    #[error(transparent)]
    Storage(#[from] SnapshotError),
    #[error("the transfer timed out")]
    Timeout,
    #[error("it is sending other snapshots, or is behind")]
    Busy,
    #[error("this node needs a new raft id")]
    StaleRaftId,
}

async fn within<T>(
    world: &World,
    limit: Duration,
    call: impl Future<Output = Result<T, NetworkError>>,
) -> Result<T, TransferError> {
    Ok(timeout(&*world.runtime, limit, call).await.ok_or(TransferError::Timeout)??)
}

/// Stages a complete snapshot in `sink`. The caller commits it.
pub(crate) async fn fetch(
    world: &World,
    network: &Arc<dyn Network>,
    sender: &Peer,
    request: SnapshotRequest,
    sink: &SnapshotSink,
) -> Result<(), TransferError> {
    let mut channel =
        within(world, RECEIVE_TIMEOUT, network.open(sender, Service::Snapshot)).await?;
    within(world, RECEIVE_TIMEOUT, channel.send(&request)).await?;
    match within(world, RECEIVE_TIMEOUT, channel.receive()).await? {
        Offer::Accepted => {}
        Offer::Busy => return Err(TransferError::Busy),
        Offer::StaleRaftId => return Err(TransferError::StaleRaftId),
    }
    let mut bytes = 0;
    loop {
        let part = within(world, RECEIVE_TIMEOUT, channel.receive_frame()).await?;
        if part.is_empty() {
            sink.finish().await?;
            tracing::info!(from = sender.address, bytes, "received a snapshot");
            return Ok(());
        }
        bytes += part.len();
        sink.write(part).await?;
    }
}

/// Sends snapshots. All that a node has applied is committed, so it need not lead.
pub(crate) struct SnapshotServer {
    world: World,
    engine: Engine,
    raft: Raft,
    transfers: Semaphore,
}

impl SnapshotServer {
    pub(crate) fn new(world: World, engine: Engine, raft: Raft) -> Self {
        Self { world, engine, raft, transfers: Semaphore::new(TRANSFERS_MAX) }
    }

    pub(crate) async fn run(self, channels: BoxStream<'static, Channel>) {
        let server = &self;
        let serve = |channel| async move {
            if let Err(error) = server.serve(channel).await {
                tracing::info!(%error, "a snapshot was not sent");
            }
        };
        channels.for_each_concurrent(CHANNELS_MAX, serve).await;
    }

    async fn serve(&self, mut channel: Channel) -> Result<(), TransferError> {
        let world = &self.world;
        let request: SnapshotRequest = within(world, RECEIVE_TIMEOUT, channel.receive()).await?;
        let permit = self.transfers.try_acquire();
        let offer = if permit.is_ok() { self.offer(request) } else { Offer::Busy };
        within(world, RECEIVE_TIMEOUT, channel.send(&offer)).await?;
        if !matches!(offer, Offer::Accepted) {
            return Ok(());
        }
        // Without the entries that follow the snapshot, the receiver would need another one.
        let _hold = self.raft.hold_log();
        let duration = self.send_parts(channel).await?;
        drop(permit);
        let until = world.clock.monotonic() + duration * INSTALL_FACTOR;
        while self.is_awaited(request) && world.clock.monotonic() < until {
            world.runtime.sleep(Duration::from_secs(1)).await;
        }
        Ok(())
    }

    /// Returns how long it took.
    async fn send_parts(&self, mut channel: Channel) -> Result<Duration, TransferError> {
        let began = self.world.clock.monotonic();
        let elapsed = || self.world.clock.monotonic().saturating_sub(began);
        let mut source = self.engine.export_snapshot()?;
        loop {
            let part = source.next_part().await?;
            let is_end = part.is_none();
            // Between two groups the receiver flushes and reads back all that it got of the first.
            let limit = RECEIVE_TIMEOUT + elapsed() * 4;
            within(&self.world, limit, channel.sender.send(vec![part.unwrap_or_default()])).await?;
            if is_end {
                return Ok(elapsed());
            }
        }
    }

    fn offer(&self, request: SnapshotRequest) -> Offer {
        let is_sound = self.raft.state().need.is_none();
        let Some(topology) = self.engine.topology().filter(|_| is_sound) else {
            return Offer::Busy;
        };
        match topology.node_of_raft_id(request.raft_id) {
            Some(node) if node == request.node => Offer::Accepted,
            _ if request.raft_id < topology.next_raft_id => Offer::StaleRaftId,
            _ => Offer::Busy,
        }
    }

    fn is_awaited(&self, request: SnapshotRequest) -> bool {
        let state = self.raft.state();
        state.followers.get(&request.node).is_some_and(|follower| !follower.is_caught_up)
    }
}

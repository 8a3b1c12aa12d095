//! Writes new shards to any drive of the cluster, and removes those of abandoned uploads.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use coffer_types::{DriveId, ExtentId, NodeId};
use futures::future::{TryFutureExt, join, join_all};
use tokio::sync::mpsc;

use super::host::Confirmation;
use super::incoming::IncomingShard;
use super::link::{Link, LinkLost, PendingReply, Reply, Traffic};
use super::protocol::{Destination, FragmentHeader, Request, Response};
use super::{ClusterDrives, DriveAddress};
use crate::planted::PlantedBug;
use crate::ports::{DriveError, Fragment};

/// How many fragments of a shard may be on their way to its node.
const WINDOW: usize = 8;
/// The most extents in one request to abandon them.
const ABANDON_BATCH: usize = 256;

/// One shard on its way to a drive. It must not be used after an error.
pub(crate) struct ShardUpload {
    cluster: Arc<ClusterDrives>,
    drive: DriveId,
    route: Route,
}

enum Route {
    Local(IncomingShard),
    Remote(RemoteShard),
}

struct RemoteShard {
    cluster: Arc<ClusterDrives>,
    node: NodeId,
    /// All fragments use this link, so that a node that restarts in between cannot confirm them.
    link: Link,
    upload: u64,
    to: Destination,
    pending: VecDeque<PendingReply>,
    is_complete: bool,
}

impl ShardUpload {
    /// Queues the next fragment. The drive begins to flush as soon as it has the last.
    pub(crate) async fn append(&mut self, fragment: Fragment) -> Result<(), DriveError> {
        let result = match &mut self.route {
            Route::Local(shard) => shard.append(fragment).await,
            Route::Remote(shard) => shard.append(fragment).await,
        };
        result.inspect_err(|error| self.cluster.note_failed_write(self.drive, error))
    }

    /// Waits until the whole shard is durable.
    pub(crate) async fn finish(self) -> Result<(), DriveError> {
        let result = match self.route {
            Route::Local(shard) => shard.finish().wait().await,
            Route::Remote(mut shard) if shard.is_complete => shard.wait_for_all_but(0).await,
            Route::Remote(_) => Err(DriveError::NotNow("the upload was interrupted".to_owned())),
        };
        result.inspect_err(|error| self.cluster.note_failed_write(self.drive, error))
    }
}

impl RemoteShard {
    async fn append(&mut self, fragment: Fragment) -> Result<(), DriveError> {
        self.wait_for_all_but(WINDOW - 1).await?;
        self.is_complete = fragment.last;
        let header = FragmentHeader::of(&fragment);
        let request = Request::Append { upload: self.upload, to: self.to, fragment: header };
        self.pending.push_back(self.link.send(request, payload_of(fragment)).await);
        Ok(())
    }

    async fn wait_for_all_but(&mut self, count: usize) -> Result<(), DriveError> {
        while self.pending.len() > count
            && let Some(reply) = self.pending.pop_front()
        {
            self.cluster.confirm(self.node, reply).await?;
        }
        Ok(())
    }
}

impl ClusterDrives {
    /// Begins a shard of a new extent.
    pub(crate) fn upload(
        self: &Arc<Self>,
        DriveAddress { node, drive }: DriveAddress,
        extent: ExtentId,
        is_urgent: bool,
    ) -> Result<ShardUpload, DriveError> {
        let to = Destination { drive, is_urgent };
        let route = if node == self.node() {
            Route::Local(IncomingShard::start(&self.host, to, extent)?)
        } else {
            Route::Remote(RemoteShard {
                cluster: Arc::clone(self),
                node,
                link: self.links.get(node, Traffic::Uploads),
                upload: self.next_upload.fetch_add(1, Ordering::Relaxed),
                to,
                pending: VecDeque::new(),
                is_complete: false,
            })
        };
        Ok(ShardUpload { cluster: Arc::clone(self), drive, route })
    }

    /// Makes a fragment of a small object durable, in one round trip.
    pub(crate) async fn store(
        &self,
        DriveAddress { node, drive }: DriveAddress,
        fragment: Fragment,
        is_urgent: bool,
    ) -> Result<(), DriveError> {
        let to = Destination { drive, is_urgent };
        let result = if node == self.node() {
            self.host.store(to, fragment).and_then(Confirmation::wait).await
        } else {
            let request = Request::Store { to, fragment: FragmentHeader::of(&fragment) };
            let reply =
                self.links.get(node, Traffic::Small).send(request, payload_of(fragment)).await;
            self.confirm(node, reply).await
        };
        result.inspect_err(|error| self.note_failed_write(drive, error))
    }

    async fn confirm(&self, node: NodeId, reply: PendingReply) -> Result<(), DriveError> {
        let reply = reply.wait().await;
        if reply.is_err() && self.context.limits.planted.is(PlantedBug::ShardConfirmedAcrossRestart)
        {
            return Box::pin(self.confirm_on_new_link(node)).await;
        }
        write_result(reply)
    }

    /// The planted bug: takes the word of whichever process responds next.
    async fn confirm_on_new_link(&self, node: NodeId) -> Result<(), DriveError> {
        for _ in 0..120 {
            let link = self.links.get(node, Traffic::Small);
            if link.call(Request::Abandon(Vec::new())).await.is_ok() {
                return Ok(());
            }
            self.context.sleep(Duration::from_millis(250)).await;
        }
        write_result(Err(LinkLost))
    }

    /// Removes the shards of extents in the background. No command that names one of them may ever
    /// be committed.
    pub(crate) fn abandon(&self, extents: &[ExtentId]) {
        if extents.iter().any(|extent| self.abandoned.try_send(*extent).is_err()) {
            self.request_cleanup();
        }
    }

    pub(super) async fn remove_abandoned(self: Arc<Self>, mut queue: mpsc::Receiver<ExtentId>) {
        let mut extents = Vec::new();
        while queue.recv_many(&mut extents, ABANDON_BATCH).await > 0 {
            let mut calls = Vec::new();
            // A node that is away needs no message: its return ends the writer epoch.
            for node in self.peers_up() {
                // On both links that carry writes, so that the request arrives after all of them.
                for traffic in [Traffic::Small, Traffic::Uploads] {
                    let link = self.links.get(node, traffic);
                    let request = Request::Abandon(extents.clone());
                    calls.push(async move { write_result(link.call(request).await) });
                }
            }
            let (local, remote) = join(self.host.abandon(&extents), join_all(calls)).await;
            let is_done = local.is_ok() && remote.iter().all(Result::is_ok);
            tracing::debug!(?extents, is_done, "extents were abandoned");
            if !is_done {
                self.request_cleanup();
            }
            extents.clear();
        }
    }
}

fn payload_of(mut fragment: Fragment) -> Bytes {
    match fragment.payload.as_mut_slice() {
        [only] => std::mem::take(only),
        pieces => pieces.concat().into(),
    }
}

fn write_result(reply: Result<Reply, LinkLost>) -> Result<(), DriveError> {
    match reply.map(|reply| reply.body) {
        Ok(Response::Done) => Ok(()),
        Ok(Response::WriteFailed(error)) => Err(error),
        Ok(_) => Err(DriveError::NotNow("a node sent an unexpected response".to_owned())),
        Err(lost) => Err(DriveError::NotNow(lost.to_string())),
    }
}

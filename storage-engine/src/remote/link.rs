//! The calling end of the channels to other nodes' drives.
//!
//! A link is one channel that carries many requests at once, in batches. It never reconnects: when it
//! ends, all its requests fail, and the next caller gets a new link. Requests have no timers of their
//! own. A link ends when its node is away, its oldest request takes too long, or its uploads lag behind
//! those to other nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::NodeId;
use futures::StreamExt;
use futures::future::{Either, select};
use futures::stream::BoxStream;
use tokio::sync::{Notify, mpsc, oneshot};

use super::Context;
use super::latency::Latencies;
use super::protocol::{self, Message, Request, Response};
use crate::ports::network::{Channel, FrameSender, NetworkError, Service};
use crate::sync::lock;

/// How often a link with open requests checks on the oldest. Time is counted in these ticks, so that
/// a pause of this process is not held against the peer.
const TICK: Duration = Duration::from_millis(250);
/// After this long without a response, other nodes are preferred.
const SLOW_AFTER: Duration = Duration::from_millis(750);
const TIMEOUT: Duration = Duration::from_secs(20);
/// How long other nodes are preferred after requests have failed.
const AVOID_FOR: Duration = Duration::from_secs(3);

/// Kinds of traffic that must not wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Traffic {
    Small,
    Uploads,
    Downloads,
}

impl Traffic {
    fn service(self) -> Service {
        if self == Self::Small { Service::Drives } else { Service::Shards }
    }

    fn queue_len(self) -> usize {
        if self == Self::Uploads { 16 } else { 256 }
    }
}

/// The link ended before the response arrived. The request may or may not have been executed.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("a node does not respond")]
pub(super) struct LinkLost;

pub(super) type Reply = Message<Response>;

struct Call {
    request: Request,
    payload: Bytes,
    reply: oneshot::Sender<Reply>,
}

/// A request that was sent.
struct Sent {
    at: Duration,
    reply: oneshot::Sender<Reply>,
}

/// A request that was queued.
pub(super) struct PendingReply(oneshot::Receiver<Reply>);

impl PendingReply {
    pub(super) async fn wait(self) -> Result<Reply, LinkLost> {
        self.0.await.map_err(|_| LinkLost)
    }
}

#[derive(Clone)]
pub(super) struct Link(mpsc::Sender<Call>);

impl Link {
    /// Queues a request. The node begins the requests of a link in this order.
    pub(super) async fn send(&self, request: Request, payload: Bytes) -> PendingReply {
        let (reply, pending) = oneshot::channel();
        // If the link has ended, the call is dropped, and its reply fails.
        let _ = self.0.send(Call { request, payload, reply }).await;
        PendingReply(pending)
    }

    pub(super) async fn call(&self, request: Request) -> Result<Reply, LinkLost> {
        self.send(request, Bytes::new()).await.wait().await
    }
}

/// Until which monotonic time each node counts as slow.
type SlowNodes = Arc<Mutex<BTreeMap<NodeId, Duration>>>;

/// The current links to all nodes.
pub(super) struct Links {
    context: Arc<Context>,
    open: Mutex<BTreeMap<NodeId, BTreeMap<Traffic, Link>>>,
    slow: SlowNodes,
    latencies: Arc<Mutex<Latencies>>,
}

impl Links {
    pub(super) fn new(context: &Arc<Context>) -> Self {
        Self {
            context: Arc::clone(context),
            open: Mutex::default(),
            slow: Arc::default(),
            latencies: Arc::default(),
        }
    }

    pub(super) fn get(&self, node: NodeId, traffic: Traffic) -> Link {
        let mut open = lock(&self.open);
        let links = open.entry(node).or_default();
        if let Some(link) = links.get(&traffic).filter(|link| !link.0.is_closed()) {
            return link.clone();
        }
        let (sender, calls) = mpsc::channel(traffic.queue_len());
        let task = LinkTask {
            context: Arc::clone(&self.context),
            node,
            traffic,
            slow: Arc::clone(&self.slow),
            latencies: Arc::clone(&self.latencies),
            pending: Mutex::default(),
            sent: Notify::new(),
        };
        self.context.spawn("drive-link", task.run(calls));
        links.insert(traffic, Link(sender.clone()));
        Link(sender)
    }

    /// Gives later callers new links to a node that has restarted. An idle link may not know yet
    /// that its channel is dead.
    pub(super) fn renew(&self, node: NodeId) {
        lock(&self.open).remove(&node);
        lock(&self.slow).remove(&node);
        lock(&self.latencies).forget(node);
    }

    pub(super) fn lagging_node(&self) -> Option<NodeId> {
        let mut latencies = lock(&self.latencies);
        let node = latencies.lagging(self.context.now())?;
        if !self.context.cluster.is_up(node) {
            latencies.forget(node);
            return None;
        }
        Some(node)
    }

    pub(super) fn slow_nodes(&self) -> BTreeSet<NodeId> {
        let mut slow = lock(&self.slow);
        slow.retain(|_, until| *until > self.context.now());
        slow.keys().copied().collect()
    }
}

struct LinkTask {
    context: Arc<Context>,
    node: NodeId,
    traffic: Traffic,
    slow: SlowNodes,
    latencies: Arc<Mutex<Latencies>>,
    /// The requests without a response, by id.
    pending: Mutex<BTreeMap<u64, Sent>>,
    sent: Notify,
}

impl LinkTask {
    async fn run(self, mut calls: mpsc::Receiver<Call>) {
        let error = first(self.until_away(), self.exchange(&mut calls)).await;
        // Before any caller is woken, so that its retry gets a new link and avoids the node.
        calls.close();
        let failed = calls.len() + lock(&self.pending).len();
        if failed > 0 {
            self.mark_slow(AVOID_FOR);
            // A write may still arrive, even after a later link has abandoned its extent.
            self.context.cluster.epochs.rotate();
        }
        tracing::debug!(peer = %self.node, traffic = ?self.traffic, failed, %error, "a drive link has ended");
        // This also fails the calls of senders that had a place in the queue when it was closed.
        lock(&self.pending).clear();
        while calls.recv().await.is_some() {}
    }

    async fn until_away(&self) -> NetworkError {
        let mut liveness = self.context.cluster.watch_liveness();
        while self.context.cluster.is_up(self.node) {
            liveness.changed().await;
        }
        NetworkError::Unreachable("it is offline".to_owned())
    }

    async fn exchange(&self, calls: &mut mpsc::Receiver<Call>) -> NetworkError {
        let Channel { sender, receiver } = match self.open().await {
            Ok(channel) => channel,
            Err(error) => return error,
        };
        first(self.receive(receiver), first(self.send(sender, calls), self.until_timeout())).await
    }

    async fn open(&self) -> Result<Channel, NetworkError> {
        let cluster = &self.context.cluster;
        let peer = cluster.peer(self.node).ok_or(NetworkError::WrongNode)?;
        let timeout = async {
            self.context.sleep(TIMEOUT).await;
            Err(timed_out())
        };
        first(cluster.network.open(&peer, self.traffic.service()), timeout).await
    }

    async fn send(
        &self,
        mut sender: Box<dyn FrameSender>,
        calls: &mut mpsc::Receiver<Call>,
    ) -> NetworkError {
        let mut id = 0;
        let mut register = |Call { request, payload, reply }| {
            id += 1;
            lock(&self.pending).insert(id, Sent { at: self.context.now(), reply });
            Message { id, body: request, payload }
        };
        while let Some(batch) = protocol::next_batch(calls, &mut register).await {
            self.sent.notify_one();
            if let Err(error) = sender.send(protocol::encode(batch)).await {
                return error;
            }
        }
        // The link was renewed, but its last callers still get their responses.
        while self.oldest().is_some() {
            self.context.sleep(TICK).await;
        }
        NetworkError::Closed
    }

    async fn receive(
        &self,
        mut frames: BoxStream<'static, Result<Bytes, NetworkError>>,
    ) -> NetworkError {
        while let Some(frame) = frames.next().await {
            let replies: Vec<Reply> = match frame.and_then(|frame| protocol::decode(&frame)) {
                Ok(replies) => replies,
                Err(error) => return error,
            };
            let mut pending = lock(&self.pending);
            for reply in replies {
                let Some(caller) = pending.remove(&reply.id) else {
                    return NetworkError::Malformed;
                };
                if self.traffic == Traffic::Uploads {
                    let now = self.context.now();
                    lock(&self.latencies).record(self.node, now.saturating_sub(caller.at), now);
                }
                // The caller may have stopped waiting.
                let _ = caller.reply.send(reply);
            }
        }
        NetworkError::Closed
    }

    async fn until_timeout(&self) -> NetworkError {
        let mut waited = Duration::ZERO;
        while waited < TIMEOUT {
            let Some(oldest) = self.oldest() else {
                self.sent.notified().await;
                continue;
            };
            self.context.sleep(TICK).await;
            waited = if self.oldest() == Some(oldest) { waited + TICK } else { Duration::ZERO };
            // The flush of a large shard takes a while on a healthy drive, too.
            if waited >= SLOW_AFTER && self.traffic != Traffic::Uploads {
                self.mark_slow(2 * TICK);
            }
            if self.traffic == Traffic::Uploads && self.has_begun_to_lag() {
                tracing::info!(node = %self.node, "uploads avoid a node that responds slowly");
                return NetworkError::Unreachable("it lags behind the other nodes".to_owned());
            }
        }
        timed_out()
    }

    /// If so, the link ends, and its uploads go on as they would without a dead node.
    fn has_begun_to_lag(&self) -> bool {
        let Some(sent_at) = lock(&self.pending).values().next().map(|it| it.at) else {
            return false;
        };
        let now = self.context.now();
        let waited = now.saturating_sub(sent_at);
        let cluster = &self.context.cluster;
        // An upload that has lost another node cannot lose this one too.
        let are_all_up = cluster.topology().nodes.keys().all(|node| cluster.is_up(*node));
        let mut latencies = lock(&self.latencies);
        latencies.record(self.node, waited, now);
        are_all_up && latencies.judge(self.node, waited, now)
    }

    fn oldest(&self) -> Option<u64> {
        lock(&self.pending).keys().next().copied()
    }

    fn mark_slow(&self, duration: Duration) {
        let mut slow = lock(&self.slow);
        let until = slow.entry(self.node).or_default();
        *until = (*until).max(self.context.now() + duration);
    }
}

fn timed_out() -> NetworkError {
    NetworkError::Unreachable(format!("no response within {} s", TIMEOUT.as_secs()))
}

/// The result of the future that completes first, or of `left` if both are ready.
pub(crate) async fn first<T>(left: impl Future<Output = T>, right: impl Future<Output = T>) -> T {
    match select(pin!(left), pin!(right)).await {
        Either::Left((result, _)) | Either::Right((result, _)) => result,
    }
}

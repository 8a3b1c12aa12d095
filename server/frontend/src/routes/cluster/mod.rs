//! Where a request runs in a cluster.
//!
//! ```text
//! request ─► read barrier ─► needs the leader? ─no─► served here
//!                 ▲                 ├─ this node leads ─► served here, bound to the term
//!                 └──── not begun ──┴─ another leads ───► forwarded
//! ```
//!
//! | Requests | Run on | Decided by |
//! |---|---|---|
//! | probes, metrics, the console's files | this node, without a barrier | the port's handler |
//! | S3, also from the console | any node; bucket changes on the leader | `S3Gateway::needs_leader` |
//! | registries | downloads on any node, the rest on the leader | `Registries::needs_leader` |
//! | share links | the leader | `Backend::needs_leader` |
//! | management API | mostly the leader; changes of drives on their node | `coffer_mgmt_server::runs_on` |
//!
//! The node that serves a request also logs and counts it.

mod forward;
mod gate;
mod named;
mod receive;
mod revocation;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use coffer_access::{Access, Client};
use coffer_cluster::Node;
use coffer_storage_engine::ports::network::Network;
use coffer_storage_engine::replica::Barrier;
use futures::future::BoxFuture;
use hyper::body::{Body, Bytes};
use hyper::{Request, Response, StatusCode, header};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use self::gate::Gate;
pub(crate) use self::receive::ForwardTarget;
pub(crate) use self::wire::Port;
use self::wire::RequestHead;
use crate::http::body::ResponseBody;
use crate::observability::traces;

/// How long a request waits for a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The same for requests that also work without one.
const OPTIONAL_LEADER_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause before a request that no leader has begun is offered again.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// How long a handover makes new requests wait for running ones. Well below [`LEADER_TIMEOUT`].
const HANDOVER_PAUSE: Duration = Duration::from_secs(5);

/// Why a request gets the status 503.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unavailable {
    NoLeader,
    LeaderLost,
    NodeLost,
    AccessUnreadable,
    CallerUnknown,
}

impl Unavailable {
    pub(crate) fn message(self) -> &'static str {
        match self {
            Self::NoLeader => {
                "This node cannot reach a majority of its cluster, or is catching up. Try again, \
                 or use another node."
            }
            Self::LeaderLost => {
                "The leader of the cluster was lost during the request, which may have taken \
                 effect. Try again."
            }
            Self::NodeLost => "The node was lost during the request, which may have taken effect.",
            Self::AccessUnreadable => {
                "This node cannot read the current keys and policies. Use another node."
            }
            Self::CallerUnknown => {
                "This node does not accept the credentials, but it cannot reach a leader to learn \
                 of new ones. Check them, or use another node."
            }
        }
    }
}

/// Where a request arrived, and from whom.
#[derive(Clone, Copy)]
pub struct Origin {
    pub(crate) port: Port,
    pub(crate) client: Client,
}

/// Marks a request that has passed its barrier and is on the right node.
#[derive(Clone, Copy)]
struct Routed;

/// Routes the requests of one node while its store is open.
pub struct Router {
    node: Node,
    network: Arc<dyn Network>,
    access: Arc<Access>,
    /// Requests that run in this node's term, until their response begins.
    leading: Gate,
    /// Requests from other nodes, until their response has been sent.
    received: Gate,
}

impl Router {
    /// For a node that has joined its cluster.
    pub fn new(node: Node, network: Arc<dyn Network>, access: Arc<Access>) -> Self {
        Self { node, network, access, leading: Gate::default(), received: Gate::default() }
    }

    /// Calls `serve`, or forwards the request. `needs_leader` is called after the barrier, since it
    /// may depend on a repository that another node has just created.
    pub(crate) async fn route<B, F>(
        &self,
        mut request: Request<B>,
        origin: Origin,
        needs_leader: impl FnOnce(&Request<B>) -> BoxFuture<'static, bool>,
        serve: impl FnOnce(Request<B>) -> F,
    ) -> Result<Response<ResponseBody>, Unavailable>
    where
        B: Body<Data = Bytes> + Unpin,
        F: Future<Output = Response<ResponseBody>>,
    {
        if request.extensions_mut().insert(Routed).is_some() {
            return Ok(serve(request).await);
        }
        let deadline = Instant::now() + LEADER_TIMEOUT;
        let mut barrier = self.synchronize().await?;
        let needs_leader = needs_leader(&request);
        if !needs_leader.await {
            return Ok(serve(request).await);
        }
        loop {
            if let Some(term) = self.node.engine().leader_term_of(barrier) {
                if let Some(_running) = self.leading.enter() {
                    return Ok(term.scope(serve(request)).await);
                }
            } else {
                traces::propagate(request.headers_mut());
                let offer = self.offer(barrier.leader, RequestHead::of(&request, origin));
                if let Ok(Some(channel)) = timeout_at(deadline, offer).await {
                    return self.forward(barrier.leader, channel, request.into_body()).await;
                }
            }
            sleep(RETRY_INTERVAL).await;
            if Instant::now() >= deadline {
                return Err(Unavailable::NoLeader);
            }
            let next = timeout_at(deadline, self.synchronize()).await;
            barrier = next.unwrap_or(Err(Unavailable::NoLeader))?;
        }
    }

    /// Afterwards this node shows every change that was acknowledged before the call.
    async fn synchronize(&self) -> Result<Barrier, Unavailable> {
        let barrier = self.node.engine().barrier().await.map_err(|_| Unavailable::NoLeader)?;
        self.refresh_access().map(|()| barrier)
    }

    /// For the requests with which an operator examines an outage. Without a leader they are
    /// authenticated with the keys that this node last knew.
    pub(crate) async fn serve_even_without_leader<B, F>(
        &self,
        request: Request<B>,
        serve: impl FnOnce(Request<B>) -> F,
    ) -> Result<Response<ResponseBody>, Unavailable>
    where
        F: Future<Output = Response<ResponseBody>>,
    {
        let has_leader = self.node.leader().is_some();
        let barrier = timeout(OPTIONAL_LEADER_TIMEOUT, self.node.engine().barrier());
        let is_current = has_leader && matches!(barrier.await, Ok(Ok(_)));
        self.refresh_access()?;
        let has_credentials = request.headers().contains_key(header::AUTHORIZATION)
            || request.headers().contains_key(header::COOKIE);
        let response = serve(request).await;
        // A 401 would make the console give up a session that the other nodes accept.
        if response.status() == StatusCode::UNAUTHORIZED && has_credentials && !is_current {
            return Err(Unavailable::CallerUnknown);
        }
        Ok(response)
    }

    /// Whether this node has had no leader for longer than an election takes.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.node.readiness() == Err(coffer_cluster::NotReady::NoLeader)
    }

    fn refresh_access(&self) -> Result<(), Unavailable> {
        self.access.refresh().map_err(|error| {
            tracing::debug!(%error, "keys and policies cannot be reloaded");
            Unavailable::AccessUnreadable
        })
    }

    /// Gives up leadership at a moment when no request depends on the term, and waits for the
    /// responses to forwarded requests. Requests that still run at `deadline` fail.
    pub async fn hand_over(&self, deadline: Instant) {
        // The gate stays open meanwhile, so that one long upload does not stall all other requests.
        let _ = timeout_at(deadline, self.leading.current_finished()).await;
        self.leading.set_open(false);
        let pause_end = deadline.min(Instant::now() + HANDOVER_PAUSE);
        let _ = timeout_at(pause_end, self.leading.current_finished()).await;
        self.node.hand_over().await;
        // If no other node took over, this one serves for as long as it runs.
        self.leading.set_open(true);
        let _ = timeout_at(deadline, self.received.current_finished()).await;
    }
}

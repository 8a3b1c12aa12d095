//! The connections that this node opens: one for each peer and class of traffic, made on first use.
//!
//! DNS may be down, or cache the address that a node had before its restart. So a peer with a name is
//! also looked for where it is connected already, and, if its name fails, where it was last seen.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::ports::network::{Channel, NetworkError, Peer, Service, encode};
use coffer_types::NodeId;
use futures::future::{BoxFuture, Shared, select_ok};
use futures::{FutureExt, StreamExt, TryStreamExt};
use quinn::{ClientConfig, Connection, Endpoint};
use tokio::time::{Instant, timeout};

use super::frames::{self, Header, connection_error};
use super::greeting::{Greeter, Process, ProcessId};

const RESOLVE_TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// How often that timeout starts again for a peer that is merely busy.
const CONNECT_EXTENSIONS: u32 = 3;
/// The least time between the starts of two failing attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// A connection that leads to the wrong node is closed at this age, to resolve the name again.
const WRONG_NODE_AGE: Duration = Duration::from_secs(2);
/// How many addresses of one name are tried, all at once.
const ADDRESSES_MAX: usize = 4;

/// Each class has its own congestion window and queue, so that votes never wait behind shards.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    Control,
    Requests,
    Forwarding,
    Bulk,
}

impl Class {
    fn of(service: Service) -> Self {
        match service {
            Service::Consensus | Service::Membership => Self::Control,
            Service::Drives | Service::Reports => Self::Requests,
            Service::Forwarding => Self::Forwarding,
            Service::Shards | Service::Snapshot | Service::Maintenance => Self::Bulk,
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    address: String,
    /// A wiped node and its old id share an address, but must not share a connection's fate.
    node: Option<NodeId>,
    class: Class,
}

#[derive(Clone)]
struct Link {
    connection: Connection,
    process: Arc<Process>,
}

/// A connection attempt, whose result all callers share.
#[derive(Clone)]
struct Attempt {
    started: Instant,
    result: Shared<BoxFuture<'static, Result<Link, NetworkError>>>,
}

impl Attempt {
    fn is_current(&self) -> bool {
        match self.result.peek() {
            None => true,
            Some(Ok(link)) => link.connection.close_reason().is_none(),
            Some(Err(_)) => self.started.elapsed() < RETRY_INTERVAL,
        }
    }
}

pub(super) struct Outbound {
    endpoint: Endpoint,
    forwarding: ClientConfig,
    greeter: Greeter,
    attempts: Mutex<BTreeMap<Route, Attempt>>,
    /// For each address, the process that last connected to this node.
    callers: Mutex<BTreeMap<String, ProcessId>>,
    /// For each name, the remote end of the newest connection in either direction.
    last_seen: Mutex<BTreeMap<String, SocketAddr>>,
}

impl Outbound {
    pub(super) fn new(endpoint: Endpoint, forwarding: ClientConfig, greeter: Greeter) -> Arc<Self> {
        Arc::new(Self {
            endpoint,
            forwarding,
            greeter,
            attempts: Mutex::default(),
            callers: Mutex::default(),
            last_seen: Mutex::default(),
        })
    }

    pub(super) async fn open(
        self: Arc<Self>,
        peer: Peer,
        service: Service,
    ) -> Result<Channel, NetworkError> {
        let node = peer.member.map(|member| member.node);
        let route = Route { address: peer.address, node, class: Class::of(service) };
        let Attempt { started, result } = self.attempt(route);
        let connection = result.await?.connection;
        let (mut send, receive) =
            connection.open_bi().await.map_err(|error| connection_error(&error))?;
        frames::write(&mut send, vec![encode(&Header { service, to: peer.member })]).await?;
        let Channel { sender, receiver } = frames::channel(send, receive);
        let receiver = receiver.inspect_err(move |error| {
            if *error == NetworkError::WrongNode && started.elapsed() >= WRONG_NODE_AGE {
                connection.close(frames::CLOSED, b"wrong node");
            }
        });
        Ok(Channel { sender, receiver: receiver.boxed() })
    }

    fn attempt(self: &Arc<Self>, route: Route) -> Attempt {
        let mut attempts = self.attempts();
        if let Some(attempt) = attempts.get(&route).filter(|attempt| attempt.is_current()) {
            return attempt.clone();
        }
        attempts.retain(|_, attempt| attempt.is_current());
        let result = Arc::clone(self).connect(route.clone()).boxed().shared();
        // It goes on when its callers give up, or those with short timeouts would never connect.
        tokio::spawn(result.clone());
        let attempt = Attempt { started: Instant::now(), result };
        attempts.insert(route, attempt.clone());
        attempt
    }

    async fn connect(self: Arc<Self>, route: Route) -> Result<Link, NetworkError> {
        let address = &route.address;
        let link = if address.parse::<SocketAddr>().is_ok() {
            self.connect_resolved(address, route.class).await?
        } else if let Some(link) = self.connect_beside_control(&route).boxed().await {
            link
        } else {
            self.connect_by_name(address, route.class).boxed().await?
        };
        tracing::debug!(address, at = %link.connection.remote_address(), "connected to a node");
        self.close_outdated(address, link.process.id);
        Ok(link)
    }

    /// Connects to where the pings go, so that a node that counts as up can also be used.
    async fn connect_beside_control(&self, route: &Route) -> Option<Link> {
        let control = Route { class: Class::Control, ..route.clone() };
        let attempt = self.attempts().get(&control).cloned().filter(Attempt::is_current)?;
        let at = attempt.result.peek()?.as_ref().ok()?.connection.remote_address();
        self.connect_if_named(at, &route.address, route.class).await
    }

    /// DNS comes first, so that a copy of a machine cannot displace the one that has the name.
    async fn connect_by_name(&self, name: &str, class: Class) -> Result<Link, NetworkError> {
        let resolved = self.connect_resolved(name, class).await;
        if let Ok(link) = &resolved
            && link.process.address == name
        {
            self.last_seen().insert(name.to_owned(), link.connection.remote_address());
            return resolved;
        }
        let Some(at) = self.last_seen().get(name).copied() else { return resolved };
        let Some(link) = self.connect_if_named(at, name, class).await else { return resolved };
        // Another node has inherited the address that DNS returns.
        if let Ok(other) = resolved {
            other.connection.close(frames::CLOSED, b"wrong node");
        }
        Ok(link)
    }

    async fn connect_if_named(&self, at: SocketAddr, name: &str, class: Class) -> Option<Link> {
        let link = self.connect_to(at, class).await.ok()?;
        if link.process.address != name {
            link.connection.close(frames::CLOSED, b"wrong node");
            return None;
        }
        Some(link)
    }

    async fn connect_resolved(&self, address: &str, class: Class) -> Result<Link, NetworkError> {
        let candidates = self.resolve(address).await?;
        let first = select_ok(candidates.into_iter().map(|to| self.connect_to(to, class).boxed()));
        let (link, _) = first.await?;
        Ok(link)
    }

    /// The addresses of a name that this node's socket can send to; at least one.
    async fn resolve(&self, address: &str) -> Result<Vec<SocketAddr>, NetworkError> {
        let found = timeout(RESOLVE_TIMEOUT, tokio::net::lookup_host(address)).await;
        let found = found.map_err(|_| no_route("the lookup of its name timed out"))?;
        let local = self.endpoint.local_addr().map_err(no_route)?;
        let is_dual_stack = local.is_ipv6() && local.ip().is_unspecified();
        let is_usable = |to: &SocketAddr| is_dual_stack || to.is_ipv4() == local.is_ipv4();
        let usable: Vec<_> =
            found.map_err(no_route)?.filter(is_usable).take(ADDRESSES_MAX).collect();
        if usable.is_empty() {
            return Err(no_route("it has no address of the IP version of cluster.listen"));
        }
        if local.ip().is_loopback() && !usable.iter().any(|to| to.ip().is_loopback()) {
            return Err(no_route("cluster.listen is a loopback address; set one that peers reach"));
        }
        Ok(usable)
    }

    /// Waits longer while the peer sends on other connections. The burst of uploads that needs a new
    /// connection also delays its handshake, and would lose all its shards for that peer.
    async fn connect_to(&self, to: SocketAddr, class: Class) -> Result<Link, NetworkError> {
        let mut handshake = pin!(self.handshake(to, class));
        for _ in 0..=CONNECT_EXTENSIONS {
            let received = self.datagrams_from(to);
            if let Ok(result) = timeout(CONNECT_TIMEOUT, &mut handshake).await {
                return result;
            }
            if self.datagrams_from(to) <= received {
                break;
            }
        }
        Err(no_route("no response"))
    }

    /// How many datagrams the open connections to an address have received.
    fn datagrams_from(&self, address: SocketAddr) -> u64 {
        let canonical = |at: SocketAddr| SocketAddr::new(at.ip().to_canonical(), at.port());
        self.attempts()
            .values()
            .filter(|attempt| attempt.is_current())
            .filter_map(|attempt| attempt.result.peek()?.as_ref().ok())
            .filter(|link| canonical(link.connection.remote_address()) == canonical(address))
            .map(|link| link.connection.stats().udp_rx.datagrams)
            .sum()
    }

    async fn handshake(&self, to: SocketAddr, class: Class) -> Result<Link, NetworkError> {
        let connecting = if class == Class::Forwarding {
            self.endpoint.connect_with(self.forwarding.clone(), to, "coffer")
        } else {
            self.endpoint.connect(to, "coffer")
        };
        let connecting = connecting.map_err(no_route)?;
        let connection = connecting.await.map_err(|error| connection_error(&error))?;
        let process = Arc::new(self.greeter.clone().greet(connection.clone()).await?);
        Ok(Link { connection, process })
    }

    /// A peer has connected. If it has restarted with another IP address or key, it cannot reset
    /// its old connections, and they would be used until they time out.
    pub(super) fn note_caller(&self, Process { id, address }: Process, from: SocketAddr) {
        self.last_seen().insert(address.clone(), from);
        let mut callers = self.callers.lock().unwrap_or_else(PoisonError::into_inner);
        // Only once, in case a misconfigured node keeps connecting under another's address.
        if callers.insert(address.clone(), id) != Some(id) {
            self.close_outdated(&address, id);
        }
    }

    /// Closes the connections to an earlier process at an address. An idle one would otherwise
    /// fail its next call, although the node is up again.
    fn close_outdated(&self, address: &str, process: ProcessId) {
        for (route, attempt) in self.attempts().iter() {
            if let Some(Ok(link)) = attempt.result.peek()
                && route.address == address
                && link.process.id != process
            {
                link.connection.close(frames::CLOSED, b"restarted");
            }
        }
    }

    fn last_seen(&self) -> MutexGuard<'_, BTreeMap<String, SocketAddr>> {
        self.last_seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn attempts(&self) -> MutexGuard<'_, BTreeMap<Route, Attempt>> {
        self.attempts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn no_route(reason: impl std::fmt::Display) -> NetworkError {
    NetworkError::Unreachable(reason.to_string())
}

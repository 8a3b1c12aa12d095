//! The network as one process sees it: connecting, and opening and accepting channels.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use coffer_storage_engine::ports::Runtime;
use coffer_storage_engine::ports::network::{
    Channel, MemberId, Network, NetworkError, Peer, Service,
};
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt};
use tokio::sync::mpsc;

use super::channel::{ChannelPair, Connection};
use super::{Established, Link, Shared, SimNetwork};
use crate::world::Process;

/// How long each attempt of a handshake waits for a response.
const HANDSHAKE_MILLIS: [u64; 3] = [300, 600, 1_100];
/// Channels of one service that wait to be accepted.
const BACKLOG: usize = 1_024;

/// The socket of a process.
#[derive(Clone, Debug)]
pub(crate) struct Endpoint {
    /// Weak, because the network holds its endpoints.
    network: Weak<Shared>,
    process: Process,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    member: Option<MemberId>,
    listeners: BTreeMap<Service, mpsc::Sender<Channel>>,
}

impl Endpoint {
    pub(super) fn new(network: &SimNetwork, process: Process) -> Self {
        Self { network: Arc::downgrade(&network.0), process, state: Arc::default() }
    }

    pub(super) fn process(&self) -> &Process {
        &self.process
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The existing connection, or a new one if the peer responds now.
    fn try_connect(&self, network: &SimNetwork, peer: &Self) -> Option<Arc<Connection>> {
        let link = Link { from: self.process.host(), to: peer.process.host() };
        let mut state = network.state();
        let existing = state.connections.get(&link).map(|established| &established.connection);
        if let Some(connection) = existing.filter(|connection| connection.has_client()) {
            return Some(Arc::clone(connection));
        }
        if !state.is_reachable(link) {
            return None;
        }
        let connection = Arc::new(Connection::new(self.process.clone(), peer.process.clone()));
        let new = Established { connection: Arc::clone(&connection), last_heard: network.now() };
        if let Some(old) = state.connections.insert(link, new) {
            old.connection.fail();
        }
        Some(connection)
    }

    fn try_open(&self, to: &Peer, service: Service) -> Option<Channel> {
        let network = SimNetwork(self.network.upgrade().filter(|_| self.process.is_alive())?);
        let peer = network.state().endpoints.get(&to.address)?.clone();
        let connection = self.try_connect(&network, &peer)?;
        let link = Link { from: self.process.host(), to: peer.process.host() };
        let ChannelPair { client, server, rejection } =
            ChannelPair::new(&network, &connection, service);
        let member = to.member;
        let runtime = Arc::clone(&network.0.ports.runtime);
        let deliver = async move {
            let crossing = network.cross(link, service, network.arrival(link));
            if connection.unless_failed(crossing).await.is_ok()
                && connection.has_both_ends()
                && let Err(error) = peer.accept(server, member, service)
            {
                rejection.get_or_init(|| error);
            }
        };
        runtime.spawn("open-channel", Box::pin(deliver));
        Some(client)
    }

    fn accept(
        &self,
        channel: Channel,
        member: Option<MemberId>,
        service: Service,
    ) -> Result<(), NetworkError> {
        let state = self.state();
        let listener = state.listeners.get(&service);
        if member.is_some() && member != state.member {
            let is_starting = state.member.is_none();
            return Err(if is_starting {
                NetworkError::NotListening
            } else {
                NetworkError::WrongNode
            });
        }
        listener.and_then(|queue| queue.try_send(channel).ok()).ok_or(NetworkError::NotListening)
    }
}

impl Network for Endpoint {
    fn identify(&self, member: MemberId) {
        self.state().member = Some(member);
    }

    fn open(
        &self,
        to: &Peer,
        service: Service,
    ) -> BoxFuture<'static, Result<Channel, NetworkError>> {
        let endpoint = self.clone();
        let to = to.clone();
        Box::pin(async move {
            for millis in HANDSHAKE_MILLIS {
                if let Some(channel) = endpoint.try_open(&to, service) {
                    return Ok(channel);
                }
                endpoint.process.sleep(Duration::from_millis(millis)).await;
            }
            Err(NetworkError::Unreachable("the handshake timed out".to_owned()))
        })
    }

    fn listen(&self, service: Service) -> BoxStream<'static, Channel> {
        let (queue, mut incoming) = mpsc::channel(BACKLOG);
        self.state().listeners.insert(service, queue);
        stream::poll_fn(move |cx| incoming.poll_recv(cx)).boxed()
    }
}

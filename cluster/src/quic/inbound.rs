//! The connections that peers open, and the delivery of their channels to this node's services.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::ports::network::{Channel, MemberId, NetworkError, Service, decode};
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use quinn::{Connection, Endpoint, Incoming, RecvStream, SendStream, ServerConfig, VarInt};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, timeout};

use super::endpoint::is_for_forwarding;
use super::frames::{self, Header, connection_error};
use super::greeting::Greeter;
use super::outbound::Outbound;

/// Connections that are not authenticated yet.
const HANDSHAKES_MAX: usize = 256;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Channels that a service has not taken yet; further ones wait.
const BACKLOG: usize = 256;
/// In this time, each of at most [`WARNINGS_MAX`] addresses with a wrong key is logged once.
const WARNING_INTERVAL: Duration = Duration::from_mins(1);
const WARNINGS_MAX: usize = 32;

#[derive(Default)]
pub(super) struct Inbound(Mutex<State>);

#[derive(Default)]
struct State {
    identity: Option<MemberId>,
    services: BTreeMap<Service, mpsc::Sender<Channel>>,
    warned: BTreeMap<SocketAddr, Instant>,
}

impl Inbound {
    pub(super) fn identify(&self, member: MemberId) {
        self.state().identity = Some(member);
    }

    pub(super) fn listen(&self, service: Service) -> BoxStream<'static, Channel> {
        let (sender, mut receiver) = mpsc::channel(BACKLOG);
        self.state().services.insert(service, sender);
        stream::poll_fn(move |cx| receiver.poll_recv(cx)).boxed()
    }

    /// Accepts connections until the endpoint is closed.
    pub(super) async fn accept(
        self: Arc<Self>,
        endpoint: Endpoint,
        forwarding: Arc<ServerConfig>,
        greeter: Greeter,
        outbound: Arc<Outbound>,
    ) {
        let handshakes = Arc::new(Semaphore::new(HANDSHAKES_MAX));
        while let Some(incoming) = endpoint.accept().await {
            // One more round trip, so that a forged source address gets no slot and no log line.
            if !incoming.remote_address_validated() {
                let _ = incoming.retry();
                continue;
            }
            let Ok(permit) = Arc::clone(&handshakes).try_acquire_owned() else {
                incoming.refuse();
                continue;
            };
            let (this, address) = (Arc::clone(&self), incoming.remote_address());
            let handshake = handshake(
                incoming,
                Arc::clone(&forwarding),
                greeter.clone(),
                Arc::clone(&outbound),
            );
            tokio::spawn(async move {
                let result = timeout(HANDSHAKE_TIMEOUT, handshake).await;
                drop(permit);
                match result.unwrap_or(Err(NetworkError::Closed)) {
                    Ok(connection) => this.serve(connection).await,
                    Err(NetworkError::WrongKey) => this.warn_of_wrong_key(address),
                    Err(error) => tracing::debug!(%address, %error, "a cluster handshake failed"),
                }
            });
        }
    }

    async fn serve(self: Arc<Self>, connection: Connection) {
        while let Ok((send, receive)) = connection.accept_bi().await {
            // In a task, so that a lost header or a busy service delays no other channel.
            tokio::spawn(Arc::clone(&self).deliver(send, receive));
        }
    }

    async fn deliver(self: Arc<Self>, mut send: SendStream, mut receive: RecvStream) {
        let Ok(Some(header)) = frames::read(&mut receive).await else { return };
        let code = match self.service_for(&header) {
            Ok(service) => match service.reserve().await {
                Ok(slot) => return slot.send(frames::channel(send, receive)),
                Err(_) => frames::NOT_LISTENING,
            },
            Err(code) => code,
        };
        // These fail only if the peer has closed the stream already.
        let _ = send.reset(code);
        let _ = receive.stop(code);
    }

    /// The queue of the service that a header names, or the code of the rejection.
    fn service_for(&self, header: &[u8]) -> Result<mpsc::Sender<Channel>, VarInt> {
        // A newer version may name a service that this one lacks.
        let Header { service, to } = decode(header).map_err(|_| frames::NOT_LISTENING)?;
        let state = self.state();
        match (to, state.identity) {
            (Some(_), None) => Err(frames::NOT_LISTENING),
            (Some(to), Some(identity)) if to != identity => Err(frames::WRONG_NODE),
            _ => state.services.get(&service).cloned().ok_or(frames::NOT_LISTENING),
        }
    }

    fn warn_of_wrong_key(&self, address: SocketAddr) {
        let address = SocketAddr::new(address.ip().to_canonical(), address.port());
        let warned = &mut self.state().warned;
        warned.retain(|_, at| at.elapsed() < WARNING_INTERVAL);
        if warned.len() < WARNINGS_MAX && !warned.contains_key(&address) {
            warned.insert(address, Instant::now());
            tracing::warn!(
                %address,
                "rejected a node with a different cluster key: if it belongs to this cluster, give \
                 both nodes the same cluster.key_file"
            );
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn handshake(
    incoming: Incoming,
    forwarding: Arc<ServerConfig>,
    greeter: Greeter,
    outbound: Arc<Outbound>,
) -> Result<Connection, NetworkError> {
    let connecting = if is_for_forwarding(&incoming) {
        incoming.accept_with(forwarding)
    } else {
        incoming.accept()
    };
    let connecting = connecting.map_err(|error| connection_error(&error))?;
    let connection = connecting.await.map_err(|error| connection_error(&error))?;
    outbound.note_caller(greeter.greet(connection.clone()).await?, connection.remote_address());
    Ok(connection)
}

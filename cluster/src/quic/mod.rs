//! The [`Network`] of real nodes: QUIC on one UDP port, with mutual TLS that is derived from the
//! cluster key. This is the crate's only I/O shell; the simulator replaces it.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // real sockets, timers and tasks

mod endpoint;
mod frames;
mod greeting;
mod inbound;
mod keys;
mod outbound;
#[cfg(test)]
mod tests;
mod tls;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use coffer_storage_engine::ports::network::{
    Channel, MemberId, Network, NetworkError, Peer, Service,
};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use tokio::sync::watch;

use self::endpoint::Bound;
use self::greeting::{Greeter, Process};
use self::inbound::Inbound;
pub use self::keys::{ClusterKeys, KeyFileError};
use self::outbound::Outbound;

/// How long a stop waits to notify the peers.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(250);

/// This node's UDP port and its connections.
pub struct QuicNetwork {
    endpoint: quinn::Endpoint,
    keys: watch::Sender<ClusterKeys>,
    inbound: Arc<Inbound>,
    outbound: Arc<Outbound>,
}

impl QuicNetwork {
    /// Binds the port of the node that peers know as `advertise`. Call it inside a tokio runtime.
    pub fn bind(listen: SocketAddr, advertise: &str, keys: ClusterKeys) -> io::Result<Arc<Self>> {
        let keys = watch::Sender::new(keys);
        let Bound { endpoint, forwarding_client, forwarding_server } =
            endpoint::bind(listen, advertise, keys.subscribe())?;
        let process = Process { id: endpoint::random(), address: advertise.to_owned() };
        let greeter = Greeter { process, keys: keys.subscribe() };
        let inbound = Arc::<Inbound>::default();
        let outbound = Outbound::new(endpoint.clone(), forwarding_client, greeter.clone());
        tokio::spawn(Arc::clone(&inbound).accept(
            endpoint.clone(),
            forwarding_server,
            greeter,
            Arc::clone(&outbound),
        ));
        Ok(Arc::new(Self { endpoint, keys, inbound, outbound }))
    }

    /// Replaces the keys, and returns whether they differ. Connections stay open if their peers
    /// hold one of the new keys.
    pub fn set_keys(&self, keys: ClusterKeys) -> bool {
        self.keys.send_if_modified(|current| std::mem::replace(current, keys) != *current)
    }

    /// Closes all connections, so that peers need not wait for a timeout.
    pub async fn close(&self) {
        self.endpoint.close(frames::CLOSED, b"stopped");
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, self.endpoint.wait_idle()).await;
    }
}

impl Network for QuicNetwork {
    fn identify(&self, member: MemberId) {
        self.inbound.identify(member);
    }

    fn open(
        &self,
        to: &Peer,
        service: Service,
    ) -> BoxFuture<'static, Result<Channel, NetworkError>> {
        Box::pin(Arc::clone(&self.outbound).open(to.clone(), service))
    }

    fn listen(&self, service: Service) -> BoxStream<'static, Channel> {
        self.inbound.listen(service)
    }
}

impl Drop for QuicNetwork {
    fn drop(&mut self) {
        self.endpoint.close(frames::CLOSED, b"stopped");
    }
}

impl fmt::Debug for QuicNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("QuicNetwork").field(&self.endpoint.local_addr()).finish()
    }
}

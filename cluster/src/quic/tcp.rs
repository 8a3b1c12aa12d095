//! TLS connections on TCP, each of which carries the large frames of one channel in one direction.
//!
//! The sender connects, because only it needs to know that the path works. After the handshake:
//!
//! ```text
//! sender ─► ticket id (16), connection number (u32, little-endian), proof (32), padding (32 KiB)
//!        ◄─ proof (32)
//!        ─► the bytes of the frames that the channel's QUIC stream announces
//! ```
//!
//! TLS checks the cluster key as it does for QUIC. The proofs also show that both ends are those of
//! the channel's QUIC connection, whose keys are checked for as long as it lasts.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use quinn::{Connection, Side, StreamId};
use rustls::ConnectionCommon;
use rustls::pki_types::ServerName;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::endpoint::KEEP_ALIVE;
use super::inbound::HANDSHAKE_TIMEOUT;
use super::keys::ClusterKeys;
use super::shards::SentBytes;
use super::tls::Authenticator;

/// Connections that are not authenticated yet. Further ones are closed, and their senders use QUIC.
pub(super) const HANDSHAKES_MAX: usize = 64;
/// The pause after `accept` has failed, usually for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Fills several packets, so that a path that drops full-sized ones fails before it carries a frame.
const PADDING_LEN: usize = 32 << 10;
/// rustls by itself reads 4 KiB per system call.
const READ_BUFFER: usize = 128 << 10;
/// How much is encrypted for one system call: little enough to stay in the CPU's cache.
const WRITE_BUFFER: usize = 320 << 10;
/// An idle connection fails after this many keep-alive packets without a response, a second apart.
const KEEP_ALIVE_RETRIES: u32 = 3;

pub(super) type SendingEnd = client::TlsStream<TcpStream>;
pub(super) type ReceivingEnd = server::TlsStream<BufReader<TcpStream>>;

/// A connection, and its sender's count of attempts for the channel.
pub(super) struct Numbered<T> {
    pub(super) number: u32,
    pub(super) stream: T,
}

type TicketId = [u8; 16];

/// Names one direction of a channel. Both ends derive it from the QUIC session, so it needs no
/// message that an older node would have to understand.
#[derive(Clone, Copy)]
pub(super) struct Ticket {
    pub(super) id: TicketId,
    pub(super) secret: [u8; 32],
}

impl Ticket {
    pub(super) fn derive(connection: &Connection, stream: StreamId, sender: Side) -> Self {
        let context = [&u64::from(stream).to_le_bytes()[..], &[sender.is_client().into()]].concat();
        let export = |output: &mut [u8], label: &[u8]| {
            let exported = connection.export_keying_material(output, label, &context);
            exported.expect("the handshake is complete, and the output is short");
        };
        let mut ticket = Self { id: [0; 16], secret: [0; 32] };
        export(&mut ticket.id, b"EXPORTER-coffer-tcp-id");
        export(&mut ticket.secret, b"EXPORTER-coffer-tcp-secret");
        ticket
    }

    /// Unique to one side of one TLS session. `blake3::Hash` compares in constant time.
    fn proof<T>(&self, session: &ConnectionCommon<T>, side: Side) -> io::Result<blake3::Hash> {
        let context = [side.is_client().into()];
        let challenge = session
            .export_keying_material([0; 32], b"EXPORTER-coffer-tcp-proof", Some(&context))
            .map_err(io::Error::other)?;
        Ok(blake3::keyed_hash(&self.secret, &challenge))
    }
}

/// Where the listener leaves the newest connection for a channel's receiver.
pub(super) struct Inbox {
    tcp: Arc<Tcp>,
    ticket: Ticket,
    newest: tokio::sync::Mutex<Option<Numbered<ReceivingEnd>>>,
}

impl Inbox {
    pub(super) async fn take(&self) -> Option<Numbered<ReceivingEnd>> {
        self.newest.lock().await.take()
    }
}

impl Drop for Inbox {
    fn drop(&mut self) {
        self.tcp.inboxes().remove(&self.ticket.id);
    }
}

/// This node's side of all TCP connections.
pub(super) struct Tcp {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
    inboxes: Mutex<BTreeMap<TicketId, Weak<Inbox>>>,
    pub(super) sent: SentBytes,
}

impl Tcp {
    pub(super) fn new(keys: watch::Receiver<ClusterKeys>) -> io::Result<Arc<Self>> {
        let (connector, acceptor) = Authenticator::for_tcp(keys)?;
        let (inboxes, sent) = Default::default();
        Ok(Arc::new(Self { connector, acceptor, inboxes, sent }))
    }

    /// Accepts connections until the task is aborted. `None` if the port cannot be bound.
    pub(super) fn listen(self: &Arc<Self>, address: SocketAddr) -> Option<AbortHandle> {
        match bind(address) {
            Ok(listener) => Some(tokio::spawn(Arc::clone(self).accept(listener)).abort_handle()),
            Err(error) => {
                tracing::warn!(
                    %address,
                    %error,
                    "cannot listen on TCP, so this node receives shards over QUIC"
                );
                None
            }
        }
    }

    /// Admits connections with this ticket until the inbox is dropped.
    pub(super) fn register(self: &Arc<Self>, ticket: Ticket) -> Arc<Inbox> {
        let newest = tokio::sync::Mutex::default();
        let inbox = Arc::new(Inbox { tcp: Arc::clone(self), ticket, newest });
        self.inboxes().insert(ticket.id, Arc::downgrade(&inbox));
        inbox
    }

    /// Returns once the channel's receiver has the other end.
    pub(super) async fn connect(
        &self,
        mut to: SocketAddr,
        ticket: Ticket,
        number: u32,
    ) -> io::Result<SendingEnd> {
        // A QUIC socket for both families reports IPv4 peers with mapped addresses.
        to.set_ip(to.ip().to_canonical());
        let socket = TcpStream::connect(to).await?;
        socket.set_nodelay(true)?;
        let keep_alive = TcpKeepalive::new()
            .with_time(KEEP_ALIVE)
            .with_interval(Duration::from_secs(1))
            .with_retries(KEEP_ALIVE_RETRIES);
        SockRef::from(&socket).set_tcp_keepalive(&keep_alive)?;
        let mut stream = self.connector.connect(ServerName::from(to.ip()), socket).await?;
        let session = stream.get_mut().1;
        session.set_buffer_limit(Some(WRITE_BUFFER));
        let own = ticket.proof(session, Side::Client)?;
        let expected = ticket.proof(session, Side::Server)?;
        let mut request = [&ticket.id[..], &number.to_le_bytes(), own.as_bytes()].concat();
        request.resize(request.len() + PADDING_LEN, 0);
        stream.write_all(&request).await?;
        stream.flush().await?;
        let mut proof = [0; 32];
        stream.read_exact(&mut proof).await?;
        if expected != proof {
            return Err(io::Error::other("the node is not the receiver of the channel"));
        }
        Ok(stream)
    }

    async fn accept(self: Arc<Self>, listener: TcpListener) {
        let handshakes = Arc::new(Semaphore::new(HANDSHAKES_MAX));
        loop {
            let Ok((socket, address)) = listener.accept().await else {
                sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let Ok(permit) = Arc::clone(&handshakes).try_acquire_owned() else { continue };
            let this = Arc::clone(&self);
            tokio::spawn(async move {
                let result = timeout(HANDSHAKE_TIMEOUT, this.admit(socket)).await;
                drop(permit);
                // Not a warning: a node with a wrong key is reported when it connects over QUIC.
                if let Err(error) = result.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                    tracing::debug!(%address, %error, "a cluster handshake on TCP failed");
                }
            });
        }
    }

    async fn admit(&self, socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let socket = BufReader::with_capacity(READ_BUFFER, socket);
        let mut stream = self.acceptor.accept(socket).await?;
        let (mut id, mut proof) = (TicketId::default(), [0; 32]);
        stream.read_exact(&mut id).await?;
        let number = stream.read_u32_le().await?;
        stream.read_exact(&mut proof).await?;
        stream.read_exact(&mut vec![0; PADDING_LEN]).await?;

        let inbox = self.inboxes().get(&id).and_then(Weak::upgrade);
        let inbox = inbox.ok_or_else(|| io::Error::other("the channel is unknown"))?;
        let session = stream.get_ref().1;
        if inbox.ticket.proof(session, Side::Client)? != proof {
            return Err(io::Error::other("the node is not the sender of the channel"));
        }
        let own = inbox.ticket.proof(session, Side::Server)?;
        // Locked before the response, after which the sender may announce a frame at any moment.
        let mut newest = inbox.newest.lock().await;
        if newest.as_ref().is_some_and(|newest| newest.number > number) {
            return Err(io::Error::other("the sender has connected again"));
        }
        stream.write_all(own.as_bytes()).await?;
        stream.flush().await?;
        *newest = Some(Numbered { number, stream });
        Ok(())
    }

    fn inboxes(&self) -> MutexGuard<'_, BTreeMap<TicketId, Weak<Inbox>>> {
        self.inboxes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv6() { TcpSocket::new_v6() } else { TcpSocket::new_v4() }?;
    if address.is_ipv6() {
        // A system that rejects this option still works, but only with IPv6.
        let _ = SockRef::from(&socket).set_only_v6(false);
    }
    // The connections of the previous process may still be closing.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(128)
}

//! The UDP socket, and the parameters of QUIC.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
use quinn::{
    ClientConfig, ConnectionId, ConnectionIdGenerator, Endpoint, EndpointConfig, Incoming,
    MtuDiscoveryConfig, ServerConfig, TokioRuntime, TransportConfig, VarInt,
};
use socket2::{Domain, Socket, Type};
use tokio::sync::watch;

use super::keys::ClusterKeys;
use super::tls::Authenticator;

/// All channels to a peer fail after this much silence.
const IDLE_TIMEOUT_MILLIS: u32 = 10_000;
const KEEP_ALIVE: Duration = Duration::from_secs(2);
/// It sets the retry interval of a handshake. QUIC's default is meant for the internet.
const INITIAL_RTT: Duration = Duration::from_millis(20);
/// Open channels of one connection; further ones wait.
const CHANNELS_MAX: u32 = 8_192;
/// Unread bytes of one channel. Channels share no receive window, because a few slow readers would
/// then block all others.
const CHANNEL_WINDOW: u32 = 2 << 20;
/// The same for forwarded requests. Every slow client fills one, outside the upload budget.
const FORWARDING_WINDOW: u32 = 256 << 10;
/// Unacknowledged bytes of one connection.
const SEND_WINDOW: u64 = 8 << 20;
/// Larger packets cost less CPU where the network has jumbo frames. quinn passes up to ten to the
/// kernel at once, and those must fit into 64 KiB.
const PACKET_MAX: u16 = 6_500;
/// Linux lowers this to `net.core.rmem_max` and `wmem_max`.
const SOCKET_BUFFER: usize = 7 << 20;
const CONNECTION_ID_LEN: usize = 12;
/// Begins the first id of a connection for forwarded requests. quinn fixes the window of channels
/// before the handshake, when this id is all that a server knows.
const FORWARDING_PREFIX: &[u8] = b"forward";

/// An endpoint, and the parameters that replace its defaults for forwarded requests.
pub(super) struct Bound {
    pub(super) endpoint: Endpoint,
    pub(super) forwarding_client: ClientConfig,
    pub(super) forwarding_server: Arc<ServerConfig>,
}

/// Binds the endpoint for both incoming and outgoing connections.
pub(super) fn bind(
    listen: SocketAddr,
    advertise: &str,
    keys: watch::Receiver<ClusterKeys>,
) -> io::Result<Bound> {
    let reset_key = keys.borrow().reset_key(advertise);
    let reset_key = hmac::Key::new(hmac::HMAC_SHA256, reset_key.as_bytes());
    let mut config = EndpointConfig::new(Arc::new(reset_key));
    config.cid_generator(|| Box::new(RandomIds)).min_reset_interval(Duration::from_millis(1));
    config.max_udp_payload_size(PACKET_MAX).map_err(io::Error::other)?;

    let authenticator = Authenticator::new(keys);
    let mut server = ServerConfig::with_crypto(Arc::new(authenticator.server()?));
    server.transport_config(transport(CHANNELS_MAX, CHANNEL_WINDOW));
    server.max_incoming(1_024).incoming_buffer_size_total(4 << 20);
    let mut client = ClientConfig::new(Arc::new(authenticator.client()?));
    client.transport_config(transport(0, CHANNEL_WINDOW));

    let (mut forwarding_client, mut forwarding_server) = (client.clone(), server.clone());
    forwarding_server.transport_config(transport(CHANNELS_MAX, FORWARDING_WINDOW));
    forwarding_client.transport_config(transport(0, FORWARDING_WINDOW));
    forwarding_client.initial_dst_cid_provider(Arc::new(|| {
        ConnectionId::new(&[FORWARDING_PREFIX, &random::<CONNECTION_ID_LEN>()[..]].concat())
    }));

    let mut endpoint =
        Endpoint::new(config, Some(server), socket(listen)?, Arc::new(TokioRuntime))?;
    endpoint.set_default_client_config(client);
    Ok(Bound { endpoint, forwarding_client, forwarding_server: Arc::new(forwarding_server) })
}

pub(super) fn is_for_forwarding(incoming: &Incoming) -> bool {
    incoming.orig_dst_cid().starts_with(FORWARDING_PREFIX)
}

/// `[::]` means both families, or IPv4 if the kernel has no IPv6, as it does for the other ports.
fn socket(address: SocketAddr) -> io::Result<UdpSocket> {
    let socket = match Socket::new(Domain::for_address(address), Type::DGRAM, None) {
        Err(_) if address.ip() == Ipv6Addr::UNSPECIFIED => {
            return socket(SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())));
        }
        result => result?,
    };
    // A system that rejects these options still works: more slowly, or only with IPv6.
    let _ = socket.set_recv_buffer_size(SOCKET_BUFFER);
    let _ = socket.set_send_buffer_size(SOCKET_BUFFER);
    if address.is_ipv6() {
        let _ = socket.set_only_v6(false);
    }
    socket.bind(&address.into())?;
    Ok(socket.into())
}

fn transport(incoming_channels: u32, channel_window: u32) -> Arc<TransportConfig> {
    let mut discovery = MtuDiscoveryConfig::default();
    discovery.upper_bound(PACKET_MAX).black_hole_cooldown(Duration::from_secs(5));
    let mut config = TransportConfig::default();
    config
        .max_idle_timeout(Some(VarInt::from_u32(IDLE_TIMEOUT_MILLIS).into()))
        .keep_alive_interval(Some(KEEP_ALIVE))
        .initial_rtt(INITIAL_RTT)
        .max_concurrent_bidi_streams(incoming_channels.into())
        .max_concurrent_uni_streams(1_u32.into())
        .stream_receive_window(channel_window.into())
        .send_window(SEND_WINDOW)
        .datagram_receive_buffer_size(None)
        .mtu_discovery_config(Some(discovery));
    Arc::new(config)
}

pub(super) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system provides random bytes");
    bytes
}

/// With quinn's own ids, a restarted node ignores the packets of its old connections instead of
/// resetting them, and its peers wait for their timeout.
struct RandomIds;

impl ConnectionIdGenerator for RandomIds {
    fn generate_cid(&mut self) -> ConnectionId {
        ConnectionId::new(&random::<CONNECTION_ID_LEN>())
    }

    fn cid_len(&self) -> usize {
        CONNECTION_ID_LEN
    }

    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}

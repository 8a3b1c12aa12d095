//! Large frames over TCP, and each way in which TCP can fail while QUIC works.

use futures::future::join;
use quinn::Side;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use super::*;
use crate::quic::tcp::{HANDSHAKES_MAX, Ticket};

const LARGE: usize = 300 << 10;
/// Only keeps a broken test from hanging.
const LIMIT: Duration = Duration::from_mins(1);

/// A node that has both of its ports, and no services.
fn idle_node(digits: &str) -> Arc<QuicNetwork> {
    std::iter::repeat_with(|| QuicNetwork::bind(([127, 0, 0, 1], 0).into(), "test", keys(digits)))
        .map(|node| node.expect("bound"))
        .find(|node| node.tcp_listener.is_some())
        .expect("the attempts do not end")
}

fn address(node: &QuicNetwork) -> SocketAddr {
    node.endpoint.local_addr().expect("bound")
}

/// Both ends of a channel for shards.
struct Pair {
    client: Arc<QuicNetwork>,
    server: Arc<QuicNetwork>,
    near: Channel,
    far: Channel,
}

impl Pair {
    async fn open(client: Arc<QuicNetwork>, server: Arc<QuicNetwork>, at: &Peer) -> Self {
        let mut incoming = server.listen(Service::Shards);
        let near = client.open(at, Service::Shards).await.expect("open");
        Self { client, server, near, far: incoming.next().await.expect("accepted") }
    }

    async fn direct() -> Self {
        let server = idle_node("a");
        let at = peer(&server);
        Self::open(idle_node("a"), server, &at).await
    }

    async fn on_tcp() -> Self {
        let mut pair = Self::direct().await;
        pair.until_tcp().await;
        pair
    }

    /// The client's TCP connections pass a firewall, whose rule the result sets.
    async fn behind(rule: Rule) -> (Self, watch::Sender<Rule>) {
        let (client, server) = (idle_node("a"), idle_node("a"));
        let (at, listener) = loop {
            let at = relay(&client, &server, Arc::default()).await;
            if let Ok(listener) = TcpListener::bind(&at.address).await {
                break (at, listener);
            }
        };
        let (rule, rules) = watch::channel(rule);
        let to = address(&server);
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(filter(socket, to, rules.clone()));
            }
        });
        (Self::open(client, server, &at).await, rule)
    }

    async fn until_tcp(&mut self) {
        until_tcp(&self.client, &mut self.near, &mut self.far).await;
    }

    /// Sends frames for long enough that an attempt to connect has begun, and a second if it failed.
    async fn assert_stays_on_quic(&mut self) {
        let before = self.client.shard_traffic();
        for _ in 0..10 {
            pass(&mut self.near, &mut self.far, LARGE).await;
            sleep(Duration::from_millis(40)).await;
        }
        let quic_bytes = before.quic_bytes + 10 * LARGE as u64;
        assert_eq!(self.client.shard_traffic(), ShardTraffic { quic_bytes, ..before });
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Rule {
    Pass,
    Drop,
    Reject,
    /// Passes a handshake, but no more: like a path that loses full-sized packets.
    PassLittle,
}

async fn filter(mut from: TcpStream, to: SocketAddr, mut rule: watch::Receiver<Rule>) {
    let mut to = TcpStream::connect(to).await.expect("connected");
    let limit = if *rule.borrow() == Rule::PassLittle { 8 << 10 } else { u64::MAX };
    let ((from_read, mut from_write), (mut to_read, mut to_write)) = (from.split(), to.split());
    let mut from_read = from_read.take(limit);
    let copy = join(
        tokio::io::copy(&mut from_read, &mut to_write),
        tokio::io::copy(&mut to_read, &mut from_write),
    );
    tokio::select! {
        biased;
        _ = rule.wait_for(|rule| matches!(rule, Rule::Drop | Rule::Reject)) => {}
        _ = copy => return,
    }
    let _ = rule.wait_for(|rule| *rule != Rule::Drop).await;
}

/// A frame of several parts, whose bytes depend on their position.
fn parts(len: usize) -> Vec<Bytes> {
    let mut frame: Bytes = (0..=250).cycle().take(len).collect();
    vec![
        frame.split_to(len.min(9)),
        Bytes::new(),
        frame.split_to(frame.len() / 2),
        frame,
        "".into(),
    ]
}

async fn pass(from: &mut Channel, to: &mut Channel, len: usize) {
    let parts = parts(len);
    let (sent, received) = join(from.sender.send(parts.clone()), to.receive_frame()).await;
    assert_eq!(sent, Ok(()));
    assert!(received.expect("received") == parts.concat(), "a frame of {len} bytes differs");
}

async fn until_tcp(sender: &QuicNetwork, from: &mut Channel, to: &mut Channel) {
    let before = sender.shard_traffic().tcp_bytes;
    let send = async {
        while sender.shard_traffic().tcp_bytes == before {
            pass(from, to, LARGE).await;
            sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(LIMIT, send).await.expect("TCP is used");
}

/// Sends until the channel fails. Unless the other end reads, most of that time is spent waiting.
async fn send_until_error(channel: &mut Channel) -> NetworkError {
    let parts = parts(LARGE);
    let send = async {
        loop {
            if let Err(error) = channel.sender.send(parts.clone()).await {
                return error;
            }
        }
    };
    timeout(LIMIT, send).await.expect("the channel fails")
}

/// Begins a frame that no socket buffer holds, and cancels it.
async fn send_part_of_a_frame(channel: &mut Channel) {
    let send = channel.sender.send(vec![vec![0; FRAME_MAX].into()]);
    assert!(timeout(Duration::from_millis(200), send).await.is_err(), "a sender must wait");
}

#[tokio::test]
async fn large_frames_use_tcp_in_both_directions_and_keep_their_order() {
    let Pair { client, server, mut near, mut far } = Pair::on_tcp().await;
    until_tcp(&server, &mut far, &mut near).await;
    let before = client.shard_traffic();
    let (small, large) = ([0, 1, (64 << 10) - 1], [3 << 20, 64 << 10, LARGE]);
    let lens = || small.into_iter().zip(large).flat_map(<[usize; 2]>::from);
    let send = async move {
        for len in lens() {
            near.sender.send(parts(len)).await.expect("sent");
        }
        let too_large = vec![Bytes::from(vec![0; FRAME_MAX + 1])];
        assert_eq!(near.sender.send(too_large).await, Err(NetworkError::Malformed));
        drop(near);
    };
    let ((), frames) = join(send, far.receiver.collect::<Vec<_>>()).await;
    assert!(frames.into_iter().eq(lens().map(|len| Ok(parts(len).concat().into()))));
    let after = client.shard_traffic();
    assert_eq!(after.quic_bytes - before.quic_bytes, small.iter().sum::<usize>() as u64);
    assert_eq!(after.tcp_bytes - before.tcp_bytes, large.iter().sum::<usize>() as u64);
}

#[tokio::test]
async fn a_cancelled_frame_is_an_error_and_not_the_end() {
    let mut pair = Pair::on_tcp().await;
    send_part_of_a_frame(&mut pair.near).await;
    drop(pair.near.sender);
    assert_eq!(pair.far.receiver.next().await, Some(Err(NetworkError::Closed)));
}

#[tokio::test]
async fn a_cancelled_wait_loses_nothing() {
    let mut pair = Pair::on_tcp().await;
    let parts = parts(8 << 20);
    let receive = async {
        loop {
            match futures::poll!(pair.far.receiver.next()) {
                std::task::Poll::Ready(frame) => return frame,
                std::task::Poll::Pending => tokio::task::yield_now().await,
            }
        }
    };
    let (sent, received) = join(pair.near.sender.send(parts.clone()), receive).await;
    assert!(sent.is_ok() && received == Some(Ok(parts.concat().into())));
}

#[tokio::test]
async fn dropping_the_receiver_fails_the_sender() {
    let mut pair = Pair::on_tcp().await;
    drop(pair.far.receiver);
    assert_eq!(send_until_error(&mut pair.near).await, NetworkError::Closed);
}

#[tokio::test]
async fn an_announcement_of_an_oversized_or_missing_frame_is_rejected() {
    let too_large = u32::try_from(FRAME_MAX + 1).expect("it fits");
    for (len, error) in [(too_large, NetworkError::Malformed), (1, NetworkError::Closed)] {
        let (client, server) = (idle_node("a"), idle_node("a"));
        let mut incoming = server.listen(Service::Shards);
        let (_connection, mut send, _receive) = open_stream(&client, &server).await;
        let announcement = [len | 1 << 31, 1].map(u32::to_le_bytes);
        send.write_all(announcement.as_flattened()).await.expect("sent");
        assert_eq!(incoming.next().await.expect("accepted").receive_frame().await, Err(error));
    }
}

/// Opens a stream for shards as a version without TCP does.
async fn open_stream(
    client: &QuicNetwork,
    server: &QuicNetwork,
) -> (quinn::Connection, quinn::SendStream, quinn::RecvStream) {
    let connecting = client.endpoint.connect(address(server), "coffer").expect("valid");
    let connection = connecting.await.expect("connected");
    let process = Process { id: endpoint::random(), address: "older".to_owned() };
    let greeter = Greeter { process, keys: client.keys.subscribe() };
    greeter.greet(connection.clone()).await.expect("greeted");
    let (mut send, receive) = connection.open_bi().await.expect("open");
    let header = frames::Header { service: Service::Shards, to: None };
    let header = coffer_storage_engine::ports::network::encode(&header);
    frames::write(&mut send, vec![header]).await.expect("sent");
    (connection, send, receive)
}

#[tokio::test]
async fn an_older_node_gets_only_frames_that_it_can_read() {
    let (older, newer) = (idle_node("a"), idle_node("a"));
    older.tcp_listener.as_ref().expect("bound").abort();
    let mut incoming = newer.listen(Service::Shards);
    let (_connection, send, receive) = open_stream(&older, &newer).await;
    let (near, far) = (incoming.next().await.expect("accepted"), frames::channel(send, receive));
    let mut pair = Pair { client: newer, server: older, near, far };
    pair.assert_stays_on_quic().await;
    pass(&mut pair.far, &mut pair.near, LARGE).await;
}

#[tokio::test]
async fn a_node_whose_tcp_port_is_taken_receives_over_quic_and_sends_over_tcp() {
    let (server, _taken) = loop {
        let taken = TcpListener::bind("127.0.0.1:0").await.expect("bound");
        let listen = taken.local_addr().expect("bound");
        if let Ok(server) = QuicNetwork::bind(listen, "test", keys("a")) {
            break (server, taken);
        }
    };
    let at = peer(&server);
    let mut pair = Pair::open(idle_node("a"), server, &at).await;
    pair.assert_stays_on_quic().await;
    until_tcp(&pair.server, &mut pair.far, &mut pair.near).await;
}

#[tokio::test]
async fn frames_use_quic_until_a_firewall_opens() {
    for blocked in [Rule::Drop, Rule::Reject] {
        let (mut pair, rule) = Pair::behind(blocked).await;
        pair.assert_stays_on_quic().await;
        rule.send_replace(Rule::Pass);
        pair.until_tcp().await;
    }
}

#[tokio::test]
async fn a_path_that_passes_only_the_handshake_is_not_used() {
    let (mut pair, _rule) = Pair::behind(Rule::PassLittle).await;
    pair.assert_stays_on_quic().await;
}

#[tokio::test]
async fn an_idle_connection_that_is_closed_fails_no_frame() {
    let (mut pair, rule) = Pair::behind(Rule::Pass).await;
    pair.until_tcp().await;
    rule.send_replace(Rule::Reject);
    rule_is_applied(&rule).await;
    pair.assert_stays_on_quic().await;
    rule.send_replace(Rule::Pass);
    pair.until_tcp().await;
}

/// Waits until the firewall has no connection left. Its listener holds one receiver of the rule.
async fn rule_is_applied(rule: &watch::Sender<Rule>) {
    while rule.receiver_count() > 1 {
        sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test]
async fn a_connection_that_goes_silent_fails_both_ends() {
    let (mut pair, rule) = Pair::behind(Rule::Pass).await;
    pair.until_tcp().await;
    rule.send_replace(Rule::Drop);
    let (sent, received) = join(send_until_error(&mut pair.near), pair.far.receive_frame()).await;
    assert_eq!(sent, NetworkError::Closed);
    assert!(matches!(received, Err(NetworkError::Unreachable(_))));
}

#[tokio::test]
async fn a_stop_fails_a_waiting_sender_and_frees_the_port() {
    let mut pair = Pair::on_tcp().await;
    let stop = async {
        sleep(Duration::from_millis(200)).await;
        pair.server.close().await;
    };
    let (error, ()) = join(send_until_error(&mut pair.near), stop).await;
    assert!(matches!(error, NetworkError::Unreachable(_)));
    assert!(TcpStream::connect(address(&pair.server)).await.is_err());
}

#[tokio::test]
async fn a_restart_elsewhere_fails_a_sender_whose_tcp_connection_is_still_open() {
    let mut pair = Pair::on_tcp().await;
    let new = QuicNetwork::bind(([127, 0, 0, 1], 0).into(), &peer(&pair.server).address, keys("a"));
    let (new, at) = (new.expect("bound"), peer(&pair.client));
    let (error, _) = join(send_until_error(&mut pair.near), call(&new, &at, Service::Drives)).await;
    assert!(matches!(error, NetworkError::Unreachable(_)));
}

#[tokio::test]
async fn a_rotation_keeps_tcp_for_members_and_cuts_off_a_removed_node_within_a_frame() {
    let mut pair = Pair::on_tcp().await;
    for step in ["ab", "ba", "b"] {
        assert!(pair.client.set_keys(keys(step)) && pair.server.set_keys(keys(step)));
        pair.until_tcp().await;
    }
    send_part_of_a_frame(&mut pair.near).await;
    assert!(pair.server.set_keys(keys("c")));
    let error = pair.far.receive_frame().await.expect_err("the frame is incomplete");
    // Which one depends on the side that closes the connection first.
    let closed = frames::connection_error(&quinn::ConnectionError::LocallyClosed);
    assert!(error == NetworkError::WrongKey || error == closed, "{error}");
}

#[tokio::test]
async fn a_connection_needs_the_cluster_key_and_the_ticket_of_an_open_channel() {
    let (client, server) = (idle_node("a"), idle_node("a"));
    let (connection, send, _receive) = open_stream(&client, &server).await;
    let ticket = Ticket::derive(&connection, send.id(), Side::Client);
    let (to, inbox) = (address(&server), server.tcp.register(ticket));
    for digits in ["b", "ba"] {
        assert!(idle_node(digits).tcp.connect(to, ticket, 1).await.is_err());
    }
    let other_direction = Ticket::derive(&connection, send.id(), Side::Server);
    for wrong in [other_direction, Ticket { secret: [0; 32], ..ticket }] {
        assert!(client.tcp.connect(to, wrong, 1).await.is_err());
    }
    assert!(inbox.take().await.is_none());

    client.tcp.connect(to, ticket, 2).await.expect("admitted");
    assert!(client.tcp.connect(to, ticket, 1).await.is_err(), "a late attempt replaces nothing");
    assert_eq!(inbox.take().await.map(|newest| newest.number), Some(2));
    drop(inbox);
    assert!(client.tcp.connect(to, ticket, 3).await.is_err());
}

#[tokio::test]
async fn unfinished_handshakes_are_limited_and_time_out() {
    let mut pair = Pair::direct().await;
    let mut silent = Vec::new();
    for _ in 0..HANDSHAKES_MAX {
        let mut socket = TcpStream::connect(address(&pair.server)).await.expect("connected");
        socket.write_all(&[22]).await.expect("the first byte of a handshake is sent");
        silent.push(socket);
    }
    pair.assert_stays_on_quic().await;
    pair.until_tcp().await;
}

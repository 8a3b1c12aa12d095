//! The transport over real sockets on the loopback interface.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use coffer_storage_engine::ports::network::FRAME_MAX;
use coffer_types::{ClusterId, NodeId};
use futures::StreamExt;

use super::*;

/// One key for each hexadecimal digit.
fn keys(digits: &str) -> ClusterKeys {
    let lines: Vec<_> = digits.chars().map(|digit| digit.to_string().repeat(64)).collect();
    ClusterKeys::parse(&lines.join("\n")).expect("valid keys")
}

/// A node that echoes the frames of `Service::Shards`.
fn node(digits: &str) -> Arc<QuicNetwork> {
    let node = QuicNetwork::bind(([127, 0, 0, 1], 0).into(), "test", keys(digits)).expect("bound");
    tokio::spawn(node.listen(Service::Shards).for_each_concurrent(
        None,
        |mut channel| async move {
            while let Ok(frame) = channel.receive_frame().await {
                let _ = channel.sender.send(vec![frame]).await;
            }
        },
    ));
    node
}

fn peer(node: &QuicNetwork) -> Peer {
    Peer { address: node.endpoint.local_addr().expect("bound").to_string(), member: None }
}

async fn echo(channel: &mut Channel) -> Result<u8, NetworkError> {
    channel.send(&7_u8).await?;
    channel.receive().await
}

async fn call(from: &QuicNetwork, to: &Peer, service: Service) -> Result<u8, NetworkError> {
    echo(&mut from.open(to, service).await?).await
}

#[test]
fn key_files_allow_comments_and_windows_text() {
    let text = format!("\u{feff}# new\r\n{} \r\n\r\n{} # old", "A".repeat(64), "b".repeat(64));
    assert_eq!(ClusterKeys::parse(&text), Ok(keys("ab")));
    assert_ne!(keys("ab"), keys("ba"));
    assert_eq!(ClusterKeys::parse("# none\n"), Err(KeyFileError::Empty));
    for line in ["a".repeat(62), "a".repeat(65), "g".repeat(64), "é".repeat(32)] {
        assert_eq!(ClusterKeys::parse(&format!("\n{line}")), Err(KeyFileError::Malformed(2)));
    }
    let many = ("a".repeat(64) + "\n").repeat(17);
    assert_eq!(ClusterKeys::parse(&many), Err(KeyFileError::TooMany));
}

#[test]
fn the_derived_key_pair_never_changes() {
    assert_eq!(keys("a").fingerprints(), ["4a44c2dc"]);
}

#[tokio::test]
async fn a_node_that_restarts_elsewhere_ends_the_channels_to_its_old_process() {
    let (client, old) = (node("a"), node("a"));
    let mut channel = client.open(&peer(&old), Service::Shards).await.expect("open");
    assert_eq!(echo(&mut channel).await, Ok(7));
    let new = QuicNetwork::bind(([127, 0, 0, 1], 0).into(), &peer(&old).address, keys("a"));
    assert_eq!(call(&new.expect("bound"), &peer(&client), Service::Shards).await, Ok(7));
    assert!(matches!(echo(&mut channel).await, Err(NetworkError::Unreachable(_))));
}

#[tokio::test]
async fn frames_arrive_whole_and_the_stream_ends_with_its_sender() {
    let (client, server) = (node("a"), node("a"));
    let mut channel = client.open(&peer(&server), Service::Shards).await.expect("open");
    for len in [0, 1, 4 << 10, (4 << 10) + 1, 3 << 19] {
        let parts = vec![Bytes::from(vec![1; len]), Bytes::from(vec![2; len]), Bytes::new()];
        channel.sender.send(parts.clone()).await.expect("sent");
        assert_eq!(channel.receive_frame().await.expect("echoed"), parts.concat());
    }
    let too_large = vec![Bytes::from(vec![0; FRAME_MAX + 1])];
    assert_eq!(channel.sender.send(too_large).await, Err(NetworkError::Malformed));
    drop(channel.sender);
    assert_eq!(channel.receiver.next().await, None);
}

#[tokio::test]
async fn a_forwarded_request_buffers_little_in_either_direction() {
    let (client, server) = (node("a"), node("a"));
    let mut incoming = server.listen(Service::Forwarding);
    let opened = client.open(&peer(&server), Service::Forwarding).await.expect("open");
    let mut ends = [opened, incoming.next().await.expect("accepted")];
    for end in &mut ends {
        let unread = end.sender.send(vec![Bytes::from(vec![0; 512 << 10])]);
        assert!(tokio::time::timeout(Duration::from_millis(100), unread).await.is_err());
    }
}

#[tokio::test]
async fn each_side_must_accept_the_first_key_of_the_other() {
    for (client, server) in [("a", "b"), ("ab", "b"), ("a", "ba")] {
        let (client, server) = (node(client), node(server));
        let result = call(&client, &peer(&server), Service::Shards).await;
        assert_eq!(result, Err(NetworkError::WrongKey));
    }
    let (client, server) = (node("ab"), node("ba"));
    assert_eq!(call(&client, &peer(&server), Service::Shards).await, Ok(7));
}

#[tokio::test]
async fn channels_for_other_members_and_services_are_rejected() {
    let (client, server) = (node("a"), node("a"));
    let cluster = ClusterId::from_bytes([9; 16]);
    let member = |id| MemberId { cluster, node: NodeId::from_bytes([id; 16]) };
    let to = |id| Peer { member: Some(member(id)), ..peer(&server) };
    assert_eq!(call(&client, &to(1), Service::Shards).await, Err(NetworkError::NotListening));
    server.identify(member(1));
    assert_eq!(call(&client, &to(1), Service::Shards).await, Ok(7));
    assert_eq!(call(&client, &to(2), Service::Shards).await, Err(NetworkError::WrongNode));
    drop(server.listen(Service::Drives));
    assert_eq!(call(&client, &to(1), Service::Drives).await, Err(NetworkError::NotListening));
}

#[tokio::test]
async fn a_rotation_keeps_members_connected_and_drops_holders_of_the_old_key() {
    let (member, removed, server) = (node("a"), node("a"), node("a"));
    let mut kept = member.open(&peer(&server), Service::Shards).await.expect("open");
    let mut dropped = removed.open(&peer(&server), Service::Shards).await.expect("open");
    for step in ["ab", "ba", "b"] {
        for node in [&member, &server] {
            assert!(node.set_keys(keys(step)));
            assert_eq!(echo(&mut kept).await, Ok(7));
        }
    }
    assert!(!server.set_keys(keys("b")));
    let ended = tokio::time::timeout(10 * greeting::KEY_GRACE, dropped.receive_frame()).await;
    assert!(ended.expect("closed").is_err());
    assert_eq!(call(&removed, &peer(&server), Service::Shards).await, Err(NetworkError::WrongKey));
    assert_eq!(echo(&mut kept).await, Ok(7));
}

/// Relays datagrams between two nodes, except for handshakes while `is_busy` is set.
async fn relay(client: &QuicNetwork, server: &QuicNetwork, is_busy: Arc<AtomicBool>) -> Peer {
    const LONG_HEADER: u8 = 0x80;
    let [client, server] = [client, server].map(|node| node.endpoint.local_addr().expect("bound"));
    let socket = tokio::net::UdpSocket::bind("127.0.0.1:0").await.expect("bound");
    let address = socket.local_addr().expect("bound").to_string();
    tokio::spawn(async move {
        let mut buffer = vec![0; 64 << 10];
        while let Ok((len, from)) = socket.recv_from(&mut buffer).await {
            if buffer[0] & LONG_HEADER == 0 || !is_busy.load(Ordering::SeqCst) {
                let to = if from == client { server } else { client };
                let _ = socket.send_to(&buffer[..len], to).await;
            }
        }
    });
    Peer { address, member: None }
}

#[tokio::test]
async fn a_slow_handshake_goes_on_while_the_peer_responds_otherwise() {
    let (client, server) = (node("a"), node("a"));
    let is_busy = Arc::new(AtomicBool::new(false));
    let peer = relay(&client, &server, Arc::clone(&is_busy)).await;
    let ping = || call(&client, &peer, Service::Membership);
    assert_eq!(ping().await, Err(NetworkError::NotListening));

    is_busy.store(true, Ordering::SeqCst);
    let keep_pinging = async {
        for round in 1..=8 {
            tokio::time::sleep(Duration::from_millis(500)).await;
            is_busy.store(round < 5, Ordering::SeqCst);
            assert_eq!(ping().await, Err(NetworkError::NotListening));
        }
    };
    let (result, ()) =
        futures::future::join(call(&client, &peer, Service::Shards), keep_pinging).await;
    assert_eq!(result, Ok(7));
}

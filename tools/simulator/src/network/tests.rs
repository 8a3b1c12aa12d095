//! The simulated network keeps the contract of the port, and its faults have their effect.

use coffer_storage_engine::ports::network::{Channel, Network, NetworkError, Peer};
use futures::{FutureExt, StreamExt};

use super::*;
use crate::disk::{DiskFaults, Restart};
use crate::world::{Host, SimWorld};

/// A channel from machine 0 to machine 1.
struct Connected {
    network: SimNetwork,
    endpoints: [Endpoint; 2],
    client: Channel,
    server: Channel,
}

fn peer() -> Peer {
    Peer { address: address(1), member: None }
}

fn with_channel(test: impl AsyncFnOnce(Connected)) {
    let world = SimWorld::new(1, DiskFaults::default());
    let network = SimNetwork::new(1, world.ports());
    let endpoints = [0, 1].map(|number| {
        let mut host = Host::new(&world, number, DiskFaults::default());
        network.attach(&host.boot(&world, Restart::Process))
    });
    let run = async {
        let mut incoming = endpoints[1].listen(Service::Drives);
        let client = endpoints[0].open(&peer(), Service::Drives).await.unwrap();
        let server = incoming.next().await.unwrap();
        test(Connected { network, endpoints, client, server }).await;
    };
    world.run(run).unwrap();
}

#[test]
fn frames_keep_their_order_under_packet_loss() {
    with_channel(async |Connected { network, mut client, mut server, .. }| {
        let _loss = network.impair(vec![Link { from: 0, to: 1 }], LinkFault::Loss { percent: 30 });
        for number in 0..50_u8 {
            client.send(&number).await.unwrap();
        }
        drop(client);
        for number in 0..50_u8 {
            assert_eq!(server.receive().await, Ok(number));
        }
        assert_eq!(server.receive::<u8>().await, Err(NetworkError::Closed));
    });
}

#[test]
fn a_one_way_cut_holds_frames_back_in_one_direction() {
    with_channel(async |Connected { network, mut client, mut server, .. }| {
        let cut = network.impair(vec![Link { from: 0, to: 1 }], LinkFault::Cut);
        client.send(&1_u8).await.unwrap();
        server.send(&2_u8).await.unwrap();
        network.0.ports.runtime.sleep(IDLE_TIMEOUT / 2).await;
        assert_eq!(client.receive().await, Ok(2_u8));
        assert_eq!(server.receive::<u8>().now_or_never(), None);
        drop(cut);
        assert_eq!(server.receive().await, Ok(1_u8));
    });
}

#[test]
fn the_death_of_a_peer_shows_only_after_the_timeout() {
    with_channel(async |Connected { network, endpoints, mut client, server }| {
        endpoints[1].process().kill();
        drop(server);
        assert_eq!(client.send(&1_u8).await, Ok(()));
        assert!(matches!(client.receive_frame().await, Err(NetworkError::Unreachable(_))));
        assert!(network.now() >= IDLE_TIMEOUT);
    });
}

#[test]
fn a_service_without_a_listener_is_rejected() {
    with_channel(async |Connected { endpoints, .. }| {
        let mut channel = endpoints[0].open(&peer(), Service::Reports).await.unwrap();
        assert_eq!(channel.receive_frame().await, Err(NetworkError::NotListening));
    });
}

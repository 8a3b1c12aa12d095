//! A cluster that a released version has written. Each drive of the sample belongs to one node, and
//! all nodes start at new addresses.

use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Launch, Request, Server, free_port, manage, pattern};

use super::{LIMIT, Sample, feature_bits, until};

/// The bit in `drive.id` that 9a1d7471 rejects.
const FORMAT_6: u64 = 1 << 22;

/// How to start each node.
fn launches(sample: &Sample) -> Vec<Launch> {
    let peers: Vec<_> =
        sample.drives.iter().map(|_| format!("127.0.0.1:{}", free_port())).collect();
    let nodes = sample.drives.iter().zip(&peers).map(|(drive, address)| {
        let mut more: Vec<_> = peers.iter().map(|peer| format!("--cluster-peer={peer}")).collect();
        more.push(format!("--cluster-listen={address}"));
        more.push("--cluster-key-file=cluster.key".to_owned());
        Launch { more, ..sample.launch(drive) }
    });
    nodes.collect()
}

fn start(sample: &Sample, launches: &[Launch]) -> Vec<Server> {
    let mut nodes: Vec<_> = launches.iter().map(Launch::start_unready).collect();
    for node in &mut nodes {
        sample.announce(node);
        for text in ["is offline", "still waiting"] {
            node.announce(text);
        }
    }
    nodes
}

fn wait_until_healthy(sample: &Sample, nodes: &mut [Server]) {
    let started = Instant::now();
    for node in &mut *nodes {
        node.wait_until_ready(LIMIT);
        loop {
            let status = manage(node, &node.keys, "GET", "/api/v1/nodes", "");
            if status.status == 200 && status.json()["healthy"] == true {
                break;
            }
            assert!(started.elapsed() < LIMIT, "not healthy: {}", status.text());
            thread::sleep(Duration::from_millis(100));
        }
    }
    if let Some(tier) = &sample.tier {
        for node in nodes {
            tier.connect(node);
        }
    }
}

/// Everything is there on each node, and without the first one.
fn assert_whole(sample: &Sample) {
    let mut nodes = start(sample, &launches(sample));
    wait_until_healthy(sample, &mut nodes);
    for node in &nodes {
        sample.expected.verify(node);
    }
    sample.expected.complete_uploads(&nodes[1]);
    let (path, body) = ("/plain/new", pattern(1, 300_000));
    assert_eq!(nodes[0].call(&Request::new("PUT", path).length(body.len()), &body).status, 200);

    // Without this node, its shards must be decoded from the old parity.
    nodes[0].stop();
    sample.expected.verify_objects(&nodes[1]);
    assert!(nodes[2].call(&Request::new("GET", path), b"").body == body, "{path}");
    sample.change(&nodes[2]);

    nodes[1..].iter().for_each(Server::ask_to_stop);
    for node in &mut nodes[1..] {
        assert_eq!(node.wait(LIMIT).code(), Some(0));
    }
    for drive in sample.drives.chunks(1) {
        sample.offline_on(&["store", "check"], drive);
    }
}

#[test]
fn three_nodes_of_76b60295() {
    assert_whole(&Sample::unpack("76b60295-cluster"));
}

#[test]
fn three_nodes_of_be12eb54() {
    assert_whole(&Sample::unpack("be12eb54-cluster"));
}

#[test]
fn three_nodes_of_9a1d7471() {
    assert_whole(&Sample::unpack("9a1d7471-cluster"));
}

/// Two nodes serve without the third, and the drives get the newest format only after its return.
fn upgrades_with_a_node_absent(name: &str) {
    let sample = Sample::unpack(name);
    let launches = launches(&sample);
    let marked = || sample.drives.iter().filter(|it| feature_bits(it) & FORMAT_6 != 0).count();
    let mut nodes = start(&sample, &launches[..2]);
    for node in &mut nodes {
        node.wait_until_ready(LIMIT);
    }
    nodes[0].create_bucket("during");
    let (path, body) = ("/during/object", pattern(1, 300_000));
    assert_eq!(nodes[0].call(&Request::new("PUT", path).length(body.len()), &body).status, 200);
    assert_eq!(marked(), 0);

    nodes.extend(start(&sample, &launches[2..]));
    wait_until_healthy(&sample, &mut nodes);
    assert!(nodes[2].call(&Request::new("GET", path), b"").body == body, "{path}");
    for path in [path, "/during"] {
        assert_eq!(nodes[2].call(&Request::new("DELETE", path), b"").status, 204);
    }
    sample.expected.verify(&nodes[2]);
    until("all drives are marked", || marked() == 3);
}

#[test]
fn two_of_three_nodes_of_76b60295() {
    upgrades_with_a_node_absent("76b60295-cluster");
}

#[test]
fn two_of_three_nodes_of_be12eb54() {
    upgrades_with_a_node_absent("be12eb54-cluster");
}

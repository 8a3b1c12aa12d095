//! A signed request without `up_to` empties a bucket once. Sending it again deletes nothing.

use std::thread;

use coffer_tests::{Launch, Request, Response, Server, assert_problem, audit, free_port};

use crate::empty::{fill, keys, raw, s3, signer};

/// A signed request, kept so that the same bytes can be sent again.
struct Recorded {
    head: Vec<u8>,
    body: &'static [u8],
}

impl Recorded {
    /// Requests with different `seconds_off` have different signatures, whenever they are made.
    fn new(server: &Server, body: &'static [u8], seconds_off: i64) -> Self {
        let mut signer = signer(server, &server.keys);
        signer.seconds_off = seconds_off;
        let request = Request::new("POST", "/api/v1/buckets/data/empty").signed_body(body);
        Self { head: signer.head(&request), body }
    }

    fn send(&self, server: &Server) -> Response {
        raw(server, &self.head, self.body)
    }
}

fn start() -> (tempfile::TempDir, Launch, Server) {
    let folder = tempfile::tempdir().expect("a directory");
    let mut launch = Launch::on(&folder.path().join("drive"));
    launch.ports = Some((free_port(), free_port()));
    let server = launch.start();
    server.create_bucket("data");
    fill(&server, "data", &[keys("a/", 2), keys("b/", 3)].concat());
    (folder, launch, server)
}

#[track_caller]
fn assert_objects(server: &Server, count: usize) {
    let (_, listed) = s3(server, "GET", "/data", "list-type=2");
    assert!(listed.contains(&format!("<KeyCount>{count}</KeyCount>")), "{listed}");
}

#[test]
fn a_replay_deletes_nothing_even_after_a_restart() {
    let (_folder, launch, mut server) = start();
    let request = Recorded::new(&server, br#"{"prefix": "a/"}"#, 0);
    // A client that lost the response may retry.
    for _ in 0..2 {
        let response = request.send(&server);
        assert_eq!(response.status, 202, "{}", response.text());
        assert_eq!(response.json()["prefix"], "a/");
        assert_objects(&server, 3);
    }
    server.until_said(r#""bucket":"data","prefix":"a/""#);
    fill(&server, "data", &keys("a/", 4));
    assert_problem(&request.send(&server), 409, "replayed");
    // The receipt comes back from the log after a kill, and from the index after a stop.
    for end in [Server::kill, Server::stop] {
        end(&mut server);
        server = launch.start();
        assert_problem(&request.send(&server), 409, "replayed");
        assert_objects(&server, 7);
    }
    assert_eq!(Recorded::new(&server, request.body, 60).send(&server).status, 202);
    assert_objects(&server, 3);
    assert_eq!(audit(&server, &["--action", "EmptyBucket"]).len(), 2);
    server.stop();
}

#[test]
fn a_replay_spares_a_new_bucket_of_the_same_name() {
    let (_folder, _, mut server) = start();
    let request = Recorded::new(&server, b"{}", 0);
    assert_eq!(request.send(&server).status, 202);
    // With other buckets in between, the new one lands in different groups.
    for round in 0..4 {
        assert_eq!(s3(&server, "DELETE", "/data", "").0, 204);
        server.create_bucket(&format!("other-{round}"));
        server.create_bucket("data");
        fill(&server, "data", &keys("", 1));
        assert_problem(&request.send(&server), 409, "replayed");
        assert_objects(&server, 1);
        assert_eq!(s3(&server, "DELETE", "/data/00000", "").0, 204);
    }
    server.stop();
}

#[test]
fn concurrent_copies_of_a_request_take_effect_once() {
    let (_folder, _, mut server) = start();
    let request = Recorded::new(&server, b"{}", 0);
    thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| assert_eq!(request.send(&server).status, 202));
        }
    });
    assert_objects(&server, 0);
    assert_eq!(audit(&server, &["--action", "EmptyBucket"]).len(), 1);
    server.stop();
}

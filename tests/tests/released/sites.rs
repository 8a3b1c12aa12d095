//! A pair of sites that a released version has written. The primary has objects and users that the
//! standby has not received.
//!
//! Both start at their old addresses. Giving the pair new ones would make it compare all objects,
//! which would hide a lost backlog.

use std::net::{Ipv4Addr, TcpListener};

use coffer_tests::{Launch, Request, Server, free_port, pattern, remote};
use serde_json::Value;

use super::expected::keys;
use super::{Sample, until};

/// A test holds this port while it uses those of the pair.
const LOCK_PORT: u16 = 7628;

struct Pair {
    sample: Sample,
    _lock: TcpListener,
}

impl Pair {
    fn unpack(name: &str) -> Self {
        let mut lock = None;
        until("no other test uses the ports of the pair", || {
            lock = TcpListener::bind((Ipv4Addr::LOCALHOST, LOCK_PORT)).ok();
            lock.is_some()
        });
        Self { sample: Sample::unpack(name), _lock: lock.expect("waited for") }
    }

    fn saved(&self) -> &Value {
        self.sample.expected.section("standby").expect("the sample is a pair")
    }

    fn start(&self, launch: Launch, site: usize) -> Server {
        let port = serde_json::from_value(self.saved()["ports"][site].clone()).expect("a port");
        let mut server = Launch { ports: Some((port, free_port())), ..launch }.start();
        self.sample.announce(&mut server);
        server
    }

    fn start_primary(&self) -> Server {
        self.start(self.sample.launch(&self.sample.drives[0]), 0)
    }

    fn start_standby(&self) -> Server {
        let launch = self.sample.launch(&self.sample.directory.path().join("standby"));
        self.start(Launch { keys: Some(keys(&self.saved()["root"])), ..launch }, 1)
    }

    fn check_drives(&self) {
        self.sample.offline(&["store", "check"]);
        self.sample
            .offline_on(&["store", "check"], &[self.sample.directory.path().join("standby")]);
    }
}

fn put(server: &Server, path: &str) -> u16 {
    server.call(&Request::new("PUT", path).length(1000), &pattern(1, 1000)).status
}

fn catch_up(primary: &Server) {
    remote(primary, &primary.keys, &["site", "status", "--wait", "--timeout", "2min"]);
}

/// Only the primary accepts a write, and the standby gets it and its deletion.
fn assert_follows(primary: &Server, standby: &Server, path: &str) {
    assert_eq!((put(standby, path), put(primary, path)), (403, 200));
    catch_up(primary);
    assert!(standby.call(&Request::new("GET", path), b"").body == pattern(1, 1000), "{path}");
    assert_eq!(primary.call(&Request::new("DELETE", path), b"").status, 204);
    catch_up(primary);
    assert_eq!(standby.call(&Request::new("GET", path), b"").status, 404);
}

#[test]
fn the_standby_of_9a1d7471_follows_and_takes_over() {
    let pair = Pair::unpack("9a1d7471-sites");
    let expected = &pair.sample.expected;
    let mut second = pair.start_standby();
    assert_eq!(second.call(&Request::new("GET", "/plain/unsent/small"), b"").status, 404);
    let mut first = pair.start_primary();
    expected.verify(&first);
    assert_follows(&first, &second, "/plain/before-the-switch");

    remote(&second, &second.keys, &["site", "promote", "--yes"]);
    expected.verify_other_site(&second, usize::MAX);
    assert_follows(&second, &first, "/plain/after-the-switch");
    first.stop();
    second.stop();
    pair.check_drives();
}

#[test]
fn the_standby_of_9a1d7471_is_promoted_without_its_primary() {
    let pair = Pair::unpack("9a1d7471-sites");
    let mut standby = pair.start_standby();
    assert_eq!(put(&standby, "/plain/new"), 403);
    remote(&standby, &standby.keys, &["site", "promote", "--force", "--yes"]);
    let received = serde_json::from_value(pair.saved()["received"].clone()).expect("a number");
    pair.sample.expected.verify_other_site(&standby, received);
    assert_eq!(put(&standby, "/plain/new"), 200);
    standby.stop();
    pair.check_drives();
}

//! SIGTERM: the server is no longer ready, running requests finish, the exit code is 0, and the
//! next start has nothing to replay. The process ends even if something hangs. SIGHUP does not end
//! it.

use std::fs;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Connection, Launch, Request, Server, pattern, plain_get};
use rustix::process::Signal;

#[test]
fn a_running_upload_finishes_and_nothing_is_replayed() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    let mut server = launch.start();
    server.create_bucket("bucket");
    for number in 0..50_usize {
        let body = pattern(number as u64, number * 2_000);
        let put = Request::new("PUT", &format!("/bucket/{number}")).length(body.len());
        assert_eq!(server.call(&put, &body).status, 200);
    }

    let body = pattern(99, 3 << 20);
    let (mut upload, rest) = half_an_upload(&server, &body);
    server.ask_to_stop();
    server.until_said("stopping");
    thread::sleep(Duration::from_millis(500));
    let ready = plain_get(server.management, "/readyz");
    assert!(ready.is_none_or(|r| r.status == 503), "still ready while stopping");
    upload.send(&rest).expect("a running request may finish");
    assert_eq!(upload.receive().expect("an answer").status, 200);
    let status = server.wait(Duration::from_secs(30));
    assert_eq!(status.code(), Some(0));
    drop(server);

    let mut server = launch.start();
    let replayed = replayed_commands(&server.log());
    assert_eq!(replayed, Some(0), "replayed after a clean stop:\n{}", server.log());
    for (key, body) in [("under-way", &body), ("49", &pattern(49, 98_000))] {
        let read = server.call(&Request::new("GET", &format!("/bucket/{key}")), b"");
        assert_eq!((read.status, &read.body), (200, body), "{key}");
    }
    server.stop();
}

#[test]
fn an_idle_server_with_open_connections_stops_at_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let mut idle = server.connect();
    let mut used = server.connect();
    used.send(&server.signer().head(&Request::new("GET", "/"))).expect("sent");
    assert_eq!(used.receive().expect("an answer").status, 200);
    // A browser, too, keeps its connections open after the answer.
    let mut browser = Connection::open(server.management).expect("the port");
    browser.send(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n").expect("sent");
    assert_eq!(browser.receive().expect("an answer").status, 200);
    let asked = Instant::now();
    server.stop();
    assert!(asked.elapsed() < Duration::from_secs(5), "took {:?}", asked.elapsed());
    assert!(idle.is_closed() && used.is_closed() && browser.is_closed());
}

#[test]
fn a_kill_after_a_write_is_replayed() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    let mut server = launch.start();
    server.create_bucket("bucket");
    server.kill();
    drop(server);
    let mut server = launch.start();
    let replayed = replayed_commands(&server.log());
    assert!(replayed.is_some_and(|n| n > 0), "{replayed:?} in:\n{}", server.log());
    server.stop();
}

#[test]
fn a_signal_that_is_sent_twice_is_meant_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    server.create_bucket("bucket");
    let (mut upload, rest) = half_an_upload(&server, &pattern(7, 2 << 20));
    server.ask_to_stop();
    server.until_said("stopping");
    server.ask_to_stop();
    server.signal(Signal::INT);
    thread::sleep(Duration::from_millis(100));
    upload.send(&rest).expect("a running request may finish");
    assert_eq!(upload.receive().expect("an answer").status, 200);
    assert_eq!(server.wait(Duration::from_secs(30)).code(), Some(0));
}

#[test]
fn who_asks_again_does_not_want_to_wait() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    server.create_bucket("bucket");
    let _hangs = half_an_upload(&server, &pattern(7, 2 << 20));
    server.announce("stopped at once");
    server.ask_to_stop();
    server.until_said("stopping");
    thread::sleep(Duration::from_millis(1_100));
    server.ask_to_stop();
    assert_eq!(server.wait(Duration::from_secs(5)).code(), Some(1));
}

#[test]
fn a_hang_up_does_not_end_a_server_without_tls() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    server.signal(Signal::HUP);
    server.until_said("SIGHUP");
    server.create_bucket("bucket");
    server.stop();
}

#[test]
fn a_start_that_hangs_on_its_drive_ends_when_asked() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    let launch = Launch::on(&drive);
    launch.start().stop();
    // Opening a FIFO blocks until there is a writer, like opening a file on a drive that does not
    // respond.
    let credentials = drive.join("credentials");
    let made = Command::new("mkfifo").arg(&credentials).status().expect("mkfifo runs");
    assert!(made.success() && fs::metadata(&credentials).is_ok());
    let mut server = launch.start_unready();
    let begun = Instant::now();
    while plain_get(server.management, "/livez").is_none() {
        assert!(begun.elapsed() < Duration::from_secs(30), "no start:\n{}", server.log());
        thread::sleep(Duration::from_millis(5));
    }
    thread::sleep(Duration::from_millis(300));
    server.ask_to_stop();
    assert_eq!(server.wait(Duration::from_secs(5)).code(), Some(0));
}

/// A running upload, and the half that is yet to be sent. The kernel takes bytes for a connection
/// that the server has not even accepted, so only `100 Continue` proves that the request runs.
fn half_an_upload(server: &Server, body: &[u8]) -> (Connection, Vec<u8>) {
    let put = Request::new("PUT", "/bucket/under-way").length(body.len());
    let mut upload = server.connect();
    upload.send(&server.signer().head(&put.header("expect", "100-continue"))).expect("sent");
    assert_eq!(upload.receive().expect("an interim answer").status, 100);
    let (first, rest) = body.split_at(body.len() / 2);
    upload.send(first).expect("sent");
    (upload, rest.to_vec())
}

/// The number after the word "replayed" in the log of a start.
fn replayed_commands(log: &str) -> Option<u64> {
    let line = log.lines().find(|line| line.contains("replayed"))?;
    let (_, after) = line.split_once("replayed")?;
    let digits = |text: &str| -> Option<u64> {
        let start = text.find(|c: char| c.is_ascii_digit())?;
        let rest = &text[start..];
        let end = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
        rest[..end].parse().ok()
    };
    digits(after)
}

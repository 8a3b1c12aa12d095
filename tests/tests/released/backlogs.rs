//! What waited in a sample's feeds is delivered, signed with the stored secrets, once its targets
//! point to servers that respond.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver};
use std::thread;

use coffer_tests::{Launch, Server, base64, remote};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::Sha256;

use super::LIMIT;
use super::expected::{check, keys, list, text};

/// One request to the webhook.
struct Event {
    headers: BTreeMap<String, String>,
    body: String,
}

impl Event {
    fn receive(mut stream: &TcpStream) -> io::Result<Self> {
        let mut reader = BufReader::new(stream);
        let mut headers = BTreeMap::new();
        for line in reader.by_ref().lines().skip(1) {
            let line = line?;
            let Some((name, value)) = line.split_once(": ") else { break };
            headers.insert(name.to_ascii_lowercase(), value.to_owned());
        }
        let length = headers.get("content-length").ok_or(io::ErrorKind::UnexpectedEof)?;
        let mut body = vec![0; length.parse().expect("a number")];
        reader.read_exact(&mut body)?;
        stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n")?;
        Ok(Self { headers, body: String::from_utf8(body).expect("text") })
    }

    fn signature(&self, key: &str) -> String {
        let (id, time) = (&self.headers["webhook-id"], &self.headers["webhook-timestamp"]);
        let mut mac = Hmac::<Sha256>::new_from_slice(key.as_bytes()).expect("any length fits");
        mac.update(format!("{id}.{time}.{}", self.body).as_bytes());
        format!("v1,{}", base64(&mac.finalize().into_bytes()))
    }
}

fn serve_webhook(listener: TcpListener) -> Receiver<Event> {
    let (sender, events) = mpsc::sync_channel(1000);
    thread::spawn(move || {
        // The server repeats a request that it has given up.
        let mut received = listener.incoming().flat_map(|stream| Event::receive(&stream?));
        received.try_for_each(|event| sender.send(event))
    });
    events
}

/// Points the backlog's target to `url`, and ends the pause after its last failure.
fn redirect(server: &Server, backlog: &Value, kind: &str, url: &str, flags: &[&str]) {
    let set = ["target", "set", text(&backlog["target"]), "--url", url];
    remote(server, &server.keys, &[&set[..], flags].concat());
    remote(server, &server.keys, &["bucket", kind, "retry", text(&backlog["bucket"])]);
}

pub(super) fn deliver_events(server: &Server, backlog: &Value) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/events", listener.local_addr().expect("an address"));
    let events = serve_webhook(listener);
    // A stored token does not follow its target to another server.
    let mut token = tempfile::NamedTempFile::new().expect("a file");
    token.write_all(text(&backlog["authorization"]).as_bytes()).expect("written");
    let flags = ["--token-file", token.path().to_str().expect("text")];
    redirect(server, backlog, "notification", &url, &flags);

    let waiting: BTreeSet<_> = list(&backlog["events"]).iter().map(text).collect();
    let mut missing = waiting.clone();
    assert!(!missing.is_empty());
    while !missing.is_empty() {
        let event = events.recv_timeout(LIMIT).unwrap_or_else(|_| panic!("missing: {missing:?}"));
        assert_eq!(event.headers["authorization"], text(&backlog["authorization"]));
        let signature = event.signature(text(&backlog["signingKey"]));
        assert_eq!(event.headers["webhook-signature"], signature);
        // Saving a target may test it.
        if event.body.contains("s3:TestEvent") {
            continue;
        }
        let message: Value = serde_json::from_str(&event.body).expect("JSON");
        let name = format!("{} {}", text(&message["EventName"]), text(&message["Key"]));
        assert!(waiting.contains(name.as_str()), "{name} was not waiting");
        missing.remove(name.as_str());
    }
}

pub(super) fn replicate(server: &Server, backlog: &Value) {
    let directory = tempfile::tempdir().expect("a directory");
    let launch = Launch::on(&directory.path().join("drive"));
    let mut destination = Launch { keys: Some(keys(&backlog["key"])), ..launch }.start();
    for request in list(&backlog["setup"]) {
        check(&destination, request);
    }
    redirect(server, backlog, "replication", &destination.endpoint(), &[]);

    assert!(!list(&backlog["replicas"]).is_empty());
    for request in list(&backlog["replicas"]) {
        check(&destination, request);
    }
    for request in list(&backlog["afterwards"]) {
        check(server, request);
    }
    destination.stop();
}

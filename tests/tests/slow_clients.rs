//! Many clients that are slow or silent: other clients do not wait for them, and they take no more
//! memory than the settings allow.

use std::time::{Duration, Instant};

use coffer_tests::{
    Connection, Launch, Request, Server, crc32_header, offline, pattern, plain_get,
};

/// How many uploads stop half-way, and how many bytes each has sent by then. Together that is more
/// than the upload budget, which is set to the minimum.
const STREAMS: usize = 120;
const SENT: usize = 300_000;
/// The same in signed chunks, none of which is complete: how many uploads there are with each size
/// of chunk.
const CHUNKED: [(usize, usize); 3] = [(60, 128 << 10), (32, 512 << 10), (8, 16 << 20)];
const WHOLE: usize = 4_000_000;
/// The most that memory may grow: the upload budget, what each connection uses besides, and the
/// drive's queues.
const GROWTH_MAX: u64 = (32 + 32 + 64) << 20;
/// How soon other clients must be answered, even on a busy machine. A silent upload ends much
/// later.
const AT_ONCE: Duration = Duration::from_secs(15);

#[test]
fn hundreds_of_slow_uploads_stop_no_other_write_and_take_bounded_memory() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("coffer.toml");
    std::fs::write(&config, "[limits]\nupload_budget = \"32 MiB\"\n").expect("written");
    let launch = Launch::on(&folder.path().join("drive")).config(&config);
    let mut server = launch.start();
    server.create_bucket("slow");
    let before = server.resident_bytes();
    let bytes = pattern(1, SENT);
    let mut slow: Vec<Connection> =
        (0..STREAMS).map(|number| begin_stream(&server, number, &bytes)).collect();
    for (count, chunk) in CHUNKED {
        slow.extend((0..count).map(|number| begin_chunk(&server, number, chunk, &bytes)));
    }

    for (number, size) in [1_000, 4_096, 60_000, 100_000, 3 << 20].into_iter().enumerate() {
        put_at_once(&server, number, size);
    }
    put_in_chunks_at_once(&server);
    delete_at_once(&server);
    let after = server.resident_bytes();
    println!("{} slow uploads: {} MiB before, {} MiB after", slow.len(), before >> 20, after >> 20);
    assert!(after < before + GROWTH_MAX, "{before} bytes before, {after} after");

    // An upload whose beginning was written early can still be completed.
    let mut first = slow.swap_remove(0);
    for rest in std::iter::repeat_n(&bytes, WHOLE / SENT - 1) {
        first.send(rest).expect("taken");
    }
    first.send(&bytes[..WHOLE % SENT]).expect("taken");
    assert_eq!(first.receive().expect("an answer").status, 200);
    drop(slow);
    let got = server.call(&Request::new("GET", "/slow/stream-0"), b"");
    let whole: Vec<u8> = bytes.iter().copied().cycle().take(WHOLE).collect();
    assert_eq!((got.status, got.body == whole), (200, true));
    server.stop();
    let check = offline("check", &launch.drive);
    assert_eq!(check.code, Some(0), "coffer store check:\n{}", check.text);
}

/// Puts an object and reads it back while the slow uploads wait.
fn put_at_once(server: &Server, number: usize, size: usize) {
    let (path, body) = (format!("/slow/quick-{number}"), pattern(2, size));
    let asked = Instant::now();
    let put = server.call(&Request::new("PUT", &path).signed_body(&body), &body);
    assert_eq!(put.status, 200, "{}", put.text());
    assert!(asked.elapsed() < AT_ONCE, "{size} bytes took {:?}", asked.elapsed());
    let got = server.call(&Request::new("GET", &path), b"");
    assert_eq!((got.status, got.body == body), (200, true));
}

/// The same in signed chunks.
fn put_in_chunks_at_once(server: &Server) {
    let body = pattern(3, 300_000);
    let framed = |len: usize| format!("{len:x};chunk-signature=").len() + 64 + len + 4;
    let parts = || body.chunks(64 << 10).chain([&b""[..]]);
    let length = parts().map(|part| framed(part.len())).sum();
    let request = in_chunks("/slow/quick-chunks", body.len(), length);
    let (mut bytes, mut signer) = server.signer().head_and_signature(&request);
    parts().for_each(|part| bytes.extend(signer.chunk(part)));
    let asked = Instant::now();
    let mut connection = server.connect();
    connection.send(&bytes).expect("taken");
    let put = connection.receive().expect("an answer");
    assert_eq!(put.status, 200, "{}", put.text());
    assert!(asked.elapsed() < AT_ONCE, "signed chunks took {:?}", asked.elapsed());
    let got = server.call(&Request::new("GET", "/slow/quick-chunks"), b"");
    assert_eq!((got.status, got.body == body), (200, true));
}

/// Deletes as many objects as one request may name.
fn delete_at_once(server: &Server) {
    let name = |number| format!("<Object><Key>{}-{number}</Key></Object>", "long".repeat(20));
    let names: String = (0..1_000).map(name).collect();
    let document = format!("<Delete><Quiet>true</Quiet>{names}</Delete>");
    let request = Request::new("POST", "/slow")
        .query("delete")
        .header("x-amz-checksum-crc32", &crc32_header(document.as_bytes()))
        .signed_body(document.as_bytes());
    let asked = Instant::now();
    let deleted = server.call(&request, document.as_bytes());
    assert_eq!(deleted.status, 200, "{}", deleted.text());
    assert!(asked.elapsed() < AT_ONCE, "a document took {:?}", asked.elapsed());
}

fn begin_stream(server: &Server, number: usize, bytes: &[u8]) -> Connection {
    let request = Request::new("PUT", &format!("/slow/stream-{number}")).length(WHOLE);
    let mut connection = server.connect();
    connection.send(&server.signer().head(&request)).expect("taken");
    connection.send(bytes).expect("taken");
    connection
}

/// Sends half of the first chunk, whose signature is therefore never checked.
fn begin_chunk(server: &Server, number: usize, chunk: usize, bytes: &[u8]) -> Connection {
    let head = format!("{chunk:x};chunk-signature={}\r\n", "0".repeat(64));
    let path = format!("/slow/chunked-{chunk}-{number}");
    let request = in_chunks(&path, WHOLE.max(chunk), WHOLE.max(chunk) + 50_000);
    let mut connection = server.connect();
    connection.send(&server.signer().head(&request)).expect("taken");
    connection.send(head.as_bytes()).expect("taken");
    connection.send(&bytes[..bytes.len().min(chunk / 2)]).expect("taken");
    connection
}

fn in_chunks(path: &str, decoded: usize, encoded: usize) -> Request {
    Request::new("PUT", path)
        .payload_hash("STREAMING-AWS4-HMAC-SHA256-PAYLOAD")
        .header("content-encoding", "aws-chunked")
        .header("x-amz-decoded-content-length", &decoded.to_string())
        .length(encoded)
}

#[test]
fn ports_full_of_silent_connections_answer_new_ones_at_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("coffer.toml");
    std::fs::write(&config, "[limits]\nconnections = 16\n").expect("written");
    let mut server = Launch::on(&folder.path().join("drive")).config(&config).start();
    server.create_bucket("full");
    let body = pattern(1, 100_000);
    let mut upload = server.connect();
    let head = server.signer().head(&Request::new("PUT", "/full/busy").signed_body(&body));
    upload.send(&[&head, &body[..50_000]].concat()).expect("taken");

    let asked = Instant::now();
    let silent: Vec<Connection> = (0..300)
        .map(|number| {
            let port = if number % 2 == 0 { server.s3 } else { server.management };
            let mut connection = Connection::open(port).expect("taken");
            if number % 3 == 0 {
                connection.send(b"GET / HTTP/1.1\r\nhost: ").expect("taken");
            }
            connection
        })
        .collect();
    server.call(&Request::new("GET", "/full"), b"");
    for path in ["/livez", "/readyz", "/metrics"] {
        assert_eq!(plain_get(server.management, path).expect("an answer").status, 200, "{path}");
    }
    assert!(asked.elapsed() < AT_ONCE, "{:?}", asked.elapsed());
    assert!(server.figure("coffer_s3_connections_gave_way_total") > 100);
    assert!(server.figure("coffer_management_connections_gave_way_total") > 20);

    upload.send(&body[50_000..]).expect("taken");
    assert_eq!(upload.receive().expect("an answer").status, 200, "a running request stays");
    drop(silent);
    server.stop();
}

#[test]
fn transfers_that_take_long_leave_connections_to_others() {
    const CONNECTIONS: usize = 16;
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("coffer.toml");
    let limits = format!("[limits]\nconnections = {CONNECTIONS}\n");
    std::fs::write(&config, limits).expect("written");
    let mut server = Launch::on(&folder.path().join("drive")).config(&config).start();
    server.announce("all connections are in use");
    server.create_bucket("slow");
    let bytes = pattern(1, SENT);
    let mut slow: Vec<Connection> =
        (0..CONNECTIONS).map(|number| begin_stream(&server, number, &bytes)).collect();
    let asked = Instant::now();
    let listed = server.call(&Request::new("GET", "/slow"), b"");
    assert_eq!(listed.status, 200, "{}", listed.text());
    assert!(asked.elapsed() < AT_ONCE * 2, "{:?}", asked.elapsed());
    // The oldest uploads can still finish.
    let mut first = slow.swap_remove(0);
    for _ in 1..WHOLE / SENT {
        first.send(&bytes).expect("taken");
    }
    first.send(&bytes[..WHOLE % SENT]).expect("taken");
    assert_eq!(first.receive().expect("an answer").status, 200);
    drop(slow);
    server.stop();
}

#[test]
fn the_management_port_answers_beside_hundreds_of_slow_requests() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let head = b"POST /api/v1/session HTTP/1.1\r\nhost: localhost\r\nx-coffer-console: 1\r\n\
                 content-type: application/json\r\ncontent-length: 60000\r\n\r\n{";
    let slow: Vec<Connection> = (0..300)
        .map(|_| {
            let mut connection = Connection::open(server.management).expect("the port");
            connection.send(head).expect("taken");
            connection
        })
        .collect();
    let asked = Instant::now();
    for path in ["/livez", "/readyz", "/api/v1/me"] {
        assert!(plain_get(server.management, path).is_some(), "{path} was not answered");
    }
    assert!(asked.elapsed() < AT_ONCE, "took {:?}", asked.elapsed());
    drop(slow);
    server.stop();
}

//! What the console costs the server, with a million objects in 5,000 buckets. What it costs the
//! browser is measured by `tests/console`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use crc_fast::CrcAlgorithm;
use serde_json::json;

use super::object_section::plan;
use super::policies_section::call;
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Credentials, Endpoint, Kind, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] =
    &["console-overview", "console-objects", "console-narrow", "console-idle", "console-upload"];

const BUCKETS: usize = 5_000;
const OBJECTS: u64 = 1_000_000;
/// The bucket with the objects; the last by name, so that all others are looked at before it.
const BUCKET: &str = "used";
/// How often an open tab asks.
const BEAT: Duration = Duration::from_secs(5);
const LIMIT: Duration = Duration::from_secs(30);

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let s3 = Client::new(server.endpoint(), PayloadSigning::Unsigned);
    for number in 1..BUCKETS {
        block(async { Ok(s3.create_bucket(&format!("other-{number}"), LIMIT).await?) })?;
    }
    let objects = Plan { objects: OBJECTS, size: 64, ..plan(bench, &server, Kind::Get, BUCKET) };
    prepare(server.endpoint(), &objects)?;
    // What filling has left to do in the background would count as well.
    server.stop()?;
    let server = drive.start(&bench.binary)?;
    until_quiet(&server)?;
    let root = sign_in(&server, server.endpoint().credentials.as_ref().context("no key")?)?;
    let narrow = sign_in(&server, &narrow_key(&server)?)?;
    let unsigned = Endpoint { credentials: None, ..server.management().clone() };
    let console = Client::new(&unsigned, PayloadSigning::Unsigned);
    let page = format!("prefix={}", objects.keys.prefix);
    for (name, cookie, path, query) in [
        ("console-overview", &root, "/api/v1/overview", ""),
        ("console-objects", &root, "/api/v1/buckets/used/objects", &*page),
        ("console-narrow", &narrow, "/api/v1/buckets", ""),
    ] {
        let headers = [("cookie", cookie.as_str()), ("x-coffer-console", "poll")];
        let get = Request { method: "GET", path, query, headers: &headers, ..Request::default() };
        let answer = call(&console, get)?;
        let listed = answer["entries"].as_array().map_or(200, Vec::len);
        anyhow::ensure!(listed == 200, "a page has {listed} objects");
        let rounds = (0..5).map(|_| cpu_ms(&server, &console, get, 400, Duration::ZERO));
        let rounds = rounds.collect::<Result<Vec<_>, _>>()?;
        report.add(Reading {
            name,
            value: median(&rounds),
            scale: 1.0,
            detail: spread(&rounds, 2),
        });
        if name == "console-overview" && bench.wants("console-idle") {
            report.add(idle(&server, &console, get)?);
        }
    }
    report.add(upload(&server, &console, &root)?);
    server.stop()
}

/// Waits for the end of what a start does in the background, for five minutes at most.
fn until_quiet(server: &Server) -> anyhow::Result<()> {
    for _ in 0..20 {
        let before = server.usage()?.cpu;
        std::thread::sleep(3 * BEAT);
        if server.usage()?.cpu.saturating_sub(before) <= Duration::from_millis(50) {
            return Ok(());
        }
    }
    anyhow::bail!("the server is busy without any request")
}

/// A minute with an open overview, less what the server uses by itself.
fn idle(server: &Server, console: &Client, get: Request<'_>) -> anyhow::Result<Reading> {
    let percent = |ms: f64, of: Duration| ms / of.as_secs_f64() / 10.0;
    let with = percent(cpu_ms(server, console, get, 12, BEAT)?, BEAT);
    let (began, before) = (Instant::now(), server.usage()?.cpu);
    std::thread::sleep(12 * BEAT);
    let used = server.usage()?.cpu.saturating_sub(before);
    let without = percent(used.as_secs_f64() * 1e3, began.elapsed());
    let detail = format!("{with:.3} % with a tab, {without:.3} % without");
    Ok(Reading { name: "console-idle", value: with - without, scale: 1.0, detail })
}

/// The same 8 MiB with the same checksum through both ports, in turn.
fn upload(server: &Server, console: &Client, cookie: &str) -> anyhow::Result<Reading> {
    let (s3, body) = (Client::new(server.endpoint(), PayloadSigning::Unsigned), vec![7; 8 << 20]);
    let sum = crc_fast::checksum(CrcAlgorithm::Crc64Nvme, &body).to_be_bytes();
    let sum = base64_simd::STANDARD.encode_to_string(sum);
    let headers =
        [("x-amz-checksum-crc64nvme", &*sum), ("cookie", cookie), ("x-coffer-console", "1")];
    let put =
        |path, headers| Request { method: "PUT", path, body: &body, headers, ..Request::default() };
    let mut ratios = Vec::new();
    for _ in 0..7 {
        let direct = cpu_ms(server, &s3, put("/used/film", &headers[..1]), 40, Duration::ZERO)?;
        ratios.push(
            cpu_ms(server, console, put("/s3/used/film", &headers), 40, Duration::ZERO)? / direct,
        );
    }
    Ok(Reading {
        name: "console-upload",
        value: median(&ratios),
        scale: 1.0,
        detail: spread(&ratios, 2),
    })
}

/// The server's CPU time for each of so many requests, and the pause after it.
fn cpu_ms(
    server: &Server,
    client: &Client,
    request: Request<'_>,
    times: u32,
    pause: Duration,
) -> anyhow::Result<f64> {
    let before = server.usage()?.cpu;
    block(async {
        let mut connection = client.connection(64 << 10);
        for _ in 0..times {
            client.call_on(&mut connection, request, LIMIT).await?;
            std::thread::sleep(pause);
        }
        Ok(())
    })?;
    Ok((server.usage()?.cpu.saturating_sub(before) / times).as_secs_f64() * 1e3)
}

/// The key of a user who may use one bucket.
fn narrow_key(server: &Server) -> anyhow::Result<Credentials> {
    let resource = format!("arn:aws:s3:::{BUCKET}/${{aws:username}}/*");
    let statement = json!({ "Effect": "Allow", "Action": "s3:*", "Resource": resource });
    super::policies_section::user_with(server, &[statement])
}

/// Returns the cookie. By hand, because the load client reads no headers.
fn sign_in(server: &Server, key: &Credentials) -> anyhow::Result<String> {
    let body = json!({ "name": key.access_key, "password": key.secret_key }).to_string();
    let mut stream = TcpStream::connect(server.management().address)?;
    let head = "POST /api/v1/session HTTP/1.0\r\nhost: localhost\r\nx-coffer-console: 1";
    write!(stream, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let cookie =
        answer.lines().find_map(|line| line.strip_prefix("set-cookie: ")?.split(';').next());
    cookie.map(str::to_owned).with_context(|| format!("not signed in: {answer}"))
}

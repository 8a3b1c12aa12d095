//! The verification of a primary and its standby that have the same million versions.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::ensure;
use serde_json::Value;

use super::backlog_section::pair;
use super::object_section::{megabytes, plan};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Kind, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] = &["site-verify-time", "site-verify-bytes"];

const BUCKET: &str = "mirrored";

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let objects: u64 = if bench.quick { 20_000 } else { 1_000_000 };
    let own = Drive::new(&bench.dir)?;
    let other = own.sibling(&bench.dir)?;
    let (primary, standby) = (own.start(&bench.binary)?, other.start(&bench.binary)?);
    let filling = Plan { size: 16, objects, ..plan(bench, &primary, Kind::Put, BUCKET) };
    prepare(primary.endpoint(), &filling)?;
    let passed = Arc::new(AtomicU64::new(0));
    let url = relay(standby.endpoint().address.to_string(), Arc::clone(&passed))?;
    pair(bench, &primary, &url, &other, "2h")?;

    let (before, began) = (passed.load(Ordering::Relaxed), Instant::now());
    let result = primary.command(&bench.binary, &["site", "verify", "--json"])?;
    let (seconds, sent) = (began.elapsed().as_secs_f64(), passed.load(Ordering::Relaxed) - before);
    let compared = serde_json::from_str::<Value>(&result)?["comparedVersions"].take();
    ensure!(compared == objects, "it has compared {compared} versions, not {objects}");

    let (sent, listed) = (megabytes(sent), megabytes(listing_bytes(&standby, objects)?));
    let readings = [
        (NAMES[0], seconds, format!("{objects} versions")),
        (NAMES[1], sent / listed, format!("{sent:.2} MB, and {listed:.1} MB for the listing")),
    ];
    for (name, value, detail) in readings {
        if bench.wants(name) {
            report.add(Reading { name, value, scale: 1.0, detail });
        }
    }
    standby.stop()?;
    primary.stop()
}

/// The bodies of all pages of `ListObjectVersions`.
fn listing_bytes(server: &Server, versions: u64) -> anyhow::Result<u64> {
    block(async {
        let client = Client::new(server.endpoint(), PayloadSigning::Unsigned);
        let (path, mut query) = (format!("/{BUCKET}"), "versions=".to_owned());
        let (mut bytes, mut seen) = (0, 0);
        loop {
            let request =
                Request { method: "GET", path: &path, query: &query, ..Request::default() };
            let page = String::from_utf8(client.call(request, Duration::from_mins(1)).await?)?;
            bytes += page.len() as u64;
            seen += page.matches("<Version>").count() as u64;
            let next =
                page.split_once("<NextKeyMarker>").and_then(|(_, rest)| rest.split_once('<'));
            match next {
                Some((key, _)) if !key.is_empty() => query = format!("key-marker={key}&versions="),
                _ => break,
            }
        }
        ensure!(seen == versions, "the listing has {seen} versions, not {versions}");
        Ok(bytes)
    })
}

/// Starts a relay that counts the bytes of both directions, and returns its URL. It ends with the process.
fn relay(to: String, passed: Arc<AtomicU64>) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}", listener.local_addr()?);
    thread::spawn(move || {
        for near in listener.incoming().flatten() {
            // The primary reports a connection that fails.
            connect(near, &to, &passed).ok();
        }
    });
    Ok(url)
}

fn connect(near: TcpStream, to: &str, passed: &Arc<AtomicU64>) -> io::Result<()> {
    let far = TcpStream::connect(to)?;
    for (mut from, mut to) in [(near.try_clone()?, far.try_clone()?), (far, near)] {
        to.set_nodelay(true)?;
        let passed = Arc::clone(passed);
        thread::spawn(move || {
            let mut buffer = [0; 8 << 10];
            while let Ok(length @ 1..) = from.read(&mut buffer)
                && to.write_all(&buffer[..length]).is_ok()
            {
                passed.fetch_add(length as u64, Ordering::Relaxed);
            }
            to.shutdown(Shutdown::Write).ok();
        });
    }
    Ok(())
}

//! Waiting for servers: until a condition holds, until they are healthy, until they are idle.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use coffer_mgmt_api::Drives;

use super::block;
use super::server::Server;
use crate::load::{Client, Endpoint, PayloadSigning, Request};
use crate::process::Usage;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Repeats `attempt` until it succeeds. Fails at once if the server has ended.
pub(super) fn retry<T>(
    server: &Server,
    timeout: Duration,
    attempt: impl Fn() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    loop {
        let result = attempt();
        if result.is_ok() || began.elapsed() > timeout {
            return result.with_context(|| format!("timed out after {timeout:?}"));
        }
        ensure!(server.usage().is_ok(), "the server ended while starting");
        thread::sleep(POLL_INTERVAL);
    }
}

/// An anonymous GET on the management port.
pub(super) fn probe(server: &Server, path: &str) -> anyhow::Result<Vec<u8>> {
    let endpoint = Endpoint { credentials: None, ..server.management().clone() };
    let client = Client::new(&endpoint, PayloadSigning::Unsigned);
    let request = Request { method: "GET", path, ..Request::default() };
    block(async { client.call(request, PROBE_TIMEOUT).await.context(path.to_owned()) })
}

/// Waits until `coffer status` would report a healthy store.
pub(super) fn until_healthy(server: &Server, timeout: Duration) -> anyhow::Result<()> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let request = Request { method: "GET", path: "/api/v1/drives", ..Request::default() };
    retry(server, timeout, || {
        let health: serde_json::Value = serde_json::from_slice(&probe(server, "/healthz")?)?;
        ensure!(health["state"] == "serving", "failing checks: {}", health["failing_checks"]);
        let body = block(async { Ok(client.call(request, PROBE_TIMEOUT).await?) })?;
        let drives: Drives = serde_json::from_slice(&body)?;
        ensure!(drives.are_healthy(), "redundancy is not verified yet");
        Ok(())
    })
}

/// Waits until the processes together use at most a twentieth of a core for `interval`. Returns
/// false after `timeout`.
pub(super) fn until_idle(
    pids: &[u32],
    interval: Duration,
    timeout: Duration,
) -> anyhow::Result<bool> {
    let began = Instant::now();
    while began.elapsed() < timeout {
        let before = Usage::of(pids)?.cpu;
        thread::sleep(interval);
        if Usage::of(pids)?.cpu.saturating_sub(before) <= interval / 20 {
            return Ok(true);
        }
    }
    Ok(false)
}

//! `coffer health`: the readiness probe, for images that have neither a shell nor curl.

use std::time::Duration;

use coffer_cli_common::failure::Failure;
use coffer_http_client::http::HttpClient;
use coffer_http_client::tls::Trust;
use hyper::body::Bytes;
use hyper::{Request, header};
use serde::Deserialize;

use super::call_error::CallError;
use super::{RemoteArgs, connect, management_url, runtime};
use crate::output::print;

/// Less than the image's `HEALTHCHECK` waits, so that its log has the reason.
const TIMEOUT: Duration = Duration::from_secs(4);

/// The part of `/healthz` that is put into words.
#[derive(Deserialize)]
struct Health {
    state: String,
    start_phase: Option<String>,
    write_refusal: Option<String>,
    damaged: u64,
    failing_checks: Vec<String>,
    /// Absent under a host name that is not in `management.names`.
    #[serde(default)]
    checks: Vec<Check>,
}

#[derive(Deserialize)]
struct Check {
    name: String,
    message: Option<String>,
}

/// Runs the command for a server that connection options name.
pub(crate) fn health_at(server: &RemoteArgs, json: bool) -> Result<(), Failure> {
    probe(&server.url()?, json)
}

pub(super) fn probe(url: &str, json: bool) -> Result<(), Failure> {
    let endpoint = management_url(url)?;
    let client = connect(endpoint.clone(), endpoint, Some(Trust::anybody()))?;
    let asked = runtime()?.block_on(async { tokio::time::timeout(TIMEOUT, ask(&client)).await });
    let (is_ready, body) = match asked {
        Ok(Err(CallError::Unreachable(_, why))) => {
            return Err(Failure::failed(format!(
                "cannot connect to {url} ({why}): start the server, or specify its data directory"
            )));
        }
        Ok(answer) => answer?,
        Err(_) => return Err(CallError::TimedOut(url.to_owned(), TIMEOUT.as_secs()).into()),
    };
    let Health { state, start_phase, write_refusal, damaged, failing_checks, checks } =
        serde_json::from_slice(&body).map_err(|_| {
            Failure::failed(format!(
                "{url} is not a Coffer server: specify the server's data directory"
            ))
        })?;
    let damage =
        (damaged > 0).then(|| format!("corruption reports: {damaged}, see `coffer status`"));
    let failing = (!failing_checks.is_empty())
        .then(|| format!("failing checks: {}", failing_checks.join(", ")));
    let cluster =
        checks.into_iter().find(|check| check.name == "cluster").and_then(|check| check.message);
    let words =
        [Some(state), start_phase, cluster, write_refusal, damage, failing].into_iter().flatten();
    let words = words.collect::<Vec<_>>().join("; ");
    if json {
        print(&format!("{}\n", String::from_utf8_lossy(&body)))?;
    } else if is_ready {
        print(&format!("{words}\n"))?;
    }
    if is_ready { Ok(()) } else { Err(Failure::failed(format!("not ready: {words}"))) }
}

async fn ask(client: &HttpClient) -> Result<(bool, Bytes), CallError> {
    let failed = |error| CallError::of_http(client, error);
    let request = Request::get("/healthz").header(header::HOST, "localhost").body(Bytes::new());
    let response = client.send(request.expect("constants")).await.map_err(failed)?;
    Ok((response.status().is_success(), response.bytes(1 << 20).await.map_err(failed)?))
}

//! A server with a repository of each format, and clients for it.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use anyhow::Context;

use crate::goals::Bench;
use crate::goals::server::{Drive, Server};
use crate::latency::Latencies;
use crate::load::{Client, Endpoint, PayloadSigning, Request};

/// Long enough for the first search, which builds the index.
const LIMIT: Duration = Duration::from_mins(5);

pub(super) struct Call {
    method: &'static str,
    target: String,
    body: Vec<u8>,
    pub(super) content_type: &'static str,
}

impl Call {
    pub(super) fn new(method: &'static str, target: String, body: Vec<u8>) -> Self {
        Self { method, target, body, content_type: "application/octet-stream" }
    }

    pub(super) fn get(target: &str) -> Self {
        Self::new("GET", target.to_owned(), Vec::new())
    }
}

pub(super) struct Tools {
    pub(super) server: Server,
    token: String,
}

impl Tools {
    /// Each repository is named as its format.
    pub(super) fn start(bench: &Bench, drive: &Drive) -> anyhow::Result<Self> {
        let server = drive.start(&bench.binary)?;
        if !server.command(&bench.binary, &["registry", "list"])?.contains("cargo") {
            for format in ["cargo", "npm", "pypi", "oci"] {
                server
                    .command(&bench.binary, &["registry", "create", format, "--format", format])?;
            }
        }
        let key = server.endpoint().credentials.as_ref().context("the server has a key")?;
        Ok(Self { token: format!("Bearer {}:{}", key.access_key, key.secret_key), server })
    }

    /// How many commands the store has applied.
    pub(super) fn commands(&self) -> anyhow::Result<f64> {
        self.metric("coffer_commands_applied_total")
    }

    /// The value of a metric without labels.
    pub(super) fn metric(&self, name: &str) -> anyhow::Result<f64> {
        let client = Client::new(self.server.management(), PayloadSigning::Unsigned);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let request = Request { method: "GET", path: "/metrics", ..Request::default() };
        let text = String::from_utf8(runtime.block_on(client.call(request, LIMIT))?)?;
        let found = text.lines().find_map(|it| it.strip_prefix(name)?.strip_prefix(' '));
        Ok(found.with_context(|| format!("the server has no metric {name}"))?.parse()?)
    }

    /// Makes so many calls with so many clients. Returns the server's CPU time for one, in microseconds.
    pub(super) fn cost(
        &self,
        count: usize,
        clients: usize,
        call: impl Fn(usize) -> Call,
    ) -> anyhow::Result<f64> {
        let before = self.server.usage()?.cpu;
        self.latencies(count, clients, call)?;
        Ok(self.server.usage()?.cpu.saturating_sub(before).as_secs_f64() * 1e6 / count as f64)
    }

    /// Makes the calls like [`Self::cost`], and returns how long they took. Any error ends the run.
    pub(super) fn latencies(
        &self,
        count: usize,
        clients: usize,
        call: impl Fn(usize) -> Call,
    ) -> anyhow::Result<Latencies> {
        let latencies = RefCell::new(Latencies::default());
        let s3 = Client::new(self.server.endpoint(), PayloadSigning::Signed);
        let unsigned = Endpoint { credentials: None, ..self.server.endpoint().clone() };
        let (tool, next) = (Client::new(&unsigned, PayloadSigning::Unsigned), Cell::new(0));
        let work = async || {
            let mut connection = s3.connection(0);
            while next.get() < count {
                let Call { method, target, body, content_type } =
                    call(next.replace(next.get() + 1));
                let (path, query) = target.split_once('?').unwrap_or((&target, ""));
                let all = [("content-type", content_type), ("authorization", &*self.token)];
                let is_tool = path.starts_with("/r/") || path.starts_with("/v2/");
                let (client, headers) = if is_tool { (&tool, &all[..]) } else { (&s3, &[][..]) };
                let request = Request { method, path, query, body: &body, headers, chunked: false };
                let began = Instant::now();
                client
                    .call_on(&mut connection, request, LIMIT)
                    .await
                    .with_context(|| target.clone())?;
                latencies.borrow_mut().record(began.elapsed());
            }
            anyhow::Ok(())
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(futures::future::try_join_all((0..clients).map(|_| work())))?;
        Ok(latencies.into_inner())
    }
}

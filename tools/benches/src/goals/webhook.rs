//! A webhook in this process that only counts its events, and the calls that make Coffer send to it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};

use super::policies_section::call;
use super::server::Server;
use crate::load::{Client, PayloadSigning, Request};

/// Dropping it closes its port.
pub(super) struct Webhook {
    pub(super) url: String,
    events: Arc<AtomicU64>,
    _runtime: Runtime,
}

impl Webhook {
    pub(super) fn start() -> anyhow::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0"))?;
        let (url, events) = (format!("http://{}", listener.local_addr()?), Arc::default());
        runtime.spawn(serve(listener, Arc::clone(&events)));
        Ok(Self { url, events, _runtime: runtime })
    }

    pub(super) fn events(&self) -> u64 {
        self.events.load(Ordering::Relaxed)
    }

    /// Makes Coffer announce the new objects of a bucket here.
    pub(super) fn subscribe(&self, server: &Server, bucket: &str) -> anyhow::Result<()> {
        let target = json!({"name": "hook", "kind": "webhook", "settings": {"url": self.url}});
        manage(server, "POST", "targets", Some(target))?;
        let rules = json!({"rules": [{"target": "hook", "events": ["s3:ObjectCreated:*"]}]});
        manage(server, "PUT", &format!("buckets/{bucket}/notifications"), Some(rules)).map(drop)
    }
}

async fn serve(listener: TcpListener, events: Arc<AtomicU64>) {
    while let Ok((stream, _)) = listener.accept().await {
        let events = Arc::clone(&events);
        let service = service_fn(move |request| count(Arc::clone(&events), request));
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

async fn count(
    events: Arc<AtomicU64>,
    request: hyper::Request<Incoming>,
) -> hyper::Result<hyper::Response<String>> {
    let body = request.into_body().collect().await?.to_bytes();
    let records = memchr::memmem::find_iter(&body, b"\"eventName\"").count();
    events.fetch_add(records as u64, Ordering::Relaxed);
    Ok(hyper::Response::default())
}

/// Calls the management API.
pub(super) fn manage(
    server: &Server,
    method: &'static str,
    path: &str,
    body: Option<Value>,
) -> anyhow::Result<Value> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let (path, body) =
        (format!("/api/v1/{path}"), body.map(|it| it.to_string()).unwrap_or_default());
    call(&client, Request { method, path: &path, body: body.as_bytes(), ..Request::default() })
}

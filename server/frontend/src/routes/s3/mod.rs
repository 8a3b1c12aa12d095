//! The S3 port: what happens to a request before and after the gateway.
//!
//! ```text
//! request ─► probe? ─► head small enough? ─► engine open? ─► gateway ─► too slow? ─► answer
//!               │             │                   │                        │
//!             health         400                 503                      400
//! ```
//! Every response, except those of probes, carries a request id, is counted, and is logged in one
//! line.

mod monitoring;
mod waiting_page;

use std::future::Future;
use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use coffer_access::Client;
use coffer_environment::config::BodyLimits;
use coffer_http_common::boxed_in_place;
use coffer_package_registries::is_registry_path;
use coffer_s3_gateway::Visitor;
use coffer_types::RequestId;
use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::{HeaderMap, Method, Request, Response, StatusCode, header};

pub use self::monitoring::{Details, DetailsDenied};
use crate::http::body::{CountedBody, InboundBody, Progress, RequestBody, ResponseBody, TooSlow};
use crate::http::connections::RunningRequest;
use crate::http::forwarded::ClientResolver;
use crate::http::listener::Handler;
use crate::http::response::{self, REQUEST_ID_HEADER, RequestIds, S3Error};
use crate::observability::access_log::{Addressing, Exchange, Operation};
use crate::observability::health::{self, Lifecycle};
use crate::observability::metrics::Metrics;
use crate::observability::starting::RejectedWhileStarting;
use crate::reports::logs::BucketLogs;
use crate::routes::cluster::{Origin, Port, Router};
use crate::routes::shares::{self, ShareErrorCode};

/// The body of a response; that of a probe leaves no line in the log.
pub(crate) type Counted = CountedBody<Option<Exchange>>;

/// The protocols of the S3 port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// S3, IAM and STS.
    S3,
    /// A package registry.
    Registry,
    /// A share link.
    Share,
}

/// Handles the requests of all protocols.
pub trait Backend: Send + Sync + 'static {
    /// Whether the path or the host name of a request is that of a registry.
    fn has_registry_for<B>(&self, request: &Request<B>) -> bool;

    /// Whether this node knows a bucket of this name.
    fn has_bucket(&self, name: &str) -> bool;

    /// The access logs of buckets.
    fn bucket_logs(&self) -> Option<&Arc<BucketLogs>> {
        None
    }

    /// Whether the credentials of a request allow it to read these details.
    fn authorize_details(&self, _: &Parts, _: Client, _: Details) -> Result<(), DetailsDenied> {
        Err(DetailsDenied::Unauthenticated)
    }

    /// Decides where requests run; `None` without peers.
    fn router(&self) -> Option<&Router>;

    /// Whether only the leader of a cluster may handle a request.
    fn needs_leader<B: 'static>(
        &self,
        request: &Request<B>,
        protocol: Protocol,
    ) -> BoxFuture<'static, bool>;

    /// Handles one request. Its id is in the extensions.
    fn call(
        &self,
        request: Request<RequestBody>,
        protocol: Protocol,
    ) -> impl Future<Output = Response<ResponseBody>> + Send;
}

/// The settings of the S3 handler.
#[derive(Clone, Debug)]
pub struct S3HandlerConfig {
    /// Domains whose subdomains name buckets, for the S3 API or as websites.
    pub domains: Vec<String>,
    /// Whether anyone may read health details and metrics.
    pub has_public_metrics: bool,
    /// Bytes of a request's line and headers.
    pub header_bytes: usize,
    /// How slowly a client may send a body.
    pub body_limits: BodyLimits,
    /// Where request ids begin.
    pub first_request: u64,
    /// Which proxies are trusted to say where requests come from.
    pub client_resolver: Arc<ClientResolver>,
}

/// The S3 port.
pub struct S3Handler<F> {
    backend: ArcSwapOption<F>,
    lifecycle: Arc<Lifecycle>,
    metrics: Arc<Metrics>,
    config: S3HandlerConfig,
    requests: RequestIds,
}

impl<F: Backend> S3Handler<F> {
    /// A handler that returns 503 until [`Self::open`].
    pub fn new(config: S3HandlerConfig, lifecycle: Arc<Lifecycle>, metrics: Arc<Metrics>) -> Self {
        let requests = RequestIds::from(config.first_request);
        Self { backend: ArcSwapOption::empty(), lifecycle, metrics, config, requests }
    }

    /// Lets requests through.
    pub fn open(&self, backend: impl Into<Arc<F>>) {
        self.backend.store(Some(backend.into()));
    }

    /// Returns 503 again, while the store is reopened.
    pub fn close(&self) {
        self.backend.store(None);
    }

    /// Whether only the leader of a cluster may handle a request. If in doubt, it is.
    pub(crate) fn needs_leader<B: 'static>(
        &self,
        request: &Request<B>,
    ) -> BoxFuture<'static, bool> {
        match self.backend.load().as_deref() {
            Some(backend) => backend.needs_leader(request, self.protocol(request)),
            None => std::future::ready(true).boxed(),
        }
    }

    /// On the host name of a bucket or a repository, every path belongs to it.
    fn protocol<B>(&self, request: &Request<B>) -> Protocol {
        let path = request.uri().path();
        // The host names of repositories are not known while the store starts.
        let is_registry = match self.backend.load().as_deref() {
            Some(backend) => backend.has_registry_for(request),
            None => is_registry_path(path),
        };
        // The console's requests below `/s3/` also arrive here.
        let is_share =
            shares::matches_path(path) && request.extensions().get::<Visitor>().is_none();
        if !(is_registry || is_share) || names_bucket(request, &self.config.domains) {
            Protocol::S3
        } else if is_registry {
            Protocol::Registry
        } else {
            Protocol::Share
        }
    }

    async fn respond(
        &self,
        request: Request<InboundBody>,
        client: Client,
        id: RequestId,
        protocol: Protocol,
        progress: &Arc<Progress>,
    ) -> Response<ResponseBody> {
        let backend = self.backend.load_full();
        let refuse = |error: S3Error| error.into_response(id, protocol == Protocol::Registry);
        if head_bytes(&request) > self.config.header_bytes {
            return refuse(S3Error::HEADERS_TOO_LARGE);
        }
        let unavailable = |error: S3Error, wants_page: bool| {
            if wants_page { waiting_page::respond(error.message()) } else { refuse(error) }
        };
        let Some(backend) = backend else {
            let mut response = unavailable(S3Error::STARTING, waiting_page::is_wanted(&request));
            response.extensions_mut().insert(RejectedWhileStarting);
            return response;
        };
        let body_limits = self.config.body_limits;
        let mut request =
            request.map(|body| RequestBody::new(body, body_limits, Arc::clone(progress)));
        request.extensions_mut().insert(id);
        // In a box, because it is large: otherwise each connection would hold and copy its bytes.
        let answer: BoxFuture<'_, _> = match backend.router() {
            None => boxed_in_place(|| backend.call(request, protocol)),
            Some(router) => {
                // The barrier may reveal a new repository, so the protocol is determined again.
                let serve = |request| {
                    let protocol = self.protocol(&request);
                    boxed_in_place(|| backend.call(request, protocol)) as BoxFuture<'_, _>
                };
                let origin = Origin { port: Port::S3, client };
                let wants_page = waiting_page::is_wanted(&request);
                router
                    .route(request, origin, |request| self.needs_leader(request), serve)
                    .unwrap_or_else(move |error| {
                        unavailable(S3Error::unavailable(error.message()), wants_page)
                    })
                    .boxed()
            }
        };
        // A panic ends this request only. An index that was damaged while it is open is one cause.
        let Ok(response) = AssertUnwindSafe(answer).catch_unwind().await else {
            self.lifecycle.note_panic();
            return refuse(S3Error::PANICKED);
        };
        // Whatever error the gateway returned for the incomplete body, the cause was the slow
        // client.
        let error = match progress.too_slow() {
            Some(_) if response.status().is_success() || response.status().is_redirection() => {
                return response;
            }
            Some(TooSlow::Stalled) => S3Error::REQUEST_TIMEOUT,
            Some(TooSlow::BelowRate) => S3Error::BELOW_RATE,
            None => return response,
        };
        let mut timeout = refuse(error);
        copy_cors_headers(response.headers(), timeout.headers_mut());
        timeout
    }

    /// Handles a request of this client, counts it, and logs it.
    pub(crate) async fn serve(
        &self,
        mut request: Request<InboundBody>,
        client: Client,
    ) -> Response<Counted> {
        let id = self.requests.next();
        let mut exchange = Exchange::begin(Arc::clone(&self.metrics), &request, id, client);
        let protocol = self.protocol(&request);
        if protocol == Protocol::S3 {
            let bucket = host_bucket(&request, &self.config.domains);
            exchange.addressing = bucket.map_or(Addressing::PathStyle, Addressing::VirtualHost);
            if let Some(logs) = self.backend.load().as_deref().and_then(F::bucket_logs) {
                exchange.log_to_bucket(logs, &mut request);
            }
        }
        request.extensions_mut().insert(client);
        exchange.trace(self.lifecycle.traces.as_ref(), &request);
        let mut response = exchange
            .in_span(std::pin::pin!(self.respond(
                request,
                client,
                id,
                protocol,
                exchange.progress()
            )))
            .await;
        if !response.headers().contains_key(REQUEST_ID_HEADER) {
            response.headers_mut().insert(REQUEST_ID_HEADER, response::id_value(id));
        }
        if let Some(ShareErrorCode(code)) = response.extensions().get() {
            let op = response.extensions().get::<Operation>().map_or("none", |op| op.0);
            self.metrics.count_share_error(op, code);
        }
        exchange.record_response(&mut response);
        response.map(|body| CountedBody::new(body, Some(exchange)))
    }

    fn probe<B>(&self, request: &Request<B>, client: Client) -> Option<Response<ResponseBody>> {
        let path = request.uri().path();
        let of_minio = path.strip_prefix("/minio/health/");
        let name = of_minio.or_else(|| path.strip_prefix("/-/"))?;
        let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
        if !is_read || names_bucket(request, &self.config.domains) {
            return None;
        }
        let authorize = |details| self.authorize_details(request, client, details);
        let has_details = || authorize(Details::Health).is_ok();
        match name {
            _ if of_minio.is_some() => self.minio_probe(request, name),
            "live" => Some(health::live(&self.lifecycle)),
            "ready" => Some(health::ready(&self.lifecycle)),
            "primary" => Some(health::primary(&self.lifecycle)),
            "health" => Some(monitoring::health(&self.lifecycle, has_details())),
            "can-stop" => Some(monitoring::can_stop(&self.lifecycle, has_details())),
            "metrics" => Some(monitoring::metrics(&self.metrics, authorize(Details::Metrics))),
            _ => None,
        }
    }

    fn authorize_details<B>(
        &self,
        request: &Request<B>,
        client: Client,
        details: Details,
    ) -> Result<(), DetailsDenied> {
        if self.config.has_public_metrics {
            return Ok(());
        }
        if !request.headers().contains_key(header::AUTHORIZATION) {
            return Err(DetailsDenied::Unauthenticated);
        }
        let backend = self.backend.load_full().ok_or(DetailsDenied::Starting)?;
        let (mut head, ()) = Request::new(()).into_parts();
        head.method.clone_from(request.method());
        head.uri.clone_from(request.uri());
        head.headers.clone_from(request.headers());
        backend.authorize_details(&head, client, details)
    }

    /// MinIO's probes, unless their paths belong to a bucket or a repository.
    fn minio_probe<B>(&self, request: &Request<B>, name: &str) -> Option<Response<ResponseBody>> {
        let query = request.uri().query().unwrap_or_default();
        let is_taken = match self.backend.load().as_deref() {
            Some(backend) => backend.has_bucket("minio") || backend.has_registry_for(request),
            // Buckets are not known yet, and a download must not get a probe's text as its object.
            None => request.headers().contains_key(header::AUTHORIZATION) || !query.is_empty(),
        };
        match name {
            _ if is_taken => None,
            "live" => Some(health::live(&self.lifecycle)),
            "cluster" | "cluster/read" if query.split('&').any(|it| it == "maintenance=true") => {
                let mut response =
                    monitoring::can_stop(&self.lifecycle, self.config.has_public_metrics);
                if !response.status().is_success() {
                    *response.status_mut() = StatusCode::PRECONDITION_FAILED;
                }
                Some(response)
            }
            "cluster" => Some(health::writable(&self.lifecycle)),
            "ready" | "cluster/read" => Some(health::ready(&self.lifecycle)),
            _ => None,
        }
    }
}

impl<F: Backend> Handler for S3Handler<F> {
    type Body = Counted;

    async fn handle(
        &self,
        mut request: Request<Incoming>,
        peer: SocketAddr,
        _running: &RunningRequest,
    ) -> Response<Counted> {
        let client = self.config.client_resolver.client(&mut request, peer);
        let mut response = match self.probe(&request, client) {
            Some(answer) => answer.map(|body| CountedBody::new(body, None)),
            None => self.serve(request.map(InboundBody::Direct), client).await,
        };
        self.lifecycle.close_if_unready(&mut response);
        response
    }
}

impl crate::http::body::Ending for Option<Exchange> {
    fn ended(self, sent: u64, error: Option<String>) {
        if let Some(exchange) = self {
            exchange.ended(sent, error);
        }
    }
}

/// Lets a page of another origin read an error that replaces the gateway's response.
fn copy_cors_headers(from: &HeaderMap, to: &mut HeaderMap) {
    for (name, value) in from {
        if name == header::VARY || name.as_str().starts_with("access-control-") {
            to.append(name, value.clone());
        }
    }
}

/// Bytes of a request's line and headers, as sent over the network.
fn head_bytes<B>(request: &Request<B>) -> usize {
    let line = request.method().as_str().len() + request.uri().path().len();
    let query = request.uri().query().map_or(0, str::len);
    let headers = request.headers().iter();
    let headers: usize = headers.map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    line + query + headers + "  HTTP/1.1\r\n\r\n".len()
}

/// Whether the host is a subdomain of one of the domains, and so names a bucket.
fn names_bucket<B>(request: &Request<B>, domains: &[String]) -> bool {
    host_bucket(request, domains).is_some()
}

fn host_bucket<B>(request: &Request<B>, domains: &[String]) -> Option<String> {
    if domains.is_empty() {
        return None;
    }
    let from_header = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    let host = request.uri().host().or(from_header)?;
    // Cuts off the port. An IPv6 address without a port loses its end instead, but it is in no
    // domain anyway.
    let host = host.rsplit_once(':').map_or(host, |(name, _)| name).to_ascii_lowercase();
    // A dot at the end only says that the name is fully qualified.
    let host = host.strip_suffix('.').unwrap_or(&host);
    let names = domains.iter().filter_map(|it| host.strip_suffix(it.as_str())?.strip_suffix('.'));
    // One domain may lie below another.
    names.filter(|name| !name.is_empty()).min_by_key(|name| name.len()).map(str::to_owned)
}

#[cfg(test)]
mod tests;

//! The management port: probes, metrics, the pages of the console or else a status page, all
//! without a login; below `/api/` the management API, which requires a signature or a session; and
//! below `/s3/` the S3 API, for the console.

mod basic_health;
mod cluster;
mod sso_page;

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use coffer_access::Client;
use coffer_environment::config::BodyLimits;
use coffer_mgmt_server::ManagementApi;
use coffer_s3_gateway::Visitor;
use coffer_types::RequestId;
use http_body_util::BodyExt;
use hyper::body::{Body, Bytes, Incoming};
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, Request, Response, StatusCode};

use crate::http::allowed_hosts::{AllowedHosts, HostError};
use crate::http::body::{BoxError, CountedBody, InboundBody, RequestBody, ResponseBody};
use crate::http::connections::{PendingBody, RunningRequest};
use crate::http::forwarded::ClientResolver;
use crate::http::listener::Handler;
use crate::http::response::{self, RequestIds};
use crate::observability::access_log::Exchange;
use crate::observability::health::{self, Lifecycle};
use crate::observability::metrics::Metrics;
use crate::observability::starting::{self, RejectedWhileStarting};
use crate::routes::cluster::Router;
use crate::routes::console_assets::Packed;
use crate::routes::console_s3;
use crate::routes::s3::{Backend, S3Handler};
use crate::routes::status_page::{self, Addresses};

/// Paths that are answered under any host name: orchestrators and Prometheus use names of their
/// own, and these responses contain neither names nor contents of what is stored.
const OPEN_PATHS: [&str; 6] =
    ["/livez", "/readyz", "/primary", "/healthz", "/can-stop", "/metrics"];

/// Headers of every response, so that no other page can load it, show it in a frame, or learn the
/// address that a user comes from.
const SECURITY_HEADERS: [(HeaderName, HeaderValue); 4] = [
    (
        HeaderName::from_static("cross-origin-resource-policy"),
        HeaderValue::from_static("same-origin"),
    ),
    (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY")),
    (header::REFERRER_POLICY, HeaderValue::from_static("no-referrer")),
];

/// The management port.
pub struct ManagementHandler<F> {
    s3: Arc<S3Handler<F>>,
    lifecycle: Arc<Lifecycle>,
    metrics: Arc<Metrics>,
    addresses: Addresses,
    config: ManagementConfig,
    requests: RequestIds,
    open: ArcSwapOption<OpenApi>,
}

/// The API of a store while that is open.
struct OpenApi {
    api: ManagementApi,
    /// `None` without peers.
    router: Option<Arc<Router>>,
}

/// The settings of the management handler.
pub struct ManagementConfig {
    /// How slowly a client may send a body.
    pub body_limits: BodyLimits,
    /// Where request ids begin.
    pub first_request: u64,
    /// Which proxies are trusted to say where requests come from.
    pub client_resolver: Arc<ClientResolver>,
    /// Names that the port answers to.
    pub names: AllowedHosts,
    /// `None` in a build without the console.
    pub console: Option<&'static Packed>,
}

impl<F: Backend> ManagementHandler<F> {
    /// A port that reports `life`, and passes requests for bytes on to `s3`. Its API answers 503
    /// until [`Self::open`].
    pub fn new(
        s3: Arc<S3Handler<F>>,
        lifecycle: Arc<Lifecycle>,
        metrics: Arc<Metrics>,
        addresses: Addresses,
        config: ManagementConfig,
    ) -> Self {
        let requests = RequestIds::from(config.first_request);
        Self { s3, lifecycle, metrics, addresses, config, requests, open: ArcSwapOption::empty() }
    }

    /// Lets requests through to the API.
    pub fn open(&self, api: ManagementApi, router: Option<Arc<Router>>) {
        self.open.store(Some(Arc::new(OpenApi { api, router })));
    }

    /// Returns 503 again, while the store is reopened.
    pub fn close(&self) {
        self.open.store(None);
    }

    fn starting(&self, id: RequestId) -> Response<ResponseBody> {
        let state = starting::describe(&self.lifecycle.start_progress);
        let mut response = boxed(coffer_mgmt_server::starting(id, &state));
        response.extensions_mut().insert(RejectedWhileStarting);
        response
    }

    /// `running` is `None` for a request that another node has forwarded.
    async fn call(
        &self,
        request: Request<InboundBody>,
        client: Client,
        known: Result<(), HostError>,
        running: Option<&RunningRequest>,
    ) -> Response<ResponseBody> {
        let id = self.requests.next();
        let mut exchange = Exchange::management(&request, id, client);
        exchange.trace(self.lifecycle.traces.as_ref(), &request);
        let response = match (known, self.open.load_full()) {
            (Err(not), _) => boxed(coffer_mgmt_server::not_here(id, not.status(), not.to_string())),
            (Ok(()), None) => self.starting(id),
            (Ok(()), Some(open)) => {
                let progress = Arc::clone(exchange.progress());
                let request = request.map(|body| {
                    let body = RequestBody::new(body, self.config.body_limits, progress);
                    match running {
                        Some(running) => PendingBody::new(body, running).boxed_unsync(),
                        None => body.boxed_unsync(),
                    }
                });
                exchange.in_span(pin!(open.route(request, id, client))).await
            }
        };
        logged(response, exchange)
    }

    /// Passes a request on to the S3 gateway, if a signed-in user sent it.
    async fn forward_to_s3(
        &self,
        api: Option<&ManagementApi>,
        request: Request<InboundBody>,
        client: Client,
    ) -> Response<ResponseBody> {
        let id = self.requests.next();
        let visitor = match api {
            None => Err(self.starting(id)),
            Some(api) => api.visitor(&request, id, client).map_err(|refusal| boxed(*refusal)),
        };
        match visitor {
            Err(refusal) => logged(refusal, Exchange::management(&request, id, client)),
            Ok((visitor, session)) => {
                // Without a body there is nothing to guard, and the console reads the headers.
                let reads_headers = request.method() == Method::HEAD;
                let request = console_s3::to_s3_request(request, Visitor(visitor, session));
                let mut response = self.s3.serve(request, client).await;
                if !reads_headers {
                    console_s3::add_security_headers(response.status(), response.headers_mut());
                }
                response.map(BodyExt::boxed_unsync)
            }
        }
    }

    fn respond(&self, method: &Method, path: &str, headers: &HeaderMap) -> Response<ResponseBody> {
        let known = path == "/" || OPEN_PATHS.contains(&path);
        let reads = matches!(*method, Method::GET | Method::HEAD);
        if known && !reads {
            let text = "only GET and HEAD are allowed here\n";
            let mut response = response::text(StatusCode::METHOD_NOT_ALLOWED, text);
            let allowed = HeaderValue::from_static("GET, HEAD");
            response.headers_mut().insert(header::ALLOW, allowed);
            return response;
        }
        let console = || self.config.console.filter(|_| reads)?.respond(path, headers);
        match path {
            "/" => console()
                .unwrap_or_else(|| status_page::respond(&self.lifecycle.health(), &self.addresses)),
            "/livez" => health::live(&self.lifecycle),
            "/readyz" => health::ready(&self.lifecycle),
            "/primary" => health::primary(&self.lifecycle),
            "/healthz" => health::health(&self.lifecycle),
            "/can-stop" => health::can_stop(&self.lifecycle),
            "/metrics" => self.metrics.response(),
            _ => console().unwrap_or_else(|| {
                response::text(StatusCode::NOT_FOUND, "not found; the console is at /\n")
            }),
        }
    }
}

impl<F: Backend> Handler for ManagementHandler<F> {
    type Body = ResponseBody;

    async fn handle(
        &self,
        mut request: Request<Incoming>,
        peer: SocketAddr,
        running: &RunningRequest,
    ) -> Response<ResponseBody> {
        let client = self.config.client_resolver.client(&mut request, peer);
        let request = request.map(InboundBody::Direct);
        let known = self.config.names.check(request.uri(), request.headers());
        let path = request.uri().path();
        let mut response = match known {
            Err(HostError::OtherName(_))
                if path.starts_with(coffer_mgmt_api::ROOT)
                    && needs_signature(request.headers()) =>
            {
                self.call(request, client, Ok(()), Some(running)).await
            }
            known if path.starts_with(coffer_mgmt_api::ROOT) => {
                self.call(request, client, known, Some(running)).await
            }
            Err(not) if !OPEN_PATHS.contains(&path) => {
                response::with_type(not.status(), "text/plain; charset=utf-8", format!("{not}\n"))
            }
            Err(_)
                if path == "/healthz"
                    && matches!(*request.method(), Method::GET | Method::HEAD) =>
            {
                basic_health::response(&self.lifecycle)
            }
            _ if console_s3::matches_path(path) => self.route_to_s3(request, client).await,
            _ => self.respond(request.method(), path, request.headers()),
        };
        self.lifecycle.close_if_unready(&mut response);
        for (name, value) in SECURITY_HEADERS {
            response.headers_mut().insert(name, value);
        }
        response
    }
}

/// Writes the access log line when the response has been sent.
fn logged(mut response: Response<ResponseBody>, mut exchange: Exchange) -> Response<ResponseBody> {
    exchange.record_response(&mut response);
    response.map(|body| CountedBody::new(body, exchange).boxed_unsync())
}

fn boxed<B>(response: Response<B>) -> Response<ResponseBody>
where
    B: Body<Data = Bytes> + Send + 'static,
    BoxError: From<B::Error>,
{
    response.map(|body| body.map_err(BoxError::from).boxed_unsync())
}

/// Whether the API accepts this request only with a valid signature, which covers the host name and
/// which no web page can make. Cookies and signing in both need the console's header.
fn needs_signature(headers: &HeaderMap) -> bool {
    headers.contains_key(header::AUTHORIZATION)
        && !headers.contains_key(coffer_mgmt_api::CONSOLE_HEADER)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use coffer_storage_engine::engine::EngineStatus;

    use super::*;
    use crate::observability::health::tests::vitals;
    use crate::routes::gateway::Gateway;
    use crate::routes::s3::S3HandlerConfig;

    #[test]
    fn probes_answer_by_path_and_method() {
        let lifecycle = Arc::new(Lifecycle::begin());
        let metrics = Arc::new(Metrics::new(Arc::clone(&lifecycle)));
        let addresses = Addresses { s3: "http://127.0.0.1:9000".to_owned(), tls: false };
        let (body_limits, client_resolver) =
            (BodyLimits { idle: Duration::from_secs(1), min_rate: 0 }, Arc::default());
        let s3_handler = S3HandlerConfig {
            domains: Vec::new(),
            has_public_metrics: false,
            header_bytes: 8 << 10,
            body_limits,
            first_request: 1,
            client_resolver: Arc::clone(&client_resolver),
        };
        let s3 =
            S3Handler::<Gateway>::new(s3_handler, Arc::clone(&lifecycle), Arc::clone(&metrics));
        let config = ManagementConfig {
            body_limits,
            first_request: 7,
            client_resolver,
            names: AllowedHosts::default(),
            console: None,
        };
        let port = ManagementHandler::new(
            Arc::new(s3),
            Arc::clone(&lifecycle),
            metrics,
            addresses,
            config,
        );
        let headers = HeaderMap::new();
        let status = |method: &Method, path| port.respond(method, path, &headers).status().as_u16();
        for (path, starting) in
            [("/livez", 200), ("/readyz", 503), ("/healthz", 503), ("/metrics", 200), ("/", 200)]
        {
            assert_eq!(status(&Method::GET, path), starting, "{path}");
            assert_eq!(status(&Method::POST, path), 405, "{path}");
        }
        lifecycle
            .start_progress
            .enter(coffer_storage_engine::StartPhase::Replaying { commands: 7 });
        let phase = "replaying the write-ahead log, 7 commands so far";
        let pages = ["/healthz", "/"].map(|path| port.respond(&Method::GET, path, &headers));
        for response in pages.into_iter().chain([port.starting(RequestId(1))]) {
            let body = futures::FutureExt::now_or_never(response.into_body().collect());
            let body = body.expect("in memory").expect("complete").to_bytes();
            assert!(String::from_utf8_lossy(&body).contains(phase), "{body:?}");
        }
        lifecycle.serving(vitals(EngineStatus::default(), &[]));
        for path in ["/livez", "/readyz", "/healthz", "/metrics", "/"] {
            assert_eq!(status(&Method::GET, path), 200, "{path}");
            assert_eq!(status(&Method::HEAD, path), 200, "{path}");
        }
        assert_eq!(status(&Method::GET, "/etc/passwd"), 404);
    }
}

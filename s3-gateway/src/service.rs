//! The gateway as the server sees it: a request in, an answer out, never an error.

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use coffer_access::{Access, AuthType, Client, Store};
use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::sites::Sites;
use coffer_control_plane::{BucketSettings, Iam};
use coffer_http_common::boxed_in_place;
use coffer_http_common::paced::Paced;
use coffer_http_common::slots::Slots;
use coffer_storage_engine::ports::Runtime;
use coffer_types::{RequestId, telemetry};
use hyper::header::{CONNECTION, HeaderMap, HeaderValue, ORIGIN};
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode, Uri};
use percent_encoding::percent_decode_str;
use s3s::config::{S3Config, StaticConfigProvider};
use s3s::service::{S3Service, S3ServiceBuilder};
use s3s::validation::NameValidation;
use s3s::{Body, StdError};
use tokio::sync::Semaphore;

use crate::answer::{self, About};
use crate::api::Operations;
use crate::archive::ARCHIVES_AT_ONCE;
use crate::asked::{Api, signature_of};
use crate::auth::diagnosis::Received;
use crate::auth::{Gate, Secrets, coverage};
use crate::body::Inbound;
use crate::config::{CLOCK_SKEW_MAX_SECS, GatewayConfig, HEADERS_MAX, PRESIGNED_MAX_SECS, Region};
use crate::cors::{self, CrossOrigin, ServerOrigins};
use crate::error::{Code, Failure};
use crate::fast_path::FastPath;
use crate::form::{self, FormRequest};
use crate::host::Hosts;
use crate::operation::{OPERATIONS, OperationName};
use crate::query;
use crate::read::Target;
use crate::request::{RequestState, Visitor};
use crate::route::ReadRoute;
use crate::unbuilt::minio;
use crate::website::{self, SiteRequest};
use crate::workarounds::chunks::CHUNK_MAX;
use crate::workarounds::lent::Lent;
use crate::workarounds::mend::{self, ToldLength};
use crate::workarounds::presigned::{self, Version};
use crate::workarounds::refusals::{self, Refused};
use crate::workarounds::reread::{Probing, Rewrite, Route};
use crate::workarounds::signature::{self, Payload, Signed};
use crate::workarounds::{lenient_xml, normalize, resign};
use coffer_http_common::budget::{Budget, DOCUMENT_MAX, OBJECT_MAX};

/// The S3 protocol over the engine. Cheap to clone.
#[derive(Clone)]
pub struct S3Gateway {
    s3: S3Service,
    /// The same for requests to which [`Signed::complete`] added something.
    completed: S3Service,
    fast_path: Option<Arc<FastPath>>,
    shared: Arc<Shared>,
}

struct Shared {
    api: Arc<Api>,
    budget: Arc<Budget>,
    runtime: Arc<dyn Runtime>,
    region: Option<Region>,
    hosts: Hosts,
    website_hosts: Hosts,
    origins: ServerOrigins,
    signature_v2: bool,
    host_id: HeaderValue,
    ids_from: u64,
    ids: AtomicU64,
}

/// A request as the protocol library expects it.
struct Prepared {
    request: Request<Body>,
    /// Whether [`Signed::complete`] added something.
    completed: bool,
    /// `None` if it is not signed.
    received: Option<Received>,
}

impl S3Gateway {
    /// A gateway to this store for these accounts.
    pub fn new(
        config: GatewayConfig,
        store: Store,
        access: Arc<Access>,
        iam: Iam,
        bucket_settings: BucketSettings,
    ) -> Self {
        let hosts = Hosts::new(config.base_domains.clone());
        let (region, url) = (config.region.clone(), config.url.clone());
        let clock = Arc::clone(&config.clock);
        let allow_insecure_customer_keys = config.allow_insecure_customer_keys;
        let api = Api {
            feeds: Feeds::new(&store),
            sites: Sites::new(&store, &bucket_settings),
            listeners: Slots::new(crate::events::listen::LIMITS),
            is_stopping: false.into(),
            replica_transfers: crate::replication::receive::Transfers::default(),
            store,
            access,
            iam,
            bucket_settings,
            clock,
            runtime: Arc::clone(&config.runtime),
            region,
            url,
            allow_insecure_customer_keys,
            is_like_minio: config.is_like_minio,
            extractions: Semaphore::new(ARCHIVES_AT_ONCE),
        };
        let api = Arc::new(api);
        api.access.set_region(api.region());
        api.access.set_like_minio(api.is_like_minio);
        let s3 = verifying(&config, &api, &hosts, &[]);
        let completed = verifying(&config, &api, &hosts, &signature::ADDED);
        let fast_path = Some(Arc::new(FastPath::new(Arc::clone(&api), hosts.clone())));
        let shared = Shared {
            api,
            budget: config.budget,
            runtime: config.runtime,
            region: config.region,
            hosts,
            website_hosts: Hosts::new(config.website_domains),
            origins: ServerOrigins::new(&config.cors_origins),
            signature_v2: config.signature_v2,
            host_id: host_id(config.rand.as_ref()),
            ids_from: config.rand.next_u64(),
            ids: AtomicU64::new(0),
        };
        Self { s3, completed, fast_path, shared: Arc::new(shared) }
    }

    /// The feeds of its buckets.
    pub fn feeds(&self) -> Feeds {
        self.shared.api.feeds.clone()
    }

    /// Its pair of sites.
    pub fn sites(&self) -> Sites {
        self.shared.api.sites.clone()
    }

    /// The users and policies by which it authorizes.
    pub fn access(&self) -> &Access {
        &self.shared.api.access
    }

    /// The region that it names in responses.
    pub fn region(&self) -> &str {
        self.shared.api.region()
    }

    /// Ends the streams of events and the waiting replicas, which would otherwise delay a shutdown.
    pub fn stop_listeners(&self) {
        self.shared.api.is_stopping.store(true, Ordering::Relaxed);
        self.shared.api.replica_transfers.clear();
    }

    /// For tests: the same gateway, but every request goes through the protocol library.
    #[doc(hidden)]
    #[must_use]
    pub fn without_fast_path(&self) -> Self {
        Self { fast_path: None, ..self.clone() }
    }

    /// For tests: whether a request would bypass the protocol library.
    #[doc(hidden)]
    pub fn takes_fast_path(&self, head: &Parts, has_body: bool) -> bool {
        self.fast_path.as_ref().is_some_and(|path| path.accept(head, has_body).is_some())
    }

    /// Answers a request. The body of the response may end in an error, which must abort the
    /// connection. The extensions of the request can contain a [`RequestId`], to be used in the
    /// response and in the log, a [`Client`], which says where it comes from, and a
    /// [`Visitor`], who needs no signature. Those of the response contain an [`OperationName`] if
    /// the operation is known, a [`coffer_access::Actor`] if the caller is, and an
    /// [`ErrorName`](crate::ErrorName) if the request failed.
    pub async fn call<B>(&self, mut request: Request<B>) -> Response<Body>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let id = request.extensions().get().copied().unwrap_or_else(|| self.shared.next_id());
        let budget = Arc::clone(&self.shared.budget);
        let visitor = request.extensions_mut().remove::<Visitor>();
        let state = RequestState::new(id, !request.body().is_end_stream(), budget, visitor);
        let request = request.map(|body| Paced::new(body, Arc::clone(&state)));
        let mut response = self.answer(request, &state).await;
        if state.pacer.get().is_some() && !hyper::body::Body::is_end_stream(response.body()) {
            response =
                response.map(|body| Body::http_body_unsync(Paced::new(body, Arc::clone(&state))));
        }
        if let Some(mark) = state.rate_limited.get() {
            response.extensions_mut().insert(*mark);
        }
        if let Some(operation) = state.operation() {
            response.extensions_mut().insert(OperationName(OPERATIONS[operation].name));
        }
        if let Some(principal) = state.principal() {
            response.extensions_mut().insert(self.shared.api.iam.actor(principal));
        }
        response
    }

    /// Whether the `Host` header names a bucket (virtual-host style), so that the path names only
    /// the key.
    pub fn host_names_bucket(&self, headers: &HeaderMap) -> bool {
        self.shared.host_bucket(headers).is_some()
    }

    /// Whether a request must run on the leader of a cluster: it is a call of IAM or STS, or it
    /// creates, changes or deletes a bucket.
    pub fn needs_leader<B>(&self, request: &Request<B>) -> bool {
        if query::is_call(request.method(), request.uri(), request.headers()) {
            return !self.host_names_bucket(request.headers());
        }
        if crate::site::is_call(request.method(), request.uri()) {
            return true;
        }
        // A POST to a bucket uploads or deletes objects.
        matches!(*request.method(), Method::PUT | Method::DELETE)
            && Target::parse(request.uri().path(), self.shared.host_bucket(request.headers()))
                .is_none()
    }

    async fn answer<B>(&self, request: Request<B>, state: &Arc<RequestState>) -> Response<Body>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let shared = &*self.shared;
        let (head, body) = request.into_parts();
        let (method, uri) = (head.method.clone(), head.uri.clone());
        let about =
            About { id: state.id, host_id: &shared.host_id, method: &method, path: uri.path() };
        // The console's requests are authenticated by a cookie, so no other origin may use them.
        let is_console = state.visitor.is_some();
        let site = if is_console { None } else { shared.website_hosts.bucket_in(&head.headers) };
        let cross_origin = if is_console || !head.headers.contains_key(ORIGIN) {
            CrossOrigin::NoOrigin
        } else {
            let bucket = site.clone().unwrap_or_else(|| shared.bucket_of(&head));
            shared.origins.decide(&shared.api, &bucket, &method, &head.headers)
        };
        let is_minio_api = minio::is_api_path(uri.path())
            && !(is_console || site.is_some() || self.host_names_bucket(&head.headers));
        // The rare branches are boxed, so that other requests do not carry their size.
        let mut response = if method == Method::OPTIONS {
            preflight(&about, &head, &cross_origin)
        } else if let Some(bucket) = &site {
            let site = SiteRequest { api: &shared.api, about: &about, state, head: &head, bucket };
            named(Box::pin(site.respond()).await, website::operation_name(&method))
        } else if query::is_call(&method, &uri, &head.headers)
            && !is_console
            && !self.host_names_bucket(&head.headers)
        {
            let body = Inbound::new(body, Arc::clone(state), Arc::clone(&shared.runtime));
            Box::pin(query::respond(&shared.api, state, &head, Body::http_body_unsync(body))).await
        } else if is_minio_api && !minio::may_be_read(&method) {
            about.fail(minio::api_failure())
        } else if query::control::is_tagging(&head) {
            query::control::reject(state.id)
        } else if let Some(bucket) = shared.form_bucket(&head) {
            let stored = Box::pin(shared.post_form(&head, &bucket, body, state)).await;
            stored.unwrap_or_else(|failure| {
                failure.log(state);
                about.fail(failure)
            })
        } else if let Some(fast_path) = self.fast_path.as_ref().filter(|_| !is_console)
            && let Some(accepted) = fast_path.accept(&head, !body.is_end_stream())
        {
            let done = accepted.respond(&shared.api, state, shared.inbound(body, state)).await;
            done.unwrap_or_else(|failure| fail_like_library(&about, failure, state))
        } else {
            let request = Request::from_parts(head, body);
            boxed_in_place(|| self.call_library(&about, &uri, request, state)).await
        };
        if is_minio_api && minio::found_nothing(response.status()) {
            response = about.fail(minio::api_failure());
        }
        // The next bytes on the connection may be the rest of the unread body. They may also be the
        // next request, if the client was waiting for `100 Continue` and never sent the body. There
        // is no way to know which ("Expect", RFC 9110).
        if state.leaves_body() {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        about.sign(&mut response);
        if !is_console {
            shared.origins.add_headers(cross_origin, response.headers_mut());
        }
        response
    }

    async fn call_library<B>(
        &self,
        about: &About<'_>,
        uri: &Uri,
        request: Request<B>,
        state: &Arc<RequestState>,
    ) -> Response<Body>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let signed = Signed::of(request.headers());
        let client = request.extensions().get::<Client>().copied();
        let is_service = uri.path() == "/" && !self.host_names_bucket(request.headers());
        let admitted = admit(uri, request.headers());
        let prepared = admitted.and_then(|()| self.shared.prepare(request, state, &signed));
        let count_rejection = |status: StatusCode, why: &str| {
            // The operation is noted only after the signature was accepted.
            if status == StatusCode::FORBIDDEN && state.operation().is_none() {
                let (api, key) = (&self.shared.api, signed.claimed_key(uri.query()));
                let sent = api.sent_by(state, client);
                api.access.count_failed_authentication(&sent, &key.unwrap_or_default(), why);
            }
        };
        let Prepared { request, completed, received } = match prepared {
            Ok(prepared) => prepared,
            Err(failure) => {
                count_rejection(failure.code.status(), "the signature does not cover the request");
                return about.fail(failure);
            }
        };
        let mut response = match self.library(completed).call(request).await {
            Ok(response) => response,
            Err(error) => return no_response(about, &error),
        };
        if let Some(status) = response.extensions_mut().remove::<StatusCode>() {
            *response.status_mut() = status;
        }
        let refused = Refused {
            status: response.status(),
            state,
            signed: &signed,
            received: received.as_ref(),
            now: self.shared.api.clock.wall(),
            query: uri.query(),
            is_service,
            home: self.shared.region.as_ref(),
        };
        count_rejection(refused.status, "the signature is wrong or has expired");
        finish(about, response, &refused)
    }

    fn library(&self, completed: bool) -> &S3Service {
        if completed { &self.completed } else { &self.s3 }
    }
}

impl Shared {
    /// Checks what the signature covers, and makes the request readable for the library.
    fn prepare<B>(
        &self,
        request: Request<B>,
        state: &Arc<RequestState>,
        signed: &Signed,
    ) -> Result<Prepared, Failure>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let (mut parts, body) = request.into_parts();
        normalize::decode_unreserved(&mut parts.uri);
        let version = parts.uri.query().and_then(Version::of);
        if let Some((version, query)) = version.zip(parts.uri.query()) {
            presigned::count_in(version, query, &mut parts.headers)?;
        }
        let is_irregular = normalize::is_needed(&parts.method, &parts.uri, &parts.headers);
        if is_irregular {
            signed.drop_empty_unsigned(parts.uri.query(), &mut parts.headers);
        }
        if parts.method == Method::PUT {
            signed.compare_hash(parts.uri.query(), &mut parts.headers);
        }
        let is_signed = self.check_coverage(&parts)?;
        let has_document = !body.is_end_stream() && self.may_have_document(&parts);
        if let Some(chunks) =
            signed.check_chunks(parts.uri.query(), &parts.headers, has_document)?
        {
            parts.extensions.insert(chunks);
        }
        let completed = signed.complete(&mut parts.headers);
        state.set_signature(signature_of(&parts.headers, parts.uri.query()));
        mend::merge_metadata(&mut parts.headers);
        let received = is_signed.then(|| Received::new(&parts, self.host_bucket(&parts.headers)));
        parts.extensions.insert(Arc::clone(state));
        parts.extensions.insert(ToldLength::of(&parts.headers));
        let is_resigned = is_irregular || resign::is_needed(&parts.uri, &parts.headers);
        if is_resigned {
            let context = resign::Context {
                access: &self.api.access,
                host_bucket: self.host_bucket(&parts.headers),
                any_region: self.region.is_none(),
            };
            resign::apply(&mut parts, &context);
        }
        let document = has_document && !signature::is_chunked(&parts.headers);
        if is_resigned || document || version.is_some() {
            parts.extensions.insert(Rewrite { document });
        }
        let has_signed_chunks = !body.is_end_stream() && signed.payload() == Payload::SignedChunks;
        let mut body = self.inbound(body, state);
        if has_signed_chunks {
            let lent = Lent::new(body);
            parts.extensions.insert(lent.clone());
            body = Body::http_body(lent);
        }
        Ok(Prepared { request: Request::from_parts(parts, body), completed, received })
    }

    /// Rejects a signature that is turned off, or that does not cover what the request does. Returns
    /// whether there is one.
    fn check_coverage(&self, head: &Parts) -> Result<bool, Failure> {
        let query = head.uri.query();
        let Some(signature) = signature_of(&head.headers, query) else { return Ok(false) };
        if !signature.is_v4 && !self.signature_v2 {
            return Err(coverage::version_2_disabled());
        }
        let query = query.unwrap_or_default();
        coverage::check(signature, query, &head.headers)?;
        if !signature.is_v4 && signature.auth_type == AuthType::Query && !self.names_object(head) {
            coverage::check_version_2_bucket_url(&head.method, query)?;
        }
        Ok(true)
    }

    fn inbound<B>(&self, body: B, state: &Arc<RequestState>) -> Body
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        if body.is_end_stream() {
            return Body::empty();
        }
        Body::http_body_unsync(Inbound::new(body, Arc::clone(state), Arc::clone(&self.runtime)))
    }

    fn host_bucket(&self, headers: &HeaderMap) -> Option<String> {
        self.hosts.bucket_in(headers)
    }

    /// Whether a request has a key after its bucket.
    fn names_object(&self, head: &Parts) -> bool {
        let path = percent_decode_str(head.uri.path()).decode_utf8_lossy();
        let key_position = if self.host_bucket(&head.headers).is_some() { 1 } else { 2 };
        path.splitn(key_position + 1, '/').nth(key_position).is_some_and(|key| !key.is_empty())
    }

    /// The bucket that the host or the path names; empty if there is none.
    fn bucket_of(&self, head: &Parts) -> String {
        self.host_bucket(&head.headers).unwrap_or_else(|| {
            let path = percent_decode_str(head.uri.path()).decode_utf8_lossy();
            path.split('/').nth(1).unwrap_or_default().to_owned()
        })
    }

    /// Whether the body may be an XML document that is sent whole.
    fn may_have_document(&self, request: &Parts) -> bool {
        let path = request.uri.path().strip_prefix('/').unwrap_or_default();
        let names_object = path.split_once('/').is_some_and(|(_, key)| !key.is_empty())
            || (!path.is_empty() && self.host_bucket(&request.headers).is_some());
        lenient_xml::is_possible(&request.method, names_object, request.uri.query())
    }

    /// The bucket that a form is posted to, if the request is a `PostObject`.
    fn form_bucket(&self, head: &Parts) -> Option<String> {
        let object = || Target::parse(head.uri.path(), self.host_bucket(&head.headers));
        (form::is_upload(head) && object().is_none()).then(|| self.bucket_of(head))
    }

    async fn post_form<B>(
        &self,
        head: &Parts,
        bucket: &str,
        body: B,
        state: &Arc<RequestState>,
    ) -> Result<Response<Body>, Failure>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        check_head(&head.uri, &head.headers)?;
        let form = FormRequest {
            api: &self.api,
            runtime: &*self.runtime,
            accepts_signature_v2: self.signature_v2,
            state,
            head,
            bucket,
        };
        let body = Inbound::new(body, Arc::clone(state), Arc::clone(&self.runtime));
        form.respond(Body::http_body_unsync(body)).await
    }

    /// The ids of one start do not repeat, and those of the next start look different.
    fn next_id(&self) -> RequestId {
        const STEP: u64 = 0x9E37_79B9_7F4A_7C15;
        let count = self.ids.fetch_add(1, Ordering::Relaxed);
        let mixed = self.ids_from.wrapping_add(count.wrapping_mul(STEP));
        let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        RequestId(mixed ^ (mixed >> 31))
    }
}

/// The protocol library, which verifies signatures. They need not cover the headers in `uncovered`.
fn verifying(
    config: &GatewayConfig,
    api: &Arc<Api>,
    hosts: &Hosts,
    uncovered: &[&str],
) -> S3Service {
    let mut protocol = protocol(config);
    let mut verified = library(protocol.clone(), api, hosts);
    verified.set_access(Probing(Gate(Arc::clone(api))));
    protocol.unsigned_amz_header_allowlist = uncovered.iter().map(ToString::to_string).collect();
    let mut verifying = library(protocol, api, hosts);
    let reads = ReadRoute { api: Arc::clone(api), hosts: hosts.clone() };
    verifying.set_route(Route { reads, verified: verified.build() });
    verifying.build()
}

fn library(protocol: S3Config, api: &Arc<Api>, hosts: &Hosts) -> S3ServiceBuilder {
    let mut library = S3ServiceBuilder::new(Operations(Arc::clone(api)));
    library.set_config(Arc::new(StaticConfigProvider::new(Arc::new(protocol))));
    library.set_auth(Secrets(Arc::clone(&api.access)));
    library.set_access(Gate(Arc::clone(api)));
    library.set_host(hosts.clone());
    library.set_validation(BucketNames);
    library
}

/// The configuration of the protocol library.
fn protocol(config: &GatewayConfig) -> S3Config {
    let mut protocol = S3Config::default();
    protocol.xml_max_body_size = DOCUMENT_MAX;
    protocol.put_object_max_size = Some(OBJECT_MAX);
    // A request that is read again is limited by the second reading.
    protocol.custom_route_max_body_size = None;
    protocol.aws_chunked_stream_max_chunk_size = CHUNK_MAX;
    protocol.presigned_url_max_skew_time_secs = CLOCK_SKEW_MAX_SECS;
    protocol.presigned_url_max_expires_secs = PRESIGNED_MAX_SECS;
    // Version 2 does not cover `x-id`.
    protocol.operation_id_routing = false;
    protocol.expected_region = config.region.as_ref().map(Region::to_s3s);
    protocol.sig_v4_allowed_services = vec!["s3".to_owned()];
    protocol.enable_sig_v2 = config.signature_v2;
    // Forms never reach the library; these bound what it would hold otherwise.
    protocol.post_object_max_file_size = 1;
    protocol.form_max_fields_size = 64 << 10;
    protocol
}

/// Bucket names by the rules of `coffer_types`.
struct BucketNames;

impl NameValidation for BucketNames {
    fn validate_bucket_name(&self, name: &str) -> bool {
        coffer_types::BucketName::parse(name).is_ok()
    }
}

/// 32 random bytes that identify this start of the server, for the second id in responses.
fn host_id(rand: &dyn coffer_types::Rand) -> HeaderValue {
    let mut bytes = [0; 32];
    rand.fill(&mut bytes);
    let text = base64_simd::STANDARD.encode_to_string(bytes);
    HeaderValue::try_from(text).expect("base64 is valid in headers")
}

/// Refuses requests that are refused whoever sent them.
fn admit(uri: &Uri, headers: &HeaderMap) -> Result<(), Failure> {
    check_head(uri, headers)?;
    signature::check_date(headers)?;
    mend::check_values(uri)?;
    mend::check_length(headers)
}

/// Rejects oversized headers and a malformed URI.
fn check_head(uri: &Uri, headers: &HeaderMap) -> Result<(), Failure> {
    let size: usize =
        headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    if size > HEADERS_MAX {
        let failure = Failure::of(Code::RequestHeaderSectionTooLarge);
        return Err(failure.element("MaxSizeAllowed", HEADERS_MAX.to_string()));
    }
    mend::check_encoding(uri)
}

/// The response to `OPTIONS`, without its CORS headers.
fn preflight(about: &About<'_>, head: &Parts, cross_origin: &CrossOrigin) -> Response<Body> {
    let response = match cross_origin.check_preflight(&head.headers) {
        Ok(()) => Response::new(Body::empty()),
        Err(failure) => about.fail(failure),
    };
    named(response, cors::PREFLIGHT)
}

/// Names an operation that is not in the table of the S3 API.
fn named(mut response: Response<Body>, operation: &'static str) -> Response<Body> {
    response.extensions_mut().insert(OperationName(operation));
    response
}

/// Completes what the protocol library answered.
fn finish(
    about: &About<'_>,
    mut response: Response<Body>,
    refused: &Refused<'_>,
) -> Response<Body> {
    let state = refused.state;
    if !answer::tells_error(response.status()) {
        if let Some(document) = state.take_answer() {
            answer::set_document(&mut response, document);
        }
        return response;
    }
    if let Some(failure) = refused.failure(&response) {
        return about.fail(failure);
    }
    complete_error(about, response, state)
}

/// The response that a failure of an operation becomes when it passes through the library.
fn fail_like_library(about: &About<'_>, failure: Failure, state: &RequestState) -> Response<Body> {
    match failure.into_s3(state).to_http_response() {
        Ok(response) if about.method == Method::HEAD => response.map(|_| Body::empty()),
        Ok(response) => complete_error(about, response, state),
        Err(error) => no_response(about, &error),
    }
}

fn no_response(about: &About<'_>, error: &dyn Display) -> Response<Body> {
    tracing::error!(
        { telemetry::REQUEST_ID } = %about.id,
        %error,
        "the protocol library gave no response"
    );
    about.fail(Failure::of(Code::InternalError))
}

/// Rewrites the library's error document, if there is one, with the elements that it cannot hold.
fn complete_error(
    about: &About<'_>,
    mut response: Response<Body>,
    state: &RequestState,
) -> Response<Body> {
    if let Some(told) = refusals::read(&response, state) {
        about.write_error(&mut response, &told, &state.take_elements().unwrap_or_default());
    }
    response
}

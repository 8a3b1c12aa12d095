//! The gateway as the server sees it: a request in, an answer out, never an error.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use coffer_access::{Access, Client, People, Store};
use coffer_storage_engine::ports::Runtime;
use coffer_types::{RequestId, telemetry};
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST, HeaderMap, HeaderValue, ORIGIN};
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode, Uri};
use s3s::config::{S3Config, StaticConfigProvider};
use s3s::service::{S3Service, S3ServiceBuilder};
use s3s::validation::NameValidation;
use s3s::{Body, StdError};

use crate::answer::{self, About};
use crate::api::Operations;
use crate::asked::Api;
use crate::auth::{Gate, Secrets};
use crate::body::Inbound;
use crate::config::{GatewayConfig, Region};
use crate::error::{Code, Failure};
use crate::host::Hosts;
use crate::operation::{OPERATIONS, OperationName};
use crate::read::Target;
use crate::request::{RequestState, Visitor};
use crate::route::ReadRoute;
use crate::workarounds::chunks::CHUNK_MAX;
use crate::workarounds::lent::Lent;
use crate::workarounds::mend::{self, ToldLength};
use crate::workarounds::presigned::{self, Version};
use crate::workarounds::refusals::{self, Refused};
use crate::workarounds::reread::{Probing, Rewrite, Route};
use crate::workarounds::signature::{self, Payload, Signed};
use crate::workarounds::{lenient_xml, normalize, resign};
use coffer_http_common::budget::{Budget, DOCUMENT_MAX, OBJECT_MAX};

/// The most bytes of all headers together.
const HEADERS_MAX: usize = 16 << 10;

/// The S3 protocol over the engine. Cheap to clone.
#[derive(Clone)]
pub struct S3Gateway {
    s3: S3Service,
    /// The same for requests to which [`Signed::complete`] added something.
    completed: S3Service,
    shared: Arc<Shared>,
}

struct Shared {
    api: Arc<Api>,
    budget: Arc<Budget>,
    runtime: Arc<dyn Runtime>,
    region: Option<Region>,
    hosts: Hosts,
    host_id: HeaderValue,
    ids_from: u64,
    ids: AtomicU64,
}

impl S3Gateway {
    /// A gateway to this store for these accounts.
    pub fn new(config: GatewayConfig, store: Store, access: Arc<Access>, people: People) -> Self {
        let hosts = Hosts::new(config.base_domains.clone());
        let (region, url) = (config.region.clone(), config.url.clone());
        let clock = Arc::clone(&config.clock);
        let api = Arc::new(Api { store, access, people, clock, region, url });
        api.access.set_region(api.region());
        let s3 = verifying(&config, &api, &hosts, &[]);
        let completed = verifying(&config, &api, &hosts, &signature::ADDED);
        let shared = Shared {
            api,
            budget: config.budget,
            runtime: config.runtime,
            region: config.region,
            hosts,
            host_id: host_id(config.rand.as_ref()),
            ids_from: config.rand.next_u64(),
            ids: AtomicU64::new(0),
        };
        Self { s3, completed, shared: Arc::new(shared) }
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
        let mut response = self.answer(request, &state).await;
        if let Some(operation) = state.operation() {
            response.extensions_mut().insert(OperationName(OPERATIONS[operation].name));
        }
        if let Some(principal) = state.principal() {
            response.extensions_mut().insert(self.shared.api.people.actor(principal));
        }
        response
    }

    /// Whether the `Host` header names a bucket (virtual-host style), so that the path names only
    /// the key.
    pub fn host_names_bucket(&self, headers: &HeaderMap) -> bool {
        self.shared.host_bucket(headers).is_some()
    }

    async fn answer<B>(&self, request: Request<B>, state: &Arc<RequestState>) -> Response<Body>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let about = About {
            id: state.id,
            host_id: &self.shared.host_id,
            method: &method,
            path: uri.path(),
        };
        let signed = Signed::of(request.headers());
        let client = request.extensions().get::<Client>().copied();
        let is_service = uri.path() == "/" && !self.host_names_bucket(request.headers());
        let admitted = admit(&about, &uri, request.headers(), &signed);
        let prepared = admitted.and_then(|()| self.shared.prepare(request, state, &signed));
        let mut response = match prepared {
            Err(failure) => about.fail(failure),
            Ok((request, completed)) => match self.library(completed).call(request).await {
                Ok(response) => {
                    let refused = Refused {
                        status: response.status(),
                        state,
                        signed: &signed,
                        query: uri.query(),
                        is_service,
                        home: self.shared.region.as_ref(),
                    };
                    // The operation is noted only after the signature was accepted.
                    if refused.status == StatusCode::FORBIDDEN && state.operation().is_none() {
                        let (api, key) = (&self.shared.api, signed.claimed_key(uri.query()));
                        let why = "the signature is wrong or has expired";
                        api.access.count_failed_authentication(
                            &api.sent_by(state, client),
                            &key.unwrap_or_default(),
                            why,
                        );
                    }
                    finish(&about, response, &refused)
                }
                Err(error) => {
                    tracing::error!(
                        { telemetry::REQUEST_ID } = %state.id,
                        %error,
                        "the protocol library gave no answer"
                    );
                    about.fail(Failure::of(Code::InternalError))
                }
            },
        };
        // The next bytes on the connection may be the rest of the unread body. They may also be the
        // next request, if the client was waiting for `100 Continue` and never sent the body. There
        // is no way to know which ("Expect", RFC 9110).
        if state.leaves_body() {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        about.sign(&mut response);
        response
    }

    fn library(&self, completed: bool) -> &S3Service {
        if completed { &self.completed } else { &self.s3 }
    }
}

impl Shared {
    /// The request as the library expects it, and whether [`Signed::complete`] added something.
    fn prepare<B>(
        &self,
        request: Request<B>,
        state: &Arc<RequestState>,
        signed: &Signed,
    ) -> Result<(Request<Body>, bool), Failure>
    where
        B: hyper::body::Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<StdError>,
    {
        let (mut parts, body) = request.into_parts();
        self.reject_form_upload(&parts)?;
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
        let completed = signed.complete(&mut parts.headers);
        state.set_signature(crate::asked::signature_of(&parts.headers, parts.uri.query()));
        mend::merge_metadata(&mut parts.headers);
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
        let document = !body.is_end_stream() && self.may_have_document(&parts);
        if is_resigned || document || version.is_some() {
            parts.extensions.insert(Rewrite { document });
        }
        let body = if body.is_end_stream() {
            Body::empty()
        } else {
            let inbound = Inbound::new(body, Arc::clone(state), Arc::clone(&self.runtime));
            let body = Body::http_body_unsync(inbound);
            if signed.payload() == Payload::SignedChunks {
                let lent = Lent::new(body);
                parts.extensions.insert(lent.clone());
                Body::http_body(lent)
            } else {
                body
            }
        };
        Ok((Request::from_parts(parts, body), completed))
    }

    fn host_bucket(&self, headers: &HeaderMap) -> Option<String> {
        self.hosts.bucket(headers.get(HOST)?.to_str().ok()?)
    }

    /// Whether the body may be an XML document that is sent whole.
    fn may_have_document(&self, request: &Parts) -> bool {
        let path = request.uri.path().strip_prefix('/').unwrap_or_default();
        let names_object = path.split_once('/').is_some_and(|(_, key)| !key.is_empty())
            || (!path.is_empty() && self.host_bucket(&request.headers).is_some());
        lenient_xml::is_possible(&request.method, names_object, request.uri.query())
            && !signature::is_chunked(&request.headers)
    }

    /// Rejects `PostObject`: a form that is posted to a bucket, with no other operation in the query.
    fn reject_form_upload(&self, request: &Parts) -> Result<(), Failure> {
        let is_form = request.method == Method::POST
            && request.headers.get(CONTENT_TYPE).is_some_and(normalize::is_form);
        if !is_form {
            return Ok(());
        }
        let mut query = form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
        let object = Target::parse(request.uri.path(), self.host_bucket(&request.headers));
        if object.is_some() || query.any(|(name, _)| name == "delete") {
            return Ok(());
        }
        Err(Failure::new(
            Code::NotImplemented,
            "Uploads by HTML forms (PostObject) are not implemented here: use PutObject.",
        ))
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
    protocol.presigned_url_max_skew_time_secs = 15 * 60;
    // A week, as "Authenticating requests: using query parameters" of the S3 API reference says;
    // any other lifetime is 400 AuthorizationQueryParametersError there too (minio/minio#5162).
    protocol.presigned_url_max_expires_secs = 7 * 24 * 60 * 60;
    protocol.expected_region = config.region.as_ref().map(Region::to_s3s);
    protocol.sig_v4_allowed_services = vec!["s3".to_owned()];
    protocol.enable_sig_v2 = config.signature_v2;
    // Forms are refused before the library sees them; these bound what it would hold otherwise.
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
fn admit(
    about: &About<'_>,
    uri: &Uri,
    headers: &HeaderMap,
    signed: &Signed,
) -> Result<(), Failure> {
    let size: usize =
        headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    if size > HEADERS_MAX {
        let failure = Failure::of(Code::RequestHeaderSectionTooLarge);
        return Err(failure.element("MaxSizeAllowed", HEADERS_MAX.to_string()));
    }
    signature::check_date(headers)?;
    mend::check_encoding(uri)?;
    mend::check_values(uri)?;
    if *about.method == Method::OPTIONS {
        return Err(no_cors(headers));
    }
    mend::check_length(headers)?;
    signed.check_chunks(uri.query())
}

/// The response to the request that browsers send before one from another origin. No bucket allows
/// those ("OPTIONS object" of the S3 API reference).
fn no_cors(headers: &HeaderMap) -> Failure {
    if headers.contains_key(ORIGIN) {
        return Failure::of(Code::AccessForbidden);
    }
    let message = "Insufficient information. Origin request header needed.";
    Failure::new(Code::BadRequest, message)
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
    if let Some(failure) = refused.failure() {
        return about.fail(failure);
    }
    if let Some(told) = refusals::read(&response, state) {
        about.write_error(&mut response, &told, &state.take_elements().unwrap_or_default());
    }
    response
}

//! `GetObject`, `HeadObject` and `PutObject` without the protocol library, for requests in the form
//! that SDKs send: signed with version 4, and in no need of a workaround.
//!
//! The library's general routing, parsing and verification cost more than reading a small object.
//! This module replaces only those steps. Authentication of the key and its session token, rate
//! limits, authorization and the operations are the same code on both paths.
//!
//! Invariant: [`FastPath::accept`] has no effect on the request and never rejects it. What it does
//! not recognize or cannot verify goes to the library, which reports the error, if there is one. For
//! what it accepts, the library would give the same response; `tests/scenarios/fast_path.rs`
//! compares the two.

mod encoding;
mod hashed;
mod headers;
mod presigned;
mod put;
mod signature;
mod signing_keys;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use coffer_access::{AuthType, Signature, UNSIGNED_PAYLOAD};
use coffer_http_common::boxed_in_place;
use hyper::header::HOST;
use hyper::http::request::Parts;
use hyper::{Method, Response, Uri};
use s3s::{Body, S3Response};

use self::headers::RegularHeaders;
use self::presigned::PresignedQuery;
use self::put::Put;
use self::signature::Authorization;
use self::signing_keys::SigningKeys;
use crate::asked::{Api, RequestHead};
use crate::error::Failure;
use crate::host::Hosts;
use crate::read::Target;
use crate::request::RequestState;
use crate::{auth, route};

/// Recognizes and verifies ordinary object requests.
pub(crate) struct FastPath {
    api: Arc<Api>,
    hosts: Hosts,
    keys: SigningKeys,
}

/// A request whose signature is valid. Its sender is not authorized yet.
pub(crate) struct Accepted<'a> {
    head: &'a Parts,
    name: &'static str,
    access_key: String,
    /// Replaces the URL if its query has nothing but the signature, so that no later step parses that.
    bare_uri: Option<Uri>,
    signature: Signature,
    operation: Operation,
}

enum Operation {
    Read(Target),
    Put(Put),
}

impl FastPath {
    pub(crate) fn new(api: Arc<Api>, hosts: Hosts) -> Self {
        Self { api, hosts, keys: SigningKeys::new() }
    }

    /// `None` if the request has to go to the library.
    pub(crate) fn accept<'a>(&self, head: &'a Parts, has_body: bool) -> Option<Accepted<'a>> {
        let name = match head.method {
            Method::GET => "GetObject",
            Method::HEAD => "HeadObject",
            Method::PUT => "PutObject",
            _ => return None,
        };
        // The SDKs for Go, JavaScript and Rust name the operation in the query.
        let url = match head.uri.query().filter(|query| query.strip_prefix("x-id=") != Some(name)) {
            Some(query) => Some(PresignedQuery::parse(query, name)?),
            None => None,
        };
        let mut headers = RegularHeaders::of(&head.headers)?;
        let (auth_type, authorization) = match &url {
            None => (
                AuthType::Header,
                Authorization::parse(&headers, head.uri.query().unwrap_or_default())?,
            ),
            Some(url) if [headers.authorization, headers.date, headers.payload_hash] == [""; 3] => {
                headers.payload_hash = UNSIGNED_PAYLOAD;
                (AuthType::Query, Authorization::presigned(url)?)
            }
            Some(_) => return None,
        };
        let target = self.target(head)?;
        let secret = self.api.access.secret_of(authorization.access_key)?;
        let operation = if head.method == Method::PUT {
            Operation::Put(Put::parse(target, &headers, || authorization.chain(&secret))?)
        } else if has_body || headers.announce_body() {
            return None;
        } else {
            Operation::Read(target)
        };
        let is_valid = authorization.is_for(self.api.region.as_ref())
            && authorization.is_current(self.api.clock.wall())
            && authorization.signs(head, &headers, &secret, &self.keys);
        is_valid.then(|| Accepted {
            head,
            name,
            access_key: authorization.access_key.to_owned(),
            bare_uri: url
                .as_ref()
                .filter(|url| !url.has_arguments)
                .and_then(|_| head.uri.path().parse().ok()),
            signature: Signature::v4(auth_type, authorization.date.as_bytes()),
            operation,
        })
    }

    fn target(&self, head: &Parts) -> Option<Target> {
        let host_bucket = self.hosts.bucket_in(&head.headers);
        if host_bucket.is_some() {
            // For the library, an address names no bucket even if it ends like a base domain.
            let host = head.headers.get(HOST)?.to_str().ok()?;
            if host.parse::<SocketAddr>().is_ok() || host.parse::<IpAddr>().is_ok() {
                return None;
            }
        }
        Target::parse(head.uri.path(), host_bucket)
    }
}

impl Accepted<'_> {
    /// Authorizes the request and carries it out.
    pub(crate) async fn respond(
        self,
        api: &Api,
        state: &Arc<RequestState>,
        body: Body,
    ) -> Result<Response<Body>, Failure> {
        let mut head = RequestHead::from(self.head);
        head.uri = self.bare_uri.as_ref().unwrap_or(head.uri);
        state.set_signature(Some(self.signature));
        // `accept` has checked each parameter of the query.
        auth::pass(self.name, state, head.headers, None)?;
        let asked = api.identify(head, Arc::clone(state), Some(&self.access_key))?;
        let done = match self.operation {
            Operation::Read(target) => {
                boxed_in_place(|| route::read_object(api, &asked, head, target)).await?
            }
            Operation::Put(put) => {
                let headers = boxed_in_place(|| put.store(api, &asked, head.headers, body)).await?;
                S3Response::with_headers(Body::empty(), headers)
            }
        };
        let mut response = Response::new(done.output);
        *response.status_mut() = done.status.unwrap_or_default();
        *response.headers_mut() = done.headers;
        *response.extensions_mut() = done.extensions;
        Ok(response)
    }
}

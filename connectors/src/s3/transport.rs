//! Sends the requests of `object_store`, with our trust and our limits.
//!
//! The library reports error responses as text, reads bodies of any length, and takes any XML for a
//! complete listing. So responses are read and judged here, and the typed error is kept for the
//! caller.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hyper::header::{CONTENT_LENGTH, CONTENT_RANGE, ETAG, HeaderValue, LAST_MODIFIED, RANGE};
use hyper::{Method, StatusCode};
use object_store::ClientOptions;
use object_store::client::{
    self, HttpConnector, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use serde::Deserialize;

use super::{Rejection, S3Error};
use crate::endpoint::Endpoint;
use crate::guarded::Outbound;
use crate::http::{self, HttpError, Response};
use crate::tls::Trust;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest listing or error.
const DOCUMENT_MAX: usize = 4 << 20;

/// The connections of a target.
#[derive(Clone, Debug)]
pub(super) enum Clients {
    /// As the environment of the process says.
    System {
        direct: reqwest::Client,
        /// Obeys `HTTPS_PROXY`, `HTTP_PROXY`, `ALL_PROXY` and `NO_PROXY`.
        proxied: reqwest::Client,
    },
    Guarded(Outbound),
}

impl Clients {
    pub(super) fn system(endpoint: &Endpoint) -> Result<Self, S3Error> {
        let trust = match Trust::system() {
            Err(error) if endpoint.tls => return Err(error.into()),
            trust => trust.unwrap_or_else(|_| Trust::nobody()),
        };
        let builder = |trust| http::builder(trust).connect_timeout(CONNECT_TIMEOUT);
        let failed = |error| S3Error::Http { url: "S3".to_owned(), error: HttpError::from(error) };
        Ok(Self::System {
            direct: builder(trust.clone()).no_proxy().build().map_err(failed)?,
            proxied: builder(trust).build().map_err(failed)?,
        })
    }

    async fn send(
        &self,
        to: &Endpoint,
        request: reqwest::Request,
    ) -> Result<reqwest::Response, S3Error> {
        let client = match self {
            Self::System { direct, .. } if to.is_loopback() => direct,
            Self::System { proxied, .. } => proxied,
            Self::Guarded(outbound) => {
                return outbound
                    .send(request)
                    .await
                    .map_err(|error| S3Error::Guarded { url: to.url(), error });
            }
        };
        client
            .execute(request)
            .await
            .map_err(|error| S3Error::Http { url: to.url(), error: error.into() })
    }
}

/// For one attempt. Its clones share the error.
#[derive(Clone, Debug)]
pub(super) struct Transport {
    clients: Clients,
    endpoint: Endpoint,
    body_max: usize,
    error: Arc<Mutex<Option<S3Error>>>,
}

impl Transport {
    /// For a response of up to `len` bytes, or a document.
    pub(super) fn new(clients: &Clients, endpoint: &Endpoint, len: u64) -> Self {
        let body_max = usize::try_from(len).unwrap_or(usize::MAX).max(DOCUMENT_MAX);
        Self {
            clients: clients.clone(),
            endpoint: endpoint.clone(),
            body_max,
            error: Arc::default(),
        }
    }

    /// Why the request failed, unless the library itself found a fault.
    pub(super) fn take_error(&self) -> Option<S3Error> {
        self.error.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    async fn exchange(&self, request: HttpRequest) -> Result<HttpResponse, S3Error> {
        let failed = |error| S3Error::Http { url: self.endpoint.url(), error };
        let (head, body) = request.into_parts();
        let is_listing = head.uri.query().is_some_and(|query| query.contains("list-type=2"));
        let range = head.headers.get(RANGE).cloned();
        let request = hyper::Request::from_parts(head.clone(), reqwest::Body::wrap(body));
        let request = reqwest::Request::try_from(request).map_err(|error| failed(error.into()))?;
        let response = self.clients.send(&self.endpoint, request).await?;
        let (mut status, mut headers) = (response.status(), response.headers().clone());
        let body = Response(response).bytes(self.body_max).await.map_err(failed)?;
        if !status.is_success() {
            let rejection = Rejection::parse(status.as_u16(), &headers, &body);
            return Err(S3Error::Rejected(Box::new(rejection)));
        }
        if is_listing {
            check_listing(&body)?;
        }
        // The library requires these headers, which proxies and small servers may leave out.
        headers.insert(CONTENT_LENGTH, body.len().into());
        // It rejects date formats and unknown lengths that HTTP allows. Neither value is used here.
        headers.remove(LAST_MODIFIED);
        if let Some(range) = headers.get(CONTENT_RANGE).and_then(with_known_length) {
            headers.insert(CONTENT_RANGE, range);
        }
        if head.method == Method::PUT {
            headers.entry(ETAG).or_insert(HeaderValue::from_static("\"\""));
        }
        if let (Some(range), StatusCode::OK) = (range, status) {
            headers.insert(CONTENT_RANGE, whole_as_range(&range, &body)?);
            status = StatusCode::PARTIAL_CONTENT;
        }
        let mut response = HttpResponse::new(body.into());
        (*response.status_mut(), *response.headers_mut()) = (status, headers);
        Ok(response)
    }
}

/// Turns `bytes 0-9/*` into `bytes 0-9/10`; `None` for any other range.
fn with_known_length(range: &HeaderValue) -> Option<HeaderValue> {
    let range = range.to_str().ok()?.strip_suffix("/*")?;
    let last: u64 = range.rsplit_once('-')?.1.parse().ok()?;
    format!("{range}/{}", last.checked_add(1)?).try_into().ok()
}

/// A server may send a whole file with status 200 if the range covers all of it.
fn whole_as_range(range: &HeaderValue, body: &Bytes) -> Result<HeaderValue, S3Error> {
    let last = range.to_str().ok().and_then(|range| range.strip_prefix("bytes=0-")?.parse().ok());
    match body.len().checked_sub(1) {
        None => Err(S3Error::Rejected(Box::new(Rejection { status: 416, ..Rejection::default() }))),
        Some(own) if last.is_some_and(|last: usize| own <= last) => {
            Ok(format!("bytes 0-{own}/{}", body.len()).try_into().expect("ASCII"))
        }
        Some(_) => Err(S3Error::invalid(&"it ignores Range")),
    }
}

/// Pruning acts on listings, so a page that is none, or that hides its successor, must be an error.
fn check_listing(body: &[u8]) -> Result<(), S3Error> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Page {
        is_truncated: bool,
        #[serde(default)]
        next_continuation_token: String,
    }
    match quick_xml::de::from_reader::<_, Page>(body) {
        Ok(page) if !page.is_truncated || !page.next_continuation_token.is_empty() => Ok(()),
        Ok(_) => Err(S3Error::invalid(&"a listing is truncated and has no continuation token")),
        Err(_) => Err(S3Error::invalid(&"it is no listing")),
    }
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, client::HttpError> {
        self.exchange(request).await.map_err(|error| {
            let text = error.to_string();
            *self.error.lock().unwrap_or_else(PoisonError::into_inner) = Some(error);
            client::HttpError::new_boxed(HttpErrorKind::Unknown, text.into())
        })
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<client::HttpClient> {
        Ok(client::HttpClient::new(self.clone()))
    }
}

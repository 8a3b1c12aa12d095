//! Any request to an S3 store. Requests that can be repeated are retried, and follow redirects.

use std::io::ErrorKind;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::BucketName;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::{ACCEPT_ENCODING, CONTENT_LENGTH, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, StatusCode, Url};
use tokio::time::Instant;

use super::progress::Progress;
use super::retry::{Backoff, Contact};
use super::route::Route;
use super::{Connections, KeySource, Rejection, Retries, S3Error, Sign, Signable};
use crate::endpoint::Endpoint;
use crate::guarded::{GuardedError, GuardedResponse};
use crate::http::{self, HttpError, Response};
use crate::limiter::{BYTES_PER_SECOND_MIN, Limiter, Slot, time_for};

const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');
/// A page of 1,000 long keys with their metadata fits.
const DOCUMENT_MAX: usize = 16 << 20;
const ERROR_MAX: usize = 256 << 10;
/// How long a request may go without progress, unless the caller chooses.
const TIMEOUT: Duration = Duration::from_secs(30);
const REDIRECTS_MAX: usize = 3;
/// Progress shows only when the connection takes the next piece of a body.
const PIECE_MAX: usize = 1 << 20;
/// The hash of the body. The signature covers a body only if the caller sets this header.
pub(super) const BODY_HEADER: &str = "x-amz-content-sha256";
const EMPTY_SHA256: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// What to read.
#[derive(Clone, Copy, Default)]
pub struct Read<'a> {
    /// Whether only the headers are wanted.
    pub is_head: bool,
    /// The key, not encoded; empty for the bucket itself. Without a bucket, the path.
    pub key: &'a str,
    /// The parameters, not encoded.
    pub query: &'a [(&'a str, &'a str)],
    /// Further headers.
    pub headers: &'a [(&'a str, &'a str)],
}

/// A request that changes something.
pub struct Write<'a> {
    /// Its method.
    pub method: Method,
    /// The key, not encoded; empty for the bucket itself.
    pub key: &'a str,
    /// The parameters, not encoded.
    pub query: &'a [(&'a str, &'a str)],
    /// Further headers.
    pub headers: HeaderMap,
    /// The length of the body.
    pub length: u64,
    /// The body. An error aborts the request.
    pub body: BoxStream<'static, std::io::Result<Bytes>>,
}

/// A response that was read to its end.
pub struct S3Document {
    /// Its status, which is a success.
    pub status: StatusCode,
    /// Its headers.
    pub headers: HeaderMap,
    /// Its body.
    pub body: Vec<u8>,
}

impl S3Document {
    fn new((response, body): (GuardedResponse, Vec<u8>)) -> Self {
        Self { status: response.status(), headers: response.headers().clone(), body }
    }
}

/// Sends requests to one bucket, or to the store as a whole.
pub struct S3Client {
    connections: Connections,
    key: Arc<KeySource>,
    sign: Sign,
    bucket: Option<BucketName>,
    retries: Retries,
    timeout: Duration,
    limiter: Option<Arc<Limiter>>,
    state: Mutex<State>,
}

/// What the responses so far have shown.
#[derive(Clone)]
struct State {
    route: Route,
    contact: Contact,
}

/// The route that an attempt took, and its response with as much of the body as was read.
type Attempt = (Route, Result<(GuardedResponse, Vec<u8>), S3Error>);

impl S3Client {
    /// For the store as a whole. It signs for `region` until the endpoint names another.
    pub fn new(
        connections: Connections,
        key: KeySource,
        sign: Sign,
        endpoint: Endpoint,
        region: String,
        virtual_host: bool,
    ) -> Self {
        let state =
            State { route: Route { endpoint, region, virtual_host }, contact: Contact::None };
        Self {
            connections,
            key: Arc::new(key),
            sign,
            bucket: None,
            retries: Retries::For(Duration::from_mins(1)),
            timeout: TIMEOUT,
            limiter: None,
            state: Mutex::new(state),
        }
    }

    /// For one of its buckets, which may be in another region.
    #[must_use]
    pub fn bucket(&self, name: BucketName) -> Self {
        Self {
            connections: self.connections.clone(),
            key: Arc::clone(&self.key),
            sign: Arc::clone(&self.sign),
            bucket: Some(name),
            retries: self.retries,
            timeout: self.timeout,
            limiter: self.limiter.clone(),
            state: Mutex::new(self.state().clone()),
        }
    }

    /// Sets how a request is retried after a temporary error. The default is for one minute.
    #[must_use]
    pub fn with_retries(self, retries: Retries) -> Self {
        Self { retries, ..self }
    }

    /// For a caller that has its own back-off.
    #[must_use]
    pub fn without_retries(self) -> Self {
        self.with_retries(Retries::For(Duration::ZERO))
    }

    /// Sets how long a request may go without progress.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Makes its requests take turns with all others of this limiter.
    #[must_use]
    pub fn with_limiter(self, limiter: Arc<Limiter>) -> Self {
        Self { limiter: Some(limiter), ..self }
    }

    /// Makes it wait for a server that does not respond, because the address is known to be right.
    pub fn assume_contact(&self) {
        self.note(Contact::Accepted);
    }

    /// Fails if the endpoint and the bucket make no URL.
    pub(super) fn check_url(&self) -> Result<(), S3Error> {
        self.url(&self.state().route).map(drop)
    }

    /// A successful response, whose body has not been read.
    pub fn open<'a>(&'a self, read: Read<'a>) -> BoxFuture<'a, Result<GuardedResponse, S3Error>> {
        Box::pin(async move { Ok(self.retry(&|| self.read_once(read, None)).await?.0) })
    }

    /// A successful response with a small body.
    pub fn document<'a>(&'a self, read: Read<'a>) -> BoxFuture<'a, Result<S3Document, S3Error>> {
        Box::pin(self.read_to_end(read, 0))
    }

    /// The same for a body that may be as long as `expected`.
    pub(super) async fn read_to_end(
        &self,
        read: Read<'_>,
        expected: usize,
    ) -> Result<S3Document, S3Error> {
        let body_max = Some(expected.max(DOCUMENT_MAX));
        self.retry(&|| self.read_once(read, body_max)).await.map(S3Document::new)
    }

    /// Writes an object whose body is in memory, and so can be sent again.
    pub fn put<'a>(
        &'a self,
        key: &'a str,
        headers: &'a HeaderMap,
        body: &'a [Bytes],
    ) -> BoxFuture<'a, Result<S3Document, S3Error>> {
        Box::pin(self.write_with_retries(Method::PUT, key, headers, body))
    }

    /// Deletes an object, if it exists.
    pub fn delete<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<(), S3Error>> {
        Box::pin(async move {
            match self.write_with_retries(Method::DELETE, key, &HeaderMap::new(), &[]).await {
                Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
                _ => Ok(()),
            }
        })
    }

    /// Sends a write once, to where the last request went. It times out when it makes no progress.
    pub fn write<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, Result<S3Document, S3Error>> {
        Box::pin(async move { self.write_once(write).await.1.map(S3Document::new) })
    }

    async fn write_with_retries(
        &self,
        method: Method,
        key: &str,
        headers: &HeaderMap,
        body: &[Bytes],
    ) -> Result<S3Document, S3Error> {
        let length = body.iter().map(|bytes| bytes.len() as u64).sum();
        let mut pieces = Vec::new();
        for bytes in body {
            pieces.extend(bytes.chunks(PIECE_MAX).map(|piece| bytes.slice_ref(piece)));
        }
        let attempt = || {
            let (method, headers) = (method.clone(), headers.clone());
            let body = stream::iter(pieces.clone()).map(Ok).boxed();
            self.write_once(Write { method, key, query: &[], headers, length, body })
        };
        self.retry(&attempt).await.map(S3Document::new)
    }

    async fn retry<'a>(
        &self,
        attempt: &(dyn Fn() -> BoxFuture<'a, Attempt> + Sync),
    ) -> Result<(GuardedResponse, Vec<u8>), S3Error> {
        let mut backoff = Backoff::new(self.retries, matches!(*self.key, KeySource::Reloaded(_)));
        let (mut redirects, mut first_failure) = (0, None);
        loop {
            let (route, error) = match attempt().await {
                (_, Ok(response)) => return Ok(response),
                (route, Err(error)) => (route, error),
            };
            let next = error.rejection().and_then(|rejection| match &self.bucket {
                Some(bucket) => route.redirected(bucket, rejection),
                None => route.in_named_region(rejection),
            });
            if let Some(next) = next.filter(|_| redirects < REDIRECTS_MAX) {
                redirects += 1;
                self.state().route = next;
                continue;
            }
            let failing = first_failure.get_or_insert_with(Instant::now).elapsed();
            let contact = self.state().contact;
            let Some(pause) = backoff.pause(&error, contact, failing) else { return Err(error) };
            // Short pauses are routine. Long ones explain why a job makes no progress.
            if pause < Duration::from_secs(1) {
                tracing::debug!(%error, ?pause, "a request to an S3 store will be retried");
            } else {
                tracing::info!(%error, ?pause, "a request to an S3 store will be retried");
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// Reads the body only if there is a `body_max`.
    fn read_once<'a>(&'a self, read: Read<'a>, body_max: Option<usize>) -> BoxFuture<'a, Attempt> {
        Box::pin(async move {
            let slot = self.slot(0).await;
            let route = self.state().route.clone();
            let method = if read.is_head { Method::HEAD } else { Method::GET };
            let result = match self.request(&route, method, read) {
                Ok(request) => self.exchange(&route, request, &Progress::new(), body_max).await,
                Err(error) => Err(error),
            };
            self.release(slot, 0, result.as_ref().err());
            (route, result)
        })
    }

    fn write_once<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, Attempt> {
        Box::pin(async move {
            let length = write.length;
            let slot = self.slot(length).await;
            let (route, progress) = (self.state().route.clone(), Arc::new(Progress::new()));
            let result = match self.write_request(&route, write, Arc::clone(&progress)) {
                Ok(request) => self.exchange(&route, request, &progress, Some(DOCUMENT_MAX)).await,
                Err(error) => Err(error),
            };
            self.release(slot, length, result.as_ref().err());
            (route, result)
        })
    }

    fn write_request(
        &self,
        route: &Route,
        Write { method, key, query, headers, length, mut body }: Write<'_>,
        progress: Arc<Progress>,
    ) -> Result<reqwest::Request, S3Error> {
        let signed: Vec<_> = headers
            .iter()
            .filter(|(name, _)| name.as_str().starts_with("x-amz-") || *name == "content-md5")
            .filter_map(|(name, value)| {
                Some((name.as_str(), str::from_utf8(value.as_bytes()).ok()?))
            })
            .collect();
        let mut request =
            self.request(route, method, Read { key, query, headers: &signed, is_head: false })?;
        request.headers_mut().extend(headers);
        request.headers_mut().insert(CONTENT_LENGTH, length.into());
        if length > 0 {
            if let Some(limiter) = &self.limiter {
                body = limiter.paced(body);
            }
            let body = body.inspect_ok(move |piece| progress.add(piece.len()));
            *request.body_mut() = Some(reqwest::Body::wrap_stream(body));
        }
        Ok(request)
    }

    /// Call it before a request is signed, because the wait can outlast a signature.
    async fn slot(&self, length: u64) -> Option<Slot<'_>> {
        Some(self.limiter.as_ref()?.acquire(length).await)
    }

    fn release(&self, slot: Option<Slot<'_>>, length: u64, error: Option<&S3Error>) {
        let Some(slot) = slot else { return };
        match error {
            // A server that finds an upload too slow may close the connection without a response.
            Some(error) if error.is_overload() || slot.elapsed() > self.timeout => slot.timed_out(),
            Some(_) => {}
            None => slot.responded(self.timeout + time_for(length, BYTES_PER_SECOND_MIN)),
        }
    }

    async fn exchange(
        &self,
        route: &Route,
        request: reqwest::Request,
        progress: &Progress,
        body_max: Option<usize>,
    ) -> Result<(GuardedResponse, Vec<u8>), S3Error> {
        let failed = |error: GuardedError| S3Error::Guarded { url: route.endpoint.url(), error };
        let mut sending = pin!(self.connections.send(&route.endpoint, request));
        let sent = loop {
            match tokio::time::timeout_at(progress.deadline(self.timeout), &mut sending).await {
                Ok(sent) => break sent,
                Err(_) if progress.deadline(self.timeout) > Instant::now() => {}
                Err(_) => {
                    return Err(S3Error::Timeout {
                        url: route.endpoint.url(),
                        after: self.timeout,
                    });
                }
            }
        };
        let mut response = GuardedResponse::new(Response(sent?), self.timeout);
        if !response.status().is_success() {
            self.note(Contact::Responded);
            let body = response.bytes(ERROR_MAX).await.unwrap_or_default();
            let rejection = Rejection::parse(response.status().as_u16(), response.headers(), &body);
            return Err(S3Error::Rejected(Box::new(rejection)));
        }
        self.note(Contact::Accepted);
        let body = match body_max {
            Some(max) => response.bytes(max).await.map_err(failed)?,
            None => Vec::new(),
        };
        Ok((response, body))
    }

    fn request(
        &self,
        route: &Route,
        method: Method,
        read: Read<'_>,
    ) -> Result<reqwest::Request, S3Error> {
        let mut url = self.url(route)?;
        let parent = url.path().trim_end_matches('/').to_owned();
        let key = utf8_percent_encode(read.key, IN_PATH).to_string();
        let path = format!("{parent}/{key}");
        // URL parsers resolve `.` and `..`. They leave encoded slashes alone, and S3 decodes those
        // before it checks the signature.
        let sent = if http::is_rewritten(&key) { key.replace('/', "%2F") } else { key };
        if http::is_rewritten(&sent) {
            let error = HttpError::InvalidRequest("no URL can name this key".to_owned());
            return Err(S3Error::Http { url: route.endpoint.url(), error });
        }
        url.set_path(&format!("{parent}/{sent}"));
        let pair = |(name, value): &(&str, &str)| {
            format!("{name}={}", utf8_percent_encode(value, IN_QUERY))
        };
        let query = read.query.iter().map(pair).collect::<Vec<_>>().join("&");
        url.set_query(Some(&*query).filter(|query| !query.is_empty()));

        let access_key = self.key.current()?;
        let mut headers = read.headers.to_vec();
        headers.extend(access_key.token.as_ref().map(|it| ("x-amz-security-token", it.as_str())));
        let body = match headers.iter().find(|(name, _)| *name == BODY_HEADER) {
            Some((_, hash)) => hash,
            None if matches!(method, Method::PUT | Method::POST) => "UNSIGNED-PAYLOAD",
            None => EMPTY_SHA256,
        };
        let signed = (self.sign)(Signable {
            method: method.as_str(),
            target: &format!("{path}?{query}"),
            host: url.authority(),
            headers: &headers,
            region: &route.region,
            key: &access_key,
            body,
        });
        let signed = signed.ok_or(S3Error::InvalidKey)?;
        let mut request = reqwest::Request::new(method, url);
        request.headers_mut().insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
        let signed = signed.iter().map(|(name, value)| (*name, value.as_str()));
        for (name, value) in headers.iter().copied().chain(signed) {
            let name: HeaderName = name.parse().map_err(|_| S3Error::InvalidKey)?;
            request.headers_mut().insert(name, value.parse().map_err(|_| S3Error::InvalidKey)?);
        }
        Ok(request)
    }

    /// The URL of the bucket, or of the store.
    fn url(&self, route: &Route) -> Result<Url, S3Error> {
        let url = match &self.bucket {
            Some(bucket) => route.bucket_url(bucket)?,
            None => route.endpoint.url(),
        };
        Url::parse(&url).map_err(|_| S3Error::InvalidUrl(url))
    }

    fn note(&self, contact: Contact) {
        let mut state = self.state();
        state.contact = state.contact.max(contact);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

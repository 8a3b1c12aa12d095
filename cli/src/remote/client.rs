//! One call: connect, sign, send, read the response.
//!
//! Invariants: a call has a time limit; of a response no more than [`RESPONSE_MAX`] bytes are
//! read; a response that does not come from the management API is recognised.

use std::io;
use std::time::Duration;

use coffer_cli_common::key_file::TargetKey;
use coffer_http_client::http::{HttpClient, HttpError, Response};
use coffer_http_client::tls::Trust;
use coffer_mgmt_api::signature::{
    BODY_HEADER, DATE_HEADER, REGION, SERVICE, Signer, TOKEN_HEADER, Unsigned, hash,
};
use coffer_mgmt_api::{
    CONSOLE_ACTS, CONSOLE_HEADER, Endpoint, JSON_TYPE, NO_SUCH_BLOB, PROBLEM_TYPE, Problem,
    RepositoryBlob, body, has_fields, target,
};
use coffer_sigv4::credentials::Credentials;
use coffer_sigv4::secret::Secret;
use coffer_types::RepositoryName;
use futures::Stream;
use hyper::body::Bytes;
use hyper::header::{self, HeaderValue};
use hyper::{Request, StatusCode};
use tokio::runtime::Runtime;

use super::call_error::CallError;
use super::dry_run::Mode;
use super::edit::Revision;

/// Time for a call, from connecting to the last byte of its response.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Time for sending a file of any size.
const UPLOAD_TIMEOUT: Duration = Duration::from_hours(6);
/// The most bytes of a response. The largest ones carry a batch of events.
const RESPONSE_MAX: usize = coffer_mgmt_api::BATCH_BODY_MAX;

/// A streamed request body.
pub(super) struct Upload<'a, S> {
    pub(super) size: u64,
    /// Its SHA-256 in hexadecimal digits, which the signature covers.
    pub(super) sha256: &'a str,
    pub(super) chunks: S,
}

/// Calls one server with one access key.
pub(super) struct Client {
    http: HttpClient,
    /// The certificates that `http` trusts; `None` without TLS.
    trust: Option<Trust>,
    key: Credentials,
    session_token: Option<Secret>,
    timeout: Duration,
    mode: Mode,
    pub(super) revision: Revision,
}

impl Client {
    pub(super) fn new(http: HttpClient, trust: Option<Trust>, key: TargetKey) -> Self {
        let TargetKey { key, session_token } = key;
        let session_token = session_token
            .or_else(|| super::credentials::session_token(&key, |name| std::env::var(name).ok()));
        let revision = Revision::default();
        Self { http, trust, key, session_token, timeout: TIMEOUT, mode: Mode::Normal, revision }
    }

    pub(super) fn http(&self) -> &HttpClient {
        &self.http
    }

    pub(super) fn key(&self) -> &Credentials {
        &self.key
    }

    pub(super) fn session_token(&self) -> Option<&Secret> {
        self.session_token.as_ref()
    }

    pub(super) fn trust(&self) -> Option<&Trust> {
        self.trust.as_ref()
    }

    pub(super) fn signer(&self, region: &str, service: &'static str) -> Signer {
        Signer::new(&self.key.access_key, self.key.secret.expose(), region, service)
            .with_session_token(self.session_token.as_ref().map(Secret::expose))
    }

    /// For calls that take longer than [`TIMEOUT`].
    pub(super) fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    pub(super) fn with_mode(self, mode: Mode) -> Self {
        Self { mode, ..self }
    }

    pub(super) fn mode(&self) -> Mode {
        self.mode
    }

    /// Calls an endpoint, and blocks until it has responded.
    ///
    /// This function is compiled once per endpoint, so it only encodes and decodes.
    pub(super) fn call<E: Endpoint>(
        &self,
        runtime: &Runtime,
        at: &E::At,
        request: &E,
    ) -> Result<E::Answer, CallError> {
        let method = E::LINE.method.as_str();
        self.decode::<E>(&self.send_blocking(
            runtime,
            method,
            &target(at, request),
            body(request),
        )?)
    }

    /// As [`Self::call`], for callers that wait for something else at the same time.
    pub(super) async fn call_async<E: Endpoint>(
        &self,
        at: &E::At,
        request: &E,
    ) -> Result<E::Answer, CallError> {
        let method = E::LINE.method.as_str();
        self.decode::<E>(&self.send(method, &target(at, request), body(request)).await?)
    }

    fn decode<E: Endpoint>(&self, body: &[u8]) -> Result<E::Answer, CallError> {
        let body = if has_fields::<E::Answer>() { body } else { b"null" };
        serde_json::from_slice(body).map_err(|error| {
            if error.is_data() {
                CallError::OtherRelease(self.http.endpoint().url(), error.to_string())
            } else {
                self.not_management_api(E::LINE.status)
            }
        })
    }

    /// Sends a request to a path with its query. Returns the body of a success.
    pub(super) fn send_blocking(
        &self,
        runtime: &Runtime,
        method: &str,
        path: &str,
        body: Vec<u8>,
    ) -> Result<Bytes, CallError> {
        runtime.block_on(self.send(method, path, body))
    }

    async fn send(&self, method: &str, path: &str, body: Vec<u8>) -> Result<Bytes, CallError> {
        let mut request = self.signed(method, path, &hash(&body))?;
        self.revision.add_to(&mut request);
        if !body.is_empty() {
            request.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(JSON_TYPE));
        }
        let sent = self.http.send(request.map(|()| Bytes::from(body)));
        self.within(self.timeout, async { self.read(self.response(sent.await)?).await }).await
    }

    /// Sends a PUT with a streamed body. Returns the body of a success.
    pub(super) async fn upload(
        &self,
        path: &str,
        body: Upload<'_, impl Stream<Item = io::Result<Bytes>> + Send + 'static>,
    ) -> Result<Bytes, CallError> {
        let mut request = self.signed("PUT", path, body.sha256)?;
        request.headers_mut().insert(header::CONTENT_LENGTH, body.size.into());
        let sent = self.http.send_stream(request.map(|()| body.chunks));
        self.within(UPLOAD_TIMEOUT, async { self.read(self.response(sent.await)?).await }).await
    }

    /// Stores a blob of a declarative repository.
    pub(super) async fn upload_blob(
        &self,
        repository: &RepositoryName,
        blob: &RepositoryBlob,
        size: u64,
        chunks: impl Stream<Item = io::Result<Bytes>> + Send + 'static,
    ) -> Result<(), CallError> {
        let sha256 = blob.digest.strip_prefix("sha256:").unwrap_or(&blob.digest);
        self.upload(&blob.target(repository), Upload { size, sha256, chunks }).await.map(drop)
    }

    /// Starts to download a blob of a declarative repository; `None` if it has been collected.
    pub(super) async fn download_blob(
        &self,
        repository: &RepositoryName,
        blob: &RepositoryBlob,
    ) -> Result<Option<Response>, CallError> {
        let request = self.signed("GET", &blob.target(repository), &hash(b""))?;
        let start = async {
            let response = self.response(self.http.send(request.map(|()| Bytes::new())).await)?;
            let status = response.status();
            if status == StatusCode::OK && response.content_type() == b"application/octet-stream" {
                return Ok(Some(response));
            }
            match self.read(response).await {
                Err(CallError::Problem(problem)) if problem.is(NO_SUCH_BLOB) => Ok(None),
                Err(error) => Err(error),
                Ok(_) => Err(self.not_management_api(status.as_u16())),
            }
        };
        self.within(self.timeout, start).await
    }

    /// The error for a response that a compatible server would not send.
    pub(super) fn not_management_api(&self, status: u16) -> CallError {
        CallError::NotManagementApi(self.http.endpoint().url(), status)
    }

    async fn within<T>(
        &self,
        timeout: Duration,
        call: impl Future<Output = Result<T, CallError>>,
    ) -> Result<T, CallError> {
        let slow = |_| CallError::TimedOut(self.http.endpoint().url(), timeout.as_secs());
        tokio::time::timeout(timeout, call).await.map_err(slow)?
    }

    fn response(&self, sent: Result<Response, HttpError>) -> Result<Response, CallError> {
        sent.map_err(|error| CallError::of_http(&self.http, error))
    }

    /// The head of a request whose body has this SHA-256.
    fn signed(&self, method: &str, path: &str, sha256: &str) -> Result<Request<()>, CallError> {
        if !self.mode.allows_call(method, path) {
            return Err(CallError::DryRun);
        }
        let host = &self.http.endpoint().authority;
        let unsigned = Unsigned { method, target: path, host, headers: &[], body: sha256 };
        let signer = self.signer(REGION, SERVICE);
        let signed = signer.sign(unsigned, crate::values::now()).ok_or(CallError::Key)?;
        let mut authorization =
            HeaderValue::try_from(signed.authorization).map_err(|_| CallError::Key)?;
        authorization.set_sensitive(true);
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::HOST, host.as_str())
            .header(DATE_HEADER, signed.date)
            .header(BODY_HEADER, signed.body)
            // The endpoints for signing in want it from everybody.
            .header(CONSOLE_HEADER, CONSOLE_ACTS)
            .header(header::AUTHORIZATION, authorization);
        if let Some(token) = signer.session_token() {
            request = request.header(TOKEN_HEADER, token);
        }
        request.body(()).map_err(|_| CallError::Key)
    }

    async fn read(&self, response: Response) -> Result<Bytes, CallError> {
        let status = response.status();
        let not_management_api = || self.not_management_api(status.as_u16());
        if status == StatusCode::NO_CONTENT {
            return Ok(Bytes::new());
        }
        self.revision.take_from(response.headers());
        let content_type = response.content_type();
        let is_problem = content_type == PROBLEM_TYPE.as_bytes();
        let is_answer = status.is_success() && content_type == JSON_TYPE.as_bytes();
        if !is_problem && !is_answer {
            return Err(not_management_api());
        }
        let body = response.bytes(RESPONSE_MAX).await;
        let body = body.map_err(|error| CallError::of_http(&self.http, error))?;
        if is_answer {
            return Ok(body);
        }
        let mut problem: Box<Problem> =
            serde_json::from_slice(&body).map_err(|_| not_management_api())?;
        problem.status = status.as_u16();
        Err(CallError::Problem(problem))
    }
}

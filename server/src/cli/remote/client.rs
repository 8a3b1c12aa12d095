//! One call: connect, sign, send, read the response.
//!
//! Invariants: a call has a time limit; of a response no more than [`RESPONSE_MAX`] bytes are
//! read; a response that does not come from the management API is recognised.

use std::time::Duration;

use coffer_access::Credentials;
use coffer_connectors::http::{HttpClient, Response};
use coffer_connectors::tls::Trust;
use coffer_mgmt_api::signature::{
    BODY_HEADER, DATE_HEADER, REGION, SERVICE, Signer, Unsigned, hash,
};
use coffer_mgmt_api::{
    CONSOLE_ACTS, CONSOLE_HEADER, JSON_TYPE, PROBLEM_TYPE, Problem, body, has_fields, target,
};
use coffer_runtime::SystemClock;
use coffer_types::Clock;
use hyper::body::Bytes;
use hyper::header::{self, HeaderValue};
use hyper::{Request, StatusCode};

use super::call_error::CallError;

/// Time for a call, from connecting to the last byte of its response.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The most bytes of a response.
const RESPONSE_MAX: usize = 4 << 20;

/// Calls one server with one access key.
pub(super) struct Client {
    http: HttpClient,
    /// The certificates that `http` trusts; `None` without TLS.
    trust: Option<Trust>,
    key: Credentials,
    timeout: Duration,
}

impl Client {
    pub(super) fn new(http: HttpClient, trust: Option<Trust>, key: Credentials) -> Self {
        Self { http, trust, key, timeout: TIMEOUT }
    }

    pub(super) fn http(&self) -> &HttpClient {
        &self.http
    }

    pub(super) fn trust(&self) -> Option<&Trust> {
        self.trust.as_ref()
    }

    pub(super) fn signer(&self, region: &str, service: &'static str) -> Signer {
        Signer::new(&self.key.access_key, self.key.secret.expose(), region, service)
    }

    /// For calls that take longer than [`TIMEOUT`].
    pub(super) fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Calls an endpoint.
    pub(super) async fn call<E: coffer_mgmt_api::Endpoint>(
        &self,
        at: &E::At,
        request: &E,
    ) -> Result<E::Answer, CallError> {
        let path = target(at, request);
        let answer = self.send(E::LINE.method.as_str(), &path, body(request)).await?;
        let answer = if has_fields::<E::Answer>() { &answer[..] } else { b"null" };
        // An endpoint of Coffer, but of another version.
        let status = E::LINE.status;
        serde_json::from_slice(answer)
            .map_err(|_| CallError::NotManagementApi(self.http.endpoint().url(), status))
    }

    /// Sends a request to a path with its query. Returns the body of a success.
    pub(super) async fn send(
        &self,
        method: &str,
        path: &str,
        body: Vec<u8>,
    ) -> Result<Bytes, CallError> {
        let request = self.request(method, path, body)?;
        let answered = tokio::time::timeout(self.timeout, async {
            let response = self.http.send(request).await;
            let response = response.map_err(|error| CallError::of_http(&self.http, error))?;
            self.read(response).await
        });
        let slow = || CallError::TimedOut(self.http.endpoint().url(), self.timeout.as_secs());
        answered.await.map_err(|_| slow())?
    }

    fn request(
        &self,
        method: &str,
        path: &str,
        body: Vec<u8>,
    ) -> Result<Request<Bytes>, CallError> {
        let host = &self.http.endpoint().authority;
        let unsigned = Unsigned { method, target: path, host, headers: &[], body: &hash(&body) };
        let signer = self.signer(REGION, SERVICE);
        let signed = signer.sign(unsigned, SystemClock::new().wall()).ok_or(CallError::Key)?;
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
        if !body.is_empty() {
            request = request.header(header::CONTENT_TYPE, JSON_TYPE);
        }
        request.body(Bytes::from(body)).map_err(|_| CallError::Key)
    }

    async fn read(&self, response: Response) -> Result<Bytes, CallError> {
        let status = response.status();
        let not_management_api =
            || CallError::NotManagementApi(self.http.endpoint().url(), status.as_u16());
        if status == StatusCode::NO_CONTENT {
            return Ok(Bytes::new());
        }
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

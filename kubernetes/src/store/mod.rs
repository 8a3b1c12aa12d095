//! The client of Coffer's management port.
//!
//! It signs in with an access key and then uses the session, as the console does. Bucket policies
//! are below `/s3/`, which takes only sessions, and the audit log names the session that created
//! a bucket.

mod http;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use coffer_mgmt_api::{self as api, Endpoint, Hidden, Me, Method, Problem, S3_PATH, SignIn};
use coffer_types::BucketName;
use hyper::body::Bytes;
use hyper::header::{ETAG, SET_COOKIE};
use hyper::{Response, StatusCode};
use serde_json::Value;
use tokio::sync::Mutex;

use self::http::{Call, Http};
use crate::options::Options;

/// How long a failed sign-in is remembered. The store throttles after ten wrong keys in a minute.
const WRONG_KEY_PAUSE: Duration = Duration::from_secs(10);
/// The same if the store is unavailable, so that not every object waits for a timeout in turn.
const UNAVAILABLE_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("the store is unavailable: {0}")]
    Unavailable(String),
    #[error("the controller cannot sign in to the store: {0}")]
    SignIn(String),
    #[error("the store rejected {operation} with {code}: {detail}")]
    Rejected { operation: &'static str, code: String, detail: String },
}

/// Turns the error with this code into `None`.
pub(crate) fn unless<T>(
    expected: &str,
    result: Result<T, StoreError>,
) -> Result<Option<T>, StoreError> {
    match result {
        Err(StoreError::Rejected { code, .. }) if code == expected => Ok(None),
        other => other.map(Some),
    }
}

pub(crate) struct Session {
    cookie: Hidden,
    pub(crate) me: Me,
}

/// A bucket policy as it was read.
pub(crate) struct StoredPolicy {
    pub(crate) document: Value,
    pub(crate) tag: Option<String>,
}

enum State {
    SignedOut,
    SignedIn(Arc<Session>),
    Failed { error: StoreError, until: Instant },
}

pub(crate) struct Store {
    http: Http,
    key_file: PathBuf,
    state: Mutex<State>,
}

impl Store {
    /// Checks the files, but does not connect: the store may start later.
    pub(crate) fn new(options: &Options) -> Result<Self, String> {
        read_key(&options.key_file)?;
        Ok(Self {
            http: Http::new(&options.management_url, options.ca_file.as_deref())?,
            key_file: options.key_file.clone(),
            state: Mutex::new(State::SignedOut),
        })
    }

    pub(crate) async fn session(&self) -> Result<Arc<Session>, StoreError> {
        let mut state = self.state.lock().await;
        match &*state {
            State::SignedIn(session) => return Ok(Arc::clone(session)),
            State::Failed { error, until } if Instant::now() < *until => return Err(error.clone()),
            State::Failed { .. } | State::SignedOut => {}
        }
        let result = self.sign_in().await.map(Arc::new);
        *state = match result.clone() {
            Ok(session) => State::SignedIn(session),
            Err(error) => {
                let is_wrong_key = matches!(error, StoreError::SignIn(_));
                let pause = if is_wrong_key { WRONG_KEY_PAUSE } else { UNAVAILABLE_PAUSE };
                State::Failed { error, until: Instant::now() + pause }
            }
        };
        result
    }

    async fn sign_in(&self) -> Result<Session, StoreError> {
        let request = read_key(&self.key_file).map_err(StoreError::SignIn)?;
        let response = self.http.send(&encode(&(), &request), None).await?;
        let cookie = response.headers().get(SET_COOKIE).and_then(|value| value.to_str().ok());
        let cookie = cookie.and_then(|value| value.split(';').next()).map(Hidden::new);
        let body = check(SignIn::LINE.name, response).map_err(|error| match error {
            StoreError::Rejected { detail, .. } => StoreError::SignIn(detail),
            other => other,
        })?;
        Ok(Session { cookie: cookie.ok_or_else(malformed)?, me: decode::<SignIn>(&body)? })
    }

    pub(crate) async fn call<E: Endpoint>(
        &self,
        at: &E::At,
        request: E,
    ) -> Result<E::Answer, StoreError> {
        decode::<E>(self.send(E::LINE.name, encode(at, &request)).await?.body())
    }

    /// Like `call`, but it never falls back to another session.
    pub(crate) async fn call_in<E: Endpoint<At = ()>>(
        &self,
        session: &Arc<Session>,
        request: E,
    ) -> Result<E::Answer, StoreError> {
        let response = self.send_in(session, &encode(&(), &request)).await?;
        decode::<E>(&check(E::LINE.name, response)?)
    }

    pub(crate) async fn policy(
        &self,
        bucket: &BucketName,
    ) -> Result<Option<StoredPolicy>, StoreError> {
        let sent = self.send("GetBucketPolicy", policy_call(Method::Get, bucket, None)).await;
        let Some(response) = unless("NoSuchBucketPolicy", sent)? else { return Ok(None) };
        let tag = response.headers().get(ETAG).and_then(|tag| tag.to_str().ok()).map(str::to_owned);
        let document = serde_json::from_slice(response.body()).map_err(|_| malformed())?;
        Ok(Some(StoredPolicy { document, tag }))
    }

    /// Replaces or deletes the bucket policy. With a `tag`, it fails with `PreconditionFailed` unless
    /// that is still the stored policy's.
    pub(crate) async fn set_policy(
        &self,
        bucket: &BucketName,
        policy: Option<&Value>,
        tag: Option<String>,
    ) -> Result<(), StoreError> {
        let (operation, method) = match policy {
            Some(_) => ("PutBucketPolicy", Method::Put),
            None => ("DeleteBucketPolicy", Method::Delete),
        };
        let call = Call { if_match: tag, ..policy_call(method, bucket, policy) };
        self.send(operation, call).await.map(drop)
    }

    async fn send(
        &self,
        operation: &'static str,
        call: Call,
    ) -> Result<Response<Bytes>, StoreError> {
        let mut response = self.send_in(&self.session().await?, &call).await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            response = self.send_in(&self.session().await?, &call).await?;
        }
        check(operation, response.clone())?;
        if call.method != Method::Get {
            tracing::info!(operation, path = call.target, "changed the store");
        }
        Ok(response)
    }

    /// Forgets the session if it has ended.
    async fn send_in(
        &self,
        session: &Arc<Session>,
        call: &Call,
    ) -> Result<Response<Bytes>, StoreError> {
        let response = self.http.send(call, Some(session.cookie.expose())).await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            let mut state = self.state.lock().await;
            if matches!(&*state, State::SignedIn(current) if Arc::ptr_eq(current, session)) {
                *state = State::SignedOut;
            }
        }
        Ok(response)
    }
}

fn read_key(path: &Path) -> Result<SignIn, String> {
    let text = std::fs::read_to_string(path);
    let text = text.map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    let Some((id, secret)) = text.trim().split_once(':') else {
        return Err(format!("{} must contain ACCESS-KEY-ID:SECRET", path.display()));
    };
    Ok(SignIn { name: id.to_owned(), password: Hidden::new(secret), code: None, stay: false })
}

fn encode<E: Endpoint>(at: &E::At, request: &E) -> Call {
    let (target, body) = (api::target(at, request), api::body(request).into());
    Call { method: E::LINE.method, target, if_match: None, body }
}

fn policy_call(method: Method, bucket: &BucketName, policy: Option<&Value>) -> Call {
    let body = policy.map_or_default(Value::to_string).into();
    Call { method, target: format!("{S3_PATH}{bucket}?policy"), if_match: None, body }
}

fn decode<E: Endpoint>(body: &[u8]) -> Result<E::Answer, StoreError> {
    let body = if api::has_fields::<E::Answer>() { body } else { b"null" };
    // The parser's error would quote the response, which may have a secret.
    serde_json::from_slice(body).map_err(|_| malformed())
}

fn malformed() -> StoreError {
    StoreError::Unavailable("the response is not one of Coffer's management API".to_owned())
}

/// Returns the body of a success. An error is JSON from the management API, and XML from `/s3/`.
fn check(operation: &'static str, response: Response<Bytes>) -> Result<Bytes, StoreError> {
    let (status, body) = (response.status(), response.into_body());
    if status.is_success() {
        return Ok(body);
    }
    let (code, detail) = match serde_json::from_slice::<Problem>(&body) {
        Ok(problem) => (problem.code, problem.detail),
        Err(_) => match (element(&body, "Code"), element(&body, "Message")) {
            (Some(code), Some(message)) => (code, message),
            _ => return Err(StoreError::Unavailable(format!("{operation} returned {status}"))),
        },
    };
    let is_temporary = [StatusCode::UNAUTHORIZED, StatusCode::TOO_MANY_REQUESTS].contains(&status);
    if status.is_server_error() || (is_temporary && operation != SignIn::LINE.name) {
        // The details of these change from one attempt to the next.
        return Err(StoreError::Unavailable(format!("{operation} returned {code}")));
    }
    Err(StoreError::Rejected { operation, code, detail })
}

/// The text of an element of an S3 error.
fn element(xml: &[u8], name: &str) -> Option<String> {
    let (_, rest) = str::from_utf8(xml).ok()?.split_once(&format!("<{name}>"))?;
    let (text, _) = rest.split_once('<')?;
    let entities =
        [("&quot;", "\""), ("&apos;", "'"), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    Some(entities.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to)))
}

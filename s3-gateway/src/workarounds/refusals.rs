//! The answer to a request that failed within the library.
//!
//! Our own errors pass through the library as one of its errors, which cannot hold everything: the
//! rest is kept in the state of the request. Errors of the library itself may have a different code
//! from S3, and messages that S3 does not have. The state says which of the two it is. An error of
//! the library is recognised by its status, its code, and how far the request had come, never by
//! its message.

use std::error::Error;

use coffer_types::{Timestamp, telemetry};
use hyper::header::{ALLOW, HeaderValue, RETRY_AFTER};
use hyper::{Response, StatusCode};
use s3s::{Body, S3Error, S3ErrorCode};

use super::signature::{Payload, Signed};
use crate::answer::Told;
use crate::auth::diagnosis::Received;
use crate::config::Region;
use crate::error::{self, Code, Failure};
use crate::operation::OPERATIONS;
use crate::request::RequestState;

impl Failure {
    /// Logs the failure with its cause, if the server is at fault.
    pub(crate) fn log(&self, state: &RequestState) {
        // Only a planned pause knows when to try again.
        let is_planned = self.headers.as_ref().is_some_and(|it| it.contains_key(RETRY_AFTER));
        if is_planned || state.rate_limited.get().is_some() {
            return;
        }
        let cause = self.source.as_deref().map(|error| error as &dyn Error);
        let is_outage = self.code == Code::ServiceUnavailable && cause.is_none();
        if self.code == Code::SlowDown || is_outage {
            // Clients retry, and a lasting cause is logged where it is detected.
            tracing::warn!(
                { telemetry::REQUEST_ID } = %state.id,
                { telemetry::OPERATION } = state.operation().map(|at| OPERATIONS[at].name),
                code = self.code.name(),
                cause,
                "{}",
                self.message
            );
        } else if self.code.status().is_server_error() && self.code != Code::NotImplemented {
            tracing::error!(
                { telemetry::REQUEST_ID } = %state.id,
                { telemetry::OPERATION } = state.operation().map(|at| OPERATIONS[at].name),
                code = self.code.name(),
                cause,
                "{}",
                self.message
            );
        }
    }

    /// Converts the failure to an error of the protocol library. What that cannot hold is kept in
    /// the state of the request, for the response. The cause is only written to the log.
    pub(crate) fn into_s3(self, state: &RequestState) -> S3Error {
        self.log(state);
        let Self { code, message, elements, headers, source: _ } = self;
        state.set_elements(elements);
        let known = S3ErrorCode::from_bytes(code.name().as_bytes());
        let known = known.unwrap_or_else(|| S3ErrorCode::Custom(code.name().into()));
        let mut error = S3Error::with_message(known, message);
        error.set_status_code(code.status());
        if let Some(headers) = headers {
            error.set_headers(*headers);
        }
        error
    }
}

/// A request that failed, and all that is known about it besides the library's message.
pub(crate) struct Refused<'a> {
    /// The status of the library's response.
    pub(crate) status: StatusCode,
    pub(crate) state: &'a RequestState,
    pub(crate) signed: &'a Signed,
    /// `None` if the request is not signed.
    pub(crate) received: Option<&'a Received>,
    pub(crate) now: Timestamp,
    pub(crate) query: Option<&'a str>,
    /// Whether the request names no bucket.
    pub(crate) is_service: bool,
    /// The region that signatures must name.
    pub(crate) home: Option<&'a Region>,
}

impl Refused<'_> {
    /// The error that S3 returns in this case, if the library's response has a different one.
    pub(crate) fn failure(&self, response: &Response<Body>) -> Option<Failure> {
        let unknown = || {
            let signed = self.signature_failure(response);
            signed.or_else(|| self.lacks_method().then(|| self.no_method()))
        };
        let found = if self.state.operation().is_none() { unknown() } else { None };
        found.or_else(|| self.unread_document())
    }

    /// The error for the signature, if that is why the request failed.
    fn signature_failure(&self, response: &Response<Body>) -> Option<Failure> {
        let found = self.signed.refusal(self.query, self.home);
        let Some(received) = self.received else { return found };
        let explain =
            |code: Code| received.explain(code, &self.signed.claimed_key(self.query)?, self.now);
        match found {
            Some(found) => explain(found.code).or(Some(found)),
            None if self.state.is_refused() => None,
            None => received
                .malformed()
                .or_else(|| explain(Code::named(&read(response, self.state)?.code)?)),
        }
    }

    /// Whether the resource has no operation with this method. The library answers 501 in this
    /// case, but also to kinds of signatures that it does not verify.
    fn lacks_method(&self) -> bool {
        self.status == StatusCode::NOT_IMPLEMENTED
            && !self.state.is_refused()
            && !self.signed.is_of_unknown_kind(self.query)
    }

    /// The error for a method that the resource does not have, whatever the query is.
    fn no_method(&self) -> Failure {
        let allowed = if self.is_service { "GET" } else { "DELETE, GET, HEAD, PUT" };
        Failure::of(Code::MethodNotAllowed).header(ALLOW, HeaderValue::from_static(allowed))
    }

    /// The library reads documents before their operation begins, and reports every failure to do
    /// so as an internal error.
    fn unread_document(&self) -> Option<Failure> {
        if self.status != StatusCode::INTERNAL_SERVER_ERROR || self.state.has_begun() {
            return None;
        }
        match (self.state.take_body_failure(), self.signed.payload()) {
            (Some(failure), _) => Some((&failure).into()),
            (None, Payload::Hashed) => Some(error::content_sha256_mismatch()),
            (None, Payload::SignedChunks | Payload::Plain) => None,
        }
    }
}

/// Reads an error in an answer of the library: `<Error><Code>..</Code><Message>..</Message>`.
/// `None` if it has no body.
pub(crate) fn read(response: &Response<Body>, state: &RequestState) -> Option<Told> {
    let document = response.body().bytes()?;
    let text = std::str::from_utf8(&document).ok()?;
    let (_, text) = text.split_once("<Error><Code>")?;
    let (code, text) = text.split_once("</Code>")?;
    if let Some(sentence) = sentence(code).filter(|_| !state.is_refused()) {
        return Some(Told::new(code, sentence));
    }
    let message = text.strip_prefix("<Message>").and_then(|text| text.split_once("</Message>"));
    let message = message.map_or("", |(message, _)| message);
    Some(Told { code: code.to_owned(), message: message.to_owned() })
}

/// The sentence of S3 for a code for which the library has its own. `AccessDenied` is an exception:
/// the library gives the reason, as S3 does.
fn sentence(code: &str) -> Option<&'static str> {
    Code::named(code).filter(|code| *code != Code::AccessDenied).and_then(Code::sentence)
}

#[cfg(test)]
mod tests {
    use coffer_types::RequestId;

    use super::*;
    use coffer_http_common::budget::Budget;

    fn state() -> std::sync::Arc<RequestState> {
        RequestState::new(RequestId(1), false, Budget::new(1 << 20), None)
    }

    fn told(error: S3Error, state: &RequestState) -> String {
        let response = error.to_http_response().expect("serializes");
        read(&response, state).expect("an error").message
    }

    #[test]
    fn what_the_library_says_of_a_code_is_said_as_s3_says_it() {
        let state = state();
        let custom = s3s::s3_error!(MissingContentLength, "missing header: content-length");
        assert_eq!(told(custom, &state), "You must provide the Content-Length HTTP header.");
        let usual = s3s::s3_error!(MalformedXML);
        assert_eq!(Some(&*told(usual, &state)), Code::MalformedXml.sentence());
        // The code has no fixed sentence, or the library's message says more.
        assert_eq!(told(s3s::s3_error!(InvalidRequest, "a & b"), &state), "a &amp; b");
        assert_eq!(told(s3s::s3_error!(AccessDenied, "expired"), &state), "expired");
    }

    #[test]
    fn what_we_say_of_a_code_stays() {
        let state = state();
        let ours = Failure::new(Code::MalformedXml, "No CDATA").element("Line", "1");
        assert_eq!(told(ours.into_s3(&state), &state), "No CDATA");
        assert_eq!(state.take_elements(), Some(vec![("Line", "1".to_owned())]));
    }
}

//! Turns failures into responses, and logs those that need an operator.

use coffer_types::{RequestId, telemetry};
use hyper::{StatusCode, header};
use serde_json::json;

use crate::failure::{Failure, Kind};
use crate::format::{BASIC_CHALLENGE, ErrorReport, Format};
use crate::service::{self, Answer, Mount, set, with_reason};

/// An error of the server itself, in a form that all clients read: the format of a repository is not
/// known while the store starts.
pub fn refusal(status: StatusCode, message: &str) -> Answer {
    let code = if status.is_server_error() { "UNAVAILABLE" } else { "UNSUPPORTED" };
    let errors = [json!({"code": code, "message": message, "detail": message})];
    with_reason(service::json(status, &json!({"error": message, "errors": errors})), message)
}

/// The request that failed.
pub(crate) struct FailedRequest<'a> {
    /// `None` if its path names no repository.
    pub(crate) format: Option<&'static dyn Format>,
    pub(crate) mount: &'a Mount,
    pub(crate) origin: &'a str,
    pub(crate) id: RequestId,
    pub(crate) operation: &'a str,
    /// Whether the client may get a Basic challenge, at which a browser asks for a key.
    pub(crate) may_prompt: bool,
}

impl FailedRequest<'_> {
    /// The response for a failure, and its code.
    pub(crate) fn respond(&self, failure: Failure) -> (Answer, &'static str) {
        let (status, name) = failure.kind.parts();
        let code = self.format.map_or(name, |format| format.error_code(&failure));
        let Failure { kind, message, headers, is_token_invalid, cause, .. } = failure;
        if kind == Kind::Internal || cause.is_some() {
            tracing::error!(
                { telemetry::REQUEST_ID } = %self.id,
                { telemetry::OPERATION } = self.operation,
                code = name,
                cause = cause.as_deref(),
                "{message}"
            );
        }
        let mut response = match self.format {
            Some(format) => {
                let repository_url = &self.mount.url(self.origin).unwrap_or_default();
                let report = ErrorReport { kind, status, code, message: &message, repository_url };
                format.error_response(&report)
            }
            None => refusal(status, &message),
        };
        match kind {
            Kind::Unauthenticated => {
                // RFC 6750, section 3.1. Without it, containerd keeps sending an expired token.
                let error = if is_token_invalid { r#",error="invalid_token""# } else { "" };
                let challenge = self.challenge() + error;
                if self.may_prompt || !challenge.starts_with("Basic") {
                    set(&mut response, header::WWW_AUTHENTICATE, challenge);
                }
            }
            Kind::Unavailable => set(&mut response, header::RETRY_AFTER, "1"),
            _ => {}
        }
        for (name, value) in headers {
            set(&mut response, name, value);
        }
        (response, code)
    }

    fn challenge(&self) -> String {
        let Some(format) = self.format else { return BASIC_CHALLENGE.to_owned() };
        format.challenge(self.origin, &self.mount.url(self.origin).unwrap_or_default())
    }
}

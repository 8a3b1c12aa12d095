//! Errors in the form that each client prints, and the challenge that makes it send its key.

use coffer_types::{PackageFormat, RequestId, telemetry};
use hyper::ext::ReasonPhrase;
use hyper::{StatusCode, header};
use serde_json::json;

use super::answer::{self, set};
use super::{Answer, Mount, address};
use crate::failure::{Failure, Kind};

/// An error of the server itself, in a form that all clients read: the format of a repository is not
/// known while the store starts.
pub fn refusal(status: StatusCode, message: &str) -> Answer {
    let code = if status.is_server_error() { "UNAVAILABLE" } else { "UNSUPPORTED" };
    let errors = [json!({"code": code, "message": message, "detail": message})];
    with_reason(answer::json(status, &json!({"error": message, "errors": errors})), message)
}

/// Puts the sentence into the status line: twine shows the body only when it is verbose.
fn with_reason(mut answer: Answer, message: &str) -> Answer {
    let reason = message.replace(|c: char| !(' '..='~').contains(&c), "?");
    answer.extensions_mut().insert(ReasonPhrase::try_from(reason).expect("printable"));
    answer
}

/// The answer for a failure, and its code. What needs an operator is logged.
pub(crate) fn answer(
    failure: Failure,
    (mount, origin): (&Mount, &str),
    (id, operation): (RequestId, &str),
) -> (Answer, &'static str) {
    let Failure { kind, message, code, headers, is_token_invalid, cause, .. } = failure;
    let (status, mut name) = kind.parts();
    if kind == Kind::Internal || cause.is_some() {
        tracing::error!(
            { telemetry::REQUEST_ID } = %id,
            { telemetry::OPERATION } = operation,
            code = name,
            cause = cause.as_deref(),
            "{message}"
        );
    }
    let text =
        |status| answer::with_type(status, "text/plain; charset=utf-8", format!("{message}\n"));
    let mut answer = match mount.format() {
        None => refusal(status, &message),
        Some(PackageFormat::Files) => text(status),
        Some(PackageFormat::Cargo) => {
            answer::json(status, &json!({"errors": [{"detail": message}]}))
        }
        Some(PackageFormat::Npm) => answer::json(status, &json!({"error": message})),
        Some(PackageFormat::Pypi) => {
            let status = if kind == Kind::Exists { StatusCode::BAD_REQUEST } else { status };
            with_reason(text(status), &message)
        }
        Some(PackageFormat::Oci) => {
            name = code.unwrap_or_else(|| code_of(kind));
            answer::json(status, &json!({"errors": [{"code": name, "message": message}]}))
        }
    };
    match kind {
        Kind::Unauthenticated => {
            // RFC 6750, section 3.1. Without it, containerd keeps sending an expired token.
            let error = if is_token_invalid { r#",error="invalid_token""# } else { "" };
            set(&mut answer, header::WWW_AUTHENTICATE, challenge(mount, origin) + error);
        }
        Kind::Unavailable => set(&mut answer, header::RETRY_AFTER, "1"),
        _ => {}
    }
    for (name, value) in headers {
        set(&mut answer, name, value);
    }
    (answer, name)
}

fn challenge(mount: &Mount, origin: &str) -> String {
    match (mount.format(), &mount.repository) {
        (Some(PackageFormat::Oci), _) => {
            format!(r#"Bearer realm="{origin}/v2/token",service="coffer""#)
        }
        (Some(PackageFormat::Cargo), Some(repository)) => {
            format!(
                r#"Cargo login_url="{}/me""#,
                address::url(origin, repository, mount.has_own_host)
            )
        }
        // npm prints the sentence of the body only for a scheme that it has no advice for.
        (Some(PackageFormat::Npm), _) => r#"Token realm="coffer""#.to_owned(),
        _ => r#"Basic realm="coffer""#.to_owned(),
    }
}

/// The code of the image protocol for a failure that names none.
fn code_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Unauthenticated => "UNAUTHORIZED",
        Kind::Denied | Kind::Exists | Kind::Conflict | Kind::Full => "DENIED",
        Kind::NotFound => "NAME_UNKNOWN",
        Kind::TooLarge | Kind::Range => "SIZE_INVALID",
        Kind::TooMany => "TOOMANYREQUESTS",
        Kind::Internal => "UNKNOWN",
        Kind::Unavailable => "UNAVAILABLE",
        Kind::Invalid
        | Kind::WrongMethod
        | Kind::Precondition
        | Kind::Encoding
        | Kind::Unsupported => "UNSUPPORTED",
    }
}

//! Why a request to S3 failed.

use std::fmt::{self, Display};
use std::io::{self, ErrorKind};
use std::time::Duration;

use hyper::StatusCode;
use hyper::header::{HeaderMap, LOCATION};
use serde::Deserialize;

use crate::guarded::GuardedError;
use crate::http::HttpError;
use crate::tls::TrustError;

/// The most characters of a server's text that an error keeps.
const TEXT_MAX: usize = 300;

/// Why a request to S3 failed. It becomes an [`io::Error`] of its [`kind`](Self::kind).
#[derive(Debug, thiserror::Error)]
pub enum S3Error {
    /// There was no complete response.
    #[error("{url}: {error}")]
    Http {
        /// The endpoint.
        url: String,
        /// What happened.
        error: HttpError,
    },
    /// The same for a guarded connection.
    #[error("{url}: {error}")]
    Guarded {
        /// The endpoint.
        url: String,
        /// What happened.
        error: GuardedError,
    },
    /// The response took too long.
    #[error("{url} did not respond within {} s", after.as_secs())]
    Timeout {
        /// The endpoint.
        url: String,
        /// The timeout.
        after: Duration,
    },
    /// The endpoint returned an error.
    #[error("{0}")]
    Rejected(Box<Rejection>),
    /// The response does not follow the protocol.
    #[error("the response is not one of S3: {0}")]
    InvalidResponse(String),
    /// The key could not be loaded.
    #[error("{0}")]
    NoKey(io::Error),
    /// The key or the region cannot be sent.
    #[error(
        "the access key id, its session token or the region has characters that are not allowed"
    )]
    InvalidKey,
    /// Endpoint and bucket make no URL, as with a bucket in front of an IP address.
    #[error("{0} is not a valid URL")]
    InvalidUrl(String),
    /// There is no certificate to trust.
    #[error(transparent)]
    Trust(#[from] TrustError),
}

/// An error response.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Rejection {
    /// Its HTTP status.
    #[serde(skip)]
    pub status: u16,
    /// Such as `NoSuchKey`; empty if the body is no error of S3.
    pub code: String,
    /// The server's text, without control characters.
    pub message: String,
    /// The region of the bucket.
    pub(super) region: Option<String>,
    /// The host to use instead.
    pub(super) endpoint: Option<String>,
    /// The URL to use instead.
    #[serde(skip)]
    pub(super) location: Option<String>,
}

impl Rejection {
    pub(super) fn parse(status: u16, headers: &HeaderMap, body: &[u8]) -> Self {
        let parsed: Self = quick_xml::de::from_reader(body).unwrap_or_default();
        let header = |name| Some(headers.get(name)?.to_str().ok()?.to_owned());
        Self {
            status,
            code: printable(&parsed.code),
            message: printable(&parsed.message),
            region: header("x-amz-bucket-region").or(parsed.region),
            endpoint: parsed.endpoint,
            location: header(LOCATION.as_str()),
        }
    }
}

impl Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { status, code, message, .. } = self;
        // The response to HEAD has no body, and that of a proxy is no error of S3.
        let reason = StatusCode::from_u16(*status).ok().and_then(|it| it.canonical_reason());
        let code = if code.is_empty() { reason.unwrap_or("Error") } else { code };
        write!(f, "{status} {code}{}{message}", if message.is_empty() { "" } else { ": " })
    }
}

impl S3Error {
    /// The error response, if there was one.
    pub fn rejection(&self) -> Option<&Rejection> {
        if let Self::Rejected(rejection) = self { Some(rejection) } else { None }
    }

    /// Whether this side has given up waiting.
    pub fn is_timeout(&self) -> bool {
        match self {
            Self::Guarded { error, .. } => error.is_timeout(),
            other => matches!(other, Self::Timeout { .. }),
        }
    }

    /// Whether fewer requests at once may help: either side timed out, or the server asks for it.
    pub(super) fn is_overload(&self) -> bool {
        match self {
            Self::Rejected(it) => {
                matches!(it.status, 408 | 429 | 504)
                    || matches!(it.code.as_str(), "RequestTimeout" | "SlowDown")
            }
            _ => self.is_timeout(),
        }
    }

    /// For a response that does not follow the protocol.
    pub fn invalid(why: &dyn Display) -> Self {
        Self::InvalidResponse(printable(&why.to_string()))
    }

    /// What it means for a backup. An error of the kind `Other` may be temporary.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Timeout { .. }
            | Self::Http { error: HttpError::Unreachable(_) | HttpError::Broken(_), .. } => {
                ErrorKind::Other
            }
            Self::Guarded { error, .. } if error.is_transient() => ErrorKind::Other,
            Self::Guarded { .. }
            | Self::Http { .. }
            | Self::InvalidResponse(_)
            | Self::Trust(_) => ErrorKind::InvalidData,
            // Never the kind of the key file's error: `NotFound` would mean that a backup is damaged.
            Self::NoKey(_) | Self::InvalidKey | Self::InvalidUrl(_) => ErrorKind::InvalidInput,
            Self::Rejected(rejection) => match (rejection.status, rejection.code.as_str()) {
                (404, "NoSuchKey") => ErrorKind::NotFound,
                (416, _) => ErrorKind::UnexpectedEof,
                (507, _) => ErrorKind::StorageFull,
                (403, "AccessDenied") => ErrorKind::PermissionDenied,
                (501 | 505, _) => ErrorKind::InvalidInput,
                (408 | 429 | 500.., _)
                | (_, "RequestTimeout" | "SlowDown" | "OperationAborted") => ErrorKind::Other,
                _ => ErrorKind::InvalidInput,
            },
        }
    }
}

impl From<S3Error> for io::Error {
    fn from(error: S3Error) -> Self {
        Self::new(error.kind(), error)
    }
}

/// Text from another server ends up on a terminal.
fn printable(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(TEXT_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_without_a_body_is_named_by_its_status() {
        let shown = |body: &[u8]| Rejection::parse(403, &HeaderMap::new(), body).to_string();
        assert_eq!(shown(b""), "403 Forbidden");
        assert_eq!(shown(b"<Error><Code>A</Code><Message>b</Message></Error>"), "403 A: b");
    }
}

//! The error responses of share links: a status and one sentence, as a page or as plain text.

use std::error::Error;

use coffer_control_plane::share::VisitError;
use coffer_http_common::zip::ENTRIES_MAX;
use coffer_s3_gateway::ErrorName;
use coffer_storage_engine::ErrorKind;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::ObjectError;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Response, StatusCode};

use super::link::LinkRequest;
use super::pages;
use crate::http::body::ResponseBody;
use crate::http::response;

/// The code of a rejection, in the extensions of its response, for the metrics.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ShareErrorCode(pub(crate) &'static str);

/// Why a request to a share link is rejected.
#[derive(Debug, thiserror::Error)]
pub(super) enum Rejection {
    #[error(transparent)]
    Visit(VisitError),
    #[error("Share links accept only GET, HEAD, POST and PUT.")]
    Method,
    #[error("This is not a valid password form. To upload a file, use `curl -T FILE LINK/`.")]
    InvalidForm,
    #[error("This page of the listing is no longer valid. Open the folder again.")]
    InvalidCursor,
    #[error("Add the file name to the URL. For `curl -T`, end the URL with a slash.")]
    NameMissing,
    #[error("An upload must have a Content-Length.")]
    LengthRequired,
    #[error("A file can have at most 5 GiB.")]
    FileTooLarge,
    #[error("There is no space for this file. Tell the owner of the link.")]
    QuotaExceeded,
    #[error("This server is a read-only standby. Ask the owner for a link to the primary.")]
    Standby,
    #[error("There are too many requests at the moment. Try again in a second.")]
    RateLimited,
    #[error("The upload was interrupted. Try again.")]
    Incomplete,
    #[error("Another upload was stored at the same moment. Try again.")]
    Conflict,
    #[error("The requested range is outside the file.")]
    Range { size: u64 },
    #[error(
        "This folder is too large for one zip file, which holds at most {ENTRIES_MAX} files. \
         Download its subfolders instead."
    )]
    ArchiveTooLarge,
    #[error("{}", storage_message(*kind))]
    Storage { kind: ErrorKind, source: Box<dyn Error + Send + Sync> },
}

fn storage_message(kind: ErrorKind) -> &'static str {
    match kind {
        ErrorKind::Corrupt => "This file is damaged on the server. Tell the owner of this link.",
        _ => "The server cannot complete this request right now. Try again later.",
    }
}

impl From<VisitError> for Rejection {
    fn from(error: VisitError) -> Self {
        match error {
            VisitError::Object(ObjectError::RangeNotSatisfiable { size }) => Self::Range { size },
            VisitError::Object(ObjectError::Body(_) | ObjectError::WrongLength { .. }) => {
                Self::Incomplete
            }
            VisitError::Object(ObjectError::PreconditionFailed(_) | ObjectError::Conflict) => {
                Self::Conflict
            }
            VisitError::Object(ObjectError::QuotaExceeded) => Self::QuotaExceeded,
            VisitError::Object(ObjectError::Metadata(MetadataError::Fenced(_)))
            | VisitError::Store(DocumentError::Metadata(MetadataError::Fenced(_))) => Self::Standby,
            VisitError::Object(error) => Self::Storage { kind: error.kind(), source: error.into() },
            VisitError::Store(error) => Self::Storage { kind: error.kind(), source: error.into() },
            other => Self::Visit(other),
        }
    }
}

impl Rejection {
    /// The status, and the code for logs and metrics.
    fn classify(&self) -> (StatusCode, &'static str) {
        match self {
            Self::Visit(error) => classify_visit(error),
            Self::Method => (StatusCode::METHOD_NOT_ALLOWED, "MethodNotAllowed"),
            Self::InvalidForm => (StatusCode::BAD_REQUEST, "InvalidForm"),
            Self::InvalidCursor => (StatusCode::BAD_REQUEST, "InvalidCursor"),
            Self::NameMissing => (StatusCode::BAD_REQUEST, "InvalidName"),
            Self::LengthRequired => (StatusCode::LENGTH_REQUIRED, "MissingContentLength"),
            Self::FileTooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "EntityTooLarge"),
            Self::QuotaExceeded => (StatusCode::FORBIDDEN, "QuotaExceeded"),
            Self::Standby => (StatusCode::FORBIDDEN, "AccessDenied"),
            Self::RateLimited => (StatusCode::TOO_MANY_REQUESTS, "SlowDown"),
            Self::Incomplete => (StatusCode::BAD_REQUEST, "IncompleteBody"),
            Self::Conflict => (StatusCode::CONFLICT, "Conflict"),
            Self::Range { .. } => (StatusCode::RANGE_NOT_SATISFIABLE, "InvalidRange"),
            Self::ArchiveTooLarge => (StatusCode::BAD_REQUEST, "ArchiveTooLarge"),
            Self::Storage { kind: ErrorKind::Full | ErrorKind::Unavailable, .. } => {
                (StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable")
            }
            Self::Storage { .. } => (StatusCode::INTERNAL_SERVER_ERROR, "InternalError"),
        }
    }

    /// The header that HTTP requires with the status.
    fn header(&self, request: &LinkRequest<'_>) -> Option<(HeaderName, HeaderValue)> {
        Some(match self {
            Self::Visit(VisitError::PasswordRequired | VisitError::WrongPassword) => {
                // A browser would answer `Basic` with a dialog of its own instead of the form.
                let challenge =
                    if request.accepts_html() { "Form" } else { "Basic realm=\"Share link\"" };
                (header::WWW_AUTHENTICATE, HeaderValue::from_static(challenge))
            }
            Self::Visit(VisitError::Throttled { retry_after }) => {
                (header::RETRY_AFTER, (retry_after.as_secs() + 1).into())
            }
            Self::Visit(VisitError::Busy) | Self::RateLimited => (header::RETRY_AFTER, 1.into()),
            Self::Method => (header::ALLOW, HeaderValue::from_static("GET, HEAD, POST, PUT")),
            Self::Range { size } => {
                (header::CONTENT_RANGE, format!("bytes */{size}").try_into().ok()?)
            }
            _ => return None,
        })
    }

    pub(super) fn into_response(self, request: &LinkRequest<'_>) -> Response<ResponseBody> {
        let ((status, code), message) = (self.classify(), self.to_string());
        if let Self::Storage { source, .. } = &self
            && status == StatusCode::INTERNAL_SERVER_ERROR
        {
            let cause = &**source as &dyn Error;
            tracing::error!(request_id = %request.sent.id, cause, "a share link request failed");
        }
        let mut response = match &self {
            _ if !request.accepts_html() => {
                response::with_type(status, "text/plain; charset=utf-8", format!("{message}\n"))
            }
            Self::Visit(VisitError::PasswordRequired) => pages::password(status, None),
            Self::Visit(VisitError::WrongPassword | VisitError::Throttled { .. }) => {
                pages::password(status, Some(&message))
            }
            _ => pages::error(status, &message),
        };
        if let Some((name, value)) = self.header(request) {
            response.headers_mut().insert(name, value);
        }
        response.extensions_mut().insert(ErrorName(code.to_owned()));
        response.extensions_mut().insert(ShareErrorCode(code));
        response
    }
}

fn classify_visit(error: &VisitError) -> (StatusCode, &'static str) {
    match error {
        VisitError::Unknown => (StatusCode::FORBIDDEN, "ShareNotFound"),
        VisitError::Expired => (StatusCode::GONE, "ShareExpired"),
        VisitError::FileGone => (StatusCode::GONE, "ShareFileDeleted"),
        VisitError::Unavailable => (StatusCode::FORBIDDEN, "ShareUnavailable"),
        VisitError::Denied | VisitError::OutOfScope => (StatusCode::FORBIDDEN, "AccessDenied"),
        VisitError::DownloadLimit | VisitError::UploadLimit => {
            (StatusCode::GONE, "ShareLimitReached")
        }
        VisitError::UploadTooLarge { .. } => (StatusCode::PAYLOAD_TOO_LARGE, "EntityTooLarge"),
        VisitError::InvalidName => (StatusCode::BAD_REQUEST, "InvalidName"),
        VisitError::NotFound => (StatusCode::NOT_FOUND, "NoSuchKey"),
        VisitError::PasswordRequired => (StatusCode::UNAUTHORIZED, "PasswordRequired"),
        VisitError::WrongPassword => (StatusCode::UNAUTHORIZED, "WrongPassword"),
        VisitError::Throttled { .. } => (StatusCode::TOO_MANY_REQUESTS, "TooManyAttempts"),
        VisitError::Busy => (StatusCode::SERVICE_UNAVAILABLE, "SlowDown"),
        VisitError::Object(_) | VisitError::Store(_) => {
            (StatusCode::INTERNAL_SERVER_ERROR, "InternalError")
        }
    }
}

//! Why an S3 request failed.

use coffer_cli_common::failure::Failure;
use coffer_http_client::http::HttpError;
use hyper::StatusCode;
use serde::Deserialize;

use crate::terminal::one_line;

#[derive(Debug, thiserror::Error)]
pub(crate) enum S3Error {
    #[error("request to the S3 endpoint {url} failed: {error}{}", advice(.error))]
    Connection { url: String, error: HttpError },
    #[error("the S3 endpoint {url} stopped responding")]
    TimedOut { url: String },
    #[error(
        "the download was cut off ({0}): if this repeats, check `coffer status` for damaged objects"
    )]
    CutOff(String),
    #[error("{message} ({code})")]
    Rejected { status: StatusCode, code: String, message: String },
    #[error("the S3 endpoint returned {0} without an S3 error: check --s3-endpoint and any proxy")]
    Status(StatusCode),
    #[error("invalid response from the S3 endpoint: {0}")]
    Malformed(&'static str),
    #[error("the request contains characters that cannot be sent")]
    Unsendable,
    #[error("the object was replaced each time it was read")]
    KeepsChanging,
    #[error("this command cannot continue with --dry-run; nothing was changed")]
    DryRun,
    #[error("interrupted")]
    Interrupted,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ErrorDocument {
    code: String,
    message: String,
}

impl S3Error {
    /// Responses to HEAD, and those of proxies, have no error document.
    pub(super) fn from_response(status: StatusCode, body: &[u8]) -> Self {
        let Ok(ErrorDocument { code, message }) = quick_xml::de::from_reader(body) else {
            return Self::Status(status);
        };
        let message = one_line(message.trim_end_matches('.'));
        Self::Rejected { status, code: one_line(&code), message }
    }

    pub(crate) fn has_status(&self, expected: StatusCode) -> bool {
        matches!(self, Self::Rejected { status, .. } | Self::Status(status) if *status == expected)
    }

    pub(crate) fn has_code(&self, expected: &str) -> bool {
        matches!(self, Self::Rejected { code, .. } if code == expected)
    }

    /// Names the permission that the request needs, which a denial by S3 does not.
    pub(super) fn requiring(mut self, action: &str) -> Self {
        if let Self::Rejected { message, .. } = &mut self
            && message == "Access Denied"
        {
            *message = format!("access denied for {action}");
        }
        self
    }

    /// For an error while an object is read. Once a response has begun, the server can report
    /// damaged data only by closing the connection.
    pub(super) fn during_download(self) -> Self {
        match self {
            Self::Connection { error: HttpError::Broken(cause), .. } => Self::CutOff(cause),
            other => other,
        }
    }

    /// Whether requests for other objects may still succeed.
    pub(crate) fn concerns_one_object(&self) -> bool {
        match self {
            // If the server is gone, the next request cannot connect.
            Self::CutOff(_) => true,
            Self::Rejected { status, code, .. } => {
                (status.is_client_error() || *status == StatusCode::INTERNAL_SERVER_ERROR)
                    && code != "NoSuchBucket"
            }
            _ => false,
        }
    }
}

fn advice(error: &HttpError) -> &'static str {
    match error {
        HttpError::Unreachable(_) | HttpError::NotHttp | HttpError::NotTls => {
            "; set the URL with --s3-endpoint"
        }
        HttpError::Untrusted(_) => "; check --ca and --s3-endpoint",
        _ => "",
    }
}

impl From<S3Error> for Failure {
    fn from(error: S3Error) -> Self {
        Self::failed(error.to_string()).conflicting(error.has_code("PreconditionFailed"))
    }
}

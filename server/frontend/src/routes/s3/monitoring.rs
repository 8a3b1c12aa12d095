//! Health and metrics on the S3 port. That port faces the public, so a caller without permission gets
//! a probe's status code and no details.

use hyper::header::{self, HeaderValue};
use hyper::{Response, StatusCode};

use crate::http::body::ResponseBody;
use crate::http::response;
use crate::observability::health::{self, Lifecycle};
use crate::observability::metrics::Metrics;

/// What a request wants to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Details {
    /// The health checks, and why a node cannot stop.
    Health,
    /// The metrics.
    Metrics,
}

/// Why a request may not read details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DetailsDenied {
    /// It has no valid credentials.
    Unauthenticated,
    /// Its sender lacks the permission.
    Forbidden,
    /// Its credentials cannot be verified before the store is open.
    Starting,
}

pub(super) fn health(lifecycle: &Lifecycle, has_details: bool) -> Response<ResponseBody> {
    if has_details {
        return health::health(lifecycle);
    }
    let state = lifecycle.health().state;
    let json = serde_json::json!({ "state": state }).to_string();
    response::with_type(state.status(), "application/json", json)
}

pub(super) fn can_stop(lifecycle: &Lifecycle, has_details: bool) -> Response<ResponseBody> {
    let full = health::can_stop(lifecycle);
    if has_details || full.status().is_success() {
        return full;
    }
    response::text(full.status(), "cannot stop\n")
}

pub(super) fn metrics(
    metrics: &Metrics,
    allowed: Result<(), DetailsDenied>,
) -> Response<ResponseBody> {
    match allowed {
        Ok(()) => metrics.response(),
        Err(DetailsDenied::Unauthenticated) => {
            let text = "send a bearer token or an access key, scrape /metrics on the management \
                        port, or set s3.public_metrics\n";
            let mut response = response::text(StatusCode::UNAUTHORIZED, text);
            let challenge = HeaderValue::from_static("Bearer");
            response.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
            response
        }
        Err(DetailsDenied::Forbidden) => response::text(
            StatusCode::FORBIDDEN,
            "metrics need the permission coffer:ListMetrics\n",
        ),
        Err(DetailsDenied::Starting) => {
            response::text(StatusCode::SERVICE_UNAVAILABLE, "the server is starting\n")
        }
    }
}

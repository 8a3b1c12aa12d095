//! Lets pages of any origin call the API.
//!
//! Credentials are never allowed, so a page cannot read with a password that the browser has
//! remembered. It has to send a token itself.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};

use crate::service::{self, Answer, Call, set};

const ANY: HeaderValue = HeaderValue::from_static("*");

pub(super) fn allow_any_origin(response: &mut Answer) {
    set(response, header::ACCESS_CONTROL_ALLOW_ORIGIN, ANY);
    set(response, header::ACCESS_CONTROL_EXPOSE_HEADERS, ANY);
}

pub(super) fn preflight(call: &Call<'_>) -> Answer {
    let mut response = service::empty(StatusCode::NO_CONTENT);
    set(&mut response, header::ACCESS_CONTROL_ALLOW_METHODS, "GET, HEAD, POST, PUT, PATCH, DELETE");
    // The wildcard would not cover `Authorization`.
    if let Some(requested) = call.header(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        set(&mut response, header::ACCESS_CONTROL_ALLOW_HEADERS, requested);
    }
    set(&mut response, header::ACCESS_CONTROL_MAX_AGE, "86400");
    response
}

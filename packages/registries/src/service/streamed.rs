//! An upload that arrives through the management API.

use bytes::Bytes;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::http::request::Parts;

use super::BoxError;

/// A management request whose body has not been read.
pub struct StreamedRequest {
    /// Its head.
    pub head: Parts,
    /// Its body.
    pub body: UnsyncBoxBody<Bytes, BoxError>,
    /// The SHA-256 that its signature covers, in hexadecimal digits.
    pub signed_sha256: Option<String>,
}

//! Rejects the tagging calls of the S3 Control API, whose errors have the query protocol's format.
//!
//! Terraform tries them for every bucket, and uses S3's own only after `MethodNotAllowed`.

use coffer_types::RequestId;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use s3s::Body;

use super::error::QueryError;
use crate::answer::ErrorName;

const NAMESPACE: &str = "http://awss3control.amazonaws.com/doc/2018-08-20/";

/// The header tells such a call from a request for an object with this path.
pub(crate) fn is_tagging(head: &Parts) -> bool {
    head.uri.path().starts_with("/v20180820/tags/") && head.headers.contains_key("x-amz-account-id")
}

pub(crate) fn reject(id: RequestId) -> Response<Body> {
    let error = QueryError::new(
        StatusCode::METHOD_NOT_ALLOWED,
        "MethodNotAllowed",
        "the S3 Control API is not supported: use GetBucketTagging and PutBucketTagging",
    );
    let mut response = Response::new(Body::from(error.document(NAMESPACE, id)));
    *response.status_mut() = error.status;
    response.extensions_mut().insert(ErrorName(error.code.to_owned()));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/xml"));
    response
}

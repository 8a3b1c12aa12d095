//! MinIO's extensions of S3 that are not supported: headers, query parameters and the admin API.
//!
//! Without these checks, such a request would pass for an ordinary one and be acknowledged.

use hyper::header::{HeaderMap, HeaderValue};
use hyper::{Method, StatusCode};

use super::is_one_of;
use crate::error::{Code, Failure};
use crate::wire::AUTO_EXTRACT;

/// The prefix of MinIO's headers.
pub(super) const PREFIX: &str = "x-minio-";

/// The paths of MinIO's own APIs, below `/minio/`. In path style they are keys of a bucket of that
/// name.
const API_PREFIXES: [&str; 7] =
    ["admin/v1/", "admin/v2/", "admin/v3/", "admin/v4/", "kms/v1/", "metrics/v3", "v2/metrics/"];
const API_PATHS: [&str; 5] =
    ["health/cluster", "health/cluster/read", "health/live", "health/ready", "prometheus/metrics"];

/// Rejects a header that begins with [`PREFIX`], unless the result is the same without it.
pub(super) fn check_header(
    operation: &str,
    name: &str,
    value: &HeaderValue,
) -> Result<(), Failure> {
    let what = match (&name[PREFIX.len()..], operation) {
        // A bucket operation that would need force fails, and nothing is forwarded to another site.
        ("force-delete", "DeleteBucket")
        | ("force-create", "CreateBucket")
        | ("source-proxy-request", _) => return Ok(()),
        _ if is_one_of(value, &["false"]) => return Ok(()),
        ("extract", _) => "Reading inside a zip file",
        ("force-delete", _) => "Deleting a prefix or all versions in one request",
        (rest, _) if rest.starts_with("source-") => {
            "Replication that keeps dates and ETags (in a batch job, set the target's type to s3)"
        }
        _ => "This extension of MinIO",
    };
    Err(Failure::header_not_implemented(name, what))
}

/// Rejects a parameter that would turn a read into another one. Writes reject all unknown ones.
pub(super) fn check_parameter(operation: &str, name: &str) -> Result<(), Failure> {
    let what = match (name, operation) {
        ("lambdaArn", "GetObject" | "HeadObject") => "transforming objects",
        // The URL of an object may have parameters for the client's own use.
        (_, "GetObject" | "HeadObject" | "PutObject" | "UploadPart") => return Ok(()),
        ("events", _) => "events are streamed only by a GET of a bucket, or of /",
        ("replication-check" | "replication-metrics" | "replication-reset-status", _) => {
            "replication"
        }
        ("minio-inventory", _) => "inventory reports",
        ("qos" | "qos-metrics", _) => "quality of service rules; see `coffer limit`",
        _ => return Ok(()),
    };
    let message = format!("The query parameter {name:?} of MinIO is not implemented here: {what}.");
    Err(Failure::new(Code::NotImplemented, message))
}

/// Rejects a request to extract an archive on an operation that would store it as it is.
pub(super) fn check_extraction(operation: &str, headers: &HeaderMap) -> Result<(), Failure> {
    if matches!(operation, "CopyObject" | "CreateMultipartUpload" | "PostObject")
        && headers.get(AUTO_EXTRACT).is_some_and(|value| is_one_of(value, &["true"]))
    {
        let what = "Extracting an archive that is not sent in a single PUT";
        return Err(Failure::header_not_implemented(AUTO_EXTRACT, what));
    }
    Ok(())
}

/// Whether this path, in path style, belongs to one of MinIO's own APIs.
pub(crate) fn is_api_path(path: &str) -> bool {
    path.strip_prefix("/minio/").is_some_and(|path| {
        API_PATHS.contains(&path) || API_PREFIXES.iter().any(|prefix| path.starts_with(prefix))
    })
}

/// Whether a request for such a path is tried as S3, so that existing objects stay readable.
pub(crate) fn may_be_read(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD)
}

/// Whether such a read found no object that its sender may read. All reasons get the same error.
pub(crate) fn found_nothing(status: StatusCode) -> bool {
    matches!(status, StatusCode::BAD_REQUEST | StatusCode::FORBIDDEN | StatusCode::NOT_FOUND)
}

/// The error for every call of MinIO's own APIs.
pub(crate) fn api_failure() -> Failure {
    Failure::new(
        Code::NotImplemented,
        "This server is Coffer, which does not implement MinIO's admin API. Use `coffer status`, \
         `coffer health`, `coffer user`, `coffer group`, `coffer policy`, `coffer key`, `coffer kms` \
         or `coffer bucket`; `coffer --help` lists all commands. Probes and metrics are at /-/live, \
         /-/ready and /-/metrics.",
    )
}

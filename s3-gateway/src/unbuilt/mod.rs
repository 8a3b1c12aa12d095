//! Headers and query parameters that request something that is not supported.
//!
//! Ignoring such a request silently would be worse than refusing it: a client that requested
//! an append would believe that it was made. So each is answered with 501 until it is supported.

pub(crate) mod minio;
mod scope;

use hyper::header::{
    CONTENT_RANGE, HeaderMap, HeaderName, HeaderValue, IF_MODIFIED_SINCE, IF_NONE_MATCH,
    IF_UNMODIFIED_SINCE,
};

pub(crate) use self::scope::check_beside_form;
use crate::error::{Code, Failure};
use crate::operation::{OPERATIONS, Operation, Support};
use crate::storage_class;

/// When a header is refused.
#[derive(Clone, Copy)]
enum Refusal {
    /// Whatever its value.
    Always,
    /// Unless it has one of these values, which request what happens anyway.
    Unless(&'static [&'static str]),
}

/// Headers, each with a description of what it requests.
const HEADERS: [(&str, Refusal, &str); 6] = [
    ("x-amz-bucket-namespace", Refusal::Unless(&["global"]), "A bucket namespace"),
    ("x-amz-if-match-initiated-time", Refusal::Always, "A condition on the time of an upload"),
    (
        STORAGE_CLASS,
        Refusal::Unless(&storage_class::TAKEN),
        "A storage class whose objects cannot be read at once, or of another service,",
    ),
    ("x-amz-write-offset-bytes", Refusal::Always, "Appending to an object"),
    ("x-amz-mfa", Refusal::Always, "Multi-factor authentication"),
    ("x-amz-replication-status", Refusal::Always, "Replication"),
];

const STORAGE_CLASS: &str = "x-amz-storage-class";

/// The storage classes that S3 knows. Any other is invalid, not just unsupported.
const STORAGE_CLASSES: [&str; 13] = [
    "STANDARD",
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER",
    "DEEP_ARCHIVE",
    "OUTPOSTS",
    "GLACIER_IR",
    "SNOW",
    "EXPRESS_ONEZONE",
    "FSX_OPENZFS",
    "FSX_ONTAP",
];

/// Prefixes of the names of operations that change something.
const CHANGING: [&str; 7] = ["Abort", "Complete", "Copy", "Create", "Delete", "Put", "Upload"];

/// HTTP headers that restrict a write in a way that is not supported. If they were ignored, the
/// write would do more than requested: overwrite an object that has changed since, or replace a
/// whole object with a piece of it.
static OF_WRITES: [(HeaderName, &str); 3] = [
    (CONTENT_RANGE, "Writing a part of an object"),
    (IF_MODIFIED_SINCE, "A condition on the date of the existing object"),
    (IF_UNMODIFIED_SINCE, "A condition on the date of the existing object"),
];

/// Operations that write or delete one object.
const WRITES: [&str; 4] = ["CompleteMultipartUpload", "CopyObject", "DeleteObject", "PutObject"];

/// Refuses what is not supported. `covers_query` is true for a presigned request whose signature
/// covers the whole query.
pub(crate) fn check(
    operation: usize,
    headers: &HeaderMap,
    query: Option<&str>,
    covers_query: bool,
) -> Result<(), Failure> {
    let operation = &OPERATIONS[operation];
    if let Support::Refused(why) = operation.support {
        return Err(Failure::new(
            Code::NotImplemented,
            format!("The operation {} is not implemented here: {why}.", operation.name),
        ));
    }
    for (name, value) in headers {
        if let Some(rest) = name.as_str().strip_prefix("x-amz-") {
            check_header(operation, name.as_str(), rest, value)?;
        } else if name.as_str().starts_with(minio::PREFIX) {
            minio::check_header(operation.name, name.as_str(), value)?;
        }
    }
    minio::check_extraction(operation.name, headers)?;
    check_write(operation, headers)?;
    match query {
        Some(query) => check_query(operation, query, covers_query),
        None => Ok(()),
    }
}

fn check_header(
    operation: &Operation,
    name: &str,
    rest: &str,
    value: &HeaderValue,
) -> Result<(), Failure> {
    // What nearly every request carries, first.
    if rest.starts_with("meta-") || matches!(rest, "date" | "content-sha256" | "security-token") {
        return Ok(());
    }
    scope::check_header(operation.name, name, value)?;
    let Some((_, refusal, what)) = HEADERS.iter().find(|(known, _, _)| *known == name) else {
        return Ok(());
    };
    let fine = match refusal {
        Refusal::Always => false,
        Refusal::Unless(values) => is_one_of(value, values),
    };
    if fine {
        return Ok(());
    }
    if name == STORAGE_CLASS && !is_one_of(value, &STORAGE_CLASSES) {
        return Err(Failure::of(Code::InvalidStorageClass)
            .element("ArgumentName", name)
            .element("ArgumentValue", String::from_utf8_lossy(value.as_bytes())));
    }
    Err(Failure::header_not_implemented(name, what))
}

fn check_write(operation: &Operation, headers: &HeaderMap) -> Result<(), Failure> {
    if !WRITES.contains(&operation.name) {
        return Ok(());
    }
    if let Some((name, what)) = OF_WRITES.iter().find(|(name, _)| headers.contains_key(name)) {
        return Err(Failure::header_not_implemented(name.as_str(), what));
    }
    // S3 has no condition for a delete that holds only if the object does not exist.
    if operation.name == "DeleteObject" && headers.contains_key(IF_NONE_MATCH) {
        let what = "Deleting on condition that the object does not exist";
        return Err(Failure::header_not_implemented("If-None-Match", what));
    }
    Ok(())
}

fn is_one_of(value: &HeaderValue, values: &[&str]) -> bool {
    values.iter().any(|one| value.as_bytes().eq_ignore_ascii_case(one.as_bytes()))
}

/// Whether an operation that changes something understands a parameter. Names that begin with `x-`
/// are always accepted: they are for the client's own use, or say how the request is signed.
fn understands(operation: &Operation, parameter: &str) -> bool {
    if parameter.get(..2).is_some_and(|start| start.eq_ignore_ascii_case("x-")) {
        return true;
    }
    if let Support::Unset(setting) = operation.support {
        // `id` selects one of several settings. The library has parsed it if the operation has it.
        return [setting.parameter, "id"].contains(&parameter)
            || ["AWSAccessKeyId", "Signature", "Expires"].contains(&parameter);
    }
    if let Support::Subresource(name) = operation.support {
        let is_of_object =
            matches!(name, "acl" | "tagging" | "retention" | "legal-hold" | "restore")
                && !operation.name.contains("Bucket");
        if parameter == name || (parameter == "versionId" && is_of_object) {
            return true;
        }
    }
    let operation = operation.name;
    match parameter {
        // The first three are a signature of version 2. Some clients that presign also repeat the
        // last two headers in the query.
        "AWSAccessKeyId" | "Signature" | "Expires" | "content-type" | "content-md5" => true,
        "versionId" => operation == "DeleteObject",
        "id" => operation.ends_with("InventoryConfiguration"),
        "delete" => operation == "DeleteObjects",
        "uploads" => operation == "CreateMultipartUpload",
        "partNumber" => matches!(operation, "UploadPart" | "UploadPartCopy"),
        "uploadId" => matches!(
            operation,
            "UploadPart" | "UploadPartCopy" | "CompleteMultipartUpload" | "AbortMultipartUpload"
        ),
        _ => false,
    }
}

/// Parameters that have a value and select what a request applies to.
const WITH_VALUES: [&str; 5] = ["annotationName", "id", "partNumber", "uploadId", "versionId"];

/// Operations that change something refuse parameters that they do not understand: `DELETE /bucket`
/// with an unknown subresource would otherwise delete the bucket itself. A URL that was presigned
/// for an upload may have additional parameters, which S3 ignores (`utm_source=mail`). Unlike
/// subresources, they have a value.
fn check_query(operation: &Operation, query: &str, covers_query: bool) -> Result<(), Failure> {
    let is_upload = matches!(operation.name, "PutObject" | "CopyObject")
        || matches!(operation.name, "UploadPart" | "UploadPartCopy");
    let parameters = query.split('&').filter(|parameter| !parameter.is_empty());
    for parameter in parameters {
        let (name, value) = parameter.split_once('=').unwrap_or((parameter, ""));
        scope::check_parameter(name, value)?;
        minio::check_parameter(operation.name, name)?;
        let changes = CHANGING.iter().any(|verb| operation.name.starts_with(verb));
        let is_own = covers_query && is_upload && !value.is_empty() && !WITH_VALUES.contains(&name);
        if changes && !is_own && !understands(operation, name) {
            let what = format!("The query parameter {name:?} of {}", operation.name);
            return Err(Failure::not_implemented(&what));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;

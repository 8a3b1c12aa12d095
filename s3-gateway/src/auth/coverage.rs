//! What a signature must cover: nothing unsigned may choose or change the operation.
//!
//! The protocol library verifies only that a signature matches the text that it builds from a
//! request. Different requests can have the same text, above all with version 2. Those that the
//! signer cannot have meant are rejected here, before the signature is verified.
//! `tests/scenarios/unsigned.rs` tests the rule for every operation.

use std::collections::BTreeSet;

use coffer_access::{AuthType, Signature};
use hyper::Method;
use hyper::header::{AUTHORIZATION, HeaderMap, HeaderName};
use s3s_sigv4::{AuthorizationV4, PresignedUrlV4};

use crate::error::{Code, Failure};

/// The parameters that version 2 covers: the list of the protocol library, and of botocore.
const SIGNED_BY_VERSION_2: [&str; 35] = [
    "accelerate",
    "acl",
    "analytics",
    "cors",
    "defaultObjectAcl",
    "delete",
    "inventory",
    "lifecycle",
    "location",
    "logging",
    "metrics",
    "notification",
    "object-lock",
    "partNumber",
    "policy",
    "replication",
    "requestPayment",
    "response-cache-control",
    "response-content-disposition",
    "response-content-encoding",
    "response-content-language",
    "response-content-type",
    "response-expires",
    "restore",
    "select",
    "select-type",
    "storageClass",
    "tagging",
    "torrent",
    "uploadId",
    "uploads",
    "versionId",
    "versioning",
    "versions",
    "website",
];

/// Parameters that select what a request applies to, and that are newer than version 2. A signature
/// for `DELETE /bucket?encryption` is also one for `DELETE /bucket`, and the reverse.
const UNSIGNED_BY_VERSION_2: [&str; 19] = [
    "abac",
    "annotation",
    "annotationName",
    "attributes",
    "encryption",
    "intelligent-tiering",
    "legal-hold",
    "metadata",
    "metadataAnnotationTable",
    "metadataConfiguration",
    "metadataInventoryTable",
    "metadataJournalTable",
    "metadataTable",
    "ownershipControls",
    "policyStatus",
    "publicAccessBlock",
    "renameObject",
    "retention",
    "session",
];

/// Headers that belong to one of those parameters, and so show that it was removed.
const OF_NEWER: [&str; 2] = ["x-amz-object-attributes", "x-amz-rename-source"];

/// Settings of which `id`, which version 2 does not cover, selects one.
const SELECTED_BY_ID: [&str; 3] = ["analytics", "inventory", "metrics"];

pub(crate) const AMZ_PREFIX: &str = "x-amz-";
const MINIO_PREFIX: &str = "x-minio-";

/// Whether a header, named in lower case, can change what a request does, and so must be signed.
pub(crate) fn must_be_signed(name: &str) -> bool {
    name.starts_with(AMZ_PREFIX) || name.starts_with(MINIO_PREFIX)
}

/// The error for a signature of version 2 if they are turned off. It begins with the message of S3
/// in regions without version 2.
pub(crate) fn version_2_disabled() -> Failure {
    let message = "The authorization mechanism you have provided is not supported. Please use \
        AWS4-HMAC-SHA256. Signature version 2 is turned off by the setting s3.signature_v2.";
    Failure::new(Code::InvalidRequest, message)
}

/// Checks a request with this signature. The headers include those that a presigned URL signs in its
/// query. A signature that does not parse passes, because the library rejects it.
pub(crate) fn check(signature: Signature, query: &str, headers: &HeaderMap) -> Result<(), Failure> {
    let is_presigned = signature.auth_type == AuthType::Query;
    let parameters: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    let in_headers =
        headers.get_all(AUTHORIZATION).iter().any(|it| it.as_bytes().starts_with(b"AWS"));
    // Only one would be verified, and the other could make unsigned parameters look signed.
    if in_headers && (is_presigned || parameters.iter().any(|(name, _)| name == "X-Amz-Signature"))
    {
        let message = "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, \
            Signature query string parameter or the Authorization header should be specified";
        let failure = Failure::new(Code::InvalidArgument, message);
        return Err(failure.element("ArgumentName", "Authorization"));
    }
    if !signature.is_v4 {
        let parameters = parameters.iter().map(|(name, value)| (&**name, &**value));
        return check_version_2_query(parameters).and_then(|()| check_version_2_headers(headers));
    }
    if is_presigned {
        let Ok(url) = PresignedUrlV4::parse(&parameters, u32::MAX) else { return Ok(()) };
        return check_version_4(&url.signed_headers, headers, Code::AuthorizationQueryParameters);
    }
    let header = headers.get(AUTHORIZATION).and_then(|it| str::from_utf8(it.as_bytes()).ok());
    let Some(Ok(header)) = header.map(AuthorizationV4::parse) else { return Ok(()) };
    check_version_4(&header.signed_headers, headers, Code::AuthorizationHeaderMalformed)
}

fn check_version_4(names: &[&str], headers: &HeaderMap, malformed: Code) -> Result<(), Failure> {
    let signed: BTreeSet<_> = names.iter().map(|name| name.to_ascii_lowercase()).collect();
    // Each repetition would copy the header into the canonical request again.
    if signed.len() < names.len() {
        return Err(Failure::new(malformed, "SignedHeaders names a header more than once."));
    }
    // The host can name the bucket. The hash of the body has its own place in what is signed.
    let present = headers.keys().map(HeaderName::as_str);
    let required = present.filter(|name| must_be_signed(name) && *name != "x-amz-content-sha256");
    let unsigned: Vec<_> =
        std::iter::once("host").chain(required).filter(|name| !signed.contains(*name)).collect();
    if unsigned.is_empty() {
        return Ok(());
    }
    let message = "There were headers present in the request which were not signed";
    Err(Failure::new(Code::AccessDenied, message).element("HeadersNotSigned", unsigned.join(", ")))
}

fn check_version_2_query<'a>(
    parameters: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Failure> {
    let (mut signed, mut has_id) = (BTreeSet::new(), false);
    for (name, value) in parameters {
        has_id |= name == "id";
        if UNSIGNED_BY_VERSION_2.iter().any(|unsigned| unsigned.eq_ignore_ascii_case(name)) {
            return Err(not_covered(&format!("the parameter {name}")));
        }
        if !SIGNED_BY_VERSION_2.contains(&name) {
            continue;
        }
        // The library leaves a repeated parameter out of the string to sign.
        if !signed.insert(name) {
            return Err(not_covered(&format!("the parameter {name} if it is repeated")));
        }
        // Values are signed without encoding, so one could absorb the parameters that follow it.
        let mut absorbed = value.split('&').skip(1).filter_map(|rest| rest.split('=').next());
        if let Some(other) = absorbed.find(|other| SIGNED_BY_VERSION_2.contains(other)) {
            return Err(not_covered(&format!("a value of {name} that contains &{other}")));
        }
    }
    if has_id && SELECTED_BY_ID.iter().any(|name| signed.contains(name)) {
        return Err(not_covered("the parameter id"));
    }
    Ok(())
}

/// Rejects a presigned URL of version 2 that lists or deletes a bucket, or lists all buckets. Its
/// holder could remove `prefix`, or the newer subresource that the signer had meant.
pub(crate) fn check_version_2_bucket_url(method: &Method, query: &str) -> Result<(), Failure> {
    let selects_setting = |name: &str| {
        SIGNED_BY_VERSION_2.contains(&name)
            && !matches!(name, "uploads" | "versions")
            && !name.starts_with("response-")
    };
    if form_urlencoded::parse(query.as_bytes()).any(|(name, _)| selects_setting(&name)) {
        return Ok(());
    }
    match *method {
        Method::GET => Err(not_covered("the parameters of a presigned listing, such as prefix")),
        Method::DELETE => {
            Err(not_covered("the parameters that tell a bucket from its settings in a DELETE URL"))
        }
        _ => Ok(()),
    }
}

fn check_version_2_headers(headers: &HeaderMap) -> Result<(), Failure> {
    // The library signs these as empty if they are repeated.
    for name in ["content-md5", "content-type"] {
        if headers.get_all(name).iter().nth(1).is_some() {
            return Err(not_covered(&format!("the header {name} if it is repeated")));
        }
    }
    let is_uncovered = |name: &str| name.starts_with(MINIO_PREFIX) || OF_NEWER.contains(&name);
    match headers.keys().find(|name| is_uncovered(name.as_str())) {
        Some(name) => Err(not_covered(&format!("the header {name}"))),
        None => Ok(()),
    }
}

fn not_covered(what: &str) -> Failure {
    let message = format!("Signatures of version 2 do not cover {what}: use version 4.");
    Failure::new(Code::AccessDenied, message)
}

/// Rejects an `x-id` that names another operation than the request's method, path and query. Some
/// SDKs send it, but version 2 does not cover it, so it never selects the operation.
pub(super) fn check_operation_id(operation: &str, query: Option<&str>) -> Result<(), Failure> {
    let mut parameters = form_urlencoded::parse(query.unwrap_or_default().as_bytes());
    if parameters.all(|(name, value)| name != "x-id" || value == operation) {
        return Ok(());
    }
    let message =
        format!("x-id does not name the operation of this request, which is {operation}.");
    Err(Failure::new(Code::InvalidRequest, message))
}

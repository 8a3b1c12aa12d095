//! How values are written in headers and documents: versions, tags, times, names.

use std::time::{Duration, UNIX_EPOCH};

use coffer_storage_engine::object::{ChecksumKind, ETag, VersionId, VersionInfo};
use coffer_types::{BucketName, Timestamp};
use hyper::header::{ETAG, HeaderMap, HeaderName, HeaderValue, LAST_MODIFIED};
use jiff::fmt::temporal::DateTimePrinter;

/// `x-amz-tagging`: the tags of a new object, encoded like a query.
pub(crate) const TAGGING: HeaderName = HeaderName::from_static("x-amz-tagging");
/// `x-amz-version-id`.
pub(crate) const VERSION_ID: HeaderName = HeaderName::from_static("x-amz-version-id");
/// Asks for an uploaded archive to be extracted.
pub(crate) const AUTO_EXTRACT: &str = "x-amz-meta-snowball-auto-extract";
/// `x-amz-delete-marker`.
pub(crate) const DELETE_MARKER: HeaderName = HeaderName::from_static("x-amz-delete-marker");

/// Formats something whose text is always a valid header value.
fn header_value(text: impl Into<String>) -> HeaderValue {
    HeaderValue::try_from(text.into()).expect("digits, letters and quotes are valid in headers")
}

/// The ARN of a bucket, as policies name it.
pub(crate) fn bucket_arn(bucket: &BucketName) -> String {
    format!("arn:aws:s3:::{bucket}")
}

/// A version id as a header.
pub(crate) fn version_header(version: VersionId) -> HeaderValue {
    match version {
        VersionId::Null => HeaderValue::from_static("null"),
        _ => header_value(version.to_string()),
    }
}

/// A tag in its quotes, as a header.
pub(crate) fn etag_header(etag: &ETag) -> HeaderValue {
    let tag = etag.as_str();
    let mut quoted = String::with_capacity(tag.len() + 2);
    quoted.push('"');
    quoted.push_str(tag);
    quoted.push('"');
    HeaderValue::try_from(quoted).unwrap_or(HeaderValue::from_static("\"\""))
}

/// A point in time as HTTP writes it, as a header.
pub(crate) fn http_date_header(time: Timestamp) -> HeaderValue {
    // HTTP dates end with the year 9999.
    let seconds = time.as_secs().min(253_402_300_799);
    header_value(httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_secs(seconds)))
}

/// Writes a point in time as the protocol's documents do: `2006-02-03T16:45:09.000Z`. Headers and
/// conditions have whole seconds, so times are returned in whole seconds everywhere, always rounded
/// down by [`Timestamp::as_secs`].
pub(crate) fn push_iso8601(out: &mut String, time: Timestamp) {
    // The printer bypasses `std::fmt`, which matters for a listing with a thousand times.
    static PRINTER: DateTimePrinter = DateTimePrinter::new().precision(Some(3));
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    let seconds = seconds.min(jiff::Timestamp::MAX.as_second());
    let time = jiff::Timestamp::from_second(seconds).expect("clamped to the supported range");
    PRINTER.print_timestamp(&time, out).expect("writing to a string cannot fail");
}

/// Adds the tag and the date, with which a client can check whether its copy is still current.
pub(crate) fn add_validators(headers: &mut HeaderMap, info: &VersionInfo) {
    headers.insert(ETAG, etag_header(&info.etag));
    headers.insert(LAST_MODIFIED, http_date_header(info.modified));
}

/// The name of a kind in headers and documents.
pub(crate) const fn kind_name(kind: ChecksumKind) -> &'static str {
    match kind {
        ChecksumKind::FullObject => "FULL_OBJECT",
        ChecksumKind::Composite => "COMPOSITE",
    }
}

//! How values are written in headers and documents: versions, tags, times, names.

use std::time::{Duration, UNIX_EPOCH};

use coffer_storage_engine::object::{ChecksumKind, ETag, VersionId, VersionInfo};
use coffer_types::{BucketName, ChecksumAlgorithm, Timestamp};
use hyper::header::{ETAG, HeaderMap, HeaderName, HeaderValue, LAST_MODIFIED};

/// `x-amz-version-id`.
pub(crate) const VERSION_ID: HeaderName = HeaderName::from_static("x-amz-version-id");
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
        VersionId::Seq(_) => header_value(version.to_string()),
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
/// down by [`Timestamp::as_secs`]. The digits are written one by one for speed, because a listing
/// has a thousand times.
pub(crate) fn push_iso8601(out: &mut String, time: Timestamp) {
    let (days, seconds) = (time.as_secs() / 86_400, time.as_secs() % 86_400);
    let (year, month, day) = civil_from_days(days);
    for (value, width, separator) in [
        (year, 4, '-'),
        (month, 2, '-'),
        (day, 2, 'T'),
        (seconds / 3_600, 2, ':'),
        (seconds / 60 % 60, 2, ':'),
        (seconds % 60, 2, '.'),
    ] {
        push_digits(out, value, width);
        out.push(separator);
    }
    out.push_str("000Z");
}

/// Writes the last digits of a number.
fn push_digits(out: &mut String, value: u64, width: u32) {
    for at in (0..width).rev() {
        let digit = u8::try_from(value / 10_u64.pow(at) % 10).expect("one digit");
        out.push(char::from(b'0' + digit));
    }
}

/// Year, month and day of a day since 1970-01-01, in the proleptic Gregorian calendar: counted in
/// eras of 400 years that begin on 1 March, so that the leap day is the last of its year.
fn civil_from_days(days: u64) -> (u64, u64, u64) {
    let shifted = days + 719_468;
    let (era, day_of_era) = (shifted / 146_097, shifted % 146_097);
    let year_of_era =
        (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 { shifted_month + 3 } else { shifted_month - 9 };
    (era * 400 + year_of_era + u64::from(month <= 2), month, day)
}

/// Adds the tag and the date, with which a client can check whether its copy is still current.
pub(crate) fn add_validators(headers: &mut HeaderMap, info: &VersionInfo) {
    headers.insert(ETAG, etag_header(&info.etag));
    headers.insert(LAST_MODIFIED, http_date_header(info.modified));
}

/// The name of an algorithm in headers and documents.
pub(crate) const fn algorithm_name(algorithm: ChecksumAlgorithm) -> &'static str {
    match algorithm {
        ChecksumAlgorithm::Crc32 => "CRC32",
        ChecksumAlgorithm::Crc32c => "CRC32C",
        ChecksumAlgorithm::Crc64Nvme => "CRC64NVME",
        ChecksumAlgorithm::Sha1 => "SHA1",
        ChecksumAlgorithm::Sha256 => "SHA256",
    }
}

/// The name of a kind in headers and documents.
pub(crate) const fn kind_name(kind: ChecksumKind) -> &'static str {
    match kind {
        ChecksumKind::FullObject => "FULL_OBJECT",
        ChecksumKind::Composite => "COMPOSITE",
    }
}

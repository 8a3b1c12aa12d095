//! Object lock in headers and documents: retention, legal hold, and the bypass of governance mode.
//!
//! "Locking objects with Object Lock" of the S3 user guide,
//! <https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html>.

use coffer_storage_engine::attributes::{LegalHold, Retention, RetentionMode};
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_types::Timestamp;
use hyper::header::{HeaderMap, HeaderValue};

use crate::error::{Code, Failure};

const MODE: &str = "x-amz-object-lock-mode";
const RETAIN_UNTIL: &str = "x-amz-object-lock-retain-until-date";
const LEGAL_HOLD: &str = "x-amz-object-lock-legal-hold";

/// The name of a mode in headers and documents.
pub(crate) const fn mode_name(mode: RetentionMode) -> &'static str {
    match mode {
        RetentionMode::Governance => "GOVERNANCE",
        RetentionMode::Compliance => "COMPLIANCE",
    }
}

/// The mode of this name.
pub(crate) fn parse_mode(name: &str) -> Option<RetentionMode> {
    let modes = [RetentionMode::Governance, RetentionMode::Compliance];
    modes.into_iter().find(|mode| mode_name(*mode) == name)
}

/// The status of a legal hold in headers and documents.
pub(crate) const fn status_name(hold: &LegalHold) -> &'static str {
    if hold.is_on { "ON" } else { "OFF" }
}

/// The legal hold with this status.
pub(crate) fn parse_status(status: &str) -> Option<LegalHold> {
    let holds = [true, false].map(LegalHold::requested);
    holds.into_iter().find(|hold| status_name(hold) == status)
}

/// Parses an ISO 8601 date with a zone, to the millisecond. A date before 1970 becomes 1970, which
/// is rejected later like any date in the past.
pub(crate) fn parse_date(text: &str) -> Option<Timestamp> {
    let date: jiff::Timestamp = text.parse().ok()?;
    Some(Timestamp::from_millis(u64::try_from(date.as_millisecond()).unwrap_or(0)))
}

/// The end of a retention. Unlike other times it keeps its milliseconds: a client that sends back
/// a rounded date would shorten the retention.
pub(crate) fn format_date(date: Timestamp) -> String {
    let date = i64::try_from(date.as_millis()).ok();
    let date = date.and_then(|millis| jiff::Timestamp::from_millisecond(millis).ok());
    format!("{:.3}", date.unwrap_or(jiff::Timestamp::MAX))
}

/// The retention that the headers of a write request.
pub(crate) fn retention(headers: &HeaderMap) -> Result<Option<Retention>, Failure> {
    let (mode, until) = match (header(headers, MODE), header(headers, RETAIN_UNTIL)) {
        (None, None) => return Ok(None),
        (Some(mode), Some(until)) => (mode, until),
        (mode, _) => {
            let message = format!("{RETAIN_UNTIL} and {MODE} must both be supplied");
            let missing = if mode.is_some() { RETAIN_UNTIL } else { MODE };
            let failure = Failure::new(Code::InvalidArgument, message);
            return Err(failure.element("ArgumentName", missing));
        }
    };
    Ok(Some(Retention {
        mode: parse_mode(mode)
            .ok_or_else(|| Failure::argument(MODE, mode, "Unknown wormMode directive."))?,
        until: parse_date(until).ok_or_else(|| {
            let message = "The retain until date must be provided in ISO 8601 format";
            Failure::argument(RETAIN_UNTIL, until, message)
        })?,
    }))
}

/// The legal hold that the headers of a write request.
pub(crate) fn legal_hold(headers: &HeaderMap) -> Result<Option<LegalHold>, Failure> {
    let parse = |status| {
        let message = "Legal Hold must be either of 'ON' or 'OFF'";
        parse_status(status).ok_or_else(|| Failure::argument(LEGAL_HOLD, status, message))
    };
    header(headers, LEGAL_HOLD).map(parse).transpose()
}

/// A value that is not ASCII counts as empty, which is invalid in each of these headers.
fn header<'a>(headers: &'a HeaderMap, name: &'static str) -> Option<&'a str> {
    headers.get(name).map(|value| value.to_str().unwrap_or_default())
}

/// Adds the headers that show a retention.
pub(crate) fn add_retention(headers: &mut HeaderMap, retention: Retention) {
    headers.insert(MODE, HeaderValue::from_static(mode_name(retention.mode)));
    let until = HeaderValue::try_from(format_date(retention.until)).expect("a date is ASCII");
    headers.insert(RETAIN_UNTIL, until);
}

/// Adds the header that shows a legal hold.
pub(crate) fn add_legal_hold(headers: &mut HeaderMap, hold: &LegalHold) {
    headers.insert(LEGAL_HOLD, HeaderValue::from_static(status_name(hold)));
}

/// Fails if the bucket has no object lock.
pub(crate) fn require_enabled(bucket: &BucketInfo) -> Result<(), Failure> {
    let missing = || Failure::from(ObjectError::LockNotEnabled);
    bucket.lock.map(drop).ok_or_else(|| missing().element("BucketName", bucket.name.as_str()))
}

/// Whether a delete bypasses governance mode. Some clients request that with every delete. It needs
/// a permission of its own, so it counts only where a lock could stand in the way.
pub(crate) fn delete_bypasses(
    requested: Option<bool>,
    bucket: &BucketInfo,
    version: Option<VersionId>,
) -> bool {
    requested == Some(true) && bucket.lock.is_some() && version.is_some()
}

/// Whether an upload has to come with a digest, because damaged bytes could not be removed again.
pub(crate) fn requires_digest(bucket: &BucketInfo, headers: &HeaderMap) -> bool {
    bucket.lock.is_some_and(|lock| {
        lock.default.is_some() || headers.contains_key(MODE) || headers.contains_key(LEGAL_HOLD)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.insert(*name, HeaderValue::from_static(value));
        }
        headers
    }

    #[test]
    fn a_retention_reads_back_to_the_millisecond() {
        let sent =
            headers(&[(MODE, "COMPLIANCE"), (RETAIN_UNTIL, "2140-01-01T02:00:00.1239+02:00")]);
        let mut shown = HeaderMap::new();
        add_retention(&mut shown, retention(&sent).expect("valid").expect("requested"));
        let expected = [(MODE, "COMPLIANCE"), (RETAIN_UNTIL, "2140-01-01T00:00:00.123Z")];
        assert_eq!(shown, headers(&expected));
    }

    #[test]
    fn incomplete_or_unknown_values_are_rejected() {
        let date = (RETAIN_UNTIL, "2140-01-01T00:00:00Z");
        let cases: [&[_]; 4] = [
            &[date],
            &[(MODE, "GOVERNANCE")],
            &[(MODE, "governance"), date],
            &[(MODE, "GOVERNANCE"), (RETAIN_UNTIL, "2140-01-01")],
        ];
        for sent in cases {
            assert_eq!(
                retention(&headers(sent)).expect_err("rejected").code,
                Code::InvalidArgument
            );
        }
        assert!(legal_hold(&headers(&[(LEGAL_HOLD, "on")])).is_err());
    }
}

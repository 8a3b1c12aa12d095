//! Lifecycle rules in documents and headers. What is valid is decided by the engine's model.

mod parse;
mod write;

use coffer_storage_engine::lifecycle::{Expiration, TransitionMinimum};
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use s3s::dto::TransitionDefaultMinimumObjectSize as MinimumSize;

use crate::error::Failure;
use crate::wire::http_date_header;

pub(crate) use parse::{filter as parse_filter, malformed, parse};
pub(crate) use write::{filter as write_filter, write};

const EXPIRATION: HeaderName = HeaderName::from_static("x-amz-expiration");
const ABORT_DATE: HeaderName = HeaderName::from_static("x-amz-abort-date");
const ABORT_RULE_ID: HeaderName = HeaderName::from_static("x-amz-abort-rule-id");
const MINIMUM_SIZE: &str = "x-amz-transition-default-object-minimum-size";

/// What is URL-encoded in the id of a rule, besides everything that is not ASCII: what would end the
/// quoted string, or be decoded as something else.
const ENCODED: &AsciiSet = &CONTROLS.add(b'"').add(b'\\').add(b'%').add(b'+');

/// Adds `x-amz-expiration`, if a rule will expire the object.
pub(crate) fn add_expiration(headers: &mut HeaderMap, expiration: Option<&Expiration>) {
    let Some(Expiration { date, rule }) = expiration else { return };
    let (date, rule) = (http_date_header(*date), utf8_percent_encode(rule, ENCODED));
    let date = String::from_utf8_lossy(date.as_bytes());
    headers.insert(EXPIRATION, ascii(format!("expiry-date=\"{date}\", rule-id=\"{rule}\"")));
}

/// Adds `x-amz-abort-date` and `x-amz-abort-rule-id`, if a rule will abort the upload.
pub(crate) fn add_abort(headers: &mut HeaderMap, expiration: Option<&Expiration>) {
    let Some(Expiration { date, rule }) = expiration else { return };
    headers.insert(ABORT_DATE, http_date_header(*date));
    headers.insert(ABORT_RULE_ID, ascii(utf8_percent_encode(rule, ENCODED).to_string()));
}

fn ascii(text: String) -> HeaderValue {
    HeaderValue::try_from(text).expect("dates and encoded ids are printable ASCII")
}

/// The value of `x-amz-transition-default-object-minimum-size`, or its default.
pub(crate) fn parse_minimum(header: Option<&MinimumSize>) -> Result<TransitionMinimum, Failure> {
    match header.map(MinimumSize::as_str) {
        None | Some(MinimumSize::ALL_STORAGE_CLASSES_128K) => Ok(TransitionMinimum::Uniform),
        Some(MinimumSize::VARIES_BY_STORAGE_CLASS) => Ok(TransitionMinimum::ByClass),
        Some(other) => {
            let message = "The value must be all_storage_classes_128K or varies_by_storage_class.";
            Err(Failure::argument(MINIMUM_SIZE, other, message))
        }
    }
}

/// The same header in a response.
pub(crate) fn write_minimum(minimum: TransitionMinimum) -> MinimumSize {
    MinimumSize::from_static(match minimum {
        TransitionMinimum::Uniform => MinimumSize::ALL_STORAGE_CLASSES_128K,
        TransitionMinimum::ByClass => MinimumSize::VARIES_BY_STORAGE_CLASS,
    })
}

//! Checks and corrections of the path and the headers of a request, before the library reads them.

use hyper::Uri;
use hyper::header::{CONTENT_LENGTH, HeaderMap, HeaderName, HeaderValue, TRANSFER_ENCODING};
use percent_encoding::percent_decode_str;

use crate::error::{Code, Failure};

/// Joins headers of user metadata that have the same name into one, with commas between the values
/// (measured: versity/versitygw#1931). Signatures cover them in this form, too.
pub(crate) fn merge_metadata(headers: &mut HeaderMap) {
    let repeated = |name: &&HeaderName| {
        name.as_str().starts_with("x-amz-meta-") && headers.get_all(*name).iter().nth(1).is_some()
    };
    let names: Vec<HeaderName> = headers.keys().filter(repeated).cloned().collect();
    for name in names {
        let values = headers.get_all(&name).iter().map(HeaderValue::as_bytes).collect::<Vec<_>>();
        if let Ok(merged) = HeaderValue::from_bytes(&values.join(&b',')) {
            headers.insert(name, merged);
        }
    }
}

/// The decoded length of a body that is sent in chunks.
pub(super) const DECODED_LENGTH: HeaderName =
    HeaderName::from_static("x-amz-decoded-content-length");

/// Whether the client announced how long its body is. The protocol library adds a length if it can
/// find one itself, so this is determined before it reads the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ToldLength(pub(crate) bool);

impl ToldLength {
    /// Looks for either header that announces a length.
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let has_decoded = || headers.get(DECODED_LENGTH).is_some_and(|length| !length.is_empty());
        Self(headers.contains_key(CONTENT_LENGTH) || has_decoded())
    }
}

/// Refuses a body whose length is not announced. The error names `Transfer-Encoding`, as in S3
/// (Automattic/knox#43, aws/aws-sdk-js-v3#3403). The library would demand a `Content-Length`, which
/// HTTP forbids together with that header.
pub(crate) fn check_length(headers: &HeaderMap) -> Result<(), Failure> {
    if !headers.contains_key(TRANSFER_ENCODING) || ToldLength::of(headers).0 {
        return Ok(());
    }
    Err(Failure::new(
        Code::NotImplemented,
        "A body without an announced length is not supported here: send Content-Length, or \
         x-amz-decoded-content-length with aws-chunked.",
    )
    .element("Header", "Transfer-Encoding"))
}

pub(super) fn decoded_length(headers: &HeaderMap) -> Option<u64> {
    headers.get(DECODED_LENGTH)?.to_str().ok()?.parse().ok()
}

/// Rejects chunks that the library has not decoded, whose framing would become part of the object.
pub(crate) fn check_decoded(headers: &HeaderMap, length: u64) -> Result<(), Failure> {
    if decoded_length(headers).is_none_or(|decoded| decoded == length) {
        return Ok(());
    }
    Err(Failure::new(
        Code::IncompleteBody,
        "x-amz-decoded-content-length is not the length of the body. A body in chunks needs an \
         x-amz-content-sha256 that begins with STREAMING-.",
    ))
}

/// Refuses a URL that is not correctly encoded: the library would read a percent sign that encodes
/// nothing as a character.
pub(crate) fn check_encoding(uri: &Uri) -> Result<(), Failure> {
    // These parameters become headers of the response, which may hold any bytes.
    let is_override = |parameter: &str| parameter.starts_with("response-");
    let is_valid = |parameter: &str| {
        if is_override(parameter) { has_whole_escapes(parameter) } else { is_encoded(parameter) }
    };
    let is_valid_query = |query: &str| is_encoded(query) || query.split('&').all(is_valid);
    if is_encoded(uri.path()) && uri.query().is_none_or(is_valid_query) {
        return Ok(());
    }
    Err(Failure::of(Code::InvalidUri))
}

/// Rejects control characters where the library expects a number, a date or a flag, and an `x-id`
/// that is not alphanumeric. The library repeats the value in its response, where invalid XML would
/// cause an internal error. It also logs an unknown `x-id`, which can contain the signature of a
/// garbled presigned URL.
pub(crate) fn check_values(uri: &Uri) -> Result<(), Failure> {
    const TYPED: [&str; 4] =
        ["fetch-owner", "partNumber", "part-number-marker", "response-expires"];
    let is_unwritable = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    let query = uri
        .query()
        .filter(|query| query.contains('%') || !query.is_ascii() || query.contains("x-id="));
    for (name, value) in form_urlencoded::parse(query.unwrap_or_default().as_bytes()) {
        if name == "x-id" && !value.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(Failure::new(Code::InvalidRequest, "x-id is not the name of an operation"));
        }
        if (name.starts_with("max-") || TYPED.contains(&&*name)) && value.contains(is_unwritable) {
            let message = format!("The value of {name} has a control character.");
            return Err(Failure::new(Code::InvalidArgument, message));
        }
    }
    Ok(())
}

/// Decodes a part of a query to bytes, which need not be UTF-8.
pub(crate) fn decode(encoded: &str) -> Vec<u8> {
    percent_decode_str(&encoded.replace('+', " ")).collect()
}

/// Whether the text is correctly encoded UTF-8.
fn is_encoded(text: &str) -> bool {
    !text.contains('%')
        || (has_whole_escapes(text) && percent_decode_str(text).decode_utf8().is_ok())
}

/// Whether every percent sign begins an encoded byte (RFC 3986, section 2.1).
fn has_whole_escapes(text: &str) -> bool {
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        let digit = |byte: Option<u8>| byte.is_some_and(|byte| byte.is_ascii_hexdigit());
        if byte == b'%' && !(digit(bytes.next()) && digit(bytes.next())) {
            return false;
        }
    }
    true
}

//! Entry points for fuzz targets: this crate's parsers of what clients send. Not part of its public
//! API.

use coffer_http_common::budget;
use coffer_types::RequestId;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};

use crate::checksum::{self, ClaimedDigests};
use crate::copying::CopyRange;
use crate::host::Hosts;
use crate::ops::get_object_attributes;
use crate::read::{ReadRequest, Target};
use crate::workarounds::schema::Schema;
use crate::workarounds::signature::{self, Signed};
use crate::workarounds::{chunks, document, mend, normalize};
use crate::{
    convert, encryption, form, listing, object_lock, operation, request, tagging, unbuilt,
};

/// Headers that are parsed here. The first byte of the input selects one.
const HEADERS: [&str; 21] = [
    "range",
    "if-match",
    "if-none-match",
    "if-modified-since",
    "content-md5",
    "x-amz-checksum-crc32",
    "x-amz-trailer",
    "x-amz-sdk-checksum-algorithm",
    "content-encoding",
    "x-amz-acl",
    "x-amz-checksum-algorithm",
    "x-amz-checksum-type",
    "x-amz-object-attributes",
    "x-amz-website-redirect-location",
    "authorization",
    "x-amz-content-sha256",
    "x-amz-date",
    "x-amz-tagging",
    "x-amz-object-lock-legal-hold",
    "x-amz-server-side-encryption",
    "x-amz-server-side-encryption-customer-key",
];

/// Passes bytes to each parser; none may panic.
pub fn parsers(bytes: &[u8]) {
    chunks::read_any(bytes);
    form::parse_any(bytes);
    let text = String::from_utf8_lossy(bytes);
    let _ = listing::decode_token(&text);
    let _ = convert::version_of(Some(&text));
    let hosts = Hosts::new("s3.example.org".parse().into_iter().collect());
    let _ = Target::parse(&text, hosts.bucket(&text));
    let mut headers = HeaderMap::new();
    if let [name, value @ ..] = bytes
        && let Ok(value) = HeaderValue::from_bytes(value)
    {
        let name = HEADERS[usize::from(*name) % HEADERS.len()];
        headers.insert(HeaderName::from_static(name), value);
    }
    let _ = ReadRequest::parse("key".to_owned(), &headers, Some(&text));
    let _ = ClaimedDigests::parse(&headers);
    let _ = checksum::of_upload(&headers);
    let _ = checksum::of_whole(&headers, bytes.len());
    let _ = CopyRange::parse(&text);
    let _ = get_object_attributes::wanted(&headers);
    let _ = convert::stored_headers(&headers);
    let _ = convert::redirect_location(&headers);
    let _ = tagging::from_headers(&headers);
    let _ = tagging::from_xml(&text);
    let _ = object_lock::legal_hold(&headers);
    let _ = object_lock::parse_date(&text).map(object_lock::format_date);
    let _ = encryption::key_id::name_of(&text);
    let _ = Signed::of(&headers).refusal(Some(&text), None);
    let _ = signature::check_date(&headers);
    let _ = signature::check_anonymous(Some(&text));
    mend::merge_metadata(&mut headers);
    normalize::headers(&mut headers);
    if let Some(schema) = operation::OPERATIONS.iter().find_map(Schema::of) {
        let _ = schema.rewrite(bytes.to_vec().into());
    }
    if let Some(put_object) = operation::position("PutObject") {
        let _ = unbuilt::check(put_object, &headers, Some(&text), false);
    }
    let budget = budget::Budget::new(1 << 20);
    let state = request::RequestState::new(RequestId(0), false, budget, None);
    state.keep_document(bytes.to_vec().into());
    let _ = document::elements(bytes).count();
    let _ = document::verify(&state, &headers, document::Digest::Optional);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn no_text_makes_a_parser_panic(text in "[a-z]?[ -~é\\n\\r%&=/,;\"]{0,120}") {
            super::parsers(text.as_bytes());
        }

        #[test]
        fn no_bytes_make_a_parser_panic(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
            super::parsers(&bytes);
        }
    }
}

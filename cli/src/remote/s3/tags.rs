//! The tags of objects.

use coffer_mgmt_api::Tag;
use hyper::HeaderMap;
use hyper::header::HeaderValue;
use percent_encoding::utf8_percent_encode;

use super::S3Response;
use super::request::QUERY;

/// Whether a response to a GET or HEAD says that the object has tags.
pub(in crate::remote) fn are_announced(response: &S3Response<'_>) -> bool {
    response.headers().get("x-amz-tagging-count").is_some_and(|count| count != "0")
}

/// The header that gives a new object these tags, unless there are none.
pub(crate) fn headers(tags: &[Tag]) -> HeaderMap {
    let encode = |text| utf8_percent_encode(text, QUERY);
    let pairs: Vec<_> =
        tags.iter().map(|tag| format!("{}={}", encode(&tag.key), encode(&tag.value))).collect();
    let mut headers = HeaderMap::new();
    if !pairs.is_empty() {
        let value = HeaderValue::try_from(pairs.join("&")).expect("percent-encoded text is ASCII");
        headers.insert("x-amz-tagging", value);
    }
    headers
}

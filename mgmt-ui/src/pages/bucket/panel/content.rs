//! Reads the start of an object as text, for previews, edits and comparisons.

use gloo_net::http::Method;

use super::Target;
use crate::api::Failed;
use crate::encoding::{self, Decoded};
use crate::{s3, text};
use coffer_mgmt_api::ObjectDetails;

/// The most bytes that are shown.
const TEXT_MAX: usize = 1 << 20;
/// The largest object with a `Content-Encoding` that is read. The browser decompresses all of it,
/// because a range of compressed bytes cannot be decoded.
const ENCODED_MAX: u64 = 128 << 10;

/// Reads the version that `details` describes; `None` if it is binary.
pub(super) async fn read(
    target: Target,
    details: ObjectDetails,
) -> Result<Option<Decoded>, Failed> {
    let is_encoded = details.headers.contains_key("content-encoding");
    if is_encoded && details.size > ENCODED_MAX {
        return Err(Failed::told(text::preview_compressed()));
    }
    let is_partial = details.size > TEXT_MAX as u64;
    // An edit is saved on the condition of this ETag, so the text must belong to it.
    let mut headers = vec![("if-match".to_owned(), format!("\"{}\"", details.etag))];
    headers.extend(is_partial.then(|| ("range".to_owned(), format!("bytes=0-{}", TEXT_MAX - 1))));
    let response = s3::call(Method::GET, &target.url(&[]), &headers, "").await?;
    let bytes = response.binary().await.map_err(|_| Failed::Away)?;
    let start = &bytes[..bytes.len().min(TEXT_MAX)];
    let decoded = encoding::decode(start, is_partial || start.len() < bytes.len());
    // An edit would be stored uncompressed.
    Ok(decoded.map(|decoded| Decoded { layout: decoded.layout.filter(|_| !is_encoded), ..decoded }))
}

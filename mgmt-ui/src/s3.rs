//! The S3 API of the management port, for the bytes of objects and what stands in their headers.

use coffer_mgmt_api::{CONSOLE_ACTS, CONSOLE_HEADER, S3_PATH};
use coffer_types::BucketName;
use gloo_net::http::{Method, RequestBuilder, Response};
use js_sys::Uint8Array;

use crate::api::Failed;
use crate::browser::encode;
use crate::xhr::{Put, failure};

/// The address of an object. Its slashes are encoded, because browsers would resolve `../`.
pub(crate) fn url(bucket: &BucketName, key: &str, query: &[(&str, &str)]) -> String {
    let mut url = format!("{S3_PATH}{bucket}/{}", encode(key));
    for (at, (name, value)) in query.iter().enumerate() {
        url.push(if at == 0 { '?' } else { '&' });
        url.extend([name, "=", &encode(value)]);
    }
    url
}

/// The address of a setting of a bucket.
pub(crate) fn bucket_url(bucket: &BucketName, setting: &str) -> String {
    format!("{S3_PATH}{bucket}?{setting}=")
}

/// A header value that is sent as UTF-8. Browsers send each character of a header as one byte.
pub(crate) fn header_value(text: &str) -> String {
    text.bytes().map(char::from).collect()
}

/// The given headers, and an empty `Cache-Control` unless they have one. Browsers add their own to
/// a conditional request, and it would be stored with the object. An empty one is not stored.
fn with_cache_control(headers: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
    const NAME: &str = "cache-control";
    let is_missing = !headers.iter().any(|(name, _)| name == NAME);
    let given = headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    given.chain(is_missing.then_some((NAME, "")))
}

/// Sends a request with a short body, or with none.
pub(crate) async fn call(
    method: Method,
    url: &str,
    headers: &[(String, String)],
    body: &str,
) -> Result<Response, Failed> {
    let mut request = RequestBuilder::new(url).method(method).header(CONSOLE_HEADER, CONSOLE_ACTS);
    for (name, value) in with_cache_control(headers) {
        request = request.header(name, value);
    }
    let request = if body.is_empty() { request.build() } else { request.body(body.to_owned()) };
    let response = request.map_err(|_| Failed::Away)?.send().await.map_err(|_| Failed::Away)?;
    if response.ok() {
        return Ok(response);
    }
    Err(failure(response.status(), &response.text().await.unwrap_or_default()))
}

/// Aborts a multipart upload, which deletes its parts. One that has already ended is no error.
pub(crate) async fn abort_upload(bucket: &BucketName, key: &str, id: &str) -> Result<(), Failed> {
    match call(Method::DELETE, &url(bucket, key, &[("uploadId", id)]), &[], "").await {
        Err(failed) if !failed.is("NoSuchUpload") => Err(failed),
        _ => Ok(()),
    }
}

/// Sends bytes, and returns their ETag. `progress` learns how many have gone.
pub(crate) async fn put(
    url: &str,
    headers: &[(String, String)],
    body: &Uint8Array,
    progress: impl FnMut(u64) + 'static,
) -> Result<String, Failed> {
    let request = Put::open(url, with_cache_control(headers))?;
    request.send(body, Box::new(progress)).await?;
    Ok(request.etag())
}

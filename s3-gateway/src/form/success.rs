//! The response to a form that was stored: a redirect, a document, or an empty body.

use hyper::header::{ETAG, HeaderMap, HeaderValue, LOCATION};
use hyper::{Response, StatusCode, Uri};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use s3s::Body;

use super::fields::Fields;
use crate::xml::Document;
use crate::{answer, listing};

/// What is encoded in the value of a query parameter.
const IN_QUERY: &AsciiSet = &listing::KEPT.add(b'/');
/// What a URL cannot contain, besides non-ASCII characters.
const IN_URL: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>');

/// The object that a form has created.
pub(super) struct Created<'a> {
    pub(super) bucket: &'a str,
    pub(super) key: &'a str,
    /// The URL of the bucket, without a slash at the end.
    pub(super) bucket_url: &'a str,
    /// The headers of the response to `PutObject`.
    pub(super) headers: HeaderMap,
}

impl Created<'_> {
    /// The response that the fields ask for.
    pub(super) fn response(self, fields: &Fields) -> Response<Body> {
        let etag = self.headers.get(ETAG).and_then(|etag| etag.to_str().ok()).unwrap_or_default();
        let url = format!("{}/{}", self.bucket_url, utf8_percent_encode(self.key, listing::KEPT));
        let redirect = fields.get("success_action_redirect").or_else(|| fields.get("redirect"));
        let redirect = redirect.and_then(|target| self.redirect_location(target, etag));
        let status = match fields.get("success_action_status") {
            _ if redirect.is_some() => StatusCode::SEE_OTHER,
            Some("200") => StatusCode::OK,
            Some("201") => StatusCode::CREATED,
            _ => StatusCode::NO_CONTENT,
        };
        let document = (status == StatusCode::CREATED).then(|| self.document(&url, etag));
        let mut response = Response::new(Body::empty());
        *response.status_mut() = status;
        *response.headers_mut() = self.headers;
        if let Ok(location) = HeaderValue::try_from(redirect.unwrap_or(url)) {
            response.headers_mut().insert(LOCATION, location);
        }
        if let Some(document) = document {
            answer::set_document(&mut response, document);
        }
        response
    }

    /// The target with bucket, key and ETag in its query. Like Amazon S3, this ignores a target
    /// that is not an absolute HTTP URL.
    fn redirect_location(&self, target: &str, etag: &str) -> Option<String> {
        let target = utf8_percent_encode(target, IN_URL).to_string();
        let (url, fragment) = target.split_at(target.find('#').unwrap_or(target.len()));
        let parsed: Uri = url.parse().ok()?;
        if !matches!(parsed.scheme_str(), Some("http" | "https")) {
            return None;
        }
        let separator = if url.contains('?') { '&' } else { '?' };
        let [bucket, key, etag] =
            [self.bucket, self.key, etag].map(|value| utf8_percent_encode(value, IN_QUERY));
        Some(format!("{url}{separator}bucket={bucket}&key={key}&etag={etag}{fragment}"))
    }

    fn document(&self, url: &str, etag: &str) -> bytes::Bytes {
        let mut document = Document::without_namespace(512);
        document.open("PostResponse");
        document.text("Location", url);
        document.text("Bucket", self.bucket);
        document.text("Key", self.key);
        // With literal quotes, for scripts that read the document with a regular expression.
        document.fixed("ETag", etag);
        document.finish("PostResponse")
    }
}

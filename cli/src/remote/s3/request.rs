//! The head of an S3 request: its path, query, headers and signature.

use coffer_mgmt_api::signature::{Signer, TOKEN_HEADER, Unsigned};
use coffer_types::{BucketName, ObjectKey};
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method, Request};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::S3Error;
use crate::values::now;

/// What Signature Version 4 encodes in a query.
pub(super) const QUERY: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const PATH: &AsciiSet = &QUERY.remove(b'/');

#[derive(Clone)]
pub(crate) struct S3Request {
    method: Method,
    /// Encoded, without the leading slash.
    path: String,
    /// Encoded, with the leading `?` unless it is empty.
    query: String,
    headers: HeaderMap,
}

impl S3Request {
    pub(crate) fn bucket(method: Method, bucket: &BucketName) -> Self {
        Self { method, path: bucket.to_string(), query: String::new(), headers: HeaderMap::new() }
    }

    /// Lists the caller's buckets.
    pub(crate) fn buckets() -> Self {
        let (path, query, headers) = Default::default();
        Self { method: Method::GET, path, query, headers }
    }

    /// For a call of STS, whose body is a form.
    pub(crate) fn form() -> Self {
        Self { method: Method::POST, ..Self::buckets() }
            .header("content-type", "application/x-www-form-urlencoded")
    }

    pub(crate) fn object(method: Method, bucket: &BucketName, key: &ObjectKey) -> Self {
        let path = format!("{bucket}/{}", utf8_percent_encode(key.as_str(), PATH));
        Self { path, ..Self::bucket(method, bucket) }
    }

    pub(crate) fn query(mut self, name: &str, value: &str) -> Self {
        let separator = if self.query.is_empty() { "?" } else { "&" };
        self.query.extend([separator, name, "="]);
        self.query.extend(utf8_percent_encode(value, QUERY));
        self
    }

    pub(crate) fn header(mut self, name: &'static str, value: &'static str) -> Self {
        self.headers.insert(HeaderName::from_static(name), HeaderValue::from_static(value));
        self
    }

    pub(crate) fn headers(mut self, headers: HeaderMap) -> Self {
        self.headers.extend(headers);
        self
    }

    /// Unless `overwrite` is set, the server rejects the write with 412 if the key exists.
    pub(crate) fn overwriting(self, overwrite: bool) -> Self {
        if overwrite { self } else { self.header("if-none-match", "*") }
    }

    pub(super) fn method(&self) -> &Method {
        &self.method
    }

    /// Whether it creates, completes or aborts a multipart upload. Interrupting such a request
    /// could leave the upload behind.
    pub(super) fn must_finish(&self) -> bool {
        matches!(self.method, Method::POST | Method::DELETE)
    }

    pub(super) fn signed(
        &self,
        signer: &Signer,
        host: &str,
        payload: &str,
        length: u64,
    ) -> Result<Request<()>, S3Error> {
        // Stored headers may contain any bytes, but the signer takes only text.
        let covered: Vec<_> = self
            .headers
            .iter()
            .filter_map(|(name, value)| {
                Some((name.as_str(), str::from_utf8(value.as_bytes()).ok()?))
            })
            .collect();
        let target = format!("/{}{}", self.path, self.query);
        let method = self.method.as_str();
        let unsigned = Unsigned { method, target: &target, host, headers: &covered, body: payload };
        let signature = signer.sign(unsigned, now()).ok_or(S3Error::Unsendable)?;

        let uri = format!("/{}{}", self.path_on_wire(), self.query);
        let mut request = Request::builder().method(method).uri(uri);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        for (name, value) in signature.into_pairs() {
            request = request.header(name, value);
        }
        if let Some(token) = signer.session_token() {
            request = request.header(TOKEN_HEADER, token);
        }
        if matches!(self.method, Method::PUT | Method::POST) {
            request = request.header(header::CONTENT_LENGTH, length);
        }
        request.body(()).map_err(|_| S3Error::Unsendable)
    }

    /// URL parsers resolve `.` and `..` segments, even encoded ones. With its slashes encoded, the
    /// path is one segment, which the server decodes before it checks the signature.
    fn path_on_wire(&self) -> String {
        if self.path.split('/').any(|segment| matches!(segment, "." | "..")) {
            self.path.replace('/', "%2F")
        } else {
            self.path.clone()
        }
    }
}

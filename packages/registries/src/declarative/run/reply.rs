//! Turns a pipeline's reply into an HTTP response, applying conditional and range requests.

use bytes::Bytes;
use coffer_http_common::conditions::{self, Comparison};
use coffer_repo_schema::value::BlobRef;
use coffer_storage_engine::object::TagCondition;
use coffer_storage_engine::object::get::ByteRange;
use futures::TryStreamExt;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{HeaderMap, Response, StatusCode};

use super::body::Payload;
use super::context::Context;
use crate::failure::{Failure, Kind};
use crate::service::{self, Answer, set};

/// What a `respond` step has decided.
pub(super) struct Reply {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) content: Content,
}

pub(super) enum Content {
    Bytes(Bytes),
    Blob(BlobRef),
    /// An upstream's body, which is passed through.
    Stream(Payload<'static>),
}

/// The request that a reply is for.
pub(super) struct Delivery<'r> {
    pub(super) context: &'r Context<'r>,
    pub(super) headers: &'r HeaderMap,
    /// Whether the method is GET or HEAD.
    pub(super) is_read: bool,
    pub(super) is_head: bool,
}

impl Delivery<'_> {
    pub(super) async fn send(&self, reply: Reply) -> Result<Answer, Failure> {
        let Reply { mut status, headers, content } = reply;
        let is_representation = self.is_read && status == StatusCode::OK;
        if is_representation && self.is_unmodified(&headers)? {
            status = StatusCode::NOT_MODIFIED;
        }
        let mut response = match content {
            _ if matches!(status.as_u16(), 204 | 205 | 304) => service::empty(status),
            Content::Bytes(bytes) => service::full(status, bytes),
            Content::Blob(blob) => {
                let range = self.range(&headers).filter(|_| is_representation);
                self.blob(status, &blob, range).await?
            }
            Content::Stream(payload) => passed_through(status, payload),
        };
        let framing = std::mem::replace(response.headers_mut(), headers);
        response.headers_mut().extend(framing);
        Ok(response)
    }

    async fn blob(
        &self,
        status: StatusCode,
        blob: &BlobRef,
        range: Option<ByteRange>,
    ) -> Result<Answer, Failure> {
        let (mut response, size, range) = if self.is_head {
            (service::empty(status), Box::pin(self.context.find_blob(blob)).await?.size, None)
        } else {
            let read = self.context.open_blob(blob, range).await?;
            let length = read.range.map_or(read.info.size, |(_, length)| length);
            (service::streamed(read.body, length).await?, read.info.size, read.range)
        };
        *response.status_mut() = status;
        service::describe_range(&mut response, size, range);
        Ok(response)
    }

    /// Evaluates the request's conditions in the order of RFC 9110, section 13.2.2.
    fn is_unmodified(&self, response: &HeaderMap) -> Result<bool, Failure> {
        let settings = &self.context.schema().caching.response;
        let etag = text(response, &header::ETAG);
        if let Some(wanted) = text(self.headers, &header::IF_MATCH)
            && !matches_etag(wanted, etag, Comparison::Strong)
        {
            return Err(Failure::new(
                Kind::Precondition,
                "the ETag is not one that If-Match names",
            ));
        }
        if let Some(known) = text(self.headers, &header::IF_NONE_MATCH) {
            return Ok(settings.use_etag && matches_etag(known, etag, Comparison::Weak));
        }
        let date = |headers, name| httpdate::parse_http_date(text(headers, &name)?).ok();
        let since =
            date(self.headers, header::IF_MODIFIED_SINCE).filter(|_| settings.use_last_modified);
        Ok(since.is_some_and(|since| {
            date(response, header::LAST_MODIFIED).is_some_and(|it| it <= since)
        }))
    }

    /// The requested range, unless `If-Range` names another version of the content.
    fn range(&self, response: &HeaderMap) -> Option<ByteRange> {
        let range = conditions::parse_range(text(self.headers, &header::RANGE)?)?;
        let is_current = |known: &HeaderValue| {
            known.as_bytes().starts_with(b"\"") && response.get(header::ETAG) == Some(known)
        };
        self.headers.get(header::IF_RANGE).is_none_or(is_current).then_some(range)
    }
}

fn passed_through(status: StatusCode, payload: Payload<'static>) -> Answer {
    let frames = payload.chunks.map_ok(Frame::data).err_into();
    let mut response = Response::new(StreamBody::new(frames).boxed_unsync());
    *response.status_mut() = status;
    if let Some(length) = payload.length {
        set(&mut response, header::CONTENT_LENGTH, length);
    }
    response
}

fn text<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Option<&'h str> {
    headers.get(name)?.to_str().ok()
}

/// Whether the list in a conditional header includes the response's `ETag`.
fn matches_etag(list: &str, etag: Option<&str>, comparison: Comparison) -> bool {
    let own = etag.map(|etag| conditions::parse_tags(etag, comparison));
    match (conditions::parse_tags(list, comparison), own) {
        (TagCondition::Any, _) => true,
        (TagCondition::OneOf(listed), Some(TagCondition::OneOf(own))) => {
            own.iter().any(|tag| listed.contains(tag))
        }
        _ => false,
    }
}

//! Request and upstream bodies, which are read once and within a size limit.

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryStreamExt};

use crate::failure::{Failure, Kind};
use crate::service::Inbound;

/// Bytes that have not been read yet.
pub(crate) struct Payload<'r> {
    pub(super) length: Option<u64>,
    pub(super) chunks: BoxStream<'r, Result<Bytes, Failure>>,
}

impl<'r> Payload<'r> {
    pub(super) fn of(bytes: Bytes) -> Self {
        Self { length: Some(bytes.len() as u64), chunks: stream::iter([Ok(bytes)]).boxed() }
    }

    /// Ends with `too_large` as soon as it exceeds `limit` bytes.
    pub(super) fn limited(self, limit: u64, too_large: fn(u64) -> Failure) -> Payload<'r> {
        let mut total = 0_u64;
        let chunks = self.chunks.map(move |chunk| {
            let chunk = chunk?;
            total += chunk.len() as u64;
            if total > limit { Err(too_large(limit)) } else { Ok(chunk) }
        });
        Self { length: self.length, chunks: chunks.boxed() }
    }

    /// Reads a JSON document of at most `limit` bytes.
    pub(super) async fn read_json(self, limit: usize) -> Result<Bytes, Failure> {
        check_json_length(self.length, limit)?;
        let mut chunks = self.limited(limit as u64, json_too_large).chunks;
        let mut bytes = Vec::new();
        while let Some(chunk) = chunks.try_next().await? {
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes.into())
    }
}

/// The body of a request for a route.
pub(crate) enum RequestBody<'r> {
    Http(&'r mut Inbound),
    Stream(Payload<'r>),
}

impl<'r> RequestBody<'r> {
    /// If the stream ends with an error, nothing of it is stored.
    pub(crate) fn stream(
        chunks: impl Stream<Item = Result<Bytes, Failure>> + Send + 'r,
        length: Option<u64>,
    ) -> Self {
        Self::Stream(Payload { length, chunks: chunks.boxed() })
    }

    pub(crate) fn bytes(bytes: Bytes) -> Self {
        Self::Stream(Payload::of(bytes))
    }

    /// Rejects a body whose declared length is over the limit, before any of it is read.
    pub(super) fn check_length(&self, limit: u64) -> Result<(), Failure> {
        let length = match self {
            Self::Http(inbound) => inbound.length(),
            Self::Stream(payload) => payload.length,
        };
        if length.is_some_and(|length| length > limit) {
            Err(body_too_large(limit))
        } else {
            Ok(())
        }
    }

    pub(super) fn into_payload(self, limit: u64) -> Payload<'r> {
        let payload = match self {
            Self::Http(inbound) => Payload { length: inbound.length(), chunks: inbound.boxed() },
            Self::Stream(payload) => payload,
        };
        payload.limited(limit, body_too_large)
    }

    /// Reads the body as a JSON document, after claiming room for it in the upload budget.
    pub(super) async fn read_json(
        mut self,
        limit: usize,
        body_limit: u64,
    ) -> Result<Bytes, Failure> {
        if let Self::Http(inbound) = &mut self {
            check_json_length(inbound.length(), limit)?;
            let length = inbound.length().and_then(|length| usize::try_from(length).ok());
            inbound.hold(length.unwrap_or(limit)).await;
        }
        self.into_payload(body_limit).read_json(limit).await
    }
}

fn check_json_length(length: Option<u64>, limit: usize) -> Result<(), Failure> {
    let limit = limit as u64;
    if length.is_some_and(|length| length > limit) { Err(json_too_large(limit)) } else { Ok(()) }
}

fn body_too_large(limit: u64) -> Failure {
    let message = format!("the body is larger than {limit} bytes (max_request_body_bytes)");
    Failure::new(Kind::TooLarge, message)
}

fn json_too_large(limit: u64) -> Failure {
    Failure::new(
        Kind::TooLarge,
        format!("the JSON body is larger than {limit} bytes (max_json_bytes)"),
    )
}

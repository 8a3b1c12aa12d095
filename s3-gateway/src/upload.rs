//! The bytes of an object or a part on their way into the engine.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use coffer_access::AuthType;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_types::ChecksumAlgorithm;
use futures::Stream;
use hyper::header::HeaderMap;
use s3s::dto::StreamingBlob;
use s3s::{S3Request, TrailingHeaders};

use crate::checksum::ClaimedDigests;
use crate::error::{Code, Failure};
use crate::request::RequestState;
use crate::workarounds::chunks::{Chain, ChunkReader, ChunkedBody};
use crate::workarounds::lent::Lent;
use crate::workarounds::mend::{ToldLength, check_decoded};
use crate::workarounds::signature::{AnonymousChunks, Payload, Signed};
use coffer_http_common::budget::{Claim, FREE, Holding, Recall};

/// What the headers of a request say about the body that follows.
pub(crate) struct Announced {
    /// Its length in bytes.
    pub(crate) length: u64,
    claimed: ClaimedDigests,
    /// Whether a signature covers the SHA-256 of the body, or of each chunk.
    is_signed: bool,
    state: Arc<RequestState>,
    /// The body and what its signatures are checked with, if it is sent in signed chunks.
    chunks: Option<(Lent, Chain)>,
    anonymous: Option<AnonymousChunks>,
}

impl Announced {
    /// Reads the headers. `length` is from the protocol library: the decoded length, however the
    /// body is encoded, or 0 if no header has a length.
    pub(crate) fn parse<T>(request: &S3Request<T>, length: Option<i64>) -> Result<Self, Failure> {
        let told = request.extensions.get().copied().unwrap_or(ToldLength(true));
        let length = length.filter(|_| told.0).and_then(|length| u64::try_from(length).ok());
        let anonymous: Option<AnonymousChunks> = request.extensions.get().copied();
        let length = anonymous.map(|chunks| chunks.length).or(length);
        let length = length.ok_or_else(|| Failure::of(Code::MissingContentLength))?;
        check_decoded(&request.headers, length)?;
        let state = RequestState::of(&request.extensions);
        let chunks = request.extensions.get().cloned().zip(Chain::of(request));
        let is_signed =
            state.signature().is_some_and(|it| it.is_v4 && it.auth_type == AuthType::Header)
                && Signed::of(&request.headers).payload() != Payload::Plain;
        let claimed = ClaimedDigests::parse(&request.headers)?;
        Ok(Self { length, claimed, is_signed, state, chunks, anonymous })
    }

    /// The body.
    pub(crate) fn upload(
        self,
        stream: Option<StreamingBlob>,
        trailers: Option<TrailingHeaders>,
    ) -> Upload {
        let Self { length, claimed, is_signed, state, chunks, anonymous } = self;
        let source = match chunks {
            Some((lent, chain)) => {
                Source::chunks(lent.take_back(), ChunkReader::new(chain, length))
            }
            None => {
                let stream = stream.unwrap_or_else(|| StreamingBlob::from_bytes(Bytes::new()));
                match anonymous {
                    Some(_) => Source::chunks(stream.into(), ChunkReader::anonymous(length)),
                    None => Source::Decoded(stream, trailers),
                }
            }
        };
        let recall = state.budget.recall();
        let is_small = length <= FREE as u64;
        Upload { source, claimed, is_signed, state, is_small, recall, next: None }
    }
}

/// Where the bytes of an upload come from. It ends without an error only if lengths and signatures
/// were right.
pub(crate) enum Source {
    /// The stream decodes and checks the bytes itself.
    Decoded(StreamingBlob, Option<TrailingHeaders>),
    /// The bytes are checked here, while they pass.
    Chunks(Box<ChunkedBody>),
}

/// An upload as the engine reads it, each piece with the room that it takes.
pub(crate) struct Upload {
    source: Source,
    claimed: ClaimedDigests,
    is_signed: bool,
    state: Arc<RequestState>,
    /// Whether all of it may be held without a claim.
    is_small: bool,
    recall: Recall,
    /// A piece that waits for room.
    next: Option<(Bytes, Claim)>,
}

impl Upload {
    /// A body of `length` bytes. The digests that `headers` claim are compared with it. `is_signed`
    /// says whether `source` verifies it against a signature.
    pub(crate) fn new(
        state: &Arc<RequestState>,
        headers: &HeaderMap,
        source: Source,
        length: u64,
        is_signed: bool,
    ) -> Result<Self, Failure> {
        let (claimed, recall) = (ClaimedDigests::parse(headers)?, state.budget.recall());
        let (state, is_small) = (Arc::clone(state), length <= FREE as u64);
        Ok(Self { source, claimed, is_signed, state, is_small, recall, next: None })
    }

    /// Whether the request names a digest of the body, in a header, a trailer or its signature.
    pub(crate) fn has_digest(&self) -> bool {
        self.is_signed || !self.claimed.is_empty()
    }

    /// A body of unknown length. The digests that `headers` claim are compared with it.
    pub(crate) fn streamed(
        state: Arc<RequestState>,
        headers: &HeaderMap,
        stream: StreamingBlob,
    ) -> Result<Self, Failure> {
        let (claimed, recall) = (ClaimedDigests::parse(headers)?, state.budget.recall());
        let source = Source::Decoded(stream, None);
        Ok(Self { source, claimed, is_signed: false, state, is_small: false, recall, next: None })
    }
}

impl Source {
    pub(crate) fn chunks(body: s3s::Body, reader: ChunkReader) -> Self {
        Self::Chunks(Box::new(ChunkedBody::new(body, reader)))
    }

    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        match self {
            Self::Decoded(stream, _) => Pin::new(stream).poll_next(cx),
            Self::Chunks(chunks) => Pin::new(&mut **chunks).poll_next(cx),
        }
    }

    fn trailers(&mut self) -> Option<HeaderMap> {
        match self {
            Self::Decoded(_, trailers) => trailers.as_ref().and_then(TrailingHeaders::take),
            Self::Chunks(chunks) => chunks.trailers.take(),
        }
    }
}

impl Body for Upload {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        let this = &mut *self;
        let (piece, mut claim) = match this.next.take() {
            Some(next) => next,
            None => match ready!(this.source.poll_next(cx)) {
                Some(Ok(piece)) if !this.is_small => {
                    let claim = this.state.budget.claim(Holding::Piece, piece.len() as u64);
                    (piece, claim)
                }
                next => return Poll::Ready(next),
            },
        };
        if claim.poll_held(cx).is_pending() {
            this.next = Some((piece, claim));
            return Poll::Pending;
        }
        Poll::Ready(Some(Ok(claim.attach(piece))))
    }

    fn poll_short(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.recall.poll_short(cx)
    }

    fn algorithms(&self) -> Vec<ChecksumAlgorithm> {
        self.claimed.algorithms()
    }

    fn expected(mut self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        let trailers = self.source.trailers();
        let claimed = std::mem::take(&mut self.claimed);
        Ok(claimed.complete(trailers.as_ref())?)
    }
}

//! A body whose SHA-256 is signed. The library's own verifier cannot be constructed from outside;
//! this one reports the same errors.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::Stream;
use s3s::Body;
use s3s::stream::upload_stream::UploadStreamError;

use crate::sha256::Sha256;

/// Ends without an error only if the body has the announced length and hash.
pub(super) struct HashedBody {
    body: Body,
    remaining: usize,
    expected: [u8; 32],
    /// `None` once the hash has been compared.
    hash: Option<Sha256>,
}

impl HashedBody {
    pub(super) fn new(body: Body, length: usize, expected: [u8; 32]) -> Self {
        Self { body, remaining: length, expected, hash: Some(Sha256::new()) }
    }

    fn verify_if_complete(&mut self) -> Result<(), UploadStreamError> {
        let is_complete = self.remaining == 0;
        match self.hash.take_if(|_| is_complete).map(Sha256::finalize) {
            Some(actual) if actual != self.expected => Err(UploadStreamError::Sha256Mismatch),
            _ => Ok(()),
        }
    }
}

impl Stream for HashedBody {
    type Item = Result<Bytes, UploadStreamError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        // An empty body is complete from the start.
        this.verify_if_complete()?;
        let Some(piece) = ready!(Pin::new(&mut this.body).poll_next(cx)) else {
            return Poll::Ready((this.remaining > 0).then_some(Err(UploadStreamError::Incomplete)));
        };
        let piece = piece.map_err(UploadStreamError::Underlying)?;
        this.remaining =
            this.remaining.checked_sub(piece.len()).ok_or(UploadStreamError::LengthMismatch)?;
        if let Some(hash) = &mut this.hash {
            hash.update(&piece);
        }
        this.verify_if_complete()?;
        Poll::Ready(Some(Ok(piece)))
    }
}

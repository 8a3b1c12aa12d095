//! One request body, read as consecutive sections.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_types::{ChecksumAlgorithm, ChecksumValue};

use crate::error::BodyFailure;

/// Fails once the sender of a request may no longer write.
pub(super) type Recheck = Box<dyn FnMut() -> Result<(), BodyError> + Send>;

/// As a [`Body`], it ends with the current section.
pub(super) struct Sections {
    upload: Pin<Box<dyn Body>>,
    buffered: Bytes,
    remaining: u64,
    /// What to compute for each section.
    pub(super) algorithms: Vec<ChecksumAlgorithm>,
    /// What the next section must have.
    pub(super) checksums: Vec<ChecksumValue>,
    /// Runs when a piece has arrived, because the sender can hold any of them back.
    pub(super) recheck: Option<Recheck>,
}

impl Sections {
    pub(super) fn new(upload: Pin<Box<dyn Body>>) -> Self {
        Self {
            upload,
            buffered: Bytes::new(),
            remaining: 0,
            algorithms: Vec::new(),
            checksums: Vec::new(),
            recheck: None,
        }
    }

    pub(super) fn next(&mut self, length: u64) -> Pin<&mut Self> {
        self.remaining = length;
        Pin::new(self)
    }

    /// Passes the pieces of the next section to `take`.
    pub(super) async fn read(
        &mut self,
        length: u64,
        mut take: impl FnMut(&[u8]),
    ) -> Result<(), ObjectError> {
        let mut section = self.next(length);
        while let Some(piece) = poll_fn(|cx| section.as_mut().poll_piece(cx)).await {
            take(&piece.map_err(ObjectError::Body)?);
        }
        Ok(())
    }
}

impl Body for Sections {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        if self.remaining == 0 {
            return Poll::Ready(None);
        }
        while self.buffered.is_empty() {
            self.buffered = ready!(self.upload.as_mut().poll_piece(cx)?).ok_or(BodyFailure::Cut)?;
        }
        if let Some(recheck) = &mut self.recheck {
            recheck()?;
        }
        let length = self.buffered.len().min(usize::try_from(self.remaining).unwrap_or(usize::MAX));
        self.remaining -= length as u64;
        Poll::Ready(Some(Ok(self.buffered.split_to(length))))
    }

    fn poll_short(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.upload.as_mut().poll_short(cx)
    }

    fn algorithms(&self) -> Vec<ChecksumAlgorithm> {
        self.algorithms.clone()
    }

    fn expected(mut self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests { md5: None, checksums: std::mem::take(&mut self.checksums) })
    }
}

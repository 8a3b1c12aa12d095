//! The response to a guarded request, whose body cannot keep its reader waiting forever.

use std::time::Duration;

use bytes::Bytes;
use reqwest::StatusCode;
use reqwest::header::HeaderMap;
use tokio::time::{Instant, timeout};

use super::error::GuardedError;
use super::target::Target;
use crate::http::{HttpError, Response};

/// A body may keep its reader waiting for this many read timeouts in total, plus the time that its
/// bytes take at [`BYTES_PER_SECOND_MIN`].
const READ_TIMEOUTS_MAX: u32 = 4;
const BYTES_PER_SECOND_MIN: u64 = 16 << 10;

/// A response whose body has not been read yet.
pub struct GuardedResponse {
    inner: Response,
    read_timeout: Duration,
    received: u64,
    /// Only the time spent waiting for the server, because a slow reader is not its fault.
    waited: Duration,
}

impl GuardedResponse {
    pub(crate) fn new(inner: Response, read_timeout: Duration) -> Self {
        Self { inner, read_timeout, received: 0, waited: Duration::ZERO }
    }

    /// Its status.
    pub fn status(&self) -> StatusCode {
        self.inner.status()
    }

    /// Its URL, after all redirects.
    pub fn target(&self) -> Target {
        Target(self.inner.0.url().clone())
    }

    /// Its headers.
    pub fn headers(&self) -> &HeaderMap {
        self.inner.headers()
    }

    /// The length of the rest of the body, if the server has declared it.
    pub fn length(&self) -> Option<u64> {
        self.inner.0.content_length()
    }

    /// Reads a body of at most `max` bytes.
    pub async fn bytes(&mut self, max: usize) -> Result<Vec<u8>, GuardedError> {
        let mut body = Vec::new();
        while let Some(chunk) = self.chunk().await? {
            if chunk.len() > max - body.len() {
                return Err(HttpError::TooLong(max).into());
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body)
    }

    /// The next piece of the body; `None` at its end. A body that ends before its declared length or
    /// its last chunk is an error.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, GuardedError> {
        let allowed = self.read_timeout * READ_TIMEOUTS_MAX
            + Duration::from_millis(self.received.saturating_mul(1_000) / BYTES_PER_SECOND_MIN);
        if self.waited > allowed {
            return Err(GuardedError::TooSlow);
        }
        let start = Instant::now();
        let chunk = timeout(self.read_timeout, self.inner.chunk()).await;
        let chunk = chunk.map_err(|_| GuardedError::ReadTimeout(self.read_timeout))??;
        self.waited += start.elapsed();
        self.received += chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
        Ok(chunk)
    }
}

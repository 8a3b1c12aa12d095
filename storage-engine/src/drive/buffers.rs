//! Reusable read buffers: a new buffer has to be zeroed, and is not in the CPU cache yet. The most
//! recently returned buffer is lent first.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use bytes::Bytes;

/// How many idle buffers to keep. Any more, left over from a burst of reads, are freed.
const KEPT: usize = 32;
/// A long buffer holds as much as this many ordinary ones.
pub(super) const LONG_FACTOR: usize = 4;
/// Long buffers that are lent at once. A stalled client keeps its buffer, so there must be few.
pub(super) const LONG_MAX: usize = 16;

/// The buffers of one drive. Each has the same length.
#[derive(Debug)]
pub(crate) struct Buffers {
    len: usize,
    free: Mutex<Vec<Box<[u8]>>>,
    /// The pool of long buffers, once one was needed.
    long: OnceLock<Arc<Self>>,
}

impl Buffers {
    pub(crate) fn new(len: usize) -> Arc<Self> {
        Arc::new(Self { len, free: Mutex::default(), long: OnceLock::new() })
    }

    /// Lends a buffer of `len` bytes. It may still hold data from an earlier read.
    pub(crate) fn lend(self: &Arc<Self>, len: usize) -> Buffer {
        if len * 2 <= self.len || len > self.len {
            // Too short to tie up a whole pooled buffer, or too long for one.
            return Buffer { bytes: vec![0; len].into(), len, home: None };
        }
        let free = self.free().pop();
        let bytes = free.unwrap_or_else(|| vec![0; self.len].into());
        Buffer { bytes, len, home: Some(Arc::clone(self)) }
    }

    /// Lends a long buffer, if `len` bytes fill more than half of one and not all are in use.
    pub(super) fn try_lend_long(&self, len: usize) -> Option<Buffer> {
        let capacity = LONG_FACTOR * self.len;
        if len * 2 <= capacity || len > capacity {
            return None;
        }
        let pool = self.long.get_or_init(|| Self::new(capacity));
        // Each lent buffer refers to its pool. Threads that race here exceed the limit by one each.
        let lent = Arc::strong_count(pool) - 1;
        (lent < LONG_MAX).then(|| pool.lend(len))
    }

    fn free(&self) -> MutexGuard<'_, Vec<Box<[u8]>>> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A buffer that returns to its pool, if it came from one, when the last reference is dropped.
#[derive(Debug)]
pub(crate) struct Buffer {
    bytes: Box<[u8]>,
    len: usize,
    home: Option<Arc<Buffers>>,
}

impl Buffer {
    pub(crate) fn into_bytes(mut self) -> Bytes {
        match &self.home {
            Some(_) => Bytes::from_owner(self),
            None => std::mem::take(&mut self.bytes).into(),
        }
    }
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

impl AsMut<[u8]> for Buffer {
    fn as_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[..self.len]
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        let Some(home) = &self.home else { return };
        let mut free = home.free();
        if free.len() < KEPT {
            free.push(std::mem::take(&mut self.bytes));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_are_reused_once_nothing_refers_to_them() {
        let buffers = Buffers::new(100);
        let mut one = buffers.lend(80);
        one.as_mut().fill(7);
        let sent = one.into_bytes();
        let part = sent.slice(10..20);
        drop(sent);
        assert_eq!(buffers.lend(100).as_ref(), [0; 100], "a slice of the first is still in use");
        drop(part);
        assert_eq!(buffers.lend(60).as_ref(), [7; 60]);
        assert_eq!(buffers.lend(10).as_ref(), [0; 10], "a short buffer is not pooled");
        let many: Vec<_> = (0..2 * KEPT).map(|_| buffers.lend(100)).collect();
        drop(many);
        assert_eq!(buffers.free().len(), KEPT);
    }
}

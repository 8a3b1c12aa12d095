//! Puts small pieces of a request body together. Each would keep the whole buffer that the
//! connection read it into, however little of the buffer it fills.

use bytes::{Bytes, BytesMut};

use crate::budget::FREE;

/// From this length on, a piece fills most of the buffer that the connection read it into, and is
/// passed on as it is; a copy of a smaller one takes less memory than that buffer.
const KEPT: usize = 64 << 10;

/// Small pieces that were not passed on yet.
#[derive(Debug, Default)]
pub struct Gathered(BytesMut);

impl Gathered {
    /// Takes the next piece of the body. Returns it together with what was gathered before, if it is
    /// the last one or there is enough to pass on.
    pub fn push(&mut self, piece: Bytes, is_last: bool) -> Option<Bytes> {
        let passes = is_last || self.0.len() + piece.len() >= FREE;
        if passes && self.0.is_empty() && (is_last || piece.len() >= KEPT) {
            return Some(piece);
        }
        self.0.extend_from_slice(&piece);
        passes.then(|| std::mem::take(&mut self.0).freeze())
    }

    /// What is left at the end of the body, if anything.
    pub fn rest(&mut self) -> Option<Bytes> {
        (!self.0.is_empty()).then(|| std::mem::take(&mut self.0).freeze())
    }

    /// How many bytes wait.
    pub fn held(&self) -> usize {
        self.0.len()
    }
}

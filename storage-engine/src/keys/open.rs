//! Decrypts ranges of bodies as their frames are read.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;

use super::BUFFER_FRAMES;
use crate::drive::buffers::Buffers;
use crate::encryption::DataKey;
use crate::encryption::frames::{
    BadFrame, FRAME_LEN, FrameCipher, FramePlace, STORED_FRAME_LEN, TAG_LEN, stored_size,
};

/// Some bytes of a body, in plaintext or as stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) first: u64,
    pub(crate) len: u64,
}

/// What is left to decrypt of one body.
struct Body {
    key: Box<DataKey>,
    /// Created when its first frame arrives: an object can have 10,000 parts.
    cipher: Option<FrameCipher>,
    next_frame: u64,
    last_frame: u64,
    stored_left: u64,
    /// Plaintext of the next frame that precedes the range.
    skip: usize,
    wanted: u64,
}

/// Turns frames into plaintext. Nothing of a frame is returned before it is authenticated.
pub(crate) struct BodyOpener {
    bodies: VecDeque<Body>,
    buffers: Arc<Buffers>,
    /// The beginning of a frame whose rest has not been read yet.
    partial: Vec<u8>,
}

/// The smaller of the two.
fn at_most(len: u64, limit: usize) -> usize {
    usize::try_from(len).map_or(limit, |len| len.min(limit))
}

impl BodyOpener {
    pub(crate) fn new(buffers: Arc<Buffers>) -> Self {
        Self { bodies: VecDeque::new(), buffers, partial: Vec::new() }
    }

    /// Appends a range within a body of `size` bytes, and returns the stored bytes to read for it:
    /// the frames that it touches.
    pub(crate) fn push(&mut self, key: Box<DataKey>, size: u64, range: Span) -> Span {
        if range.len == 0 {
            return Span { first: 0, len: 0 };
        }
        let (frame, stored_frame) = (FRAME_LEN as u64, STORED_FRAME_LEN as u64);
        let next_frame = range.first / frame;
        let first = next_frame * stored_frame;
        let end = ((range.first + range.len).div_ceil(frame) * stored_frame).min(stored_size(size));
        self.bodies.push_back(Body {
            key,
            cipher: None,
            next_frame,
            last_frame: (size - 1) / frame,
            stored_left: end - first,
            skip: at_most(range.first % frame, FRAME_LEN),
            wanted: range.len,
        });
        Span { first, len: end - first }
    }

    /// Whether all ranges were returned.
    pub(crate) fn is_done(&self) -> bool {
        self.bodies.is_empty()
    }

    /// Consumes the beginning of `stored` and returns its plaintext; `None` once all of `stored` is
    /// consumed without completing a frame.
    pub(crate) fn open(&mut self, stored: &mut Bytes) -> Result<Option<Bytes>, BadFrame> {
        if stored.is_empty() {
            return Ok(None);
        }
        let body = self.bodies.front_mut().ok_or(BadFrame)?;
        let frame_len = at_most(body.stored_left, STORED_FRAME_LEN);
        let plain = if self.partial.is_empty() && stored.len() >= frame_len {
            let most = at_most(body.stored_left, BUFFER_FRAMES * STORED_FRAME_LEN);
            let whole = stored.len() - stored.len() % STORED_FRAME_LEN;
            let len = if stored.len() >= most { most } else { whole };
            body.open(&stored.split_to(len), &self.buffers)?
        } else {
            let len = stored.len().min(frame_len - self.partial.len());
            self.partial.extend_from_slice(&stored.split_to(len));
            if self.partial.len() < frame_len {
                return Ok(None);
            }
            let plain = body.open(&self.partial, &self.buffers)?;
            self.partial.clear();
            plain
        };
        if body.stored_left == 0 {
            self.bodies.pop_front();
        }
        Ok(Some(plain))
    }
}

impl Body {
    /// Decrypts its next frames, and returns what the range has of them.
    fn open(&mut self, frames: &[u8], buffers: &Arc<Buffers>) -> Result<Bytes, BadFrame> {
        let cipher = self.cipher.get_or_insert_with(|| self.key.cipher());
        let len = frames.len() - TAG_LEN * frames.len().div_ceil(STORED_FRAME_LEN);
        let mut plain = buffers.lend(len);
        for (frame, out) in
            frames.chunks(STORED_FRAME_LEN).zip(plain.as_mut().chunks_mut(FRAME_LEN))
        {
            let number = self.next_frame;
            cipher.open(FramePlace { number, is_last: number == self.last_frame }, frame, out)?;
            self.next_frame += 1;
        }
        self.stored_left -= frames.len() as u64;
        let skip = std::mem::take(&mut self.skip);
        let take = at_most(self.wanted, len - skip);
        self.wanted -= take as u64;
        Ok(plain.into_bytes().slice(skip..skip + take))
    }
}

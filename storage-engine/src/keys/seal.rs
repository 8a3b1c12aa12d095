//! Encrypts a body as it arrives.

use std::sync::Arc;

use bytes::Bytes;

use super::BUFFER_FRAMES;
use crate::drive::buffers::Buffers;
use crate::encryption::frames::{
    FRAME_LEN, FrameCipher, FramePlace, STORED_FRAME_LEN, TAG_LEN, stored_len,
};
use crate::extents::Pieces;
use crate::format::Crc64;

/// Turns the plaintext of one body into frames, in order.
pub(crate) struct BodySealer {
    cipher: FrameCipher,
    buffers: Arc<Buffers>,
    next_frame: u64,
    /// Of the plaintext. Extents know only that of the ciphertext.
    crc64: Crc64,
}

impl BodySealer {
    pub(crate) fn new(cipher: FrameCipher, buffers: Arc<Buffers>) -> Self {
        Self { cipher, buffers, next_frame: 0, crc64: Crc64::new() }
    }

    /// The CRC64 of the plaintext so far.
    pub(crate) fn crc64(&self) -> u64 {
        self.crc64.finalize()
    }

    /// Encrypts the next bytes. Unless they end the body, they must be whole frames.
    pub(crate) fn seal(&mut self, plain: &Pieces, is_end: bool) -> Pieces {
        assert!(is_end || plain.len.is_multiple_of(FRAME_LEN), "only the last frame is short");
        plain.list.iter().for_each(|piece| self.crc64.update(piece));
        let mut input = Input { piece: &[], rest: plain.list.iter() };
        let (mut sealed, mut left) = (Pieces::default(), plain.len);
        while left > 0 {
            let mut buffer = self.buffers.lend(stored_len(left.min(BUFFER_FRAMES * FRAME_LEN)));
            for frame in buffer.as_mut().chunks_mut(STORED_FRAME_LEN) {
                let len = frame.len() - TAG_LEN;
                left -= len;
                let place = FramePlace { number: self.next_frame, is_last: is_end && left == 0 };
                self.next_frame += 1;
                if let Some(contiguous) = input.borrow(len) {
                    self.cipher.seal(place, contiguous, frame);
                } else {
                    input.copy_to(&mut frame[..len]);
                    self.cipher.seal_in_place(place, frame);
                }
            }
            sealed.push(buffer.into_bytes());
        }
        sealed
    }
}

/// A cursor over pieces.
struct Input<'a> {
    piece: &'a [u8],
    rest: std::slice::Iter<'a, Bytes>,
}

impl<'a> Input<'a> {
    fn refill(&mut self) {
        if self.piece.is_empty() {
            self.piece = self.rest.next().expect("the pieces have their stated length");
        }
    }

    /// The next `len` bytes, if one piece has them all.
    fn borrow(&mut self, len: usize) -> Option<&'a [u8]> {
        self.refill();
        self.piece.split_off(..len)
    }

    fn copy_to(&mut self, mut out: &mut [u8]) {
        while !out.is_empty() {
            self.refill();
            let (taken, piece) = self.piece.split_at(self.piece.len().min(out.len()));
            let (filled, rest) = out.split_at_mut(taken.len());
            filled.copy_from_slice(taken);
            (self.piece, out) = (piece, rest);
        }
    }
}

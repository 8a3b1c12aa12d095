//! Frames: the stored form of an encrypted body.
//!
//! A body is cut into frames of 65,520 bytes, the last one shorter. Each is stored as its
//! AES-256-GCM ciphertext and 16-byte tag, which together fill one checked block. An empty body has
//! no frame.
//!
//! The nonce is three zero bytes, the frame's number (8 bytes, big-endian), and 1 for the last
//! frame or else 0. So frames cannot be reordered, and a body cannot be cut short. Nonces never
//! repeat, because each body has a key of its own. Bucket and key are not authenticated: staging,
//! copies and restores change them.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::limits::BLOCK_LEN;

/// Bytes of a tag.
pub(crate) const TAG_LEN: usize = 16;
/// Stored bytes of a full frame.
pub(crate) const STORED_FRAME_LEN: usize = BLOCK_LEN;
/// Plaintext bytes of a full frame.
pub(crate) const FRAME_LEN: usize = STORED_FRAME_LEN - TAG_LEN;

/// The stored length of this much plaintext.
pub(crate) fn stored_len(len: usize) -> usize {
    len + TAG_LEN * len.div_ceil(FRAME_LEN)
}

/// The stored size of a body.
pub(crate) fn stored_size(size: u64) -> u64 {
    size + TAG_LEN as u64 * size.div_ceil(FRAME_LEN as u64)
}

/// Where a frame is in its body.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FramePlace {
    pub(crate) number: u64,
    pub(crate) is_last: bool,
}

impl FramePlace {
    fn nonce(self) -> Nonce {
        let mut nonce = [0; NONCE_LEN];
        nonce[3..11].copy_from_slice(&self.number.to_be_bytes());
        nonce[11] = self.is_last.into();
        Nonce::assume_unique_for_key(nonce)
    }
}

/// A frame is not the one that was written at its place with this key, or it is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("encrypted bytes fail authentication")]
pub(crate) struct BadFrame;

/// Encrypts and decrypts the frames of one body.
pub(crate) struct FrameCipher(LessSafeKey);

impl FrameCipher {
    const WITHIN_LIMITS: &str =
        "a frame is far below the limit of the cipher, and has room for a tag";

    pub(super) fn new(key: &[u8; 32]) -> Self {
        Self(LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).expect("AES-256 takes 32 bytes")))
    }

    /// Encrypts `plain` into `frame`, which is longer by a tag.
    pub(crate) fn seal(&self, place: FramePlace, plain: &[u8], frame: &mut [u8]) {
        let (ciphertext, tag) = frame.split_at_mut(plain.len());
        self.0
            .seal_out_of_place_scatter(place.nonce(), Aad::empty(), plain, ciphertext, &[], tag)
            .expect(Self::WITHIN_LIMITS);
    }

    /// Encrypts a frame that holds its plaintext and room for the tag.
    pub(crate) fn seal_in_place(&self, place: FramePlace, frame: &mut [u8]) {
        let (text, room) = frame.split_at_mut(frame.len() - TAG_LEN);
        let tag = self.0.seal_in_place_separate_tag(place.nonce(), Aad::empty(), text);
        room.copy_from_slice(tag.expect(Self::WITHIN_LIMITS).as_ref());
    }

    /// Decrypts `frame` into `plain`, which is shorter by a tag.
    pub(crate) fn open(
        &self,
        place: FramePlace,
        frame: &[u8],
        plain: &mut [u8],
    ) -> Result<(), BadFrame> {
        let (ciphertext, tag) = frame.split_last_chunk::<TAG_LEN>().ok_or(BadFrame)?;
        self.0
            .open_separate_gather(place.nonce(), Aad::empty(), ciphertext, tag, plain)
            .map_err(|_| BadFrame)
    }
}

//! MD5 (RFC 1321), calculated for many bodies at once. It is needed for the entity tag of every
//! object that is put in one piece.
//!
//! One MD5 is a chain of steps that each depend on the one before: it leaves most of a core idle
//! and costs more than everything else in a large upload. A vector unit does the same step for
//! sixteen bodies at about the price of one. So the pieces of large bodies go to [`Md5Pool`], which
//! hashes several bodies together; small bodies are hashed by the task that receives them.

mod lanes;
mod pool;

use md5_simd::hazmat::{compress_block, compress_blocks};

pub(crate) use pool::{Backlog, Md5Pool, PooledMd5};

/// Bytes of one block: the algorithm hashes one block after the other.
const BLOCK: usize = md5_simd::BLOCK_SIZE;

/// The unfinished MD5 of one body.
#[derive(Clone, Debug)]
pub(crate) struct Md5 {
    state: [u32; 4],
    /// The first `rest_len` bytes are the beginning of an incomplete block.
    rest: [u8; BLOCK],
    rest_len: usize,
    /// Bytes seen.
    len: u64,
}

impl Md5 {
    pub(crate) fn new() -> Self {
        Self { state: md5_simd::STATE_INIT, rest: [0; BLOCK], rest_len: 0, len: 0 }
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        let bytes = &bytes[self.complete(bytes)..];
        let whole = bytes.len() - bytes.len() % BLOCK;
        let (blocks, rest) = bytes.split_at(whole);
        self.take_blocks(blocks);
        self.keep(rest);
    }

    pub(crate) fn finish(mut self) -> [u8; 16] {
        let bits = self.len.wrapping_mul(8).to_le_bytes();
        let filled = self.rest_len;
        self.rest[filled] = 0x80;
        self.rest[filled + 1..].fill(0);
        if filled + 1 > BLOCK - bits.len() {
            compress_block(&mut self.state, &self.rest);
            self.rest.fill(0);
        }
        self.rest[BLOCK - bits.len()..].copy_from_slice(&bits);
        compress_block(&mut self.state, &self.rest);
        let mut digest = [0; 16];
        for (bytes, word) in digest.as_chunks_mut().0.iter_mut().zip(self.state) {
            *bytes = word.to_le_bytes();
        }
        digest
    }

    /// Fills up the incomplete block, if there is one, from the first of these bytes. Returns how
    /// many it used.
    fn complete(&mut self, bytes: &[u8]) -> usize {
        if self.rest_len == 0 {
            return 0;
        }
        let taken = bytes.len().min(BLOCK - self.rest_len);
        self.keep(&bytes[..taken]);
        if self.rest_len == BLOCK {
            compress_block(&mut self.state, &self.rest);
            self.rest_len = 0;
        }
        taken
    }

    /// Hashes whole blocks. There must be no incomplete block.
    fn take_blocks(&mut self, blocks: &[u8]) {
        compress_blocks(&mut self.state, blocks);
        self.len += blocks.len() as u64;
    }

    /// Adds bytes to the incomplete block. They must fit.
    fn keep(&mut self, bytes: &[u8]) {
        self.rest[self.rest_len..][..bytes.len()].copy_from_slice(bytes);
        self.rest_len += bytes.len();
        self.len += bytes.len() as u64;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn pieces_make_the_digest_of_the_whole(
            pieces in proptest::collection::vec(proptest::collection::vec(any::<u8>(), 0..200), 0..8),
        ) {
            let mut md5 = Md5::new();
            for piece in &pieces {
                md5.update(piece);
            }
            prop_assert_eq!(md5.finish(), md5_simd::digest(&pieces.concat()));
        }
    }

    #[test]
    fn every_length_of_a_last_block() {
        for len in 0..=130 {
            let bytes = vec![0xa5; len];
            let mut md5 = Md5::new();
            md5.update(&bytes);
            assert_eq!(md5.finish(), md5_simd::digest(&bytes), "{len} bytes");
        }
    }
}

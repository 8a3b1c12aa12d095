//! CRC-64/NVME with 256-bit carry-less multiplication (VPCLMULQDQ).
//!
//! crc-fast uses that instruction only with AVX-512, which AMD's Zen 3 and Intel's hybrid processors
//! lack. This module *folds* a long input into one chunk with the same checksum, and leaves the
//! rest to crc-fast.
//!
//! A CRC is the remainder of the input, read as a polynomial, modulo P. It stays the same if a word
//! is removed, multiplied by x^n mod P, and added to the input n bits later. Bits are reflected: the
//! lowest bit of a word is its highest power of x.

use std::arch::x86_64::{
    __m256i, _mm256_clmulepi64_epi128, _mm256_extract_epi64, _mm256_setr_epi64x,
    _mm256_setzero_si256, _mm256_xor_si256,
};

use archmage::{SimdToken, X64V3CryptoToken, arcane};
use crc_fast::Digest;

const VECTOR_LEN: usize = 32;
/// Independent sums, which hide the latency of a multiplication.
const VECTORS: usize = 4;
const CHUNK_LEN: usize = VECTORS * VECTOR_LEN;

/// P without its x^64.
const POLYNOMIAL: u64 = 0x9a6c_9329_ac4b_c9b5;
// These move the two words of a 128-bit lane forward by one chunk. A product of reflected words
// gains a factor of x, hence the `- 1`.
const FIRST_FACTOR: i64 = power_of_x(8 * CHUNK_LEN + 64 - 1).cast_signed();
const SECOND_FACTOR: i64 = power_of_x(8 * CHUNK_LEN - 1).cast_signed();

type Chunk = [u8; CHUNK_LEN];

/// x^exponent mod P.
const fn power_of_x(mut exponent: usize) -> u64 {
    let mut power = 1 << 63;
    while exponent > 0 {
        power = (power >> 1) ^ ((power & 1) * POLYNOMIAL);
        exponent -= 1;
    }
    power
}

/// Adds whole chunks to a CRC-64/NVME, if that is faster here. Returns the bytes that remain.
pub(super) fn consume<'a>(digest: &mut Digest, bytes: &'a [u8]) -> &'a [u8] {
    let token = X64V3CryptoToken::summon().filter(|_| !is_x86_feature_detected!("avx512vl"));
    let (Some(token), ([first, others @ ..], rest)) = (token, bytes.as_chunks()) else {
        return bytes;
    };
    digest.update(&fold(token, digest.get_state(), first, others));
    rest
}

/// One chunk that has the effect of all these chunks on a CRC in `state`.
#[arcane]
fn fold(_: X64V3CryptoToken, state: u64, first: &Chunk, others: &[Chunk]) -> Chunk {
    let factors = _mm256_setr_epi64x(FIRST_FACTOR, SECOND_FACTOR, FIRST_FACTOR, SECOND_FACTOR);
    let state = _mm256_setr_epi64x(state.cast_signed(), 0, 0, 0);
    let mut sums = [_mm256_setzero_si256(); VECTORS];
    for (sum, bytes) in sums.iter_mut().zip(first.as_chunks().0) {
        *sum = load(bytes);
    }
    // A CRC adds its state to the first word of its input.
    sums[0] = _mm256_xor_si256(sums[0], state);
    for chunk in others {
        for (sum, bytes) in sums.iter_mut().zip(chunk.as_chunks().0) {
            let moved = _mm256_xor_si256(
                _mm256_clmulepi64_epi128::<0x00>(*sum, factors),
                _mm256_clmulepi64_epi128::<0x11>(*sum, factors),
            );
            *sum = _mm256_xor_si256(moved, load(bytes));
        }
    }
    // The digest will add its state again, and adding twice cancels out.
    sums[0] = _mm256_xor_si256(sums[0], state);
    let mut folded = [0; CHUNK_LEN];
    for (sum, bytes) in sums.into_iter().zip(folded.as_chunks_mut().0) {
        store(sum, bytes);
    }
    folded
}

#[inline]
#[target_feature(enable = "avx2")]
fn load(bytes: &[u8; VECTOR_LEN]) -> __m256i {
    let words = bytes.as_chunks().0;
    let word = |at: usize| i64::from_le_bytes(words[at]);
    _mm256_setr_epi64x(word(0), word(1), word(2), word(3))
}

#[inline]
#[target_feature(enable = "avx2")]
fn store(vector: __m256i, bytes: &mut [u8; VECTOR_LEN]) {
    let words = [
        _mm256_extract_epi64::<0>(vector),
        _mm256_extract_epi64::<1>(vector),
        _mm256_extract_epi64::<2>(vector),
        _mm256_extract_epi64::<3>(vector),
    ];
    bytes.copy_from_slice(words.map(i64::to_le_bytes).as_flattened());
}

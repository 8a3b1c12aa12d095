//! The same MD5 step for sixteen bodies, one in each lane of a vector.
//!
//! The widest vectors that the processor supports are chosen at run time. If they have fewer than
//! sixteen words, several of them are used together, which still hides the latency of each step.

#![allow(clippy::inline_always, reason = "into each of the functions that `dispatch` makes")]

use std::array;

use fearless_simd::{Level, Simd, dispatch, prelude::*, u32x8, u32x16};
use md5_simd::{K, S};

use super::BLOCK;

/// Bodies hashed at once.
pub(super) const LANES: usize = 16;
/// From this many bodies on, vectors are faster than hashing one body after the other.
pub(super) const WORTHWHILE: usize = 3;

/// Hashes up to [`LANES`] runs, each into the state with the same index. All runs have the same
/// length, which is a multiple of [`BLOCK`].
pub(super) fn take_blocks(states: &mut [&mut [u32; 4]], runs: &[&[u8]]) {
    take_blocks_at(Level::new(), states, runs);
}

fn take_blocks_at(level: Level, states: &mut [&mut [u32; 4]], runs: &[&[u8]]) {
    debug_assert!(states.len() == runs.len() && runs.len() <= LANES, "a state for each run");
    debug_assert!(runs.iter().all(|run| run.len() == runs[0].len()), "runs of the same length");
    if !runs.is_empty() {
        dispatch!(level, simd => choose_width(simd, states, runs));
    }
}

#[inline(always)]
fn choose_width<V: Simd>(simd: V, states: &mut [&mut [u32; 4]], runs: &[&[u8]]) {
    // With AVX2, one vector takes a third less time than two. Every variant is slow to compile, so
    // the other vector units get only the wide one.
    if const { V::u32s::LEN == 8 } && runs.len() <= 8 {
        side_by_side::<V, u32x8<V>, 8>(simd, states, runs);
    } else {
        side_by_side::<V, u32x16<V>, LANES>(simd, states, runs);
    }
}

/// `W` is a vector of `N` words.
#[inline(always)]
fn side_by_side<V: Simd, W: SimdInt<V, Element = u32>, const N: usize>(
    simd: V,
    states: &mut [&mut [u32; 4]],
    runs: &[&[u8]],
) {
    // Lanes without a body repeat the first body, and their results are ignored.
    let runs: [&[u8]; N] = array::from_fn(|lane| *runs.get(lane).unwrap_or(&runs[0]));
    let words: [[u32; N]; 4] = array::from_fn(|word| {
        array::from_fn(|lane| states.get(lane).map_or(0, |state| state[word]))
    });
    let mut state = words.map(|word| W::from_slice(simd, &word));
    let mut message = [W::splat(simd, 0); 16];
    for at in (0..runs[0].len()).step_by(BLOCK) {
        if const { V::u32s::LEN < LANES } {
            transpose(simd, &runs, at, &mut message);
        } else {
            message = transpose_wide(simd, &runs, at);
        }
        let before = state;
        round::<V, W, 0>(&mut state, &message);
        round::<V, W, 1>(&mut state, &message);
        round::<V, W, 2>(&mut state, &message);
        round::<V, W, 3>(&mut state, &message);
        for (word, before) in state.iter_mut().zip(before) {
            *word += before;
        }
    }
    for (word, lanes) in state.iter().enumerate() {
        for (state, value) in states.iter_mut().zip(lanes.as_slice()) {
            state[word] = *value;
        }
    }
}

/// Loads the block at an offset of every run, so that each vector has the same word of all blocks.
/// It moves four words of four runs at a time, which every vector unit does in a few shuffles.
#[inline(always)]
fn transpose<V: Simd, W: SimdInt<V, Element = u32>>(
    simd: V,
    runs: &[&[u8]],
    at: usize,
    message: &mut [W; 16],
) {
    for (group, runs) in runs.as_chunks::<4>().0.iter().enumerate() {
        let blocks = runs.map(|run| run[at..at + BLOCK].as_chunks::<4>().0);
        for first in [0, 4, 8, 12] {
            let square =
                array::from_fn(|cell| u32::from_le_bytes(blocks[cell / 4][first + cell % 4]));
            let columns = simd.load_four_interleaved_u32x4(&square);
            for (word, column) in message[first..].iter_mut().zip(columns) {
                column.store_slice(&mut word.as_mut_slice()[4 * group..][..4]);
            }
        }
    }
}

/// The same for sixteen runs, where one register holds a whole block.
#[inline(always)]
fn transpose_wide<V: Simd, W: SimdInt<V, Element = u32>>(
    simd: V,
    runs: &[&[u8]],
    at: usize,
) -> [W; 16] {
    let words = |run: &[u8]| -> [u32; 16] {
        let (words, _) = run[at..at + BLOCK].as_chunks();
        array::from_fn(|word| u32::from_le_bytes(words[word]))
    };
    let mut rows: [W; 16] = array::from_fn(|lane| W::from_slice(simd, &words(runs[lane])));
    // Each pass moves one bit of a word's place from its column to its row.
    for _ in 0..LANES.ilog2() {
        rows = array::from_fn(|row| {
            let (low, high) = (rows[row / 2], rows[row / 2 + LANES / 2]);
            if row % 2 == 0 { low.zip_low(high) } else { low.zip_high(high) }
        });
    }
    rows
}

/// One of the four rounds of sixteen steps (RFC 1321, section 3.4). The steps are unrolled, because
/// shifts cost twice as much if the compiler does not know by how many bits.
#[inline(always)]
fn round<V: Simd, W: SimdInt<V, Element = u32>, const ROUND: usize>(
    state: &mut [W; 4],
    message: &[W; 16],
) {
    four_steps::<V, W, ROUND, 0>(state, message);
    four_steps::<V, W, ROUND, 4>(state, message);
    four_steps::<V, W, ROUND, 8>(state, message);
    four_steps::<V, W, ROUND, 12>(state, message);
}

#[inline(always)]
fn four_steps<V: Simd, W: SimdInt<V, Element = u32>, const ROUND: usize, const FIRST: usize>(
    state: &mut [W; 4],
    message: &[W; 16],
) {
    let [a, b, c, d] = *state;
    let a = step::<V, W, ROUND>([a, b, c, d], message, FIRST);
    let d = step::<V, W, ROUND>([d, a, b, c], message, FIRST + 1);
    let c = step::<V, W, ROUND>([c, d, a, b], message, FIRST + 2);
    let b = step::<V, W, ROUND>([b, c, d, a], message, FIRST + 3);
    *state = [a, b, c, d];
}

/// One step: returns the new value of the first of the four words.
#[inline(always)]
fn step<V: Simd, W: SimdInt<V, Element = u32>, const ROUND: usize>(
    [a, b, c, d]: [W; 4],
    message: &[W; 16],
    number: usize,
) -> W {
    let (mixed, word) = match ROUND {
        0 => (d ^ (b & (c ^ d)), number),
        1 => (c ^ (d & (b ^ c)), (5 * number + 1) % 16),
        2 => (b ^ c ^ d, (3 * number + 5) % 16),
        _ => (c ^ (b | !d), 7 * number % 16),
    };
    let sum = a + mixed + K[16 * ROUND + number] + message[word];
    let shift = S[16 * ROUND + number];
    b + ((sum << shift) | (sum >> (32 - shift)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(len: usize, seed: usize) -> Vec<u8> {
        (0..len).map(|at| u8::try_from((at * 7 + seed * 31) % 251).expect("small")).collect()
    }

    #[test]
    fn every_number_of_lanes() {
        for lanes in 1..=LANES {
            let runs: Vec<_> = (0..lanes).map(|lane| bytes(5 * BLOCK, lane)).collect();
            let mut expected = vec![md5_simd::STATE_INIT; lanes];
            for (state, run) in expected.iter_mut().zip(&runs) {
                md5_simd::hazmat::compress_blocks(state, run);
            }
            let slices: Vec<&[u8]> = runs.iter().map(Vec::as_slice).collect();
            for level in [Level::new(), Level::baseline()] {
                let mut states = vec![md5_simd::STATE_INIT; lanes];
                take_blocks_at(level, &mut states.iter_mut().collect::<Vec<_>>(), &slices);
                assert_eq!(states, expected, "{lanes} lanes");
            }
        }
    }

    /// Few machines run the wide one outside this test.
    #[test]
    fn both_transpositions_agree() {
        fn compare<V: Simd>(simd: V, runs: &[&[u8]]) {
            let mut narrow = [u32x16::splat(simd, 0); 16];
            transpose(simd, runs, BLOCK, &mut narrow);
            let wide: [u32x16<V>; 16] = transpose_wide(simd, runs, BLOCK);
            assert_eq!(wide.map(|word| *word), narrow.map(|word| *word));
        }
        let runs: Vec<_> = (0..LANES).map(|lane| bytes(2 * BLOCK, lane)).collect();
        let slices: Vec<&[u8]> = runs.iter().map(Vec::as_slice).collect();
        dispatch!(Level::new(), simd => compare(simd, &slices));
    }
}

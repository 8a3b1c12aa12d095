//! Frames under random sizes, ranges and piece boundaries, and under changes of the stored bytes.

use bytes::Bytes;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::{Fixed, pattern};
use crate::encryption::DataKey;
use crate::encryption::frames::{BadFrame, FRAME_LEN, STORED_FRAME_LEN, stored_size};
use crate::extents::Pieces;
use crate::keys::{BodyOpener, BodySealer, Span, frame_buffers};
use crate::model::Master;

fn key(salt: u8) -> DataKey {
    DataKey::generate(Master::Managed { id: [0; 8] }, &[1; 32], &Fixed(salt))
}

/// Seals a body that arrives in pieces of `piece_len`, in batches of so many frames.
fn seal(key: &DataKey, plain: &[u8], piece_len: usize, batch_frames: usize) -> Vec<u8> {
    let mut waiting = Pieces::default();
    plain.chunks(piece_len).for_each(|piece| waiting.push(Bytes::copy_from_slice(piece)));
    let (mut sealer, mut stored) = (BodySealer::new(key.cipher(), frame_buffers()), Vec::new());
    while waiting.len > 0 {
        let batch = waiting.take(waiting.len.min(batch_frames * FRAME_LEN));
        stored.extend_from_slice(&sealer.seal(&batch, waiting.len == 0).join());
    }
    assert_eq!(sealer.crc64(), crate::format::crc64(plain));
    stored
}

fn span(first: usize, len: usize) -> Span {
    Span { first: first as u64, len: len as u64 }
}

fn slice(stored: &[u8], span: Span) -> &[u8] {
    let [first, len] = [span.first, span.len].map(|it| usize::try_from(it).expect("small"));
    &stored[first..first + len]
}

/// Feeds stored bytes to an opener in pieces of `piece_len`.
fn open(mut opener: BodyOpener, stored: &[u8], piece_len: usize) -> Result<Vec<u8>, BadFrame> {
    let mut plain = Vec::new();
    for piece in stored.chunks(piece_len) {
        let mut piece = Bytes::copy_from_slice(piece);
        while let Some(next) = opener.open(&mut piece)? {
            plain.extend_from_slice(&next);
        }
    }
    if opener.is_done() { Ok(plain) } else { Err(BadFrame) }
}

/// Reads stored bytes as a whole body of `size` bytes.
fn open_as(salt: u8, size: usize, stored: &[u8]) -> Result<Vec<u8>, BadFrame> {
    let mut opener = BodyOpener::new(frame_buffers());
    opener.push(key(salt).into(), size as u64, span(0, size));
    open(opener, stored, 100_000)
}

/// Mostly at and next to the boundaries of frames.
fn offset() -> impl Strategy<Value = usize> {
    let near =
        (0..7_usize, 0..3_usize).prop_map(|(at, by)| (at * FRAME_LEN + by).saturating_sub(1));
    prop_oneof![2 => near, 1 => 0..6 * FRAME_LEN]
}

fn piece_len() -> impl Strategy<Value = usize> {
    prop_oneof![Just(STORED_FRAME_LEN), Just(usize::MAX), 1_000..300_000_usize]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(35), ..ProptestConfig::default() })]

    #[test]
    fn ranges_of_several_bodies_come_back(
        bodies in proptest::collection::vec([offset(), offset(), offset()], 1..4),
        written_len in piece_len(), read_len in piece_len(), batch_frames in 1..6_usize,
    ) {
        let mut opener = BodyOpener::new(frame_buffers());
        let (mut read, mut expected) = (Vec::new(), Vec::new());
        for (salt, mut offsets) in (0..).zip(bodies) {
            offsets.sort_unstable();
            let [first, end, size] = offsets;
            let plain = pattern(salt.into(), size);
            let stored = seal(&key(salt), &plain, written_len, batch_frames);
            prop_assert_eq!(stored.len() as u64, stored_size(size as u64));
            let wanted = opener.push(key(salt).into(), size as u64, span(first, end - first));
            let touched = if first < end { end.div_ceil(FRAME_LEN) - first / FRAME_LEN } else { 0 };
            prop_assert_eq!(slice(&stored, wanted).len().div_ceil(STORED_FRAME_LEN), touched);
            read.extend_from_slice(slice(&stored, wanted));
            expected.extend_from_slice(&plain[first..end]);
        }
        prop_assert!(open(opener, &read, read_len) == Ok(expected));
    }

    #[test]
    fn changed_bytes_never_decrypt(extra in offset(), at in any::<prop::sample::Index>()) {
        let size = 2 * FRAME_LEN + 1 + extra;
        let stored = seal(&key(1), &pattern(1, size), usize::MAX, 4);
        let fails = |size, stored: &[u8]| open_as(1, size, stored).is_err();
        prop_assert!(!fails(size, &stored));
        prop_assert!(open_as(2, size, &stored).is_err(), "the key of another body");

        let mut flipped = stored.clone();
        flipped[at.index(stored.len())] ^= 1;
        prop_assert!(fails(size, &flipped), "a flipped bit");

        let mut swapped = stored.clone();
        swapped[..2 * STORED_FRAME_LEN].rotate_left(STORED_FRAME_LEN);
        prop_assert!(fails(size, &swapped), "reordered frames");

        prop_assert!(fails(size, &stored[..at.index(stored.len())]), "missing bytes");
        prop_assert!(fails(size, &[&stored[..], &[0]].concat()), "an extra byte");
        let frames = 1 + at.index(size.div_ceil(FRAME_LEN) - 1);
        let cut = &stored[..frames * STORED_FRAME_LEN];
        prop_assert!(fails(frames * FRAME_LEN, cut), "cut at a frame, with a size to match");
    }
}

//! Frames by themselves: round trips, ranges, damage and golden bytes.

mod engine;

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use proptest::prelude::*;

use super::{BodyCompressor, BodyDecompressor, CorruptFrame, HEADER_LEN};
use crate::extents::Pieces;
use crate::model::FrameIndex;

const FRAME: usize = 512;

/// Bytes that do not shrink.
fn noise(len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new().finalize_xof().fill(&mut bytes);
    bytes
}

/// Bytes that shrink to about a third, and never repeat.
fn text(len: usize) -> Vec<u8> {
    noise(len).iter().map(|byte| b'a' + byte % 4).collect()
}

fn pieces(bytes: &[u8], piece_len: usize) -> Pieces {
    let mut pieces = Pieces::default();
    bytes.chunks(piece_len).for_each(|piece| pieces.push(Bytes::copy_from_slice(piece)));
    pieces
}

#[derive(Clone)]
struct Stored {
    index: FrameIndex,
    size: u64,
    frames: Vec<u8>,
}

fn compress(plain: &[u8]) -> Option<Stored> {
    let mut compressor = BodyCompressor::try_new(&Arc::default(), FRAME, &pieces(plain, 100))?;
    let mut frames = Pieces::default();
    for batch in plain.chunks(3 * FRAME) {
        compressor.compress(&pieces(batch, 700), &mut frames);
    }
    assert_eq!(compressor.crc64(), crate::format::crc64(plain));
    let (size, frames) = (plain.len() as u64, frames.join().to_vec());
    Some(Stored { index: compressor.into_index(), size, frames })
}

fn at(offset: u64) -> usize {
    usize::try_from(offset).expect("small")
}

impl Stored {
    fn read(&self, range: Range<usize>, piece_len: usize) -> Result<Vec<u8>, CorruptFrame> {
        let mut decompressor = BodyDecompressor::new(Arc::default());
        let wanted = range.start as u64..range.end as u64;
        let read = decompressor.push(Some(&self.index), self.size, wanted)?;
        let stored = self.frames.get(at(read.start)..at(read.end)).ok_or(CorruptFrame)?;
        let input = futures::stream::iter(pieces(stored, piece_len).list.into_iter().map(Ok));
        let plain = futures::TryStreamExt::try_collect(decompressor.stream(input, || CorruptFrame));
        let plain: Vec<Bytes> = futures::FutureExt::now_or_never(plain).expect("nothing waits")?;
        Ok(plain.concat())
    }
}

proptest! {
    #[test]
    fn any_range_reads_back(
        size in FRAME..8 * FRAME, noisy in 0..2 * FRAME, ends: [prop::sample::Index; 2],
        piece_len in 1..2 * FRAME,
    ) {
        let plain = [text(size), noise(noisy)].concat();
        let stored = compress(&plain).expect("it shrinks");
        prop_assert_eq!(stored.index.compressed_size(), stored.frames.len() as u64);
        let [a, b] = ends.map(|end| end.index(plain.len() + 1));
        prop_assert_eq!(stored.read(a.min(b)..a.max(b), piece_len), Ok(plain[a.min(b)..a.max(b)].to_vec()));
    }
}

#[test]
fn the_index_is_bounded_and_finds_the_edges_of_frames_and_groups() {
    for (frames, group_frames) in [(1024, 1), (1025, 2), (2048, 2), (2049, 4), (5000, 8)] {
        let plain = text(frames * FRAME);
        let stored = compress(&plain).expect("it shrinks");
        assert_eq!(at(stored.index.group_frames.into()), group_frames);
        assert!(stored.index.groups.len() <= FrameIndex::GROUPS_MAX);
        for edge in [FRAME, group_frames * FRAME, 1023 * FRAME, plain.len() - 1] {
            for range in [edge - 1..edge, edge..edge + 1, edge - 1..edge + 1, 0..edge] {
                assert!(stored.read(range.clone(), 4096) == Ok(plain[range].to_vec()), "{edge}");
            }
        }
    }
}

#[test]
fn only_bodies_whose_first_frame_shrinks_are_compressed() {
    assert!(compress(&text(FRAME)).is_some());
    assert!(compress(&text(FRAME - 1)).is_none(), "too short");
    assert!(compress(&[noise(FRAME), text(FRAME)].concat()).is_none(), "the sample is random");
    assert!(compress(&[vec![0; 40], noise(FRAME)].concat()).is_none(), "the trial saves little");
}

#[test]
fn damage_never_yields_wrong_bytes() {
    let plain = text(3 * FRAME + 9);
    let stored = compress(&plain).expect("it shrinks");
    let mut rejected = 0;
    for position in 0..stored.frames.len() {
        let mut damaged = stored.clone();
        damaged.frames[position] ^= 1 << (position % 8);
        // A few bits of a zstd frame have no meaning.
        let read = damaged.read(0..plain.len(), 100);
        rejected += usize::from(read.is_err());
        assert!(read.is_err() || read.as_ref() == Ok(&plain), "byte {position}");
    }
    assert!(rejected > stored.frames.len() * 9 / 10);
}

#[test]
fn an_index_that_does_not_match_its_frames_is_rejected() {
    let stored = compress(&text(3 * FRAME)).expect("it shrinks");
    let changes: [fn(&mut Stored); 6] = [
        |it| it.index.groups[1] -= 1,
        // The second group then begins at the third frame, which is valid by itself.
        |it| {
            it.index.groups[0] += it.index.groups[1];
            it.index.groups[1] = std::mem::take(&mut it.index.groups[2]);
        },
        |it| it.index.groups.truncate(2),
        |it| it.index.frame_len += 1,
        |it| it.index.group_frames = 0,
        |it| it.index.frame_len = u32::MAX,
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut damaged = stored.clone();
        change(&mut damaged);
        assert_eq!(damaged.read(FRAME + 1..FRAME + 2, 100), Err(CorruptFrame), "change {number}");
    }
}

#[test]
fn a_frame_cannot_expand_beyond_its_length() {
    let frames = super::Codec::default().compress(0, &vec![0; 1 << 20]);
    assert!(frames.len() < FRAME, "its header is acceptable");
    let groups = vec![u32::try_from(frames.len()).expect("short")];
    let index = FrameIndex { frame_len: 512, group_frames: 1, groups };
    assert_eq!(Stored { index, size: 512, frames }.read(0..FRAME, 100), Err(CorruptFrame));
}

#[test]
fn golden_bytes_stay_readable() {
    let frames = GOLDEN.to_vec();
    let groups = vec![u32::try_from(frames.len()).expect("short")];
    let index = FrameIndex { frame_len: 512, group_frames: 2, groups };
    let plain = b"coffer ".repeat(75);
    // Only the headers: another version of zstd may compress differently.
    let written = compress(&plain).expect("it shrinks").frames;
    assert_eq!(written[..4], GOLDEN[..4]);
    assert_eq!(written[HEADER_LEN..][..4], GOLDEN[HEADER_LEN..][..4]);
    assert_eq!(Stored { index, size: 525, frames }.read(0..525, 7), Ok(plain));
}

const GOLDEN: &[u8] = b"\
    \x00\x00\x00\x00\x1c\x00\x00\x00\x28\xb5\x2f\xfd\x64\x00\x01\x75\x00\x00\x38\x63\x6f\x66\
    \x66\x65\x72\x20\x01\x00\xf6\x52\x8b\x11\x2d\x66\x6c\x99\x01\x00\x00\x00\x1a\x00\x00\x00\
    \x28\xb5\x2f\xfd\x24\x0d\x69\x00\x00\x6f\x66\x66\x65\x72\x20\x63\x6f\x66\x66\x65\x72\x20\
    \x29\x68\x6a\xb3";

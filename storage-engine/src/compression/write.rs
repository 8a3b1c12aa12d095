//! Decides from its first frame whether a body is compressed, and compresses it as it arrives.

use std::sync::Arc;

use bytes::Bytes;

use super::Codec;
use crate::extents::Pieces;
use crate::format::Crc64;
use crate::model::FrameIndex;

/// Shorter bodies would save little more than their header and their index cost.
const BODY_MIN: usize = 512;
/// The first frame must shrink by at least one part in this many.
const SAVING_MIN: usize = 8;
/// The sample of the first frame: this many evenly spaced windows of [`WINDOW_LEN`] bytes.
const WINDOWS: usize = 8;
const WINDOW_LEN: usize = BODY_MIN / WINDOWS;

/// Turns the plain bytes of one body into frames, in order.
pub(crate) struct BodyCompressor {
    codec: Arc<Codec>,
    index: FrameIndex,
    next_frame: u32,
    /// The first frame, which the trial has compressed already.
    trial: Option<Vec<u8>>,
    /// Of the plain bytes. Extents know only that of the stored ones.
    crc64: Crc64,
}

impl BodyCompressor {
    /// The plain length of frames, for a store whose fragments have at most this length.
    pub(crate) fn frame_len_for(fragment_max: usize) -> usize {
        fragment_max.clamp(BODY_MIN, FrameIndex::FRAME_MAX as usize)
    }

    /// A compressor for a body, unless its first frame does not shrink. `start` is at least that
    /// frame, or else the whole body.
    pub(crate) fn try_new(codec: &Arc<Codec>, frame_len: usize, start: &Pieces) -> Option<Self> {
        let len = start.len.min(frame_len);
        if len < BODY_MIN || looks_random(&start.list, len) {
            return None;
        }
        let first = Pieces { list: start.list.clone(), len: start.len }.take(len).join();
        let trial = codec.compress(0, &first);
        let frame_len = u32::try_from(frame_len).expect("a frame is short");
        (trial.len() <= len - len / SAVING_MIN).then(|| Self {
            codec: Arc::clone(codec),
            index: FrameIndex { frame_len, group_frames: 1, groups: Vec::new() },
            next_frame: 0,
            trial: Some(trial),
            crc64: Crc64::new(),
        })
    }

    /// Compresses the next bytes. Unless they end the body, they must be whole frames.
    pub(crate) fn compress(&mut self, plain: &Pieces, frames: &mut Pieces) {
        plain.list.iter().for_each(|piece| self.crc64.update(piece));
        let mut rest = Pieces { list: plain.list.clone(), len: plain.len };
        while rest.len > 0 {
            let next = rest.take(rest.len.min(self.index.frame_len as usize));
            let compress = || self.codec.compress(self.next_frame, &next.join());
            let frame = self.trial.take().unwrap_or_else(compress);
            self.record(u32::try_from(frame.len()).expect("a frame is short"));
            frames.push(frame.into());
        }
    }

    /// Adds a frame to the index. A full index is halved by merging neighbouring groups.
    fn record(&mut self, len: u32) {
        let FrameIndex { group_frames, groups, .. } = &mut self.index;
        if self.next_frame.is_multiple_of(*group_frames) {
            if groups.len() == FrameIndex::GROUPS_MAX {
                *groups = groups.chunks(2).map(|pair| pair.iter().sum()).collect();
                *group_frames *= 2;
            }
            groups.push(0);
        }
        *groups.last_mut().expect("the first frame begins a group") += len;
        self.next_frame += 1;
    }

    /// The CRC64 of the plain bytes so far.
    pub(crate) fn crc64(&self) -> u64 {
        self.crc64.finalize()
    }

    pub(crate) fn into_index(self) -> FrameIndex {
        self.index
    }
}

/// Whether all byte values are about equally frequent in a sample of the first `len` bytes, as in
/// compressed or encrypted data. This is far cheaper than a trial with zstd.
fn looks_random(pieces: &[Bytes], len: usize) -> bool {
    let (mut counts, mut equal_pairs) = ([0_u16; 256], 0);
    let mut piece_start = 0;
    for piece in pieces {
        for window in 0..WINDOWS {
            let start = window * (len / WINDOWS);
            let within = |at: usize| at.saturating_sub(piece_start).min(piece.len());
            for &byte in &piece[within(start)..within(start + WINDOW_LEN)] {
                equal_pairs += usize::from(counts[usize::from(byte)]);
                counts[usize::from(byte)] += 1;
            }
        }
        piece_start += piece.len();
    }
    // Of random bytes, one pair in 256 is equal: 511 here, with a standard deviation of 23.
    let expected = BODY_MIN * (BODY_MIN - 1) / 2 / 256;
    equal_pairs < expected + expected / 4
}

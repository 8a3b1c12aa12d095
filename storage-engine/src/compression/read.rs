//! Decompresses ranges of bodies as their frames are read.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, Stream, StreamExt};

use super::{Codec, HEADER_LEN};
use crate::model::FrameIndex;

/// A frame or its index is not what was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("compressed bytes are corrupt")]
pub(crate) struct CorruptFrame;

/// What is left to return of one body.
struct Body {
    wanted: Range<u64>,
    /// `None` if it is not compressed, as some parts of a version may be.
    frames: Option<Frames>,
}

struct Frames {
    frame_len: u64,
    body_size: u64,
    /// The number of the frame that is read next.
    next: u64,
}

/// Turns frames into plain bytes. Nothing of a frame is returned before it is verified, and at most
/// one frame is in memory, whatever the input claims.
pub(crate) struct BodyDecompressor {
    codec: Arc<Codec>,
    bodies: VecDeque<Body>,
    /// The length in the header that was read last, until its frame is complete.
    announced: Option<usize>,
    /// The beginning of a header or a frame whose rest has not been read yet.
    partial: Vec<u8>,
}

/// A length within one frame or one piece.
fn short(len: u64) -> usize {
    usize::try_from(len).expect("bounded by a frame or a piece")
}

impl BodyDecompressor {
    pub(crate) fn new(codec: Arc<Codec>) -> Self {
        Self { codec, bodies: VecDeque::new(), announced: None, partial: Vec::new() }
    }

    /// Appends a range of a body of `size` plain bytes, and returns the bytes to read for it. Every
    /// range but the last must reach the end of its body.
    pub(crate) fn push(
        &mut self,
        index: Option<&FrameIndex>,
        size: u64,
        wanted: Range<u64>,
    ) -> Result<Range<u64>, CorruptFrame> {
        if wanted.is_empty() {
            return Ok(0..0);
        }
        let Some(index) = index else {
            self.bodies.push_back(Body { wanted: wanted.clone(), frames: None });
            return Ok(wanted);
        };
        if !index.fits(size) || wanted.end > size {
            return Err(CorruptFrame);
        }
        let groups = wanted.start / index.group_len()..wanted.end.div_ceil(index.group_len());
        let next = groups.start * u64::from(index.group_frames);
        let frames = Frames { frame_len: index.frame_len.into(), body_size: size, next };
        self.bodies.push_back(Body { wanted, frames: Some(frames) });
        Ok(index.offset_of(groups.start)..index.offset_of(groups.end))
    }

    /// Whether all ranges were returned. The rest of the last group need not be read then.
    pub(crate) fn is_done(&self) -> bool {
        self.bodies.is_empty()
    }

    /// Consumes the beginning of `input` and returns the next plain bytes; `None` if that needs more
    /// input, or if all were returned.
    pub(crate) fn next(&mut self, input: &mut Bytes) -> Result<Option<Bytes>, CorruptFrame> {
        let Self { codec, bodies, announced, partial } = self;
        let Some(Body { wanted, frames }) = bodies.front_mut() else { return Ok(None) };
        let plain = loop {
            if input.is_empty() {
                return Ok(None);
            }
            let Some(frames) = frames else {
                break input.split_to(short((wanted.end - wanted.start).min(input.len() as u64)));
            };
            let Some(bytes) = collect(partial, input, announced.unwrap_or(HEADER_LEN)) else {
                return Ok(None);
            };
            if announced.take().is_none() {
                *announced = Some(frames.parse_header(&bytes)?);
                continue;
            }
            let start = frames.next * frames.frame_len;
            let end = start.saturating_add(frames.frame_len).min(frames.body_size);
            frames.next += 1;
            // Earlier frames of the range's first group are skipped without decompressing them.
            if end > wanted.start {
                let plain = Bytes::from(codec.decompress(&bytes, short(end - start))?);
                break plain.slice(short(wanted.start - start)..short(wanted.end.min(end) - start));
            }
        };
        wanted.start += plain.len() as u64;
        if wanted.is_empty() {
            bodies.pop_front();
        }
        Ok(Some(plain))
    }

    /// The plain bytes of a stream of frames. `corrupt` makes the error for one that is invalid or
    /// ends early.
    pub(crate) fn stream<E, S>(
        self,
        input: S,
        corrupt: impl Fn() -> E,
    ) -> impl Stream<Item = Result<Bytes, E>>
    where
        S: Stream<Item = Result<Bytes, E>> + Unpin,
    {
        let state = (self, input, Bytes::new(), corrupt);
        stream::try_unfold(state, |(mut this, mut input, mut piece, corrupt)| async {
            while !this.is_done() {
                if let Some(plain) = this.next(&mut piece).map_err(|CorruptFrame| corrupt())? {
                    return Ok(Some((plain, (this, input, piece, corrupt))));
                }
                piece = input.next().await.ok_or_else(&corrupt)??;
            }
            Ok(None)
        })
    }
}

impl Frames {
    /// The length that the header of the next frame announces.
    fn parse_header(&self, header: &[u8]) -> Result<usize, CorruptFrame> {
        let ([number, len], []) = header.as_chunks() else { return Err(CorruptFrame) };
        let (number, len) = (u32::from_le_bytes(*number), u32::from_le_bytes(*len) as usize);
        let longest = zstd::zstd_safe::compress_bound(short(self.frame_len));
        let is_valid = u64::from(number) == self.next && (1..=longest).contains(&len);
        if is_valid { Ok(len) } else { Err(CorruptFrame) }
    }
}

/// The next `len` bytes, once they have all arrived. They are copied only if they span pieces.
fn collect(partial: &mut Vec<u8>, input: &mut Bytes, len: usize) -> Option<Bytes> {
    if partial.is_empty() && input.len() >= len {
        return Some(input.split_to(len));
    }
    partial.extend_from_slice(&input.split_to(input.len().min(len - partial.len())));
    (partial.len() == len).then(|| std::mem::take(partial).into())
}

//! The stored form of a compressed body, and the code that writes and reads it.
//!
//! A body is cut into frames of equal plain length, the last one shorter. Each is stored as:
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 4 | the frame's number within its body, little-endian |
//! | 4 | 4 | n, little-endian |
//! | 8 | n | one zstd frame, with a checksum of its content |
//!
//! The body's row has a [`crate::model::FrameIndex`], which locates groups of frames; within a
//! group, a read follows the lengths. The number detects a read that starts at the wrong frame.
//! An encrypted body is compressed first, so the index refers to the bytes before encryption.

mod read;
#[cfg(test)]
mod tests;
mod write;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU8, Ordering};

use zstd::bulk::{Compressor, Decompressor};
use zstd::zstd_safe::CParameter;

use crate::model::Compression;
use crate::sync::lock;

pub(crate) use read::{BodyDecompressor, CorruptFrame};
pub(crate) use write::BodyCompressor;

const HEADER_LEN: usize = 8;
/// The fastest of the regular levels, because bodies are compressed on the threads of requests.
const LEVEL: i32 = 1;

/// What all requests share. A context is borrowed only for one frame, never across an `await`, so
/// there are at most as many as threads.
#[derive(Default)]
pub(crate) struct Codec {
    /// The setting of buckets that have none of their own.
    default: AtomicU8,
    compressors: Mutex<Vec<Compressor<'static>>>,
    decompressors: Mutex<Vec<Decompressor<'static>>>,
}

impl Codec {
    pub(crate) fn default_setting(&self) -> Compression {
        match self.default.load(Ordering::Relaxed) {
            0 => Compression::Off,
            1 => Compression::Unencrypted,
            _ => Compression::All,
        }
    }

    pub(crate) fn set_default(&self, setting: Compression) {
        self.default.store(setting as u8, Ordering::Relaxed);
    }

    /// The stored form of a frame.
    fn compress(&self, number: u32, plain: &[u8]) -> Vec<u8> {
        const VALID: &str = "the parameters are valid, and the buffer holds the worst case";
        let idle = lock(&self.compressors).pop();
        let mut context = idle.unwrap_or_else(|| {
            let mut context = Compressor::new(LEVEL).expect(VALID);
            context.set_parameter(CParameter::ChecksumFlag(true)).expect(VALID);
            context
        });
        let compressed = context.compress(plain).expect(VALID);
        lock(&self.compressors).push(context);
        let len = u32::try_from(compressed.len()).expect("a frame is short");
        // A copy, which also frees the worst-case capacity.
        [&number.to_le_bytes()[..], &len.to_le_bytes(), &compressed].concat()
    }

    /// Decompresses a frame, which must yield exactly `len` bytes. No more are ever allocated.
    fn decompress(&self, compressed: &[u8], len: usize) -> Result<Vec<u8>, CorruptFrame> {
        let idle = lock(&self.decompressors).pop();
        let mut context = idle.unwrap_or_default();
        let mut plain = Vec::with_capacity(len);
        let result = context.decompress_to_buffer(compressed, &mut plain);
        lock(&self.decompressors).push(context);
        if result.is_ok_and(|actual| actual == len) { Ok(plain) } else { Err(CorruptFrame) }
    }
}

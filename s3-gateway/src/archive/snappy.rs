//! Decodes Snappy's framing format and its extension S2, with which the MinIO SDKs for Java and Go
//! compress archives. `minlz` decodes the blocks. Its stream reader cannot resume after `WouldBlock`.
//!
//! A stream is a series of chunks: a type, a little-endian length of three bytes, and data. Data
//! chunks hold a masked CRC-32C and a block.

use std::io::{self, BufRead, ErrorKind, Read};

use bytes::{Buf, Bytes};
use crc_fast::CrcAlgorithm;

/// The most decoded bytes of a block.
const BLOCK_MAX: usize = 4 << 20;
/// The most bytes of a chunk: a block that has grown a little instead of shrinking.
const CHUNK_MAX: usize = BLOCK_MAX + (64 << 10);
const CHUNK_HEADER: usize = 4;

/// Continues where it was if its input fails with `WouldBlock`.
pub(super) struct SnappyDecoder<R> {
    input: R,
    /// As much of the next chunk as has arrived.
    chunk: Vec<u8>,
    decoded: Bytes,
}

impl<R: BufRead> SnappyDecoder<R> {
    pub(super) fn new(input: R) -> Self {
        Self { input, chunk: Vec::new(), decoded: Bytes::new() }
    }

    pub(super) fn get_mut(&mut self) -> &mut R {
        &mut self.input
    }

    /// Reads until `chunk` has at least `len` bytes.
    fn fill(&mut self, len: usize) -> io::Result<()> {
        while self.chunk.len() < len {
            let available = self.input.fill_buf()?;
            let taken = available.len().min(len - self.chunk.len());
            if taken == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            self.chunk.extend_from_slice(&available[..taken]);
            self.input.consume(taken);
        }
        Ok(())
    }
}

impl<R: BufRead> Read for SnappyDecoder<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.decoded.is_empty() {
            if self.chunk.is_empty() && self.input.fill_buf()?.is_empty() {
                return Ok(0);
            }
            self.fill(CHUNK_HEADER)?;
            let len = u32::from_le_bytes([self.chunk[1], self.chunk[2], self.chunk[3], 0]) as usize;
            if len > CHUNK_MAX {
                return Err(ErrorKind::InvalidData.into());
            }
            self.fill(CHUNK_HEADER + len)?;
            let decoded = decode_chunk(self.chunk[0], &self.chunk[CHUNK_HEADER..]);
            self.decoded = decoded.ok_or(ErrorKind::InvalidData)?.into();
            self.chunk.clear();
        }
        let len = out.len().min(self.decoded.len());
        self.decoded.copy_to_slice(&mut out[..len]);
        Ok(len)
    }
}

fn decode_chunk(kind: u8, data: &[u8]) -> Option<Vec<u8>> {
    // The stream's mark, padding and indexes.
    if kind >= 0x80 {
        return Some(Vec::new());
    }
    let (claimed, block) = data.split_first_chunk()?;
    let decoded = match kind {
        0 => decode_block(block)?,
        1 => block.to_vec(),
        _ => return None,
    };
    (masked_crc(&decoded) == u32::from_le_bytes(*claimed)).then_some(decoded)
}

fn masked_crc(bytes: &[u8]) -> u32 {
    let crc = crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, bytes);
    u32::try_from(crc).expect("a CRC-32 has 32 bits").rotate_right(15).wrapping_add(0xa282_ead8)
}

fn decode_block(block: &[u8]) -> Option<Vec<u8>> {
    // `minlz::decode` would allocate up to 256 MiB, and decode into uninitialized memory.
    let (len, _) = minlz::decode_len(block).ok().filter(|(len, _)| *len <= BLOCK_MAX)?;
    let mut decoded = vec![0; len];
    minlz::decode_into(&mut decoded, block).ok().map(|_| decoded)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::{any, proptest};

    use super::*;

    #[test]
    fn literals_copies_and_repeats_are_decoded() {
        let repeated = |len: usize| b"ab".iter().copied().cycle().take(len).collect::<Vec<_>>();
        let cases: [(&[u8], usize); 7] = [
            (b"\x02\xf0\x01ab", 2),
            (b"\x07\x04ab\x05\x02", 7),
            (b"\x05\x04ab\x0a\x02\x00", 5),
            (b"\x05\x04ab\x0b\x02\x00\x00\x00", 5),
            (b"\x0f\x04ab\x01\x02\x15\x00\x01", 15),
            (b"\x8b\x02\x04ab\x01\x02\x19\x00\x01\x00", 267),
            (b"\x8b\x80\x04\x04ab\x01\x02\x1d\x00\x01\x00\x00", 65_547),
        ];
        for (block, len) in cases {
            assert_eq!(decode_block(block), Some(repeated(len)), "{block:?}");
        }
        for block in [
            &b"\x06\x04ab\x01\x03"[..],
            b"\x06\x04ab\x01\x00",
            b"\x05\x04ab\x01\x02",
            b"\x03\x04ab",
            b"\x02\x04a",
            b"\x81\x80\x80\x02",
        ] {
            assert_eq!(decode_block(block), None, "{block:?}");
        }
    }

    #[test]
    fn chunks_are_verified() {
        let read = |stream: &[u8]| io::read_to_string(SnappyDecoder::new(stream)).ok();
        // The masked form of the check value of CRC-32C.
        let stream = b"\xff\x06\0\0S2sTwO\x01\x0d\0\0\xe5\xb0\x8a\xc7123456789";
        assert_eq!(read(stream).as_deref(), Some("123456789"));
        let truncated = &stream[..stream.len() - 1];
        assert_eq!(read(truncated), None);
        assert_eq!(read(&[truncated, b"0"].concat()), None);
    }

    proptest! {
        #[test]
        fn a_block_has_its_announced_size_or_is_rejected(
            size in 0..0x80_u8,
            tags in vec(any::<u8>(), 0..12),
        ) {
            let decoded = decode_block(&[&[size, 4, 1, 2], tags.as_slice()].concat());
            assert!(decoded.is_none_or(|out| out.len() == usize::from(size)));
        }
    }
}

//! Decompresses zchunk as createrepo_c writes it, one chunk at a time.
//!
//! ```text
//! lead    magic, type of checksum, size of the header, its checksum
//! header  checksum of the data, flags, compression, size of the index, index, signatures
//! index   type of checksum, number of chunks, and for each its checksum, size and unpacked size
//! data    the chunks in zstd, of which the first is the dictionary of the others
//! ```

use std::io::{self, Cursor, Read};

use sha2::{Digest, Sha256, Sha512};
use zstd::bulk::Decompressor;

pub(super) const MAGIC: &[u8] = b"\0ZCK1";
const ZSTD: usize = 2;
const CHUNK_MAX: usize = 32 << 20;
/// The sizes of the checksums by type: SHA-1, SHA-256, SHA-512, and the first quarter of SHA-512.
const CHECKSUM_SIZES: [usize; 4] = [20, 32, 64, 16];

struct Chunks<'a> {
    index: &'a [u8],
    data: &'a [u8],
    checksum_type: usize,
    left: usize,
    decompressor: Decompressor<'static>,
    current: Cursor<Vec<u8>>,
}

/// Seven bits in each byte, the lowest first. The last byte has its top bit set.
fn number(bytes: &mut &[u8]) -> Option<usize> {
    let last = bytes.iter().take(4).position(|it| it & 0x80 != 0)?;
    let digits = bytes.split_off(..=last)?;
    Some(digits.iter().rev().fold(0, |sum, it| (sum << 7) | usize::from(it & 0x7f)))
}

/// Takes what follows the magic.
pub(super) fn open(mut data: &[u8]) -> Option<impl Read> {
    let checksum_size = *CHECKSUM_SIZES.get(number(&mut data)?)?;
    let header_size = number(&mut data)?;
    let mut header = data.split_off(..checksum_size + header_size)?.get(2 * checksum_size..)?;
    if (number(&mut header)?, number(&mut header)?) != (0, ZSTD) {
        return None;
    }
    let index_size = number(&mut header)?;
    let mut index = header.get(..index_size)?;
    let (checksum_type, left) = (number(&mut index)?, number(&mut index)?);
    let (decompressor, current) = (Decompressor::new().ok()?, Cursor::default());
    let mut chunks = Chunks { index, data, checksum_type, left, decompressor, current };
    let dictionary = chunks.unpack_next()?;
    chunks.decompressor.set_dictionary(&dictionary).ok()?;
    Some(chunks)
}

impl Chunks<'_> {
    fn unpack_next(&mut self) -> Option<Vec<u8>> {
        self.left = self.left.checked_sub(1)?;
        let checksum = self.index.split_off(..*CHECKSUM_SIZES.get(self.checksum_type)?)?;
        let (size, unpacked_size) = (number(&mut self.index)?, number(&mut self.index)?);
        if size == 0 {
            return (unpacked_size == 0).then(Vec::new);
        }
        let packed = self.data.split_off(..size)?;
        // A client takes the chunk with this checksum from its older copy, if that has one.
        let is_intact = match self.checksum_type {
            1 => Sha256::digest(packed).starts_with(checksum),
            2 | 3 => Sha512::digest(packed).starts_with(checksum),
            _ => false,
        };
        let chunk = self.decompressor.decompress(packed, unpacked_size.min(CHUNK_MAX)).ok()?;
        (is_intact && chunk.len() == unpacked_size).then_some(chunk)
    }
}

impl Read for Chunks<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.current.read(buffer)?;
            if count > 0 || buffer.is_empty() || (self.left == 0 && self.index.is_empty()) {
                return Ok(count);
            }
            self.current = Cursor::new(self.unpack_next().ok_or(io::ErrorKind::InvalidData)?);
        }
    }
}

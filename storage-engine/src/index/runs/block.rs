//! A block: about one page of a run's rows, in key order. Each row is:
//!
//! | field | encoding |
//! |---|---|
//! | bytes that its key shares with the previous one | LEB128 |
//! | bytes of the rest of the key | LEB128 |
//! | 0 for a tombstone, otherwise the bytes of the value plus 1 | LEB128 |
//! | the rest of the key, and the value | as they are |
//!
//! It has no checksum, because redb's pages have one.

use std::ops::Range;

use super::{Counts, RowKind, filter, malformed};

/// What a leaf of redb with a single row needs besides that row's key and value.
const LEAF_OVERHEAD: usize = 12;
/// The three lengths of a row that fits into a page.
const ROW_HEAD_MAX: usize = 6;

/// A block that is being written.
#[derive(Default)]
pub(super) struct Block {
    pub(super) bytes: Vec<u8>,
    pub(super) first: Vec<u8>,
    pub(super) last: Vec<u8>,
    pub(super) hashes: Vec<u64>,
    tombstones: u64,
}

impl Block {
    /// Appends a row, unless the block would then outgrow a leaf of `leaf_len` bytes. The first row
    /// always fits.
    pub(super) fn try_push(&mut self, key: &[u8], value: Option<&[u8]>, leaf_len: usize) -> bool {
        let shared = key.iter().zip(&self.last).take_while(|(a, b)| a == b).count();
        let (rest, bytes) = (&key[shared..], value.unwrap_or_default());
        let leaf = LEAF_OVERHEAD + RowKind::KEY_LEN + key.len() + self.bytes.len();
        if self.is_empty() {
            self.bytes.reserve(leaf_len);
            self.first = key.to_vec();
        } else if leaf + ROW_HEAD_MAX + rest.len() + bytes.len() > leaf_len {
            return false;
        }
        for number in [shared, rest.len(), value.map_or(0, |it| it.len() + 1)] {
            let mut number = number as u64;
            while number >= 0x80 {
                self.bytes.push(number.to_le_bytes()[0] | 0x80);
                number >>= 7;
            }
            self.bytes.push(number.to_le_bytes()[0]);
        }
        self.bytes.extend_from_slice(rest);
        self.bytes.extend_from_slice(bytes);
        self.last.truncate(shared);
        self.last.extend_from_slice(rest);
        self.hashes.push(filter::hash(key));
        self.tombstones += u64::from(value.is_none());
        true
    }

    pub(super) fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    pub(super) fn counts(&self) -> Counts {
        let (rows, bytes) = (self.hashes.len() as u64, self.bytes.len() as u64);
        Counts { rows, tombstones: self.tombstones, bytes }
    }
}

/// Reads the rows of a block. It begins before the first one.
pub(super) struct BlockReader<B> {
    block: B,
    next: usize,
    key: Vec<u8>,
    value: Option<Range<usize>>,
}

impl<B: AsRef<[u8]>> BlockReader<B> {
    pub(super) fn new(block: B) -> Self {
        Self { block, next: 0, key: Vec::with_capacity(64), value: None }
    }

    pub(super) fn key(&self) -> &[u8] {
        &self.key
    }

    /// `None` for a tombstone.
    pub(super) fn value(&self) -> Option<&[u8]> {
        self.value.clone().map(|range| &self.block.as_ref()[range])
    }

    /// Moves to the next row, and returns whether there is one.
    pub(super) fn advance(&mut self) -> Result<bool, redb::Error> {
        self.advance_to(&[])
    }

    /// Moves to the next row whose key is not below `key`, and returns whether there is one.
    pub(super) fn advance_to(&mut self, key: &[u8]) -> Result<bool, redb::Error> {
        let block = self.block.as_ref();
        while self.next < block.len() {
            let row = parse_row(block, self.next).filter(|row| row.shared <= self.key.len());
            let row = row.ok_or_else(|| malformed("a block of a run"))?;
            self.key.truncate(row.shared);
            self.key.extend_from_slice(row.rest_of_key);
            (self.value, self.next) = (row.value, row.end);
            if self.key.as_slice() >= key {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

struct ParsedRow<'a> {
    shared: usize,
    rest_of_key: &'a [u8],
    value: Option<Range<usize>>,
    end: usize,
}

fn parse_row(block: &[u8], mut at: usize) -> Option<ParsedRow<'_>> {
    let mut number = || {
        let mut number = 0;
        for shift in [0, 7, 14, 21] {
            let byte = *block.get(at)?;
            at += 1;
            number |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(number);
            }
        }
        None
    };
    let (shared, key_len, value_len) = (number()?, number()?, number()?.checked_sub(1));
    let value_at = at + key_len;
    let end = value_at + value_len.unwrap_or(0);
    let rest_of_key = block.get(..end)?.get(at..value_at)?;
    Some(ParsedRow { shared, rest_of_key, value: value_len.map(|_| value_at..end), end })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_block_keeps_its_bytes() {
        let mut block = Block::default();
        assert!(block.try_push(b"ab", Some(b"1"), 4096));
        assert!(block.try_push(b"abc", None, 4096));
        assert!(block.try_push(b"b", Some(&[7; 200]), 4096));
        assert!(!block.try_push(b"c", Some(&[7; 3900]), 4096));
        let golden = [&b"\0\x02\x02ab1\x02\x01\0c\0\x01\xc9\x01b"[..], &[7; 200]].concat();
        assert_eq!(block.bytes, golden);
        let mut reader = BlockReader::new(golden);
        assert!(reader.advance_to(b"abb").expect("intact"));
        assert_eq!((reader.key(), reader.value()), (&b"abc"[..], None));
        assert!(reader.advance().expect("intact"));
        assert_eq!((reader.key(), reader.value()), (&b"b"[..], Some(&[7; 200][..])));
        assert!(!reader.advance().expect("intact"));
    }

    proptest! {
        #[test]
        fn rows_of_any_bytes_stay_within_them(bytes in proptest::collection::vec(0..140_u8, 0..64)) {
            let mut reader = BlockReader::new(&bytes);
            while reader.advance().unwrap_or(false) {
                prop_assert!(reader.key().len() + reader.value().map_or(0, <[u8]>::len) < bytes.len());
            }
        }
    }
}

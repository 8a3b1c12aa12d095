//! A row of a drive index: up to which WAL position all extents had their full redundancy.
//!
//! ```text
//!  0  version   u8   1
//!  1  parity    u8
//!  2  drives    u64  little-endian, like the rest
//! 10  term      u64
//! 18  sequence  u64
//! ```

const VERSION: u8 = 1;

/// The extents of all WAL batches before `sequence` had all their shards, and the drive index that holds
/// this mark listed those of its drive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RedundancyMark {
    pub(crate) parity: u8,
    /// How many drives the store had.
    pub(crate) drives: u64,
    /// The start that wrote it.
    pub(crate) term: u64,
    pub(crate) sequence: u64,
}

impl RedundancyMark {
    pub(crate) fn encode(self) -> Vec<u8> {
        let numbers = [self.drives, self.term, self.sequence].map(u64::to_le_bytes);
        [&[VERSION, self.parity], numbers.as_flattened()].concat()
    }

    /// `None` for another version, which then counts as no mark.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let [VERSION, parity, numbers @ ..] = bytes else { return None };
        let (&[drives, term, sequence], []) = numbers.as_chunks() else { return None };
        let [drives, term, sequence] = [drives, term, sequence].map(u64::from_le_bytes);
        Some(Self { parity: *parity, drives, term, sequence })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let mark = RedundancyMark { parity: 2, drives: 6, term: 3, sequence: 0x0504 };
        let bytes = b"\x01\x02\x06\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0\x04\x05\0\0\0\0\0\0";
        assert_eq!(mark.encode(), bytes);
        assert_eq!(RedundancyMark::parse(bytes), Some(mark));
        assert!((0..bytes.len()).all(|len| RedundancyMark::parse(&bytes[..len]).is_none()));
    }
}

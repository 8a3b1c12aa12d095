//! The rows of a consensus log file, version 1. Integers are little-endian.
//!
//! ```text
//! row 0        version u8 | start u64 | sequence u64 | first u64 | end u64 | state
//!              | generation u64 | checksum u64
//! row 1 and up entry | checksum u64
//! ```
//!
//! The file is a [journal](super::journal), followed by a redb database with one table, `log`. The
//! key of an entry is its index. A checksum is the XXH3 of the bytes before it, seeded with the key.
//! The state and the entries are opaque.

use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ConsensusLogError;

pub(super) const HEADER_KEY: u64 = 0;
const VERSION: u8 = 1;

/// Orders the copies of a log. Copies of the same revision have the same contents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Revision {
    /// The number of the store's start. It outranks the sequence, because an earlier start may have
    /// left an unacknowledged write on a drive that this one has not seen.
    pub(super) start: u64,
    pub(super) sequence: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) revision: Revision,
    pub(super) entries: Range<u64>,
    pub(super) state: Vec<u8>,
}

impl Header {
    pub(super) fn encode(&self) -> Vec<u8> {
        let Self { revision, entries, state } = self;
        let numbers = [revision.start, revision.sequence, entries.start, entries.end];
        [&[VERSION], numbers.map(u64::to_le_bytes).as_flattened(), state].concat()
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, ConsensusLogError> {
        let truncated = || ConsensusLogError::Damaged("its header is truncated".to_owned());
        let (&version, mut rest) = bytes.split_first().ok_or_else(truncated)?;
        if version != VERSION {
            return Err(ConsensusLogError::UnknownVersion(version));
        }
        let mut number = || {
            let (number, after) = rest.split_first_chunk().ok_or_else(truncated)?;
            rest = after;
            Ok::<_, ConsensusLogError>(u64::from_le_bytes(*number))
        };
        let revision = Revision { start: number()?, sequence: number()? };
        let entries = number()?..number()?;
        Ok(Self { revision, entries, state: rest.to_vec() })
    }
}

/// The row that stores a value under a key.
pub(super) fn with_checksum(key: u64, value: &[u8]) -> Vec<u8> {
    [value, &xxh3_64_with_seed(value, key).to_le_bytes()].concat()
}

/// The value in a row, if its checksum matches.
pub(super) fn verified(key: u64, row: &[u8]) -> Option<&[u8]> {
    let (value, checksum) = row.split_last_chunk()?;
    (xxh3_64_with_seed(value, key).to_le_bytes() == *checksum).then_some(value)
}

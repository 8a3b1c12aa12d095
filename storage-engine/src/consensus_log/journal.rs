//! The journal at the start of a consensus log file: the commits that its database lacks.
//!
//! ```text
//! record  generation u64 | length of the parts u32 | parts | checksum u64 | zeros to a whole page
//! part    length u32 | bytes
//! ```
//!
//! Integers are little-endian. The first part is a header, and the others are the last entries of
//! its range. The checksum is that of a row whose key is the record's offset.
//!
//! Records follow each other from offset 0, and count only in the database's generation, which each
//! checkpoint increments. The first generation is random, so neither the contents of an entry nor
//! blocks of an earlier file can pass for a record.

use std::collections::BTreeMap;

use super::format::{self, Header};
use crate::limits::PAGE_LEN;

/// The length of the journal. The database follows it.
pub(super) const LEN: usize = 64 * PAGE_LEN;
/// The bytes of a record before its parts.
const HEAD_LEN: usize = 12;
const CHECKSUM_LEN: usize = 8;

/// The contents of the journal.
#[derive(Debug, Default)]
pub(super) struct Journal {
    pub(super) generation: u64,
    /// As of the last commit.
    pub(super) header: Header,
    /// By index. They replace those of the database.
    pub(super) entries: BTreeMap<u64, Vec<u8>>,
    /// Where the next record goes; `None` if a checkpoint has to come first.
    next: Option<usize>,
}

/// A record that is to be written.
pub(super) struct NewRecord {
    pub(super) offset: u64,
    pub(super) bytes: Vec<u8>,
}

/// Why commits may be missing.
#[derive(Debug, thiserror::Error)]
pub(super) enum Damage {
    #[error("its last checkpoint is lost")]
    LostCheckpoint,
    #[error("a record of its journal is lost")]
    LostRecord,
    #[error("a record of its journal is malformed")]
    Malformed,
}

impl Journal {
    /// It takes records only after a checkpoint, so that none is written over a torn one.
    pub(super) fn new(generation: u64, header: Header) -> Self {
        Self { generation, header, ..Self::default() }
    }

    /// Applies the records of this generation. A record is written only after everything before it
    /// is durable, so one that follows a gap or a missing checkpoint proves damage.
    pub(super) fn replay(&mut self, bytes: &[u8]) -> Result<(), Damage> {
        let mut expected = 0;
        for offset in (0..bytes.len()).step_by(PAGE_LEN) {
            if parts_at(bytes, offset, self.generation.wrapping_add(1)).is_some() {
                return Err(Damage::LostCheckpoint);
            }
            let Some(parts) = parts_at(bytes, offset, self.generation) else { continue };
            if offset != expected {
                return Err(Damage::LostRecord);
            }
            expected += record_len(parts.len());
            self.apply_parts(parts).ok_or(Damage::Malformed)?;
        }
        Ok(())
    }

    fn apply_parts(&mut self, mut bytes: &[u8]) -> Option<()> {
        let mut parts = Vec::new();
        while !bytes.is_empty() {
            let (len, rest) = bytes.split_first_chunk()?;
            let (part, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize)?;
            parts.push(part.to_vec());
            bytes = rest;
        }
        let (header, entries) = parts.split_first()?;
        self.apply(&Header::decode(header).ok()?, entries);
        Some(())
    }

    /// Notes a commit in memory.
    pub(super) fn apply(&mut self, header: &Header, entries: &[Vec<u8>]) {
        self.entries.retain(|index, _| header.entries.contains(index));
        self.entries.extend(header.entries.clone().rev().zip(entries.iter().rev().cloned()));
        self.header.clone_from(header);
    }

    /// The next record, with the current header and its last entries; `None` if it does not fit.
    pub(super) fn next_record(&mut self, entries: &[Vec<u8>]) -> Option<NewRecord> {
        let header = self.header.encode();
        let parts = || std::iter::once(&header).chain(entries);
        let parts_len = parts().map(|part| size_of::<u32>() + part.len()).sum();
        let len = record_len(parts_len);
        let offset = self.next.filter(|offset| offset + len <= LEN)?;
        let mut record = Vec::with_capacity(HEAD_LEN + parts_len);
        record.extend(self.generation.to_le_bytes());
        record.extend(u32::try_from(parts_len).ok()?.to_le_bytes());
        for part in parts() {
            record.extend(u32::try_from(part.len()).ok()?.to_le_bytes());
            record.extend_from_slice(part);
        }
        let mut bytes = format::with_checksum(offset as u64, &record);
        bytes.resize(len, 0);
        self.next = Some(offset + len);
        Some(NewRecord { offset: offset as u64, bytes })
    }

    /// Starts over, once the database durably has all commits and this generation.
    pub(super) fn restart(&mut self, generation: u64) {
        self.generation = generation;
        self.entries.clear();
        self.next = Some(0);
    }
}

/// Whole pages, so that a torn write cannot damage an earlier record.
fn record_len(parts_len: usize) -> usize {
    (HEAD_LEN + parts_len + CHECKSUM_LEN).next_multiple_of(PAGE_LEN)
}

/// The parts of the record at an offset, if it is intact and of this generation.
fn parts_at(journal: &[u8], offset: usize, generation: u64) -> Option<&[u8]> {
    let bytes = &journal[offset..];
    let parts_len = bytes.strip_prefix(&generation.to_le_bytes())?.first_chunk()?;
    let len = (u32::from_le_bytes(*parts_len) as usize).checked_add(HEAD_LEN + CHECKSUM_LEN)?;
    format::verified(offset as u64, bytes.get(..len)?)?.get(HEAD_LEN..)
}

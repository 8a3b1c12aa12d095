//! `idx/clean.stop`: the state of one of several drives when a healthy store was stopped.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 4 | magic `CSTP` |
//! | 4 | 1 | version, 1 |
//! | 5 | 1 | parity |
//! | 6 | 1 | 1 if the rebalancer may have work left, else 0 |
//! | 7 | 1 | bit n: this drive has a current copy of the index of group n |
//! | 8 | 8 | random id of the stop |
//! | 16 | 8 | objects at the last count |
//! | 24 | 8 | their bytes |
//! | 32 | 8 | digest of `drive.id` and the index files |
//! | 40 | 8 | digest of the segments that hold shards |
//! | 48 | 4 | writer epoch up to which the drive has no orphaned shards |
//! | 52 | 8 | CRC-64/NVME of all before |
//!
//! The file only saves work. One that is missing, corrupt or of another version means a full start.

use coffer_types::{GroupId, WriterEpoch};

use super::{Fields, FormatError, seal, unseal};

const MAGIC: [u8; 4] = *b"CSTP";
const VERSION: u8 = 1;

/// The fields that are the same on all drives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StopSummary {
    pub(crate) id: u64,
    pub(crate) parity: u8,
    pub(crate) has_work: bool,
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
}

/// The contents of the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StopRecord {
    pub(crate) summary: StopSummary,
    pub(crate) groups: u8,
    pub(crate) files_digest: u64,
    pub(crate) segments_digest: u64,
    pub(crate) reconciled: WriterEpoch,
}

impl StopRecord {
    pub(crate) fn has_copy_of(&self, group: GroupId) -> bool {
        self.groups & (1 << group.0) != 0
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let StopSummary { id, parity, has_work, objects, bytes } = self.summary;
        let mut out = MAGIC.to_vec();
        out.extend_from_slice(&[VERSION, parity, has_work.into(), self.groups]);
        for number in [id, objects, bytes, self.files_digest, self.segments_digest] {
            out.extend_from_slice(&number.to_le_bytes());
        }
        out.extend_from_slice(&self.reconciled.0.to_le_bytes());
        seal(out)
    }

    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, FormatError> {
        let mut fields = Fields::new(unseal(bytes)?);
        if fields.array::<4>()? != MAGIC {
            return Err(FormatError::Magic);
        }
        let [version, parity, has_work, groups] = fields.array()?;
        if version != VERSION {
            return Err(FormatError::Version(version));
        }
        if has_work > 1 {
            return Err(FormatError::Field("has_work"));
        }
        let record = Self {
            summary: StopSummary {
                id: fields.u64()?,
                parity,
                has_work: has_work == 1,
                objects: fields.u64()?,
                bytes: fields.u64()?,
            },
            groups,
            files_digest: fields.u64()?,
            segments_digest: fields.u64()?,
            reconciled: WriterEpoch(fields.u32()?),
        };
        fields.end()?;
        Ok(record)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::testing::hex;

    const RECORD: StopRecord = StopRecord {
        summary: StopSummary { id: 3, parity: 2, has_work: true, objects: 4, bytes: 5 },
        groups: 0x1f,
        files_digest: 6,
        segments_digest: 7,
        reconciled: WriterEpoch(8),
    };

    #[test]
    fn golden_v1() {
        let bytes = RECORD.encode();
        let golden = "435354500102011f030000000000000004000000000000000500000000000000\
                      0600000000000000070000000000000008000000";
        assert_eq!(hex(&bytes[..52]), golden);
        assert_eq!(StopRecord::parse(&bytes), Ok(RECORD));
    }

    #[test]
    fn corrupt_truncated_and_newer_records_are_rejected() {
        let bytes = RECORD.encode();
        for at in 0..bytes.len() {
            let mut corrupt = bytes.clone();
            corrupt[at] ^= 1;
            assert!(StopRecord::parse(&corrupt).is_err(), "{at}");
            assert!(StopRecord::parse(&bytes[..at]).is_err(), "{at}");
        }
        let mut newer = bytes[..52].to_vec();
        newer[4] = 2;
        assert_eq!(StopRecord::parse(&seal(newer)), Err(FormatError::Version(2)));
    }
}

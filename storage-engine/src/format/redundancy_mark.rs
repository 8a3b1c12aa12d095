//! A row of a drive index: which extents had their full redundancy. Numbers are little-endian.
//!
//! ```text
//!     one node            cluster
//!  0  version   u8   1    version         u8   2
//!  1  parity    u8        tolerates       u8
//!  2  drives    u64       topology epoch  u64
//! 10  term      u64       floor           u64
//! 18  sequence  u64       commands        u64
//! ```

use coffer_types::WriterEpoch;
use serde::{Deserialize, Serialize};

const VERSION: u8 = 1;
const CLUSTER_VERSION: u8 = 2;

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
        encode([VERSION, self.parity], [self.drives, self.term, self.sequence])
    }

    /// `None` for another version, which then counts as no mark.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let (parity, [drives, term, sequence]) = parse(VERSION, bytes)?;
        Some(Self { parity, drives, term, sequence })
    }
}

/// While all drives of a cluster hold the same one, the extents of the writer epochs below `floor` have
/// their full redundancy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClusterMark {
    /// How many nodes these extents can lose.
    pub(crate) tolerates: u8,
    pub(crate) topology_epoch: u64,
    pub(crate) floor: WriterEpoch,
    /// How many commands the data groups had applied. So marks from before and after a move differ.
    pub(crate) commands: u64,
}

impl ClusterMark {
    pub(crate) fn covers_any(&self) -> bool {
        self.floor > WriterEpoch(0)
    }

    pub(crate) fn encode(self) -> Vec<u8> {
        encode(
            [CLUSTER_VERSION, self.tolerates],
            [self.topology_epoch, self.floor.0.into(), self.commands],
        )
    }

    /// `None` for another version, which then counts as no mark.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let (tolerates, [topology_epoch, floor, commands]) = parse(CLUSTER_VERSION, bytes)?;
        Some(Self {
            tolerates,
            topology_epoch,
            floor: WriterEpoch(floor.try_into().ok()?),
            commands,
        })
    }
}

fn encode(head: [u8; 2], numbers: [u64; 3]) -> Vec<u8> {
    [&head, numbers.map(u64::to_le_bytes).as_flattened()].concat()
}

fn parse(version: u8, bytes: &[u8]) -> Option<(u8, [u64; 3])> {
    let (byte, numbers) = bytes.strip_prefix(&[version])?.split_first()?;
    let (&[first, second, third], []) = numbers.as_chunks() else { return None };
    Some((*byte, [first, second, third].map(u64::from_le_bytes)))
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
        assert_eq!(ClusterMark::parse(bytes), None);

        let mark = ClusterMark {
            tolerates: 2,
            topology_epoch: 6,
            floor: WriterEpoch(3),
            commands: 0x0504,
        };
        let bytes = [&[2], &bytes[1..]].concat();
        assert_eq!(mark.encode(), bytes);
        assert_eq!(ClusterMark::parse(&bytes), Some(mark));
        assert_eq!(RedundancyMark::parse(&bytes), None);
    }
}

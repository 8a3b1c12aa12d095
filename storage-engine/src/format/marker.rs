//! Small files in which a cluster member records what its next start must do.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 4 | magic `CMRK` |
//! | 4 | 1 | version, 1 |
//! | 5 | 1 | kind: 1 snapshot, 2 lost log, 3 removed |
//! | 6 | .. | the fields of that kind of [`Marker`] in order; numbers are little-endian |
//! | .. | 8 | CRC-64/NVME of all before |

use coffer_types::ClusterId;

use super::{Fields, FormatError, seal, unseal};

const MAGIC: [u8; 4] = *b"CMRK";
const VERSION: u8 = 1;

/// The contents of a marker file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Marker {
    /// A complete snapshot is staged, and replaces the indexes.
    Snapshot {
        /// The local start number under which it was staged. Any later start makes it obsolete.
        term: u64,
        /// The WAL sequence at which its indexes continue.
        sequence: u64,
    },
    /// The node may have forgotten what it acknowledged, so it must not vote under this id again.
    LostLog {
        /// The cluster that it belonged to.
        cluster: ClusterId,
        /// Its raft id at the time.
        raft_id: u64,
    },
    /// The node was removed from its cluster.
    Removed,
}

impl Marker {
    /// Its bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        out.push(VERSION);
        match self {
            Self::Snapshot { term, sequence } => {
                out.push(1);
                out.extend_from_slice(&term.to_le_bytes());
                out.extend_from_slice(&sequence.to_le_bytes());
            }
            Self::LostLog { cluster, raft_id } => {
                out.push(2);
                out.extend_from_slice(cluster.as_bytes());
                out.extend_from_slice(&raft_id.to_le_bytes());
            }
            Self::Removed => out.push(3),
        }
        seal(out)
    }

    /// Reads the contents of a marker file.
    pub fn parse(bytes: &[u8]) -> Result<Self, FormatError> {
        let mut fields = Fields::new(unseal(bytes)?);
        if fields.array::<4>()? != MAGIC {
            return Err(FormatError::Magic);
        }
        let version = fields.u8()?;
        if version != VERSION {
            return Err(FormatError::Version(version));
        }
        let marker = match fields.u8()? {
            1 => Self::Snapshot { term: fields.u64()?, sequence: fields.u64()? },
            2 => Self::LostLog {
                cluster: ClusterId::from_bytes(fields.array()?),
                raft_id: fields.u64()?,
            },
            3 => Self::Removed,
            _ => return Err(FormatError::Field("kind")),
        };
        fields.end().map(|()| marker)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::testing::hex;

    #[test]
    fn golden_bytes_parse_and_any_damage_is_detected() {
        let cluster = ClusterId::from_bytes([7; 16]);
        for (marker, golden) in [
            (
                Marker::Snapshot { term: 2, sequence: 9 },
                "434d524b010102000000000000000900000000000000d7b3439515e24855",
            ),
            (
                Marker::LostLog { cluster, raft_id: 5 },
                "434d524b010207070707070707070707070707070707050000000000000082805c457c25232b",
            ),
            (Marker::Removed, "434d524b01036eafe9015b68c375"),
        ] {
            let bytes = marker.encode();
            assert_eq!(hex(&bytes), golden);
            assert_eq!(Marker::parse(&bytes), Ok(marker));
            for at in 0..bytes.len() {
                let mut damaged = bytes.clone();
                damaged[at] ^= 1;
                assert!(Marker::parse(&damaged).is_err());
                assert!(Marker::parse(&bytes[..at]).is_err());
            }
        }
    }
}

//! `drive.id`: the identity of a drive, and the drives that belong to the same node.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 4 | magic `CDRV` |
//! | 4 | 1 | version: 1 for an only drive; 2 to 4 for several, by the fields that the roster needs |
//! | 5 | 1 | state: 1 forming, 2 formed |
//! | 6 | 1 | mount point: 1 if the folder was the root of a mounted file system |
//! | 7 | 1 | parity of the roster |
//! | 8 | 8 | compatible feature bits: unknown ones are ignored |
//! | 16 | 8 | marks (incompatible feature bits): a drive with an unknown one is rejected |
//! | 24 | 16 | drive id |
//! | 40 | 16 | store id |
//! | 56 | 16 | node id |
//! | 72 | 8 | id of the store key |
//! | 80 | 8 | length of a segment |
//! | 88 | 8 | roster epoch: term |
//! | 96 | 8 | roster epoch: counter |
//! | 104 | 2 | number of drives in the roster, d |
//! | 106 | 2 | number of removed drives, r |
//! | 108 | 16 d | drive ids |
//! | .. | 16 r | removed drive ids |
//! | .. | .. | versions 2 to 4: see [`super::roster`] |
//! | .. | 8 | CRC-64/NVME of all before |
//!
//! Every version ends with that checksum, so a reader checks it first and can tell a newer version
//! from rot. The file is always replaced as a whole: temporary name, sync, rename, sync of the
//! folder. A drive with a newer file is refused. A damaged file is replaced from its copy.

use coffer_types::{DriveId, NodeId, StoreId};

use super::roster::{Roster, RosterEpoch};
use super::store_key::StoreKeyId;
use super::{Fields, FormatError, seal, unseal};
use crate::limits::{PAGE_LEN, SEGMENT_LENS};

const MAGIC: [u8; 4] = *b"CDRV";
const VERSION: u8 = 1;
const VERSION_MANY: u8 = 2;
const VERSION_STARTS: u8 = 3;
const VERSION_FLAGS: u8 = 4;
/// The most drives of a roster: a bound for parsers, far above what one node has.
const ROSTER_MAX: usize = 4096;

/// The number of the format that this version writes.
pub const FORMAT: u32 = 6;

/// The store is a member of a cluster.
pub const CLUSTER: u64 = 1 << 7;
/// The store key may have been rotated. Without this mark, a start rejects any key but the first.
pub const ROTATED_KEY: u64 = 1 << 9;
/// The drive may hold anything that format 5 has. Formats 2 to 5 set these bits one feature at a
/// time, so only a version that writes format 5 or later accepts all of them.
pub const FORMAT_5: u64 = ((1 << 22) - 1) & !(CLUSTER | ROTATED_KEY);
/// The same for format 6. A member of a cluster gets these marks once all nodes are upgraded.
pub const FORMAT_6: u64 = FORMAT_5 | (1 << 22);
/// The marks that this version accepts, apart from [`CLUSTER`].
pub const KNOWN_INCOMPATIBLE: u64 = FORMAT_6 | ROTATED_KEY;

/// Whether the first start of a drive is complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormState {
    /// The drive has its files; other drives of the node may lack theirs.
    Forming,
    /// All drives of the node have theirs.
    Formed,
}

/// The contents of `drive.id`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The drive.
    pub drive: DriveId,
    /// The store it belongs to.
    pub store: StoreId,
    /// The node it belongs to.
    pub node: NodeId,
    /// The key that this node first sealed secrets with. A rotation does not change it.
    pub store_key: StoreKeyId,
    /// Whether the first start is complete.
    pub state: FormState,
    /// Whether the folder was a mount point when the drive was formatted.
    pub mount_point: bool,
    /// Length of a segment, fixed at format; a segment's own header states its real length.
    pub segment_len: u64,
    /// Feature bits that a program may ignore.
    pub compatible: u64,
    /// Marks that a program must know.
    pub incompatible: u64,
    /// The drives of the node.
    pub roster: Roster,
}

impl Identity {
    /// Whether the drive has all of these marks.
    pub fn has_marks(&self, marks: u64) -> bool {
        self.incompatible & marks == marks
    }

    /// Whether the current store key may differ from [`Self::store_key`].
    pub(crate) fn may_have_rotated_key(&self) -> bool {
        self.incompatible & (ROTATED_KEY | CLUSTER) != 0
    }

    /// Its bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(256);
        out.extend_from_slice(&MAGIC);
        out.push(match self.roster.is_many() {
            false => VERSION,
            true if self.roster.starts.is_empty() => VERSION_MANY,
            true if self.roster.is_parity_held => VERSION_FLAGS,
            true => VERSION_STARTS,
        });
        out.push(match self.state {
            FormState::Forming => 1,
            FormState::Formed => 2,
        });
        out.push(u8::from(self.mount_point));
        out.push(self.roster.parity);
        out.extend_from_slice(&self.compatible.to_le_bytes());
        out.extend_from_slice(&self.incompatible.to_le_bytes());
        out.extend_from_slice(self.drive.as_bytes());
        out.extend_from_slice(self.store.as_bytes());
        out.extend_from_slice(self.node.as_bytes());
        out.extend_from_slice(&self.store_key.0);
        out.extend_from_slice(&self.segment_len.to_le_bytes());
        out.extend_from_slice(&self.roster.epoch.term.to_le_bytes());
        out.extend_from_slice(&self.roster.epoch.counter.to_le_bytes());
        for list in [&self.roster.drives, &self.roster.removed] {
            assert!(list.len() <= ROSTER_MAX, "a roster stays below its bound");
            let len = u16::try_from(list.len()).expect("below the bound");
            out.extend_from_slice(&len.to_le_bytes());
        }
        for drive in self.roster.drives.iter().chain(&self.roster.removed) {
            out.extend_from_slice(drive.as_bytes());
        }
        if self.roster.is_many() {
            self.roster.encode_seats(&mut out);
        }
        seal(out)
    }

    /// Reads the contents of `drive.id`.
    pub fn parse(bytes: &[u8]) -> Result<Self, FormatError> {
        let mut fields = Fields::new(bytes);
        if fields.array::<4>()? != MAGIC {
            return Err(FormatError::Magic);
        }
        let mut fields = Fields::new(unseal(bytes)?);
        fields.take(4)?;
        let version = fields.u8()?;
        if !(VERSION..=VERSION_FLAGS).contains(&version) {
            return Err(FormatError::Version(version));
        }
        let state = match fields.u8()? {
            1 => FormState::Forming,
            2 => FormState::Formed,
            _ => return Err(FormatError::Field("state")),
        };
        let mount_point = match fields.u8()? {
            0 => false,
            1 => true,
            _ => return Err(FormatError::Field("mount point")),
        };
        let parity = fields.u8()?;
        let (compatible, incompatible) = (fields.u64()?, fields.u64()?);
        let drive = DriveId::from_bytes(fields.array()?);
        let store = StoreId::from_bytes(fields.array()?);
        let node = NodeId::from_bytes(fields.array()?);
        let store_key = StoreKeyId(fields.array()?);
        let segment_len = fields.u64()?;
        if !SEGMENT_LENS.contains(&segment_len) || !segment_len.is_multiple_of(PAGE_LEN as u64) {
            return Err(FormatError::Field("segment length"));
        }
        let epoch = RosterEpoch { term: fields.u64()?, counter: fields.u64()? };
        let (drives, removed) = (usize::from(fields.u16()?), usize::from(fields.u16()?));
        if drives > ROSTER_MAX || removed > ROSTER_MAX {
            return Err(FormatError::Field("roster"));
        }
        let mut list = |len: usize| -> Result<Vec<DriveId>, FormatError> {
            (0..len).map(|_| Ok(DriveId::from_bytes(fields.array()?))).collect()
        };
        let (drives, removed) = (list(drives)?, list(removed)?);
        let mut roster = Roster { parity, epoch, drives, removed, ..Roster::default() };
        if version >= VERSION_MANY {
            roster.parse_seats(&mut fields)?;
        }
        if version >= VERSION_STARTS {
            roster.parse_starts(&mut fields)?;
        }
        if version >= VERSION_FLAGS {
            roster.parse_flags(&mut fields)?;
        }
        fields.end()?;
        Ok(Self {
            drive,
            store,
            node,
            store_key,
            state,
            mount_point,
            segment_len,
            compatible,
            incompatible,
            roster,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::format::roster::{Seat, StartNumber};
    use crate::format::starts::Start;
    use crate::format::testing::{hex, mutations};

    pub(super) fn sample() -> Identity {
        Identity {
            drive: DriveId::from_bytes([1; 16]),
            store: StoreId::from_bytes([2; 16]),
            node: NodeId::from_bytes([3; 16]),
            store_key: StoreKeyId([4; 8]),
            state: FormState::Formed,
            mount_point: true,
            segment_len: 64 << 20,
            compatible: 5,
            incompatible: 6,
            roster: Roster {
                parity: 0,
                epoch: RosterEpoch { term: 7, counter: 8 },
                drives: vec![DriveId::from_bytes([1; 16])],
                removed: vec![DriveId::from_bytes([9; 16])],
                ..Roster::default()
            },
        }
    }

    #[test]
    fn the_marks_of_each_format_keep_their_bits() {
        assert_eq!([FORMAT_5, FORMAT_6], [0x3f_fd7f, 0x7f_fd7f]);
    }

    #[test]
    fn golden_v1() {
        let golden = "434452560102010005000000000000000600000000000000\
            01010101010101010101010101010101\
            02020202020202020202020202020202\
            03030303030303030303030303030303\
            040404040404040400000004000000000700000000000000080000000000000001000100\
            01010101010101010101010101010101\
            09090909090909090909090909090909";
        let bytes = sample().encode();
        assert_eq!(hex(&bytes[..bytes.len() - 8]), golden);
        assert_eq!(hex(&bytes[bytes.len() - 8..]), "d3b44b200c81b5b0");
        assert_eq!(Identity::parse(&bytes), Ok(sample()));
    }

    #[test]
    fn golden_v2_to_v4() {
        let mut identity = sample();
        let seat = Seat {
            path: "/a".into(),
            is_mount: true,
            is_behind: true,
            left_at: Some(4),
            ..Seat::default()
        };
        identity.roster.seats.push(seat);
        identity.roster.start = StartNumber { term: 1, generation: 2 };
        identity.roster.log_floor = 3;
        let bytes = identity.encode();
        let golden = "01000000000000000200000000000000030000000000000005040000000000000002002f61";
        assert_eq!((bytes[4], hex(&bytes[140..bytes.len() - 8]).as_str()), (2, golden));
        assert_eq!(Identity::parse(&bytes), Ok(identity.clone()));
        identity.roster.pace = Some(50);
        identity.roster.starts.add(Start { term: 5, mark: 6, sequence: 7 });
        let bytes = identity.encode();
        let golden = format!("{golden}3201050000000000000006000000000000000700000000000000");
        assert_eq!((bytes[4], hex(&bytes[140..bytes.len() - 8])), (3, golden.clone()));
        assert_eq!(Identity::parse(&bytes), Ok(identity.clone()));
        identity.roster.is_parity_held = true;
        let bytes = identity.encode();
        assert_eq!((bytes[4], hex(&bytes[140..bytes.len() - 8])), (4, format!("{golden}01")));
        assert_eq!(Identity::parse(&bytes), Ok(identity));
    }

    #[test]
    fn an_earlier_version_has_not_served_a_store_after_this_one() {
        let roster = |term, is_noted: bool| {
            let (epoch, seats) = (RosterEpoch { term, counter: 1 }, vec![Seat::default()]);
            let mut roster = Roster { epoch, seats, ..Roster::default() };
            is_noted.then(|| roster.starts.add(Start { term, mark: 7, sequence: 0 }));
            roster
        };
        assert!(!roster(5, true).is_foreign(&roster(4, false)));
        assert!(!roster(5, false).is_foreign(&roster(4, false)));
        assert!(roster(5, true).is_foreign(&roster(5, false)));
        assert!(roster(5, false).is_foreign(&roster(5, true)));
    }

    #[test]
    fn a_newer_version_is_told_from_rot() {
        let bytes = sample().encode();
        let mut newer = bytes[..bytes.len() - 8].to_vec();
        newer[4] = 9;
        newer.extend_from_slice(b"fields of the future");
        assert_eq!(Identity::parse(&seal(newer)), Err(FormatError::Version(9)));
    }

    #[test]
    fn every_changed_byte_is_detected() {
        let bytes = sample().encode();
        for (at, mutated) in mutations(&bytes) {
            assert!(Identity::parse(&mutated).is_err(), "byte {at}");
        }
        for len in 0..bytes.len() {
            assert!(Identity::parse(&bytes[..len]).is_err(), "length {len}");
        }
    }

    proptest! {
        #[test]
        fn no_input_panics(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
            let _ = Identity::parse(&bytes);
            let mut sealed = MAGIC.to_vec();
            sealed.push(VERSION);
            sealed.extend_from_slice(&bytes);
            let _ = Identity::parse(&seal(sealed));
        }
    }
}

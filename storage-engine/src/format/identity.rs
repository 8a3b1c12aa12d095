//! `drive.id`: the identity of a drive, and the drives that belong to the same node.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 4 | magic `CDRV` |
//! | 4 | 1 | version: 1; in a store of several drives 3 or 4, and formerly 2 |
//! | 5 | 1 | state: 1 forming, 2 formed |
//! | 6 | 1 | mount point: 1 if the folder was the root of a mounted file system |
//! | 7 | 1 | parity of the roster |
//! | 8 | 8 | compatible feature bits: unknown ones are ignored |
//! | 16 | 8 | incompatible feature bits: a drive with an unknown one is refused |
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

/// The log may hold commands with entries of the audit.
const AUDIT: u64 = 1 << 0;
/// The log may hold versions that were restored from a backup.
const RESTORE: u64 = 1 << 1;
/// The log may hold commands that change several objects, and their placeholders.
const CHANGES: u64 = 1 << 2;
/// The log may hold drops that leave a receipt.
const RECEIPTS: u64 = 1 << 3;
/// The log and the indexes may hold attributes, locks, lifecycle rules and encrypted objects.
const SETTINGS: u64 = 1 << 4;
/// Documents may describe declarative repositories.
const DECLARATIVE: u64 = 1 << 5;
/// Documents may hold repository settings and self-registered users.
const REPOSITORY_SETTINGS: u64 = 1 << 6;
/// The store is a member of a cluster.
pub const CLUSTER: u64 = 1 << 7;
/// The log may hold quotas, and documents may hold roles, inline policies and rate limits.
pub const TENANCY: u64 = 1 << 8;
/// The store key or the root key may have been rotated.
pub const ROTATED_KEY: u64 = 1 << 9;
/// Documents may describe identity providers, second factors, certificates and the audit file.
pub const SIGN_ON: u64 = 1 << 10;
/// Lifecycle rules may have transitions.
pub const TRANSITIONS: u64 = 1 << 11;
/// Versions may have the ids of another store, and documents may describe targets and imports.
pub const IMPORTS: u64 = 1 << 12;
/// Buckets may have subscriptions, access logs and inventories, and targets may receive events.
pub const DELIVERIES: u64 = 1 << 13;
/// Feature bit: version 3 of the document `repository`, which has caches, groups and more formats.
pub const SOURCES: u64 = 1 << 14;
/// The store may have a standby, paused deliveries or rejected events, and targets may have limits.
pub const SITES: u64 = 1 << 15;
/// Index files may keep their large tables as sorted runs.
pub const RUNS: u64 = 1 << 16;
/// Small extents may lie inside erasure-coded packs.
pub const PACKS: u64 = 1 << 17;
/// Objects may be compressed, and buckets may have a setting for that.
pub const COMPRESSION: u64 = 1 << 18;
/// Targets may be registries, jobs may import packages, and repositories may have old paths, advisory
/// rules, or one of the formats from `nuget` on.
pub const PACKAGE_IMPORTS: u64 = 1 << 19;
/// Encryption keys may depend on a key service.
pub const KEY_SERVICE: u64 = 1 << 20;
/// The bytes of versions may be in tiers.
pub const TIERS: u64 = 1 << 21;

/// The bits of the features that a cluster uses only from level 2 on.
pub const LEVEL_2: u64 = TRANSITIONS;
/// The same for level 4.
pub const LEVEL_4: u64 = IMPORTS;
/// The same for level 5.
pub const LEVEL_5: u64 = DELIVERIES;
/// The same for level 6.
pub const LEVEL_6: u64 = SOURCES;
/// The same for level 7.
pub const LEVEL_7: u64 = SITES;
/// The same for level 8.
pub const LEVEL_8: u64 = RUNS | PACKS | COMPRESSION;
/// The same for level 9.
pub const LEVEL_9: u64 = PACKAGE_IMPORTS | KEY_SERVICE;
/// The same for level 10.
pub const LEVEL_10: u64 = TIERS;
/// The bits of all levels.
pub const LEVELS: u64 =
    LEVEL_2 | LEVEL_4 | LEVEL_5 | LEVEL_6 | LEVEL_7 | LEVEL_8 | LEVEL_9 | LEVEL_10;

/// The incompatible feature bits that a start sets before it writes to the log.
pub const SET_AT_START: u64 =
    AUDIT | RESTORE | CHANGES | RECEIPTS | SETTINGS | DECLARATIVE | REPOSITORY_SETTINGS;

/// Incompatible feature bits that this program knows. Whatever an older program could not read
/// needs a bit here. Those beyond [`SET_AT_START`] are set before their feature is first used.
pub const KNOWN_INCOMPATIBLE: u64 = SET_AT_START | TENANCY | ROTATED_KEY | SIGN_ON | LEVELS;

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
    /// Feature bits that a program must know.
    pub incompatible: u64,
    /// The drives of the node.
    pub roster: Roster,
}

impl Identity {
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

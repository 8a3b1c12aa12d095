//! The roster: the drives of a store, as each of them has it in its `drive.id`.
//!
//! Version 1 of that file has parity, epoch and the two lists of ids. Version 2 is written once a
//! store has had a second drive, and appends:
//!
//! | bytes | field |
//! |---|---|
//! | 8 | term of the newest start |
//! | 8 | generation that the newest start has reached |
//! | 8 | floor of the log |
//! | .. | for each drive: flags (1 byte: 1 behind, 2 draining, 4 mount point, 8 unsought), where it was left (8 bytes; all bits set if it was not), length of its path (2 bytes), the path as UTF-8 |
//!
//! Version 3 appends the pace of the mover (1 byte; all bits set if none was chosen), and the
//! [last starts](super::starts).
//!
//! Version 4 appends flags (1 byte: 1 the parity is held). It is written only while one is set.

use coffer_types::DriveId;

use super::starts::{Start, Starts};
use super::{Fields, FormatError};

const PARITY_HELD: u8 = 1;

/// The place of a drive in the roster. Rows name drives by it, so the list only grows.
pub type Slot = u16;

/// Orders rosters: a later term wins, then a later counter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RosterEpoch {
    /// The term of the writable start that made the roster.
    pub term: u64,
    /// Counts within the term.
    pub counter: u64,
}

/// The numbers that a start has taken. The next start takes higher ones, even if all that this one
/// has written is on drives that are missing then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StartNumber {
    /// Its term.
    pub term: u64,
    /// It uses fewer than 2³² generations after this one.
    pub generation: u64,
}

/// What the roster says about one drive.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools)] // independent flags
pub struct Seat {
    /// Where it was last seen.
    pub path: String,
    /// Whether its folder was the root of a mounted file system.
    pub is_mount: bool,
    /// The others have moved without it, so what is at its path may belong to another copy of the
    /// store. It has to be named.
    pub is_unsought: bool,
    /// It is new, or the store went on without it: it counts for no quorum until it has caught up.
    pub is_behind: bool,
    /// Its data moves to other drives, and then it leaves.
    pub is_draining: bool,
    /// The sequence of the log at which the store went on without it. If it knows a later one, it
    /// has changes that the store lacks, and is not taken back. With 0 it never is.
    pub left_at: Option<u64>,
}

/// The drives of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roster {
    /// How many of the drives that count may be missing: log and dumps are on one more.
    pub parity: u8,
    /// Tells which of two rosters is newer.
    pub epoch: RosterEpoch,
    /// All drives that ever were members, by slot.
    pub drives: Vec<DriveId>,
    /// Drives that were members once and must not come back.
    pub removed: Vec<DriveId>,
    /// By slot; empty as long as the store has had only one drive.
    pub seats: Vec<Seat>,
    /// The numbers of the newest start.
    pub start: StartNumber,
    /// Log segments before this generation are retired, whatever a drive that was away says.
    pub log_floor: u64,
    /// The share of its time that the mover works while clients are served, in percent.
    pub pace: Option<u8>,
    /// Tells the drives of this store from those of a copy that was served.
    pub starts: Starts,
    /// The store was too full for a second parity shard when it grew to four drives, and keeps one.
    pub is_parity_held: bool,
}

impl Roster {
    /// Whether the store has, or has had, several drives.
    pub fn is_many(&self) -> bool {
        !self.seats.is_empty()
    }

    /// The slot of a drive that is or was a member.
    pub fn slot(&self, drive: DriveId) -> Option<Slot> {
        (0..).zip(&self.drives).find(|(_, id)| **id == drive).map(|(slot, _)| slot)
    }

    /// The slots of the members.
    pub fn slots(&self) -> impl Iterator<Item = Slot> + Clone {
        (0..).zip(&self.drives).filter(|(_, id)| !self.removed.contains(id)).map(|(slot, _)| slot)
    }

    /// Whether a member has this slot.
    pub fn has(&self, slot: Slot) -> bool {
        self.drives.get(usize::from(slot)).is_some_and(|id| !self.removed.contains(id))
    }

    /// Whether the drive counts for quorums.
    pub fn counts(&self, slot: Slot) -> bool {
        self.has(slot) && self.seat(slot).is_none_or(|seat| !seat.is_behind)
    }

    /// The drives that do.
    pub fn counted(&self) -> impl Iterator<Item = Slot> + Clone {
        self.slots().filter(|slot| self.counts(*slot))
    }

    /// Whether the drive is to leave.
    pub fn is_draining(&self, slot: Slot) -> bool {
        self.seat(slot).is_some_and(|seat| seat.is_draining)
    }

    /// Whether two drives mirror each other, so that either may go on alone.
    pub fn is_pair(&self) -> bool {
        self.parity == 1 && self.counted().count() == 2
    }

    /// What is said about a drive.
    pub fn seat(&self, slot: Slot) -> Option<&Seat> {
        self.seats.get(usize::from(slot))
    }

    /// The paths of some drives, for a message.
    pub fn names(&self, slots: impl IntoIterator<Item = Slot>) -> String {
        let seats = slots.into_iter().filter_map(|slot| self.seat(slot));
        seats.map(|seat| seat.path.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// From this sequence of the log on, only the drives that are there count.
    pub fn go_on_with(&mut self, sequence: u64, is_there: impl Fn(Slot) -> bool) {
        let is_any_left = self.counted().any(&is_there);
        for (slot, seat) in (0..).zip(&mut self.seats) {
            seat.is_behind = !is_there(slot) || (seat.is_behind && is_any_left);
            seat.left_at =
                (!is_there(slot)).then(|| seat.left_at.unwrap_or(sequence).min(sequence));
        }
        let others = self.counted().count().saturating_sub(1);
        self.parity = self.parity.min(u8::try_from(others).unwrap_or(u8::MAX));
    }

    /// Whether no drive counts in both: then each of the two went on without the other.
    pub fn has_parted_from(&self, other: &Self) -> bool {
        let counts_there = |id| other.slot(id).is_some_and(|slot| other.counts(slot));
        !self.counted().any(|slot| counts_there(self.drives[usize::from(slot)]))
    }

    /// Whether it went on without a drive that counts in the other.
    pub fn has_left_one_of(&self, other: &Self) -> bool {
        other.counted().any(|slot| self.seat(slot).is_some_and(|seat| seat.left_at.is_some()))
    }

    /// Whether the other one was made by a start that the store of this newer one has not had.
    pub fn is_foreign(&self, other: &Self) -> bool {
        match [self, other].map(|it| it.starts.of(it.epoch.term)) {
            [Some(_), Some(theirs)] => self.starts.lack(theirs),
            // An earlier version has noted no starts, and cannot have followed one that has.
            [None, theirs] => theirs.is_some() && self.is_many() && !self.starts.is_full(),
            [Some(_), None] => {
                let unnoted = Start { term: other.epoch.term, ..Start::default() };
                other.is_many() && other.starts.is_empty() && self.starts.lack(unnoted)
            }
        }
    }

    pub(super) fn encode_seats(&self, out: &mut Vec<u8>) {
        for number in [self.start.term, self.start.generation, self.log_floor] {
            out.extend_from_slice(&number.to_le_bytes());
        }
        for Seat { path, is_mount, is_unsought, is_behind, is_draining, left_at } in &self.seats {
            let flags = [is_unsought, is_mount, is_draining, is_behind];
            out.push(flags.into_iter().fold(0, |all, flag| all << 1 | u8::from(*flag)));
            out.extend_from_slice(&left_at.unwrap_or(u64::MAX).to_le_bytes());
            let len = u16::try_from(path.len()).expect("a path that could be opened is short");
            out.extend_from_slice(&len.to_le_bytes());
            out.extend_from_slice(path.as_bytes());
        }
        if !self.starts.is_empty() {
            out.push(self.pace.unwrap_or(u8::MAX));
            self.starts.encode(out);
            if self.is_parity_held {
                out.push(PARITY_HELD);
            }
        }
    }

    pub(super) fn parse_flags(&mut self, fields: &mut Fields<'_>) -> Result<(), FormatError> {
        self.is_parity_held = fields.u8()? == PARITY_HELD;
        if self.is_parity_held { Ok(()) } else { Err(FormatError::Field("roster flags")) }
    }

    pub(super) fn parse_starts(&mut self, fields: &mut Fields<'_>) -> Result<(), FormatError> {
        self.pace = Some(fields.u8()?).filter(|percent| *percent < u8::MAX);
        self.starts = Starts::parse(fields)?;
        Ok(())
    }

    pub(super) fn parse_seats(&mut self, fields: &mut Fields<'_>) -> Result<(), FormatError> {
        self.start = StartNumber { term: fields.u64()?, generation: fields.u64()? };
        self.log_floor = fields.u64()?;
        for _ in &self.drives {
            let (flags, left_at, len) = (fields.u8()?, fields.u64()?, fields.u16()?);
            let left_at = Some(left_at).filter(|sequence| *sequence < u64::MAX);
            let path = str::from_utf8(fields.take(len.into())?).ok().filter(|_| flags < 16);
            let path = path.ok_or(FormatError::Field("seat"))?.to_owned();
            let [is_behind, is_draining, is_mount, is_unsought] =
                [1, 2, 4, 8].map(|bit| flags & bit != 0);
            self.seats.push(Seat { path, is_mount, is_unsought, is_behind, is_draining, left_at });
        }
        if self.is_many() { Ok(()) } else { Err(FormatError::Field("roster")) }
    }
}

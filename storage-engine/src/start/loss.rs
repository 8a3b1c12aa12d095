//! Proof that the log has lost changes that were acknowledged.
//!
//! A command is applied, dumped and entered into the drive index only once it is flushed. So if an
//! index, a dump or the drive index is ahead of the log, the log has lost something. This happens
//! when a drive acknowledges flushes that it never made, when a file is restored from an older
//! copy, or when a file system returns zeros after a crash. Without the comparison it would look
//! like a log that ended earlier:
//!
//! ```text
//! log     ─── 97 ─── 98 ─── 0000000000        ends with command 98
//! index   ─── 97 ─── 98 ─── … ─── 200         knows 200: 102 commands are missing in the log
//! ```
//!
//! A start refuses to continue from there until the loss is accepted, and changes nothing before.
//! Then metadata is taken from the index, dump or log that is furthest ahead.

use std::collections::BTreeMap;
use std::fmt;

use coffer_types::GroupId;

use crate::drive::log::LogEnd;
use crate::drive::log::recovery::{Damage, Damaged};
use crate::drive::pool::{SegmentInfo, SegmentPool};
use crate::drive::shards::{SegmentRow, ShardIndex};
use crate::format::segment::{SegmentState, Stream};
use crate::index::Position;
use crate::metadata::state_machine::StateMachines;

/// A place in a segment.
pub(super) type SegmentPlace = (u32, u64);

/// One proof of a loss.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    /// More drives are missing than the log has copies to spare; these are their paths.
    Drives(String),
    /// Rot in the log, before the point up to which it is known to have been durable.
    Rot(Damage),
    /// An index knows later commands than the log.
    Tail {
        /// The group.
        group: GroupId,
        /// The last command that the log has.
        logged: u64,
        /// The last one that the index has.
        known: u64,
        /// Where the log ends.
        end: SegmentPlace,
    },
    /// The drive index knows small objects after the end of the log.
    Shards {
        /// Where the log ends.
        end: SegmentPlace,
        /// Up to where the drive index knows that segment.
        known: u64,
    },
    /// A dump knows later commands than index and log.
    Dump {
        /// The group.
        group: GroupId,
        /// The last command that index and log have.
        applied: u64,
        /// The last one that the dump has.
        known: u64,
    },
    /// The drive index knows a later generation of a segment than its file has or, if that is
    /// missing, than any file has.
    Life {
        /// The segment.
        segment: u32,
    },
    /// The log was longer when the store was last closed.
    End {
        /// Where it ends.
        end: SegmentPlace,
        /// Records that are missing after that.
        missing: u64,
    },
    /// The file of a log segment is shorter than it was.
    Cut {
        /// Where it ends.
        end: SegmentPlace,
        /// How much of it is missing.
        missing: u64,
    },
    /// Commands between an index and the log are missing.
    Gap {
        /// The group.
        group: GroupId,
        /// How many.
        commands: u64,
    },
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Drives(paths) => write!(f, "the newest changes may be only on {paths}"),
            Self::Rot(damage) => f.write_str(&describe(damage)),
            Self::Tail { group, logged, known, end: (segment, offset) } => write!(
                f,
                "segment {segment:08x} at {offset}: the log ends here after command {logged} of \
                 group {}, but the index of that group already has command {known}",
                group.0
            ),
            Self::Shards { end: (segment, offset), known } => write!(
                f,
                "segment {segment:08x} at {offset}: the log ends here, but the drive index has \
                 read it up to {known}"
            ),
            Self::Dump { group, applied, known } => write!(
                f,
                "an index snapshot of group {} has command {known}, but its index and the log end with \
                 {applied}: the files in dump/ are newer than the rest of the drive",
                group.0
            ),
            Self::Life { segment } => write!(
                f,
                "segment {segment:08x}: idx/shards.redb is newer than the file of this segment in \
                 seg/, so files from different points in time were mixed. If those in seg/ are the \
                 right ones, run `coffer store rebuild-index`"
            ),
            Self::End { end: (segment, offset), missing } => write!(
                f,
                "segment {segment:08x} at {offset}: the log ends here, but it had {missing} more \
                 records when the store was last closed"
            ),
            Self::Cut { end: (segment, offset), missing } => write!(
                f,
                "segment {segment:08x} at {offset}: the file ends here, {missing} bytes are missing"
            ),
            Self::Gap { group, commands } => write!(
                f,
                "{commands} commands of group {} are neither in the log nor in an index snapshot",
                group.0
            ),
        }
    }
}

/// A piece of damage in words.
pub(crate) fn describe(damage: &Damage) -> String {
    let what = match &damage.what {
        Damaged::Records { first, last } => format!("records {first} to {last} are lost"),
        Damaged::Record { sequence } => format!("record {sequence} is damaged"),
        Damaged::Command { group, index } => {
            format!("command {index} of group {} is damaged", group.0)
        }
        Damaged::Shard { .. } => "the bytes of an object are damaged".to_owned(),
        Damaged::Segment => "its header is damaged".to_owned(),
    };
    format!("segment {:08x} at {}: {what}", damage.segment, damage.offset)
}

/// What the indexes held before the log was replayed into them: damage to that part of the log
/// loses nothing.
pub(super) struct Applied {
    groups: BTreeMap<GroupId, u64>,
    /// The first file sequence that some group has not applied.
    sequence: u64,
}

impl Applied {
    pub(super) fn of(states: &StateMachines) -> Self {
        let groups = states.positions().map(|(group, position)| (group, position.index));
        let sequence = states.positions().map(|(_, position)| position.sequence).min();
        Self { groups: groups.collect(), sequence: sequence.unwrap_or(0) }
    }

    /// Whether every index had everything up to this file sequence.
    pub(super) fn reaches(&self, sequence: u64) -> bool {
        self.sequence > sequence
    }

    /// The damage that may have destroyed a command which the index of its group lacks.
    pub(super) fn lacks(&self, damage: &[Damage]) -> Vec<Loss> {
        let lost = damage.iter().filter(|damage| self.may_lack(&damage.what));
        lost.cloned().map(Loss::Rot).collect()
    }

    fn may_lack(&self, what: &Damaged) -> bool {
        match what {
            Damaged::Records { last: sequence, .. } | Damaged::Record { sequence } => {
                *sequence >= self.sequence
            }
            Damaged::Command { group, index } => {
                self.groups.get(group).is_none_or(|applied| index > applied)
            }
            Damaged::Shard { .. } => false,
            Damaged::Segment => true,
        }
    }
}

/// Groups whose indexes know more than the log.
pub(super) fn tails(states: &StateMachines, end: &LogEnd, place: SegmentPlace) -> Vec<Loss> {
    let ahead = |(group, position): (GroupId, Position)| {
        let logged = end.tails.get(&group).map_or(0, |tail| tail.1);
        let is_ahead = position.index > logged && position.sequence > end.sequence + 1;
        is_ahead.then_some(Loss::Tail { group, logged, known: position.index, end: place })
    };
    states.positions().filter_map(ahead).collect()
}

/// A segment of which the drive index knows a later generation than its file has. A header is
/// durable before anything is written after it, so no crash leaves this: the index and the file are
/// from different points in time. The locations in that index are wrong, and new segments could get
/// generations that it already knows.
pub(super) fn later_life(pool: &SegmentPool, shards: &ShardIndex) -> Option<Loss> {
    let counter = |info: &SegmentInfo| info.header.ok().map(|header| header.generation.counter);
    let lives: BTreeMap<_, _> =
        pool.segments().iter().filter_map(|info| Some((info.id, counter(info)?))).collect();
    let newest = lives.values().max().copied().unwrap_or(0);
    let is_later = |(segment, row): &(u32, SegmentRow)| {
        row.generation > lives.get(segment).copied().unwrap_or(newest)
    };
    let (segment, _) = shards.segments().into_iter().find(is_later)?;
    Some(Loss::Life { segment })
}

/// For each log segment that was still being written at the last checkpoint of the drive index: up
/// to where that index has read it. Segments of earlier processes are left out, because they are
/// marked as read to their ends, whatever they hold.
pub(super) fn known_of_log(pool: &SegmentPool, shards: &ShardIndex) -> BTreeMap<u32, u64> {
    let open = pool.segments().into_iter().filter_map(|info| {
        let header = info.header.ok().filter(|_| !info.free)?;
        let scanned = shards.scanned(info.id, header.generation.counter);
        let is_open = header.stream == Some(Stream::Log)
            && header.state != SegmentState::Retired
            && scanned < header.len;
        is_open.then_some((info.id, scanned))
    });
    open.collect()
}

/// Files of segments in use that were truncated, and for each whether commands may be lost.
pub(super) fn cut(pool: &SegmentPool) -> Vec<(Loss, bool)> {
    let cut = pool.segments().into_iter().filter_map(|info| {
        let header = info.header.ok().filter(|_| !info.free && info.missing > 0)?;
        let is_log = header.stream == Some(Stream::Log) && header.state != SegmentState::Retired;
        Some((Loss::Cut { end: (info.id, header.len), missing: info.missing }, is_log))
    });
    cut.collect()
}

/// Segments of which the drive index had read more than the log has now.
pub(super) fn shards(known: &BTreeMap<u32, u64>, read: &BTreeMap<u32, u64>) -> Vec<Loss> {
    let ahead = |(segment, known): (&u32, &u64)| {
        let end = read.get(segment).copied().unwrap_or(0);
        (*known > end).then_some(Loss::Shards { end: (*segment, end), known: *known })
    };
    known.iter().filter_map(ahead).collect()
}

#[cfg(test)]
mod tests;

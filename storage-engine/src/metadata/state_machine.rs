//! Applies flushed commands to the indexes of all groups, in log order, and returns their outcomes.
//!
//! One instance per drive, driven by the log writer: right after a flush, on the writer's own
//! thread. By then the drive index has the shards that the new rows refer to. A batch is one
//! transaction per group it touches, so a view never shows half a command.

use std::collections::BTreeMap;

use coffer_types::GroupId;
use tokio::sync::oneshot;

use super::MetadataError;
use super::apply::{LogPoint, apply, open_lost_bucket};
use super::command::{Command, Outcome};
use super::log::Applied;
use crate::drive::log::{GroupTails, LogPlace};
use crate::index::{Index, IndexView, IndexWriter, Position};
use crate::planted::Planted;

/// The answer to a proposal.
pub(crate) type Reply = Result<Applied, MetadataError>;

/// A proposed command before it is encoded, and the channel for its answer.
#[derive(Debug)]
pub(crate) struct Ticket {
    pub(crate) command: Command,
    pub(crate) reply: oneshot::Sender<Reply>,
}

/// One group's index and its one writer.
#[derive(Debug)]
pub(crate) struct Group {
    pub(crate) id: GroupId,
    pub(crate) index: Index,
    pub(crate) writer: IndexWriter,
}

/// A command with its place in the log.
#[derive(Debug)]
pub(crate) struct Placed<'c> {
    pub(crate) point: LogPoint,
    pub(crate) term: u64,
    pub(crate) command: &'c Command,
}

/// A command as it is read back from the log.
#[derive(Debug)]
pub(crate) struct Logged<'b> {
    pub(crate) point: LogPoint,
    pub(crate) term: u64,
    /// `None` for an entry that the log made for itself, which only takes an index.
    pub(crate) body: Option<&'b [u8]>,
}

/// Where the log continues after a batch: the hints of a [`Position`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BatchEnd {
    /// Counter of the segment's generation, which identifies one use of one segment.
    pub(crate) generation: u64,
    pub(crate) offset: u64,
    pub(crate) sequence: u64,
}

impl From<LogPlace> for BatchEnd {
    fn from(place: LogPlace) -> Self {
        Self { generation: place.generation, offset: place.offset, sequence: place.sequence }
    }
}

/// Why replaying a log stopped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReplayError {
    /// Commands between the index and the log are missing.
    #[error("group {group} has applied {applied}, but the log goes on with {next}")]
    Gap { group: u16, applied: u64, next: u64 },
    /// A command does not decode.
    #[error("command {index} of group {group} cannot be read")]
    Command {
        group: u16,
        index: u64,
        #[source]
        source: super::command::CommandError,
    },
    /// The log names a group that this store does not have.
    #[error("the log has a command of group {group}, which this store does not have")]
    NoGroup { group: u16 },
    /// The tables could not be read.
    #[error("the commands of the log cannot be applied")]
    Apply(#[source] MetadataError),
}

/// What a replay does where commands are missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Gaps {
    /// It stops.
    #[default]
    Refused,
    /// Replay continues after them, and counts what is missing.
    SteppedOver,
}

/// The state machines of all groups on a drive.
#[derive(Debug)]
pub(crate) struct StateMachines {
    groups: BTreeMap<GroupId, Group>,
    /// Set when a command could not be applied: nothing after it is applied.
    stopped: Option<MetadataError>,
    applied: u64,
    /// Commands that a replay stepped over, by group.
    stepped_over: BTreeMap<GroupId, u64>,
    planted: Planted,
}

impl StateMachines {
    pub(crate) fn new(groups: Vec<Group>, planted: Planted) -> Self {
        let groups = groups.into_iter().map(|group| (group.id, group)).collect();
        Self { groups, stopped: None, applied: 0, stepped_over: BTreeMap::new(), planted }
    }

    /// Fails with the reason if the machines have stopped.
    pub(crate) fn proceed(&self) -> Result<(), MetadataError> {
        match &self.stopped {
            Some(stopped) => Err(stopped.clone()),
            None => Ok(()),
        }
    }

    /// Stops the machines: later commands must not be applied while an earlier one is missing.
    /// Returns the error that stopped them first.
    pub(crate) fn stop(&mut self, error: MetadataError) -> MetadataError {
        self.stopped.get_or_insert(error).clone()
    }

    /// Commands applied since the start.
    pub(crate) fn applied(&self) -> u64 {
        self.applied
    }

    /// Commands that a replay stepped over, by group.
    pub(crate) fn stepped_over(&self) -> &BTreeMap<GroupId, u64> {
        &self.stepped_over
    }

    /// Records that no group needs anything from the log before a file sequence. Also clears the
    /// segment and the offset at which each index would continue: that segment may be lost, and a
    /// new one may get the same generation.
    pub(crate) fn await_from(&mut self, sequence: u64) {
        for group in self.groups.values_mut() {
            let position = group.writer.position();
            let sequence = position.sequence.max(sequence);
            let place = Position { segment: 0, offset: 0, sequence, ..position };
            group.writer.begin().commit(place);
        }
    }

    /// The groups, to checkpoint them.
    pub(crate) fn groups_mut(&mut self) -> impl Iterator<Item = &mut Group> {
        self.groups.values_mut()
    }

    /// The position up to which each group has applied the log.
    pub(crate) fn positions(&self) -> impl Iterator<Item = (GroupId, Position)> + '_ {
        self.groups.iter().map(|(id, group)| (*id, group.writer.position()))
    }

    /// Applies the commands of one flushed batch; returns an outcome for each, in the same order.
    /// Any error, including a command for an unknown group, stops the machines: none of that
    /// group's commands in the batch take effect, and nothing more is applied.
    pub(crate) fn apply(
        &mut self,
        commands: &[Placed<'_>],
        end: BatchEnd,
    ) -> Result<Vec<Outcome>, MetadataError> {
        self.proceed()?;
        let unknown = |placed: &&Placed<'_>| !self.groups.contains_key(&placed.point.group);
        if let Some(placed) = commands.iter().find(unknown) {
            let group = placed.point.group.0;
            return Err(self.stop(MetadataError::NoGroup { group }));
        }
        let mut outcomes = vec![Outcome::Done; commands.len()];
        for (id, group) in &mut self.groups {
            let mine = |placed: &&Placed<'_>| placed.point.group == *id;
            if !commands.iter().any(|placed| mine(&placed)) {
                continue;
            }
            if let Err(error) = apply_to(group, commands, end, self.planted, &mut outcomes) {
                return Err(self.stop(error));
            }
        }
        self.applied += commands.len() as u64;
        Ok(outcomes)
    }

    /// Applies a batch that a start reads back from the log, and skips what is applied already.
    /// Returns the number of commands that were new.
    pub(crate) fn replay(
        &mut self,
        batch: &[Logged<'_>],
        end: BatchEnd,
        gaps: Gaps,
    ) -> Result<usize, ReplayError> {
        let mut next: BTreeMap<GroupId, u64> =
            self.positions().map(|(id, position)| (id, position.index + 1)).collect();
        let mut commands = Vec::with_capacity(batch.len());
        for logged in batch {
            let LogPoint { group: GroupId(group), index, .. } = logged.point;
            let expected = next.get_mut(&logged.point.group);
            let expected = expected.ok_or(ReplayError::NoGroup { group })?;
            if index < *expected {
                continue;
            }
            if index > *expected {
                if gaps == Gaps::Refused {
                    return Err(ReplayError::Gap { group, applied: *expected - 1, next: index });
                }
                *self.stepped_over.entry(logged.point.group).or_default() += index - *expected;
            }
            *expected = index + 1;
            let command = match logged.body {
                Some(body) => {
                    Some(Command::decode(body).map_err(|source| ReplayError::Command {
                        group,
                        index,
                        source,
                    })?)
                }
                None => None,
            };
            commands.push((logged, command));
        }
        let placed: Vec<_> = commands
            .iter()
            .filter_map(|(logged, command)| {
                let command = command.as_ref()?;
                Some(Placed { point: logged.point, term: logged.term, command })
            })
            .collect();
        self.open_lost_buckets(&placed).map_err(ReplayError::Apply)?;
        self.apply(&placed, end).map_err(ReplayError::Apply)?;
        for (logged, _) in commands.iter().filter(|(_, command)| command.is_none()) {
            self.skip_to(logged.point.group, logged.term, logged.point.index, end);
        }
        Ok(placed.len())
    }

    /// After a gap a command may name a bucket whose creation is lost. The bucket is opened, so
    /// that what the command adds is kept.
    fn open_lost_buckets(&mut self, commands: &[Placed<'_>]) -> Result<(), MetadataError> {
        for (id, group) in &mut self.groups {
            if !self.stepped_over.contains_key(id) {
                continue;
            }
            let mine: Vec<_> = commands.iter().filter(|placed| placed.point.group == *id).collect();
            let mut transaction = group.writer.begin();
            let position = transaction.position();
            for (at, placed) in mine.iter().enumerate() {
                let Some(bucket) = placed.command.writes_to() else { continue };
                let opens = Command::OpenBucket { bucket };
                if mine[..at].iter().all(|earlier| *earlier.command != opens) {
                    let has_lock = placed.command.implies_lock();
                    open_lost_bucket(&mut transaction, placed.point, bucket, has_lock)?;
                }
            }
            transaction.commit(position);
        }
        Ok(())
    }

    /// Records that an entry which the log made for itself took this index in a group. It changes
    /// nothing else.
    fn skip_to(&mut self, id: GroupId, term: u64, index: u64, end: BatchEnd) {
        if let Some(group) = self.groups.get_mut(&id) {
            let mut position = behind(group.writer.position(), end);
            if index > position.index {
                (position.term, position.index) = (term, index);
            }
            group.writer.begin().commit(position);
        }
    }

    /// Records that the start of the log took an index in every group.
    pub(crate) fn begin_term(&mut self, tails: &GroupTails, end: BatchEnd) {
        for (group, (term, index)) in tails {
            self.skip_to(*group, *term, *index, end);
        }
    }

    /// A view of each group's index, by group number.
    pub(crate) fn views(&self) -> impl Iterator<Item = (GroupId, IndexView)> + '_ {
        self.groups.iter().map(|(id, group)| (*id, group.index.view()))
    }

    /// The indexes, by group number.
    pub(crate) fn indexes(&self) -> Vec<Index> {
        self.groups.values().map(|group| group.index.clone()).collect()
    }

    /// Notes that a group has applied everything up to a place in the log, even if it had no
    /// command there, so that a start need not read that part again.
    pub(crate) fn reached(&mut self, id: GroupId, end: BatchEnd) {
        if let Some(group) = self.groups.get_mut(&id) {
            let position = behind(group.writer.position(), end);
            group.writer.begin().commit(position);
        }
    }
}

/// Applies a batch's commands of one group as one transaction.
fn apply_to(
    group: &mut Group,
    commands: &[Placed<'_>],
    end: BatchEnd,
    planted: Planted,
    outcomes: &mut [Outcome],
) -> Result<(), MetadataError> {
    let id = group.id;
    let mut transaction = group.writer.begin();
    let mut position = transaction.position();
    let mine = commands.iter().zip(outcomes).filter(|(placed, _)| placed.point.group == id);
    for (placed, outcome) in mine {
        *outcome = apply(&mut transaction, placed.point, placed.command, planted)?;
        position.term = placed.term;
        position.index = placed.point.index;
    }
    transaction.commit(behind(position, end));
    Ok(())
}

fn behind(position: Position, end: BatchEnd) -> Position {
    let BatchEnd { generation, offset, sequence } = end;
    Position { segment: generation, offset, sequence, ..position }
}

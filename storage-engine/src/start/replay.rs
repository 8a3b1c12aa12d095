//! Bringing the indexes up to the end of the log.
//!
//! If a group's index ends before the log begins, it is rebuilt from its newest dump, if that is
//! further ahead, and the log is read again. Commands that are missing even then are a loss
//! ([`super::loss`]): the start is refused. Once the loss is accepted, the start continues with the
//! index or dump that is furthest ahead, and steps over the gaps. Nothing is deleted before the
//! loss is accepted.

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::{GroupId, WriterEpoch};

use super::indexes::{Indexes, rank};
use super::lineage::Lineage;
use super::loss::{self, Applied, Loss, SegmentPlace};
use super::only::OnlyDrive;
use super::unmarked::Unmarked;
use super::{Member, StartPhase, StartProgress, StartReport, refused};
use crate::commit;
use crate::drive::layout;
use crate::drive::log::recovery::{Damage, Entry, From, ReadBatch, Recovered, RecoveryError, read};
use crate::drive::log::{LogEnd, LogPlace, LogSegments};
use crate::drive::shards::{Scanned, ShardIndexError};
use crate::error::OpenError;
use crate::format::identity::CLUSTER;
use crate::format::segment::Stream;
use crate::index::{CheckpointError, Position};
use crate::limits::Limits;
use crate::metadata::apply::LogPoint;
use crate::metadata::state_machine::{BatchEnd, Gaps, Logged, ReplayError, StateMachines};
use crate::model::all_groups;
use crate::planted::PlantedBug;

pub(super) struct Replay<'a> {
    pub(super) limits: &'a Limits,
    pub(super) members: &'a [Member],
    pub(super) indexes: Indexes<'a>,
    pub(super) segments: &'a LogSegments,
    pub(super) only: Option<OnlyDrive<'a>>,
    pub(super) after_clean_stop: bool,
    pub(super) accept_loss: bool,
    pub(super) only_checks: bool,
    pub(super) progress: &'a StartProgress,
}

pub(super) struct Replayed {
    pub(super) states: StateMachines,
    pub(super) end: LogEnd,
    /// What was lost, and accepted.
    pub(super) losses: Vec<Loss>,
    pub(super) unmarked: Option<Unmarked>,
}

/// The result of reading the log once.
struct ReadLog {
    end: LogEnd,
    /// Where the log ends.
    place: SegmentPlace,
    damage: Vec<Damage>,
    /// The end of the last batch of each segment that was read.
    segments: BTreeMap<u32, u64>,
    /// Segments that were activated and never written.
    unused: Vec<u32>,
    unmarked: Option<Unmarked>,
}

/// Which indexes the next attempt begins with, and what was tried before.
#[derive(Default)]
struct Attempt {
    /// Groups to build from their dumps, and why.
    anew: BTreeMap<GroupId, String>,
    /// Groups that were built from their dumps, with the position of the index that was there
    /// before.
    built: BTreeMap<GroupId, Option<Position>>,
    gaps: Gaps,
}

/// Why a batch was refused while the log was read.
#[derive(Debug, thiserror::Error)]
enum BatchRefused {
    #[error("the commands of the log cannot be applied to the indexes")]
    Commands(#[source] ReplayError),
    #[error("the drive index could not store the contents of the log")]
    Shards(#[source] ShardIndexError),
    #[error("an index could not store the contents of the log")]
    Checkpoint(#[source] CheckpointError),
    #[error("the index of group {} has applied another log than this one", .0.0)]
    OtherLife(GroupId),
}

impl Replay<'_> {
    /// Opens the indexes and replays the log into them. Each turn of the loop is one attempt: what
    /// it finds missing decides with which indexes the next one begins.
    ///
    /// Example: the log still has the commands 20 to 60 of a group, and the newest dump of the
    /// group has everything up to command 30.
    ///
    /// - Usually the index was checkpointed later, say at 40. Reading begins after the oldest
    ///   checkpoint of all groups, so it may meet 35 to 40 again: they are skipped, 41 to 60 are
    ///   applied.
    /// - If the index file is damaged, it is built from the dump, and 31 to 60 are applied.
    /// - If somebody restored an old index file that ends at 10, the first attempt meets 20 where
    ///   11 is expected. The dump knows more, so the second attempt builds the index from it.
    /// - If there is no dump either, 11 to 19 are lost. The start is refused and changes nothing.
    ///   With `accept_loss` a further attempt reads the retired segments too, which may still have
    ///   some of these commands, and steps over those that are missing.
    pub(super) fn run(
        &self,
        asked: BTreeSet<GroupId>,
        report: &mut StartReport,
    ) -> Result<Replayed, OpenError> {
        let why = |group| (group, "a rebuild was requested".to_owned());
        let anew = asked.into_iter().map(why).collect();
        let mut attempt = Attempt { anew, ..Attempt::default() };
        loop {
            self.progress.enter(StartPhase::OpeningIndexes);
            let mut states = self.open_groups(&mut attempt, report)?;
            self.progress.enter(StartPhase::Replaying { commands: 0 });
            let applied = Applied::of(&states);
            let read = match self.replay(&mut states, attempt.gaps, &applied, report) {
                Ok(read) => read,
                Err(RecoveryError::Refused(BatchRefused::Commands(error), damage)) => {
                    let mut losses = applied.lacks(&damage);
                    let ReplayError::Gap { group, applied, next } = error else {
                        self.accept(&losses, &mut attempt)?;
                        return Err(refused(&error));
                    };
                    let group = GroupId(group);
                    losses.push(Loss::Gap { group, commands: next - applied - 1 });
                    if !self.begin_further_on(&states, group, &mut attempt)? {
                        self.accept(&losses, &mut attempt)?;
                        attempt.gaps = Gaps::SteppedOver;
                    }
                    continue;
                }
                Err(error) => {
                    self.put_back(&mut attempt)?;
                    return Err(explain(&error));
                }
            };
            let stale = self.stale(&states, &read.end).into_keys();
            let mut is_further = false;
            for group in stale.chain(behind_what_was_there(&states, &attempt)) {
                is_further |= self.begin_further_on(&states, group, &mut attempt)?;
            }
            if !is_further {
                let losses = self.judge(&states, &read, &applied, report)?;
                self.accept(&losses, &mut attempt)?;
                let mut replayed =
                    Replayed { unmarked: read.unmarked, ..Self::finish(states, read.end, losses) };
                self.segments.reach(&replayed.end.tails);
                match &self.only {
                    Some(only) => only.finish(&read.unused, self.only_checks, report)?,
                    None => self.members.iter().for_each(|it| self.segments.adopt(&it.pool)),
                }
                self.pass_epochs(&mut replayed.end)?;
                return Ok(replayed);
            }
        }
    }

    /// Everything that is missing in the log. It is reported as damage, too.
    fn judge(
        &self,
        states: &StateMachines,
        read: &ReadLog,
        applied: &Applied,
        report: &mut StartReport,
    ) -> Result<Vec<Loss>, OpenError> {
        let (of_drive, damage) =
            self.only.as_ref().map(|it| it.losses(&read.segments)).unwrap_or_default();
        let mut losses = applied.lacks(&read.damage);
        losses.extend(loss::tails(states, &read.end, read.place));
        losses.extend(of_drive);
        let gaps = states.stepped_over().clone().into_iter().chain(self.stale(states, &read.end));
        losses.extend(gaps.map(|(group, commands)| Loss::Gap { group, commands }));
        losses.extend(self.dumps_ahead(states)?);
        let known_end =
            |it: &Member| layout::known_end(&*it.pool.world().file_system, it.pool.paths());
        let known_end =
            self.members.iter().filter_map(known_end).max().filter(|it| !applied.reaches(*it));
        let missing = known_end.map_or(0, |end| end.saturating_sub(read.end.sequence));
        if missing > 0 {
            losses.push(Loss::End { end: read.place, missing });
        }
        report.damage.extend(damage.iter().map(ToString::to_string));
        // With several drives, shards are the mover's concern.
        let told =
            read.damage.iter().filter(|it| self.only.is_some() || it.what.may_lose_commands());
        report.damage.extend(told.map(loss::describe));
        let others = losses.iter().filter(|loss| !matches!(loss, Loss::Rot(_)));
        report.damage.extend(others.map(ToString::to_string));
        Ok(losses)
    }

    /// Groups whose index is from a drive that was away, and by how many commands it ends before the
    /// log begins. The replay meets no gap if the group has been idle since.
    ///
    /// A member of a cluster needs this with one drive too: its starts log nothing in idle groups.
    fn stale(&self, states: &StateMachines, end: &LogEnd) -> BTreeMap<GroupId, u64> {
        let lacks = |(group, position): (GroupId, Position)| {
            Some((group, end.tails.get(&group)?.1.checked_sub(position.index)?))
        };
        let applies = self.only.is_none() || self.is_in_cluster();
        states.positions().filter_map(lacks).filter(|it| it.1 > 0 && applies).collect()
    }

    fn is_in_cluster(&self) -> bool {
        self.members.iter().any(|member| member.pool.identity().incompatible & CLUSTER != 0)
    }

    /// Refuses to start if acknowledged changes are lost, unless the loss was accepted. A refusal
    /// changes nothing: every index that was set aside during the attempts is put back.
    fn accept(&self, losses: &[Loss], attempt: &mut Attempt) -> Result<(), OpenError> {
        if losses.is_empty() || self.accept_loss {
            return Ok(());
        }
        self.put_back(attempt)?;
        let lines: Vec<_> = losses.iter().map(ToString::to_string).collect();
        Err(OpenError::Lost(lines.join("; ")))
    }

    /// Puts back every index that was set aside during the attempts.
    fn put_back(&self, attempt: &mut Attempt) -> Result<(), OpenError> {
        for (group, before) in &mut attempt.built {
            // A check has put it back already.
            if before.take().is_some() && !self.only_checks {
                self.indexes.put_back(*group)?;
            }
        }
        Ok(())
    }

    /// Makes the next attempt begin with an index of this group that is further ahead: the one that
    /// was there before, or one built from a dump. Returns whether there is such an index.
    fn begin_further_on(
        &self,
        states: &StateMachines,
        group: GroupId,
        attempt: &mut Attempt,
    ) -> Result<bool, OpenError> {
        let now = states.positions().find(|(id, _)| *id == group).map(|(_, position)| position);
        let now = now.unwrap_or_default();
        if let Some(before) = attempt.built.get_mut(&group) {
            // The old index was set aside for a dump, but may be further ahead than the dump.
            let is_further = before.take().is_some_and(|before| is_ahead(before, now));
            // A check has put it back already.
            if is_further && !self.only_checks {
                self.indexes.put_back(group)?;
            }
            return Ok(is_further);
        }
        let dump = self.indexes.newest_dump(group)?;
        let is_further = dump.is_some_and(|dump| is_ahead(dump, now));
        if is_further {
            attempt.anew.insert(group, "its index snapshot is newer".to_owned());
        }
        Ok(is_further)
    }

    /// Groups whose dumps are ahead of both index and log: files from different points in time were
    /// mixed.
    fn dumps_ahead(&self, states: &StateMachines) -> Result<Vec<Loss>, OpenError> {
        let mut ahead = Vec::new();
        for (group, position) in states.positions() {
            let dump = self.indexes.newest_dump(group)?;
            if let Some(dump) = dump.filter(|dump| is_ahead(*dump, position)) {
                let (applied, known) = (position.index, dump.index);
                ahead.push(Loss::Dump { group, applied, known });
            }
        }
        Ok(ahead)
    }

    fn open_groups(
        &self,
        attempt: &mut Attempt,
        report: &mut StartReport,
    ) -> Result<StateMachines, OpenError> {
        let mut groups = Vec::new();
        for group in all_groups() {
            let why = attempt.anew.remove(&group);
            if why.is_some() {
                let before = self.indexes.position(group);
                attempt.built.insert(group, before);
            }
            let why = why.as_deref();
            groups.push(self.indexes.open(group, why, report)?);
            // The new index stays open as a file without a name.
            let was_there = attempt.built.get(&group).is_some_and(Option::is_some);
            if self.only_checks && why.is_some() && was_there {
                self.indexes.put_back(group)?;
            }
        }
        Ok(StateMachines::new(groups, self.limits.planted))
    }

    fn replay(
        &self,
        states: &mut StateMachines,
        gaps: Gaps,
        applied: &Applied,
        report: &mut StartReport,
    ) -> Result<ReadLog, RecoveryError<BatchRefused>> {
        // Where something is missing, retired segments may still have it.
        let stepping = gaps == Gaps::SteppedOver;
        let from = match &self.only {
            _ if stepping => From::Everything,
            Some(only) => only.from(states),
            None if self.after_clean_stop => From::CleanStop(oldest_checkpoint(states)),
            None => From::Place(oldest_checkpoint(states)),
        };
        let furthest = states.positions().map(|(_, position)| position.sequence).max().unwrap_or(0);
        let mut commands = 0;
        let mut segments = BTreeMap::new();
        let (mut judged, mut lost, mut certain) = (0, false, None);
        let mut unmarked = self.only.is_none().then(|| Unmarked::begin(self.members)).flatten();
        let lineage = Lineage::of(states);
        // A node of a cluster records its loss only after the replay. If a checkpoint passed the gap
        // and this start ended early, the next one would serve rows that differ from the others'.
        let may_pass_loss = self.accept_loss && !self.only_checks && !self.is_in_cluster();
        let mut each = |batch: &ReadBatch<'_>| {
            let place = batch.end;
            if let Some(group) = lineage.contradicted_by(batch) {
                return Err(BatchRefused::OtherLife(group));
            }
            unmarked = unmarked.take().and_then(|it| it.with(batch));
            segments.insert(place.segment, place.offset);
            let logged = self.commands_of(batch).map_err(BatchRefused::Shards)?;
            if !batch.retired || stepping {
                // Only up to the batch before: this one may be the last, and on too few drives.
                if let Some(end) = certain.take() {
                    commit::relieve(states, end, self.limits.overlay_max)
                        .map_err(BatchRefused::Checkpoint)?;
                }
                let end = BatchEnd::from(place);
                commands += states.replay(&logged, end, gaps).map_err(BatchRefused::Commands)?;
                self.progress.enter(StartPhase::Replaying { commands: commands as u64 });
                // After a loss that was not accepted, nothing may become durable: the next start
                // must find the loss again.
                lost |= stepping || !applied.lacks(&batch.damage[judged..]).is_empty();
                judged = batch.damage.len();
                certain = (!lost || may_pass_loss).then_some(end);
            }
            Ok(())
        };
        let recovered = read(self.segments, from, &mut each)?;
        report.replayed_commands = commands as u64;
        report.replayed_bytes = recovered.bytes;
        let Recovered { mut end, place, damage, unused, .. } = recovered;
        // An index gets a batch only when all copies have it.
        if furthest > end.sequence || self.limits.planted.is(PlantedBug::LastBatchNotRepeated) {
            end.doubtful = None;
        }
        Ok(ReadLog { end, place, damage, segments, unused, unmarked })
    }

    /// The commands of a batch. Its shards go into the index of the only drive.
    fn commands_of<'b>(&self, batch: &ReadBatch<'b>) -> Result<Vec<Logged<'b>>, ShardIndexError> {
        let (mut logged, mut shards, mut damaged) = (Vec::new(), Vec::new(), Vec::new());
        for entry in &batch.entries {
            match entry {
                Entry::Command { group, term, index, times, body } => {
                    let point = LogPoint { group: *group, index: *index, times: *times };
                    logged.push(Logged { point, term: *term, body: *body });
                }
                Entry::Shard { key, location, intact } => {
                    let entries = if *intact { &mut shards } else { &mut damaged };
                    entries.push((*key, location.clone()));
                }
            }
        }
        if let Some(only) = &self.only {
            let LogPlace { segment, generation, offset: end, .. } = batch.end;
            let to = Scanned { segment, generation, stream: Stream::Log, end };
            only.shards.insert_found(&to, &shards, &damaged)?;
        }
        Ok(logged)
    }

    fn finish(states: StateMachines, mut end: LogEnd, losses: Vec<Loss>) -> Replayed {
        for (group, position) in states.positions() {
            let tail = end.tails.entry(group).or_default();
            if position.index > tail.1 {
                *tail = (position.term, position.index);
            }
            end.term = end.term.max(position.term);
            // Sequences never go back, whatever was lost.
            end.sequence = end.sequence.max(position.sequence.saturating_sub(1));
        }
        Replayed { states, end, losses, unmarked: None }
    }

    /// Continues after the newest epoch of any shard. Its start is in the log, unless the log has
    /// lost it. Even then no extent may get an id that an earlier one had.
    fn pass_epochs(&self, end: &mut LogEnd) -> Result<(), OpenError> {
        end.term = end.term.max(self.segments.set().members().roster.start.term);
        for member in self.members {
            let known = WriterEpoch(u32::try_from(end.term).unwrap_or(u32::MAX));
            let newest = member.shards.newest_epoch(known).map_err(|error| refused(&error))?;
            end.term = end.term.max(newest.0.into());
        }
        Ok(())
    }
}

/// Why the log could not be replayed. Files of two copies of a store are no loss that could be
/// accepted: what would be left is a mixture of both.
fn explain(error: &RecoveryError<BatchRefused>) -> OpenError {
    let why = refused(error);
    if !matches!(error, RecoveryError::Refused(BatchRefused::OtherLife(_), _)) {
        return why;
    }
    OpenError::Refused(format!(
        "{why}. The directory holds files of two copies of this store that were used separately; \
         nothing was changed. Restore all files of one copy into an empty directory. If there is no \
         complete copy, run `coffer store rebuild-index`, with --accept-loss if it is rejected: then what \
         seg/ holds is served"
    ))
}

/// A group whose old index was further ahead than the one that replaced it.
fn behind_what_was_there(states: &StateMachines, attempt: &Attempt) -> Option<GroupId> {
    let knew_more = |(group, position): &(GroupId, Position)| {
        let before = attempt.built.get(group).copied().flatten();
        before.is_some_and(|before| is_ahead(before, *position))
    };
    states.positions().find(knew_more).map(|(group, _)| group)
}

fn is_ahead(a: Position, b: Position) -> bool {
    rank(a) > rank(b)
}

/// Where reading begins with several drives.
fn oldest_checkpoint(states: &StateMachines) -> LogPlace {
    let places = states.positions().map(|(_, it)| (it.segment, it.offset, it.sequence));
    let (generation, offset, sequence) = places.min().unwrap_or_default();
    LogPlace { segment: 0, generation, offset, sequence }
}

//! The segments of the log, and the commands for which each of them must be kept.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_types::GroupId;
use futures::future::OptionFuture;

use super::verify::has_batches;
use crate::drive::pool::SegmentPool;
use crate::drive::set::DriveSet;
use crate::format::roster::Slot;
use crate::format::segment::{SegmentState, Stream};
use crate::ports::{DriveError, is_full};

/// The copies of a log segment: the number of its file on each of its drives.
pub(crate) type Files = BTreeMap<Slot, u32>;

/// Each group's last term and index at some place of the log.
pub(crate) type GroupTails = BTreeMap<GroupId, (u64, u64)>;

/// A closed log segment that is not retired yet.
#[derive(Clone, Debug)]
pub(crate) struct HeldSegment {
    pub(crate) bytes: u64,
    /// Each group's last index in it or before it.
    pub(crate) last: BTreeMap<GroupId, u64>,
}

/// A segment that the log does not need any more.
#[derive(Clone, Debug)]
pub(crate) struct Retirable {
    pub(crate) generation: u64,
    pub(crate) files: Files,
}

#[derive(Debug)]
struct Entry {
    files: Files,
    len: u64,
    /// `None` while the writer has it open.
    last: Option<BTreeMap<GroupId, u64>>,
    /// Once it is closed, the last sequence that each copy must have; 0 for none.
    sequence: u64,
}

/// The log segments that are not retired, by generation: in log order.
#[derive(Debug)]
pub(crate) struct LogSegments {
    set: Arc<DriveSet>,
    entries: Mutex<BTreeMap<u64, Entry>>,
    /// Generation of the newest segment in which this process has flushed a batch; 0 for none.
    begun: AtomicU64,
    /// Generation of the first segment that this process opened; 0 for none.
    first: AtomicU64,
    /// Generation of the newest segment of which a copy is damaged or outdated; 0 for none.
    flawed: AtomicU64,
    /// Whether the drives may hold a batch that was refused, and that the next start would apply.
    pub(crate) has_unanswered: AtomicBool,
    retired: Mutex<BTreeMap<GroupId, u64>>,
}

impl LogSegments {
    pub(crate) fn new(set: Arc<DriveSet>) -> Self {
        Self {
            set,
            entries: Mutex::new(BTreeMap::new()),
            begun: AtomicU64::new(0),
            first: AtomicU64::new(0),
            flawed: AtomicU64::new(0),
            has_unanswered: AtomicBool::new(false),
            retired: Mutex::default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Entry>> {
        // Each change is one insertion or removal.
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The writer opened a segment.
    pub(in crate::drive) fn open(&self, generation: u64, files: Files, len: u64) {
        // Only the first call changes it.
        let _ = self.first.compare_exchange(0, generation, Ordering::AcqRel, Ordering::Acquire);
        self.lock().insert(generation, Entry { files, len, last: None, sequence: 0 });
    }

    /// The first batch of an open segment is durable.
    pub(in crate::drive) fn begin(&self, generation: u64) {
        self.begun.fetch_max(generation, Ordering::Release);
    }

    /// No start reads what lies before this generation: every index is durable up to a place in it
    /// or behind it. So older segments can be retired before this process has written anything.
    pub(crate) fn read_from(&self, generation: u64) {
        self.begin(generation);
    }

    /// A segment is full or belongs to an earlier process.
    pub(in crate::drive) fn close(
        &self,
        generation: u64,
        files: Files,
        len: u64,
        (tails, sequence): (&GroupTails, u64),
    ) {
        let last = tails.iter().map(|(group, (_, index))| (*group, *index)).collect();
        self.lock().insert(generation, Entry { files, len, last: Some(last), sequence });
    }

    /// Takes note of the log segments of one of several drives. Those that are not a part of the
    /// log, because they were abandoned or the others have let them go, retire with the next ones.
    pub(crate) fn adopt(&self, pool: &SegmentPool) {
        let mut entries = self.lock();
        // It may have lost files while it was away.
        entries.values_mut().for_each(|entry| _ = entry.files.remove(&pool.slot()));
        for info in pool.segments().into_iter().filter(|info| !info.free) {
            let Ok(header) = info.header else { continue };
            if header.stream == Some(Stream::Log) && header.state != SegmentState::Retired {
                let (files, last) = (Files::new(), Some(BTreeMap::new()));
                let stale = Entry { files, len: header.len, last, sequence: 0 };
                let entry = entries.entry(header.generation.counter).or_insert(stale);
                entry.files.insert(pool.slot(), header.segment);
                if info.missing > 0 {
                    self.distrust(header.generation.counter);
                }
            }
        }
    }

    /// The same for a drive that returns. Anything may have happened to its copies, so they are let go.
    pub(crate) fn adopt_returned(&self, pool: &SegmentPool) {
        self.adopt(pool);
        let is_on_it = |entry: &Entry| entry.files.contains_key(&pool.slot());
        let newest = self.lock().iter().rfind(|(_, entry)| is_on_it(entry)).map(|(it, _)| *it);
        self.distrust(newest.unwrap_or(0));
    }

    /// Reads every copy of the log from its device, as long as `goes_on` says so. A segment with a
    /// damaged copy is let go like one that has lost a copy. Returns the damaged files. Blocks.
    pub(crate) fn verify(&self, goes_on: impl Fn() -> bool) -> io::Result<Vec<PathBuf>> {
        // In this order, so that the open segment has at least what is asked of it.
        let (durable, begun) = (self.set.durable(), self.begun.load(Ordering::Acquire));
        let wanted = |(&generation, entry): (&u64, &Entry)| {
            let is_written = entry.last.is_none() && generation <= begun;
            (generation, entry.files.clone(), if is_written { durable } else { entry.sequence })
        };
        let (all, mut damaged) = (self.lock().iter().map(wanted).collect::<Vec<_>>(), Vec::new());
        for (generation, files, sequence) in all.into_iter().filter(|it| it.2 > 0) {
            for (slot, id) in files.into_iter().take_while(|_| goes_on()) {
                let Some(pool) = self.set.members().pool(slot).cloned() else { continue };
                let Some(header) = pool.header(id, generation) else { continue };
                // It may have been retired, and recycled, while it was read.
                if !has_batches(&pool, header, sequence)? && self.lock().contains_key(&generation) {
                    self.distrust(generation);
                    damaged.push(pool.paths().segment(id));
                }
            }
        }
        Ok(damaged)
    }

    /// Whether a copy of this segment, or of a later one, cannot be relied on.
    pub(super) fn is_distrusted(&self, generation: u64) -> bool {
        generation <= self.flawed.load(Ordering::Relaxed)
    }

    /// A copy of this segment cannot be relied on.
    pub(super) fn distrust(&self, generation: u64) {
        self.flawed.fetch_max(generation, Ordering::Relaxed);
    }

    /// The segments that the log needs, and that have fewer copies than a new one would get. The
    /// open one is among them without its indexes.
    pub(crate) fn weak(&self) -> Vec<HeldSegment> {
        let members = self.set.members();
        let is_weak = |(generation, entry): &(&u64, &Entry)| {
            entry.last.as_ref().is_none_or(|last| !last.is_empty())
                && (self.is_distrusted(**generation)
                    || !members.are_enough(|pool| entry.files.contains_key(&pool.slot())))
        };
        let held = |(_, it): (_, &Entry)| HeldSegment {
            bytes: it.len,
            last: it.last.clone().unwrap_or_default(),
        };
        self.lock().iter().filter(is_weak).map(held).collect()
    }

    /// Raises the last indices of the newest segment. A start that begins reading in the middle of
    /// that segment does not see the commands before that place. The indexes have them, but there
    /// may be no dump with them yet, so the segment must be kept.
    pub(crate) fn reach(&self, tails: &GroupTails) {
        let mut entries = self.lock();
        let newest = entries.values_mut().next_back().and_then(|entry| entry.last.as_mut());
        let Some(last) = newest else { return };
        for (group, (_, index)) in tails {
            let held = last.entry(*group).or_default();
            *held = (*held).max(*index);
        }
    }

    /// Closed segments that are not retired, oldest first.
    pub(crate) fn held(&self) -> Vec<HeldSegment> {
        self.held_before(u64::MAX)
    }

    /// Those of them that earlier processes left.
    pub(crate) fn left(&self) -> Vec<HeldSegment> {
        match self.first.load(Ordering::Acquire) {
            0 => self.held(),
            first => self.held_before(first),
        }
    }

    fn held_before(&self, generation: u64) -> Vec<HeldSegment> {
        let held = |(_, entry): (&u64, &Entry)| {
            let last = entry.last.clone()?;
            Some(HeldSegment { bytes: entry.len, last })
        };
        self.lock().range(..generation).filter_map(held).collect()
    }

    /// The drive and the number of every file of the log.
    pub(crate) fn files(&self) -> Vec<(Slot, u32)> {
        self.lock().values().flat_map(|entry| entry.files.clone()).collect()
    }

    /// Whether the log still needs a segment. If so, compaction leaves it alone.
    pub(crate) fn needs(&self, slot: Slot, segment: u32) -> bool {
        self.lock().values().any(|entry| entry.files.get(&slot) == Some(&segment))
    }

    /// The closed segments whose commands are all at or below the floors, oldest first. They are a
    /// run from the oldest segment on, because a group's last index never decreases. A later
    /// segment in which this process has flushed a batch must remain: otherwise the next start
    /// could not tell where the log ended, and the indexes would seem to be ahead of the log.
    pub(crate) fn retirable(&self, floors: &BTreeMap<GroupId, u64>) -> Vec<Retirable> {
        let below = |last: &BTreeMap<GroupId, u64>| {
            let covered = |(group, index): (&GroupId, &u64)| {
                *index == 0 || floors.get(group).is_some_and(|floor| index <= floor)
            };
            last.iter().all(covered)
        };
        let begun = self.begun.load(Ordering::Acquire);
        let entries = self.lock();
        let run = entries
            .iter()
            .take_while(|(generation, entry)| {
                **generation < begun && entry.last.as_ref().is_some_and(below)
            })
            .map(|(generation, entry)| Retirable {
                generation: *generation,
                files: entry.files.clone(),
            });
        run.collect()
    }

    /// Retires segments durably, oldest first: a start must never find a retired segment between
    /// those that it reads. With several drives the roster says it, also for those that are away.
    pub(crate) async fn retire(&self, segments: &[Retirable]) -> Result<(), DriveError> {
        let is_many = self.set.is_many();
        if let Some(newest) = segments.last().filter(|_| is_many) {
            let raised = self.set.change(|_, roster| {
                roster.log_floor = roster.log_floor.max(newest.generation + 1);
                Ok::<_, DriveError>(())
            });
            raised.await?;
        }
        for &Retirable { generation, ref files } in segments {
            for (&slot, &id) in files {
                let pool = self.set.members().pool(slot).cloned();
                let mark = move |pool: &SegmentPool| match pool.header(id, generation) {
                    Some(_) => pool.mark_retired(id),
                    None => Ok(()),
                };
                let marked = OptionFuture::from(pool.map(|pool| pool.run("retire", mark))).await;
                match marked.flatten() {
                    Some(Err(error)) if !is_many && is_full(&error) => {
                        return Err(DriveError::Full);
                    }
                    Some(Err(error)) if !is_many => {
                        return Err(DriveError::Failed(error.to_string()));
                    }
                    None if !is_many => return self.set.members().may_write(),
                    _ => {}
                }
            }
            let Some(last) = self.lock().remove(&generation).and_then(|it| it.last) else {
                continue;
            };
            self.note_retired(last);
        }
        Ok(())
    }

    /// Up to which command of a group the log is retired, so that dumps are needed.
    pub(crate) fn retired(&self, group: GroupId) -> u64 {
        let retired = self.retired.lock().unwrap_or_else(PoisonError::into_inner);
        retired.get(&group).copied().unwrap_or(0)
    }

    pub(crate) fn note_retired(&self, last: impl IntoIterator<Item = (GroupId, u64)>) {
        self.retired.lock().unwrap_or_else(PoisonError::into_inner).extend(last);
    }

    pub(crate) fn set(&self) -> &Arc<DriveSet> {
        &self.set
    }
}

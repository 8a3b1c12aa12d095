//! The end of the log that is written to: which segment is open, and how the next one follows it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use coffer_types::{GroupId, WriterEpoch};

use super::copies::{Coming, Copies};
use super::segments::{GroupTails, LogSegments};
use super::{LogEnd, LogPlace};
use crate::drive::members::Stamp;
use crate::format::batch::{BatchBuilder, BatchFields, SealedBatch};
use crate::format::entries::{GroupSet, MemberRole, Start};
use crate::format::record::{RecordHead, RecordKind};
use crate::format::segment::DATA_START;
use crate::planted::{Planted, PlantedBug};
use crate::ports::{DriveError, WriteClass};

/// Appends batches to the log.
pub(super) struct LogStream {
    segments: Arc<LogSegments>,
    epoch: WriterEpoch,
    planted: Planted,
    open: Option<Copies>,
    coming: Option<Coming>,
    /// The members that `open` was last found to suit.
    stamp: Stamp,
    /// Whether the drives may hold batches after the last one that counts. If so, the next batch
    /// begins a segment, with a `Start` that names what it follows.
    is_broken: bool,
    /// The class of the next segment: the first one after a start may take the last room.
    class: WriteClass,
    pub(super) tails: GroupTails,
    next_sequence: u64,
    /// Last sequence, checksum and generation of the last batch that counts.
    durable: u64,
    previous: u64,
    follows: u64,
}

/// A batch that is durable.
pub(super) struct Appended<'s, T> {
    pub(super) filled: T,
    pub(super) sealed: SealedBatch,
    pub(super) segment: &'s Copies,
    pub(super) end: LogPlace,
}

impl LogStream {
    pub(super) fn after(
        end: &LogEnd,
        segments: Arc<LogSegments>,
        epoch: WriterEpoch,
        planted: Planted,
    ) -> Self {
        segments.set().note_durable(end.sequence);
        let mut tails = end.tails.clone();
        let (mut durable, mut follows) = (end.sequence, end.generation);
        if let Some(doubtful) = &end.doubtful {
            (durable, follows) = (doubtful.after, doubtful.follows);
            let heads = doubtful.records.iter().rev().map(|record| record.head);
            tails.extend(heads.map(|head| (head.group, (head.term, head.index - 1))));
        }
        Self {
            segments,
            epoch,
            planted,
            open: None,
            coming: None,
            stamp: Stamp::default(),
            is_broken: true,
            class: WriteClass::Last,
            tails,
            next_sequence: end.sequence + 1,
            durable,
            previous: end.checksum,
            follows,
        }
    }

    /// Makes a batch durable. `fill` adds at most so many records of this cost, and raises the
    /// tails. If a drive fails or runs out of space, it is called again for another segment.
    pub(super) async fn append<T>(
        &mut self,
        (records, cost): (usize, usize),
        mut fill: impl FnMut(&mut Copies, &mut GroupTails) -> T,
    ) -> Result<Appended<'_, T>, DriveError> {
        self.make_room(records, cost).await?;
        // Each attempt uses up a segment, which is held until a later one has begun.
        let mut spare_attempts = self.segments.set().members().pools().count();
        loop {
            let (fields, mut tails) = (self.begin_batch(), self.tails.clone());
            let open = self.open.as_mut().expect("room was made");
            let (filled, is_first) = (fill(open, &mut tails), open.at == DATA_START);
            if let Some(sealed) = open.flush(&fields).await {
                (self.tails, self.follows, self.is_broken) = (tails, open.generation(), false);
                (self.durable, self.previous) = (sealed.last_sequence, sealed.checksum);
                self.next_sequence = self.durable + 1;
                self.segments.set().note_durable(self.durable);
                let (generation, sequence) = (self.follows, self.next_sequence);
                let end = LogPlace {
                    segment: open.header().segment,
                    generation,
                    offset: open.at,
                    sequence,
                };
                if is_first {
                    self.segments.has_unanswered.store(false, Ordering::Release);
                    self.segments.begin(generation);
                    self.look_ahead();
                }
                let segment = self.open.as_ref().expect("it was just written");
                return Ok(Appended { filled, sealed, segment, end });
            }
            let lacked_space = !open.pools().any(|pool| pool.has_failed());
            self.is_broken = true;
            self.segments.has_unanswered.store(true, Ordering::Release);
            self.end_segment();
            // "Full" promises that nothing was written, but the next start may find this batch.
            let unknown = |why| match why {
                DriveError::Full => DriveError::NotNow("no drive has space for the log".to_owned()),
                other => other,
            };
            if lacked_space {
                spare_attempts =
                    spare_attempts.checked_sub(1).ok_or_else(|| unknown(DriveError::Full))?;
            }
            self.make_room(records, cost).await.map_err(unknown)?;
        }
    }

    /// The first batch of each segment repeats the last index of every group.
    fn begin_batch(&mut self) -> BatchFields {
        let (open, term) = (self.open.as_mut().expect("room was made"), self.epoch.0.into());
        open.begin();
        if self.is_broken {
            let follows = self.segments.set().is_many().then_some(self.follows);
            let (kept_sequence, kept_checksum) = (self.durable, self.previous);
            let start = Start { kept_sequence, kept_checksum, epoch: self.epoch, follows };
            let head = RecordHead::new(RecordKind::Start, GroupId::SYSTEM, term, 0);
            open.push_parts(&head, &[&start.encode()]);
        }
        if self.is_broken || open.at == DATA_START {
            let members = open.drives().map(|drive| (drive, MemberRole::Full)).collect();
            let set = GroupSet { members }.encode();
            for (group, (term, index)) in &self.tails {
                open.push_parts(
                    &RecordHead::new(RecordKind::GroupSet, *group, *term, *index),
                    &[&set],
                );
            }
        }
        let (first_sequence, durable_sequence) = (self.next_sequence, self.durable);
        BatchFields { term, first_sequence, durable_sequence, previous: self.previous }
    }

    /// Opens the next segment if a batch does not fit into the open one, or that is damaged,
    /// or on the wrong drives by now.
    async fn make_room(&mut self, records: usize, cost: usize) -> Result<(), DriveError> {
        self.follow_members().await?;
        let own = self.tails.len() + 1;
        let fits = |open: &Copies| {
            let cost = cost + own * BatchBuilder::cost(16 + 24 * open.pools().count());
            open.at + BatchBuilder::len_of(records + own, cost) as u64 <= open.len()
        };
        let is_sound = |open: &&Copies| !self.segments.is_distrusted(open.generation());
        if self.open.as_ref().filter(is_sound).is_some_and(fits) {
            return Ok(());
        }
        #[cfg_attr(not(feature = "planted-bugs"), allow(unused_mut))]
        let mut next = self.next_segment().await?;
        #[cfg(feature = "planted-bugs")]
        if self.class == WriteClass::Last {
            next.append_behind_old_tail(&self.segments);
        }
        self.class = WriteClass::Reserve;
        self.end_segment();
        self.segments.open(next.generation(), next.files(), next.len());
        if fits(self.open.insert(next)) { Ok(()) } else { Err(DriveError::Full) }
    }

    /// Lets go of the segments that are on the wrong drives, if the members have changed.
    pub(super) async fn follow_members(&mut self) -> Result<(), DriveError> {
        let set = self.segments.set();
        let stamp = set.members().stamp();
        if stamp == self.stamp {
            return Ok(());
        }
        let members = set.ready().await;
        let suits = |open: &Copies| {
            let is_kept =
                self.planted.is(PlantedBug::SegmentOutlivesCopy) && stamp.0 == self.stamp.0;
            members.as_ref().is_ok_and(|members| is_kept || members.suit_log(open.pools()))
        };
        if !self.open.as_ref().is_some_and(suits) {
            self.end_segment();
        }
        let is_stale =
            |it: &mut Coming| !members.as_ref().is_ok_and(|all| all.suit_log(it.pools()));
        if let Some(coming) = self.coming.take_if(is_stale)
            && let Ok(Some(unused)) = coming.wait(&mut Vec::new()).await
        {
            unused.release();
        }
        self.stamp = members.map(|_| stamp)?;
        Ok(())
    }

    async fn next_segment(&mut self) -> Result<Copies, DriveError> {
        let set = Arc::clone(self.segments.set());
        // A drive may turn out to be full although it has free segments: they can have holes.
        let mut full = Vec::new();
        let mut attempts = set.members().pools().count() + usize::from(self.coming.is_some());
        loop {
            let members = set.ready().await?;
            if self.coming.is_none() {
                Coming::check_space(&members, self.class, &mut full).await?;
            }
            let ask = || Coming::ask((&set, &members), self.class, self.next_sequence, &full);
            match self.coming.take().unwrap_or_else(ask).wait(&mut full).await {
                Ok(Some(next)) => match set.ready().await {
                    Ok(members) if members.suit_log(next.pools()) => return Ok(next),
                    _ => next.release(),
                },
                Ok(None) => {}
                Err(why) if attempts <= 1 => return Err(why),
                Err(_) => attempts -= 1,
            }
        }
    }

    /// Requests the next segment in advance. Not while space is scarce: what lies ready for the log
    /// could be the room that a checkpoint needs, and a restart would lose it for a while.
    fn look_ahead(&mut self) {
        let (set, members) = (self.segments.set(), self.segments.set().members());
        if self.coming.is_none() && members.are_enough(|pool| pool.is_roomy()) {
            self.coming = Some(Coming::ask((set, &members), self.class, self.next_sequence, &[]));
        }
    }

    fn end_segment(&mut self) {
        let Some(open) = self.open.take() else { return };
        let is_empty = open.at == DATA_START;
        let last = if is_empty { (&GroupTails::new(), 0) } else { (&self.tails, self.durable) };
        self.segments.close(open.generation(), open.files(), open.len(), last);
    }

    pub(super) async fn close(&mut self) {
        if let Some(coming) = self.coming.take() {
            coming.close().await;
        }
    }
}

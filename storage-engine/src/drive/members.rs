//! Which drives are in service, and what follows from that: whether the store may write, how many
//! copies it makes, and where.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::health::{Fault, SILENT_MAX};
use super::placement;
use super::pool::SegmentPool;
use crate::format::identity::CLUSTER;
use crate::format::roster::{Roster, Slot};
use crate::format::segment::Stream;
use crate::ports::{DriveError, WriteClass};

type Pool = Arc<SegmentPool>;

/// The pace of the mover unless another one is chosen.
const PACE: u8 = 33;

/// A roster and the drives of it that are open. Any of them may fail at any time.
#[derive(Clone, Debug)]
pub(crate) struct Members {
    pub(crate) roster: Roster,
    pub(super) pools: BTreeMap<Slot, Pool>,
    /// The setting `parity`.
    pub(super) asked_parity: u8,
    /// Why this start may not write at all.
    pub(super) read_only: Option<DriveError>,
    pub(super) changes: u64,
}

/// Differs whenever a drive has come, gone or got another role.
pub(crate) type Stamp = (u64, usize);

impl Members {
    /// Whether there are several drives, and none is missing, catching up, leaving or full.
    pub(crate) fn is_stable(&self) -> bool {
        let roster = &self.roster;
        roster.is_many()
        && self.may_write().is_ok()
        && !self.is_draining()
        && roster.slots().all(|slot| self.serves(slot) && roster.counts(slot))
        // The background check of an index needs space for the pages that change meanwhile.
        && self.in_service().all(|pool| pool.can_checkpoint())
    }

    pub(crate) fn stamp(&self) -> Stamp {
        (self.changes, self.in_service().count())
    }

    /// Including those that have failed.
    pub(crate) fn pools(&self) -> impl Iterator<Item = &Pool> + Clone {
        self.pools.values()
    }

    pub(crate) fn in_service(&self) -> impl Iterator<Item = &Pool> + Clone {
        self.pools().filter(|pool| !pool.has_failed() && self.roster.has(pool.slot()))
    }

    /// The pool of a drive that is in service.
    pub(crate) fn pool(&self, slot: Slot) -> Option<&Pool> {
        self.pools.get(&slot).filter(|pool| !pool.has_failed() && self.roster.has(slot))
    }

    pub(crate) fn serves(&self, slot: Slot) -> bool {
        self.pool(slot).is_some()
    }

    /// The members that are not in service.
    pub(crate) fn away(&self) -> impl Iterator<Item = Slot> + Clone {
        self.roster.slots().filter(|slot| !self.serves(*slot))
    }

    /// Whether a drive that is in service is being drained.
    pub(crate) fn is_draining(&self) -> bool {
        self.in_service().any(|pool| self.roster.is_draining(pool.slot()))
    }

    /// The drives that get new data. One that is being drained does only if it is needed.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &Pool> + Clone {
        let stays = |pool: &&Pool| !self.roster.is_draining(pool.slot());
        let are_enough = self.is_quorum(self.in_service().filter(stays));
        self.in_service().filter(move |pool| stays(pool) || !are_enough)
    }

    /// The slots of [`Self::targets`].
    pub(crate) fn target_slots(&self) -> impl Iterator<Item = Slot> + Clone {
        self.targets().map(|pool| pool.slot())
    }

    /// How many drives are open, including those that have failed.
    pub(crate) fn open_count(&self) -> usize {
        self.pools.len()
    }

    /// Whether every later start would find one of these drives.
    fn is_quorum<'a>(&self, pools: impl Iterator<Item = &'a Pool>) -> bool {
        pools.filter(|pool| self.roster.counts(pool.slot())).count() > self.roster.parity.into()
    }

    /// The parity that a roster is meant to have.
    pub(crate) fn parity_for(&self, roster: &Roster) -> u8 {
        let staying = roster.slots().filter(|slot| !roster.is_draining(*slot));
        let usual = placement::parity(staying.count(), self.asked_parity);
        let most = if roster.is_parity_held { self.asked_parity.max(1) } else { u8::MAX };
        usual.min(most).max(roster.parity)
    }

    /// The parity that the store would have if it had the space, if that is more than it has.
    pub(crate) fn withheld_parity(&self, roster: &Roster) -> Option<u8> {
        let unheld = || self.parity_for(&Roster { is_parity_held: false, ..roster.clone() });
        roster.is_parity_held.then(unheld).filter(|parity| *parity > self.parity_for(roster))
    }

    /// The parity of what is written now.
    pub(crate) fn parity(&self) -> u8 {
        let others = self.targets().count().saturating_sub(1);
        self.parity_for(&self.roster).min(u8::try_from(others).unwrap_or(u8::MAX))
    }

    /// How many copies log, indexes, dumps and small objects get now.
    pub(crate) fn copies(&self) -> usize {
        usize::from(self.parity()) + 1
    }

    /// The share of its time that the mover works while clients are served, in percent.
    pub(crate) fn pace(&self) -> u8 {
        self.roster.pace.unwrap_or(PACE).min(100)
    }

    /// Why bytes cannot be read although none is damaged: more drives are away than may be, or those
    /// in service have not caught up with the ones that are away.
    pub(crate) fn out_of_reach(&self) -> Option<&'static str> {
        let are_too_many_away = self.away().count() > self.parity_for(&self.roster).into();
        (self.roster.is_many() && (are_too_many_away || !self.have_all_changes()))
            .then_some("it cannot be read without the drives that are offline")
    }

    /// Whether one of a pair is left, and has not written that down yet.
    pub(crate) fn is_left_alone(&self) -> bool {
        self.roster.is_pair() && self.away().filter(|slot| self.roster.counts(*slot)).count() == 1
    }

    /// Whether the store may write if these drives go, too.
    pub(crate) fn can_spare(&self, slots: &[Slot]) -> bool {
        let left = self.roster.counted().filter(|slot| self.serves(*slot) && !slots.contains(slot));
        left.count() >= needed_to_write(&self.roster)
    }

    /// Gives up the drives that do not answer, if enough others do. If most are slow, the machine is.
    pub(crate) fn fail_hung(&self, now: Duration) {
        let silent = |least| self.in_service().filter(move |it| it.health().silence(now) >= least);
        if self.can_spare(&silent(SILENT_MAX / 4).map(|pool| pool.slot()).collect::<Vec<_>>()) {
            let why = || format!("it has not responded for {} s", SILENT_MAX.as_secs());
            silent(SILENT_MAX).for_each(|pool| pool.health().fail_as(Fault::Hung, why()));
        }
    }

    /// How many more drives may fail before writes stop. Once new drives have caught up, the parity
    /// may rise and writes may need more drives, so this is the lower of both figures.
    pub(crate) fn write_tolerance(&self) -> usize {
        if self.read_only.is_some() {
            return 0;
        }
        let tolerance = |roster: &Roster| {
            let serving = roster.counted().filter(|slot| self.serves(*slot)).count();
            serving.saturating_sub(needed_to_write(roster))
        };
        tolerance(&self.roster).min(tolerance(&self.caught_up()))
    }

    /// The roster as it will be when the drives in service have caught up.
    fn caught_up(&self) -> Roster {
        let mut roster = self.roster.clone();
        for pool in self.targets() {
            if let Some(seat) = roster.seats.get_mut(usize::from(pool.slot())) {
                seat.is_behind = false;
            }
        }
        roster.parity = roster.parity.max(self.parity());
        roster
    }

    /// Whether every acknowledged change is on a drive that is in service.
    pub(crate) fn have_all_changes(&self) -> bool {
        self.away().filter(|slot| self.roster.counts(*slot)).count() <= self.roster.parity.into()
    }

    /// Fails if no drive can join. One can even if too few are left to write, as long as those have
    /// all changes: see [`super::set::DriveSet::go_on_degraded`].
    pub(crate) fn may_grow(&self) -> Result<(), DriveError> {
        if self.roster.is_many() && self.read_only.is_none() && self.have_all_changes() {
            return Ok(());
        }
        self.may_write()
    }

    /// Fails if too few drives are in service for a write.
    pub(crate) fn may_write(&self) -> Result<(), DriveError> {
        if let Some(why) = &self.read_only {
            return Err(why.clone());
        }
        if !self.roster.is_many() {
            let failure = self.pools().next().and_then(|pool| pool.health().failure());
            return failure.map_or(Ok(()), |why| Err(DriveError::Failed(why.to_owned())));
        }
        if self.can_spare(&[]) {
            return Ok(());
        }
        let (all, away) = (self.roster.slots().count(), self.away().count());
        let is_member = self.pools().any(|pool| pool.identity().incompatible & CLUSTER != 0);
        let remedy = if is_member {
            "restart this node with empty directories in their place"
        } else if self.have_all_changes() {
            "add others with `coffer drive add PATH`, or restart with --accept-degraded"
        } else {
            "restore a backup, or restart with --accept-degraded --accept-loss to keep what is left"
        };
        Err(DriveError::TooFew(format!(
            "{away} of {all} drives are out of service, too many to write safely: bring them back, \
             or, if they are lost, {remedy}; `coffer status` names them"
        )))
    }

    /// Whether a write of this class would be accepted now.
    pub(crate) fn admit(&self, class: WriteClass) -> Result<(), DriveError> {
        self.may_write()?;
        if self.are_enough(|pool| pool.admits(class)) { Ok(()) } else { Err(DriveError::Full) }
    }

    /// The drive whose space limits the log: the fullest of those that it would best be on. `None`
    /// if several drives have plenty.
    pub(crate) fn limiting_log(&self) -> Option<Pool> {
        if !self.roster.is_many() {
            return self.pools().next().cloned();
        }
        if self.are_enough(|pool| !pool.slows_writers()) {
            return None;
        }
        let mut order: Vec<_> = self.targets().map(|pool| (pool.room(), pool)).collect();
        order.sort_unstable_by_key(|(room, _)| Reverse(*room));
        order.get(self.copies() - 1).map(|(_, pool)| Arc::clone(pool))
    }

    /// Whether something holds for a drive for each copy.
    pub(crate) fn are_enough(&self, holds: impl Fn(&Pool) -> bool) -> bool {
        if !self.roster.is_many() {
            return self.pools().take(1).all(holds);
        }
        self.targets().filter(|pool| holds(pool)).nth(self.copies() - 1).is_some()
    }

    /// The drives of the next log segment.
    pub(super) fn for_log(&self, class: WriteClass, seed: u64, full: &[Slot]) -> Vec<Pool> {
        let mut order = placement::by_room(self.targets().map(|pool| (pool, pool.room())), seed);
        order
            .sort_by_cached_key(|it| (full.contains(&it.slot()), !it.has_room(Stream::Log, class)));
        self.pick(order)
    }

    /// Whether the log may go on with a segment on these drives.
    pub(super) fn suit_log<'a>(&self, pools: impl Iterator<Item = &'a Pool> + Clone) -> bool {
        pools.clone().all(|pool| self.targets().any(|target| Arc::ptr_eq(pool, target)))
            && pools.clone().count() == self.copies()
            && self.is_quorum(pools)
    }

    /// The drives that keep indexes and dumps: the largest that have room.
    pub(crate) fn keepers(&self) -> Vec<Pool> {
        let mut order: Vec<_> = self.targets().collect();
        // By magnitude, because some file systems report another size all the time.
        let size = |pool: &Pool| pool.space().total.checked_ilog2();
        // A full keeper recovers by deletes. One that can never take a dump would hold the log for ever.
        order.sort_by_cached_key(|pool| {
            (pool.is_too_full_for_indexes(), !pool.can_checkpoint(), Reverse(size(pool)))
        });
        self.pick(order)
    }

    /// The first drives that are a quorum, and then others until there is one for each copy.
    fn pick(&self, mut order: Vec<&Pool>) -> Vec<Pool> {
        let counted = order.extract_if(.., |pool| self.roster.counts(pool.slot()));
        let quorum: Vec<_> = counted.take(usize::from(self.roster.parity) + 1).collect();
        quorum.into_iter().chain(order).take(self.copies()).cloned().collect()
    }
}

/// How many of the drives that count must be in service for a write.
fn needed_to_write(roster: &Roster) -> usize {
    let parity = usize::from(roster.parity);
    let all_but = roster.counted().count().saturating_sub(parity);
    if roster.is_pair() { 1 } else { all_but.max(parity + 1) }
}

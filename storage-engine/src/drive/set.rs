//! The roster of a running store, and how it changes durably.
//!
//! A start needs all drives but `parity`, and takes the newest roster among them. So a change counts
//! once `parity + 1` of the old and of the new drives have it. One that fewer have may or may not be
//! found; the log waits until a later roster has replaced it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use arc_swap::{ArcSwap, Guard};
use futures::future::join_all;
use tokio::sync::Mutex;

use super::members::Members;
use super::pool::SegmentPool;
use crate::format::roster::{Roster, RosterEpoch, Slot, StartNumber};
use crate::format::starts::Start;
use crate::planted::PlantedBug;
use crate::ports::DriveError;
use crate::switch::Switch;

/// More generations than one process uses.
const GENERATIONS: u64 = 1 << 32;

/// The drives of a store.
#[derive(Debug)]
pub(crate) struct DriveSet {
    members: ArcSwap<Members>,
    /// Locked while the roster changes.
    turn: Mutex<Turn>,
    /// The newest generation of a log segment, or the one that this start begins after.
    generation: AtomicU64,
    /// The last sequence of the log that is durable.
    durable: AtomicU64,
    /// The marks that [`Self::mark`] has written since the start.
    marks: AtomicU64,
    many: Switch,
}

#[derive(Debug, Default)]
struct Turn {
    /// That of this process.
    start: Start,
    /// The newest epoch that may be on a drive.
    epoch: RosterEpoch,
    /// Whether that is a change which has failed.
    is_unsettled: bool,
}

impl DriveSet {
    pub(crate) fn new(roster: Roster, pools: &[Arc<SegmentPool>], asked_parity: u8) -> Arc<Self> {
        let pools = pools.iter().map(|pool| (pool.slot(), Arc::clone(pool))).collect();
        let many = Switch::default();
        many.turn(roster.is_many());
        let members = Members { roster, pools, asked_parity, read_only: None, changes: 0 };
        let members = ArcSwap::from_pointee(members);
        Arc::new(Self {
            members,
            turn: Mutex::default(),
            generation: AtomicU64::new(0),
            durable: AtomicU64::new(0),
            marks: AtomicU64::new(0),
            many,
        })
    }

    /// The set of a store with one drive.
    #[cfg(test)]
    pub(crate) fn only(pool: &Arc<SegmentPool>) -> Arc<Self> {
        Self::new(pool.identity().roster, std::slice::from_ref(pool), 0)
    }

    pub(crate) fn members(&self) -> Guard<Arc<Members>> {
        self.members.load()
    }

    pub(crate) fn is_many(&self) -> bool {
        self.many.is_on()
    }

    pub(crate) async fn until_many(&self) {
        self.many.until(true).await;
    }

    fn update(&self, is_change: bool, edit: impl Fn(&mut Members)) {
        self.members.rcu(|old| {
            let mut new =
                Members { changes: old.changes + u64::from(is_change), ..(**old).clone() };
            edit(&mut new);
            new
        });
    }

    /// Refuses all writes until the next start.
    pub(crate) fn only_read(&self, why: &dyn std::fmt::Display) {
        let why =
            DriveError::TooFew(format!("the store only reads until it is started again: {why}"));
        self.update(true, |members| members.read_only = Some(why.clone()));
    }

    pub(crate) fn is_read_only(&self) -> bool {
        self.members().read_only.is_some()
    }

    /// Takes a drive into service that has returned, or is about to join. `before` is called once
    /// that is certain.
    pub(super) async fn insert(
        &self,
        pool: &Arc<SegmentPool>,
        before: impl FnOnce(),
    ) -> Result<(), DriveError> {
        let (mut turn, mut roster) = (self.turn.lock().await, self.members().roster.clone());
        // The log that it gets from now on must not be taken for one of its own.
        if roster.seats.get_mut(usize::from(pool.slot())).and_then(|it| it.left_at.take()).is_some()
        {
            self.commit(&mut turn, roster, None).await?;
        }
        // The drive was not a member during that commit, or during any since it was opened. It needs
        // the current roster before it gets log, because it may be the only drive that the next start finds.
        let roster = self.members().roster.clone();
        pool.add_marks(self.marks());
        let written =
            pool.run("roster", move |pool| pool.timed(|| pool.write_roster(&roster))).await;
        let written =
            written.ok_or_else(|| DriveError::NotNow("the drive has failed".to_owned()))?;
        written.map_err(|error| DriveError::NotNow(error.to_string()))?;
        before();
        pool.pass_generation(self.generation.load(Ordering::Relaxed));
        self.update(true, |members| drop(members.pools.insert(pool.slot(), Arc::clone(pool))));
        Ok(())
    }

    pub(crate) fn marks(&self) -> u64 {
        self.marks.load(Ordering::SeqCst)
    }

    /// Writes marks to so many drives that every start finds them.
    pub(crate) async fn mark(&self, bits: u64) -> Result<(), DriveError> {
        let mut turn = self.turn.lock().await;
        loop {
            let members = self.settle(&mut turn).await?;
            let serving = members.in_service().count();
            for pool in members.pools.values() {
                if !pool.has_failed() {
                    pool.add_marks(bits);
                }
            }
            match write(&members, &members.roster, &[&members.roster]).await {
                Ok(()) => break,
                // A drive has just failed, and the other one of a pair can go on alone.
                Err(_) if members.in_service().count() < serving => {}
                Err(error) => return Err(error),
            }
        }
        self.marks.fetch_or(bits, Ordering::SeqCst);
        Ok(())
    }

    pub(crate) fn remove(&self, slot: Slot) {
        // It has failed before, which was the change.
        self.update(false, |members| drop(members.pools.remove(&slot)));
    }

    pub(crate) fn durable(&self) -> u64 {
        self.durable.load(Ordering::SeqCst)
    }

    pub(super) fn note_durable(&self, sequence: u64) {
        self.durable.store(sequence, Ordering::SeqCst);
    }

    /// The generation for all copies of the next log segment; `None` with only one drive.
    pub(super) fn next_generation(&self, members: &Members) -> Option<u64> {
        members.roster.is_many().then(|| {
            let next = self.newest_generation(members) + 1;
            self.pass_generation(members, next);
            next
        })
    }

    fn newest_generation(&self, members: &Members) -> u64 {
        let own = members.pools().map(|pool| pool.generation());
        own.fold(self.generation.load(Ordering::Relaxed), u64::max)
    }

    fn pass_generation(&self, members: &Members, counter: u64) {
        self.generation.fetch_max(counter, Ordering::Relaxed);
        members.pools().for_each(|pool| pool.pass_generation(counter));
    }

    /// Writes the numbers of a start to the drives, and only then its roster: otherwise a start
    /// that got no further than one drive could outrank a later one that has not seen it.
    pub(crate) async fn begin(&self, start: Start, mut roster: Roster) -> Result<(), DriveError> {
        let (mut turn, members) = (self.turn.lock().await, self.members.load_full());
        let Start { term, mark, .. } = start;
        (turn.start, turn.epoch) = (start, RosterEpoch { term, counter: 0 });
        if !roster.is_many() {
            return Ok(());
        }
        let after = self.newest_generation(&members).max(roster.start.generation + GENERATIONS);
        roster.start = StartNumber { term, generation: after + mark % GENERATIONS };
        let mut numbered = Roster { start: roster.start, ..members.roster.clone() };
        let is_planted =
            members.pools().any(|it| it.planted().is(PlantedBug::StartNumberNotWritten));
        if is_planted && numbered == roster {
            self.pass_generation(&members, roster.start.generation);
            return Ok(());
        }
        numbered.starts.add(start);
        write(&members, &numbered, &[&roster]).await?;
        self.pass_generation(&members, roster.start.generation);
        self.commit(&mut turn, roster, None).await
    }

    /// The members, once the log may be written on them. The one that is left of a pair writes down
    /// here that it is alone.
    pub(super) async fn ready(&self) -> Result<Arc<Members>, DriveError> {
        let mut turn = self.turn.lock().await;
        self.settle(&mut turn).await
    }

    async fn settle(&self, turn: &mut Turn) -> Result<Arc<Members>, DriveError> {
        loop {
            let members = self.members.load_full();
            let (mut roster, serving) = (members.roster.clone(), members.in_service().count());
            members.may_write()?;
            if members.is_left_alone() {
                roster.go_on_with(self.durable(), |slot| members.serves(slot));
            } else if !turn.is_unsettled {
                return Ok(members);
            }
            let committed = self.commit(turn, roster, None).await;
            if members.in_service().count() == serving {
                committed?;
            }
        }
    }

    /// Stops counting the drives that are away, if too few are left to write. This process had a
    /// quorum and the drives in service have all changes, so the missing drives are too few to have
    /// been written to by another one.
    pub(crate) async fn go_on_degraded(&self) -> Result<(), DriveError> {
        let (mut turn, members) = (self.turn.lock().await, self.members.load_full());
        members.may_grow()?;
        if members.may_write().is_ok() {
            return Ok(());
        }
        let mut roster = members.roster.clone();
        roster.go_on_with(self.durable(), |slot| members.serves(slot));
        self.commit(&mut turn, roster, None).await
    }

    /// Changes the roster. `edit` may refuse; nothing else changes it meanwhile.
    pub(crate) async fn change<E: From<DriveError>>(
        &self,
        edit: impl FnOnce(&Members, &mut Roster) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut turn = self.turn.lock().await;
        let members = self.settle(&mut turn).await?;
        let mut roster = members.roster.clone();
        edit(&members, &mut roster)?;
        if roster != members.roster {
            self.commit(&mut turn, roster, Some(&members.roster)).await?;
        }
        Ok(())
    }

    async fn commit(
        &self,
        turn: &mut Turn,
        mut roster: Roster,
        old: Option<&Roster>,
    ) -> Result<(), DriveError> {
        let members = self.members.load_full();
        // A higher floor is true whether or not a start finds it, and nothing relies on the pace.
        let Roster { log_floor, pace, .. } = roster;
        let is_change = old.is_none_or(|old| roster != Roster { log_floor, pace, ..old.clone() });
        turn.epoch.counter += 1;
        turn.is_unsettled = is_change;
        self.update(is_change, |_| ());
        roster.epoch = turn.epoch;
        if roster.is_many() {
            let generation = self.newest_generation(&members);
            self.pass_generation(&members, generation);
            roster.start = StartNumber { term: turn.epoch.term, generation };
            roster.starts.add(turn.start);
        }
        write(&members, &roster, &[&roster, old.unwrap_or(&roster)]).await?;
        turn.is_unsettled = false;
        self.many.turn(roster.is_many());
        self.update(is_change, |members| members.roster.clone_from(&roster));
        Ok(())
    }
}

/// Writes a roster to every drive. Fails unless a quorum of each of `quorums` has it.
async fn write(members: &Members, roster: &Roster, quorums: &[&Roster]) -> Result<(), DriveError> {
    let writes = members.pools().filter(|pool| !pool.has_failed()).enumerate().map(|(at, pool)| {
        let roster = roster.clone();
        pool.run("roster", move |pool| {
            if at == 0 || !pool.planted().is(PlantedBug::RosterOnOneDrive) {
                let written = pool.timed(|| pool.write_roster(&roster));
                written.inspect_err(|error| pool.judge("drive.id", error)).ok()?;
            }
            Some(pool.slot())
        })
    });
    let written: Vec<Slot> = join_all(writes).await.into_iter().flatten().flatten().collect();
    let has_it = |it: &&Roster| it.counted().filter(|slot| written.contains(slot)).count();
    if quorums.iter().all(|roster| has_it(roster) > roster.parity.into()) {
        return Ok(());
    }
    // By their slots, because any client may read this.
    let others = roster.slots().filter(|slot| !written.contains(slot)).map(|slot| slot.to_string());
    Err(DriveError::TooFew(format!(
        "too few drives could be written to; these are missing, or have no byte free: {}",
        others.collect::<Vec<_>>().join(", ")
    )))
}

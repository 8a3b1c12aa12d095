//! The mover: compares each extent's row with where its shards should be, and makes it so.
//!
//! ```text
//! count ─► last copies ─► reduced ─► drains, new parity, balance ─► count ─► roster
//! each:    read, verify ─► write the new shards, flush ─► swap the row ─► release the others
//! ```
//!
//! Healing, draining, growing and balancing are this one job. It keeps nothing of its own: what is
//! left to do follows from the rows and the drive indexes, so a start begins with a count, unless it
//! has restored that of a clean stop. It has a thread, on which it may block.

pub(crate) mod budget;
pub(super) mod damage;
mod packed;
pub(super) mod plan;
pub(super) mod tally;
mod unmarked;
pub(super) mod verify;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId};

use self::budget::Reserve;
use self::damage::KnownDamage;
use self::packed::PackedShards;
use self::plan::{Balance, Move, Plan, Shards, Situation, Urgency};
use self::tally::{Content, Level, Tallies};
pub(crate) use self::unmarked::count_unmarked;
use super::cluster::throttle;
use super::{JobError, damaged, headless, reclaim, roster};
use crate::drive::members::Stamp;
use crate::error::chain;
use crate::extents::{Census, Extent, Layout, Moved, Moving};
use crate::format::roster::Slot;
use crate::jobs::{self, Step};
use crate::metadata::command::MovedExtent;
use crate::metadata::{Command, MetadataError};
use crate::planted::PlantedBug;
use crate::ports::ReadError;
use crate::store::Store;

/// One command swaps the extents of so many fragments.
const STEP_FRAGMENTS: u64 = 16;
/// So many passes are remembered.
const HISTORY: usize = 10;
/// What could not be mended is looked at again after so many times the duration of a count.
pub(super) const RETRY: u32 = 10;

/// Moves until the store closes.
pub(super) async fn run(store: Store) {
    let mut mover = Mover::new(store.clone());
    mover.resume();
    loop {
        let stamp = store.drive_ports().members().stamp();
        let step = Step::begin();
        match mover.turn().await {
            Ok(()) => step.succeed(),
            Err(_) if store.is_closing() || stamp != store.drive_ports().members().stamp() => {
                step.postpone();
            }
            Err(error) => {
                let error = chain(&*error);
                tracing::warn!(error, "extents could not be moved; this will be retried");
                step.fail(&error);
                store.sleep(store.limits().look_every * RETRY).await;
            }
        }
        store.sleep(store.limits().look_every / 2).await;
    }
}

pub(super) struct Mover {
    store: Store,
    /// The members that it works for. It begins again when they change.
    stamp: Stamp,
    /// Shards that drives list as damaged, and that it has seen.
    listed: KnownDamage,
    retry_at: Option<Duration>,
    was_paused: bool,
}

/// The result of looking at all extents.
#[derive(Default)]
struct Count {
    census: Census,
    tallies: Tallies,
    /// Bytes to write.
    work: BTreeMap<Urgency, u64>,
    unreadable: BTreeMap<ExtentId, GroupId>,
}

impl Mover {
    pub(super) fn new(store: Store) -> Self {
        let (stamp, listed, retry_at, was_paused) = Default::default();
        Self { store, stamp, listed, retry_at, was_paused }
    }

    /// Continues from a restored count. A pass is then needed only if there is something to move.
    fn resume(&mut self) {
        let census = self.store.extents().census().clone();
        let Some(stamp) = census.stamp.filter(|_| census.is_restored) else { return };
        self.stamp = stamp;
        let balance = Situation::of(&self.store).balance(self.store.limits().segment_len);
        self.retry_at = (census.has_work || balance.is_due()).then(|| self.now());
    }

    pub(super) async fn turn(&mut self) -> Result<(), JobError> {
        let store = &self.store.clone();
        let stamp = store.drive_ports().members().stamp();
        if std::mem::replace(&mut self.stamp, stamp) != stamp {
            store.extents().doubt_unfinished();
        }
        if let Some(supplied) = store.extents().take_supplied()? {
            return self.write_supplied(&supplied.extents).await;
        }
        reclaim::update(store);
        self.listed.refresh(store).await?;
        // An error only keeps the drained drive from leaving; healing and moving go on.
        let verified = verify::metadata_for_drain(store).await;
        let is_paused = store.drive_ports().members().pace() == 0;
        let is_resumed = std::mem::replace(&mut self.was_paused, is_paused) && !is_paused;
        let is_due = self.retry_at.is_some_and(|at| is_resumed || at <= self.now());
        if is_due || !store.extents().is_counted() {
            let passed = self.pass().await;
            let moving = store.extents().census().moving;
            record_pass(store, moving);
            passed?;
        }
        if store.drive_ports().members().may_write().is_ok() {
            headless::discard(store).await?;
            roster::commit_update(store).await?;
        }
        verified
    }

    /// Gives new shards to extents whose bytes a restore has supplied.
    async fn write_supplied(&self, extents: &[Extent]) -> Result<(), JobError> {
        self.store.extents().census().has_begun_moves = true;
        for some in extents.chunks(self.store.limits().sweep_rows as usize) {
            let mut situation = Situation::of(&self.store);
            let targets = self.store.extents().targets()?;
            let members = self.store.drive_ports().members();
            let lacks_drives = members.away().any(|slot| !members.roster.is_draining(slot));
            let reserve = Reserve::for_restore(lacks_drives);
            let mut moves = Vec::new();
            for extent in some {
                let shards = situation.shards(extent).await;
                moves.extend(situation.budget.plan_restore(&targets, extent, shards, reserve));
            }
            if !moves.is_empty() {
                self.move_some(moves, &situation).await?;
            }
        }
        Ok(())
    }

    /// Whether extents that are this urgent have to wait.
    fn is_paused(&self, urgency: Urgency) -> bool {
        urgency != Urgency::LastCopy && self.store.drive_ports().members().pace() == 0
    }

    /// Gives way to clients, after it has worked for so long. A change of the drives ends the rest.
    async fn rest(&self, worked: Duration) {
        let (store, began) = (&self.store, self.now());
        while let members = store.drive_ports().members().clone()
            && members.stamp() == self.stamp
            && let Some(pause) = throttle::pause_after(worked, members.pace())
            && let left = (began + pause).saturating_sub(self.now())
            && !left.is_zero()
        {
            drop(members);
            store.sleep(left.min(store.limits().look_every)).await;
        }
    }

    fn now(&self) -> Duration {
        self.store.world().clock.monotonic()
    }

    async fn pass(&mut self) -> Result<(), JobError> {
        let store = &self.store.clone();
        store.extents().begin_count();
        self.retry_at = Some(self.now());
        if !store.local().log.segments.weak().is_empty() {
            // A log segment can retire only after a later one was begun. Reads need no log.
            let _ = store.propose(GroupId::SYSTEM, Command::MoveExtents(Vec::new())).await;
        }
        let (began, mut count) = (self.now(), self.count().await?);
        let took = self.now().saturating_sub(began);
        let due = count.work.iter().filter(|(urgency, _)| !self.is_paused(**urgency));
        if let Some(expected) = due.map(|(_, bytes)| *bytes).reduce(|sum, bytes| sum + bytes) {
            store.extents().census().moving = Some(Moving { expected, ..Moving::default() });
            store.extents().census().has_begun_moves = true;
            for urgency in count.work.keys() {
                self.move_all(*urgency).await?;
            }
            count = self.count().await?;
        }
        let Count { census, work, .. } = count;
        let is_whole = store.drive_ports().members().away().next().is_none();
        let is_done =
            is_whole && work.is_empty() && census.redundancy.is_full() && !census.lacks_room;
        self.retry_at =
            (!is_done).then(|| self.now() + took.max(store.limits().look_every) * RETRY);
        Ok(())
    }

    /// The next extents of a walk through all groups; none at its end.
    async fn page(&self, walk: &mut Walk) -> Result<Vec<Extent>, JobError> {
        let (store, limits) = (&self.store, self.store.limits());
        store.world().runtime.pause().await;
        jobs::progress();
        if store.is_closing() || store.drive_ports().members().stamp() != self.stamp {
            return Err("the drives have changed".into());
        }
        let most = (limits.sweep_rows, STEP_FRAGMENTS * limits.fragment_max as u64);
        while let Some(&group) = walk.groups.last() {
            let page = Extent::page(&store.view(group), group, (walk.after, walk.before), most)?;
            walk.after = page.last().map(|extent| extent.id);
            if walk.after.is_some() {
                return Ok(page);
            }
            walk.groups.pop();
        }
        Ok(Vec::new())
    }

    /// Looks at every extent, and publishes what it has found.
    async fn count(&self) -> Result<Count, JobError> {
        let (store, mut count, mut walk) = (&self.store, Count::default(), Walk::new(&self.store));
        while let page @ [_, ..] = &self.page(&mut walk).await?[..] {
            let situation = Situation::of(store);
            for extent in page {
                self.count_one(extent, &situation, &mut walk, &mut count).await?;
            }
        }
        damaged::name_only(store, &count.unreadable)?;
        count.census.redundancy = count.tallies.sum();
        count.census.has_work = !count.work.is_empty();
        let mut census = store.extents().census();
        count.census.has_begun_moves = census.has_begun_moves;
        let Census { metadata_verified, moving, moved, history, .. } = std::mem::take(&mut *census);
        let stamp = Some(self.stamp);
        *census =
            Census { stamp, metadata_verified, moving, moved, history, ..count.census.clone() };
        drop(census);
        Ok(count)
    }

    async fn count_one(
        &self,
        extent: &Extent,
        situation: &Situation,
        walk: &mut Walk,
        count: &mut Count,
    ) -> Result<(), JobError> {
        let shards = situation.shards(extent).await;
        let mut urgency = situation.urgency(&shards);
        let is_readable = shards.spare.is_some() || is_readable(&self.store, extent).await?;
        let mut contents = Content::of(&self.store.view(extent.group), extent.id)?;
        if !is_readable {
            Content::find_survivors(&mut contents, &self.store, extent, &shards.whole, true).await;
        }
        if contents.is_empty() {
            return Ok(());
        }
        let is_skipped = self.store.limits().planted.is(PlantedBug::SkipCountedAsHealed);
        match walk.plan(situation, extent, &shards) {
            _ if is_skipped => urgency = Urgency::Safe,
            Plan::Move(to) if is_readable => {
                *count.work.entry(urgency).or_default() += bytes(extent, &to, &shards);
            }
            Plan::NoRoom => count.census.lacks_room = true,
            _ => {}
        }
        let level = match urgency {
            _ if !is_readable => Level::Unreadable,
            Urgency::LastCopy => Level::LastCopy,
            Urgency::Reduced => Level::Reduced,
            Urgency::Safe => Level::Full,
        };
        let lost = count.tallies.add_contents(level, extent, contents);
        count.census.needs_rescue |= is_readable && shards.spare.is_none();
        count.census.named.extend(&extent.layout.drives);
        if !is_readable {
            Arc::make_mut(&mut count.census.unreadable).insert(extent.id);
        }
        for id in lost {
            Arc::make_mut(&mut count.census.unreadable).insert(id);
            if count.unreadable.len() < damaged::SHARDS_MAX {
                count.unreadable.insert(id, extent.group);
            }
        }
        Ok(())
    }

    fn row(&self, extent: &Extent) -> Result<Option<Extent>, MetadataError> {
        Extent::get(&self.store.view(extent.group), extent.group, extent.id)
    }

    /// Moves the extents that are this urgent.
    async fn move_all(&self, urgency: Urgency) -> Result<(), JobError> {
        let (store, mut walk) = (&self.store, Walk::new(&self.store));
        while !self.is_paused(urgency)
            && let page @ [_, ..] = &self.page(&mut walk).await?[..]
        {
            let (began, mut situation, mut moves) = (self.now(), Situation::of(store), Vec::new());
            for extent in page {
                let shards = situation.shards(extent).await;
                if situation.urgency(&shards) == urgency
                    && let Plan::Move(to) = walk.plan(&situation, extent, &shards)
                {
                    situation.budget.spend(extent, &to);
                    moves.push(Move { extent, to, shards });
                }
            }
            if moves.is_empty() {
                continue;
            }
            let written = self.move_some(moves, &situation).await?;
            if store.extents().is_in_demand() && urgency != Urgency::LastCopy {
                self.rest(self.now().saturating_sub(began)).await;
            }
            let mut census = store.extents().census();
            census.moved += written;
            let moving = census.moving.get_or_insert_default();
            moving.done += written;
            moving.elapsed += self.now().saturating_sub(began);
        }
        Ok(())
    }

    /// Moves extents of one group. Returns the bytes that it has written.
    async fn move_some(
        &self,
        mut moves: Vec<Move<'_>>,
        situation: &Situation,
    ) -> Result<u64, JobError> {
        let (store, mut queued, mut swaps, mut written) = (&self.store, Vec::new(), Vec::new(), 0);
        verify::kept_shards(store, &mut moves).await?;
        let packed = PackedShards::write(store, &moves).await;
        for planned @ Move { extent: old, to, .. } in &moves {
            let new = Extent { layout: to.clone(), ..(*old).clone() };
            let stripes = store.extents().rewrite(&new, &packed.whole(planned)).await;
            if store.limits().planted.is(PlantedBug::FreedBeforeSwap) {
                self.release(&new, &situation.shards(&new).await.strays).await;
                store.extents().checkpoint().await?;
            }
            queued.push((stripes.ok(), new));
        }
        for (planned, (stripes, new)) in moves.iter().zip(queued) {
            let Move { extent: old, shards, .. } = planned;
            let mut whole = packed.whole(planned);
            if let Some(mut stripes) = stripes {
                whole.extend(stripes.flush().await);
            }
            // One that could not be moved is named all the same: it may have been deleted meanwhile.
            let is_moved = new.layout.shards().all(|shard| whole.contains(&shard));
            written += if is_moved { bytes(old, &new.layout, shards) } else { 0 };
            let from = (old.layout.geometry.to_row().0, old.layout.drives.clone());
            swaps.push(MovedExtent {
                from,
                to: if is_moved { new } else { (*old).clone() }.into_new(),
            });
        }
        // Of two places of a shard, a start keeps the one that the drive index has.
        if moves.iter().any(|it| it.shards.are_replaced(&it.extent.layout, &it.to)) {
            store.extents().checkpoint().await?;
        }
        store.propose(moves[0].extent.group, Command::MoveExtents(swaps)).await?;
        for Move { extent: old, .. } in moves {
            let Some(now) = self.row(old)? else { continue };
            let shards = situation.shards(&now).await;
            if shards.whole.len() == now.layout.drives.len() {
                self.release(&now, &shards.strays).await;
            }
        }
        Ok(written)
    }

    async fn release(&self, extent: &Extent, shards: &[(Slot, u16)]) {
        for (slot, shard) in shards {
            let Some(drive) = self.store.drive_ports().get(*slot) else { continue };
            // The drive handles its own errors, and a shard that stays is a stray in the next count.
            let _ = drive.release_shard(extent.id, *shard).await;
        }
    }
}

/// Shards that are damaged in different stripes still make a whole extent.
pub(crate) async fn is_readable(store: &Store, extent: &Extent) -> Result<bool, ReadError> {
    let mut reader = store.extents().reader(extent.group, extent.whole());
    loop {
        match reader.next().await {
            Some(Ok(_)) => {}
            Some(Err(error @ ReadError::NotNow { .. })) => return Err(error),
            end => return Ok(end.is_none()),
        }
    }
}

/// Logs a pass that has ended, and adds it to the history, if it has written anything.
pub(super) fn record_pass(store: &Store, moving: Option<Moving>) {
    let mut census = store.extents().census();
    census.moving = None;
    if let Some(progress) = moving.filter(|moving| moving.done > 0) {
        let Moving { done, expected, elapsed } = progress;
        tracing::info!(bytes = done, expected, ?elapsed, "shards were moved");
        census.history.insert(0, Moved { ended: store.world().clock.wall(), progress });
        census.history.truncate(HISTORY);
    }
}

/// The bytes that have to be written for an extent to have a layout.
pub(super) fn bytes(extent: &Extent, layout: &Layout, shards: &Shards) -> u64 {
    let new = layout.shards().filter(|shard| !shards.whole.contains(shard));
    new.count() as u64 * layout.geometry.shard_len(extent.len)
}

/// A walk through the extents that existed when it began.
struct Walk {
    groups: Vec<GroupId>,
    after: Option<ExtentId>,
    before: ExtentId,
    balance: Balance,
}

impl Walk {
    fn new(store: &Store) -> Self {
        let balance = Situation::of(store).balance(store.limits().segment_len);
        Self {
            groups: store.data_groups().collect(),
            after: None,
            before: store.extents().next_id(),
            balance,
        }
    }

    fn plan(&mut self, situation: &Situation, extent: &Extent, shards: &Shards) -> Plan {
        match situation.plan(extent, shards) {
            Plan::Stay => self.balance.shift(extent).map_or(Plan::Stay, Plan::Move),
            // Moving shards to emptier drives frees the space that the better layout needs.
            Plan::NoRoom if shards.whole.len() == extent.layout.drives.len() => {
                self.balance.shift(extent).map_or(Plan::NoRoom, Plan::Move)
            }
            plan => plan,
        }
    }
}

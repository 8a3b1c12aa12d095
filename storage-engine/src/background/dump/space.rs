//! The space that dumps need, and the dumps that are written to free space.
//!
//! The log is recycled only after dumps, so a drive without room for them would stay full. Each
//! drive that keeps dumps reserves what they can grow to, and room for one more: a dump is complete
//! before the oldest is deleted. The size of a group's next dump is estimated from above, as that of
//! its last one plus all rows that changed since.
//!
//! Dumps are written earlier than the size of the log asks for in two cases:
//! - **Space is getting scarce.** A dump releases log, and replaces the estimate with the real size.
//! - **Much was deleted**, or the drive is full. Old dumps and held log segments then consist mostly
//!   of dead bytes, and in an idle store nothing else would release them. A *round* writes both dumps
//!   of every group that has changed.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_types::GroupId;

use super::waiting_log;
use crate::commit::KeptDumps;
use crate::drive::log::HeldSegment;
use crate::drive::pool::SegmentPool;
use crate::format::segment::Stream;
use crate::index::IndexError;
use crate::index::dump::{KEPT, most_rows};
use crate::model::all_groups;
use crate::ports::WriteClass;
use crate::store::Store;

/// The next round waits at least this many times as long as the dumps since the last one took.
const REST_FACTOR: u32 = 10;

/// How much a group has changed since its last dump.
#[derive(Clone, Copy, Debug, Default)]
struct Growth {
    /// An estimate of what earlier processes changed after that dump.
    inherited: u64,
    /// The changed bytes of this process that the dump has.
    dumped: u64,
}

/// A dump that is being written.
pub(super) struct Begun {
    group: GroupId,
    changed: u64,
    at: Duration,
}

/// What the dump job knows about space.
pub(super) struct DumpSpace {
    growth: BTreeMap<GroupId, Growth>,
    /// The command that both dumps of each group have to reach in the current round.
    round: BTreeMap<GroupId, u64>,
    last_review: Duration,
    /// The time spent on dumps since then.
    busy: Duration,
    /// The most shards that were stored since the last round.
    peak_shards: u64,
    shards_at_review: u64,
    /// The rows in the dumps that earlier processes wrote, until a round has replaced them. They show
    /// deletes from before the start, which `peak_shards` cannot.
    inherited_rows: u64,
}

impl DumpSpace {
    pub(super) fn new(store: &Store) -> Self {
        let held = store.local().log.held();
        let growth = |group| {
            let (dumps, applied) = (store.dump_book().of(group), applied(store, group));
            let log =
                if applied > dumps.newest { waiting_log(&held, group, &dumps, applied) } else { 0 };
            let file = || store.index(group).file_len().unwrap_or(0).saturating_sub(dumps.bytes);
            (group, Growth { inherited: if log > 0 { log.min(file()) } else { 0 }, dumped: 0 })
        };
        Self {
            growth: all_groups().map(growth).collect(),
            round: BTreeMap::new(),
            last_review: store.world().clock.monotonic(),
            busy: Duration::ZERO,
            peak_shards: 0,
            shards_at_review: 0,
            inherited_rows: 0,
        }
    }

    /// Counts the rows in the dumps that earlier processes wrote.
    pub(super) async fn inspect_dumps(&mut self, store: &Store) {
        let keepers = store.drives().members().keepers();
        for pool in keepers {
            let own = store.clone();
            let count = move |pool: &SegmentPool| {
                let (file_system, folder) = (&pool.world().file_system, pool.paths().dumps());
                let rows = |group| most_rows(file_system, &folder, own.index(group).options());
                all_groups().map(rows).fold(0, u64::saturating_add)
            };
            let rows = pool.run("dump", count).await;
            self.inherited_rows = self.inherited_rows.max(rows.unwrap_or(0));
        }
    }

    /// Called before the view for a dump is taken.
    pub(super) fn begin(store: &Store, group: GroupId) -> Begun {
        Begun { group, changed: changed(store, group), at: store.world().clock.monotonic() }
    }

    pub(super) fn finish(&mut self, store: &Store, begun: &Begun) {
        self.growth.insert(begun.group, Growth { inherited: 0, dumped: begun.changed });
        self.busy += store.world().clock.monotonic().saturating_sub(begun.at);
    }

    fn grown(&self, store: &Store, group: GroupId) -> u64 {
        let Growth { inherited, dumped } = self.growth.get(&group).copied().unwrap_or_default();
        inherited + changed(store, group).saturating_sub(dumped)
    }

    /// The most bytes that the next dump of a group should have.
    pub(super) fn expected(&self, store: &Store, group: GroupId) -> u64 {
        let members = store.drives().members();
        let sizes = members.pools().map(|pool| store.dump_book().on(pool.slot(), group).bytes);
        sizes.max().unwrap_or(0) + self.grown(store, group)
    }

    /// Tells each drive how much space its dumps need.
    pub(super) fn reserve(&self, store: &Store) {
        let expected: Vec<_> = all_groups().map(|it| (it, self.expected(store, it))).collect();
        let members = store.drives().members();
        let mirrors: Vec<_> = all_groups().map(|group| store.index(group).mirror()).collect();
        let to_begin = mirrors.iter().map(|mirror| mirror.known_len()).sum::<u64>()
            + expected.iter().map(|(_, size)| KEPT as u64 * size).sum::<u64>();
        for pool in members.pools() {
            let has_some = mirrors.iter().any(|mirror| mirror.slots().contains(&pool.slot()))
                || all_groups().any(|group| store.dump_book().on(pool.slot(), group).bytes > 0);
            pool.note_space_for_indexes(if has_some { 0 } else { to_begin });
        }
        let keepers = members.keepers();
        for pool in members.pools() {
            let is_keeper = keepers.iter().any(|keeper| keeper.slot() == pool.slot());
            let own =
                expected.iter().map(|(it, size)| (store.dump_book().on(pool.slot(), *it), *size));
            pool.reserve_for_dumps(if is_keeper { need(own) } else { 0 });
        }
    }

    /// The group to dump next for the sake of space, if any.
    pub(super) fn plan(&mut self, store: &Store, held: &[HeldSegment]) -> Option<GroupId> {
        self.round.retain(|group, index| store.dump_book().of(*group).older < *index);
        if self.round.is_empty() && self.is_round_due(store) {
            let targets = all_groups().map(|group| (group, applied(store, group)));
            self.round =
                targets.filter(|(it, index)| store.dump_book().of(*it).older < *index).collect();
        }
        self.round.keys().next().copied().or_else(|| self.most_pressing(store, held))
    }

    /// The group that holds too much log, or too much of the reserve, for the room left. Thresholds
    /// fall with the room, so a drive that fills up gets only a few dumps more.
    fn most_pressing(&self, store: &Store, held: &[HeldSegment]) -> Option<GroupId> {
        let (members, segment_len) = (store.drives().members(), store.limits().segment_len);
        let log_room = members.in_service().map(|pool| pool.room()).max()?;
        let dump_room = members.keepers().iter().map(|pool| pool.room()).min()?;
        // Growth counts in both kept dumps, and in the one that is being written.
        let for_growth: u64 = all_groups().map(|group| 3 * self.grown(store, group)).sum();
        let gain = |group| {
            let dumps = store.dump_book().of(group);
            let log = waiting_log(held, group, &dumps, applied(store, group));
            // It is released only after a second dump, and the log grows while both are written.
            let log = if 3 * log > log_room { log } else { 0 };
            let reserve = if for_growth > dump_room { 3 * self.grown(store, group) } else { 0 };
            let gain = log.max(reserve);
            (gain > segment_len.max(dumps.bytes / 4)).then_some((gain, group))
        };
        all_groups().filter_map(gain).max().map(|(_, group)| group)
    }

    fn is_round_due(&mut self, store: &Store) -> bool {
        let (now, drives) = (store.world().clock.monotonic(), store.drives().serving());
        let rows = drives.iter().flat_map(|drive| drive.shards().segments());
        let (shards, live) = rows.fold((0, 0), |(shards, live), (_, row)| {
            (shards + u64::from(row.live_records), live + row.live_bytes)
        });
        self.peak_shards = self.peak_shards.max(shards);
        if now < self.last_review + store.limits().trim_after.max(self.busy * REST_FACTOR) {
            return false;
        }
        (self.last_review, self.busy) = (now, Duration::ZERO);
        let before = std::mem::replace(&mut self.shards_at_review, shards);
        let members = store.drives().members();
        let (copies, segment_len) = (members.copies() as u64, store.limits().segment_len);
        let dumps = all_groups().map(|group| store.dump_book().of(group));
        let dumps = copies * dumps.map(|it| it.bytes + it.older_bytes).sum::<u64>();
        let is_smaller = shards < self.peak_shards / 4 * 3
            || (self.inherited_rows > 0
                && estimated_rows(store).is_ok_and(|rows| rows < self.inherited_rows / 4 * 3));
        // Not while the deletes go on: the dumps would be outdated at once.
        let has_shrunk = is_smaller && shards >= before - before / 100;
        let dead_log = dead_log(store);
        let is_due = !members.are_enough(|pool| pool.has_room(Stream::Bulk, WriteClass::Normal))
            || (has_shrunk && dumps + dead_log > 2 * copies * segment_len)
            || dead_log > (3 * copies * segment_len).max(dumps).max(live / 4);
        if is_due {
            (self.peak_shards, self.inherited_rows) = (shards, 0);
        }
        is_due
    }
}

fn applied(store: &Store, group: GroupId) -> u64 {
    store.index(group).status().applied.index
}

fn changed(store: &Store, group: GroupId) -> u64 {
    store.checkpoints().changed_bytes(group, store.index(group))
}

/// Roughly how many rows all groups have. Changes since the last checkpoint count as new rows,
/// unless they are removals.
fn estimated_rows(store: &Store) -> Result<u64, IndexError> {
    let rows = |group| {
        let index = store.index(group);
        let (status, count) = (index.status(), index.row_count()?);
        let changes = (status.active.rows + status.frozen.rows) as u64;
        Ok((count.stored + changes).saturating_sub(2 * count.removed))
    };
    all_groups().map(rows).sum()
}

/// The bytes in the segments of the log, on all drives, that are not live shards.
fn dead_log(store: &Store) -> u64 {
    let mut dead = 0;
    for (slot, id) in store.local().log.segments.files() {
        let Some(drive) = store.drives().get(slot) else { continue };
        let len = drive.pool().segment(id).map_or(0, |info| info.len);
        dead += len.saturating_sub(drive.shards().segment(id).map_or(0, |row| row.live_bytes));
    }
    dead
}

/// The further space that a drive needs, given the dumps that it has of each group and the expected
/// size of the next one.
fn need(groups: impl Iterator<Item = (KeptDumps, u64)> + Clone) -> u64 {
    let growth = |(kept, size): (KeptDumps, u64)| {
        size.saturating_sub(kept.bytes) + size.saturating_sub(kept.older_bytes)
    };
    groups.clone().map(growth).sum::<u64>() + groups.map(|(_, size)| size).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drive_needs_room_for_the_growth_of_all_dumps_and_for_one_more() {
        let kept = |older, newest| KeptDumps::default().add(1, older).add(2, newest);
        let of = |groups: &[(KeptDumps, u64)]| need(groups.iter().copied());
        assert_eq!(of(&[(kept(100, 100), 100), (kept(30, 30), 30)]), 100);
        assert_eq!(of(&[(kept(50, 100), 120), (kept(30, 30), 31)]), 70 + 20 + 2 + 120);
        assert_eq!(of(&[(KeptDumps::default(), 40)]), 120);
        assert_eq!(of(&[(kept(900, 10), 10)]), 10);
    }
}

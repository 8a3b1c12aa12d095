//! Moves small extents from their copies into erasure-coded packs, and the remaining members of sparse
//! packs into new ones (`docs/decisions/0062-packs.md`).
//!
//! ```text
//! read, verify ─► write the pack, flush ─► commit the rows ─► gc releases the copies or the old pack
//! ```
//!
//! Until its command, a pack is like an unfinished upload, and the job keeps nothing of its own. So it
//! can stop anywhere. It has a thread, on which it may block.

mod scan;
pub(crate) mod write;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId};
use futures::future::try_join_all;

use self::scan::Scan;
use super::cluster::throttle;
use crate::extents::Place;
use crate::format::crc64;
use crate::format::geometry::Geometry;
use crate::jobs::{self, Step};
use crate::metadata::rows::{ExtentRow, ExtentRun, PackRow, SPARSE_PACKS};
use crate::metadata::{MetadataError, query};
use crate::store::Store;

/// So many packs are written at once, and share their flushes.
const PACKS_AT_ONCE: usize = 8;
/// So many members of each are read at once.
const READS_AT_ONCE: usize = 8;
/// After this many rounds, about a day, all rows are scanned again. That finds the extents that could not
/// be read earlier, and those that were committed late.
const ROUNDS_PER_SCAN: u32 = 2_880;

/// Packs until it is dropped. Unless garbage collection runs, packing would only take space, so then it
/// only rescues the members of unreadable packs.
pub(super) async fn run(store: Store, collects: bool) {
    let mut packers: BTreeMap<GroupId, Packer> = BTreeMap::new();
    let mut last_round = store.world().clock.monotonic();
    let mut last_scan = last_round;
    // A failed round loses its place in the scan, so it must not be repeated every second.
    let mut backoff = Duration::ZERO;
    loop {
        jobs::pause(store.sleep(store.limits().look_every)).await;
        let now = store.world().clock.monotonic();
        let delay = if lacks_space(&store) { backoff } else { store.limits().packing_delay };
        if now.saturating_sub(last_round) < delay {
            continue;
        }
        if now.saturating_sub(last_scan) >= store.limits().packing_delay * ROUNDS_PER_SCAN {
            packers.clear();
            last_scan = now;
        }
        let step = Step::begin();
        let mut result = Ok(());
        for group in store.data_groups() {
            let mut packer =
                packers.remove(&group).unwrap_or_else(|| Packer::new(&store, group, collects));
            match packer.round().await {
                Ok(()) => drop(packers.insert(group, packer)),
                // A new one finds again what this one has not packed.
                Err(error) => result = Err(error),
            }
        }
        backoff = match result {
            Ok(()) => Duration::ZERO,
            Err(_) => {
                (2 * backoff).max(store.limits().look_every).min(store.limits().packing_delay)
            }
        };
        match result {
            Ok(()) => step.succeed(),
            Err(MetadataError::DriveFull | MetadataError::TooFewDrives(_)) => step.postpone(),
            Err(error) => step.fail_unless_transient(error.kind(), &error),
        }
        last_round = store.world().clock.monotonic();
    }
}

/// Whether writers wait for the space that packing frees. A cluster's nodes fill up evenly, so the
/// leader's own drives stand for all.
fn lacks_space(store: &Store) -> bool {
    !store.drives().members().are_enough(|pool| !pool.is_space_wanted())
}

/// An extent that waits for a pack.
#[derive(Clone, Copy)]
struct Candidate {
    id: ExtentId,
    len: u64,
}

/// The members of a pack that is not written yet.
#[derive(Default)]
struct Batch {
    members: Vec<Candidate>,
    len: u64,
}

/// Which packs lose their members to new ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Repack {
    /// More than a quarter is deleted.
    Sparse,
    /// More than an eighth is deleted, which is worth the work only if space is scarce.
    Thin,
    /// Sparse ones, even if [their members then take more space](Packer::would_use_up_space).
    LastResort,
    /// They have lost too many shards, but some members are still readable on the others.
    Unreadable,
}

/// The job's work in one group.
struct Packer {
    store: Store,
    group: GroupId,
    scan: Scan,
    /// Only the last can take more members.
    waiting: Vec<Batch>,
    collects: bool,
    /// Whether it is moving members that have no redundancy, which is never throttled.
    is_rescuing: bool,
    /// Thin packs have no mark, so each round searches only some packs: those after this one.
    thin_cursor: Option<ExtentId>,
}

impl Packer {
    fn new(store: &Store, group: GroupId, collects: bool) -> Self {
        Self {
            store: store.urgent(),
            group,
            scan: Scan::new(store, group),
            waiting: Vec::new(),
            collects,
            is_rescuing: false,
            thin_cursor: None,
        }
    }

    /// The geometry of new packs; `None` if none may be written now.
    fn geometry(&self) -> Option<Geometry> {
        self.store.extents().pack_geometry()
    }

    /// Whether packs that can wait should be written now, with this geometry.
    fn is_good_time(&self, geometry: Geometry) -> bool {
        // Otherwise they would get fewer shards, or a lower parity, than they could have.
        let is_widest = self.store.extents().has_all_drives() && self.geometry() == Some(geometry);
        geometry.is_coded()
            && is_widest
            && self.store.drives().members().targets().all(|pool| pool.may_rewrite())
    }

    fn is_paused(&self) -> bool {
        throttle::percent(&self.store) == 0
    }

    async fn round(&mut self) -> Result<(), MetadataError> {
        let Some(geometry) = self.geometry() else { return Ok(()) };
        // One stripe, so that each shard is one fragment, and repacking rewrites little at a time.
        let pack_len = geometry.stripe_len();
        self.is_rescuing = true;
        let mut must_finish = self.repack(Repack::Unreadable, pack_len).await?;
        self.is_rescuing = false;
        if self.collects {
            must_finish |= self.repack(Repack::Sparse, pack_len).await?;
            while self.is_good_time(geometry)
                && !self.is_paused()
                && let Some(candidates) = self.scan.next_page(&self.store)?
            {
                self.add(candidates, pack_len).await?;
            }
            if self.is_good_time(geometry) {
                must_finish |= self.repack(Repack::Thin, pack_len).await?;
            }
            if !must_finish {
                must_finish = self.repack(Repack::LastResort, pack_len).await?;
            }
        }
        // A few small objects are not worth a pack, and wait for more.
        let members_max = self.members_max();
        let is_small =
            |last: &Batch| last.len < pack_len / 4 && last.members.len() <= members_max / 4;
        let unfinished = self.waiting.pop_if(|last| !must_finish && is_small(last));
        self.write_waiting().await?;
        self.waiting.extend(unfinished);
        Ok(())
    }

    /// Whether such packs should be searched for now. Deletes must free space whatever the throttle is.
    fn wants(&self, which: Repack) -> bool {
        match which {
            Repack::Sparse => !self.is_paused() || lacks_space(&self.store),
            Repack::Thin => lacks_space(&self.store),
            Repack::LastResort => self.store.extents().admit().is_err(),
            Repack::Unreadable => !self.store.extents().census().unreadable.is_empty(),
        }
    }

    /// Moves the readable members out of such packs. Returns whether it found any.
    async fn repack(&mut self, which: Repack, pack_len: u64) -> Result<bool, MetadataError> {
        let unreadable = Arc::clone(&self.store.extents().census().unreadable);
        let (prefix, mut after, most) = match which {
            Repack::Sparse | Repack::LastResort => (SPARSE_PACKS, None, usize::MAX),
            Repack::Thin => (PackRow::PREFIX, self.thin_cursor, self.members_max()),
            Repack::Unreadable => (PackRow::PREFIX, None, usize::MAX),
        };
        let mut has_found = false;
        for _ in 0..most {
            if !self.wants(which) {
                break;
            }
            let view = self.store.view(self.group);
            after = query::next_pack(&view, prefix, after)?;
            let Some(pack) = after else { break };
            let is_chosen = match which {
                Repack::Sparse | Repack::Thin => {
                    let row = query::get::<ExtentRow>(&view, &pack.to_bytes())?;
                    let row = row.filter(|row| which == Repack::Sparse || row.is_thin());
                    !unreadable.contains(pack)
                        && row.is_some_and(|row| !self.would_use_up_space(pack, &row))
                }
                Repack::LastResort => !unreadable.contains(pack),
                Repack::Unreadable => unreadable.contains(pack),
            };
            let members = if is_chosen { query::members(&view, pack)? } else { Vec::new() };
            drop(view);
            let readable = members.iter().filter(|member| !unreadable.contains(member.id));
            let candidates: Vec<_> =
                readable.map(|it| Candidate { id: it.id, len: it.place.len }).collect();
            has_found |= !candidates.is_empty();
            self.add(candidates, pack_len).await?;
        }
        if which == Repack::Thin {
            self.thin_cursor = after;
        }
        Ok(has_found)
    }

    /// While some drives are full, a new pack has fewer and larger shards. Repacking then costs the other
    /// drives more than it frees there, and could take the space that all further repacking needs.
    fn would_use_up_space(&self, pack: ExtentId, row: &ExtentRow) -> bool {
        let extents = self.store.extents();
        let waiting: u64 = self.waiting.iter().map(|it| it.len).sum();
        let ample = 2 * extents.headroom() + waiting;
        if extents.headroom() == 0
            || self.store.drives().members().are_enough(|pool| pool.room() >= ample)
        {
            return false;
        }
        let old = Geometry::of_row(row.geometry, row.code, row.drives.len());
        let new = extents.place(pack, true).ok();
        old.zip(new).is_some_and(|(old, new)| {
            new.geometry.data < old.data
                && new.geometry.shard_len(row.live) > old.shard_len(row.len)
        })
    }

    fn members_max(&self) -> usize {
        self.store.limits().sweep_rows as usize
    }

    async fn add(
        &mut self,
        candidates: Vec<Candidate>,
        pack_len: u64,
    ) -> Result<(), MetadataError> {
        for candidate in candidates {
            let is_full = |last: &Batch| {
                last.len + candidate.len > pack_len || last.members.len() >= self.members_max()
            };
            if self.waiting.last().is_none_or(is_full) {
                if self.waiting.len() >= PACKS_AT_ONCE {
                    self.write_waiting().await?;
                }
                self.waiting.push(Batch::default());
            }
            let last = self.waiting.last_mut().expect("one was just added");
            last.members.push(candidate);
            last.len += candidate.len;
        }
        jobs::progress();
        self.store.world().runtime.pause().await;
        Ok(())
    }

    /// Writes all waiting packs, and then pauses as the throttle requires.
    async fn write_waiting(&mut self) -> Result<(), MetadataError> {
        let (waiting, store) = (std::mem::take(&mut self.waiting), &self.store);
        let now = || store.world().clock.monotonic();
        let began = now();
        // A pack frees nothing before it is committed. If several shared the last space, each could
        // fail halfway, in every round.
        let at_once = if lacks_space(store) { 1 } else { PACKS_AT_ONCE };
        for batches in waiting.chunks(at_once) {
            let writes: Vec<_> = batches.iter().map(|it| self.write_pack(&it.members)).collect();
            try_join_all(writes).await?;
        }
        let ended = now();
        while let Some(pause) =
            throttle::pause_after(ended.saturating_sub(began), throttle::percent(store))
            && let left = (ended + pause).saturating_sub(now())
            && !left.is_zero()
            && !self.is_rescuing
            && !lacks_space(store)
        {
            jobs::pause(store.sleep(left.min(store.limits().look_every))).await;
        }
        Ok(())
    }

    async fn write_pack(&self, candidates: &[Candidate]) -> Result<(), MetadataError> {
        let mut members = Vec::new();
        for some in candidates.chunks(READS_AT_ONCE) {
            let reads: Vec<_> = some.iter().map(|candidate| self.read(*candidate)).collect();
            members.extend(try_join_all(reads).await?.into_iter().flatten());
        }
        write::pack(&self.store, self.group, members).await
    }

    /// `None` if it was deleted, or cannot be read. Damage is the rebalancer's to repair and report.
    async fn read(&self, candidate: Candidate) -> Result<Option<write::Member>, MetadataError> {
        let (Candidate { id, len }, store, group) = (candidate, &self.store, self.group);
        let (from, checksum) = match Place::get(&store.view(group), group, id)? {
            Some(Place::Shards(extent)) => (None, Some(extent.crc64)),
            // The read verifies a member with this checksum, but a copy only with its own.
            Some(Place::InPack(member)) => (Some(member.pack), None),
            Some(Place::InTier(_)) | None => return Ok(None),
        };
        let run = ExtentRun { extent: id, offset: 0, len };
        let bytes = store.extents().read_small(group, run, false).await.ok();
        let bytes = bytes.filter(|bytes| checksum.is_none_or(|it| it == crc64(bytes)));
        // Copied, because they may be in a much larger buffer.
        Ok(bytes.map(|bytes| write::Member { id, from, bytes: bytes.to_vec() }))
    }
}

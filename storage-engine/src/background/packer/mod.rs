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
use crate::metadata::rows::{ExtentRun, PackRow, SPARSE_PACKS};
use crate::metadata::{MetadataError, query};
use crate::model::topology::SPACE_LEVEL;
use crate::store::Store;

/// So many packs are written at once, and share their flushes.
const PACKS_AT_ONCE: usize = 8;
/// So many members of each are read at once.
const READS_AT_ONCE: usize = 8;

/// Packs until it is dropped.
pub(super) async fn run(store: Store) {
    let mut packers: BTreeMap<GroupId, Packer> = BTreeMap::new();
    let mut last_round = store.world().clock.monotonic();
    loop {
        jobs::pause(store.sleep(store.limits().look_every)).await;
        let now = store.world().clock.monotonic();
        if now.saturating_sub(last_round) < store.limits().packing_delay && !lacks_space(&store) {
            continue;
        }
        let step = Step::begin();
        let mut result = Ok(());
        for group in store.data_groups() {
            let mut packer = packers.remove(&group).unwrap_or_else(|| Packer::new(&store, group));
            match packer.round().await {
                Ok(()) => drop(packers.insert(group, packer)),
                // A new one finds again what this one has not packed.
                Err(error) => result = Err(error),
            }
        }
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

/// The job's work in one group.
struct Packer {
    store: Store,
    group: GroupId,
    scan: Scan,
    /// The members of the next packs. Only the last can take more.
    waiting: Vec<Vec<Candidate>>,
    /// The bytes of the last of those.
    last_len: u64,
}

impl Packer {
    fn new(store: &Store, group: GroupId) -> Self {
        let scan = Scan::new(store, group);
        Self { store: store.urgent(), group, scan, waiting: Vec::new(), last_len: 0 }
    }

    /// The geometry of new packs; `None` if none may be written now.
    fn geometry(&self) -> Option<Geometry> {
        let is_allowed = self.store.level() >= SPACE_LEVEL && self.pace() > 0;
        is_allowed.then(|| self.store.extents().pack_geometry()).flatten()
    }

    /// The share of its time that it works, in percent.
    fn pace(&self) -> u32 {
        match self.store.cluster() {
            Some(_) => throttle::percent(&self.store).into(),
            None => self.store.drives().members().pace().into(),
        }
    }

    async fn round(&mut self) -> Result<(), MetadataError> {
        let Some(geometry) = self.geometry() else { return Ok(()) };
        // One stripe, so that each shard is one fragment, and repacking rewrites little at a time.
        let pack_len = geometry.stripe_len();
        let mut must_finish = self.repack(PackRow::PREFIX, pack_len).await?;
        if geometry.is_coded() {
            must_finish |= self.repack(SPARSE_PACKS, pack_len).await?;
            // Otherwise the packs would get fewer shards, or a lower parity, than they could have.
            while self.store.extents().has_all_drives()
                && self.geometry() == Some(geometry)
                && let Some(candidates) = self.scan.next_page(&self.store)?
            {
                self.add(candidates, pack_len).await?;
            }
        }
        // A few small objects are not worth a pack, and wait for more.
        let is_worth_it = self.last_len >= pack_len / 4
            || self.waiting.last().is_some_and(|last| last.len() > self.members_max() / 4);
        let unfinished = self.waiting.pop_if(|_| !must_finish && !is_worth_it);
        self.write_waiting().await?;
        self.last_len = unfinished.iter().flatten().map(|member| member.len).sum();
        self.waiting.extend(unfinished);
        Ok(())
    }

    /// Moves the members out of sparse packs or, with the prefix of all packs, out of those that have
    /// lost too many shards: some members are still readable on the others. Returns whether it found any.
    async fn repack(&mut self, prefix: &[u8], pack_len: u64) -> Result<bool, MetadataError> {
        let unreadable = Arc::clone(&self.store.extents().census().unreadable);
        let is_rescue = prefix == PackRow::PREFIX;
        let (mut after, mut has_found) = (None, false);
        while !(is_rescue && unreadable.is_empty())
            && self.pace() > 0
            && let Some(pack) = query::next_pack(&self.store.view(self.group), prefix, after)?
        {
            after = Some(pack);
            let mut candidates = Vec::new();
            if unreadable.contains(pack) == is_rescue {
                let members = query::members(&self.store.view(self.group), pack)?.into_iter();
                let readable = members.filter(|member| !unreadable.contains(member.id));
                candidates.extend(readable.map(|it| Candidate { id: it.id, len: it.place.len }));
            }
            has_found |= !candidates.is_empty();
            self.add(candidates, pack_len).await?;
        }
        Ok(has_found)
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
            let is_full = |last: &Vec<_>| {
                self.last_len + candidate.len > pack_len || last.len() >= self.members_max()
            };
            if self.waiting.last().is_none_or(is_full) {
                if self.waiting.len() >= PACKS_AT_ONCE {
                    self.write_waiting().await?;
                }
                self.waiting.push(Vec::new());
                self.last_len = 0;
            }
            self.waiting.last_mut().expect("one was just added").push(candidate);
            self.last_len += candidate.len;
        }
        jobs::progress();
        self.store.world().runtime.pause().await;
        Ok(())
    }

    /// Writes all waiting packs, and then pauses as the throttle requires.
    async fn write_waiting(&mut self) -> Result<(), MetadataError> {
        let (waiting, clock) = (std::mem::take(&mut self.waiting), &self.store.world().clock);
        let began = clock.monotonic();
        let writes: Vec<_> = waiting.iter().map(|members| self.write_pack(members)).collect();
        try_join_all(writes).await?;
        let (worked, pace) = (clock.monotonic().saturating_sub(began), self.pace().max(1));
        let rest = worked * (100 - pace) / pace;
        if rest > Duration::ZERO && !lacks_space(&self.store) {
            jobs::pause(self.store.sleep(rest)).await;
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
        let Some(place) = Place::get(&store.view(group), group, id)? else { return Ok(None) };
        let run = ExtentRun { extent: id, offset: 0, len };
        let bytes = store.extents().read_small(group, run, false).await.ok();
        let bytes = bytes.filter(|bytes| crc64(bytes) == place.crc64());
        // Copied, because they may be in a much larger buffer.
        Ok(bytes.map(|bytes| write::Member { id, from: place.pack(), bytes: bytes.to_vec() }))
    }
}

//! Copies extents into packs, a chunk of their table at a time. So memory does not grow with the
//! store, and a chunk that has not changed costs nothing.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use coffer_types::{ExtentId, GroupId};
use futures::TryStreamExt;

use super::repository::{File, PACKS, PLACES, UNFINISHED, files_of, if_whole};
use super::tiers::is_tiered;
use super::writer::Writer;
use super::{BackupError, Progress, Snapshot, chunks};
use crate::extents::{self, Opened};
use crate::format::backup::{Blob, Chunk, Extent, Manifest, Packed, Places};
use crate::format::crc64;
use crate::limits::PAGE_LEN;
use crate::metadata::rows::ExtentRun;
use crate::metadata::tables::{EXTENTS, table_name};
use crate::model::PieceId;
use crate::ports::ReadError;

/// What is left of a pack is copied again if it is less than this part of it. Otherwise one small
/// object could keep a whole pack in the target for ever.
const SPARSE: u64 = 4;
/// Bytes are hashed in runs of this length, while the processor still has them in its cache.
const HASH_RUN: usize = 256 << 10;
/// Above a command a millisecond, a backup rests so many times as long as it works.
const REST: u32 = 3;
/// A pack that takes longer has waited for its target, not for the drive.
const REST_MAX: Duration = Duration::from_secs(2);

/// After so many failures in a row, a tier's other pieces are left out: each could wait for a timeout.
const FAILED_PIECES_MAX: u32 = 3;

/// For each extent of a chunk: its pack, and its offset there.
type Found = Vec<Option<(Blob, u64)>>;

/// The result of reading an extent.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reading {
    Whole,
    Failed,
    /// Its tier is unavailable.
    Unreached,
}

pub(super) struct Packer<'a, 'w> {
    snapshot: &'a Snapshot,
    writer: &'a mut Writer<'w>,
    last: Option<&'a Manifest>,
    progress: &'a Progress,
    /// The places that interrupted backups have left, with the extents that each spans.
    unfinished: Vec<(GroupId, RangeInclusive<ExtentId>, File)>,
    /// The bytes of their packs.
    pub(super) unfinished_bytes: u64,
    /// Extents that were left out because drives are away.
    pub(super) unavailable: u64,
    /// Pieces that were left out because their tiers are unavailable.
    pub(super) unreached: u64,
    pub(super) includes_tiers: bool,
    /// Why pieces were left out, although they are not known to be damaged.
    pub(super) tier_problem: Option<String>,
    /// By class: the reads of pieces that have failed in a row.
    failed_pieces: BTreeMap<u8, u32>,
    buffer: BytesMut,
}

impl<'a, 'w> Packer<'a, 'w> {
    pub(super) async fn new(
        snapshot: &'a Snapshot,
        writer: &'a mut Writer<'w>,
        last: Option<&'a Manifest>,
        progress: &'a Progress,
    ) -> Result<Self, BackupError> {
        let (mut unfinished, mut unfinished_bytes) = (Vec::new(), 0);
        for blob in writer.repository.blobs(UNFINISHED).await? {
            let file = (UNFINISHED, blob);
            let Some(places) = if_whole(writer.repository.places(file).await)? else { continue };
            let ids = || places.iter().map(|(extent, ..)| extent.id);
            let span = ids().min().zip(ids().max());
            unfinished.extend(span.map(|(first, last)| (places.group, first..=last, file)));
            unfinished_bytes += places.iter().map(|(extent, ..)| extent.len).sum::<u64>();
        }
        let buffer = BytesMut::new();
        Ok(Self {
            snapshot,
            writer,
            last,
            progress,
            unfinished,
            unfinished_bytes,
            unavailable: 0,
            unreached: 0,
            includes_tiers: false,
            tier_problem: None,
            failed_pieces: BTreeMap::new(),
            buffer,
        })
    }

    /// Makes sure that the target has the extents of a chunk; `None` for other tables.
    pub(super) async fn pack(
        &mut self,
        group: GroupId,
        chunk: &Chunk,
    ) -> Result<Option<Packed>, BackupError> {
        if chunk.table != table_name(EXTENTS) {
            return Ok(None);
        }
        let before = self.last.map_or(&[][..], |last| &last.groups[usize::from(group.0)].chunks);
        let included = self.last.is_some_and(|last| last.summary.tiered.is_included);
        if let Some(same) = before.iter().find(|old| old.rows == chunk.rows)
            && (included == self.includes_tiers || !chunk.first.starts_with(&PieceId::PREFIX))
            && same.packed.as_ref().is_some_and(|packed| packed.lacking == 0)
            && files_of(same).all(|file| self.writer.has(file))
        {
            return Ok(same.packed.clone());
        }
        let extents = self.extents(chunk).await?;
        let mut found = self.find(self.sources(group, chunk, before), &extents).await?;
        let wanted = wanted(&extents, &found);
        let mut rest = wanted.as_slice();
        while let Some(&next) = rest.first() {
            self.snapshot.held(|hold| hold.copies_from(group, extents[next].id))?;
            let mut len = 0;
            let fit = rest.iter().take_while(|at| {
                len += extents[**at].len;
                len <= self.snapshot.store.limits().pack_max as u64
            });
            let (now, later) = rest.split_at(fit.count().max(1));
            let began = self.moment();
            self.write_pack(group, &extents, now, &mut found).await?;
            self.give_way(began).await;
            rest = later;
        }
        let places = places(group, &extents, &found, 0..extents.len());
        Ok(Some(Packed {
            places: self.writer.put(PLACES, places.encode().into()).await?,
            packs: places.packs.iter().map(|(pack, _)| *pack).collect(),
            lacking: found.iter().filter(|place| place.is_none()).count() as u64,
        }))
    }

    /// The time, and the commands that the store has applied by now.
    fn moment(&self) -> (Duration, u64) {
        let store = &self.snapshot.store;
        let applied = store.data_groups().map(|group| store.view(group).position().index);
        (store.world().clock.monotonic(), applied.sum())
    }

    /// Rests after a pack during which clients were busy writing: they wait for the same drive.
    async fn give_way(&self, (began, before): (Duration, u64)) {
        let (now, applied) = self.moment();
        let took = now.saturating_sub(began);
        if u128::from(applied - before) > took.as_millis() {
            self.snapshot.store.sleep((took * REST).min(REST_MAX)).await;
        }
    }

    async fn extents(&mut self, chunk: &Chunk) -> Result<Vec<Extent>, BackupError> {
        let table = self.writer.table(chunk).await?;
        let rows = table.rows().filter(|(key, row)| self.includes_tiers || !is_tiered(key, row));
        Ok(rows.map(|(key, value)| chunks::extent(key, value)).collect::<Result<_, _>>()?)
    }

    /// The files that may have places for the extents of a chunk.
    fn sources(&self, group: GroupId, chunk: &Chunk, before: &[Chunk]) -> Vec<File> {
        let meets = |first: &[u8], last: &[u8]| *first <= *chunk.last && *chunk.first <= *last;
        let before = before.iter().filter(|old| meets(&old.first, &old.last));
        let before = before.filter_map(|old| Some((PLACES, old.packed.as_ref()?.places)));
        let unfinished = self.unfinished.iter().filter(|(of, span, _)| {
            *of == group && meets(&span.start().to_bytes(), &span.end().to_bytes())
        });
        before.chain(unfinished.map(|(.., file)| *file)).collect()
    }

    async fn find(&mut self, sources: Vec<File>, extents: &[Extent]) -> Result<Found, BackupError> {
        let mut found = vec![None; extents.len()];
        for file in sources {
            let Some(places) = if_whole(self.writer.repository.places(file).await)? else {
                self.writer.distrust(file).await?;
                continue;
            };
            for (pack, all) in places.packs.iter().filter(|it| self.writer.has((PACKS, it.0))) {
                for (extent, offset) in all {
                    if let Ok(at) = extents.binary_search(extent) {
                        found[at] = Some((*pack, *offset));
                    }
                }
            }
        }
        Ok(found)
    }

    /// Copies some of the extents into a new pack. One that is damaged in the store keeps the place
    /// that it has, if any.
    async fn write_pack(
        &mut self,
        group: GroupId,
        extents: &[Extent],
        which: &[usize],
        found: &mut Found,
    ) -> Result<(), BackupError> {
        self.make_room(which.iter().map(|at| extents[*at].len).sum());
        let (mut hasher, mut hashed, mut copied) = (blake3::Hasher::new(), 0, Vec::new());
        for &at in which {
            let offset = self.buffer.len();
            let reading = self.append(group, extents[at]).await?;
            if reading == Reading::Whole {
                copied.push((at, offset as u64));
            } else {
                self.buffer.truncate(offset);
                let is_lacking = found[at].is_none();
                self.unreached += u64::from(is_lacking && reading == Reading::Unreached);
                self.unavailable +=
                    u64::from(is_lacking && self.needs_absent_drive(group, extents[at]));
            }
            let runs = self.buffer.len() / HASH_RUN * HASH_RUN;
            hasher.update(&self.buffer[std::mem::replace(&mut hashed, runs)..runs]);
            self.progress.advance(extents[at].len);
        }
        if copied.is_empty() {
            return Ok(());
        }
        let hash = hasher.update(&self.buffer[hashed..]).finalize().into();
        let pack = Blob { hash, len: self.buffer.len() as u64 };
        self.writer.put_as((PACKS, pack), self.buffer.split().freeze()).await?;
        for (at, offset) in &copied {
            found[*at] = Some((pack, *offset));
        }
        let places = places(group, extents, found, copied.iter().map(|(at, _)| *at));
        self.writer.put(UNFINISHED, places.encode().into()).await.map(drop)
    }

    /// Whether a shard of an unreadable extent is on a drive that is away. Then nothing says that the
    /// extent is damaged.
    fn needs_absent_drive(&self, group: GroupId, extent: Extent) -> bool {
        let store = &self.snapshot.store;
        if store.cluster().is_some() {
            // There such a read fails as temporary, and ends the backup.
            return false;
        }
        let members = Arc::clone(&store.drives().members());
        // An extent that was deleted since the snapshot has no row, and may have been on any drive.
        let view = store.view(group);
        let row = match extents::Place::get(&view, group, extent.id).ok().flatten() {
            Some(extents::Place::Shards(row)) => Some(row),
            Some(extents::Place::InPack(member)) => {
                extents::Extent::get(&view, group, member.pack).ok().flatten()
            }
            Some(extents::Place::InTier(_)) => return false,
            None => None,
        };
        let slots = row.map_or_else(|| members.roster.slots().collect(), |row| row.layout.drives);
        if members.away().any(|slot| slots.contains(&slot)) {
            return true;
        }
        // A drive may have been unplugged since the store last checked it.
        slots.iter().filter_map(|slot| members.pool(*slot)).any(|pool| pool.look().is_err())
    }

    /// A replaced node stays a member for as long as an unreadable extent names it. Reads of that
    /// extent fail as temporary all the while, which must not prevent every backup.
    fn is_lost_with_replaced_node(&self, extent: Extent) -> bool {
        let extents = self.snapshot.store.extents();
        extents.cluster().is_some_and(|drives| drives.view().lacks_only_replaced_nodes())
            && extents.census().unreadable.contains(extent.id)
    }

    /// The buffer of the last pack is used again. It begins on a page, for writes past the cache.
    fn make_room(&mut self, len: u64) {
        let len = usize::try_from(len).expect("a pack is bounded");
        if !self.buffer.try_reclaim(len + PAGE_LEN) {
            let most = len.max(self.snapshot.store.limits().pack_max);
            self.buffer = BytesMut::with_capacity(most + PAGE_LEN);
        }
        self.buffer.resize(self.buffer.as_ptr().align_offset(PAGE_LEN), 0);
        drop(self.buffer.split());
    }

    /// Reads an extent into the buffer.
    async fn append(&mut self, group: GroupId, extent: Extent) -> Result<Reading, BackupError> {
        let start = self.buffer.len();
        let class = self.class_of(group, extent)?;
        if class.and_then(|it| self.failed_pieces.get(&it)) >= Some(&FAILED_PIECES_MAX) {
            return Ok(Reading::Unreached);
        }
        match self.read(group, ExtentRun { extent: extent.id, offset: 0, len: extent.len }).await {
            Ok(()) => {
                self.failed_pieces.retain(|failing, _| Some(*failing) != class);
                let is_whole = crc64(&self.buffer[start..]) == extent.crc64;
                Ok(if is_whole { Reading::Whole } else { Reading::Failed })
            }
            // Without the hold, an extent that is gone was only deleted.
            Err(ReadError::Absent { .. } | ReadError::Corrupt { .. } | ReadError::Io { .. }) => {
                self.snapshot.held(|_| Reading::Failed)
            }
            Err(ReadError::NotNow { .. }) if self.is_lost_with_replaced_node(extent) => {
                self.snapshot.held(|_| Reading::Failed)
            }
            // An outage of a tier must not cost the backup of everything else.
            Err(ReadError::Tier(error)) => {
                let Some(class) = class.filter(|_| !error.problem.is_damage()) else {
                    return self.snapshot.held(|_| Reading::Failed);
                };
                *self.failed_pieces.entry(class).or_default() += 1;
                self.tier_problem = Some(format!("{}: {}", error.tier, error.problem));
                self.snapshot.held(|_| Reading::Unreached)
            }
            Err(ReadError::Index(why)) => self.snapshot.held(|_| Err(BackupError::Index(why)))?,
            Err(error) => self.snapshot.held(|_| Err(BackupError::store(error)))?,
        }
    }

    /// The class of the tier that has an extent, if it is a piece.
    fn class_of(&self, group: GroupId, extent: Extent) -> Result<Option<u8>, BackupError> {
        if !PieceId::matches(extent.id) {
            return Ok(None);
        }
        Ok(match extents::Place::get(&self.snapshot.store.view(group), group, extent.id)? {
            Some(extents::Place::InTier(stored)) => Some(stored.piece.class),
            Some(extents::Place::Shards(_) | extents::Place::InPack(_)) | None => None,
        })
    }

    async fn read(&mut self, group: GroupId, run: ExtentRun) -> Result<(), ReadError> {
        match self.snapshot.store.extents().open(group, &[run]).await? {
            Opened::Whole(bytes) => self.buffer.extend_from_slice(&bytes),
            Opened::Pieces(mut pieces) => {
                while let Some(piece) = pieces.try_next().await? {
                    self.buffer.extend_from_slice(&piece);
                }
            }
        }
        Ok(())
    }
}

/// The extents to copy: those without a place, and those in sparse packs.
fn wanted(extents: &[Extent], found: &Found) -> Vec<usize> {
    let mut live = BTreeMap::<Blob, u64>::new();
    for (extent, place) in extents.iter().zip(found) {
        if let Some((pack, _)) = place {
            *live.entry(*pack).or_default() += extent.len;
        }
    }
    live.retain(|pack, live| *live * SPARSE < pack.len);
    let is_wanted = |at: &usize| found[*at].is_none_or(|(pack, _)| live.contains_key(&pack));
    (0..extents.len()).filter(is_wanted).collect()
}

fn places(
    group: GroupId,
    extents: &[Extent],
    found: &Found,
    which: impl Iterator<Item = usize>,
) -> Places {
    let mut packs = BTreeMap::<Blob, Vec<_>>::new();
    for at in which {
        if let Some((pack, offset)) = found[at] {
            packs.entry(pack).or_default().push((extents[at], offset));
        }
    }
    Places { group, packs: packs.into_iter().collect() }
}

//! The drive index itself: opening, reading and changing it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_types::{ExtentId, WriterEpoch};
use tokio::sync::Notify;

use super::change::{Change, Move, Scanned};
use super::segment_row::SegmentRow;
use crate::drive::pool::SegmentInfo;
use crate::format::shard_row::{Location, Place, RowError, ShardKey};
use crate::index::{
    CheckpointError, Index, IndexCopy, IndexError, IndexOptions, IndexView, IndexWriter,
    OpenIndexError, ResumeError, TableId, set_aside,
};
use crate::limits::Limits;
use crate::ports::{FileSystem, HeldShard};

pub(super) const SHARDS: TableId = TableId(0);
pub(super) const SEGMENTS: TableId = TableId(1);
pub(super) const SUSPECTS: TableId = TableId(2);
pub(super) const META: TableId = TableId(3);
pub(super) const DAMAGED: TableId = TableId(4);
pub(super) const MISSING: TableId = TableId(5);
/// A key in `meta`, set once a start has scanned every segment into the index. Without it the index
/// is incomplete: the start that filled it was interrupted.
const FILLED: &[u8] = b"filled";

pub(super) const MARK: &[u8] = b"mark";
const TABLES: &[&str] = &["shards", "segments", "suspects", "meta", "damaged", "missing"];
/// Damaged shards that are processed in one change.
const DAMAGED_PAGE: usize = 100;

/// Why the drive index could not be read or changed.
#[derive(Debug, thiserror::Error)]
pub enum ShardIndexError {
    /// The underlying index could not be read.
    #[error("the drive index could not be read")]
    Read(#[from] IndexError),
    /// A row is malformed, or of a newer version.
    #[error("the drive index holds a bad row")]
    Row(#[from] RowError),
    /// A checkpoint failed.
    #[error("the drive index could not be made durable")]
    Checkpoint(#[from] CheckpointError),
    /// A checkpoint that failed before could not be resumed.
    #[error("the failed checkpoint of the drive index could not be resumed")]
    Resume(#[from] ResumeError),
    /// The runtime stopped before the work was done.
    #[error("the work on the drive index was stopped")]
    Stopped,
}

/// A drive index that was opened.
pub struct OpenedShards {
    /// The index.
    pub index: Arc<ShardIndex>,
    /// Why it is empty and must be filled by scanning every segment; `None` if an intact index was
    /// found.
    pub rebuild: Option<String>,
}

pub(super) struct State {
    pub(super) writer: IndexWriter,
    pub(super) segments: BTreeMap<u32, SegmentRow>,
    /// The sum over `segments`. Nodes report it with every ping, and a large drive has many.
    live_bytes: u64,
    /// Segments whose files are missing although rows pointed into them at the start.
    gone: BTreeSet<u32>,
    /// Segments, with their generations, into which no durable row points.
    pub(super) durably_empty: BTreeSet<(u32, u64)>,
    pub(super) reconciled: WriterEpoch,
}

/// The drive index. Most calls are short: they work in memory, and on database pages that may have
/// to be read first. Only checkpoints, and the calls that take one, wait for writes to the drive.
pub struct ShardIndex {
    pub(super) index: Index,
    state: Mutex<State>,
    pub(super) limits: Limits,
    /// Locked while a checkpoint runs.
    pub(super) turn: Arc<tokio::sync::Mutex<()>>,
    /// Notified when a checkpoint is due.
    pub(super) due: Notify,
}

impl fmt::Debug for ShardIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ShardIndex").field("index", &self.index).finish_non_exhaustive()
    }
}

impl ShardIndex {
    /// Opens the index. If it is missing or damaged, creates an empty one in its place. Blocks.
    pub fn open(
        file_system: &Arc<dyn FileSystem>,
        path: &Path,
        limits: &Limits,
    ) -> Result<OpenedShards, OpenIndexError> {
        Self::open_with(file_system, path, limits, |options| {
            Index::open_checked(file_system, path, options, limits.index_check_max)
        })
    }

    /// Like [`Self::open`], for a file that is unchanged since a clean stop flushed it.
    pub(crate) fn adopt(copy: &IndexCopy, limits: &Limits) -> Result<OpenedShards, OpenIndexError> {
        Self::open_with(&copy.file_system, &copy.path, limits, |options| {
            Index::adopt(std::slice::from_ref(copy), options, limits.index_check_max)
        })
    }

    fn open_with(
        file_system: &Arc<dyn FileSystem>,
        path: &Path,
        limits: &Limits,
        open: impl FnOnce(&IndexOptions) -> Result<(Index, IndexWriter), OpenIndexError>,
    ) -> Result<OpenedShards, OpenIndexError> {
        let options = IndexOptions {
            name: "shards".to_owned(),
            tables: TABLES,
            cache_bytes: limits.index_cache.min(limits.drive_index_cache),
            runs: crate::index::RunOptions::default(),
        };
        let opened = open(&options).and_then(|(index, writer)| {
            let filled = index.view().get(META, FILLED).map(|row| row.is_some());
            if !filled.map_err(|error| OpenIndexError::Damaged(error.to_string()))? {
                let broken_off = "the start that built it was interrupted";
                return Err(OpenIndexError::Damaged(broken_off.to_owned()));
            }
            let (segments, reconciled) = load(&index.view())?;
            Ok((index, writer, segments, reconciled))
        });
        let why = match opened {
            Ok((index, writer, segments, reconciled)) => {
                let index = Self::start(index, State::new(writer, segments, reconciled), limits);
                return Ok(OpenedShards { index, rebuild: None });
            }
            Err(OpenIndexError::Absent) => {
                crate::index::make_room(file_system, path).map_err(OpenIndexError::Io)?;
                OpenIndexError::Absent.to_string()
            }
            Err(error @ (OpenIndexError::Damaged(_) | OpenIndexError::Foreign { .. })) => {
                set_aside(file_system, path).map_err(OpenIndexError::Io)?;
                crate::index::make_room(file_system, path).map_err(OpenIndexError::Io)?;
                error.to_string()
            }
            Err(error) => return Err(error),
        };
        let (index, writer) = Index::create(file_system, path, &options)?;
        let state = State::new(writer, BTreeMap::new(), WriterEpoch(0));
        Ok(OpenedShards { index: Self::start(index, state, limits), rebuild: Some(why) })
    }

    /// Its rows.
    pub(crate) fn index(&self) -> &Index {
        &self.index
    }

    fn start(index: Index, state: State, limits: &Limits) -> Arc<Self> {
        Arc::new(Self {
            index,
            state: Mutex::new(state),
            limits: limits.clone(),
            turn: Arc::default(),
            due: Notify::new(),
        })
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        // A change touches the state only in `Change::commit`, which cannot panic half way.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn change<R>(
        &self,
        make: impl FnOnce(&mut Change<'_>) -> Result<R, ShardIndexError>,
    ) -> Result<R, ShardIndexError> {
        let result = {
            let mut state = self.lock();
            let State { writer, segments, live_bytes, .. } = &mut *state;
            let mut change = Change::begin(writer, segments);
            let result = make(&mut change)?;
            change.commit(live_bytes);
            result
        };
        self.notice_size();
        Ok(result)
    }

    /// Removes every segment that is not in use any more, or was recycled since. Called once,
    /// before anything is scanned.
    pub fn keep_only(&self, in_use: &BTreeMap<u32, u64>) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.forget_segments(|segment, row| in_use.get(&segment) != Some(&row.generation));
            Ok(())
        })
    }

    /// Removes every segment that is free in the pool, or has another generation there. A segment
    /// without a readable header keeps its rows: a known place can still be read. So does one whose
    /// file is missing: a later start must know what was lost, and the file may come back.
    pub(crate) fn keep_in_use(&self, segments: &[SegmentInfo]) -> Result<(), ShardIndexError> {
        let life = |info: &SegmentInfo| match info.header {
            Ok(header) => Some((info.id, header.generation.counter)),
            Err(_) => Some((info.id, self.segment(info.id)?.generation)),
        };
        let there: BTreeSet<_> = segments.iter().map(|info| info.id).collect();
        let gone = self.segments().into_iter();
        let gone = gone.filter(|(id, row)| row.live_records > 0 && !there.contains(id));
        let gone: BTreeMap<_, _> = gone.map(|(id, row)| (id, row.generation)).collect();
        self.lock().gone = gone.keys().copied().collect();
        let used = segments.iter().filter(|info| !info.free).filter_map(life);
        self.keep_only(&used.chain(gone).collect())
    }

    /// Describes the segments whose files are missing although something refers to their shards.
    pub(crate) fn gone(&self) -> Vec<String> {
        let state = self.lock();
        let rows = state.gone.iter().filter_map(|id| Some((id, state.segments.get(id)?)));
        let lost = rows.filter(|(_, row)| row.live_records > 0);
        let told = lost.map(|(segment, SegmentRow { live_bytes, .. })| {
            format!(
                "segment {segment:08x}: its file is gone, and with it {live_bytes} bytes of objects"
            )
        });
        told.collect()
    }

    /// Records durably that every segment was scanned into the index, so that no later start has to
    /// read all segments again. Blocks.
    pub fn set_filled(&self) -> Result<(), ShardIndexError> {
        if self.index.view().get(META, FILLED)?.is_some() {
            return Ok(());
        }
        self.change(|change| {
            change.transaction().put(META, FILLED, &[super::ROW_VERSION]);
            Ok(())
        })?;
        match self.checkpoint_now() {
            // A later checkpoint records it, or else the next start reads all segments again.
            Err(error) if error.is_full() => Ok(()),
            done => done,
        }
    }

    /// Inserts shards that were just flushed, and moves the scanned offset of their segment. Their
    /// keys must be new: existing rows are not looked up.
    pub fn insert(
        &self,
        to: &Scanned,
        entries: &[(ShardKey, Location)],
    ) -> Result<(), ShardIndexError> {
        self.change(|change| {
            if change.advance(to) {
                for (key, location) in entries {
                    change.insert(*key, location);
                }
            }
            Ok(())
        })
    }

    /// The same for keys that may have a place already: a shard that is written again is whole.
    pub fn replace(
        &self,
        to: &Scanned,
        entries: &[(ShardKey, Location)],
    ) -> Result<(), ShardIndexError> {
        // A slow upload has cut it into more fragments.
        let mut surplus = Vec::new();
        for (last, _) in entries.iter().filter(|(_, location)| location.last) {
            let old = self.fragments(last.extent, last.shard)?.into_iter().map(|(key, _)| key);
            surplus.extend(old.filter(|key| key.fragment > last.fragment));
        }
        self.change(|change| {
            if change.advance(to) {
                surplus.iter().try_for_each(|key| change.remove(*key))?;
                for (key, location) in entries {
                    if change.transaction().get(DAMAGED, &key.to_bytes())?.is_some() {
                        change.transaction().remove(DAMAGED, &key.to_bytes());
                    }
                    change.remove(*key)?;
                    change.insert(*key, location);
                }
            }
            Ok(())
        })
    }

    /// Inserts shards that a start found after a segment's scanned offset, unless they are known. A
    /// key that already has a place keeps it. Damaged shards are set aside for
    /// [`Self::insert_damaged`].
    ///
    /// Blocks for a checkpoint if the overlay has grown large: during a start nothing else takes
    /// checkpoints.
    pub fn insert_found(
        &self,
        to: &Scanned,
        intact: &[(ShardKey, Location)],
        damaged: &[(ShardKey, Location)],
    ) -> Result<(), ShardIndexError> {
        let known = self.known();
        self.change(|change| {
            if change.advance(to) {
                insert_missing(change, intact, &known)?;
                for (key, location) in damaged {
                    change.list_damaged(*key, location)?;
                }
            }
            Ok(())
        })?;
        self.relieve()
    }

    /// Inserts the shards that a start found damaged, if their keys have no other place: a torn
    /// copy must never replace its original. Call this after all calls of [`Self::insert_found`].
    /// It blocks in the same way.
    pub fn insert_damaged(&self) -> Result<(), ShardIndexError> {
        let known = self.known();
        let mut from = Bound::Unbounded;
        loop {
            let view = self.index.view();
            let rows =
                view.range(DAMAGED, from.as_ref().map(<[u8; _]>::as_slice), Bound::Unbounded);
            let rows = rows.take(DAMAGED_PAGE).map(|row| decode(&row?));
            let found = rows.collect::<Result<Vec<_>, ShardIndexError>>()?;
            let Some((last, _)) = found.last() else { return Ok(()) };
            from = Bound::Excluded(last.to_bytes());
            self.change(|change| {
                // Entries of an earlier start may point into a segment that was recycled since.
                let current = |(_, location): &&_| change.is_current(Location::place(location));
                let current: Vec<_> = found.iter().filter(current).cloned().collect();
                insert_missing(change, &current, &known)?;
                // The others stay in the table, so that their objects are reported.
                for (key, _) in &found {
                    if change.current(SHARDS, *key)?.is_none() {
                        change.transaction().remove(DAMAGED, &key.to_bytes());
                    }
                }
                Ok(())
            })?;
            self.relieve()?;
        }
    }

    /// Moves rows to copies that were just flushed, if they still point to the originals, and moves
    /// the scanned offset of the copies' segment. Returns how many rows were moved.
    pub fn relocate(&self, to: &Scanned, moves: &[Move]) -> Result<usize, ShardIndexError> {
        self.change(|change| {
            let mut moved = 0;
            if change.advance(to) {
                for Move { key, from, to } in moves {
                    if change.current(SHARDS, *key)?.is_some_and(|now| now.place() == *from) {
                        change.remove(*key)?;
                        change.insert(*key, to);
                        moved += 1;
                    }
                }
            }
            Ok(moved)
        })
    }

    /// Removes every fragment of the extents. Returns how many rows were removed.
    pub fn remove_extents(&self, extents: &[ExtentId]) -> Result<usize, ShardIndexError> {
        let mut keys = Vec::new();
        for extent in extents {
            // Looked up before the lock is taken, so that reads from the drive happen without it.
            let view = self.index.view();
            for row in rows_of(&view, SHARDS, *extent) {
                keys.push(ShardKey::from_bytes(&row?.0)?);
            }
        }
        self.change(|change| {
            keys.iter().try_for_each(|key| change.remove(*key))?;
            Ok(keys.len())
        })
    }

    /// Removes every fragment of one shard.
    pub(crate) fn remove_shard(&self, extent: ExtentId, shard: u16) -> Result<(), ShardIndexError> {
        let fragments = self.fragments(extent, shard)?;
        self.change(|change| fragments.iter().try_for_each(|(key, _)| change.remove(*key)))
    }

    /// What the drive has of an extent.
    pub(crate) fn held(&self, extent: ExtentId) -> Result<Vec<HeldShard>, ShardIndexError> {
        let view = self.index.view();
        let rows = |table| rows_of(&view, table, extent).map(|row| decode(&row?));
        let fragments = rows(SHARDS).collect::<Result<Vec<_>, _>>()?;
        if fragments.is_empty() {
            return Ok(Vec::new());
        }
        let damaged = rows(DAMAGED).collect::<Result<Vec<_>, _>>()?;
        let end = |it: &Location| u64::from(it.shard_offset) + u64::from(it.len);
        // Compaction may have moved a fragment, and recycled its segment, since the view was taken.
        let has_file = |(key, it): &(ShardKey, Location)| {
            let is_gone = self.lock().gone.contains(&it.segment);
            let has_moved = || self.get(*key).is_ok_and(|now| now.as_ref() != Some(it));
            !is_gone && (self.is_current(it.place()) || has_moved())
        };
        let held = fragments.chunk_by(|a, b| a.0.shard == b.0.shard).map(|own| {
            let (shard, last) = (own[0].0.shard, &own[own.len() - 1].1);
            let follows =
                |at, (_, it): &(_, Location)| (at == u64::from(it.shard_offset)).then(|| end(it));
            let is_whole = last.last
                && own.iter().try_fold(0, follows).is_some()
                && own.iter().all(has_file)
                && damaged.iter().all(|(key, _)| key.shard != shard);
            HeldShard { shard, len: last.last.then(|| end(last)), is_whole }
        });
        Ok(held.collect())
    }

    /// Payload bytes of all shards.
    pub(crate) fn live_bytes(&self) -> u64 {
        let state = self.lock();
        let gone = state.gone.iter().filter_map(|segment| state.segments.get(segment));
        state.live_bytes - gone.map(|row| row.live_bytes).sum::<u64>()
    }

    /// Removes a segment from the index, before it returns to the pool.
    pub fn forget_segment(&self, segment: u32, generation: u64) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.forget_segments(|other, row| (other, row.generation) == (segment, generation));
            Ok(())
        })
    }

    /// Where a fragment is. The place may be outdated by the time it is read: verify the bytes, and
    /// look the place up again if they do not match.
    pub fn get(&self, key: ShardKey) -> Result<Option<Location>, ShardIndexError> {
        let view = self.index.view();
        let row = view.get(SHARDS, &key.to_bytes())?;
        Ok(row.map(|row| Location::from_bytes(&row)).transpose()?)
    }

    /// The fragments of a shard, in order.
    pub fn fragments(
        &self,
        extent: ExtentId,
        shard: u16,
    ) -> Result<Vec<(ShardKey, Location)>, ShardIndexError> {
        let from = ShardKey { extent, shard, fragment: 0 }.to_bytes();
        let to = ShardKey { extent, shard, fragment: u32::MAX }.to_bytes();
        let view = self.index.view();
        let range = view.range(SHARDS, Bound::Included(&from), Bound::Included(&to));
        range.map(|row| decode(&row?)).collect()
    }

    /// Every row that points into a segment, found by walking the whole table.
    pub fn rows_in(
        &self,
        segment: u32,
        generation: u64,
    ) -> Result<Vec<(ShardKey, Location)>, ShardIndexError> {
        let view = self.index.view();
        let all = view.range(SHARDS, Bound::Unbounded, Bound::Unbounded);
        let mut found = Vec::new();
        for row in all {
            let (key, location) = decode(&row?)?;
            if (location.segment, location.generation) == (segment, generation) {
                found.push((key, location));
            }
        }
        Ok(found)
    }

    /// Every extent with a shard in one of the segments that `which` selects, found by walking the
    /// whole table.
    pub(crate) fn extents_in(
        &self,
        which: impl Fn(u32) -> bool,
    ) -> Result<BTreeSet<ExtentId>, ShardIndexError> {
        let view = self.index.view();
        let mut found = BTreeSet::new();
        for row in view.range(SHARDS, Bound::Unbounded, Bound::Unbounded) {
            let (key, location) = decode(&row?)?;
            if which(location.segment) {
                found.insert(key.extent);
            }
        }
        Ok(found)
    }

    /// What is known about a segment.
    pub fn segment(&self, segment: u32) -> Option<SegmentRow> {
        self.lock().segments.get(&segment).copied()
    }

    /// What is known about all segments, except those whose files are missing.
    pub fn segments(&self) -> Vec<(u32, SegmentRow)> {
        let state = self.lock();
        let there = state.segments.iter().filter(|(segment, _)| !state.gone.contains(segment));
        there.map(|(segment, row)| (*segment, *row)).collect()
    }

    fn known(&self) -> Known {
        let state = self.lock();
        Known { reconciled: state.reconciled, gone: state.gone.clone() }
    }

    /// Whether no durable row points into this generation of a segment.
    pub fn is_durably_empty(&self, segment: u32, generation: u64) -> bool {
        self.lock().durably_empty.contains(&(segment, generation))
    }

    /// Where scanning a segment begins; 0 if nothing of this generation is known.
    pub fn scanned(&self, segment: u32, generation: u64) -> u64 {
        let row = self.segment(segment).filter(|row| row.generation == generation);
        row.map_or(0, |row| row.scanned)
    }

    /// Whether a place is in the current generation of its segment.
    pub fn is_current(&self, place: Place) -> bool {
        self.segment(place.segment).is_some_and(|row| row.generation == place.generation)
    }
}

impl State {
    fn new(
        writer: IndexWriter,
        segments: BTreeMap<u32, SegmentRow>,
        reconciled: WriterEpoch,
    ) -> Self {
        let (gone, durably_empty) = (BTreeSet::new(), BTreeSet::new());
        let live_bytes = segments.values().map(|row| row.live_bytes).sum();
        Self { writer, segments, live_bytes, gone, durably_empty, reconciled }
    }
}

/// What a start knows before it scans.
struct Known {
    reconciled: WriterEpoch,
    /// Segments whose files are missing.
    gone: BTreeSet<u32>,
}

/// Inserts the entries whose keys have no place yet, or only one in a file that is missing.
fn insert_missing(
    change: &mut Change<'_>,
    entries: &[(ShardKey, Location)],
    known: &Known,
) -> Result<(), ShardIndexError> {
    for (key, location) in entries {
        let place = change.current(SHARDS, *key)?;
        let is_gone = place.as_ref().is_some_and(|place| known.gone.contains(&place.segment));
        if is_gone {
            change.remove(*key)?;
        }
        if place.is_none() || is_gone {
            change.insert(*key, location);
            // This may be a copy of a shard that was removed since. So it is checked for an owner,
            // although its epoch is already reconciled.
            if key.extent.epoch <= known.reconciled {
                change.put_suspect(*key);
            }
        }
    }
    Ok(())
}

pub(super) fn decode(
    row: &(impl AsRef<[u8]>, impl AsRef<[u8]>),
) -> Result<(ShardKey, Location), ShardIndexError> {
    Ok((ShardKey::from_bytes(row.0.as_ref())?, Location::from_bytes(row.1.as_ref())?))
}

/// The rows of all shards of an extent.
pub(super) fn rows_of(
    view: &IndexView,
    table: TableId,
    extent: ExtentId,
) -> crate::index::Range<'_> {
    let from = ShardKey { extent, shard: 0, fragment: 0 }.to_bytes();
    let to = ShardKey { extent, shard: u16::MAX, fragment: u32::MAX }.to_bytes();
    view.range(table, Bound::Included(&from), Bound::Included(&to))
}

/// The rows that are kept in memory.
fn load(view: &IndexView) -> Result<(BTreeMap<u32, SegmentRow>, WriterEpoch), OpenIndexError> {
    let damaged = |error: &dyn fmt::Display| OpenIndexError::Damaged(error.to_string());
    let newer = |error: RowError| match error {
        RowError::Version(found) => {
            OpenIndexError::NewerVersion { found: found.into(), known: super::ROW_VERSION.into() }
        }
        RowError::Malformed => damaged(&error),
    };
    let mut segments = BTreeMap::new();
    for row in view.range(SEGMENTS, Bound::Unbounded, Bound::Unbounded) {
        let (key, row) = row.map_err(|error| damaged(&error))?;
        let key = <[u8; 4]>::try_from(&*key).map_err(|error| damaged(&error))?;
        let row = SegmentRow::from_bytes(&row).map_err(newer)?;
        segments.insert(u32::from_be_bytes(key), row);
    }
    let reconciled = super::reconcile::load(view).map_err(newer)?;
    Ok((segments, reconciled))
}

//! Segment files: `seg/<id>.seg`, allocated once, then recycled for ever.
//!
//! ```text
//!            create              acquire               (writer closes)
//! (no file) ───────► free ─────────────────► active ──────────────────► data
//!                      ▲      one slot, sync,                             │
//!                      │      the other, sync                             │
//!                      └───────────────────── release ◄───────────────────┘
//! ```
//!
//! - A segment file is complete once it has its name: under a temporary name both header slots are
//!   written and the space is allocated, then the file is synced and renamed, and the folder is
//!   synced. A segment is deleted only if it is free and another program has filled the file system
//!   (`SegmentPool::give_up_one`).
//! - **The header alone does not tell what is free**: [`SegmentPool::release`] leaves the old
//!   header in place, only [`SegmentPool::give_back`] marks a segment free there. So after a
//!   restart an activated segment counts as used until its owner (log recovery, bulk scan,
//!   compaction) has shown that nothing in it is needed, and releases it.
//! - Generations ascend over the whole drive, so that the counters also order the segments of a
//!   stream. Each start leaps ahead by a random number of them before it activates its first
//!   segment. So two copies of a store that live on separately never give the same generation to
//!   different contents, and files of one are not mistaken for those of the other.
//! - **Full**: free segments, and those that could still be created, must not fall below a reserve
//!   of two log segments and one bulk segment (besides the bytes that dumps, indexes and
//!   checkpoints need). [`WriteClass::Normal`] stops at the reserve; [`WriteClass::Reserve`] may
//!   use it, because only deletes and compaction free space.

mod ahead;
mod files;
mod headers;
mod member;
mod space;
mod supply;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use coffer_types::DriveId;

pub(crate) use self::ahead::Ahead;
use self::files::OpenFiles;
use self::member::Membership;
use self::space::SpaceAccount;
use super::DriveRefused;
use super::health::{Asked, DriveHealth};
use super::layout::folder::{Folder, LookError};
use super::layout::{self, DrivePaths, OpenedDrive};
use crate::format::batch::BatchHead;
use crate::format::segment::{DATA_START, SLOT_OFFSETS, SegmentHeader, SegmentState, Stream};
use crate::format::{FormatError, Generation, SegmentRef};
use crate::limits::{Limits, PAGE_LEN};
use crate::planted::{Planted, PlantedBug};
use crate::ports::{File, World, WriteClass};
use crate::sync::lock;

/// Why no segment could be acquired.
#[derive(Debug, thiserror::Error)]
pub enum AcquireError {
    /// Only the reserve is left and the caller may not use it, or the reserve is used up as well.
    #[error("the drive is full")]
    Full,
    /// The process cannot open a file, or cannot tell whether the drive is still there: nothing was
    /// done, and a later attempt may succeed.
    #[error("no segment can be prepared for now: {0}")]
    NotNow(String),
    /// The drive is not in its folder any more, and takes no more writes.
    #[error("{0}")]
    Gone(String),
    /// The store is closing, and prepares no more segments.
    #[error("the store is closing")]
    Closing,
    /// The file system failed. A writer that gets this error marks the drive failed.
    #[error("a segment could not be prepared")]
    Io(#[source] io::Error),
}

impl AcquireError {
    /// What an error of the file system means.
    fn of(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::ResourceBusy | io::ErrorKind::OutOfMemory => {
                Self::NotNow(error.to_string())
            }
            _ => Self::Io(error),
        }
    }
}

/// A segment that was activated for one writer; no other writer uses it.
#[derive(Clone, Debug)]
pub struct OpenSegment {
    /// Its header.
    pub header: SegmentHeader,
    /// Its file.
    pub file: Arc<dyn File>,
    /// As long as this exists, the pool checks that the file does.
    watched: Arc<()>,
}

impl OpenSegment {
    pub(super) fn new(header: SegmentHeader, file: Arc<dyn File>) -> Self {
        Self { header, file, watched: Arc::default() }
    }
}

/// What is known about a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SegmentInfo {
    /// Its number.
    pub id: u32,
    /// Its length.
    pub len: u64,
    /// Its header, or the error if neither the slots nor the first batch give one. Such a segment
    /// can still be read at a known place; it is not reused before [`SegmentPool::release`].
    pub header: Result<SegmentHeader, FormatError>,
    /// Whether it is in the pool of free segments.
    pub free: bool,
    /// How many bytes its file is shorter than its header says.
    pub missing: u64,
}

#[derive(Debug)]
struct Segment {
    len: u64,
    header: Result<SegmentHeader, FormatError>,
    missing: u64,
}

impl Segment {
    fn info(&self, id: u32, free: bool) -> SegmentInfo {
        let Self { len, header, missing } = *self;
        SegmentInfo { id, len, header, free, missing }
    }
}

#[derive(Debug)]
struct State {
    segments: BTreeMap<u32, Segment>,
    free: BTreeSet<u32>,
    /// Segments that were handed to writers, which may have dropped them since.
    handed_out: Vec<(u32, Weak<()>)>,
    /// The newest generation counter of the drive.
    counter: u64,
    /// Whether this start has leaped ahead of the generations of earlier ones.
    leaped: bool,
    /// The id that the next created segment gets.
    next_id: u32,
    space: SpaceAccount,
}

/// The segments of one drive.
#[derive(Debug)]
pub struct SegmentPool {
    world: World,
    paths: DrivePaths,
    folder: Folder,
    drive: DriveId,
    segment_len: u64,
    /// That of the segments of a first start.
    shortest_len: u64,
    target: usize,
    planted: Planted,
    health: DriveHealth,
    state: Mutex<State>,
    files: OpenFiles,
    growing: AtomicBool,
    membership: Membership,
}

impl SegmentPool {
    /// Reads the header of every segment of an opened drive.
    pub fn open(
        world: &World,
        opened: &OpenedDrive,
        limits: &Limits,
        health: DriveHealth,
    ) -> Result<Self, DriveRefused> {
        let fs = &*world.file_system;
        let (paths, drive) = (&opened.paths, opened.identity.drive);
        let segment_len = opened.identity.segment_len;
        let folder = paths.segments();
        let mut state = State {
            segments: BTreeMap::new(),
            free: BTreeSet::new(),
            handed_out: Vec::new(),
            counter: 0,
            leaped: false,
            next_id: 1,
            space: SpaceAccount::new(segment_len),
        };
        let files = OpenFiles::new(world.file_system.clone(), paths.clone(), limits.open_segments);
        files.share_among(opened.identity.roster.slots().count());
        for name in fs.list_dir(&folder).map_err(DriveRefused::io("list", &folder))? {
            let path = folder.join(&name);
            if !layout::is_segment(&name) {
                tracing::info!(path = %path.display(), "ignored: not a part of the store");
                continue;
            }
            let Some(id) = layout::segment_id(&name) else {
                // Left by an interrupted creation.
                fs.remove_file(&path).map_err(DriveRefused::io("remove", &path))?;
                continue;
            };
            let segment =
                read_segment(&*files.get(id).map_err(DriveRefused::io("open", &path))?, drive, id);
            state.insert(id, segment.map_err(|error| error.refuse(&path))?);
        }
        let pool = Self {
            world: world.clone(),
            paths: paths.clone(),
            folder: opened.folder.clone(),
            drive,
            segment_len,
            shortest_len: layout::new_segment::first_len(limits).min(segment_len),
            target: limits.pool_target,
            planted: limits.planted,
            health,
            state: Mutex::new(state),
            files,
            growing: AtomicBool::new(false),
            membership: Membership::of(&opened.identity),
        };
        pool.refresh_space().map_err(DriveRefused::io("access", paths.root()))?;
        Ok(pool)
    }

    /// The drive.
    pub fn drive(&self) -> DriveId {
        self.drive
    }

    /// Where the drive's files are.
    pub fn paths(&self) -> &DrivePaths {
        &self.paths
    }

    /// The drive's health.
    pub fn health(&self) -> &DriveHealth {
        &self.health
    }

    /// The bug that a test planted.
    pub(crate) fn planted(&self) -> Planted {
        self.planted
    }

    /// All segments, by id.
    pub fn segments(&self) -> Vec<SegmentInfo> {
        let state = self.state();
        let info = |(id, segment): (&u32, &Segment)| segment.info(*id, state.free.contains(id));
        state.segments.iter().map(info).collect()
    }

    /// One segment.
    pub fn segment(&self, id: u32) -> Option<SegmentInfo> {
        let state = self.state();
        let segment = state.segments.get(&id)?;
        let free = state.free.contains(&id);
        Some(segment.info(id, free))
    }

    /// The header of a segment that is in use with this generation.
    pub(crate) fn header(&self, id: u32, generation: u64) -> Option<SegmentHeader> {
        let header = self.segment(id).filter(|info| !info.free)?.header.ok();
        header.filter(|header| header.generation.counter == generation)
    }

    /// The length of the shortest segment: a batch must fit into any segment.
    pub fn shortest(&self) -> u64 {
        let state = self.state();
        let lens = state.segments.values().map(|segment| segment.len);
        lens.min().unwrap_or(self.segment_len).min(self.segment_len)
    }

    /// The file of a segment, opened if need be.
    pub fn file(&self, id: u32) -> io::Result<Arc<dyn File>> {
        self.files.get(id)
    }

    /// Flushes a segment, drops its cached pages and reads its header again: the page cache may
    /// hold data of an earlier process that the device does not have. Blocks.
    pub fn reload(&self, id: u32) -> io::Result<SegmentInfo> {
        let file = self.files.get(id)?;
        file.sync_data()?;
        file.drop_cache()?;
        let segment = read_segment(&*file, self.drive, id).map_err(|error| error.into_io(id))?;
        let mut state = self.state();
        let free = state.free.contains(&id);
        let info = segment.info(id, free);
        if let Ok(header) = segment.header {
            state.counter = state.counter.max(header.generation.counter);
        }
        state.segments.insert(id, segment);
        Ok(info)
    }

    /// Makes a free segment, or a new one, ready for a writer: a header with a new generation is
    /// written to one slot and flushed, then to the other and flushed. Blocks. `first_sequence` is
    /// the lowest sequence that a batch in it can begin with.
    pub fn acquire(
        &self,
        stream: Stream,
        class: WriteClass,
        first_sequence: u64,
    ) -> Result<OpenSegment, AcquireError> {
        self.acquire_as(stream, class, first_sequence, None)
    }

    /// The same, with the generation that the other copies of a log segment have.
    fn acquire_as(
        &self,
        stream: Stream,
        class: WriteClass,
        first_sequence: u64,
        shared: Option<u64>,
    ) -> Result<OpenSegment, AcquireError> {
        if let Some(why) = self.health.failure() {
            return Err(AcquireError::Io(io::Error::other(why.to_owned())));
        }
        self.look()?;
        self.refresh_space().map_err(AcquireError::of)?;
        let id = self.supply(stream, class)?;
        let own = self.next_generation();
        let generation = Generation { counter: shared.unwrap_or(own.counter), ..own };
        if self.state().counter_of(id) >= generation.counter {
            self.release(&[id]);
            return Err(AcquireError::NotNow("its file was used meanwhile".to_owned()));
        }
        let activated = self.activate(id, stream, first_sequence, generation);
        let activated = activated.map_err(AcquireError::of);
        if let Err(AcquireError::NotNow(why)) = &activated {
            self.health.hinder(why);
            self.release(&[id]);
        }
        activated
    }

    /// Checks whether the drive is still in its folder. If the folder holds another drive, or none,
    /// this drive takes no more writes. If the check itself fails, that is reported as a hindrance
    /// until a check succeeds. Blocks.
    pub(crate) fn look(&self) -> Result<(), AcquireError> {
        let in_use = self.deleted_under_writer().or_else(|| self.newest());
        let mut in_use: Vec<_> = in_use.into_iter().map(|id| self.paths.segment(id)).collect();
        if self.is_one_of_many() {
            // Opening the drive again makes them anew. The only drive would have to be restarted.
            in_use.extend([self.paths.indexes(), self.paths.dumps()]);
        }
        let looked = self.folder.look(&in_use);
        match looked.and_then(|()| self.check_written()) {
            Ok(()) => {
                if self.listen() {
                    self.health.recover();
                }
                Ok(())
            }
            Err(LookError::Unclear(error)) if self.is_one_of_many() && member::is_fault(&error) => {
                self.health.fail_in("its folder", &error);
                Err(AcquireError::Io(error))
            }
            Err(error @ LookError::Unclear(_)) => {
                let why = error.to_string();
                self.health.hinder(&why);
                Err(AcquireError::NotNow(why))
            }
            Err(LookError::Gone(why)) => {
                if !self.is_one_of_many() {
                    tracing::error!(error = why, "no more writes until restart");
                }
                self.health.lose(why.clone());
                Err(AcquireError::Gone(why))
            }
        }
    }

    /// Whether the drive answers. Does not block.
    pub(crate) fn listen(&self) -> bool {
        self.health.listen(self.world.clock.monotonic())
    }

    /// Records a call to the drive as unanswered, until the returned value is dropped.
    pub(crate) fn ask(&self) -> Asked {
        self.health.ask(self.world.clock.monotonic())
    }

    /// The segments that writers have, and their lengths.
    fn written(&self) -> BTreeMap<u32, u64> {
        let State { handed_out, segments, .. } = &mut *self.state();
        handed_out.retain(|(id, open)| open.strong_count() > 0 && segments.contains_key(id));
        handed_out.iter().map(|(id, _)| (*id, segments[id].len)).collect()
    }

    /// A writer does not notice that its file is deleted: writes and flushes go on succeeding.
    fn deleted_under_writer(&self) -> Option<u32> {
        let exists = |id| self.world.file_system.exists(&self.paths.segment(id)).unwrap_or(true);
        // Asked again, because the pool itself may have given the segment up meanwhile.
        self.written().into_keys().find(|id| !exists(*id) && self.written().contains_key(id))
    }

    /// Nor that it was truncated, or that a copy has taken its name.
    fn check_written(&self) -> Result<(), LookError> {
        let harm = |(id, len)| {
            let file = self.files.get(id).ok()?;
            let is_short = file.len().is_ok_and(|own| own < len);
            is_short.then_some((id, "truncated")).or(file.is_replaced().then_some((id, "replaced")))
        };
        let Some((id, harm)) = self.written().into_iter().find_map(harm) else {
            return Ok(());
        };
        Err(LookError::Gone(format!(
            "{} was {harm} while it was in use: restore the store from a copy, then start again",
            self.paths.segment(id).display()
        )))
    }

    /// The segment that was activated last.
    fn newest(&self) -> Option<u32> {
        let state = self.state();
        let used = state.segments.iter().filter_map(|(id, segment)| {
            let header = segment.header.ok()?;
            (header.state != SegmentState::Free).then_some((header.generation.counter, *id))
        });
        used.max().map(|(_, id)| id)
    }

    fn activate(
        &self,
        id: u32,
        stream: Stream,
        first_sequence: u64,
        generation: Generation,
    ) -> io::Result<OpenSegment> {
        let (len, unwritten) =
            self.state().segments.get(&id).map_or((self.segment_len, false), |segment| {
                (segment.len, segment.header.is_ok_and(|header| header.unwritten))
            });
        let header = SegmentHeader {
            drive: self.drive,
            segment: id,
            generation,
            stream: Some(stream),
            state: SegmentState::Active,
            len,
            first_sequence,
            unwritten,
        };
        if self.files.get(id)?.is_replaced() {
            self.files.forget(id);
        }
        let file = self.write_header(&header)?;
        self.state().segments.insert(id, Segment { len, header: Ok(header), missing: 0 });
        let open = OpenSegment::new(header, file);
        self.state().handed_out.push((id, Arc::downgrade(&open.watched)));
        Ok(open)
    }

    pub(super) fn next_generation(&self) -> Generation {
        let mut state = self.state();
        // Not earlier: until then `counter` is that of an existing segment, which must be kept.
        if !state.leaped {
            state.leaped = true;
            state.counter += self.world.rand.next_u64() >> 32;
        }
        state.counter += 1;
        Generation { counter: state.counter, random: self.world.rand.next_u64() }
    }

    /// Writes and flushes one slot, then the other: whatever a power cut does to one, the other is
    /// intact.
    fn write_header(&self, header: &SegmentHeader) -> io::Result<Arc<dyn File>> {
        let is_unsynced = self.planted.is(PlantedBug::UnsyncedSegmentHeader)
            || (self.planted.is(PlantedBug::StartNumberNotWritten)
                && header.stream == Some(Stream::Log));
        self.write_slots(header, !is_unsynced)
    }

    /// The slots in the order in which they must be written: the one that counts now comes last.
    /// After an earlier power cut it may be the only intact slot, or the only one that says that
    /// the segment is retired.
    fn slot_order(file: &dyn File) -> io::Result<[u64; 2]> {
        let [a, b] = SLOT_OFFSETS;
        let mut pages = vec![0; 2 * PAGE_LEN];
        file.read_exact_at(&mut pages, a)?;
        let counts = SegmentHeader::parse(&pages);
        let is_in_b = SegmentHeader::parse_slot(&pages[..PAGE_LEN]) != counts;
        Ok(if is_in_b { [a, b] } else { [b, a] })
    }

    /// An error here fails the drive: it is not known what the slots say now.
    fn write_slots(&self, header: &SegmentHeader, sync: bool) -> io::Result<Arc<dyn File>> {
        let id = header.segment;
        let page = header.encode();
        let file = self.files.get(id)?;
        let written = Self::slot_order(&*file).and_then(|slots| {
            slots.into_iter().try_for_each(|slot| {
                file.write_all_at(&mut [IoSlice::new(&page)], slot)?;
                if sync { file.sync_data() } else { Ok(()) }
            })
        });
        if let Err(error) = &written {
            self.health.fail_in(&format!("the header of segment {id:08x}"), error);
        }
        written.map(|()| file)
    }

    /// Puts segments into the pool: nothing in them is needed any more.
    pub fn release(&self, ids: &[u32]) {
        let mut state = self.state();
        for id in ids {
            if state.segments.contains_key(id) {
                state.free.insert(*id);
            }
        }
        state.account_free();
    }

    /// Returns a segment to the pool and marks it free in its header, so that the next start does
    /// not search it. Blocks.
    pub fn give_back(&self, segment: &OpenSegment) -> io::Result<()> {
        let header = SegmentHeader { stream: None, state: SegmentState::Free, ..segment.header };
        // Within one generation, a slot that says free does not outrank one that says active: a new
        // generation is needed.
        let header = SegmentHeader { generation: self.next_generation(), ..header };
        self.write_header(&header)?;
        let free = Segment { len: header.len, header: Ok(header), missing: 0 };
        self.state().segments.insert(header.segment, free);
        self.release(&[header.segment]);
        Ok(())
    }

    /// Deletes a free segment, so that the file system has its space again; returns whether it did.
    /// Before deletes can free space, a checkpoint has to be written outside of segments, and
    /// another program may have used the space that was reserved for that. The segments that the
    /// log and compaction need are kept. Blocks.
    pub(crate) fn give_up_one(&self) -> bool {
        self.give_up(space::NEEDED_SEGMENTS)
    }

    /// The same, even if no free segment is left then. Only for a checkpoint after which segments
    /// return to the pool at once. Blocks.
    pub(crate) fn give_up_even_the_last(&self) -> bool {
        self.give_up(0)
    }

    /// Gives up a free segment as soon as the file system has no room for a checkpoint. Without one
    /// nothing becomes free, and once the last free segment is in use it is too late. Blocks.
    pub(crate) fn keep_checkpoint_room(&self) {
        // An outdated figure does no harm: this is called again.
        let _ = self.refresh_space();
        let can_checkpoint = self.state().space.can_checkpoint();
        if !can_checkpoint {
            self.give_up_one();
        }
    }

    fn give_up(&self, left: u64) -> bool {
        let Some(id) = self.state().take_spare(left) else { return false };
        self.files.forget(id);
        let folder = self.paths.segments();
        let fs = &self.world.file_system;
        // The folder is synced, because the id may be used again: the old file must not return
        // after a power cut.
        let removed = fs.remove_file(&self.paths.segment(id)).and_then(|()| fs.sync_dir(&folder));
        match &removed {
            Ok(()) => tracing::warn!(
                "another program has filled the file system: a free segment was removed, so that \
                 deletes have the room they need"
            ),
            Err(error) => tracing::warn!(%error, "a free segment could not be removed"),
        }
        let _ = self.refresh_space();
        removed.is_ok()
    }

    /// Records durably in the header of a closed log segment that only its shards count from now
    /// on. If two slots have the same generation, the later state counts. Still, both slots are
    /// written: otherwise rot of one would make the commands of this segment count again, although
    /// commands next to them may be gone. Blocks.
    pub fn mark_retired(&self, id: u32) -> io::Result<()> {
        let Some(SegmentInfo { header: Ok(header), .. }) = self.segment(id) else {
            return Ok(());
        };
        let header = SegmentHeader { state: SegmentState::Retired, ..header };
        self.write_slots(&header, true)?;
        if let Some(segment) = self.state().segments.get_mut(&id) {
            segment.header = Ok(header);
        }
        Ok(())
    }

    /// Gives new segments higher numbers than this one. If the file of a segment is missing, a new
    /// one in its place would hide the loss.
    pub(crate) fn number_after(&self, id: u32) {
        let mut state = self.state();
        state.next_id = state.next_id.max(id.saturating_add(1));
    }

    /// Whether a write of this class is accepted now.
    pub fn admits(&self, class: WriteClass) -> bool {
        self.state().space.admits(class)
    }

    /// Whether there is enough space to prepare segments long before they are needed.
    pub(crate) fn is_roomy(&self) -> bool {
        self.state().space.is_roomy()
    }

    /// Whether uploads get no segment: nothing may be stored under the epoch of this start before
    /// the log has recorded it.
    pub(crate) fn hold_uploads(&self, wait: bool) {
        self.state().space.hold_uploads(wait);
    }

    /// Whether a segment could be acquired now.
    pub(crate) fn has_room(&self, stream: Stream, class: WriteClass) -> bool {
        self.state().space.allows_acquisition(stream, class)
    }

    /// Sets how many bytes of the file system must stay free for dumps, indexes and checkpoints.
    pub fn reserve_bytes(&self, bytes: u64) {
        self.state().space.keep(bytes);
    }

    /// Updates the free space figure from the file system.
    pub fn refresh_space(&self) -> io::Result<()> {
        let space = self.world.file_system.space(self.paths.root())?;
        self.state().space.available(space.available);
        self.note_space(space);
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }
}

impl State {
    fn insert(&mut self, id: u32, segment: Segment) {
        if let Ok(header) = &segment.header {
            self.counter = self.counter.max(header.generation.counter);
            if header.state == SegmentState::Free {
                self.free.insert(id);
            }
        }
        self.insert_used(id, segment);
        self.account_free();
    }

    /// Removes the least recently used free segment from the pool, if this many others are left.
    /// Never the one with the newest generation: the next start would
    /// assign that generation number again.
    fn take_spare(&mut self, left: u64) -> Option<u32> {
        let counter = |id: &u32| self.counter_of(*id);
        let newest = self.segments.keys().map(counter).max()?;
        let oldest = self.free.iter().copied().min_by_key(counter)?;
        let len = self.segments.get(&oldest)?.len;
        if counter(&oldest) == newest || !self.space.can_spare(len, left) {
            return None;
        }
        self.free.remove(&oldest);
        self.segments.remove(&oldest);
        self.account_free();
        Some(oldest)
    }

    fn counter_of(&self, id: u32) -> u64 {
        let header = self.segments.get(&id).and_then(|segment| segment.header.ok());
        header.map_or(0, |header| header.generation.counter)
    }

    fn insert_used(&mut self, id: u32, segment: Segment) {
        self.next_id = self.next_id.max(id.saturating_add(1));
        self.segments.insert(id, segment);
    }

    fn account_free(&mut self) {
        let len = |id: &u32| self.segments.get(id).map_or(0, |segment| segment.len);
        self.space.free(self.free.iter().map(len).sum());
    }
}

/// Why a segment cannot be used.
enum ReadError {
    Io(io::Error),
    Newer(u8),
    Foreign,
}

impl ReadError {
    fn refuse(self, path: &Path) -> DriveRefused {
        let path = path.to_owned();
        match self {
            Self::Io(source) => DriveRefused::Io { action: "read", path, source },
            Self::Newer(version) => DriveRefused::Newer { path, version },
            Self::Foreign => DriveRefused::Foreign { path },
        }
    }

    fn into_io(self, id: u32) -> io::Error {
        match self {
            Self::Io(error) => error,
            Self::Newer(_) | Self::Foreign => {
                io::Error::other(format!("segment {id:08x} has been replaced by another one"))
            }
        }
    }
}

/// Reads the header of a segment, or derives it from the first batch if that is newer.
fn read_segment(file: &dyn File, drive: DriveId, id: u32) -> Result<Segment, ReadError> {
    let len = file.len().map_err(ReadError::Io)?;
    let len = len - len % PAGE_LEN as u64;
    let mut pages = vec![0; 3 * PAGE_LEN];
    if len < pages.len() as u64 {
        return Ok(Segment {
            len,
            header: Err(FormatError::Short { need: pages.len() }),
            missing: 0,
        });
    }
    if let Err(error) = file.read_exact_at(&mut pages, 0) {
        // A sector that cannot be read is treated as rot: it affects only this segment.
        tracing::error!(%error, segment = id, "the header of a segment cannot be read");
        return Ok(Segment { len, header: Err(FormatError::Checksum), missing: 0 });
    }
    let slots = SegmentHeader::parse(&pages[..2 * PAGE_LEN]);
    match slots {
        Err(FormatError::Version(version)) => return Err(ReadError::Newer(version)),
        Ok(header) if header.drive != drive || header.segment != id => {
            return Err(ReadError::Foreign);
        }
        _ => {}
    }
    let mut header = slots;
    if let Some(batch) = first_batch(file, &pages[2 * PAGE_LEN..], drive, id)
        && slots.map_or(0, |slots| slots.generation.counter) < batch.generation.counter
    {
        header = Ok(SegmentHeader {
            drive,
            segment: id,
            generation: batch.generation,
            stream: Some(batch.stream),
            state: SegmentState::Active,
            len,
            first_sequence: batch.first_sequence,
            unwritten: false,
        });
    }
    // If the file is shorter than its header says, the length of the file counts.
    let missing = header.map_or(0, |header| header.len.saturating_sub(len));
    let header = header.map(|header| SegmentHeader { len: header.len.min(len), ..header });
    Ok(Segment { len: header.map_or(len, |header| header.len), header, missing })
}

/// The head of the first batch, of any generation.
fn first_batch(file: &dyn File, page: &[u8], drive: DriveId, id: u32) -> Option<BatchHead> {
    match BatchHead::parse_any_generation(page, drive, id) {
        Ok(batch) => Some(batch),
        // The record table is longer than the first page.
        Err(FormatError::Short { need }) => {
            let mut head = vec![0; need];
            file.read_exact_at(&mut head, DATA_START).ok()?;
            BatchHead::parse_any_generation(&head, drive, id).ok()
        }
        Err(_) => None,
    }
}

/// Reads a segment's own reference, to seed checksums with it.
impl SegmentInfo {
    /// What seeds the checksums inside, if the header is known.
    pub fn segment_ref(&self) -> Option<SegmentRef> {
        self.header.ok().map(|header| header.segment_ref())
    }
}

#[cfg(test)]
mod tests;

//! Stores the parts of a snapshot beside the indexes, and commits them with a marker.

use std::io::{self, IoSlice, Write};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use coffer_types::GroupId;

use super::apply::{discard, staged_path};
use super::{SnapshotError, markers};
use crate::commit::group_name;
use crate::drive::pool::SegmentPool;
use crate::drive::set::DriveSet;
use crate::format::dump::{DumpHeader, DumpReader, DumpWriter};
use crate::format::marker::Marker;
use crate::index::{Position, dump};
use crate::metadata::MetadataLog;
use crate::metadata::tables::TABLES;
use crate::model::all_groups;
use crate::ports::{File, OpenMode, World, is_full};
use crate::start::{EngineConfig, Load, accepted, load, refused};
use crate::store::Store;
use crate::sync::lock;
use crate::tasks::blocking;

/// A snapshot that is being received. Nothing takes effect before [`Self::commit`].
pub struct SnapshotSink {
    world: World,
    /// `None` on a node that is not a member yet.
    store: Option<Store>,
    /// Shared with the blocking call in progress, which may outlive a cancelled caller.
    staging: Arc<Mutex<Staging>>,
}

struct Staging {
    drives: Arc<DriveSet>,
    metadata_drives: Vec<Arc<SegmentPool>>,
    /// The last local command of each group, when staging began.
    local_indexes: Vec<u64>,
    term: u64,
    sequence: u64,
    finished_groups: usize,
    current: Option<StagedGroup>,
}

struct StagedGroup {
    group: GroupId,
    /// As the sender wrote it.
    header: DumpHeader,
    table: u16,
    writer: DumpWriter<Copies>,
}

impl SnapshotSink {
    pub(crate) fn for_member(store: &Store) -> Self {
        let positions: Vec<_> = all_groups().map(|group| store.view(group).position()).collect();
        let set = store.drives().set();
        let staging = Staging::new(set, &positions, store.epoch().0.into(), set.durable());
        Self { world: store.world().clone(), store: Some(store.clone()), staging }
    }

    /// For a node that was formatted for joining, and cannot be opened before it has a snapshot.
    /// Its drives are locked until this is dropped.
    pub async fn for_joining(config: &EngineConfig, world: &World) -> Result<Self, SnapshotError> {
        let how = Load::of(world.clone(), config.clone());
        let prepare = move || {
            let mut loaded = load(how)?;
            if !loaded.losses.is_empty() {
                loaded = accepted::settle(loaded)?;
            }
            let positions: Vec<_> = loaded.states.positions().map(|(_, at)| at).collect();
            let (set, end) = (loaded.segments.set(), &loaded.end);
            Ok::<_, SnapshotError>(Staging::new(set, &positions, end.term, end.sequence))
        };
        Ok(Self { world: world.clone(), store: None, staging: blocking(world, prepare).await?? })
    }

    /// Verifies and stores the next part.
    pub async fn write(&self, part: Bytes) -> Result<(), SnapshotError> {
        self.run(move |staging| staging.write(&part)).await
    }

    /// Flushes and verifies what is left, after the last part.
    pub async fn finish(&self) -> Result<(), SnapshotError> {
        self.run(|staging| staging.finish_group().and_then(|()| staging.check_complete())).await
    }

    /// Makes the next start install the snapshot. An open engine logs nothing afterwards, and must
    /// be reopened even if this fails.
    pub async fn commit(self) -> Result<(), SnapshotError> {
        if let Some(store) = &self.store {
            // The staged positions claim that every local command is before their sequence.
            store.local().log.close().await;
            let indexes = all_groups().map(|group| store.view(group).position().index);
            let may_have_more = store.local().log.segments.has_unanswered.load(Ordering::Acquire);
            if may_have_more || !indexes.eq(lock(&self.staging).local_indexes.clone()) {
                return Err(SnapshotError::Outdated);
            }
        }
        self.run(|staging| {
            staging.check_complete()?;
            let marker = Marker::Snapshot { term: staging.term, sequence: staging.sequence };
            Ok(markers::write(&staging.metadata_drives, &marker)?)
        })
        .await
    }

    /// Frees the space of a snapshot that will not be completed.
    pub async fn abandon(self) {
        let abandon = |staging: &mut Staging| {
            staging.current = None;
            Ok(staging.metadata_drives.iter().try_for_each(|pool| discard(pool))?)
        };
        // The next attempt or start removes what is left.
        let _ = self.run(abandon).await;
    }

    async fn run(
        &self,
        work: impl FnOnce(&mut Staging) -> Result<(), SnapshotError> + Send + 'static,
    ) -> Result<(), SnapshotError> {
        let staging = Arc::clone(&self.staging);
        blocking(&self.world, move || work(&mut lock(&staging))).await?
    }
}

impl Staging {
    fn new(
        drives: &Arc<DriveSet>,
        positions: &[Position],
        term: u64,
        durable: u64,
    ) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self {
            drives: Arc::clone(drives),
            metadata_drives: drives.members().keepers(),
            local_indexes: positions.iter().map(|position| position.index).collect(),
            term,
            sequence: positions.iter().map(|at| at.sequence).fold(durable + 1, u64::max),
            finished_groups: 0,
            current: None,
        }))
    }

    fn write(&mut self, part: &[u8]) -> Result<(), SnapshotError> {
        let mut reader = DumpReader::open(part)?;
        if self.current.as_ref().is_none_or(|current| current.header != *reader.header()) {
            self.finish_group()?;
            self.current = Some(self.begin_group(reader.header())?);
        }
        let current = self.current.as_mut().expect("it was just set");
        while let Some(block) = reader.next_block()? {
            if block.table < current.table {
                return Err(SnapshotError::Incomplete);
            }
            current.table = block.table;
            for (key, value) in block.rows() {
                current.writer.push(block.table, key, value)?;
            }
        }
        Ok(())
    }

    fn begin_group(&self, header: &DumpHeader) -> Result<StagedGroup, SnapshotError> {
        let next = all_groups().nth(self.finished_groups);
        let group = next.filter(|group| group_name(*group) == header.name);
        let group = group.ok_or(SnapshotError::Incomplete)?;
        if let Some(table) = header.tables.iter().find(|name| !TABLES.contains(&name.as_str())) {
            return Err(SnapshotError::UnknownTable(table.clone()));
        }
        let index = header.position.index;
        if index < self.local_indexes[self.finished_groups] {
            return Err(SnapshotError::Outdated);
        }
        let mut copies = Copies { files: Vec::new(), offset: 0 };
        for pool in &self.metadata_drives {
            if self.finished_groups == 0 {
                discard(pool)?;
            }
            let path = staged_path(pool, group);
            let file = pool.world().file_system.open(&path, OpenMode::CreateNew)?;
            copies.files.push(StagedFile { pool: Arc::clone(pool), file });
        }
        // Only the index means the same on every node.
        let position =
            Position { term: self.term, index, segment: 0, offset: 0, sequence: self.sequence };
        let writer = DumpWriter::new(copies, &DumpHeader { position, ..header.clone() })?;
        Ok(StagedGroup { group, header: header.clone(), table: 0, writer })
    }

    fn finish_group(&mut self) -> Result<(), SnapshotError> {
        let Some(StagedGroup { group, writer, .. }) = self.current.take() else { return Ok(()) };
        let (copies, _) = writer.finish()?;
        for StagedFile { pool, file } in copies.files {
            let fs = &pool.world().file_system;
            file.sync_data()?;
            fs.sync_dir(&pool.paths().dumps())?;
            dump::verify(fs, &staged_path(&pool, group))?;
        }
        self.finished_groups += 1;
        Ok(())
    }

    fn check_complete(&self) -> Result<(), SnapshotError> {
        // A node that is joining again after a loss gives up its missing drives only when it opens.
        if self.drives.is_read_only() || self.metadata_drives.is_empty() {
            self.drives.members().may_write().map_err(|error| refused(&error))?;
        }
        let is_complete = self.finished_groups == self.local_indexes.len();
        if is_complete { Ok(()) } else { Err(SnapshotError::Incomplete) }
    }
}

/// Appends the same bytes to a file on each metadata drive.
struct Copies {
    files: Vec<StagedFile>,
    offset: u64,
}

struct StagedFile {
    pool: Arc<SegmentPool>,
    file: Arc<dyn File>,
}

impl Write for Copies {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for StagedFile { pool, file } in &self.files {
            while let Err(error) = file.write_all_at(&mut [IoSlice::new(bytes)], self.offset) {
                if !(is_full(&error) && pool.give_up_one()) {
                    return Err(error);
                }
            }
        }
        self.offset += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

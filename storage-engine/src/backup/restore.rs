//! Restores a whole store into empty folders: new drives get the extents as shards, and the rows as
//! indexes and their dumps. The log begins with the first start.
//!
//! ```text
//! rows ─► for each chunk of extents: shards, then their layouts into the rows ─► dumps ─► drive.id
//! ```
//!
//! The rows come first so that the space they take is known. An interrupted restore of the same
//! backup keeps the shards, and builds the indexes again.
//!
//! A store that grew to four drives when it was nearly full keeps one parity shard. The backup does
//! not say so; if it does not fit with two, the restore begins again with one.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use coffer_types::{GroupId, Timestamp};
use futures::future::BoxFuture;

use super::chunks::Table;
use super::fill::{Filling, Layouts, free_space};
use super::plan::Plan;
use super::tiers::{is_tiered, make_local};
use super::{Backup, BackupError, Progress, Stage, chunks};
use crate::commit::group_name;
use crate::documents::{PutDocument, is_restored};
use crate::drive::bulk::Bulk;
use crate::drive::layout::Restoring;
use crate::drive::placement;
use crate::drive::shards::ShardIndex;
use crate::encryption::Sealer;
use crate::extents::Layout;
use crate::format::backup::{Blob, Summary};
use crate::format::geometry::COPY;
use crate::format::identity::Identity;
use crate::index::{IndexWriter, Position, TableId, dump};
use crate::limits::Limits;
use crate::metadata::rows::{DocumentRow, ExtentRow, Row};
use crate::metadata::state_machine::{Group, StateMachines};
use crate::metadata::tables::{DOCUMENTS, EXTENTS, TABLES, document_key};
use crate::model::all_groups;
use crate::ports::{FileSystem, OpenMode, ShardKey, World};
use crate::start::{self, EngineConfig, Loaded, Member};
use crate::tasks::Tasks;

/// One pass over the drives of a restore.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    config: &'a EngineConfig,
    world: &'a World,
    progress: &'a Progress,
    /// In the order of `config.drives`.
    drives: &'a [Restoring],
    /// The name of the manifest, and what is left out.
    backup: &'a str,
    parity: u8,
    is_resumed: bool,
}

/// Drives on which everything is durable but their identity.
struct Filled {
    loaded: Loaded,
    lacking: u64,
}

impl Backup {
    /// Makes [`Self::restore_drives`] write and remove these documents, whatever their revisions. That
    /// precedes its commit point, so the restored store can never start without these changes.
    pub fn amend(&mut self, puts: Vec<PutDocument>) {
        self.amendments.extend(puts);
    }

    /// Makes the drives of `config` hold this backup, with the parity that their number gives, or
    /// with a parity of one if only that fits and no higher one is configured. They refuse to serve
    /// until a restore has. One that was interrupted is resumed.
    ///
    /// A key that is given has to be the backup's for its secrets to open; it is written to the
    /// drives if `writes_key`. With `accept_loss`, damaged packs give what they can. Returns the
    /// number of extents that the store lacks.
    pub fn restore_drives<'a>(
        &'a self,
        mut config: EngineConfig,
        writes_key: bool,
        world: &'a World,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<u64, BackupError>> {
        Box::pin(async move {
            let fs = &*world.file_system;
            let mut drives =
                Restoring::begin_all(fs, &config.drives).map_err(BackupError::store)?;
            // The first drives get the indexes and dumps, which a store keeps on its largest.
            drives.sort_by_cached_key(|drive| {
                Reverse(fs.space(drive.root()).ok().and_then(|space| space.total.checked_ilog2()))
            });
            config.drives = drives.iter().map(|drive| PathBuf::from(drive.root())).collect();
            let mode = if self.leaves_tiered { " without tiers" } else { "" };
            let fresh = Attempt {
                config: &config,
                world,
                progress,
                drives: &drives,
                backup: &(Blob::of(&self.manifest.encode()).name() + mode),
                parity: placement::parity(drives.len(), config.protection.parity),
                is_resumed: false,
            };
            let Filled { loaded, lacking } = self.fill_with_best_parity(fresh).await?;
            // From here on the drives get another identity, with which they cannot be resumed.
            for drive in &drives {
                drive.set_job(fs, "").map_err(BackupError::store)?;
            }
            let (store, key) = (self.manifest.store, writes_key.then_some(&loaded.key));
            for (restoring, Member { pool, .. }) in drives.into_iter().zip(&loaded.members) {
                let (drive, mount_point) = (pool.drive(), pool.is_mount());
                let incompatible = loaded.identity.incompatible | self.manifest.features;
                let identity =
                    Identity { drive, store, mount_point, incompatible, ..loaded.identity.clone() };
                let finished =
                    restoring.finish(&*pool.world().file_system, pool.paths(), &identity, key);
                finished.map_err(BackupError::store)?;
            }
            Ok(lacking)
        })
    }

    async fn fill_with_best_parity(&self, usual: Attempt<'_>) -> Result<Filled, BackupError> {
        let lowered = Attempt { parity: 1, ..usual };
        let may_lower = usual.parity > usual.config.protection.parity.max(1);
        if !(may_lower && lowered.was_interrupted()) {
            match self.resume_or_fill(usual).await {
                Err(BackupError::DriveFull(_)) if may_lower => {}
                filled => return filled,
            }
        }
        self.resume_or_fill(lowered).await
    }

    async fn resume_or_fill(&self, fresh: Attempt<'_>) -> Result<Filled, BackupError> {
        if let Some(filled) = self.resume(fresh).await? {
            return Ok(filled);
        }
        for drive in fresh.drives {
            drive.clear(&*fresh.world.file_system).map_err(BackupError::store)?;
        }
        self.fill_drives(fresh, fresh.format()?).await
    }

    /// Continues an interrupted restore; `None` if the drives have to be emptied instead.
    async fn resume(&self, fresh: Attempt<'_>) -> Result<Option<Filled>, BackupError> {
        let (attempt, fs) = (Attempt { is_resumed: true, ..fresh }, &*fresh.world.file_system);
        if !attempt.was_interrupted() {
            return Ok(None);
        }
        for drive in attempt.drives {
            drive.clear_metadata(fs).map_err(BackupError::store)?;
        }
        // This fails with another store key, for example.
        let Ok(formatted) = attempt.format() else { return Ok(None) };
        match self.fill_drives(attempt, formatted).await {
            // Each interruption leaves some dead space, which may be just what is missing.
            Err(BackupError::DriveFull(_)) => Ok(None),
            filled => filled.map(Some),
        }
    }

    async fn fill_drives(
        &self,
        attempt: Attempt<'_>,
        formatted: Formatted,
    ) -> Result<Filled, BackupError> {
        let Formatted { tasks, mut loaded } = formatted;
        let written = self.write_all(attempt, &mut loaded).await;
        tasks.end().await;
        let lacking = written?;
        let keepers = &loaded.members[..=loaded.identity.roster.parity.into()];
        for group in loaded.states.groups_mut() {
            // No log has these rows.
            for Member { pool, .. } in keepers {
                for _ in 0..dump::KEPT {
                    let (fs, folder) = (&pool.world().file_system, pool.paths().dumps());
                    dump::write(fs, &folder, &group.index.view()).map_err(BackupError::store)?;
                }
            }
            group.index.close().map_err(BackupError::store)?;
        }
        // With several drives, the mover finds them.
        if let ([only], 1..) = (&loaded.members[..], lacking) {
            self.list_missing(&only.shards).await?;
        }
        for Member { shards, .. } in &loaded.members {
            shards.checkpoint_now().and(shards.close()).map_err(BackupError::store)?;
        }
        Ok(Filled { loaded, lacking })
    }

    /// Writes rows and shards. Returns the number of extents that are lacking.
    async fn write_all(
        &self,
        attempt: Attempt<'_>,
        loaded: &mut Loaded,
    ) -> Result<u64, BackupError> {
        let index_bytes = self.restore_rows(loaded, attempt.progress).await?;
        let log_time = super::clock::record_times(&mut loaded.states, self.manifest.summary.time)?;
        super::tiers::pin_origin(system_group(&mut loaded.states), &self.manifest)?;
        super::pause::pause_jobs(system_group(&mut loaded.states))?;
        super::pause::pause_replication(&mut loaded.states, self.manifest.summary.time)?;
        self.write_amendments(loaded);
        let Loaded { limits, members, states, identity, .. } = loaded;
        let packed = self.manifest.chunks().flat_map(|chunk| &chunk.packed);
        let bytes = packed.flat_map(|packed| &packed.packs).map(|pack| pack.len).sum();
        attempt.progress.begin(Stage::Bytes, bytes);

        let parity = identity.roster.parity;
        // Packs with the same bytes are one file, but each of their extents needs its space.
        let Summary { bytes: all, tiered, .. } = self.manifest.summary;
        let skipped = self.bytes_left_in_tiers() - tiered.left_out();
        let most = all.saturating_sub(tiered.left_out()).max(bytes).saturating_sub(skipped);
        let mut plan = Plan::new(limits, parity, &free_space(members, limits)?, most);
        let dump_bytes = self.row_bytes() + self.delta_bytes();
        for slot in 0..=usize::from(parity) {
            // Chunks have the format of dumps. The first start copies the indexes of slot 0.
            plan.reserve(slot, dump_bytes * dump::KEPT as u64);
            plan.reserve(slot, if slot == 0 { 0 } else { index_bytes });
        }
        let term = self.manifest.groups[0].term;
        let start = |it: &Member| Bulk::start(it.pool.world(), limits, &it.pool, &it.shards, term);
        let bulks: &Vec<_> = &members.iter().map(start).collect();
        let mut filling = Filling {
            repository: &self.repository,
            limits,
            members,
            bulks,
            plan,
            progress: attempt.progress,
            accept_loss: attempt.config.accept_loss,
            is_resumed: attempt.is_resumed,
            lacking: self.manifest.summary.lost(),
        };
        let filled =
            self.restore_extents(states.groups_mut().collect(), &mut filling, log_time).await;
        for bulk in bulks {
            bulk.close().await;
        }
        filled.map(|()| filling.lacking)
    }

    fn write_amendments(&self, loaded: &mut Loaded) {
        let (sealer, rand) = (Sealer::new(loaded.key.as_bytes()), &*loaded.world.rand);
        let system = system_group(&mut loaded.states);
        let position = system.writer.position();
        let mut transaction = system.writer.begin();
        for put in &self.amendments {
            let (key, sealed) = (document_key(put.kind, &put.name), put.kind.is_sealed());
            let Some(bytes) = &put.bytes else {
                transaction.remove(DOCUMENTS, &key);
                continue;
            };
            let bytes = if sealed { sealer.seal(&key, bytes, rand) } else { bytes.to_vec() };
            let row = DocumentRow { revision: position.index, sealed, bytes };
            transaction.put(DOCUMENTS, &key, &row.encode());
        }
        transaction.commit(position);
    }

    fn row_bytes(&self) -> u64 {
        self.manifest.chunks().map(|chunk| chunk.rows.len).sum()
    }

    fn delta_bytes(&self) -> u64 {
        let files: BTreeSet<_> = self.manifest.chunks().filter_map(|chunk| chunk.delta).collect();
        files.iter().map(|file| file.len).sum()
    }

    /// So that the restored store says from its first start on which objects it lacks.
    async fn list_missing(&self, shards: &ShardIndex) -> Result<(), BackupError> {
        for group in all_groups() {
            for chunk in self.chunks(group, EXTENTS, &[]) {
                for (key, value) in self.repository.table(chunk).await?.rows() {
                    let id = chunks::extent(key, value)?.id;
                    let found = shards.get(ShardKey::whole(id, COPY));
                    if found.map_err(BackupError::store)?.is_none() && !is_tiered(key, value) {
                        shards.note_missing(id, group).map_err(BackupError::store)?;
                    }
                }
                shards.checkpoint_now().map_err(BackupError::store)?;
            }
        }
        Ok(())
    }

    /// Builds the indexes, still with the layouts of the original store. Returns the space they take.
    async fn restore_rows(
        &self,
        loaded: &mut Loaded,
        progress: &Progress,
    ) -> Result<u64, BackupError> {
        progress.begin(Stage::Rows, self.row_bytes());
        let home = &loaded.members[0].pool;
        let fs = &*home.world().file_system;
        let available = || fs.space(home.paths().root()).map(|space| space.available);
        let before = available().map_err(BackupError::store)?;
        // Ids of versions and uploads are positions. The original has gone on after the backup, and
        // an id that clients got from it must not come to mean something else.
        let skipped = (1 << 36) + (loaded.world.rand.next_u64() >> 28);
        let groups: Vec<_> = loaded.states.groups_mut().collect();
        for (group, rows) in groups.into_iter().zip(&self.manifest.groups) {
            let position =
                Position { term: rows.term, index: rows.index + skipped, ..Position::default() };
            group.writer.begin().commit(position);
            for chunk in &rows.chunks {
                let id = (0..).zip(TABLES).find(|(_, name)| **name == chunk.table);
                let id = TableId(id.ok_or(BackupError::Newer)?.0);
                let table = self.repository.table(chunk).await?;
                let mut transaction = group.writer.begin();
                for (key, value) in
                    table.rows().filter(|(key, _)| id != DOCUMENTS || is_restored(key))
                {
                    transaction.put(id, key, value);
                }
                transaction.commit(position);
                checkpoint_if_due(group, &loaded.limits)?;
                progress.advance(chunk.rows.len);
            }
            checkpoint(&mut group.writer)?;
        }
        // Both figures can be too high: the files are sparse, and others may write to the drive.
        let used = before.saturating_sub(available().map_err(BackupError::store)?);
        let len = |group| file_len(fs, &home.paths().index(&group_name(group)));
        Ok(used.min(all_groups().map(len).sum()))
    }

    async fn restore_extents(
        &self,
        groups: Vec<&mut Group>,
        filling: &mut Filling<'_>,
        log_time: Timestamp,
    ) -> Result<(), BackupError> {
        for (group, rows) in groups.into_iter().zip(&self.manifest.groups) {
            for chunk in &rows.chunks {
                let Some(packed) = &chunk.packed else { continue };
                let table = self.repository.table(chunk).await?;
                let layouts = filling.chunk(packed, &self.left_in_tiers(&table)?).await?;
                Self::set_layouts(group, &table, layouts, &filling.plan, log_time)?;
                checkpoint_if_due(group, filling.limits)?;
            }
            checkpoint(&mut group.writer)?;
        }
        Ok(())
    }

    /// Makes the rows of a chunk of extents name the drives of this store.
    fn set_layouts(
        group: &mut Group,
        table: &Table,
        mut written: Layouts,
        plan: &Plan<'_>,
        log_time: Timestamp,
    ) -> Result<(), BackupError> {
        let position = group.index.view().position();
        let mut transaction = group.writer.begin();
        for (key, value) in table.rows() {
            let extent = chunks::extent(key, value)?;
            let mut saved = ExtentRow::decode(value)?;
            if saved.piece().is_some() {
                if !written.contains_key(&extent.id) {
                    continue;
                }
                make_local(&mut transaction, key, &mut saved, (position.index, log_time))?;
            }
            // An extent that the backup lacks needs a valid layout, too.
            let Layout { geometry, drives } =
                written.remove(&extent.id).unwrap_or_else(|| plan.layout(extent));
            let (geometry, code) = geometry.to_row();
            let row = ExtentRow { geometry, code, drives, ..saved }.encode();
            if row != value {
                transaction.put(EXTENTS, key, &row);
            }
        }
        transaction.commit(position);
        Ok(())
    }
}

/// The open drives of an attempt, and the tasks that will write to them.
struct Formatted {
    tasks: Tasks,
    loaded: Loaded,
}

impl Attempt<'_> {
    /// Tells this restore from one whose shards are of no use to it.
    fn job(self) -> String {
        format!("{} {} drives, parity {}", self.backup, self.drives.len(), self.parity)
    }

    fn was_interrupted(self) -> bool {
        self.drives.iter().all(|drive| drive.has_job(&*self.world.file_system, &self.job()))
    }

    /// Formats the drives, or opens those of an interrupted restore.
    fn format(self) -> Result<Formatted, BackupError> {
        let (tasks, world) = Tasks::of(self.world);
        let loaded = start::format_for_restore(self.config, &world, self.parity, self.is_resumed)?;
        for drive in self.drives.iter().filter(|_| !self.is_resumed) {
            drive.set_job(&*world.file_system, &self.job()).map_err(BackupError::store)?;
        }
        Ok(Formatted { tasks, loaded })
    }
}

pub(super) fn system_group(states: &mut StateMachines) -> &mut Group {
    states.groups_mut().find(|group| group.id == GroupId::SYSTEM).expect("every store has it")
}

/// Writes a document without a command, so that it is there before the first start.
pub(super) fn put_document(system: &mut Group, key: &[u8], bytes: Vec<u8>) {
    let position = system.writer.position();
    let row = DocumentRow { revision: position.index, sealed: false, bytes };
    let mut transaction = system.writer.begin();
    transaction.put(DocumentRow::TABLE, key, &row.encode());
    transaction.commit(position);
}

fn file_len(fs: &dyn FileSystem, path: &Path) -> u64 {
    fs.open(path, OpenMode::Read).and_then(|file| file.len()).unwrap_or(0)
}

fn checkpoint_if_due(group: &mut Group, limits: &Limits) -> Result<(), BackupError> {
    if group.index.status().active.bytes < limits.checkpoint_bytes {
        return Ok(());
    }
    checkpoint(&mut group.writer)
}

fn checkpoint(writer: &mut IndexWriter) -> Result<(), BackupError> {
    let begun = writer.freeze().map_err(BackupError::store)?;
    begun.map_or(Ok(()), |checkpoint| checkpoint.run().map(drop).map_err(BackupError::store))
}

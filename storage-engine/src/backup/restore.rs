//! Restores a whole store into an empty folder: a new drive gets the extents as fragments, and the
//! rows as its indexes and their dumps. Its log begins with its first start.

use bytes::Bytes;
use coffer_types::GroupId;

use super::repository::{PACKS, PLACES, if_whole, path};
use super::{Backup, BackupError, Progress, Stage, chunks};
use crate::drive::bulk::Bulk;
use crate::drive::layout::Restoring;
use crate::drive::shards::ShardIndex;
use crate::format::backup::{Blob, Extent, Packed};
use crate::format::batch::BatchBuilder;
use crate::format::geometry::COPY;
use crate::format::{block_checksums, crc64};
use crate::index::{IndexWriter, Position, TableId, dump};
use crate::metadata::rows::{ExtentRow, Row};
use crate::metadata::tables::{EXTENTS, TABLES};
use crate::model::all_groups;
use crate::ports::{Fragment, ShardKey, World};
use crate::start::{self, EngineConfig, Expects, Load, Loaded, Member};
use crate::tasks::Tasks;

impl Backup {
    /// Makes the drive of `config` hold this backup, or refuses to serve until a restore has.
    ///
    /// A key that is given has to be the backup's for its secrets to open; it is written to the
    /// drive if `writes_key`. With `accept_loss`, damaged packs give what they can. Returns the
    /// number of extents that the store lacks.
    pub async fn restore_drive(
        &self,
        config: EngineConfig,
        writes_key: bool,
        world: &World,
        progress: &Progress,
    ) -> Result<u64, BackupError> {
        let restoring = Restoring::begin(&*world.file_system, config.only_drive()?);
        let restoring = restoring.map_err(BackupError::store)?;
        let ((tasks, world), accept_loss) = (Tasks::of(world), config.accept_loss);
        let load = Load { expects: Expects::Restore, ..Load::of(world.clone(), config) };
        let mut loaded = start::load(load)?;
        self.restore_rows(&mut loaded, progress).await?;
        let (limits, Member { pool, shards }) = (&loaded.limits, &loaded.members[0]);
        let bulk = Bulk::start(pool.world(), limits, pool, shards, self.manifest.groups[0].term);
        let filling = Filling { backup: self, loaded: &loaded, bulk: &bulk, accept_loss };
        let filled = filling.fill(progress).await;
        bulk.close().await;
        tasks.end().await;
        let lacking = filled?;
        if lacking > 0 {
            self.list_missing(shards).await?;
        }
        shards.checkpoint_now().and(shards.close()).map_err(BackupError::store)?;
        loaded.identity.store = self.manifest.store;
        let (fs, key) = (&*pool.world().file_system, writes_key.then_some(&loaded.key));
        let finished = restoring.finish(fs, pool.paths(), &loaded.identity, key);
        finished.map_err(BackupError::store)?;
        Ok(lacking)
    }

    /// So that the restored store says from its first start on which objects it lacks.
    async fn list_missing(&self, shards: &ShardIndex) -> Result<(), BackupError> {
        for group in all_groups() {
            for chunk in self.chunks(group, EXTENTS, &[]) {
                for (key, value) in self.repository.table(chunk).await?.rows() {
                    let id = chunks::extent(key, value)?.id;
                    let found = shards.get(ShardKey::whole(id, COPY));
                    if found.map_err(BackupError::store)?.is_none() {
                        shards.note_missing(id, group).map_err(BackupError::store)?;
                    }
                }
                shards.checkpoint_now().map_err(BackupError::store)?;
            }
        }
        Ok(())
    }

    async fn restore_rows(
        &self,
        loaded: &mut Loaded,
        progress: &Progress,
    ) -> Result<(), BackupError> {
        progress.begin(Stage::Rows, self.manifest.chunks().map(|chunk| chunk.rows.len).sum());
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
                for (key, value) in table.rows() {
                    let placed = (id == EXTENTS).then(|| on_one_drive(value)).transpose()?;
                    transaction.put(id, key, placed.as_deref().unwrap_or(value));
                }
                transaction.commit(position);
                if group.index.status().active.bytes >= loaded.limits.checkpoint_bytes {
                    checkpoint(&mut group.writer)?;
                }
                progress.advance(chunk.rows.len);
            }
            checkpoint(&mut group.writer)?;
            // No log has these rows.
            for _ in 0..dump::KEPT {
                let (fs, folder) =
                    (&loaded.world.file_system, loaded.members[0].pool.paths().dumps());
                dump::write(fs, &folder, &group.index.view()).map_err(BackupError::store)?;
            }
            group.index.close().map_err(BackupError::store)?;
        }
        Ok(())
    }
}

/// The row of an extent, wherever that was in the original store.
fn on_one_drive(row: &[u8]) -> Result<Vec<u8>, BackupError> {
    let row = ExtentRow::decode(row).map_err(BackupError::store)?;
    Ok(ExtentRow { geometry: 0, code: 0, drives: vec![0], ..row }.encode())
}

fn checkpoint(writer: &mut IndexWriter) -> Result<(), BackupError> {
    let begun = writer.freeze().map_err(BackupError::store)?;
    begun.map_or(Ok(()), |checkpoint| checkpoint.run().map(drop).map_err(BackupError::store))
}

/// A drive that gets the extents of a backup.
struct Filling<'a> {
    backup: &'a Backup,
    loaded: &'a Loaded,
    bulk: &'a Bulk,
    accept_loss: bool,
}

impl Filling<'_> {
    /// Returns the number of extents that are lacking.
    async fn fill(&self, progress: &Progress) -> Result<u64, BackupError> {
        let Backup { manifest, repository, .. } = self.backup;
        let all: Vec<&Packed> = manifest.chunks().flat_map(|chunk| &chunk.packed).collect();
        progress.begin(Stage::Bytes, all.iter().flat_map(|it| &it.packs).map(|it| it.len).sum());
        let mut lacking = manifest.summary.lacking;
        for packed in all {
            let places = repository.places((PLACES, packed.places)).await?;
            for (pack, extents) in &places.packs {
                let whole = self.read(*pack, extents).await?;
                lacking += (extents.len() - whole.len()) as u64;
                self.write(places.group, whole).await?;
                progress.advance(pack.len);
            }
        }
        Ok(lacking)
    }

    /// The extents of a pack that are whole.
    async fn read(
        &self,
        pack: Blob,
        extents: &[(Extent, u64)],
    ) -> Result<Vec<(Extent, Bytes)>, BackupError> {
        let (repository, name) = (&self.backup.repository, path((PACKS, pack)));
        let file = if_whole(repository.read((PACKS, pack)).await)?;
        let mut whole = Vec::with_capacity(extents.len());
        for &(extent, at) in extents {
            let within = |offset| usize::try_from(offset).expect("within a file that is in memory");
            let bytes = match &file {
                Some(file) => Some(file.slice(within(at)..within(at + extent.len))),
                None if self.accept_loss => {
                    if_whole(repository.unverified(&name, at..at + extent.len).await)?
                }
                None => None,
            };
            match bytes.filter(|bytes| crc64(bytes) == extent.crc64) {
                Some(bytes) => whole.push((extent, bytes)),
                None if self.accept_loss => {}
                None => return Err(BackupError::DamagedPack(name)),
            }
        }
        Ok(whole)
    }

    /// Small extents share a batch, which would otherwise take a page more for each.
    async fn write(
        &self,
        group: GroupId,
        extents: Vec<(Extent, Bytes)>,
    ) -> Result<(), BackupError> {
        let limits = &self.loaded.limits;
        let (mut batches, mut cost) = (Vec::<Vec<Fragment>>::new(), 0);
        for (extent, bytes) in extents {
            for fragment in fragments(group, extent, &bytes, limits.fragment_max) {
                let own = BatchBuilder::cost(fragment.len());
                cost += own;
                match batches.last_mut() {
                    Some(batch) if cost <= limits.copy_batch_max() => batch.push(fragment),
                    _ => {
                        cost = own;
                        batches.push(vec![fragment]);
                    }
                }
            }
        }
        let mut receipts = Vec::new();
        for batch in batches {
            receipts.push(self.bulk.append_all(batch).await.map_err(BackupError::store)?);
        }
        self.bulk.flush(receipts).await.map_err(BackupError::store)?;
        self.loaded.members[0].shards.checkpoint_now().map_err(BackupError::store)
    }
}

fn fragments(
    group: GroupId,
    extent: Extent,
    bytes: &Bytes,
    most: usize,
) -> impl Iterator<Item = Fragment> {
    (0..).zip((0..bytes.len()).step_by(most)).map(move |(fragment, start)| {
        let payload = bytes.slice(start..bytes.len().min(start + most));
        Fragment {
            key: ShardKey { extent: extent.id, shard: COPY, fragment },
            group,
            shard_offset: u32::try_from(start).expect("an extent is bounded"),
            last: start + payload.len() == bytes.len(),
            checksums: block_checksums(&payload),
            payload: vec![payload],
        }
    })
}

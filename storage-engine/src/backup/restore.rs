//! Restores a whole store into empty folders: new drives get the extents as shards, and the rows as
//! indexes and their dumps. The log begins with the first start.

use bytes::Bytes;
use coffer_types::GroupId;
use futures::future::join_all;

use super::plan::Plan;
use super::repository::{PACKS, PLACES, if_whole, path};
use super::{Backup, BackupError, Progress, Stage, chunks};
use crate::drive::bulk::Bulk;
use crate::drive::layout::Restoring;
use crate::drive::shards::ShardIndex;
use crate::extents::{self, Targets};
use crate::format::backup::{Blob, Extent, Packed};
use crate::format::batch::BatchBuilder;
use crate::format::crc64;
use crate::format::geometry::COPY;
use crate::format::identity::Identity;
use crate::index::{IndexWriter, Position, TableId, dump};
use crate::metadata::rows::{ExtentRow, Row};
use crate::metadata::tables::{EXTENTS, TABLES};
use crate::model::all_groups;
use crate::ports::{DriveError, Fragment, ShardKey, World};
use crate::start::{self, EngineConfig, Loaded, Member};
use crate::tasks::Tasks;

impl Backup {
    /// Makes the drives of `config` hold this backup, with the parity that their number gives. They
    /// refuse to serve until a restore has.
    ///
    /// A key that is given has to be the backup's for its secrets to open; it is written to the
    /// drives if `writes_key`. With `accept_loss`, damaged packs give what they can. Returns the
    /// number of extents that the store lacks.
    pub async fn restore_drives(
        &self,
        config: EngineConfig,
        writes_key: bool,
        world: &World,
        progress: &Progress,
    ) -> Result<u64, BackupError> {
        let restoring = Restoring::begin_all(&*world.file_system, &config.drives);
        let restoring = restoring.map_err(BackupError::store)?;
        let ((tasks, world), accept_loss) = (Tasks::of(world), config.accept_loss);
        let mut loaded = start::format_for_restore(&config, &world)?;
        let plan = &mut Plan::new(targets(&loaded));
        self.restore_rows(&mut loaded, plan, progress).await?;
        let (limits, term) = (&loaded.limits, self.manifest.groups[0].term);
        let start = |it: &Member| Bulk::start(it.pool.world(), limits, &it.pool, &it.shards, term);
        let bulks: &Vec<_> = &loaded.members.iter().map(start).collect();
        let filling = Filling { backup: self, loaded: &loaded, plan, bulks, accept_loss };
        let filled = filling.fill(progress).await;
        for bulk in bulks {
            bulk.close().await;
        }
        tasks.end().await;
        let lacking = filled?;
        // With several drives, the mover finds them.
        if let ([only], 1..) = (&loaded.members[..], lacking) {
            self.list_missing(&only.shards).await?;
        }
        for Member { shards, .. } in &loaded.members {
            shards.checkpoint_now().and(shards.close()).map_err(BackupError::store)?;
        }
        let (store, key) = (self.manifest.store, writes_key.then_some(&loaded.key));
        for (restoring, Member { pool, .. }) in restoring.into_iter().zip(&loaded.members) {
            let (drive, mount_point) = (pool.drive(), pool.is_mount());
            let identity = Identity { drive, store, mount_point, ..loaded.identity.clone() };
            let finished =
                restoring.finish(&*pool.world().file_system, pool.paths(), &identity, key);
            finished.map_err(BackupError::store)?;
        }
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
        plan: &mut Plan,
        progress: &Progress,
    ) -> Result<(), BackupError> {
        progress.begin(Stage::Rows, self.manifest.chunks().map(|chunk| chunk.rows.len).sum());
        // Ids of versions and uploads are positions. The original has gone on after the backup, and
        // an id that clients got from it must not come to mean something else.
        let skipped = (1 << 36) + (loaded.world.rand.next_u64() >> 28);
        let groups: Vec<_> = loaded.states.groups_mut().collect();
        for ((group, rows), number) in
            groups.into_iter().zip(&self.manifest.groups).zip(all_groups())
        {
            let position =
                Position { term: rows.term, index: rows.index + skipped, ..Position::default() };
            group.writer.begin().commit(position);
            for chunk in &rows.chunks {
                let id = (0..).zip(TABLES).find(|(_, name)| **name == chunk.table);
                let id = TableId(id.ok_or(BackupError::Newer)?.0);
                let table = self.repository.table(chunk).await?;
                let mut transaction = group.writer.begin();
                for (key, value) in table.rows() {
                    let placed =
                        (id == EXTENTS).then(|| place_row(plan, number, key, value)).transpose()?;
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
            for Member { pool, .. } in &loaded.members[..=plan.parity().into()] {
                for _ in 0..dump::KEPT {
                    let (fs, folder) = (&pool.world().file_system, pool.paths().dumps());
                    dump::write(fs, &folder, &group.index.view()).map_err(BackupError::store)?;
                }
            }
            group.index.close().map_err(BackupError::store)?;
        }
        Ok(())
    }
}

fn targets(Loaded { members, identity, limits, .. }: &Loaded) -> Targets {
    let rooms = members.iter().map(|member| (member.pool.slot(), member.pool.room())).collect();
    Targets::new(identity.roster.parity, identity.roster.slots().collect(), rooms, limits)
}

/// The row of an extent, wherever that was in the original store.
fn place_row(
    plan: &mut Plan,
    group: GroupId,
    key: &[u8],
    row: &[u8],
) -> Result<Vec<u8>, BackupError> {
    let extents::Layout { geometry, drives } = plan.add(group, chunks::extent(key, row)?);
    let (row, (geometry, code)) =
        (ExtentRow::decode(row).map_err(BackupError::store)?, geometry.to_row());
    Ok(ExtentRow { geometry, code, drives, ..row }.encode())
}

fn checkpoint(writer: &mut IndexWriter) -> Result<(), BackupError> {
    let begun = writer.freeze().map_err(BackupError::store)?;
    begun.map_or(Ok(()), |checkpoint| checkpoint.run().map(drop).map_err(BackupError::store))
}

/// Drives that get the extents of a backup.
struct Filling<'a> {
    backup: &'a Backup,
    loaded: &'a Loaded,
    plan: &'a Plan,
    /// By slot.
    bulks: &'a [Bulk],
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
        let mut drives: Vec<(Vec<Vec<Fragment>>, usize)> =
            self.bulks.iter().map(|_| (Vec::new(), 0)).collect();
        for (extent @ Extent { id, len, crc64 }, bytes) in extents {
            let placed =
                extents::Extent { group, id, len, crc64, layout: self.plan.layout(group, extent) };
            for (slot, fragment) in placed.fragments(bytes, limits.fragment_max) {
                let (batches, cost) = &mut drives[usize::from(slot)];
                let own = BatchBuilder::cost(fragment.len());
                *cost += own;
                match batches.last_mut() {
                    Some(batch) if *cost <= limits.copy_batch_max() => batch.push(fragment),
                    _ => {
                        *cost = own;
                        batches.push(vec![fragment]);
                    }
                }
            }
        }
        let write = async |((batches, _), bulk): ((Vec<_>, _), &Bulk)| {
            let mut receipts = Vec::new();
            for batch in batches {
                receipts.push(bulk.append_all(batch).await?);
            }
            bulk.flush(receipts).await
        };
        let written = join_all(drives.into_iter().zip(self.bulks).map(write)).await;
        for (written, Member { pool, .. }) in written.into_iter().zip(&self.loaded.members) {
            written.map_err(|error| match error {
                DriveError::Full => BackupError::Store(format!(
                    "the drive {} is full: restore to larger drives, or to more of them",
                    pool.paths().root().display()
                )),
                error => BackupError::store(error),
            })?;
        }
        let checkpoint = |it: &Member| it.shards.checkpoint_now().map_err(BackupError::store);
        self.loaded.members.iter().try_for_each(checkpoint)
    }
}

//! Repairs unreadable versions with the bytes of a backup.
//!
//! Extents are immutable, and a backup has them under their ids. So only shards are written: each
//! version keeps its id, place in the history, lock and encryption, and nothing deleted comes back.
//!
//! A version that has moved to or from a tier since the backup has other extents with the same bytes.
//! Those are found by their offset in the version, and recognized by their checksum.

use std::collections::BTreeMap;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};

use super::saved::SavedExtents;
use super::{Backup, BackupError, Progress, Stage};
use crate::background::mover::is_readable;
use crate::background::unreadable::{LostRun, Unreadable, UnreadableError, UnreadableVersion};
use crate::background::{damaged, packer};
use crate::bucket::BucketInfo;
use crate::extents::{Extent, ExtentSet, Pieces, Place};
use crate::format::crc64;
use crate::metadata::rows::{ExtentRow, ExtentRun, cut};
use crate::metadata::tables::version_key_stem;
use crate::metadata::tier::StoredPiece;
use crate::metadata::{MetadataError, query};
use crate::ports::Drive;
use crate::remote::first;
use crate::store::Store;
use crate::tier;

/// What has become of the unreadable versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Replaced {
    /// They can be read again.
    pub repaired: u64,
    /// The backup lacks their bytes, or has them damaged.
    pub not_saved: u64,
    /// Their new shards could not be written.
    pub not_written: u64,
}

pub(crate) async fn replace_unreadable(
    store: &Store,
    backup: &Backup,
    bucket: &BucketInfo,
    prefix: &str,
    progress: &Progress,
) -> Result<Replaced, BackupError> {
    let Some(unreadable) = once_counted(store).await? else { return Ok(Replaced::default()) };
    let stem = version_key_stem(bucket.id, prefix.as_bytes());
    let mut bytes = 0;
    let mut next = Some(stem.clone());
    while let Some(from) = next {
        let page = unreadable.scan(store, bucket.group, &stem, &from)?;
        bytes += page.versions.iter().map(|version| version.size).sum::<u64>();
        next = page.next;
    }
    progress.begin(Stage::Bytes, bytes);

    let mut repair = Repair::new(store, bucket);
    let mut next = Some(stem.clone());
    while let Some(from) = next {
        let page = unreadable.scan(store, bucket.group, &stem, &from)?;
        repair.versions(backup, &page.versions, progress).await?;
        next = page.next;
    }
    damaged::review(store).await.map_err(|error| BackupError::store(&*error))?;
    store.extents().count_again();
    Ok(repair.done)
}

async fn once_counted(store: &Store) -> Result<Option<Unreadable>, BackupError> {
    loop {
        match Unreadable::of(store) {
            Err(UnreadableError::Counting) => pause(store).await?,
            result => return result.map_err(BackupError::store),
        }
    }
}

/// Waits a moment for the rebalancer, and fails if that no longer runs on this node.
async fn pause(store: &Store) -> Result<(), MetadataError> {
    store.sleep(store.limits().look_every).await;
    let is_deposed = store.cluster().is_some() && store.leader_term().is_none();
    if store.is_closing() || is_deposed { Err(MetadataError::Unavailable) } else { Ok(()) }
}

struct Repair<'a> {
    store: &'a Store,
    bucket: &'a BucketInfo,
    group: GroupId,
    /// Copies share extents, each of which is tried once.
    tried: ExtentSet,
    not_saved: ExtentSet,
    not_written: ExtentSet,
    done: Replaced,
}

impl<'a> Repair<'a> {
    fn new(store: &'a Store, bucket: &'a BucketInfo) -> Self {
        let [tried, not_saved, not_written] = Default::default();
        let (group, done) = (bucket.group, Replaced::default());
        Self { store, bucket, group, tried, not_saved, not_written, done }
    }

    async fn versions(
        &mut self,
        backup: &Backup,
        versions: &[UnreadableVersion],
        progress: &Progress,
    ) -> Result<(), BackupError> {
        let keys = versions.iter().map(|version| version.key.clone()).collect();
        let saved_runs = match backup.stored_runs(self.bucket, &keys).await {
            // Most extents are found without them.
            Err(BackupError::Damaged(_)) => BTreeMap::new(),
            result => result?,
        };
        let lost = versions.iter().flat_map(|version| &version.lost).map(|it| &it.run);
        let wanted = lost.chain(saved_runs.values().flatten()).map(|run| run.extent).collect();
        let saved = SavedExtents::find(self.store, backup, self.group, wanted).await?;
        let mut batch = BTreeMap::new();
        for version in versions {
            let runs = saved_runs.get(&version.key).map_or(&[][..], Vec::as_slice);
            for lost in &version.lost {
                let bytes = self.read(&saved, runs, lost).await?;
                batch.extend(bytes.map(|bytes| (lost.run.extent, bytes)));
                if batch.values().map(Bytes::len).sum::<usize>() >= self.store.limits().pack_max {
                    self.write(std::mem::take(&mut batch)).await?;
                }
            }
            progress.advance(version.size);
        }
        self.write(batch).await?;
        for version in versions {
            let is_in = |set: &ExtentSet| version.lost.iter().any(|it| set.contains(it.run.extent));
            if is_in(&self.not_saved) {
                self.done.not_saved += 1;
            } else if is_in(&self.not_written) {
                self.done.not_written += 1;
            } else {
                self.done.repaired += 1;
            }
        }
        Ok(())
    }

    /// The bytes to write for an extent, if any.
    async fn read(
        &mut self,
        saved: &SavedExtents<'_>,
        saved_runs: &[ExtentRun],
        lost: &LostRun,
    ) -> Result<Option<Bytes>, BackupError> {
        let id = lost.run.extent;
        let row = query::get::<ExtentRow>(&self.store.view(self.group), &id.to_bytes())?;
        let Some(extent) = row.filter(|_| self.tried.insert(id)) else { return Ok(None) };
        if extent.piece().is_some_and(|piece| self.store.extents().tiers().is_down(piece.class)) {
            self.not_written.insert(id);
            return Ok(None);
        }
        let runs = if saved.has(id) {
            vec![ExtentRun { extent: id, offset: 0, len: extent.len }]
        } else {
            cut(saved_runs, 0, lost.offset, lost.run.len)
        };
        let read = async {
            let mut body = Pieces::default();
            for run in runs {
                body.push(saved.read(run).await?);
            }
            Ok(body.join())
        };
        match read.await {
            // The backup of another store may have other bytes under the same id.
            Ok(bytes) if bytes.len() as u64 == extent.len && crc64(&bytes) == extent.crc64 => {
                Ok(Some(bytes))
            }
            Ok(_) | Err(BackupError::Damaged(_)) => {
                self.not_saved.insert(id);
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Writes new shards, and reads them back.
    async fn write(&mut self, mut batch: BTreeMap<ExtentId, Bytes>) -> Result<(), BackupError> {
        self.write_pieces(&mut batch).await?;
        self.write_members(&mut batch).await?;
        if batch.is_empty() {
            return Ok(());
        }
        let ids: Vec<_> = batch.keys().copied().collect();
        if self.store.cluster().is_some() || self.store.drives().is_many() {
            self.write_by_rebalancer(batch).await?;
        } else {
            self.write_in_place(batch).await?;
        }
        for id in ids {
            if let Some(extent) = self.row(id)?
                && !is_readable(self.store, &extent).await.unwrap_or(false)
            {
                self.not_written.insert(id);
            }
        }
        Ok(())
    }

    /// Takes the pieces of tiers out of a batch, and uploads them again.
    async fn write_pieces(
        &mut self,
        batch: &mut BTreeMap<ExtentId, Bytes>,
    ) -> Result<(), MetadataError> {
        for (id, bytes) in std::mem::take(batch) {
            let piece = StoredPiece::live(&self.store.view(self.group), id)?;
            let Some(piece) = piece else {
                batch.insert(id, bytes);
                continue;
            };
            if tier::check::repair(self.store, self.group, piece, bytes).await.is_err() {
                self.not_written.insert(id);
            }
        }
        Ok(())
    }

    /// Takes the members of packs out of a batch, and writes new packs for them.
    async fn write_members(
        &mut self,
        batch: &mut BTreeMap<ExtentId, Bytes>,
    ) -> Result<(), MetadataError> {
        /// So many members of any size fit into one command and one extent.
        const MEMBERS_MAX: usize = 32;
        let mut members = Vec::new();
        for (id, bytes) in std::mem::take(batch) {
            match Place::get(&self.store.view(self.group), self.group, id)?.and_then(|it| it.pack())
            {
                from @ Some(_) => {
                    members.push(packer::write::Member { id, from, bytes: bytes.into() });
                }
                None => drop(batch.insert(id, bytes)),
            }
        }
        while !members.is_empty() {
            let some = members.split_off(members.len().saturating_sub(MEMBERS_MAX));
            let ids: Vec<_> = some.iter().map(|member| member.id).collect();
            if packer::write::pack(self.store, self.group, some).await.is_err() {
                for id in ids {
                    self.not_written.insert(id);
                }
            }
        }
        Ok(())
    }

    async fn write_by_rebalancer(
        &self,
        batch: BTreeMap<ExtentId, Bytes>,
    ) -> Result<(), MetadataError> {
        let mut offer = self.store.extents().offer(self.group, batch);
        let done = async {
            let _ = (&mut offer.done).await;
            Ok(())
        };
        let stopped = async {
            loop {
                pause(self.store).await?;
            }
        };
        first(done, stopped).await
    }

    /// A single drive has no rebalancer, and the rows of its extents never change.
    async fn write_in_place(&self, batch: BTreeMap<ExtentId, Bytes>) -> Result<(), BackupError> {
        let drive = self.store.drives().first();
        let mut fragments = Vec::new();
        for (id, bytes) in &batch {
            let Some(extent) = self.row(*id)? else { continue };
            let cut = extent.fragments(bytes.clone(), self.store.limits().fragment_max);
            fragments.extend(cut.into_iter().map(|(_, fragment)| fragment));
        }
        drive.write_together(fragments).await.map_err(BackupError::store)?;
        // One that was deleted meanwhile may be collected already, and its new shard would leak.
        for id in batch.into_keys() {
            if self.row(id)?.is_none() {
                self.store.extents().release(&[id]).await.map_err(BackupError::store)?;
            }
        }
        // Of two places of a shard, a start keeps the one that the drive index has.
        self.store.extents().checkpoint().await.map_err(BackupError::store)
    }

    fn row(&self, id: ExtentId) -> Result<Option<Extent>, MetadataError> {
        Extent::get(&self.store.view(self.group), self.group, id)
    }
}

//! Writing to a target: whose it is, who writes to it now, and which files it has already.
//!
//! A restored or copied store has the id of its original, and may take its target over. If
//! both ran at once, one would prune the files of the other's unfinished backup. So a writer puts a
//! lock file, and then looks for others: of two at once, at least one sees the other and gives up.
//! One that was frozen may have lost its lock, so it looks for it before each step that can do harm.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use coffer_types::Timestamp;

use super::chunks::Table;
use super::lineage::Lineage;
use super::repository::{
    DAMAGED, File, LOCKS, Listed, PACKS, PLACES, ROWS, Repository, files_of, if_whole, path,
};
use super::{BackupError, Progress, Stage};
use crate::drive::layout::LITTER;
use crate::format::backup::{Blob, Chunk, Manifest};
use crate::store::Store;

/// The file that the first backup puts into its target.
pub const MARKER: &str = "coffer-backup";
const FORMAT: &str = "Backups of a Coffer store, format 1. `coffer restore` reads them.";
/// A lock that was not renewed for so long has lost its writer.
const STALE: Duration = Duration::from_mins(15);
const RENEW: Duration = Duration::from_mins(1);
/// Each file of the newest backup is read again within this time, however often backups are made.
const CHECK_PERIOD: Duration = Duration::from_hours(30 * 24);
/// Each backup also reads this many bytes of metadata and of packs, so small targets are checked at once.
const SAMPLE_OF_METADATA: u64 = 4 << 20;
const SAMPLE_OF_PACKS: u64 = 64 << 20;

/// The one writer of a target.
pub(super) struct Writer<'a> {
    pub(super) repository: &'a Repository,
    store: &'a Store,
    pub(super) lineage: Lineage<'a>,
    /// When the lock was written.
    renewed: Option<Timestamp>,
    /// Files that are there, with the right length, and not known to be damaged.
    present: BTreeSet<File>,
    damaged: BTreeSet<[u8; 32]>,
    /// Bytes that it has added.
    pub(super) written: u64,
}

impl<'a> Writer<'a> {
    /// For a target that has the backups of this store, or is empty and `may_begin`.
    pub(super) async fn open(
        repository: &'a Repository,
        store: &'a Store,
        may_begin: bool,
    ) -> Result<Self, BackupError> {
        claim(repository, store, may_begin).await?;
        let lineage = Lineage::begin(store).await?;
        let (present, damaged) = Default::default();
        Ok(Self { repository, store, lineage, renewed: None, present, damaged, written: 0 })
    }

    /// Takes the lock, or renews it if that is due.
    pub(super) async fn lock(&mut self) -> Result<(), BackupError> {
        let (target, now) = (&self.repository.target, self.store.world().clock.wall());
        if self.renewed.is_some_and(|then| (then..then.plus(RENEW)).contains(&now)) {
            return Ok(());
        }
        if self.renewed.is_some() {
            self.confirm_lock().await?;
        }
        target.put(&self.lock_path(), now.as_millis().to_string().into()).await?;
        for (name, len) in target.list(LOCKS).await? {
            let Some(lock) = name.strip_suffix(".lock").filter(|lock| *lock != self.lineage.lock)
            else {
                continue;
            };
            let path = format!("{LOCKS}/{name}");
            if self.lineage.has_left(lock) {
                self.remove_old_lock(&path).await;
                continue;
            }
            let text = if_whole(self.repository.unverified(&path, 0..len).await)?;
            let then = text.and_then(|text| str::from_utf8(&text).ok()?.parse().ok());
            if then
                .is_some_and(|then| u128::from(now.as_millis().abs_diff(then)) < STALE.as_millis())
            {
                return Err(BackupError::Locked(path));
            }
            self.remove_old_lock(&path).await;
        }
        self.renewed = Some(now);
        Ok(())
    }

    /// A key that may not delete still makes backups. Nobody prunes with it, so the lock is harmless.
    async fn remove_old_lock(&self, path: &str) {
        if let Err(error) = self.repository.target.remove(path).await {
            tracing::debug!(%error, path, "an old lock stays in the target");
        }
    }

    /// Fails if the lock was taken away: what this writer knows of the target is outdated then.
    pub(super) async fn confirm_lock(&self) -> Result<(), BackupError> {
        let read = if_whole(self.repository.unverified(&self.lock_path(), 0..1).await)?;
        read.map(drop).ok_or_else(|| BackupError::Changed(self.lock_path()))
    }

    fn lock_path(&self) -> String {
        format!("{LOCKS}/{}.lock", self.lineage.lock)
    }

    /// Writes a manifest, if all its files are there. This is the commit point.
    pub(super) async fn commit(
        &mut self,
        number: u64,
        manifest: &Manifest,
    ) -> Result<Listed, BackupError> {
        self.lock().await?;
        if let Some(gone) = self.first_missing(manifest).await? {
            return Err(BackupError::Changed(path(gone)));
        }
        let bytes = manifest.encode();
        let listed = Listed { number, blob: Blob::of(&bytes) };
        self.confirm_lock().await?;
        self.repository.target.put(&listed.path(), bytes.into()).await?;
        let kept = self.confirm_lock().await;
        // If another writer has pruned its files meanwhile, it must not pass for the newest backup.
        if kept.is_err() && self.first_missing(manifest).await?.is_some() {
            self.repository.target.remove(&listed.path()).await?;
        }
        kept.map(|()| listed)
    }

    async fn first_missing(&mut self, manifest: &Manifest) -> Result<Option<File>, BackupError> {
        self.look().await?;
        Ok(manifest.chunks().flat_map(files_of).find(|file| !self.has(*file)))
    }

    pub(super) async fn unlock(self) {
        // A lock that stays is this writer's own next time, and stale for others soon.
        let _ = self.repository.target.remove(&self.lock_path()).await;
    }

    /// Finds out which files are there.
    pub(super) async fn look(&mut self) -> Result<(), BackupError> {
        self.damaged = self.repository.damaged().await?;
        self.present.clear();
        for folder in [ROWS, PLACES, PACKS] {
            let blobs = self.repository.blobs(folder).await?.into_iter();
            let whole = blobs.filter(|blob| !self.damaged.contains(&blob.hash));
            self.present.extend(whole.map(|blob| (folder, blob)));
        }
        Ok(())
    }

    /// Reads some files of the last backup again, because the next one would share their damage.
    /// Returns how many are damaged.
    pub(super) async fn check(
        &mut self,
        last: &Manifest,
        progress: &Progress,
    ) -> Result<u64, BackupError> {
        let files = last.chunks().flat_map(files_of).filter(|file| self.has(*file));
        let mut files = Vec::from_iter(files.collect::<BTreeSet<_>>());
        let first = self.store.rand().next_u64().checked_rem(files.len() as u64).unwrap_or(0);
        files.rotate_left(first.try_into().expect("an index"));
        let since = last.summary.time..self.store.world().clock.wall();
        let (mut metadata, mut packs, mut damaged) = (SAMPLE_OF_METADATA, SAMPLE_OF_PACKS, 0);
        files.reverse();
        files.retain(|(folder, blob)| {
            let sample = if *folder == PACKS { &mut packs } else { &mut metadata };
            let is_wanted = *sample > 0 || is_due(*blob, &since);
            *sample = sample.saturating_sub(blob.len);
            is_wanted
        });
        progress.begin(Stage::Checking, files.iter().map(|(_, blob)| blob.len).sum());
        for file in files {
            self.lock().await?;
            if if_whole(self.repository.read(file).await)?.is_none() {
                self.distrust(file).await?;
                damaged += 1;
            }
            progress.advance(file.1.len);
        }
        Ok(damaged)
    }

    /// The rows of a chunk that it counts on. If they are damaged, the next attempt writes them again.
    pub(super) async fn table(&mut self, chunk: &Chunk) -> Result<Table, BackupError> {
        if let Some(table) = if_whole(self.repository.table(chunk).await)? {
            return Ok(table);
        }
        self.distrust((ROWS, chunk.rows)).await?;
        Err(BackupError::Changed(path((ROWS, chunk.rows))))
    }

    pub(super) fn has(&self, file: File) -> bool {
        self.present.contains(&file)
    }

    /// Notes that a file is damaged, so that it is written again.
    pub(super) async fn distrust(&mut self, file: File) -> Result<(), BackupError> {
        self.present.remove(&file);
        self.damaged.insert(file.1.hash);
        Ok(self.repository.target.put(&path((DAMAGED, file.1)), Bytes::new()).await?)
    }

    /// Writes a file, unless it is there.
    pub(super) async fn put(
        &mut self,
        folder: &'static str,
        bytes: Bytes,
    ) -> Result<Blob, BackupError> {
        let blob = Blob::of(&bytes);
        self.put_as((folder, blob), bytes).await?;
        Ok(blob)
    }

    /// The same for bytes whose hash is known.
    pub(super) async fn put_as(&mut self, file: File, bytes: Bytes) -> Result<(), BackupError> {
        self.lock().await?;
        if self.has(file) {
            return Ok(());
        }
        self.repository.target.put(&path(file), bytes).await?;
        if self.damaged.remove(&file.1.hash) {
            self.repository.target.remove(&path((DAMAGED, file.1))).await?;
        }
        self.written += file.1.len;
        self.present.insert(file);
        Ok(())
    }

    pub(super) async fn remove(&mut self, path: &str) -> Result<(), BackupError> {
        self.lock().await?;
        self.confirm_lock().await?;
        Ok(self.repository.target.remove(path).await?)
    }
}

/// Whether a file's turn has come during this time. Its hash gives it a fixed moment in each period.
fn is_due(blob: Blob, time: &Range<Timestamp>) -> bool {
    let period = CHECK_PERIOD.as_secs();
    let moment = u64::from_be_bytes(*blob.hash.first_chunk().expect("it is longer")) % period;
    let turns_until = |end: Timestamp| (end.as_secs() + moment) / period;
    turns_until(time.start) < turns_until(time.end)
}

/// Makes sure that the target is this store's. A marker that is lost or damaged is written again if
/// a manifest names the store.
async fn claim(repository: &Repository, store: &Store, may_begin: bool) -> Result<(), BackupError> {
    let ours = format!("{FORMAT}\nstore {}\n", store.identity().store);
    let mut names = repository.target.list("").await?;
    names.retain(|(name, _)| !LITTER.contains(&name.as_str()) && *name != format!("{MARKER}.tmp"));
    let marker = if_whole(repository.unverified(MARKER, 0..ours.len() as u64).await)?;
    if marker.as_ref().is_some_and(|marker| *marker == ours) {
        return Ok(());
    }
    match (repository.listed().await?.first(), names.pop()) {
        (Some(newest), _) => {
            if repository.manifest(*newest).await?.store != store.identity().store {
                return Err(BackupError::OtherStore);
            }
        }
        (None, _) if marker.is_some() => return Err(BackupError::OtherStore),
        (None, Some((name, _))) => return Err(BackupError::NotOurs(name)),
        (None, None) if !may_begin => return Err(BackupError::Emptied),
        (None, None) => {}
    }
    repository.target.put(MARKER, ours.into()).await?;
    // Otherwise a verification by another user would make this folder, and own it.
    Ok(repository.target.put(&format!("{DAMAGED}/none"), Bytes::new()).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_is_due_once_in_a_period_at_any_interval() {
        let hour = |hours: u64| Timestamp::from_millis((500_000 + hours) * 3_600_000);
        for interval in [1, 24, 720] {
            for blob in (0..50).map(|byte| Blob::of(&[byte])) {
                let starts = (0..720).step_by(interval.try_into().expect("it is small"));
                let due =
                    starts.filter(|start| is_due(blob, &(hour(*start)..hour(start + interval))));
                assert_eq!(due.count(), 1);
            }
        }
    }
}

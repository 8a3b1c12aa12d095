//! Reading a target: its backups, and files that are verified by their names.

use std::collections::BTreeSet;
use std::io::ErrorKind::{NotFound, UnexpectedEof};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::{BackupError, SealedKey};
use crate::documents::PutDocument;
use crate::drive::is_media_error;
use crate::format::FormatError;
use crate::format::backup::{Blob, Chunk, Manifest, Places, Summary};
use crate::format::identity::KNOWN_INCOMPATIBLE;
use crate::format::store_key::{StoreKey, StoreKeyId};
use crate::model::all_groups;
use crate::ports::Target;

pub(super) const BACKUPS: &str = "backups";
pub(super) const ROWS: &str = "rows";
pub(super) const PLACES: &str = "places";
pub(super) const PACKS: &str = "packs";
pub(super) const UNFINISHED: &str = "unfinished";
pub(super) const DAMAGED: &str = "damaged";
pub(super) const LOCKS: &str = "locks";

/// No file of ours is longer, so a longer one is not read into memory.
const FILE_MAX: u64 = 256 << 20;

/// A file in one of the folders above.
pub(super) type File = (&'static str, Blob);

pub(super) fn path((folder, blob): File) -> String {
    format!("{folder}/{}", blob.name())
}

/// The files with the rows of a chunk. Other chunks may have the same delta.
pub(super) fn row_files_of(chunk: &Chunk) -> impl Iterator<Item = File> {
    std::iter::once(chunk.rows).chain(chunk.delta).map(|blob| (ROWS, blob))
}

/// The files that a chunk needs.
pub(super) fn files_of(chunk: &Chunk) -> impl Iterator<Item = File> {
    let places = chunk.packed.iter().map(|packed| (PLACES, packed.places));
    let packs = chunk.packed.iter().flat_map(|packed| &packed.packs).map(|pack| (PACKS, *pack));
    row_files_of(chunk).chain(places).chain(packs)
}

/// A backup's number, and its description unless the manifest is unreadable.
type NumberedDescription = (u64, Result<Description, BackupError>);

/// What a list shows of a backup.
#[derive(Clone, Debug)]
pub struct Description {
    /// What it holds.
    pub summary: Summary,
    /// The store key that it was made with.
    pub key_id: StoreKeyId,
    /// That key, if it is included under a passphrase.
    pub sealed_key: Option<SealedKey>,
    /// Whether a verification, or a later backup, has found one of its files missing or damaged.
    pub is_damaged: bool,
}

impl Description {
    fn of(manifest: Manifest, damaged: &BTreeSet<[u8; 32]>) -> Self {
        let is_damaged =
            manifest.chunks().flat_map(files_of).any(|it| damaged.contains(&it.1.hash));
        let (key_id, sealed_key) = (StoreKeyId(manifest.key), SealedKey::of(&manifest));
        Self { summary: manifest.summary, key_id, sealed_key, is_damaged }
    }
}

/// The backups in a target. Cheap to clone.
#[derive(Clone)]
pub struct Repository {
    pub(super) target: Arc<dyn Target>,
}

/// Names a backup.
#[derive(Clone, Copy, Debug)]
pub enum Which {
    /// The one that was made last.
    Newest,
    /// The one with this number.
    Number(u64),
    /// The newest that is not later.
    At(Timestamp),
}

/// The file of a manifest. Backups are ordered by their numbers, not by a clock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Listed {
    pub(super) number: u64,
    pub(super) blob: Blob,
}

impl Listed {
    pub(super) fn path(&self) -> String {
        format!("{BACKUPS}/{:06}-{}", self.number, self.blob.name())
    }
}

/// One backup.
pub struct Backup {
    /// Its number in its target.
    pub number: u64,
    pub(super) manifest: Manifest,
    pub(super) repository: Repository,
    /// Opens its secrets, after [`Self::unlock`].
    pub(super) unlocked: Option<StoreKey>,
    /// See [`Self::leave_data_in_tiers`].
    pub(super) leaves_tiered: bool,
    /// See [`Self::amend`].
    pub(super) amendments: Vec<PutDocument>,
}

impl Backup {
    /// What it holds.
    pub fn summary(&self) -> &Summary {
        &self.manifest.summary
    }

    /// Whether this key has sealed its secrets.
    pub fn opens_with(&self, key: &StoreKey) -> bool {
        key.id().0 == self.manifest.key
    }

    /// Whether it has its store key, under a passphrase.
    pub fn has_key(&self) -> bool {
        self.manifest.sealed_key.is_some()
    }

    /// That key, still under its passphrase.
    pub fn sealed_key(&self) -> Option<SealedKey> {
        SealedKey::of(&self.manifest)
    }

    /// That key.
    pub fn key(&self, passphrase: &str) -> Result<StoreKey, BackupError> {
        self.sealed_key().and_then(|key| key.open(passphrase)).ok_or(BackupError::Passphrase)
    }

    /// Lets a store with another store key restore the encrypted objects of this backup.
    pub fn unlock(&mut self, passphrase: &str) -> Result<(), BackupError> {
        self.unlocked = Some(self.key(passphrase)?);
        Ok(())
    }
}

impl Repository {
    /// Reads nothing yet.
    pub fn new(target: Arc<dyn Target>) -> Self {
        Self { target }
    }

    /// Each backup by its number, or why it cannot be read; the newest first.
    pub fn list(&self) -> BoxFuture<'_, Result<Vec<NumberedDescription>, BackupError>> {
        Box::pin(async move {
            let (mut all, damaged) = (Vec::new(), self.damaged().await?);
            for listed in self.listed().await? {
                match self.manifest(listed).await {
                    Err(error @ BackupError::Target(_)) => return Err(error),
                    read => all.push((listed.number, read.map(|it| Description::of(it, &damaged)))),
                }
            }
            Ok(all)
        })
    }

    /// Finds a backup. One that cannot be read is never passed over for an older one.
    pub fn find(&self, which: Which) -> BoxFuture<'_, Result<Backup, BackupError>> {
        Box::pin(async move {
            for listed in self.listed().await? {
                if matches!(which, Which::Number(number) if number != listed.number) {
                    continue;
                }
                let manifest = self.manifest(listed).await?;
                // To the second, as times are shown.
                if !matches!(which, Which::At(at) if manifest.summary.time.as_secs() > at.as_secs())
                {
                    return Ok(Backup {
                        number: listed.number,
                        manifest,
                        repository: self.clone(),
                        unlocked: None,
                        leaves_tiered: false,
                        amendments: Vec::new(),
                    });
                }
            }
            Err(BackupError::NoBackup)
        })
    }

    /// The newest first.
    pub(super) async fn listed(&self) -> Result<Vec<Listed>, BackupError> {
        let parse = |(name, len): (String, u64)| {
            let (number, hash) = name.split_once('-')?;
            Some(Listed {
                number: number.parse::<u32>().ok()?.into(),
                blob: Blob::named(hash, len)?,
            })
        };
        let mut all: Vec<_> =
            self.target.list(BACKUPS).await?.into_iter().filter_map(parse).collect();
        all.sort_unstable_by(|one, other| other.cmp(one));
        Ok(all)
    }

    /// The first of these that can be read.
    pub(super) async fn first_whole(
        &self,
        all: &[Listed],
    ) -> Result<Option<Manifest>, BackupError> {
        for listed in all {
            if let Some(manifest) = if_whole(self.manifest(*listed).await)? {
                return Ok(Some(manifest));
            }
        }
        Ok(None)
    }

    pub(super) async fn manifest(&self, listed: Listed) -> Result<Manifest, BackupError> {
        let path = listed.path();
        let manifest = parsed(Manifest::parse(&self.verified(&path, listed.blob).await?), path)?;
        let is_known = manifest.features & !KNOWN_INCOMPATIBLE == 0
            && manifest.groups.len() == all_groups().count();
        is_known.then_some(manifest).ok_or(BackupError::Newer)
    }

    pub(super) async fn places(&self, file: File) -> Result<Places, BackupError> {
        parsed(Places::parse(&self.read(file).await?), path(file))
    }

    /// The files of a folder that are named by their content.
    pub(super) async fn blobs(&self, folder: &str) -> Result<Vec<Blob>, BackupError> {
        let names = self.target.list(folder).await?;
        Ok(names.iter().filter_map(|(name, len)| Blob::named(name, *len)).collect())
    }

    /// The hashes of the files that were found damaged.
    pub(super) async fn damaged(&self) -> Result<BTreeSet<[u8; 32]>, BackupError> {
        Ok(self.blobs(DAMAGED).await?.iter().map(|blob| blob.hash).collect())
    }

    pub(super) async fn read(&self, file: File) -> Result<Bytes, BackupError> {
        self.verified(&path(file), file.1).await
    }

    async fn verified(&self, path: &str, blob: Blob) -> Result<Bytes, BackupError> {
        let bytes = self.unverified(path, 0..blob.len).await?;
        (Blob::of(&bytes) == blob).then_some(bytes).ok_or_else(|| BackupError::Damaged(path.into()))
    }

    pub(super) async fn unverified(
        &self,
        path: &str,
        range: Range<u64>,
    ) -> Result<Bytes, BackupError> {
        let damaged = || BackupError::Damaged(path.to_owned());
        if range.is_empty() || range.end > FILE_MAX {
            return Err(damaged());
        }
        self.target.get(path, range).await.map_err(|error| match error.kind() {
            NotFound | UnexpectedEof => damaged(),
            // A bad sector. Trying again would not help, and must not be what stops a restore.
            _ if is_media_error(&error) => damaged(),
            _ => error.into(),
        })
    }
}

fn parsed<T>(result: Result<T, FormatError>, path: String) -> Result<T, BackupError> {
    result.map_err(|error| match error {
        FormatError::Version(_) => BackupError::Newer,
        _ => BackupError::Damaged(path),
    })
}

/// For what can do without a file: `None` if it is damaged.
pub(super) fn if_whole<T>(read: Result<T, BackupError>) -> Result<Option<T>, BackupError> {
    match read {
        Err(BackupError::Damaged(_)) => Ok(None),
        other => other.map(Some),
    }
}

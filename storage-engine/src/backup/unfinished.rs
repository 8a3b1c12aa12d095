//! Remembers the restores into a versioned bucket that have begun and not finished.
//!
//! Only such a restore may have left a key with a part of its history, and only the versions of its
//! backup are missing there. Any other key that has the oldest of its saved versions is meant to be
//! so, and more versions would hide its current one.
//!
//! Records with overlapping prefixes are always of the same backup. So what was written after the
//! position of a record does not come from another one.

use coffer_types::{BucketId, ObjectKey, VersionSeq};
use serde::{Deserialize, Serialize};

use super::{BackupError, RestoreObjects};
use crate::bucket::Versioning;
use crate::documents::{PutDocument, access};
use crate::format::backup::Blob;
use crate::metadata::tier::{decode_document, encode_document};
use crate::model::kinds::{self, DocumentKind};
use crate::store::Store;

/// The kind of the documents. Each is named by a bucket's id and the hash of a prefix.
const KIND: DocumentKind = kinds::BUCKET_RESTORE;

/// The unfinished restores into one bucket that the running one may continue, itself included.
pub(super) struct Unfinished {
    /// What the names of their documents begin with.
    stem: String,
    own: Source,
    all: Vec<Begun>,
}

/// A bucket in a backup. **The order of fields is on disk.**
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Source {
    bucket: BucketId,
    /// The position of its group in that backup.
    saved_at: VersionSeq,
}

/// A document. **The order of fields is on disk.**
#[derive(Serialize, Deserialize)]
struct Begun {
    prefix: String,
    /// The position of the destination's group before the first attempt.
    position: u64,
    source: Source,
}

impl Unfinished {
    pub(super) async fn begin(
        store: &Store,
        restore: &RestoreObjects<'_>,
    ) -> Result<Self, BackupError> {
        let RestoreObjects { backup, from, prefix, into } = *restore;
        let saved_at = VersionSeq(backup.manifest.groups[usize::from(from.info.group.0)].index);
        let own = Source { bucket: from.info.id, saved_at };
        let stem = format!("{}-{}/", into.id.epoch.0, into.id.counter);
        let mut unfinished = Self { stem, own, all: Vec::new() };
        for document in access::list(store, KIND).map_err(BackupError::store)? {
            if !document.name.starts_with(&unfinished.stem) {
                continue;
            }
            let begun: Begun = decode_document(&document.bytes)?;
            let overlaps = begun.prefix.starts_with(prefix) || prefix.starts_with(&begun.prefix);
            if overlaps && begun.source != own {
                unfinished.write(store, &begun.prefix, None).await?;
            }
            // An older backup may have versions that were rolled back before the newer one was made.
            if begun.source.bucket == own.bucket && begun.source.saved_at <= saved_at {
                unfinished.all.push(begun);
            }
        }
        let is_recorded = unfinished.all.iter().any(|it| it.prefix == prefix && it.source == own);
        if into.versioning == Versioning::Enabled && !is_recorded {
            let position = store.view(into.group).position().index;
            let begun = Begun { prefix: prefix.to_owned(), position, source: own };
            unfinished.write(store, prefix, Some(encode_document(&begun))).await?;
            unfinished.all.push(begun);
        }
        Ok(unfinished)
    }

    /// If one of them may have written the `newest` version of a key: the position in the backup up to
    /// which it would have added versions.
    pub(super) fn continues_to(&self, key: &ObjectKey, newest: VersionSeq) -> Option<VersionSeq> {
        let may_have_written =
            |it: &&Begun| key.as_str().starts_with(&it.prefix) && newest.0 > it.position;
        self.all.iter().filter(may_have_written).map(|it| it.source.saved_at).max()
    }

    /// Forgets those that a restore of this prefix has finished.
    pub(super) async fn finish(self, store: &Store, prefix: &str) -> Result<(), BackupError> {
        for begun in &self.all {
            if begun.source == self.own && begun.prefix.starts_with(prefix) {
                self.write(store, &begun.prefix, None).await?;
            }
        }
        Ok(())
    }

    async fn write(
        &self,
        store: &Store,
        prefix: &str,
        bytes: Option<Vec<u8>>,
    ) -> Result<(), BackupError> {
        let name = format!("{}{}", self.stem, Blob::of(prefix.as_bytes()).name());
        let put = PutDocument::new(KIND, name, bytes);
        access::put(&store.urgent(), &[put]).await.map(drop).map_err(BackupError::store)
    }
}

//! Remembers the restores into a versioned bucket that have begun and not finished.
//!
//! Only such a restore may have left a key with a part of its history. Any other key that has the
//! oldest of its saved versions is meant to be so, and more versions would hide its current one.

use coffer_types::{ObjectKey, VersionSeq};

use super::BackupError;
use crate::bucket::{BucketInfo, Versioning};
use crate::documents::{PutDocument, access};
use crate::format::backup::Blob;
use crate::metadata::tier::{decode_document, encode_document};
use crate::store::Store;

/// The kind of the documents. Each is named by a bucket's id and the hash of a prefix.
const KIND: &str = "bucket-restore";

/// The unfinished restores into one bucket, among them the running one.
pub(super) struct Unfinished(Vec<Begun>);

struct Begun {
    name: String,
    prefix: String,
    /// The position of the bucket's group before its first attempt.
    position: u64,
}

impl Unfinished {
    pub(super) async fn begin(
        store: &Store,
        into: &BucketInfo,
        prefix: &str,
    ) -> Result<Self, BackupError> {
        let (stem, mut all) = (format!("{}-{}/", into.id.epoch.0, into.id.counter), Vec::new());
        for document in access::list(store, KIND).map_err(BackupError::store)? {
            if document.name.starts_with(&stem) {
                let (prefix, position) = decode_document(&document.bytes)?;
                all.push(Begun { name: document.name, prefix, position });
            }
        }
        if into.versioning == Versioning::Enabled && all.iter().all(|it| it.prefix != prefix) {
            let name = stem + &Blob::of(prefix.as_bytes()).name();
            let position = store.view(into.group).position().index;
            write(store, name.clone(), Some(encode_document(&(prefix, position)))).await?;
            all.push(Begun { name, prefix: prefix.to_owned(), position });
        }
        Ok(Self(all))
    }

    /// Whether one of them may have written the newest version of a key.
    pub(super) fn may_have_written(&self, key: &ObjectKey, newest: VersionSeq) -> bool {
        self.0.iter().any(|it| key.as_str().starts_with(&it.prefix) && newest.0 > it.position)
    }

    /// Forgets those that a restore of this prefix has finished.
    pub(super) async fn finish(self, store: &Store, prefix: &str) -> Result<(), BackupError> {
        for begun in self.0.into_iter().filter(|it| it.prefix.starts_with(prefix)) {
            write(store, begun.name, None).await?;
        }
        Ok(())
    }
}

async fn write(store: &Store, name: String, bytes: Option<Vec<u8>>) -> Result<(), BackupError> {
    let bytes = bytes.map(Into::into);
    let put = PutDocument { kind: KIND, name, expected_revision: None, bytes, secret: false };
    access::put(&store.urgent(), &[put]).await.map(drop).map_err(BackupError::store)
}

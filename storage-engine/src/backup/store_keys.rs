//! Finds the store key of a backup that is older than a rotation, and opens its secrets.

use std::collections::BTreeMap;

use coffer_types::GroupId;
use futures::future::BoxFuture;
use zeroize::Zeroizing;

use super::repository::{Listed, if_whole};
use super::{Backup, BackupError, Repository, Which};
use crate::documents::DocumentKind;
use crate::format::key_history::{KeyHistory, StoreKeys};
use crate::format::store_key::{StoreKey, StoreKeyId};
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::tables::document_key;
use crate::store::store_keys::{HISTORY, KIND};

/// The bytes of the documents of one kind, by name.
type ByName = BTreeMap<String, Zeroizing<Vec<u8>>>;

/// The documents of some kinds in a backup.
pub struct SavedDocuments(BTreeMap<DocumentKind, ByName>);

impl SavedDocuments {
    /// Those of one of the kinds that were read.
    pub fn of(&self, kind: DocumentKind) -> &ByName {
        self.0.get(&kind).expect("the caller has named this kind")
    }
}

/// The newest backup that includes its store key. The store may not know that key: a reset replaces
/// it, and so does the restore of a backup from before a rotation.
pub(super) async fn last_with_key(
    repository: &Repository,
    newest_first: &[Listed],
) -> Result<Option<u64>, BackupError> {
    for listed in newest_first {
        if let Some(manifest) = if_whole(repository.manifest(*listed).await)?
            && manifest.sealed_key.is_some()
        {
            return Ok(Some(listed.number));
        }
    }
    Ok(None)
}

impl Backup {
    /// The store key that it was made with.
    pub fn key_id(&self) -> StoreKeyId {
        StoreKeyId(self.manifest.key)
    }

    /// Its store key, if that is `key`, or if a later backup in the same target was made with `key`.
    pub fn key_from<'a>(
        &'a self,
        key: &'a StoreKey,
    ) -> BoxFuture<'a, Result<Option<StoreKey>, BackupError>> {
        Box::pin(async move {
            if self.opens_with(key) {
                return Ok(Some(key.clone()));
            }
            for listed in self.repository.listed().await? {
                if listed.number <= self.number {
                    break;
                }
                let result = self.key_through(listed.number, key).await;
                // Other errors are skipped: damage in a later backup may be why this one is restored.
                if matches!(result, Ok(Some(_)) | Err(BackupError::Target(_))) {
                    return result;
                }
            }
            Ok(None)
        })
    }

    async fn key_through(
        &self,
        number: u64,
        key: &StoreKey,
    ) -> Result<Option<StoreKey>, BackupError> {
        let later = self.repository.find(Which::Number(number)).await?;
        if !later.opens_with(key) {
            return Ok(None);
        }
        Ok(later.store_keys(key).await?.find(self.key_id()).cloned())
    }

    /// Its documents of these kinds, except those that its store key does not open.
    pub fn documents<'a>(
        &'a self,
        kinds: &'a [DocumentKind],
        key: &'a StoreKey,
    ) -> BoxFuture<'a, Result<SavedDocuments, BackupError>> {
        Box::pin(async move {
            let keys = self.store_keys(key).await?;
            let mut all = BTreeMap::<DocumentKind, ByName>::new();
            // Several kinds share a chunk, which is read only once.
            let mut chunks = BTreeMap::new();
            for &kind in kinds {
                all.insert(kind, ByName::new());
                let prefix = document_key(kind, "");
                for chunk in self.chunks(GroupId::SYSTEM, DocumentRow::TABLE, &prefix) {
                    chunks.insert(chunk.first.clone(), chunk);
                }
            }
            for chunk in chunks.into_values() {
                let table = self.repository.table(chunk).await?;
                for (kind, documents) in &mut all {
                    let prefix = document_key(*kind, "");
                    for (key, value) in table.rows() {
                        let Some(name) = key.strip_prefix(prefix.as_slice()) else { continue };
                        let row = DocumentRow::decode(value)?;
                        let bytes = if row.sealed {
                            keys.sealer.open(key, &row.bytes).ok()
                        } else {
                            Some(Zeroizing::new(row.bytes))
                        };
                        let name = String::from_utf8_lossy(name).into_owned();
                        documents.extend(bytes.map(|bytes| (name, bytes)));
                    }
                }
            }
            Ok(SavedDocuments(all))
        })
    }

    /// Its own key with the earlier ones, which may still seal some of its secrets.
    async fn store_keys(&self, key: &StoreKey) -> Result<StoreKeys, BackupError> {
        let row = self.row::<DocumentRow>(GroupId::SYSTEM, &document_key(KIND, HISTORY)).await?;
        let keys = row.and_then(|row| KeyHistory::decode(&row.bytes)?.unlock(key, None));
        Ok(keys.unwrap_or_else(|| StoreKeys::new(key.clone(), Vec::new())))
    }
}

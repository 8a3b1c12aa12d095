//! Restores what a bucket needs besides its objects: its settings, and its encryption keys.

use coffer_types::{BucketName, GroupId};

use super::{Backup, BackupError};
use crate::bucket::{BucketInfo, BucketRef, compression, read, settings};
use crate::keys::{ForeignKeys, KEY_DOCUMENTS};
use crate::lifecycle::rules;
use crate::metadata::lifecycle::ConfigurationRow;
use crate::metadata::rows::{DocumentRow, Row};
use crate::metadata::tables::{DOCUMENTS, document_key};
use crate::store::Store;

/// Gives a new bucket the lock, the default encryption and the compression of a saved one, and
/// returns it as it is then. It gets the lifecycle rules only under the same name: a copy under
/// another name is made to look at or to rescue objects, possibly from those very rules.
pub(crate) async fn restore_settings(
    store: &Store,
    backup: &Backup,
    from: &BucketName,
    into: &BucketInfo,
) -> Result<BucketInfo, BackupError> {
    let (saved, bucket) = (backup.bucket(from).await?, BucketRef::from(into));
    if let Some(lock) = saved.row.lock {
        settings::set_lock(store, &bucket, lock).await.map_err(BackupError::store)?;
    }
    if let encryption @ Some(_) = saved.row.encryption {
        settings::set_encryption(store, &bucket, encryption).await.map_err(BackupError::store)?;
    }
    if *from == into.name {
        let row = backup
            .row::<ConfigurationRow>(saved.info.group, &ConfigurationRow::key(saved.info.id))
            .await?;
        if let Some(row) = row {
            rules::set(store, &bucket, Some(row.rules)).await.map_err(BackupError::store)?;
        }
    }
    // Last, because a cluster with an older node rejects it.
    if let setting @ Some(_) = saved.row.compression {
        compression::set(store, &bucket, setting).await.map_err(BackupError::store)?;
    }
    read::get(store, &into.name).map_err(BackupError::store)
}

impl Backup {
    /// Its encryption keys. `None` if it has another store key and was not unlocked.
    pub(super) async fn encryption_keys(
        &self,
        store: &Store,
    ) -> Result<Option<ForeignKeys>, BackupError> {
        let own = store.keys()?;
        let Some(key) = own.find(self.key_id()).or(self.unlocked.as_ref()) else { return Ok(None) };
        let keys = self.store_keys(key).await?;
        let (prefix, mut rows) = (document_key(KEY_DOCUMENTS, ""), Vec::new());
        for chunk in self.chunks(GroupId::SYSTEM, DOCUMENTS, &prefix) {
            let table = self.repository.table(chunk).await?;
            for (key, value) in table.rows().filter(|(key, _)| key.starts_with(&prefix)) {
                rows.push((key.to_vec(), DocumentRow::decode(value)?));
            }
        }
        Ok(Some(ForeignKeys::open(&keys.sealer, rows)))
    }
}

//! Restores what a bucket needs besides its objects: its settings, and its encryption keys.

use coffer_types::BucketName;

use super::{Backup, BackupError, RestoreObjects};
use crate::bucket::{BucketInfo, BucketRef, quota, read};
use crate::configuration::{self, BucketConfiguration};
use crate::keys::{self, DefaultEncryption, ForeignKeys, KEY_DOCUMENTS};
use crate::metadata::lifecycle::ConfigurationRow;
use crate::metadata::quota::used;
use crate::metadata::rows::StatsRow;
use crate::model::topology::LEVEL;
use crate::store::Store;

/// Gives a new bucket the settings of a saved one, and returns it as it is then. It gets the lifecycle
/// rules only under the same name: a copy under another name is made to look at or to rescue objects,
/// possibly from those very rules.
pub(crate) async fn restore_settings(
    store: &Store,
    backup: &Backup,
    from: &BucketName,
    into: &BucketInfo,
) -> Result<BucketInfo, BackupError> {
    let saved = backup.bucket(from).await?;
    let key = ConfigurationRow::key(saved.info.id);
    // Only what is needed is read, so that damage elsewhere does not prevent the restore.
    let rules: Option<ConfigurationRow> =
        if *from == into.name { backup.row(saved.info.group, &key).await? } else { None };
    let BucketConfiguration { versioning: _, lock, encryption, lifecycle, quota, compression } =
        BucketConfiguration::of(saved.row, rules.map(|row| row.rules));
    // Without its key, the bucket would reject every write. Restored objects bring only their own.
    if let Some(DefaultEncryption::Named(Some(name))) = encryption.as_ref().map(|it| &it.default)
        && let Some(foreign) = backup.encryption_keys(store).await?
    {
        keys::recreate(store, into.owner, (saved.info.owner, name.as_str()), &foreign).await?;
    }
    let bucket = BucketRef::from(into);
    let own = configuration::get(store, &bucket).map_err(BackupError::store)?;
    let wanted = BucketConfiguration {
        // The caller enables it, also in an empty bucket that it has not created.
        versioning: own.versioning,
        lock: lock.or(own.lock),
        encryption: encryption.or(own.encryption),
        lifecycle: lifecycle.or(own.lifecycle),
        quota: quota.or(own.quota),
        compression: compression.or(own.compression),
    };
    configuration::apply(store, &bucket, wanted).await.map_err(BackupError::store)?;
    read::get(store, &into.name).map_err(BackupError::store)
}

/// Whether a restore may exceed the quota of its destination: the saved bucket held more than the same
/// quota, and all of that must fit again.
pub(super) async fn may_exceed_quota(
    store: &Store,
    restore: &RestoreObjects<'_>,
) -> Result<bool, BackupError> {
    let RestoreObjects { backup, from, into, .. } = *restore;
    let own = quota::get(store, &BucketRef::from(into)).map_err(BackupError::store)?.quota;
    let Some(limit) = own.filter(|_| own == from.row.quota) else { return Ok(false) };
    let stats = backup.row::<StatsRow>(from.info.group, &from.info.id.to_bytes()).await?;
    let has_command = store.cluster().is_none_or(|cluster| cluster.topology().level >= LEVEL);
    Ok(has_command && used(&stats.unwrap_or_default()) > limit)
}

impl Backup {
    /// Its encryption keys. `None` if it has another store key and was not unlocked.
    pub(super) async fn encryption_keys(
        &self,
        store: &Store,
    ) -> Result<Option<ForeignKeys>, BackupError> {
        let own = store.keys()?;
        let Some(key) = own.find(self.key_id()).or(self.unlocked.as_ref()) else { return Ok(None) };
        let saved = self.documents(&[KEY_DOCUMENTS], key).await?;
        Ok(Some(ForeignKeys::decode(saved.of(KEY_DOCUMENTS).values())))
    }
}

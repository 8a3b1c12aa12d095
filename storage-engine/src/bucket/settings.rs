//! Setting object lock and the default encryption of a bucket.

use super::{BucketError, BucketRef, read};
use crate::metadata::command::{BucketSetting, Command, Outcome};
use crate::model::{BucketEncryption, LockConfiguration};
use crate::store::Store;

/// Enables object lock, or changes its default retention. Existing versions are not affected.
pub(crate) async fn set_lock(
    store: &Store,
    bucket: &BucketRef,
    lock: LockConfiguration,
) -> Result<(), BucketError> {
    if lock.default.is_some_and(|default| !default.period.is_valid()) {
        return Err(BucketError::InvalidRetentionPeriod);
    }
    set(store, bucket, BucketSetting::Lock(lock)).await
}

/// Sets how later writes are encrypted if they request nothing.
pub(crate) async fn set_encryption(
    store: &Store,
    bucket: &BucketRef,
    encryption: Option<BucketEncryption>,
) -> Result<(), BucketError> {
    set(store, bucket, BucketSetting::Encryption(encryption)).await
}

pub(super) async fn set(
    store: &Store,
    bucket: &BucketRef,
    setting: BucketSetting,
) -> Result<(), BucketError> {
    let (id, group) = read::place(store, bucket)?;
    match store.commit(group, Command::SetBucket { bucket: id, setting }).await? {
        Outcome::Done => Ok(()),
        Outcome::LockNeedsVersioning => {
            Err(BucketError::LockNeedsVersioning(bucket.name().clone()))
        }
        _ => Err(BucketError::NotFound(bucket.name().clone())),
    }
}

//! All settings of a bucket that the engine enforces, as one value.
//!
//! Whatever copies a bucket destructures it without `..`, so that a new setting does not compile until
//! each has decided about it. The other settings are two values that are copied or left out as a whole:
//! the rules of the bucket's [feed](crate::feed::FeedRules), and the document with its rules of access.

use crate::bucket::{BucketError, BucketRef, compression, quota, read, settings, versioning};
use crate::lifecycle::rules;
use crate::metadata::query;
use crate::metadata::rows::BucketRow;
use crate::model::{BucketEncryption, Compression, LifecycleRules, LockConfiguration, Versioning};
use crate::store::Store;

/// The settings of a bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketConfiguration {
    /// Whether it keeps versions.
    pub versioning: Versioning,
    /// Its object lock, if that is enabled.
    pub lock: Option<LockConfiguration>,
    /// Its default encryption.
    pub encryption: Option<BucketEncryption>,
    /// Its lifecycle rules.
    pub lifecycle: Option<LifecycleRules>,
    /// The most bytes that it may hold.
    pub quota: Option<u64>,
    /// Its compression, unless it follows the default.
    pub compression: Option<Compression>,
}

impl BucketConfiguration {
    pub(crate) fn of(row: BucketRow, lifecycle: Option<LifecycleRules>) -> Self {
        let BucketRow {
            versioning,
            lock,
            encryption,
            quota,
            compression,
            lifecycle: _,
            state: _,
            created: _,
            drops: _,
            has_attributes: _,
        } = row;
        Self { versioning, lock, encryption, lifecycle, quota, compression }
    }
}

pub(crate) fn get(store: &Store, bucket: &BucketRef) -> Result<BucketConfiguration, BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let row = query::bucket(&store.view(group), id)?;
    let row = row.ok_or_else(|| BucketError::NotFound(bucket.name().clone()))?;
    Ok(BucketConfiguration::of(row, rules::get(store, bucket)?))
}

/// Writes the settings that differ. Versioning and object lock cannot be turned off, so those become
/// suspended versioning and a lock without a default retention.
pub(crate) async fn apply(
    store: &Store,
    bucket: &BucketRef,
    wanted: BucketConfiguration,
) -> Result<(), BucketError> {
    let own = get(store, bucket)?;
    let BucketConfiguration { versioning, lock, encryption, lifecycle, quota, compression } =
        wanted;
    let versioning = match versioning {
        _ if own.lock.is_some() => own.versioning,
        Versioning::Off if own.versioning != Versioning::Off => Versioning::Suspended,
        other => other,
    };
    if versioning != own.versioning {
        versioning::set(store, bucket, versioning).await?;
    }
    if let Some(lock) = lock.or(own.lock.and(Some(LockConfiguration::default())))
        && Some(lock) != own.lock
    {
        settings::set_lock(store, bucket, lock).await?;
    }
    if encryption != own.encryption {
        settings::set_encryption(store, bucket, encryption).await?;
    }
    if lifecycle != own.lifecycle {
        rules::set(store, bucket, lifecycle).await?;
    }
    if quota != own.quota {
        quota::set(store, bucket, quota).await?;
    }
    // Last, because a cluster with an older node rejects it.
    if compression != own.compression {
        compression::set(store, bucket, compression).await?;
    }
    Ok(())
}

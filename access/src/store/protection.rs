//! The settings of a bucket that the engine enforces: object lock and default encryption.

use coffer_storage_engine::attributes::{LockConfiguration, RetentionPeriod};
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::keys::{BucketEncryption, DefaultEncryption};
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

use super::Store;
use super::attributes::mode_name;
use crate::RulesError;
use crate::action::BucketSetting;
use crate::authorize::Authorized;
use crate::model::entry::{Properties, properties};

impl Store {
    /// Enables object lock, or changes the default retention.
    pub fn set_object_lock(
        &self,
        put: Authorized<BucketSetting, BucketRef>,
        lock: LockConfiguration,
    ) -> BoxFuture<'_, Result<(), RulesError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutBucketObjectLockConfiguration);
            let _exclusive = self.access.lock_or_repository.lock().await;
            let bucket = self.bucket(put.input().name())?;
            self.access.check_no_repository(&bucket.name, bucket.owner)?;
            let mut entry = self.access.entry(AuditTopic::Buckets, &put);
            (entry.before, entry.after) =
                (lock_properties(bucket.lock), lock_properties(Some(lock)));
            self.audited(&put, &entry).set_object_lock(put.input(), lock).await?;
            entry.log();
            Ok(())
        })
    }

    /// Sets or removes the default encryption.
    pub fn set_default_encryption(
        &self,
        put: Authorized<BucketSetting, BucketRef>,
        encryption: Option<BucketEncryption>,
    ) -> BoxFuture<'_, Result<(), BucketError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutEncryptionConfiguration);
            let mut entry = self.access.entry(AuditTopic::Buckets, &put);
            entry.before =
                encryption_properties(self.bucket(put.input().name())?.encryption.as_ref());
            entry.after = encryption_properties(encryption.as_ref());
            let engine = self.audited(&put, &entry);
            engine.set_default_encryption(put.input(), encryption).await.inspect(|()| entry.log())
        })
    }
}

fn lock_properties(lock: Option<LockConfiguration>) -> Properties {
    let Some(lock) = lock else { return Properties::new() };
    let default = lock.default.map(|default| match default.period {
        RetentionPeriod::Days(days) => format!("{} for {days} days", mode_name(default.mode)),
        RetentionPeriod::Years(years) => format!("{} for {years} years", mode_name(default.mode)),
    });
    properties([
        ("object lock", "enabled".to_owned()),
        ("default retention", default.unwrap_or_default()),
    ])
}

fn encryption_properties(encryption: Option<&BucketEncryption>) -> Properties {
    let Some(encryption) = encryption else { return Properties::new() };
    let (mode, key) = match &encryption.default {
        DefaultEncryption::Managed => ("SSE-S3", None),
        DefaultEncryption::Named(key) => ("SSE-KMS", key.clone()),
    };
    let blocks = encryption.blocks_customer_keys.map(|blocks| blocks.to_string());
    properties([
        ("encryption", mode.to_owned()),
        ("key", key.unwrap_or_default()),
        ("blocks SSE-C", blocks.unwrap_or_default()),
    ])
}

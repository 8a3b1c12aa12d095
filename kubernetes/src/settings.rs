//! Versioning, object lock, quota, compression and lifecycle rules. Only what differs is written.

use coffer_mgmt_api::{
    Bucket, BucketSettingName, BucketSettings, DeleteBucketQuota, DeleteLifecycle,
    GetBucketCompression, GetBucketQuota, GetBucketSettings, LifecycleRule, SetBucketCompression,
    SetBucketQuota, SetLifecycle, SetObjectLock, SetVersioning, Versioning,
};

use crate::error::Error;
use crate::objects::BucketSpec;
use crate::store::{Store, StoreError};

/// Stops at the first error. Lifecycle rules delete permanently without versioning, so versioning
/// is enabled before them and suspended after them.
pub(crate) async fn apply(store: &Store, spec: &BucketSpec, bucket: &Bucket) -> Result<(), Error> {
    let name = &bucket.name;
    let settings = store.call(name, GetBucketSettings {}).await?;
    for setting in [BucketSettingName::ObjectLock, BucketSettingName::Lifecycle] {
        // Otherwise it would look as if it were not set.
        if !settings.is_readable(setting) {
            return Err(Error::Store(StoreError::Rejected {
                operation: "GetBucketSettings",
                code: "AccessDenied".to_owned(),
                detail: format!("the controller needs {}", setting.read_action()),
            }));
        }
    }
    // Without `..`, so that each new setting is either managed or named as left alone.
    let BucketSettings {
        object_lock,
        lifecycle,
        tags: _,
        cors: _,
        website: _,
        ownership: _,
        acl: _,
        public_access_block: _,
        encryption: _,
        block_customer_keys: _,
        logging: _,
        inventory: _,
        readable: _,
        editable: _,
        server: _,
    } = settings;
    let is_versioned = bucket.versioning == Versioning::Enabled;
    if spec.versioning && !is_versioned {
        store.call(name, SetVersioning { enabled: true }).await?;
    }
    if spec.object_lock != object_lock {
        let default_retention = spec.object_lock.ok_or(Error::ObjectLockEnabled)?.default_retention;
        store.call(name, SetObjectLock { default_retention }).await?;
    }
    let quota = spec.quota.map(|quota| quota.0);
    if quota != store.call(name, GetBucketQuota {}).await?.bytes {
        match quota {
            Some(bytes) => store.call(name, SetBucketQuota { bytes }).await?,
            None => store.call(name, DeleteBucketQuota {}).await?,
        };
    }
    if let Some(mode) = spec.compression
        && mode != store.call(name, GetBucketCompression {}).await?.mode
    {
        store.call(name, SetBucketCompression { mode }).await?;
    }
    let rules = with_sorted_tags(spec.lifecycle.clone());
    if rules != with_sorted_tags(lifecycle) {
        if rules.is_empty() {
            store.call(name, DeleteLifecycle {}).await?;
        } else {
            store.call(name, SetLifecycle { rules }).await?;
        }
    }
    if !spec.versioning && is_versioned {
        store.call(name, SetVersioning { enabled: false }).await?;
    }
    Ok(())
}

fn with_sorted_tags(mut rules: Vec<LifecycleRule>) -> Vec<LifecycleRule> {
    for rule in &mut rules {
        rule.tags.sort_by(|a, b| a.key.cmp(&b.key));
    }
    rules
}

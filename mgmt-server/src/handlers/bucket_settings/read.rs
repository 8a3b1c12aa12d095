//! `GET /api/v1/buckets/{bucket}/settings`: each setting that the caller may read.

use coffer_access::acl::Acl;
use coffer_access::action::{Action, BucketSetting};
use coffer_mgmt_api::{BucketSettingName, BucketSettings, GetBucketSettings};
use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};

use super::{SettingProof, reports};
use crate::api::Api;
use crate::failure::Failure;
use crate::handlers::bucket::allowed_actions;
use crate::model::{acl, cors, encryption, lifecycle, lock, tags, website};
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

/// A setting, and the actions that read and change it.
struct Setting {
    name: BucketSettingName,
    get: BucketSetting,
    put: BucketSetting,
}

const SETTINGS: [Setting; 11] = {
    use {BucketSetting as S, BucketSettingName as N};
    const fn setting(name: N, get: S, put: S) -> Setting {
        Setting { name, get, put }
    }
    [
        setting(N::Tags, S::GetBucketTagging, S::PutBucketTagging),
        setting(N::Cors, S::GetBucketCors, S::PutBucketCors),
        setting(N::Website, S::GetBucketWebsite, S::PutBucketWebsite),
        setting(N::Ownership, S::GetBucketOwnershipControls, S::PutBucketOwnershipControls),
        setting(N::Acl, S::GetBucketAcl, S::PutBucketAcl),
        setting(N::PublicAccessBlock, S::GetBucketPublicAccessBlock, S::PutBucketPublicAccessBlock),
        setting(N::Lifecycle, S::GetLifecycleConfiguration, S::PutLifecycleConfiguration),
        setting(
            N::ObjectLock,
            S::GetBucketObjectLockConfiguration,
            S::PutBucketObjectLockConfiguration,
        ),
        setting(N::Encryption, S::GetEncryptionConfiguration, S::PutEncryptionConfiguration),
        setting(N::Logging, S::GetBucketLogging, S::PutBucketLogging),
        setting(N::Inventory, S::GetInventoryConfiguration, S::PutInventoryConfiguration),
    ]
};

impl Handled for GetBucketSettings {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BucketSettings>, Failure> {
        let bucket = api.store.bucket(&asked.at)?;
        let mut settings = BucketSettings::default();
        for Setting { name, get, put } in SETTINGS {
            debug_assert_eq!(get.name(), name.read_action());
            if let Ok(get) = asked.allowed(get, BucketRef::from(&bucket)) {
                fill_in(api, &bucket, name, &get, &mut settings)?;
                settings.readable.push(name);
            }
            if asked.allowed(put, BucketRef::from(&bucket)).is_ok() {
                settings.editable.push(name);
            }
        }
        if settings.readable.is_empty() && allowed_actions(&asked, &bucket, "").is_empty() {
            // Somebody without any access to the bucket gets the usual denial.
            drop(asked.may_also(BucketSetting::GetBucketTagging, BucketRef::from(&bucket))?);
        }
        settings.server = api.process.server_defaults();
        // The setting of another node counts too.
        settings.server.encrypts |= api.store.encrypts_by_default();
        Ok(Reply::with_revision(digest(&settings), settings))
    }
}

/// Leaves out the state of deliveries, and what depends on the caller or the node.
fn digest(all: &BucketSettings) -> String {
    let logging = all.logging.as_ref().map(|it| &it.configuration);
    let inventories = all.inventory.iter().flat_map(|it| &it.inventories);
    let inventories: Vec<_> = inventories.map(|it| &it.configuration).collect();
    let rules = (&all.tags, &all.cors, &all.website, &all.lifecycle, logging, inventories);
    let access = (&all.ownership, &all.acl, &all.public_access_block);
    let protection = (&all.object_lock, &all.encryption, all.block_customer_keys);
    revision::digest(&(rules, access, protection))
}

fn fill_in(
    api: &Api,
    bucket: &BucketInfo,
    name: BucketSettingName,
    get: &SettingProof,
    settings: &mut BucketSettings,
) -> Result<(), Failure> {
    let rules = api.access.bucket_rules(get);
    match name {
        BucketSettingName::Tags => {
            settings.tags = api
                .bucket_settings
                .get::<Tags>(get)
                .map(|set| tags::shown(&set))
                .unwrap_or_default();
        }
        BucketSettingName::Cors => {
            settings.cors =
                api.bucket_settings.get(get).as_deref().map(cors::shown).unwrap_or_default();
        }
        BucketSettingName::Website => {
            settings.website = api.bucket_settings.get(get).as_deref().map(website::shown);
        }
        BucketSettingName::Ownership => {
            // A bucket whose controls were deleted before ACLs existed still has them disabled.
            let disabled = (!rules.has_acls()).then(|| rules.effective_ownership());
            settings.ownership = rules.ownership.or(disabled).map(acl::shown_ownership);
        }
        BucketSettingName::Acl => {
            let list = rules.acl.clone().unwrap_or_else(|| Acl::private(bucket.owner));
            settings.acl = Some(acl::shown(&list, rules.has_acls()));
        }
        BucketSettingName::PublicAccessBlock => {
            settings.public_access_block = rules.block.map(acl::shown_block);
        }
        BucketSettingName::Lifecycle => {
            let stored = api.store.lifecycle(get)?;
            settings.lifecycle = stored.as_ref().map(lifecycle::shown).unwrap_or_default();
        }
        BucketSettingName::Logging => settings.logging = Some(reports::logging(api, get)?),
        BucketSettingName::Inventory => settings.inventory = Some(reports::inventories(api, get)?),
        BucketSettingName::ObjectLock => settings.object_lock = bucket.lock.map(lock::shown),
        BucketSettingName::Encryption => {
            let stored = bucket.encryption.as_ref();
            settings.encryption = stored.map(|it| encryption::shown(&it.default));
            settings.block_customer_keys =
                stored.is_some_and(|it| it.blocks_customer_keys == Some(true));
        }
    }
    Ok(())
}

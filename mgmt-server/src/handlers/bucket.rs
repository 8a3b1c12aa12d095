//! `GET /api/v1/buckets/{bucket}`: a bucket's size and settings.

use coffer_access::Resource;
use coffer_access::action::{self, Action, BucketSetting};
use coffer_access::policy::Kind;
use coffer_mgmt_api::{Bucket, BucketAccess, Content, Endpoint, GetBucket, Reach};
use coffer_storage_engine::bucket::{self, BucketError, BucketInfo, BucketRef};
use coffer_types::ObjectKey;

use super::me::api_actions;
use super::objects::versioning;
use super::policies::texts;
use crate::api::Api;
use crate::failure::Failure;
use crate::model::encryption;
use crate::route::{ApiRequest, Handled, Reply};

/// How many prefixes are tried for uploads. A list of buckets does that for each one.
const TRIED_PREFIXES_MAX: usize = 16;

impl Handled for GetBucket {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Bucket>, Failure> {
        let bucket = api.store.bucket(&asked.at)?;
        asked.may(action::ListBucket, BucketRef::from(&bucket))?;
        Ok(Reply::new(shown(api, &asked, &bucket)?))
    }
}

/// Converts a bucket to the API's type, leaving out what the caller may not read.
pub(super) fn shown<E: Endpoint>(
    api: &Api,
    asked: &ApiRequest<E>,
    bucket: &BucketInfo,
) -> Result<Bucket, Failure> {
    let list = asked.allowed(action::ListBucket, BucketRef::from(bucket));
    let content = match list.map(|list| api.store.bucket_stats(&list)) {
        // It was deleted since it was looked up.
        Err(_) | Ok(Err(BucketError::NotFound(_))) => None,
        Ok(stats) => {
            let bucket::BucketStats { objects, versions, delete_markers, bytes } = stats?;
            Some(Content { objects, versions, delete_markers, bytes })
        }
    };
    let folders = if content.is_some() {
        Vec::new()
    } else {
        let from = (&asked.visit.sent, asked.headers());
        api.access.listable_folders(&asked.principal, from, &bucket.into())
    };
    let may = |setting| asked.allowed(setting, BucketRef::from(bucket)).is_ok();
    let encryption =
        bucket.encryption.as_ref().filter(|_| may(BucketSetting::GetEncryptionConfiguration));
    let mut allowed_actions = allowed_actions(asked, bucket, "");
    let is_shareable = |prefix: &str| may_share(api, asked, &bucket.into(), prefix);
    let tried = folders.iter().take(TRIED_PREFIXES_MAX);
    let unshareable_folders: Vec<_> = tried.filter(|it| !is_shareable(it)).cloned().collect();
    let can_share =
        if folders.is_empty() { is_shareable("") } else { unshareable_folders != folders };
    if !can_share {
        allowed_actions.retain(|it| it != action::CreateShare.name());
    }
    let may_write = allowed_actions.iter().any(|it| it == action::PutObject.name());
    let listable = content.is_none().then_some(folders.as_slice());
    let writable_prefix =
        may_write.then(|| writable_prefix(api, asked, &bucket.into(), listable)).flatten();
    Ok(Bucket {
        name: bucket.name.clone(),
        created: bucket.created,
        versioning: versioning(bucket.versioning),
        content,
        folder: folders.first().cloned(),
        folders,
        unshareable_folders,
        writable_prefix,
        access: access_of(api, asked, bucket),
        allowed_actions,
        object_lock: bucket.lock.is_some() && may(BucketSetting::GetBucketObjectLockConfiguration),
        encryption: encryption.map(|it| encryption::shown(&it.default)),
    })
}

/// Whether sharing is not denied for everything under `prefix`.
fn may_share<E: Endpoint>(
    api: &Api,
    asked: &ApiRequest<E>,
    bucket: &BucketRef,
    prefix: &str,
) -> bool {
    let from = (&asked.visit.sent, asked.headers());
    ObjectKey::parse(format!("{prefix}*").as_str()).is_ok_and(|key| {
        let object = Resource::Object(bucket, &key, None);
        api.access.check_sharing(&asked.principal, from, object).is_ok()
    })
}

/// A prefix under which the caller may upload, preferably one that they may list. `listable` is
/// `None` if they may list the whole bucket.
fn writable_prefix<E: Endpoint>(
    api: &Api,
    asked: &ApiRequest<E>,
    bucket: &BucketRef,
    listable: Option<&[String]>,
) -> Option<String> {
    let from = (&asked.visit.sent, asked.headers());
    // As a key, `PREFIX*` matches the resource `BUCKET/PREFIX*` but no narrower pattern.
    let is_writable = |prefix: &str| {
        ObjectKey::parse(format!("{prefix}*").as_str()).is_ok_and(|key| {
            let object = Resource::Object(bucket, &key, None);
            api.access.explain(&asked.principal, from, action::PutObject.name(), object).allowed
        })
    };
    let among = |folders: &[String]| {
        folders.iter().take(TRIED_PREFIXES_MAX).find(|it| is_writable(it)).cloned()
    };
    let root = || is_writable("").then(String::new);
    match listable {
        Some(folders) => among(folders).or_else(root),
        None => {
            root().or_else(|| among(&api.access.listable_folders(&asked.principal, from, bucket)))
        }
    }
}

/// The actions of this API that the caller may be allowed on a bucket, or under a prefix of it.
pub(super) fn allowed_actions<E: Endpoint>(
    asked: &ApiRequest<E>,
    bucket: &BucketInfo,
    prefix: &str,
) -> Vec<String> {
    let from = (&asked.visit.sent, asked.headers());
    let possible = asked.access.possible_actions(&asked.principal, from, &bucket.into(), prefix);
    let is_used = |name: &&str| api_actions().any(|action| action == *name);
    possible.into_iter().filter(is_used).map(str::to_owned).collect()
}

/// The access status; `None` if the caller may not read it.
pub(super) fn access_of<E: Endpoint>(
    api: &Api,
    asked: &ApiRequest<E>,
    bucket: &BucketInfo,
) -> Option<BucketAccess> {
    let status =
        asked.allowed(BucketSetting::GetBucketPolicyStatus, BucketRef::from(bucket)).ok()?;
    let rules = api.access.bucket_rules(&status);
    let mut principals = rules.shared_with();
    let public_policy = rules.is_public() && rules.policy.as_ref().is_some_and(|it| it.is_public);
    let public_acl = rules.is_public() && rules.has_public_acl();
    let public_repository = api.access.has_public_repository(status.input(), None);
    let reach = match (principals.is_empty(), rules.is_public() || public_repository) {
        (_, true) => Reach::Public,
        (true, false) => Reach::Private,
        (false, false) => Reach::Shared,
    };
    let may = |setting| asked.allowed(setting, status.input()).is_ok();
    let readable = may(BucketSetting::GetBucketPolicy);
    if !readable {
        principals.clear();
    }
    let warnings = rules.policy.as_ref().filter(|_| readable).map_or_else(Vec::new, |policy| {
        texts(&api.access.policy_warnings(policy.compiled(), Kind::Bucket(bucket.name.as_str())))
    });
    let short = |name: String| {
        let own = asked.principal.account().map(|account| format!("{}/", account.number()));
        own.and_then(|own| name.strip_prefix(&own).map(str::to_owned)).unwrap_or(name)
    };
    Some(BucketAccess {
        reach,
        shared_with: principals.into_iter().map(short).collect(),
        has_policy: rules.policy.is_some(),
        blocks_public: rules.block.is_some_and(|block| block.policy),
        public_policy,
        public_acl,
        acls_enabled: rules.has_acls(),
        objects_can_be_public: rules.has_acls() && !rules.block.is_some_and(|it| it.ignore_acls),
        public_repository,
        editable: readable && may(BucketSetting::PutBucketPolicy),
        warnings,
    })
}

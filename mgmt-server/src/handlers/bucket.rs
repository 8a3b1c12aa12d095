//! `GET /api/v1/buckets/{bucket}`: what is in a bucket, and how it is set up.

use coffer_access::action::{self, BucketSetting};
use coffer_mgmt_api::{Bucket, BucketAccess, Content, Endpoint, GetBucket, Reach, Versioning};
use coffer_storage_engine::bucket::{self, BucketError, BucketInfo, BucketRef};

use super::policies::texts;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for GetBucket {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Bucket>, Failure> {
        let bucket = api.store.bucket(&asked.at)?;
        asked.may(action::ListBucket, BucketRef::from(&bucket))?;
        Ok(Reply::new(shown(api, &asked, &bucket)?))
    }
}

/// Converts a bucket to the API's type, with what the sender may know.
pub(super) fn shown<E: Endpoint>(
    api: &Api,
    asked: &Asked<E>,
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
    let folder = content.is_none().then(|| {
        api.access.listable_folder(
            &asked.principal,
            (&asked.visit.sent, asked.headers()),
            &bucket.into(),
        )
    });
    let versioning = match bucket.versioning {
        bucket::Versioning::Off => Versioning::Off,
        bucket::Versioning::Enabled => Versioning::Enabled,
        bucket::Versioning::Suspended => Versioning::Suspended,
    };
    let status = asked.allowed(BucketSetting::GetBucketPolicyStatus, BucketRef::from(bucket));
    let access = status.ok().map(|status| {
        let rules = api.access.bucket_rules(&status);
        let mut named = rules.shared_with();
        let is_public = rules.is_public() || api.access.has_public_repository(status.input(), None);
        let reach = match (named.is_empty(), is_public) {
            (_, true) => Reach::Public,
            (true, false) => Reach::Private,
            (false, false) => Reach::Shared,
        };
        let mut warnings = rules.policy.as_ref().map(|it| texts(it.warnings())).unwrap_or_default();
        if asked.allowed(BucketSetting::GetBucketPolicy, status.input()).is_err() {
            named.clear();
            warnings.clear();
        }
        let short = |name: String| {
            let own = asked.principal.account().map(|account| format!("{}/", account.number()));
            own.and_then(|own| name.strip_prefix(&own).map(str::to_owned)).unwrap_or(name)
        };
        let shared_with = named.into_iter().map(short).collect();
        let blocks_public = rules.block.is_some_and(|block| block.policy);
        BucketAccess {
            reach,
            shared_with,
            has_policy: rules.policy.is_some(),
            blocks_public,
            warnings,
        }
    });
    Ok(Bucket {
        name: bucket.name.clone(),
        created: bucket.created,
        versioning,
        content,
        folder: folder.flatten(),
        access,
    })
}

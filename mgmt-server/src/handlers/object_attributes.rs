//! Changes the tags, ACL, retention and legal hold of a version, and restores it from a tier.

use coffer_access::action::ObjectSetting;
use coffer_access::{ObjectAclError, acl as model};
use coffer_mgmt_api::{
    DeleteObjectTags, Endpoint, RestoreFromTier, SetLegalHold, SetObjectAcl, SetObjectTags,
    SetRetention,
};
use coffer_storage_engine::attributes::{AttributeChange, ChangeAttributes, LegalHold, Tags};
use coffer_storage_engine::object::VersionId;
use coffer_storage_engine::tier::{RestoreObject, RestoreOutcome};
use coffer_types::{BucketName, ObjectKey};
use hyper::StatusCode;

use super::caller::bucket_client;
use super::versions;
use crate::api::Api;
use crate::failure::Failure;
use crate::model::{acl, lock, tags};
use crate::objects::client::BucketClient;
use crate::route::{ApiRequest, Handled, Reply};

/// As in S3's `RestoreObject`.
const RESTORE_DAYS_MAX: u32 = 30_000;

/// The version that a request names.
struct Target {
    client: BucketClient,
    key: ObjectKey,
    version: Option<VersionId>,
}

impl Target {
    fn new<E: Endpoint<At = BucketName>>(
        api: &Api,
        asked: &ApiRequest<E>,
        key: &ObjectKey,
        version_id: Option<&str>,
    ) -> Result<Self, Failure> {
        let client = bucket_client(api, asked, &api.store.bucket(&asked.at)?)?;
        Ok(Self { client, key: key.clone(), version: version_id.map(versions::parse).transpose()? })
    }

    async fn change(
        self,
        action: ObjectSetting,
        change: AttributeChange,
    ) -> Result<Reply<()>, Failure> {
        let Self { client, key, version } = self;
        let input = ChangeAttributes {
            bucket: client.bucket.clone(),
            key: key.clone(),
            version,
            expected: None,
            change,
        };
        let changed = client.store.change_attributes(client.caller.authorize(action, input)?).await;
        changed.map_err(|error| client.concealed(&key, version, error))?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetObjectTags {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id, tags } = &asked.what;
        let target = Target::new(api, &asked, key, version_id.as_deref())?;
        let tags = tags::parse(tags, Tags::of_object)?;
        target.change(ObjectSetting::PutObjectTagging, AttributeChange::Tags(tags)).await
    }
}

impl Handled for DeleteObjectTags {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id } = &asked.what;
        let target = Target::new(api, &asked, key, version_id.as_deref())?;
        target
            .change(ObjectSetting::DeleteObjectTagging, AttributeChange::Tags(Tags::default()))
            .await
    }
}

impl Handled for SetRetention {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id, retention, bypass_governance } = &asked.what;
        let target = Target::new(api, &asked, key, version_id.as_deref())?;
        let change = AttributeChange::Retention {
            retention: retention.map(lock::parse_retention).transpose()?,
            bypass_governance: *bypass_governance,
        };
        target.change(ObjectSetting::PutObjectRetention, change).await
    }
}

impl Handled for SetLegalHold {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id, on } = &asked.what;
        let target = Target::new(api, &asked, key, version_id.as_deref())?;
        let change = AttributeChange::LegalHold(LegalHold::requested(*on));
        target.change(ObjectSetting::PutObjectLegalHold, change).await
    }
}

impl Handled for SetObjectAcl {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id, canned, grants } = &asked.what;
        let Target { client, version, .. } = Target::new(api, &asked, key, version_id.as_deref())?;
        let acl = acl::parse(canned.as_deref(), grants.as_deref())?;
        let input =
            model::SetObjectAcl { bucket: client.bucket.clone(), key: key.clone(), version, acl };
        match api.store.put_object_acl(asked.may(ObjectSetting::PutObjectAcl, input)?).await {
            Ok(_) => Ok(Reply::new(())),
            Err(ObjectAclError::Object(error)) => Err(client.concealed(key, version, error).into()),
            Err(ObjectAclError::Acl(error)) => Err(error.into()),
        }
    }
}

impl Handled for RestoreFromTier {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let Self { key, version_id, days } = &asked.what;
        let Target { client, version, .. } = Target::new(api, &asked, key, version_id.as_deref())?;
        let (bucket, days) = (client.bucket.clone(), *days);
        let input = RestoreObject { bucket, key: key.clone(), version, expected: None, days };
        let restore = client.caller.authorize(ObjectSetting::RestoreObject, input)?;
        if !(1..=RESTORE_DAYS_MAX).contains(&days) {
            let detail = format!("the number of days must be from 1 to {RESTORE_DAYS_MAX}");
            return Err(
                Failure::bad_request("invalid-request", "Invalid request", detail).in_field("days")
            );
        }
        let outcome = client.store.restore_object(restore).await;
        if outcome.map_err(|error| client.concealed(key, version, error))?
            == RestoreOutcome::Ongoing
        {
            let (kind, title) = ("restore-in-progress", "A restore is in progress");
            let detail =
                "the object is already being restored: change the days when that has finished";
            return Err(Failure::new(StatusCode::CONFLICT, kind, title, detail));
        }
        Ok(Reply::new(()))
    }
}

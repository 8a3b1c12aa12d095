//! `POST /api/v1/buckets/{bucket}/restore`: makes an old version of an object the newest again.

use coffer_access::{Resource, action};
use coffer_mgmt_api::{RestoreVersion, Version};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ObjectError, ReadCondition, VersionId, WriteCondition};

use super::versions;
use crate::api::Api;
use crate::failure::Failure;
use crate::objects::copy::class_header;
use crate::route::{Asked, Handled, Reply};

impl Handled for RestoreVersion {
    /// Copies the version, with everything that it has, over the newest one.
    async fn handle(api: &Api, mut asked: Asked<Self>) -> Result<Reply<Version>, Failure> {
        let bucket = BucketRef::from(&api.store.bucket(&asked.at)?);
        let (key, version) = (asked.what.key.clone(), versions::parse(&asked.what.version)?);
        asked.visit.headers.copy_source = Some(format!("{}/{}", asked.at, key.as_str()).into());
        let failure = |asked: &Asked<Self>, error: ObjectError| {
            let object = Resource::Object(&bucket, &key, Some(version));
            let from = (&asked.visit.sent, asked.headers());
            match api.access.may_reveal(&asked.principal, from, object, &error) {
                Ok(()) => Failure::from(error),
                Err(denied) => denied.into(),
            }
        };
        let old = GetObject {
            bucket: bucket.clone(),
            key: key.clone(),
            version: Some(version),
            range: None,
            part: None,
            condition: ReadCondition::default(),
        };
        let old = api
            .store
            .head_object(asked.may_also(action::GetObject, old)?)
            .await
            .map_err(|error| failure(&asked, error))?;
        asked.visit.headers.storage_class = class_header(&old);
        let source = CopySource {
            bucket: bucket.clone(),
            key: key.clone(),
            version: Some(version),
            condition: ReadCondition::default(),
        };
        let target = CopyTarget {
            bucket: bucket.clone(),
            key: key.clone(),
            metadata: None,
            own_headers: Vec::new(),
            class: old.class,
            checksum: None,
            condition: WriteCondition::default(),
        };
        let source = asked.may_also(action::GetObject, source)?;
        let done = api
            .store
            .copy_object(source, asked.may(action::PutObject, target)?)
            .await
            .map_err(|error| failure(&asked, error))?;
        Ok(Reply::new(Version {
            id: done.version.unwrap_or(VersionId::Null).to_string(),
            latest: true,
            delete_marker: false,
            size: old.size,
            modified: done.modified,
        }))
    }
}

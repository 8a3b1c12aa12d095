//! The attributes of an object in requests: tags, access control list, retention and legal hold.
//! Writes set them by headers, reads show them in headers, and each has operations of its own.

use coffer_access::action::ObjectSetting;
use coffer_storage_engine::attributes::{
    AttributeChange, Attributes, ChangeAttributes, FoundAttributes, Tags,
};
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ObjectError, ReadCondition, ReadOptions, VersionId};
use coffer_types::ObjectKey;
use hyper::header::{HeaderMap, HeaderValue};

use crate::asked::{Api, S3Call};
use crate::error::Failure;
use crate::{acl, convert, object_lock, tagging, wire};

/// The attributes of a new object: `tags`, and what the headers request. `None` if it has none.
pub(crate) fn for_new_object(
    api: &Api,
    asked: &S3Call,
    bucket: &BucketInfo,
    key: &ObjectKey,
    headers: &HeaderMap,
    tags: Tags,
) -> Result<Option<Box<Attributes>>, Failure> {
    let access = acl::for_new_object(api, asked, bucket, key, headers)?;
    let mut attributes = Attributes { tags, access, ..Attributes::default() };
    if headers.keys().any(|name| name.as_str().starts_with("x-amz-object-lock-")) {
        attributes.retention = object_lock::retention(headers)?;
        attributes.legal_hold = object_lock::legal_hold(headers)?;
    }
    Ok((!attributes.is_empty()).then(|| Box::new(attributes)))
}

/// The version of an object that a request names.
pub(crate) struct NamedVersion<'a> {
    pub(crate) bucket: &'a BucketInfo,
    pub(crate) key: ObjectKey,
    /// `None` for the current one.
    pub(crate) version: Option<VersionId>,
}

impl<'a> NamedVersion<'a> {
    /// Parses the key and the version id of a request.
    pub(crate) fn parse(
        api: &Api,
        bucket: &'a BucketInfo,
        key: String,
        version: Option<&str>,
    ) -> Result<Self, Failure> {
        Ok(Self { bucket, key: api.key(bucket, key)?, version: convert::version_of(version)? })
    }

    /// A read of the whole version, without conditions.
    pub(crate) fn get(&self) -> GetObject {
        GetObject {
            bucket: self.bucket.into(),
            key: self.key.clone(),
            version: self.version,
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        }
    }

    /// Authorizes `action`, and reads the attributes.
    pub(crate) fn read(
        &self,
        api: &Api,
        asked: &S3Call,
        action: ObjectSetting,
    ) -> Result<FoundAttributes, Failure> {
        let get = asked.may(action, self.get())?;
        api.store.object_attributes(get).map_err(|error| self.failure(asked, error))
    }

    /// Authorizes `action`, and makes the change. Returns the headers of the response.
    pub(crate) async fn change(
        &self,
        api: &Api,
        asked: &S3Call,
        action: ObjectSetting,
        change: AttributeChange,
    ) -> Result<HeaderMap, Failure> {
        let change = ChangeAttributes {
            bucket: self.bucket.into(),
            key: self.key.clone(),
            version: self.version,
            expected: None,
            change,
        };
        let changed = api.store.change_attributes(asked.may(action, change)?).await;
        Ok(self.version_header(&changed.map_err(|error| self.failure(asked, error))?))
    }

    /// Response headers with the id of the version that was found, if the bucket shows ids.
    pub(crate) fn version_header(&self, found: &FoundAttributes) -> HeaderMap {
        let shown = convert::shown_version(self.bucket.versioning, found.version);
        shown.map(|version| (wire::VERSION_ID, wire::version_header(version))).into_iter().collect()
    }

    /// Adds those attributes to the headers of a read that the sender has permission to see.
    pub(crate) fn add_headers(&self, headers: &mut HeaderMap, asked: &S3Call, shown: &Attributes) {
        let get = self.get();
        let may = |action: ObjectSetting| asked.if_allowed(action, &get).is_some();
        if !shown.tags.is_empty() && may(ObjectSetting::GetObjectTagging) {
            headers.insert(tagging::TAGGING_COUNT, HeaderValue::from(shown.tags.len()));
        }
        if let Some(retention) = shown.retention.filter(|_| may(ObjectSetting::GetObjectRetention))
        {
            object_lock::add_retention(headers, retention);
        }
        if let Some(hold) = &shown.legal_hold
            && may(ObjectSetting::GetObjectLegalHold)
        {
            object_lock::add_legal_hold(headers, hold);
        }
    }

    pub(crate) fn failure(&self, asked: &S3Call, error: ObjectError) -> Failure {
        let failure = asked.object_failure(self.bucket, &self.key, self.version, error);
        failure.about_key(self.key.as_str())
    }
}

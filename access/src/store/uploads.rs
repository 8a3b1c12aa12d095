//! Uploads in parts.

use std::pin::Pin;

use coffer_storage_engine::Engine;
use coffer_storage_engine::multipart::{
    BeginUpload, CompleteDone, CompleteUpload, CopyPart, ListParts, ListUploads, PartDone,
    PartPage, PutPart, UploadPage, UploadRef,
};
use coffer_storage_engine::object::body::Body;
use coffer_storage_engine::object::copy::CopySource;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, TagCondition, WriteCondition,
};
use futures::future::BoxFuture;

use super::Store;
use crate::action;
use crate::authorize::Authorized;
use crate::model::entry::properties;

/// An upload that the server performs for a caller, and can clean up whatever the caller's
/// permissions are by then.
pub struct OwnUpload {
    engine: Engine,
    upload: UploadRef,
}

impl OwnUpload {
    /// The upload.
    pub fn upload(&self) -> &UploadRef {
        &self.upload
    }

    /// Drops the upload and its parts.
    pub async fn abort(self) -> Result<(), ObjectError> {
        self.engine.abort_upload(self.upload).await
    }
}

impl Store {
    /// Whether a conditional completion meets its condition, but only with what was written after
    /// the upload began. A deletion without a delete marker leaves no trace, and does not count.
    pub fn was_rewritten_during(
        &self,
        complete: &Authorized<action::PutObject, CompleteUpload>,
    ) -> bool {
        let CompleteUpload { upload, condition, .. } = complete.input();
        let UploadRef { bucket, key, upload, .. } = upload;
        // A repeated completion finds its own version, and its upload is gone.
        if *condition == WriteCondition::default()
            || self.engine.upload_attributes(bucket, key, *upload).is_err()
        {
            return false;
        }
        let newest = self.engine.history(bucket, key).ok().and_then(|all| all.into_iter().next());
        newest.map(|it| it.info).filter(|it| it.position.0 > upload.0).is_some_and(|info| {
            match &condition.if_match {
                None => info.is_delete_marker,
                Some(TagCondition::Any) => !info.is_delete_marker,
                Some(TagCondition::OneOf(tags)) => tags.contains(&info.etag),
            }
        })
    }

    /// Begins an upload that the server performs for the caller.
    pub fn begin_own_upload(
        &self,
        begin: Authorized<action::PutObject, BeginUpload>,
    ) -> BoxFuture<'_, Result<OwnUpload, ObjectError>> {
        Box::pin(async move {
            let engine = self.changed_by(&begin);
            let (bucket, key) = (begin.input().bucket.clone(), begin.input().key.clone());
            let upload = engine.begin_upload(self.attributed(begin)).await?;
            Ok(OwnUpload { engine, upload: UploadRef { bucket, key, upload, customer_key: None } })
        })
    }

    /// Fails as a write would if the tags in `condition` do not hold for the upload's key now.
    pub fn check_upload_condition<'a>(
        &'a self,
        begin: &'a Authorized<action::PutObject, BeginUpload>,
        condition: WriteCondition,
    ) -> BoxFuture<'a, Result<(), ObjectError>> {
        let WriteCondition { if_match, if_none_match, .. } = condition;
        let needs_object = if_match.is_some();
        let get = GetObject {
            bucket: begin.input().bucket.clone(),
            key: begin.input().key.clone(),
            version: None,
            range: None,
            part: None,
            condition: ReadCondition { if_match, if_none_match, ..ReadCondition::default() },
            options: ReadOptions::default(),
        };
        Box::pin(async move {
            match self.engine.head_object(get).await {
                Err(ObjectError::NoSuchKey { .. }) if needs_object => {
                    Err(ObjectError::NothingToMatch)
                }
                Ok(_) | Err(ObjectError::NoSuchKey { .. }) => Ok(()),
                Err(ObjectError::NotModified { .. }) => {
                    Err(ObjectError::PreconditionFailed("If-None-Match"))
                }
                Err(error) => Err(error),
            }
        })
    }

    /// The input of the proof, with the caller as the owner and the author of a legal hold.
    pub(super) fn attributed(
        &self,
        begin: Authorized<action::PutObject, BeginUpload>,
    ) -> BeginUpload {
        let principal = begin.principal().clone();
        let mut begin = begin.into_input();
        self.access.attribute_write(&principal, &begin.bucket, &mut begin.options);
        begin
    }

    /// Puts a part. When this returns, it is durable.
    pub async fn put_part(
        &self,
        put: Authorized<action::PutObject, PutPart>,
        body: Pin<&mut (dyn Body + '_)>,
    ) -> Result<PartDone, ObjectError> {
        self.changed_by(&put).put_part(put.into_input(), body).await
    }

    /// Makes a part from stored bytes. Both rights are proved: to read the source and to write the
    /// target.
    pub fn copy_part(
        &self,
        source: Authorized<action::GetObject, CopySource>,
        copy: Authorized<action::PutObject, CopyPart>,
    ) -> BoxFuture<'_, Result<PartDone, ObjectError>> {
        Box::pin(async move {
            let engine = self.changed_by(&copy);
            self.bound(source, |source| engine.copy_part(source, copy.input().clone())).await
        })
    }

    /// Makes an object from the parts of an upload.
    pub async fn complete_upload(
        &self,
        complete: Authorized<action::PutObject, CompleteUpload>,
    ) -> Result<CompleteDone, ObjectError> {
        let engine = self.object_writer(&complete, |complete| {
            properties([("parts", complete.parts.len().to_string())])
        });
        let replaceable = self.replaceable(&complete)?;
        let mut input = complete.into_input();
        let report = replaceable.require(&mut input.condition);
        engine.complete_upload(input).await.map_err(report)
    }

    /// Drops an open upload and its parts.
    pub async fn abort_upload(
        &self,
        upload: Authorized<action::AbortMultipartUpload, UploadRef>,
    ) -> Result<(), ObjectError> {
        self.changed_by(&upload).abort_upload(upload.into_input()).await
    }

    /// A page of the parts of an open upload.
    pub async fn list_parts(
        &self,
        list: Authorized<action::ListMultipartUploadParts, ListParts>,
    ) -> Result<PartPage, ObjectError> {
        self.engine.list_parts(list.into_input()).await
    }

    /// A page of open uploads.
    pub async fn list_uploads(
        &self,
        list: Authorized<action::ListBucketMultipartUploads, ListUploads>,
    ) -> Result<UploadPage, ObjectError> {
        self.engine.list_uploads(list.into_input()).await
    }
}

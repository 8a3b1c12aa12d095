//! Objects and their versions.

use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::multipart::PartPage;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::copy::{CopyDone, CopySource, CopyTarget};
use coffer_storage_engine::object::delete::{DeleteDone, DeleteObject};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListObjects, ListVersions, ObjectPage, VersionPage};
use coffer_storage_engine::object::put::{PutDone, PutObject};
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_types::ChecksumAlgorithm;

use super::Store;
use crate::action::{self, ObjectSetting};
use crate::authorize::{Authorized, Denied, Headers};
use crate::resource::Resource;

/// A body that is refused at its end, unless `allows` agrees then.
struct Guarded<'a, 'b, F> {
    body: Pin<&'a mut (dyn Body + 'b)>,
    allows: F,
}

impl<F: Fn() -> Result<(), Denied> + Send + Unpin> Body for Guarded<'_, '_, F> {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        self.body.as_mut().poll_piece(cx)
    }

    fn poll_short(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.body.as_mut().poll_short(cx)
    }

    fn algorithms(&self) -> Vec<ChecksumAlgorithm> {
        self.body.algorithms()
    }

    fn expected(mut self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        (self.allows)()?;
        self.body.as_mut().expected()
    }
}

impl Store {
    /// Puts an object. When this returns, data and metadata are durable.
    ///
    /// A sender can hold its last byte back until a repository has published a file under the same
    /// key. Then the body fails with [`Denied::Repository`].
    pub async fn put_object(
        &self,
        put: Authorized<action::PutObject, PutObject>,
        headers: &dyn Headers,
        body: Pin<&mut (dyn Body + '_)>,
    ) -> Result<PutDone, ObjectError> {
        let (principal, sent) = (put.principal().clone(), put.sent().clone());
        let (bucket, key) = (put.input().bucket.clone(), put.input().key.clone());
        let resource = Resource::Object(&bucket, &key, None);
        let allows = || self.access.spares_still(&principal, (&sent, headers), resource);
        self.changed_by(&put).put_object(put.into_input(), pin!(Guarded { body, allows })).await
    }

    /// Finds a version and opens its bytes.
    pub async fn get_object(
        &self,
        get: Authorized<action::GetObject, GetObject>,
    ) -> Result<ObjectRead, ObjectError> {
        self.engine.get_object(get.into_input()).await
    }

    /// Finds a version.
    pub async fn head_object(
        &self,
        get: Authorized<action::GetObject, GetObject>,
    ) -> Result<VersionInfo, ObjectError> {
        self.engine.head_object(get.into_input()).await
    }

    /// The metadata of a version, and a page of its parts in order of their numbers: at most
    /// `limit` parts, with numbers greater than `after`.
    pub async fn object_parts(
        &self,
        get: Authorized<action::GetObject, GetObject>,
        after: u16,
        limit: usize,
    ) -> Result<(VersionInfo, PartPage), ObjectError> {
        self.engine.object_parts(get.into_input(), after, limit).await
    }

    /// Finds a version for a sender who is only allowed to access its settings. Returns nothing but
    /// the version id.
    pub async fn find_object(
        &self,
        get: Authorized<ObjectSetting, GetObject>,
    ) -> Result<VersionId, ObjectError> {
        self.engine.head_object(get.into_input()).await.map(|info| info.version)
    }

    /// Deletes a version or hides a key.
    pub async fn delete_object(
        &self,
        delete: Authorized<action::DeleteObject, DeleteObject>,
    ) -> Result<DeleteDone, ObjectError> {
        self.changed_by(&delete).delete_object(delete.into_input()).await
    }

    /// Copies an object. Both rights are proved: to read the source and to write the target.
    pub async fn copy_object(
        &self,
        source: Authorized<action::GetObject, CopySource>,
        target: Authorized<action::PutObject, CopyTarget>,
    ) -> Result<CopyDone, ObjectError> {
        self.changed_by(&target).copy_object(source.into_input(), target.into_input()).await
    }

    /// A page of current objects.
    pub async fn list_objects(
        &self,
        list: Authorized<action::ListBucket, ListObjects>,
    ) -> Result<ObjectPage, ObjectError> {
        self.engine.list_objects(list.into_input()).await
    }

    /// A page of versions.
    pub async fn list_versions(
        &self,
        list: Authorized<action::ListBucketVersions, ListVersions>,
    ) -> Result<VersionPage, ObjectError> {
        self.engine.list_versions(list.into_input()).await
    }
}

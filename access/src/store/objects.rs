//! Objects and their versions.

use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_storage_engine::changes::Staged;
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::feed::Requester;
use coffer_storage_engine::keys::EncryptionRequest;
use coffer_storage_engine::multipart::PartPage;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::delete::{DeleteDone, DeleteObject};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::{ListObjects, ListVersions, ObjectPage, VersionPage};
use coffer_storage_engine::object::put::{PutDone, PutObject};
use coffer_storage_engine::object::{ObjectError, VersionInfo};
use coffer_storage_engine::replica::LEVEL;
use coffer_types::ChecksumAlgorithm;
use futures::future::BoxFuture;

use super::Store;
use crate::action;
use crate::authorize::{Authorized, Headers};
use crate::documents::DocumentStore;
use crate::model::entry::properties;
use crate::model::resource::{ObjectsOf, Subject};

/// A body that is refused at its end, unless `allows` agrees then.
struct Guarded<'a, 'b, F> {
    body: Pin<&'a mut (dyn Body + 'b)>,
    allows: F,
}

impl<F: Fn() -> Result<(), BodyError> + Send + Unpin> Body for Guarded<'_, '_, F> {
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
    /// Puts an object. When this returns, data and metadata are durable. `is_form` gives it the
    /// event of a form's upload.
    ///
    /// A sender can hold its last byte back until its credentials or permissions are revoked, until a
    /// repository has published a file under the same key, or until there is an object that the
    /// sender may not replace. Then the body fails with [`crate::Denied`].
    pub async fn put_object(
        &self,
        mut put: Authorized<action::PutObject, PutObject>,
        headers: &dyn Headers,
        is_form: bool,
        body: Pin<&mut (dyn Body + '_)>,
    ) -> Result<PutDone, ObjectError> {
        let mut engine = self.object_writer(&put, |put| {
            properties(put.length.map(|size| ("size", size.to_string())))
        });
        if is_form && self.engine.level() >= LEVEL {
            engine = engine.requested_by(Requester { is_form, ..self.requester(&put) });
        }
        let revision = self.access.revision();
        let mut input = put.take_input();
        let report = self.replaceable(&put)?.require(&mut input.condition);
        let (principal, sent, bucket) = (put.principal(), put.sent(), &put.input().bucket);
        self.access.attribute_write(principal, bucket, &mut input.options);
        // An account can lift every policy of its own bucket, so there only its key is checked again.
        let is_owner =
            principal.is_account() && principal.account().map(|it| it.id) == bucket.owner();
        let allows = || -> Result<(), BodyError> {
            let now = || self.clock_history().now();
            let renewed = self.access.sender_after_changes(revision, (principal, sent), &now)?;
            let sender = renewed.as_ref().unwrap_or(principal);
            if put.position().is_some() || (renewed.is_some() && !is_owner) {
                self.access.confirm(&put, sender, headers).map_err(|denied| denied.cause)?;
            }
            Ok(self.access.spares_still(sender, (sent, headers), put.input().resource())?)
        };
        engine.put_object(input, pin!(Guarded { body, allows })).await.map_err(report)
    }

    /// Receives and verifies a body that holds several objects. It becomes no object itself, and
    /// each object that is put from it needs its own authorization.
    pub fn stage<'a>(
        &'a self,
        put: &'a Authorized<action::PutObject, ObjectsOf>,
        length: u64,
        encryption: Option<&'a EncryptionRequest>,
        body: Pin<&'a mut (dyn Body + '_)>,
    ) -> BoxFuture<'a, Result<Staged, ObjectError>> {
        let revision = self.access.revision();
        Box::pin(async move {
            let allows = || {
                let now = || self.clock_history().now();
                let sender = (put.principal(), put.sent());
                self.access.sender_after_changes(revision, sender, &now).map(drop)
            };
            let body = pin!(Guarded { body, allows });
            self.engine.stage_encrypted(&put.input().0, Some(length), encryption, body).await
        })
    }

    /// Finds a version and opens its bytes.
    pub async fn get_object(
        &self,
        get: Authorized<action::GetObject, GetObject>,
    ) -> Result<ObjectRead, ObjectError> {
        self.bound(get, |get| self.engine.get_object(get)).await
    }

    /// Finds a version.
    pub async fn head_object(
        &self,
        get: Authorized<action::GetObject, GetObject>,
    ) -> Result<VersionInfo, ObjectError> {
        self.bound(get, |get| self.engine.head_object(get)).await
    }

    /// Whether any bytes of a version are in a tier.
    pub async fn is_tiered(
        &self,
        get: Authorized<action::GetObject, GetObject>,
    ) -> Result<bool, ObjectError> {
        self.bound(get, |get| std::future::ready(self.engine.is_tiered(&get))).await
    }

    /// The metadata of a version, and a page of its parts in order of their numbers: at most
    /// `limit` parts, with numbers greater than `after`.
    pub async fn object_parts(
        &self,
        get: Authorized<action::GetObject, GetObject>,
        after: u16,
        limit: usize,
    ) -> Result<(VersionInfo, PartPage), ObjectError> {
        self.bound(get, |get| self.engine.object_parts(get, after, limit)).await
    }

    /// Deletes a version or hides a key. Overriding a retention is audited.
    pub async fn delete_object(
        &self,
        delete: Authorized<action::DeleteObject, DeleteObject>,
    ) -> Result<DeleteDone, ObjectError> {
        let input = delete.input();
        let bypass = input.bypass_governance.then(|| self.bypass_entry(&delete, &input.bucket));
        let entry = bypass.flatten().map(Box::new);
        let engine = match &entry {
            Some(entry) => self.audited(&delete, entry),
            None => self.object_writer(&delete, |_| Vec::new()),
        };
        let replaceable = self.replaceable(&delete)?;
        let mut input = delete.into_input();
        let report = replaceable.require(&mut input.condition);
        let done = engine.delete_object(input).await.map_err(report)?;
        if let Some(entry) = entry {
            entry.log();
        }
        Ok(done)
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

//! The owners of the objects and uploads in a listing.

use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::{AccountId, ObjectKey, UploadId};

use super::Store;
use crate::action::Action;
use crate::authorize::Authorized;
use crate::directory::Access;
use crate::model::resource::Subject;
use crate::record::access_of;

/// Finds owners in a bucket where they can differ from the bucket's.
pub struct Owners {
    engine: Engine,
    access: Arc<Access>,
    bucket: BucketRef,
    bucket_owner: AccountId,
}

/// The accounts behind an upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UploadOwners {
    /// Who began it. For an anonymous request, the owner.
    pub initiator: AccountId,
    /// Who will own the object.
    pub owner: AccountId,
}

impl Store {
    /// The owners in the bucket of a listing; `None` if the bucket's owner owns everything.
    pub fn owners<A: Action, T: Subject>(&self, list: &Authorized<A, T>) -> Option<Owners> {
        let bucket = list.input().resource().bucket().filter(|it| self.access.has_acls(it))?;
        let (engine, bucket_owner) = (self.engine.clone(), bucket.owner()?);
        Some(Owners {
            engine,
            access: Arc::clone(&self.access),
            bucket: bucket.clone(),
            bucket_owner,
        })
    }
}

impl Owners {
    /// The owner of the current version of a key; the bucket's if it was deleted meanwhile.
    pub fn of_key(&self, key: &ObjectKey) -> AccountId {
        let found = self.engine.object_attributes(&self.bucket, key, None).ok();
        self.of(found.as_ref().map(|found| &found.attributes))
    }

    /// The owner of a version.
    pub fn of_version(&self, version: &VersionInfo) -> AccountId {
        self.of(version.attributes.as_deref())
    }

    /// The accounts behind an upload.
    pub fn of_upload(&self, key: &ObjectKey, upload: UploadId) -> UploadOwners {
        let found = self.engine.upload_attributes(&self.bucket, key, upload);
        let attributes = found.map(|found| found.attributes).unwrap_or_default();
        let access = access_of(&attributes, self.bucket_owner);
        UploadOwners {
            initiator: access.writer.unwrap_or(access.acl.owner),
            owner: access.acl.owner,
        }
    }

    fn of(&self, attributes: Option<&Attributes>) -> AccountId {
        let owner = |it| self.access.glance().access_of(it, self.bucket_owner).acl.owner;
        attributes.map_or(self.bucket_owner, owner)
    }
}

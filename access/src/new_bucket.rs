//! A bucket to create, with the settings that it starts with.

use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::bucket::{BucketInfo, CreateBucket};

use crate::acl::{Acl, AclRequest, Ownership};
use crate::directory::Access;

/// The input of [`People::create_bucket`](crate::People::create_bucket).
#[derive(Clone, Debug)]
pub struct NewBucket {
    /// Its name, owner, location and object lock.
    pub bucket: CreateBucket,
    /// Its object ownership; `None` for the server's default.
    pub ownership: Option<Ownership>,
    /// Its access control list; `None` for a private one.
    pub acl: Option<AclRequest>,
    /// Its tags.
    pub tags: Tags,
}

impl From<CreateBucket> for NewBucket {
    fn from(bucket: CreateBucket) -> Self {
        Self { bucket, ownership: None, acl: None, tags: Tags::default() }
    }
}

impl Access {
    /// Whether an existing bucket has everything that a request to create it asks for.
    pub fn has_settings_of(&self, existing: &BucketInfo, new: &NewBucket) -> bool {
        let (rules, owner) = (self.rules_of(existing.id), existing.owner);
        let acl = rules.acl.clone().unwrap_or_else(|| Acl::private(owner));
        (!new.bucket.object_lock || existing.lock.is_some())
            && new.ownership.is_none_or(|ownership| ownership == rules.effective_ownership())
            && new.acl.as_ref().is_none_or(|request| request.expand(owner, owner) == acl)
            && (new.tags.is_empty() || rules.tags.as_ref() == Some(&new.tags))
    }
}

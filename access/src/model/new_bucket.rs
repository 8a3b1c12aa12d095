//! A bucket to create, with the settings that it starts with.

use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::bucket::CreateBucket;

use crate::acl::{AclRequest, Ownership};

/// The input of [`BucketSettings::create_bucket`](crate::BucketSettings::create_bucket).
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

//! `POST /api/v1/buckets/{bucket}/empty`: deletes everything that was written to a bucket, or below
//! a prefix, up to a moment.
//!
//! A signed request stays valid for some minutes, and anyone who sees it can send it again. So the
//! request itself says up to which moment it deletes, and what was written later is kept.

use coffer_access::action;
use coffer_mgmt_api::{Emptied, EmptyBucket};
use coffer_storage_engine::bucket::BucketRef;

use super::shown;
use crate::api::Api;
use crate::failure::Failure;
use crate::moment;
use crate::route::{Asked, Handled, Reply};

/// The maximum length of a key, so that no key begins with a longer prefix.
const PREFIX_MAX: usize = 1_024;

impl Handled for EmptyBucket {
    /// Everything is durably deleted when this answers, and the space is freed in the background.
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Emptied>, Failure> {
        let Self { prefix, up_to } = asked.what.clone();
        if prefix.len() > PREFIX_MAX {
            return Err(Failure::prefix(prefix.len(), PREFIX_MAX));
        }
        let bucket = api.store.bucket(&asked.at)?;
        let allowed = asked.may(action::EmptyBucket, BucketRef::from(&bucket))?;
        api.access.spare_repositories(&allowed, &prefix)?;
        let up_to = up_to.ok_or_else(Failure::no_moment)?;
        let until = moment::parse(&up_to).ok_or_else(Failure::malformed_moment)?;
        api.store.empty(&allowed, &prefix, until).await?;
        let sweeps = shown(api.store.left_by_emptying(&allowed)?);
        Ok(Reply::new(Emptied { bucket: bucket.name, prefix, sweeps }))
    }
}

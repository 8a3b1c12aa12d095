//! `POST /api/v1/buckets`: creates a bucket that belongs to the account that asks.

use coffer_access::action;
use coffer_mgmt_api::{Bucket, CreateBucket};
use coffer_storage_engine::bucket::{self, BucketError};

use super::bucket::shown;
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for CreateBucket {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Bucket>, Failure> {
        let (name, account) = (asked.what.name.clone(), asked.account()?);
        let create =
            bucket::CreateBucket { name, owner: account, location: None, object_lock: false };
        let made = api.store.create_bucket(asked.may(action::CreateBucket, create)?).await;
        let made = made.map_err(|error| match error {
            BucketError::Exists { name, owner } if owner == account => {
                Failure::already_yours(&name)
            }
            error => error.into(),
        })?;
        let block = action::BucketSetting::PutBucketPublicAccessBlock;
        // The bucket of somebody who may not lift the block keeps it.
        if let Ok(set_up) = asked.allowed(block, bucket::BucketRef::from(&made)) {
            api.people.set_up_bucket(set_up).await?;
        }
        Ok(Reply::new(shown(api, &asked, &made)?))
    }
}

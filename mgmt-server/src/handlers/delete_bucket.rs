//! `DELETE /api/v1/buckets/{bucket}`: deletes an empty bucket.

use coffer_access::action;
use coffer_mgmt_api::DeleteBucket;
use coffer_storage_engine::bucket::BucketRef;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for DeleteBucket {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let bucket = api.store.bucket(&asked.at)?;
        let delete = asked.may(action::DeleteBucket, BucketRef::from(&bucket))?;
        api.store.delete_bucket(&delete).await?;
        api.store.forget_defaults(&delete).await?;
        api.people.forget_bucket(delete).await?;
        Ok(Reply::new(()))
    }
}

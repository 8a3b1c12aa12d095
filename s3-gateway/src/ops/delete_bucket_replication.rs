//! `DeleteBucketReplication`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketReplication.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::FeedRules;
use s3s::dto::{DeleteBucketReplicationInput, DeleteBucketReplicationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_replication(
    api: &Api,
    request: S3Request<DeleteBucketReplicationInput>,
) -> Result<S3Response<DeleteBucketReplicationOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let allowed =
        asked.may(BucketSetting::PutReplicationConfiguration, BucketRef::from(&bucket))?;
    api.feeds.set(&allowed, &asked.headers, FeedRules::default(), None).await?;
    Ok(S3Response::new(DeleteBucketReplicationOutput::default()))
}

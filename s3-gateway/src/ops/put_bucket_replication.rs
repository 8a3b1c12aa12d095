//! `PutBucketReplication`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketReplication.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutBucketReplicationInput, PutBucketReplicationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::replication;
use crate::workarounds::document;

pub(crate) async fn put_bucket_replication(
    api: &Api,
    request: S3Request<PutBucketReplicationInput>,
) -> Result<S3Response<PutBucketReplicationOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let allowed =
        asked.may(BucketSetting::PutReplicationConfiguration, BucketRef::from(&bucket))?;
    let (old, _) = api.feeds.rules(&allowed)?;
    let rules = replication::document::parse(request.input.replication_configuration, &old)?;
    api.feeds.set(&allowed, &asked.headers, rules, None).await?;
    Ok(S3Response::new(PutBucketReplicationOutput::default()))
}

//! `PutPublicAccessBlock`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutPublicAccessBlock.html>.

use coffer_access::PublicAccessBlock;
use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutPublicAccessBlockInput, PutPublicAccessBlockOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::workarounds::document;

pub(crate) async fn put_public_access_block(
    api: &Api,
    request: S3Request<PutPublicAccessBlockInput>,
) -> Result<S3Response<PutPublicAccessBlockOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutBucketPublicAccessBlock, BucketRef::from(&bucket))?;
    let wanted = request.input.public_access_block_configuration;
    // What is not named is not blocked ("PutPublicAccessBlock").
    let block = PublicAccessBlock {
        acls: wanted.block_public_acls.unwrap_or_default(),
        ignore_acls: wanted.ignore_public_acls.unwrap_or_default(),
        policy: wanted.block_public_policy.unwrap_or_default(),
        restrict: wanted.restrict_public_buckets.unwrap_or_default(),
    };
    api.bucket_settings.put_public_access_block(put, Some(block)).await?;
    Ok(S3Response::new(PutPublicAccessBlockOutput::default()))
}

//! `DeleteBucketPolicy`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketPolicy.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{DeleteBucketPolicyInput, DeleteBucketPolicyOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_policy(
    api: &Api,
    request: S3Request<DeleteBucketPolicyInput>,
) -> Result<S3Response<DeleteBucketPolicyOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let delete = asked.may(BucketSetting::DeleteBucketPolicy, BucketRef::from(&bucket))?;
    api.bucket_settings.delete_bucket_policy(delete, asked.seen_policy(&request.headers)).await?;
    Ok(S3Response::new(DeleteBucketPolicyOutput::default()))
}

//! `PutBucketPolicy`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use hyper::StatusCode;
use s3s::dto::{PutBucketPolicyInput, PutBucketPolicyOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::workarounds::document;

pub(crate) async fn put_bucket_policy(
    api: &Api,
    request: S3Request<PutBucketPolicyInput>,
) -> Result<S3Response<PutBucketPolicyOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify(&asked.state, &request.headers, document::Digest::Optional)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutBucketPolicy, BucketRef::from(&bucket))?;
    api.bucket_settings
        .put_bucket_policy(put, &request.input.policy, asked.seen_policy(&request.headers))
        .await?;
    Ok(S3Response::with_status(PutBucketPolicyOutput::default(), StatusCode::NO_CONTENT))
}

//! `HeadBucket`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadBucket.html>.

use coffer_access::action;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{HeadBucketInput, HeadBucketOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::wire;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn head_bucket(
    api: &Api,
    request: S3Request<HeadBucketInput>,
) -> Result<S3Response<HeadBucketOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    asked.may(action::ListBucket, BucketRef::from(&bucket))?;
    let bucket_region = Some(api.region_of(&bucket).to_owned());
    let bucket_arn = Some(wire::bucket_arn(&bucket.name));
    Ok(S3Response::new(HeadBucketOutput {
        bucket_arn,
        bucket_region,
        ..HeadBucketOutput::default()
    }))
}

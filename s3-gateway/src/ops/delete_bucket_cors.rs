//! `DeleteBucketCors`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketCors.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{DeleteBucketCorsInput, DeleteBucketCorsOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_cors(
    api: &Api,
    request: S3Request<DeleteBucketCorsInput>,
) -> Result<S3Response<DeleteBucketCorsOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let delete = asked.may(BucketSetting::PutBucketCors, BucketRef::from(&bucket))?;
    api.bucket_settings.put_bucket_cors(delete, None).await?;
    Ok(S3Response::new(DeleteBucketCorsOutput::default()))
}

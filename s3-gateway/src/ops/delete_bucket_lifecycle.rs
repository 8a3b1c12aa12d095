//! `DeleteBucketLifecycle`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketLifecycle.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{DeleteBucketLifecycleInput, DeleteBucketLifecycleOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_lifecycle(
    api: &Api,
    request: S3Request<DeleteBucketLifecycleInput>,
) -> Result<S3Response<DeleteBucketLifecycleOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let delete = asked.may(BucketSetting::PutLifecycleConfiguration, BucketRef::from(&bucket))?;
    api.store.set_lifecycle(delete, None).await?;
    Ok(S3Response::new(DeleteBucketLifecycleOutput::default()))
}

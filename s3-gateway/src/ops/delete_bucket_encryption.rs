//! `DeleteBucketEncryption`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketEncryption.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{DeleteBucketEncryptionInput, DeleteBucketEncryptionOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_encryption(
    api: &Api,
    request: S3Request<DeleteBucketEncryptionInput>,
) -> Result<S3Response<DeleteBucketEncryptionOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let delete = asked.may(BucketSetting::PutEncryptionConfiguration, BucketRef::from(&bucket))?;
    api.store.set_default_encryption(delete, None).await?;
    Ok(S3Response::new(DeleteBucketEncryptionOutput::default()))
}

//! `DeleteBucketWebsite`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketWebsite.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{DeleteBucketWebsiteInput, DeleteBucketWebsiteOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;

pub(crate) async fn delete_bucket_website(
    api: &Api,
    request: S3Request<DeleteBucketWebsiteInput>,
) -> Result<S3Response<DeleteBucketWebsiteOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let delete = asked.may(BucketSetting::DeleteBucketWebsite, BucketRef::from(&bucket))?;
    api.bucket_settings.put_bucket_website(delete, None).await?;
    Ok(S3Response::new(DeleteBucketWebsiteOutput::default()))
}

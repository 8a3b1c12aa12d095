//! `PutBucketWebsite`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutBucketWebsiteInput, PutBucketWebsiteOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::website;
use crate::workarounds::document;

pub(crate) async fn put_bucket_website(
    api: &Api,
    request: S3Request<PutBucketWebsiteInput>,
) -> Result<S3Response<PutBucketWebsiteOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutBucketWebsite, BucketRef::from(&bucket))?;
    let website = website::document::parse(request.input.website_configuration)?;
    api.bucket_settings.put_bucket_website(put, Some(website)).await?;
    Ok(S3Response::new(PutBucketWebsiteOutput::default()))
}

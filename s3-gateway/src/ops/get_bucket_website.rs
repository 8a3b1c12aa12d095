//! `GetBucketWebsite`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketWebsite.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketWebsiteInput, GetBucketWebsiteOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::website;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_website(
    api: &Api,
    request: S3Request<GetBucketWebsiteInput>,
) -> Result<S3Response<GetBucketWebsiteOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketWebsite, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(Code::NoSuchWebsiteConfiguration, &bucket);
    let website = api.access.website_of(read.input()).ok_or_else(missing)?;
    asked.state.answer(website::document::write(&website));
    Ok(S3Response::new(GetBucketWebsiteOutput::default()))
}

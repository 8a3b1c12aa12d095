//! `PutBucketTagging`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketTagging.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutBucketTaggingInput, PutBucketTaggingOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::tagging;
use crate::workarounds::document;

pub(crate) async fn put_bucket_tagging(
    api: &Api,
    request: S3Request<PutBucketTaggingInput>,
) -> Result<S3Response<PutBucketTaggingOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutBucketTagging, BucketRef::from(&bucket))?;
    let tags = tagging::of_bucket(request.input.tagging.tag_set)?;
    // An empty set removes the setting, so that a read finds none.
    api.bucket_settings.put_bucket_tags(put, (!tags.is_empty()).then_some(tags)).await?;
    Ok(S3Response::new(PutBucketTaggingOutput::default()))
}

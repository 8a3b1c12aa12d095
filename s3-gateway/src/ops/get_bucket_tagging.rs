//! `GetBucketTagging`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketTagging.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketTaggingInput, GetBucketTaggingOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::tagging;

pub(crate) async fn get_bucket_tagging(
    api: &Api,
    request: S3Request<GetBucketTaggingInput>,
) -> Result<S3Response<GetBucketTaggingOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let get = asked.may(BucketSetting::GetBucketTagging, BucketRef::from(&bucket))?;
    let rules = api.access.bucket_rules(&get);
    let missing = || Failure::missing_setting(Code::NoSuchTagSet, &bucket);
    asked.state.answer(tagging::document(rules.tags.as_ref().ok_or_else(missing)?));
    Ok(S3Response::new(GetBucketTaggingOutput::default()))
}

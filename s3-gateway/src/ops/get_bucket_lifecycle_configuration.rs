//! `GetBucketLifecycleConfiguration`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketLifecycleConfiguration.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketLifecycleConfigurationInput, GetBucketLifecycleConfigurationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::lifecycle;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_lifecycle_configuration(
    api: &Api,
    request: S3Request<GetBucketLifecycleConfigurationInput>,
) -> Result<S3Response<GetBucketLifecycleConfigurationOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetLifecycleConfiguration, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(Code::NoSuchLifecycleConfiguration, &bucket);
    let rules = api.store.lifecycle(&read)?.ok_or_else(missing)?;
    asked.state.answer(lifecycle::write(&rules));
    let minimum = lifecycle::write_minimum(rules.transition_minimum());
    Ok(S3Response::new(GetBucketLifecycleConfigurationOutput {
        rules: None,
        transition_default_minimum_object_size: Some(minimum),
    }))
}

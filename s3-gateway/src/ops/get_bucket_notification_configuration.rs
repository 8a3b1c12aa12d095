//! `GetBucketNotificationConfiguration`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketNotificationConfiguration.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketNotificationConfigurationInput, GetBucketNotificationConfigurationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::events;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_notification_configuration(
    api: &Api,
    request: S3Request<GetBucketNotificationConfigurationInput>,
) -> Result<S3Response<GetBucketNotificationConfigurationOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let allowed = asked.may(BucketSetting::GetBucketNotification, BucketRef::from(&bucket))?;
    asked.state.answer(events::document::write(&api.feeds.rules(&allowed)?.0));
    Ok(S3Response::new(GetBucketNotificationConfigurationOutput::default()))
}

//! `PutBucketNotificationConfiguration`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutBucketNotificationConfigurationInput, PutBucketNotificationConfigurationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::Failure;
use crate::events;
use crate::workarounds::document;

pub(crate) async fn put_bucket_notification_configuration(
    api: &Api,
    request: S3Request<PutBucketNotificationConfigurationInput>,
) -> Result<S3Response<PutBucketNotificationConfigurationOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let allowed = asked.may(BucketSetting::PutBucketNotification, BucketRef::from(&bucket))?;
    let rules = events::document::parse(request.input.notification_configuration)?;
    api.feeds.set(&allowed, &asked.headers, rules, None).await?;
    Ok(S3Response::new(PutBucketNotificationConfigurationOutput::default()))
}

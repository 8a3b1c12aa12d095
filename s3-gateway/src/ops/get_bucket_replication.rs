//! `GetBucketReplication`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketReplication.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketReplicationInput, GetBucketReplicationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::replication;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_replication(
    api: &Api,
    request: S3Request<GetBucketReplicationInput>,
) -> Result<S3Response<GetBucketReplicationOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let allowed =
        asked.may(BucketSetting::GetReplicationConfiguration, BucketRef::from(&bucket))?;
    let (rules, _) = api.feeds.rules(&allowed)?;
    if rules.replication.is_empty() {
        return Err(Failure::missing_setting(Code::ReplicationConfigurationNotFound, &bucket));
    }
    asked.state.answer(replication::document::write(&rules));
    Ok(S3Response::new(GetBucketReplicationOutput::default()))
}

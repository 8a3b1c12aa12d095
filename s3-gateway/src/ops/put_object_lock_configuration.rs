//! `PutObjectLockConfiguration`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::attributes::{DefaultRetention, LockConfiguration, RetentionPeriod};
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{
    ObjectLockConfiguration, PutObjectLockConfigurationInput, PutObjectLockConfigurationOutput,
};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::object_lock;
use crate::workarounds::document;

pub(crate) async fn put_object_lock_configuration(
    api: &Api,
    request: S3Request<PutObjectLockConfigurationInput>,
) -> Result<S3Response<PutObjectLockConfigurationOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put =
        asked.may(BucketSetting::PutBucketObjectLockConfiguration, BucketRef::from(&bucket))?;
    let configuration = request.input.object_lock_configuration;
    let configuration = configuration.ok_or_else(|| Failure::of(Code::MissingRequestBody))?;
    let lock = parse(configuration).ok_or_else(|| Failure::of(Code::MalformedXml))?;
    api.store.set_object_lock(put, lock).await?;
    Ok(S3Response::new(PutObjectLockConfigurationOutput::default()))
}

pub(crate) fn parse(configuration: ObjectLockConfiguration) -> Option<LockConfiguration> {
    configuration.object_lock_enabled.filter(|enabled| enabled.as_str() == "Enabled")?;
    let Some(rule) = configuration.rule else {
        return Some(LockConfiguration::default());
    };
    let default = rule.default_retention?;
    // The store rejects a period of zero, so negative ones get the same error.
    let count = |count: i32| u32::try_from(count).unwrap_or(0);
    let period = match (default.days, default.years) {
        (Some(days), None) => RetentionPeriod::Days(count(days)),
        (None, Some(years)) => RetentionPeriod::Years(count(years)),
        _ => return None,
    };
    let mode = object_lock::parse_mode(default.mode?.as_str())?;
    Some(LockConfiguration { default: Some(DefaultRetention { mode, period }) })
}

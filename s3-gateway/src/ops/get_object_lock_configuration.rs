//! `GetObjectLockConfiguration`:
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectLockConfiguration.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::attributes::RetentionPeriod;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetObjectLockConfigurationInput, GetObjectLockConfigurationOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::object_lock;
use crate::xml::Document;

pub(crate) async fn get_object_lock_configuration(
    api: &Api,
    request: S3Request<GetObjectLockConfigurationInput>,
) -> Result<S3Response<GetObjectLockConfigurationOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    asked.may(BucketSetting::GetBucketObjectLockConfiguration, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(Code::ObjectLockConfigurationNotFound, &bucket);
    let lock = bucket.lock.ok_or_else(missing)?;

    let mut document = Document::new("ObjectLockConfiguration", 192);
    document.fixed("ObjectLockEnabled", "Enabled");
    if let Some(default) = lock.default {
        document.raw("<Rule><DefaultRetention>");
        document.fixed("Mode", object_lock::mode_name(default.mode));
        match default.period {
            RetentionPeriod::Days(days) => document.plain("Days", days),
            RetentionPeriod::Years(years) => document.plain("Years", years),
        }
        document.raw("</DefaultRetention></Rule>");
    }
    asked.state.answer(document.finish("ObjectLockConfiguration"));
    Ok(S3Response::new(GetObjectLockConfigurationOutput::default()))
}

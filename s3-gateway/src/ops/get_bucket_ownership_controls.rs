//! `GetBucketOwnershipControls`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketOwnershipControls.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketOwnershipControlsInput, GetBucketOwnershipControlsOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::xml::Document;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_ownership_controls(
    api: &Api,
    request: S3Request<GetBucketOwnershipControlsInput>,
) -> Result<S3Response<GetBucketOwnershipControlsOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketOwnershipControls, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(Code::OwnershipControlsNotFound, &bucket);
    let ownership = api.access.bucket_rules(&read).ownership.ok_or_else(missing)?;
    let mut document = Document::new("OwnershipControls", 96);
    document.open("Rule");
    document.fixed("ObjectOwnership", ownership.name());
    document.close("Rule");
    asked.state.answer(document.finish("OwnershipControls"));
    Ok(S3Response::new(GetBucketOwnershipControlsOutput::default()))
}

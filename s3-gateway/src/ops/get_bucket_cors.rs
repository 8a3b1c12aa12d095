//! `GetBucketCors`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketCors.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketCorsInput, GetBucketCorsOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::cors;
use crate::error::{Code, Failure};

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_cors(
    api: &Api,
    request: S3Request<GetBucketCorsInput>,
) -> Result<S3Response<GetBucketCorsOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketCors, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(Code::NoSuchCorsConfiguration, &bucket);
    let cors = api.access.cors_of(read.input()).ok_or_else(missing)?;
    asked.state.answer(cors::document::write(&cors));
    Ok(S3Response::new(GetBucketCorsOutput::default()))
}

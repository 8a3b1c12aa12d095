//! `PutBucketCors`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{PutBucketCorsInput, PutBucketCorsOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::cors;
use crate::error::Failure;
use crate::workarounds::document;

pub(crate) async fn put_bucket_cors(
    api: &Api,
    request: S3Request<PutBucketCorsInput>,
) -> Result<S3Response<PutBucketCorsOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let put = asked.may(BucketSetting::PutBucketCors, BucketRef::from(&bucket))?;
    let cors = cors::document::parse(request.input.cors_configuration)?;
    api.bucket_settings.put_bucket_cors(put, Some(cors)).await?;
    Ok(S3Response::new(PutBucketCorsOutput::default()))
}

//! `GetBucketAcl`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketAcl.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketAclInput, GetBucketAclOutput};
use s3s::{S3Request, S3Response};

use crate::acl;
use crate::asked::Api;
use crate::error::Failure;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_acl(
    api: &Api,
    request: S3Request<GetBucketAclInput>,
) -> Result<S3Response<GetBucketAclOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketAcl, BucketRef::from(&bucket))?;
    asked.state.answer(acl::render(api, &api.access.bucket_acl(&read)));
    Ok(S3Response::new(GetBucketAclOutput::default()))
}

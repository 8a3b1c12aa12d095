//! `PutBucketAcl`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketAcl.html>.

use coffer_access::acl::SetBucketAcl;
use coffer_access::action::BucketSetting;
use s3s::dto::{PutBucketAclInput, PutBucketAclOutput};
use s3s::{S3Request, S3Response};

use crate::acl;
use crate::asked::Api;
use crate::error::Failure;
use crate::workarounds::document;

pub(crate) async fn put_bucket_acl(
    api: &Api,
    request: S3Request<PutBucketAclInput>,
) -> Result<S3Response<PutBucketAclOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let acl = acl::replacement(&request.headers, request.input.access_control_policy.as_ref())?;
    let set = SetBucketAcl { bucket: (&bucket).into(), acl };
    api.bucket_settings.put_bucket_acl(asked.may(BucketSetting::PutBucketAcl, set)?).await?;
    Ok(S3Response::new(PutBucketAclOutput::default()))
}

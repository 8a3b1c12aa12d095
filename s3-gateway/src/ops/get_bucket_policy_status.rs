//! `GetBucketPolicyStatus`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketPolicyStatus.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use s3s::dto::{GetBucketPolicyStatusInput, GetBucketPolicyStatusOutput};
use s3s::{S3Request, S3Response};

use super::get_bucket_policy::no_policy;
use crate::asked::Api;
use crate::error::Failure;
use crate::xml::Document;

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_policy_status(
    api: &Api,
    request: S3Request<GetBucketPolicyStatusInput>,
) -> Result<S3Response<GetBucketPolicyStatusOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketPolicyStatus, BucketRef::from(&bucket))?;
    let rules = api.access.bucket_rules(&read);
    let is_public = match &rules.policy {
        _ if rules.has_public_acl() => true,
        Some(policy) => policy.is_public,
        None => return Err(no_policy(bucket.name.as_str())),
    };
    let mut document = Document::new("PolicyStatus", 64);
    document.plain("IsPublic", is_public);
    asked.state.answer(document.finish("PolicyStatus"));
    Ok(S3Response::new(GetBucketPolicyStatusOutput::default()))
}

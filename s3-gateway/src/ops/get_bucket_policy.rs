//! `GetBucketPolicy`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketPolicy.html>.

use coffer_access::action::BucketSetting;
use coffer_storage_engine::bucket::BucketRef;
use hyper::header::{CONTENT_TYPE, ETAG, HeaderMap, HeaderValue};
use s3s::dto::{GetBucketPolicyInput, GetBucketPolicyOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::error::{Code, Failure};

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get_bucket_policy(
    api: &Api,
    request: S3Request<GetBucketPolicyInput>,
) -> Result<S3Response<GetBucketPolicyOutput>, Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(&request.input.bucket)?;
    let read = asked.may(BucketSetting::GetBucketPolicy, BucketRef::from(&bucket))?;
    let rules = api.access.bucket_rules(&read);
    let Some(policy) = &rules.policy else {
        return Err(no_policy(bucket.name.as_str()));
    };
    let json = HeaderValue::from_static("application/json");
    let output = GetBucketPolicyOutput { policy: Some(policy.text.to_string()) };
    let mut headers = HeaderMap::from_iter([(CONTENT_TYPE, json)]);
    if let Some(tag) = rules.policy_tag().filter(|_| asked.uses_policy_tags(&request.headers)) {
        headers.insert(ETAG, HeaderValue::try_from(tag).expect("base64 is valid in headers"));
    }
    Ok(S3Response::with_headers(output, headers))
}

/// The bucket has no policy.
pub(super) fn no_policy(bucket: &str) -> Failure {
    Failure::of(Code::NoSuchBucketPolicy).element("BucketName", bucket)
}

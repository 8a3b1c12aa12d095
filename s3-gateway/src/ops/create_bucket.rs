//! `CreateBucket`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html>.

use coffer_access::action::{self, BucketSetting};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket};
use coffer_types::BucketName;
use s3s::dto::{CreateBucketConfiguration, CreateBucketInput, CreateBucketOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::config::DEFAULT_REGION;
use crate::error::{Code, Failure};
use crate::location;
use crate::wire;
use crate::workarounds::document;

pub(crate) async fn create_bucket(
    api: &Api,
    request: S3Request<CreateBucketInput>,
) -> Result<S3Response<CreateBucketOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify(&asked.state, &request.headers, document::Digest::Optional)?;
    let input = request.input;
    let name = BucketName::parse(&input.bucket)?;
    let configuration = input.create_bucket_configuration.as_ref();
    configuration.map(check_configuration).transpose()?;
    let location = location::asked(configuration, api.region.as_ref())?;
    let owner = asked.account_id().ok_or(coffer_access::Denied::Anonymous)?;
    let in_default_region =
        api.region() == DEFAULT_REGION && location::is_default(location.as_deref());
    let create = CreateBucket { name: name.clone(), owner, location, object_lock: false };
    let create = asked.may(action::CreateBucket, create)?;
    match api.store.create_bucket(create).await {
        Ok(made) => {
            let made = BucketRef::from(&made);
            let block = BucketSetting::PutBucketPublicAccessBlock;
            // The bucket of somebody who may not lift the block keeps it.
            if let Some(set_up) = asked.if_allowed(block, made) {
                api.people.set_up_bucket(set_up).await?;
            }
        }
        // The region us-east-1 answers a repeated creation by the owner with success.
        Err(BucketError::Exists { owner: present, name })
            if present == owner
                && in_default_region
                && location::is_default(api.store.bucket(&name)?.location.as_deref()) => {}
        Err(BucketError::Exists { owner: present, name }) if present == owner => {
            let failure = Failure::of(Code::BucketAlreadyOwnedByYou);
            return Err(failure.element("BucketName", name.as_str()));
        }
        Err(error) => return Err(error.into()),
    }
    let location = Some(format!("/{name}"));
    Ok(S3Response::new(CreateBucketOutput { bucket_arn: Some(wire::bucket_arn(&name)), location }))
}

/// Only the location of a configuration is supported.
fn check_configuration(configuration: &CreateBucketConfiguration) -> Result<(), Failure> {
    if configuration.bucket.is_some() || configuration.location.is_some() {
        return Err(Failure::not_implemented("A directory bucket"));
    }
    if configuration.tags.as_ref().is_some_and(|tags| !tags.is_empty()) {
        return Err(Failure::not_implemented("Tagging"));
    }
    Ok(())
}

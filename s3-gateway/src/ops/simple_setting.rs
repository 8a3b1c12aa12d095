//! The `Get`, `Put` and `Delete` operations of every [`SimpleSetting`].

use bytes::Bytes;
use coffer_access::SimpleSetting;
use coffer_access::cors::Cors;
use coffer_access::website::Website;
use coffer_storage_engine::attributes::Tags;
use coffer_storage_engine::bucket::BucketRef;
use s3s::S3Request;
use s3s::dto::{PutBucketCorsInput, PutBucketTaggingInput, PutBucketWebsiteInput};

use crate::asked::Api;
use crate::error::{Code, Failure};
use crate::workarounds::document;
use crate::{cors, tagging, website};

/// A simple setting in the S3 protocol.
pub(crate) trait XmlSetting: SimpleSetting {
    /// The parsed request that replaces it.
    type PutInput;
    /// The error for reading it when it is not set.
    const MISSING: Code;

    /// Validates the request's document.
    fn from_input(input: Self::PutInput) -> Result<Self, Failure>;

    fn to_xml(&self) -> Bytes;
}

/// <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html>
impl XmlSetting for Cors {
    type PutInput = PutBucketCorsInput;
    const MISSING: Code = Code::NoSuchCorsConfiguration;

    fn from_input(input: Self::PutInput) -> Result<Self, Failure> {
        cors::document::parse(input.cors_configuration)
    }

    fn to_xml(&self) -> Bytes {
        cors::document::write(self)
    }
}

/// <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketTagging.html>
impl XmlSetting for Tags {
    type PutInput = PutBucketTaggingInput;
    const MISSING: Code = Code::NoSuchTagSet;

    fn from_input(input: Self::PutInput) -> Result<Self, Failure> {
        tagging::of_bucket(input.tagging.tag_set)
    }

    fn to_xml(&self) -> Bytes {
        tagging::document(self)
    }
}

/// <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html>
impl XmlSetting for Website {
    type PutInput = PutBucketWebsiteInput;
    const MISSING: Code = Code::NoSuchWebsiteConfiguration;

    fn from_input(input: Self::PutInput) -> Result<Self, Failure> {
        website::document::parse(input.website_configuration)
    }

    fn to_xml(&self) -> Bytes {
        website::document::write(self)
    }
}

// The library awaits every operation.
#[allow(clippy::unused_async)]
pub(crate) async fn get<S: XmlSetting>(
    api: &Api,
    bucket: &str,
    request: S3Request<impl Send>,
) -> Result<(), Failure> {
    let asked = api.asked(&request)?;
    let bucket = api.bucket(bucket)?;
    let get = asked.may(S::GET, BucketRef::from(&bucket))?;
    let missing = || Failure::missing_setting(S::MISSING, &bucket);
    asked.state.answer(api.bucket_settings.get::<S>(&get).ok_or_else(missing)?.to_xml());
    Ok(())
}

pub(crate) async fn put<S: XmlSetting>(
    api: &Api,
    bucket: &str,
    request: S3Request<S::PutInput>,
) -> Result<(), Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let put = asked.may(S::PUT, BucketRef::from(&api.bucket(bucket)?))?;
    Ok(api.bucket_settings.put(put, S::from_input(request.input)?).await?)
}

pub(crate) async fn delete<S: XmlSetting>(
    api: &Api,
    bucket: &str,
    request: S3Request<impl Send>,
) -> Result<(), Failure> {
    let asked = api.asked(&request)?;
    let delete = asked.may(S::DELETE, BucketRef::from(&api.bucket(bucket)?))?;
    Ok(api.bucket_settings.delete::<S>(delete).await?)
}

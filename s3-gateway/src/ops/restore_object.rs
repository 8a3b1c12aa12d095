//! `RestoreObject`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html>.
//!
//! Every object can be read at once, so a restore only keeps one of a tier on the drives for a while.
//! There is one speed, whichever the request asks for.

use coffer_access::action::ObjectSetting;
use coffer_storage_engine::tier::{RestoreObject, RestoreOutcome};
use hyper::StatusCode;
use s3s::dto::{RestoreObjectInput, RestoreObjectOutput};
use s3s::{S3Request, S3Response};

use crate::asked::Api;
use crate::attributes::NamedVersion;
use crate::error::{Code, Failure};
use crate::workarounds::document;

const DAYS: std::ops::RangeInclusive<u32> = 1..=30_000;

pub(crate) async fn restore_object(
    api: &Api,
    request: S3Request<RestoreObjectInput>,
) -> Result<S3Response<RestoreObjectOutput>, Failure> {
    let asked = api.asked(&request)?;
    document::verify_setting(&asked.state, &request.headers)?;
    let input = request.input;
    let bucket = api.bucket(&input.bucket)?;
    let object = NamedVersion::parse(api, &bucket, input.key, input.version_id.as_deref())?;
    let days = input.restore_request.and_then(|it| u32::try_from(it.days?).ok());
    let days = days.filter(|days| DAYS.contains(days)).ok_or_else(|| {
        Failure::new(Code::InvalidArgument, "Days must be a number from 1 to 30000.")
    })?;
    let (key, version) = (object.key.clone(), object.version);
    let restore = RestoreObject { bucket: (&bucket).into(), key, version, expected: None, days };
    let outcome = api.store.restore_object(asked.may(ObjectSetting::RestoreObject, restore)?).await;
    let status = match outcome.map_err(|error| object.failure(&asked, error))? {
        RestoreOutcome::Accepted => StatusCode::ACCEPTED,
        RestoreOutcome::Extended => StatusCode::OK,
        RestoreOutcome::Ongoing => return Err(Failure::of(Code::RestoreAlreadyInProgress)),
        RestoreOutcome::NotInTier => return Err(Failure::of(Code::InvalidObjectState)),
    };
    let mut response = S3Response::new(RestoreObjectOutput::default());
    response.extensions.insert(status);
    Ok(response)
}

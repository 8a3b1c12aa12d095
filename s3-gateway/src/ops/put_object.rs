//! `PutObject`: <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html>.

use coffer_types::ObjectKey;
use futures::future::Either;
use hyper::header::HeaderMap;
use s3s::dto::{PutObjectInput, PutObjectOutput};
use s3s::{S3Request, S3Response};

use crate::asked::{Api, S3Call};
use crate::error::Failure;
use crate::new_object::{self, NewObject};
use crate::upload::{Announced, Upload};
use crate::{archive, convert};

pub(crate) async fn put_object(
    api: &Api,
    request: S3Request<PutObjectInput>,
) -> Result<S3Response<PutObjectOutput>, Failure> {
    let asked = api.asked(&request)?;
    let key = ObjectKey::parse(request.input.key.clone())?;
    let bucket = api.bucket(&request.input.bucket)?;
    let key = api.resolve(&bucket, key);
    let announced = Announced::parse(&request, request.input.content_length)?;
    let input = request.input;
    let object = NewObject {
        bucket: &bucket,
        key,
        headers: &request.headers,
        length: Some(announced.length),
        is_form: false,
        metadata: input.metadata,
        condition: convert::write_condition(&request.headers),
    };
    let upload = announced.upload(input.body, request.trailing_headers);
    let headers = store(api, &asked, object, upload).await?;
    Ok(S3Response::with_headers(PutObjectOutput::default(), headers))
}

/// Stores the object, or its files if it is an archive that asks for extraction. Returns the headers
/// of the response. Not `async`, because that future would hold the arguments twice.
pub(crate) fn store<'a>(
    api: &'a Api,
    asked: &'a S3Call,
    object: NewObject<'a>,
    upload: Upload,
) -> impl Future<Output = Result<HeaderMap, Failure>> {
    if object.metadata.as_ref().is_some_and(archive::is_marked) {
        Either::Left(archive::extract(api, asked, object, upload))
    } else {
        Either::Right(new_object::store(api, asked, object, upload))
    }
}

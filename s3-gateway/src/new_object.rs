//! Authorizes and stores an object that arrives in one piece: by `PutObject`, by a form, or as a file
//! of an archive.

use std::pin::pin;

use coffer_access::{Authorized, action};
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{ChecksumKind, WriteCondition, WriteOptions};
use coffer_types::ObjectKey;
use hyper::header::{ETAG, HeaderMap};
use s3s::dto::Metadata;

use crate::asked::{Api, S3Call};
use crate::checksum::Shown;
use crate::error::{Code, Failure};
use crate::upload::Upload;
use crate::{
    attributes, convert, encryption, lifecycle, object_lock, storage_class, tagging, wire,
};

/// An object that is uploaded in one request, by `PutObject` or by a form.
pub(crate) struct NewObject<'a> {
    pub(crate) bucket: &'a BucketInfo,
    pub(crate) key: ObjectKey,
    /// Everything that has no field of its own is read from here.
    pub(crate) headers: &'a HeaderMap,
    /// `None` for the file of a form, whose length is not announced.
    pub(crate) length: Option<u64>,
    pub(crate) is_form: bool,
    pub(crate) metadata: Option<Metadata>,
    pub(crate) condition: WriteCondition,
}

/// An upload that may be stored.
pub(crate) struct Admitted {
    put: Authorized<action::PutObject, PutObject>,
    encryption: encryption::Requested,
}

/// Validates and authorizes an upload. `has_digest` says whether its body will be verified.
pub(crate) fn admit(
    api: &Api,
    asked: &S3Call,
    object: NewObject<'_>,
    has_digest: bool,
) -> Result<Admitted, Failure> {
    let NewObject { bucket, key, headers, length, is_form, metadata, condition } = object;
    let encryption = encryption::Requested::for_write(api, asked, bucket, headers)?;
    let tags = tagging::from_headers(headers)?;
    let put = PutObject {
        bucket: bucket.into(),
        length,
        headers: convert::stored_headers(headers)?,
        user_metadata: convert::user_metadata(metadata)?,
        class: storage_class::of(headers),
        condition,
        options: WriteOptions {
            attributes: attributes::for_new_object(api, asked, bucket, &key, headers, tags)?,
            encryption: encryption.request(),
        },
        key,
    };
    let put = asked.may(action::PutObject, put)?;
    // Browsers compute no digests, neither for a form nor for the console.
    let is_from_browser = is_form || asked.state.visitor.is_some();
    if object_lock::requires_digest(bucket, headers) && !has_digest && !is_from_browser {
        return Err(Failure::new(
            Code::InvalidRequest,
            "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with \
             Object Lock parameters",
        ));
    }
    Ok(Admitted { put, encryption })
}

/// Authorizes the upload, and only then reads its body. Returns the headers of the response.
pub(crate) async fn store(
    api: &Api,
    asked: &S3Call,
    object: NewObject<'_>,
    upload: Upload,
) -> Result<HeaderMap, Failure> {
    let (bucket, key, is_form) = (object.bucket, object.key.clone(), object.is_form);
    let Admitted { put, encryption } = admit(api, asked, object, upload.has_digest())?;
    let done = api.store.put_object(put, &asked.headers, is_form, pin!(upload)).await;
    let done = done.map_err(|error| asked.object_failure(bucket, &key, None, error))?;

    let mut headers = HeaderMap::with_capacity(8);
    headers.insert(ETAG, wire::etag_header(&done.etag));
    convert::add_version(&mut headers, bucket, done.version);
    Shown::of_object(&done.checksums, ChecksumKind::FullObject, 0).add_headers(&mut headers);
    encryption.add_headers(&mut headers, api, bucket, done.encryption.as_ref());
    lifecycle::add_expiration(&mut headers, done.expiration.as_ref());
    Ok(headers)
}

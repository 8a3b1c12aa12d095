//! The two callbacks of the protocol library about the sender: one returns the secret of an access
//! key, to verify a signature; the other decides whether to continue, once the operation is known.

pub(crate) mod calculation;
pub(crate) mod coverage;
pub(crate) mod diagnosis;

use std::sync::Arc;

use coffer_access::{Access, Principal, Resource, Sent};
use coffer_storage_engine::bucket::BucketRef;
use hyper::header::HeaderMap;
use s3s::S3Result;
use s3s::access::{S3Access, S3AccessContext};
use s3s::auth::{S3Auth, SecretKey};

use crate::asked::{Api, Asking};
use crate::error::Failure;
use crate::operation;
use crate::request::RequestState;
use crate::unbuilt;
use crate::workarounds::signature;

/// The operations that the access control list of an object can allow.
const GRANTED_ON_OBJECTS: [&str; 5] =
    ["GetObject", "HeadObject", "GetObjectAttributes", "GetObjectAcl", "PutObjectAcl"];

/// Secrets by access key.
pub(crate) struct Secrets(pub(crate) Arc<Access>);

#[async_trait::async_trait]
impl S3Auth for Secrets {
    async fn get_secret_key(&self, access_key: &str) -> S3Result<SecretKey> {
        match self.0.secret_of(access_key) {
            Some(secret) => Ok(SecretKey::from(secret.expose())),
            None => Err(s3s::s3_error!(InvalidAccessKeyId)),
        }
    }
}

/// Records the operation. Before a body is read, refuses what is not supported, and anonymous
/// senders who have no permission at all. The operation itself decides whether the sender may
/// perform it on this bucket.
pub(crate) struct Gate(pub(crate) Arc<Api>);

#[async_trait::async_trait]
impl S3Access for Gate {
    async fn check(&self, cx: &mut S3AccessContext<'_>) -> S3Result<()> {
        let state = RequestState::of(cx.extensions_mut());
        let known = cx.credentials().is_some()
            || state.visitor.is_some()
            || state.verified().is_some_and(|verified| verified.access_key.is_some());
        let stranger = (!known).then(|| self.0.sent(&state, cx.extensions_mut()));
        let (name, query) = (cx.s3_op().name(), cx.uri().query());
        coverage::check_operation_id(name, query).map_err(|failure| failure.into_s3(&state))?;
        let admitted = stranger.map_or(Ok(()), |sent| {
            let bucket = cx.s3_path().get_bucket_name();
            let headers = Asking::of(&self.0.access, &Principal::Anonymous, cx.headers());
            admit_stranger(&self.0, (name, &state, &sent, &headers), bucket, query)
        });
        let passed = admitted.and_then(|()| pass(name, &state, cx.headers(), query));
        passed.map_err(|failure| failure.into_s3(&state))
    }
}

/// Records the operation, and refuses what is not supported for any bucket or object.
pub(crate) fn pass(
    operation: &str,
    state: &RequestState,
    headers: &HeaderMap,
    query: Option<&str>,
) -> Result<(), Failure> {
    let position = note(operation, state)?;
    let covers_query = state.verified().is_some_and(|verified| verified.covers_query);
    unbuilt::check(position, headers, query, covers_query)
}

/// Refuses an unsigned request if anonymous senders have no permission at all here. A missing
/// bucket is reported as missing. That is no secret: any account could find out by trying to create
/// it.
pub(crate) fn admit_stranger(
    api: &Api,
    (operation, state, sent, headers): (&str, &RequestState, &Sent, &Asking),
    bucket: Option<&str>,
    query: Option<&str>,
) -> Result<(), Failure> {
    note(operation, state)?;
    signature::check_anonymous(query)?;
    let bucket = bucket.filter(|_| operation != "CreateBucket");
    let bucket = bucket.map(|name| api.bucket(name)).transpose()?;
    let bucket = bucket.as_ref().map(BucketRef::from);
    // Whether an object is public is known only once it has been looked up.
    let may_be_public = |bucket| api.access.may_have_public_objects(bucket);
    if GRANTED_ON_OBJECTS.contains(&operation) && bucket.as_ref().is_some_and(may_be_public) {
        return Ok(());
    }
    let resource = bucket.as_ref().map_or(Resource::Service, Resource::Bucket);
    api.access.admit(&Principal::Anonymous, (sent, headers), resource).map_err(|denied| {
        let action = format!("s3:{}", action_of(operation));
        api.access.count_refusal(&Principal::Anonymous, sent, &action, resource, denied);
        denied.into()
    })
}

/// The action that policies name for a common operation; others mostly have their own name.
fn action_of(operation: &str) -> &str {
    match operation {
        "ListBuckets" => "ListAllMyBuckets",
        "HeadBucket" | "ListObjects" | "ListObjectsV2" => "ListBucket",
        "ListObjectVersions" => "ListBucketVersions",
        "HeadObject" => "GetObject",
        "CopyObject" | "CreateMultipartUpload" | "UploadPart" => "PutObject",
        "DeleteObjects" => "DeleteObject",
        other => other,
    }
}

fn note(operation: &str, state: &RequestState) -> Result<usize, Failure> {
    let position = operation::position(operation)
        .ok_or_else(|| Failure::not_implemented(&format!("The operation {operation}")))?;
    state.set_operation(position);
    Ok(position)
}

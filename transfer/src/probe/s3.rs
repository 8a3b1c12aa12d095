//! Requests that an S3 store authorizes like a write, a read or a deletion, but that change nothing.

use bytes::Bytes;
use coffer_connectors::s3::{Read, S3Error, Write};
use coffer_storage_engine::ports::World;
use futures::{StreamExt, stream};
use hyper::Method;
use hyper::header::{HeaderMap, HeaderValue};

use super::ProbeError;
use crate::source::{SourceBucket, header};

const BODY: Bytes = Bytes::from_static(b"coffer test");
/// A well-formed digest that is not the body's.
pub(crate) const WRONG_MD5: HeaderValue = HeaderValue::from_static("AAAAAAAAAAAAAAAAAAAAAA==");

/// A key below the prefix that no object has.
pub(super) fn unused_key(prefix: &str, world: &World) -> String {
    format!("{prefix}.coffer-test-{:016x}", world.rand.next_u64())
}

/// A store authorizes an upload and reads its headers before it verifies the body, so one that
/// rejects the digest would have accepted the write. A real object could not be removed under object
/// lock, or by a key that may only write.
pub(super) async fn check_write(
    bucket: &SourceBucket,
    key: &str,
    mut headers: HeaderMap,
) -> Result<(), ProbeError> {
    headers.insert("content-md5", WRONG_MD5);
    let (length, body) = (BODY.len() as u64, stream::iter([Ok(BODY)]).boxed());
    let write = Write { method: Method::PUT, key, query: &[], headers, length, body };
    match bucket.0.write(write).await {
        Err(error) if is_wrong_digest(&error) => Ok(()),
        Err(error) => Err(ProbeError::of_write(error)),
        // It does not verify digests, and has stored the object.
        Ok(stored) => {
            let version = Some(header(&stored.headers, "x-amz-version-id"));
            let removed = delete(bucket, key, version.filter(|id| !id.is_empty())).await;
            removed.map_err(|error| ProbeError::Stored { key: key.to_owned(), error })
        }
    }
}

pub(crate) fn is_wrong_digest(error: &S3Error) -> bool {
    error.rejection().is_some_and(|it| it.status == 400 && it.code.ends_with("Digest"))
}

/// Backups and replication must learn that a key is missing, which a store tells only a reader.
pub(super) async fn check_read(bucket: &SourceBucket, key: &str) -> Result<(), ProbeError> {
    match bucket.0.open(Read { key, ..Read::default() }).await {
        Err(S3Error::Rejected(it)) if it.status == 404 => Ok(()),
        other => other.map(drop).map_err(ProbeError::denied("read")),
    }
}

/// In a bucket with versions, a deletion that names none would add a delete marker.
pub(super) async fn check_delete(
    bucket: &SourceBucket,
    key: &str,
    has_versions: bool,
) -> Result<(), S3Error> {
    delete(bucket, key, has_versions.then_some("null")).await
}

async fn delete(bucket: &SourceBucket, key: &str, version: Option<&str>) -> Result<(), S3Error> {
    let query = Vec::from_iter(version.map(|id| ("versionId", id)));
    let (headers, body) = (HeaderMap::new(), stream::empty().boxed());
    let write = Write { method: Method::DELETE, key, query: &query, headers, length: 0, body };
    match bucket.0.write(write).await {
        Err(S3Error::Rejected(it)) if matches!(&*it.code, "NoSuchKey" | "NoSuchVersion") => Ok(()),
        other => other.map(drop),
    }
}

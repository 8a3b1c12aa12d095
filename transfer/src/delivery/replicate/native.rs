//! Requests to another Coffer store, which keeps ids and dates, and recognizes a repeated request.

use std::io;

use coffer_connectors::s3::{S3Error, Write};
use coffer_s3_gateway::replication::protocol::{
    self, Action, Content, MESSAGE, Message, PARAMETER,
};
use coffer_storage_engine::engine::ByteStream;
use coffer_storage_engine::feed::{Placement, VersionIdentity};
use coffer_storage_engine::object::{ChecksumKind, PartLayout, VersionInfo};
use coffer_types::ChecksumAlgorithm::{Crc32, Crc32c, Crc64Nvme};
use coffer_types::ObjectKey;
use futures::{StreamExt, TryStreamExt, stream};
use hyper::{HeaderMap, Method};

use super::error::Result;
use super::plain::PIECE_MAX;
use super::remote::{Remote, SMALL_MAX};
use crate::source::header;

/// Returns the id of the version there, if it exists afterwards.
pub(super) async fn call(
    remote: &Remote<'_>,
    key: &ObjectKey,
    version: VersionIdentity,
    action: Action,
) -> Result<Option<String>> {
    send(remote, &Message { key: key.clone(), version, action }, 0, stream::empty().boxed()).await
}

pub(super) async fn add(
    remote: &Remote<'_>,
    info: &VersionInfo,
    mut content: Content,
    placement: Placement,
) -> Result<String> {
    let (key, version) = (info.key.clone(), VersionIdentity::of(info));
    let id = if info.is_delete_marker {
        call(remote, &key, version, Action::Add(placement, None)).await?
    } else if info.size > SMALL_MAX
        && let Some(id) = call(remote, &key, version.clone(), Action::Find).await?
    {
        Some(id)
    } else {
        let read = remote.worker.reader.read(info, None).await?;
        content.checksums = read.info.checksums;
        // Only a CRC of the whole can be derived from those of the parts.
        let is_derivable = content.checksum_kind == ChecksumKind::Composite
            || content
                .checksums
                .iter()
                .all(|it| matches!(it.algorithm(), Crc32 | Crc32c | Crc64Nvme));
        if !is_derivable && info.size <= PIECE_MAX {
            content.parts = PartLayout::default();
        }
        let action = Action::Add(placement, Some(Box::new(content)));
        send(remote, &Message { key, version, action }, info.size, read.body).await?
    };
    Ok(id.ok_or_else(|| S3Error::invalid(&"it does not name the new version"))?)
}

async fn send(
    remote: &Remote<'_>,
    message: &Message,
    size: u64,
    bytes: ByteStream,
) -> Result<Option<String>> {
    let json = serde_json::to_vec(message).expect("it has no maps");
    let mut headers = HeaderMap::new();
    headers.insert(MESSAGE, protocol::describe(&json).parse().expect("digits and base64"));
    let length = json.len() as u64 + size;
    let body = stream::iter([Ok(json.into())]).chain(bytes.map_err(io::Error::other)).boxed();
    let write =
        Write { method: Method::POST, key: "", query: &[(PARAMETER, "")], headers, length, body };
    let response = remote.bucket.0.write(write).await?;
    Ok(Some(format!("{:.64}", header(&response.headers, "x-amz-version-id")))
        .filter(|id| !id.is_empty()))
}

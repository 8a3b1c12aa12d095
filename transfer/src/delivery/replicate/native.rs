//! Requests to another Coffer store, which keeps ids and dates, and recognizes a repeated request.

use coffer_connectors::s3::S3Error;
use coffer_s3_gateway::replication::protocol::{Action, Content, Hints, Message};
use coffer_storage_engine::feed::{Placement, VersionIdentity};
use coffer_storage_engine::keys::EncryptionInfo;
use coffer_storage_engine::object::get::ByteRange;
use coffer_storage_engine::object::{ChecksumKind, PartLayout, VersionInfo};
use coffer_types::ChecksumAlgorithm::{Crc32, Crc32c, Crc64Nvme};
use coffer_types::ObjectKey;
use futures::{StreamExt, stream};

use super::error::{ReplicationError, Result};
use super::plain::PIECE_MAX;
use super::remote::{Remote, SMALL_MAX};
use crate::destination::{Reply, send};

/// Sends a message without bytes.
pub(super) async fn call(
    remote: &Remote<'_>,
    key: &ObjectKey,
    version: VersionIdentity,
    action: Action,
    hints: Hints,
) -> Result<Reply> {
    let message = Message { key: key.clone(), version, action, hints };
    Ok(send(&remote.bucket, &message, 0, stream::empty().boxed()).await?)
}

/// The class that a version's copy must keep having. Only a standby site follows its changes.
pub(super) fn class_of(remote: &Remote<'_>, info: &VersionInfo) -> Option<u8> {
    remote.worker.reader.reader.destination.is_standby().then_some(info.class)
}

/// At a standby site, this also corrects the class.
pub(super) async fn find(remote: &Remote<'_>, info: &VersionInfo) -> Result<Reply> {
    let hints = Hints { class: class_of(remote, info), ..Hints::default() };
    call(remote, &info.key, VersionIdentity::of(info), Action::Find, hints).await
}

/// Returns the id of the version there. `replaces` is the null version that a client has replaced
/// with it.
pub(super) async fn add(
    remote: &Remote<'_>,
    info: &VersionInfo,
    content: Content,
    placement: Placement,
    replaces: Option<VersionIdentity>,
) -> Result<String> {
    // Asking first spares the bytes that the destination has, or would reject.
    let known = if info.size > SMALL_MAX { find(remote, info).await? } else { Reply::default() };
    let is_standby = remote.worker.reader.reader.destination.is_standby();
    let newer = known.newer_than(info).filter(|_| !is_standby);
    if newer.is_some() && newer != replaces.as_ref().map(|it| it.modified) {
        return Err(ReplicationError::Newer);
    }
    // An empty range cannot be read, so the last byte is always sent.
    let offset = known.received.min(info.size.saturating_sub(1));
    let hints = Hints { replaces, offset, class: class_of(remote, info), ..Hints::default() };
    let reply = if known.id.is_some() {
        known
    } else if info.is_delete_marker {
        let action = Action::Add(placement, None);
        call(remote, &info.key, VersionIdentity::of(info), action, hints).await?
    } else {
        send_bytes(remote, info, content, placement, hints).await?
    };
    Ok(reply.id.ok_or_else(|| S3Error::invalid(&"it does not name the new version"))?)
}

async fn send_bytes(
    remote: &Remote<'_>,
    info: &VersionInfo,
    mut content: Content,
    placement: Placement,
    hints: Hints,
) -> Result<Reply> {
    let (reader, offset) = (&remote.worker.reader, hints.offset);
    let (action, length, bytes) = if info.encryption == Some(EncryptionInfo::Customer) {
        let sealed = reader.describe_sealed(info).await?;
        let (length, content) = (sealed.stored_size(), Content { encryption: None, ..content });
        let action = Action::AddSealed(placement, Box::new(content), Box::new(sealed));
        (action, length, reader.read_sealed(info, offset).await?)
    } else {
        let read = reader.read(info, (offset > 0).then_some(ByteRange::From(offset))).await?;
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
        (Action::Add(placement, Some(Box::new(content))), info.size, read.body)
    };
    let message =
        Message { key: info.key.clone(), version: VersionIdentity::of(info), action, hints };
    Ok(send(&remote.bucket, &message, length - offset, bytes).await?)
}

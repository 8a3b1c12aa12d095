//! Writes one pack, and commits it.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};

use crate::metadata::command::{NewMember, NewPack};
use crate::metadata::{Command, MetadataError};
use crate::store::Store;

/// A small extent, with bytes that match the checksum in its row.
pub(crate) struct Member {
    pub(crate) id: ExtentId,
    /// The pack that it is in now.
    pub(crate) from: Option<ExtentId>,
    pub(crate) bytes: Vec<u8>,
}

/// The members must fit into one command and one extent.
pub(crate) async fn pack(
    store: &Store,
    group: GroupId,
    members: Vec<Member>,
) -> Result<(), MetadataError> {
    if members.is_empty() {
        return Ok(());
    }
    let new = |it: &Member| NewMember { id: it.id, len: it.bytes.len() as u64, from: it.from };
    let new_members: Vec<_> = members.iter().map(new).collect();
    let mut bytes =
        Bytes::from(members.into_iter().map(|it| it.bytes).collect::<Vec<_>>().concat());
    let mut writer = store.extents().writer(group).urgent(store.is_urgent());
    while !bytes.is_empty() {
        let next = bytes.split_to(bytes.len().min(store.limits().fragment_max));
        writer.append(vec![next], bytes.is_empty()).await?;
    }
    let (extents, written) = writer.flush().await?;
    let [extent] = extents.try_into().expect("a pack is far below the size of an extent");
    let (count, _epoch) = (new_members.len() as u64, written.hand_over());
    tracing::debug!(pack = ?extent.id, members = count, "a pack was written");
    store.propose(group, Command::Pack(Box::new(NewPack { extent, members: new_members }))).await?;
    store.maintenance().packed.fetch_add(count, Ordering::Relaxed);
    Ok(())
}

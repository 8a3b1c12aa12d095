//! Rotates the store key.
//!
//! ```text
//! rotate   one command writes the history and the handover; from here on both keys open the store
//! follow   each node writes store.key and confirms the key; the leader re-encrypts the secrets
//! retire   one command removes the handover, once all nodes have confirmed
//! ```
//!
//! A confirmation is a document named by the node's id. It holds a version byte (1) and the id of
//! the key that the node would start with. That has to hold after a power cut: the node has applied
//! the rotation, so its log has flushed it, and the key's file is flushed before the confirmation.

use std::sync::Arc;

use coffer_types::{GroupId, NodeId, Timestamp};
use futures::future::join_all;
use zeroize::Zeroizing;

use super::reseal;
use crate::drive::DriveRefused;
use crate::drive::layout::member::MemberFolder;
use crate::error::chain;
use crate::format::identity::ROTATED_KEY;
use crate::format::store_key::{StoreKey, StoreKeyId};
use crate::metadata::command::{Command, DocumentWrite, Outcome, Write};
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{MetadataError, query};
use crate::model::kinds::STORE_KEY_NODE;
use crate::store::Store;
use crate::store::store_keys::{HANDOVER, HISTORY, KIND, Rotation};

/// Bounds the history, which is one document.
const ROTATIONS_MAX: usize = 1_000;

/// The store key, and how far its last rotation has got.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreKeyStatus {
    /// The key that encrypts new secrets.
    pub current: StoreKeyId,
    /// During an overlap, the key that still opens the store.
    pub previous: Option<StoreKeyId>,
    /// When the current key has replaced another.
    pub rotated_at: Option<Timestamp>,
    /// Whether this node keeps the key on its drives.
    pub is_on_drives: bool,
    /// During an overlap, the nodes that are not known to start with the current key.
    pub pending_nodes: Vec<String>,
}

/// Why a step of a rotation failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreKeyError {
    /// The operator would not have a generated key.
    #[error("the store key is kept off the drives: supply the new one, with --new-key-file")]
    KeyRequired,
    /// The new key is not new.
    #[error("this store has already used that key: create another with `openssl rand -hex 32`")]
    Reused,
    /// The history is full.
    #[error("the store key cannot be rotated more than {ROTATIONS_MAX} times")]
    TooMany,
    /// Another rotation came first.
    #[error("a rotation is in progress: finish it with `coffer store-key retire`")]
    InProgress,
    /// There is no overlap to end.
    #[error("no rotation is in progress, so there is no key to retire")]
    NotInProgress,
    /// These nodes could not start without the previous key.
    #[error(
        "the previous key is still needed by {}: bring back or remove nodes that are offline, and put \
         the new key into store_key_file or COFFER_STORE_KEY where these are set. --force skips \
         only nodes that are offline; their next start fails and asks for the new key",
        .0.join(", ")
    )]
    Pending(Vec<String>),
    /// The handover may be the only copy of the new key.
    #[error(
        "this server could not start without the previous key: put the key with the ID {0} into \
         store_key_file, or restart with it if it comes from COFFER_STORE_KEY or a systemd \
         credential. If a key service wraps it, see `coffer kms status` instead. If that key is lost, run `coffer store-key rotate` with another"
    )]
    NotInstalled(StoreKeyId),
    /// The overlap has ended before this node got the key.
    #[error(
        "this node has missed a rotation of the store key: give it the key with the ID {0}, for \
         example another node's store.key, and restart it"
    )]
    Missed(StoreKeyId),
    /// A drive has not taken the key.
    #[error("store.key could not be updated: {0}")]
    Drive(String),
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

pub(crate) fn status(store: &Store) -> Result<StoreKeyStatus, StoreKeyError> {
    let rotation = Rotation::read(&store.view(GroupId::SYSTEM))?;
    status_of(store, rotation.as_ref())
}

fn status_of(store: &Store, rotation: Option<&Rotation>) -> Result<StoreKeyStatus, StoreKeyError> {
    let keys = store.keys()?;
    let current = keys.current.id();
    if let Some(missed) = rotation.filter(|last| last.history.has_replaced(current)) {
        return Err(StoreKeyError::Missed(missed.history.current()));
    }
    // Any other history is left over from a key that was lost.
    let rotation = rotation.filter(|last| last.history.current() == current);
    let overlaps = rotation.is_some_and(|last| last.handover.is_some());
    Ok(StoreKeyStatus {
        current,
        previous: keys.earlier.first().filter(|_| overlaps).map(StoreKey::id),
        rotated_at: rotation.map(|last| last.history.rotated_at),
        is_on_drives: store.local().keeps_key,
        pending_nodes: if overlaps { pending_nodes(store, current)? } else { Vec::new() },
    })
}

pub(crate) fn outdated_secrets(store: &Store) -> Result<usize, StoreKeyError> {
    Ok(reseal::outdated(store)?.len())
}

fn pending_nodes(store: &Store, key: StoreKeyId) -> Result<Vec<String>, MetadataError> {
    let mut pending = Vec::new();
    if let Some(cluster) = store.cluster() {
        for (node, info) in &cluster.topology().nodes {
            if !has_confirmed(store, *node, key)? {
                pending.push(info.address.clone());
            }
        }
    } else if !has_confirmed(store, store.identity().node, key)? {
        pending.push("this server".to_owned());
    }
    Ok(pending)
}

fn confirmation(key: StoreKeyId) -> Vec<u8> {
    [&[1], &key.0[..]].concat()
}

fn stored_confirmation(store: &Store, node: NodeId) -> Result<Option<DocumentRow>, MetadataError> {
    let row_key = document_key(STORE_KEY_NODE, &node.to_string());
    query::get::<DocumentRow>(&store.view(GroupId::SYSTEM), &row_key)
}

fn has_confirmed(store: &Store, node: NodeId, key: StoreKeyId) -> Result<bool, MetadataError> {
    Ok(stored_confirmation(store, node)?.is_some_and(|row| row.bytes == confirmation(key)))
}

/// Records the key that this node would start with. After a lost race, its job tries again.
async fn confirm(store: &Store, key: StoreKeyId) -> Result<(), MetadataError> {
    let node = store.identity().node;
    let stored = stored_confirmation(store, node)?;
    if stored.as_ref().is_some_and(|row| row.bytes == confirmation(key)) {
        return Ok(());
    }
    // Followers may only write with a condition.
    let revision = Some(stored.map_or(0, |row| row.revision));
    let write =
        DocumentWrite::new(STORE_KEY_NODE, &node.to_string(), revision, Some(confirmation(key)));
    store.propose(GroupId::SYSTEM, Command::WriteBatch(vec![Write::Document(write)])).await?;
    tracing::debug!(%key, "confirmed the store key for the next start");
    Ok(())
}

/// A running node that has not seen the handover yet would lose access to all secrets with it.
fn running_nodes_have_confirmed(store: &Store, key: StoreKeyId) -> Result<bool, MetadataError> {
    let Some(cluster) = store.cluster() else { return Ok(true) };
    for node in cluster.topology().nodes.keys() {
        if cluster.is_up(*node) && !has_confirmed(store, *node, key)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether any node has the current key on its drives or in its settings.
fn is_installed(store: &Store, status: &StoreKeyStatus) -> Result<bool, MetadataError> {
    let nodes: Vec<_> = match store.cluster() {
        Some(cluster) => cluster.topology().nodes.keys().copied().collect(),
        None => vec![store.identity().node],
    };
    for node in nodes {
        if has_confirmed(store, node, status.current)? {
            return Ok(true);
        }
    }
    Ok(status.is_on_drives)
}

pub(crate) async fn rotate(store: &Store, next: Option<StoreKey>) -> Result<(), StoreKeyError> {
    let last = Rotation::read(&store.view(GroupId::SYSTEM))?;
    let status = status_of(store, last.as_ref())?;
    let mut keys = store.keys()?;
    if status.previous.is_some() {
        if is_installed(store, &status)? {
            return Err(StoreKeyError::InProgress);
        }
        // The operator may have lost the new key. The nodes still start with the previous one, so
        // that one has to open the next handover.
        keys = Arc::new(keys.reverted());
    }
    if keys.earlier.len() >= ROTATIONS_MAX {
        return Err(StoreKeyError::TooMany);
    }
    let next = match next {
        Some(next) if keys.find(next.id()).is_some() => return Err(StoreKeyError::Reused),
        Some(next) => next,
        None if store.local().keeps_key => {
            let mut bytes = Zeroizing::new([0; 32]);
            store.rand().fill(&mut *bytes);
            StoreKey::new(bytes)
        }
        None => return Err(StoreKeyError::KeyRequired),
    };
    if store.marks() & ROTATED_KEY == 0 {
        store.drives().set().mark(ROTATED_KEY).await.map_err(MetadataError::from)?;
    }
    let rotation = Rotation {
        revision: last.map_or(0, |last| last.revision),
        history: keys.history_after(&next, store.world().clock.wall(), store.rand()),
        handover: Some(keys.handover_to(&next, store.rand())),
    };
    commit(store, rotation).await?.then_some(()).ok_or(StoreKeyError::InProgress)
}

pub(crate) async fn follow(
    store: &Store,
    configured: Option<StoreKeyId>,
) -> Result<(), StoreKeyError> {
    let status = status(store)?;
    if status.rotated_at.is_none() {
        return Ok(());
    }
    let starts_with =
        if status.is_on_drives { Some(write_to_drives(store).await?) } else { configured };
    // An unreadable key file withdraws an earlier confirmation.
    let starts_with = starts_with.unwrap_or(StoreKeyId([0; 8]));
    if status.previous.is_some() {
        confirm(store, starts_with).await?;
    }
    Ok(())
}

pub(crate) async fn reseal_secrets(store: &Store) -> Result<(), StoreKeyError> {
    Ok(reseal::all(store).await?)
}

pub(crate) async fn retire(store: &Store, is_forced: bool) -> Result<(), StoreKeyError> {
    let last = Rotation::read(&store.view(GroupId::SYSTEM))?;
    let status = status_of(store, last.as_ref())?;
    let last = last.filter(|_| status.previous.is_some()).ok_or(StoreKeyError::NotInProgress)?;
    if !is_installed(store, &status)? {
        return Err(StoreKeyError::NotInstalled(status.current));
    }
    let may_force = is_forced && running_nodes_have_confirmed(store, status.current)?;
    if !may_force && !status.pending_nodes.is_empty() {
        return Err(StoreKeyError::Pending(status.pending_nodes));
    }
    if status.is_on_drives {
        // Even if forced: the handover may be the only copy of a generated key.
        write_to_drives(store).await?;
    }
    reseal::all(store).await?;
    let is_retired = commit(store, Rotation { handover: None, ..last }).await?;
    is_retired.then_some(()).ok_or(StoreKeyError::NotInProgress)
}

/// Writes the current key to the drives in service. Every start has one of them; the others get
/// the key when they return. They get the earlier keys too: older backups need those, and the nodes
/// and drives that had them may leave.
async fn write_to_drives(store: &Store) -> Result<StoreKeyId, StoreKeyError> {
    let current = store.keys()?.current.id();
    store.drives().members().may_write().map_err(MetadataError::from)?;
    let drives = store.drives().serving();
    let mut writes = Vec::new();
    for drive in &drives {
        let store = store.clone();
        writes.push(drive.pool().run("store key", move |pool| {
            // The key is read under the lock, so that a late writer cannot put an older one back.
            let _writing = pool.lock_key_file();
            let root = pool.paths().root();
            let folder = MemberFolder { world: pool.world(), root, limits: store.limits() };
            let keys = store.last_keys();
            folder.keep_key(&keys.current)?;
            for key in &keys.earlier {
                folder.keep_copy(&key.encode()).map_err(DriveRefused::io("write to", root))?;
            }
            // An earlier attempt may have renamed the file without making that durable.
            pool.world().file_system.sync_dir(root).map_err(DriveRefused::io("sync", root))
        }));
    }
    for written in join_all(writes).await {
        let written = written.ok_or(MetadataError::Unavailable)?;
        written.map_err(|error| StoreKeyError::Drive(chain(&error)))?;
    }
    Ok(current)
}

/// Stores both documents. Returns false if the history no longer has the revision of `rotation`.
async fn commit(store: &Store, rotation: Rotation) -> Result<bool, MetadataError> {
    let history =
        DocumentWrite::new(KIND, HISTORY, Some(rotation.revision), Some(rotation.history.encode()));
    let handover = DocumentWrite::new(KIND, HANDOVER, None, rotation.handover);
    let writes = [history, handover].map(Write::Document);
    let outcome = store.commit(GroupId::SYSTEM, Command::WriteBatch(writes.into())).await?;
    Ok(matches!(outcome, Outcome::Batch { .. }))
}

//! Finds out what a node's directories hold, and formats empty ones for an existing store. A node
//! that is removed loses its secrets, and gets the store key back if it is readmitted.

use std::io;

use coffer_types::{NodeId, StoreId};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, Zeroizing};

use super::markers;
use crate::drive::layout::member::MemberFolder;
use crate::drive::layout::{OpenDrive, STORE_KEY, joining, replace_file};
use crate::error::OpenError;
use crate::format::identity::{CLUSTER, FORMAT_5};
use crate::format::marker::Marker;
use crate::format::store_key::StoreKey;
use crate::limits::Limits;
use crate::ports::World;
use crate::start::assemble::Folders;
use crate::start::{EngineConfig, limits, refused, rotated_key};
use crate::store::Store;
use crate::tasks::blocking;

/// What the drives of a node say about it, without opening them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StoredNode {
    /// The node.
    pub node: NodeId,
    /// Its store.
    pub store: StoreId,
    /// Whether it has the mark `CLUSTER`: it has served as a member, or is joining.
    pub is_clustered: bool,
    /// Whether releases before the previous one already reject its drives.
    pub is_upgraded: bool,
    /// Whether it knows that it was removed from its cluster.
    pub is_removed: bool,
    /// How many of its drives were found.
    pub drives: usize,
}

/// What an empty node needs to format its drives for a store. It may contain the store key.
#[derive(Clone, Serialize, Deserialize)]
pub struct Invitation {
    store: StoreId,
    key_id: [u8; 8],
    /// `None` if the sender keeps the key off its drives.
    key: Option<[u8; 32]>,
    fragment_len: usize,
}

impl Drop for Invitation {
    fn drop(&mut self) {
        self.key.zeroize();
    }
}

impl Invitation {
    pub(crate) fn to(store: &Store) -> Self {
        let key = store.key();
        Self {
            store: store.identity().store,
            key_id: key.id().0,
            key: store.local().keeps_key.then(|| *key.as_bytes()),
            fragment_len: store.limits().fragment_max,
        }
    }

    fn key_for(&self, config: &EngineConfig) -> Result<StoreKey, OpenError> {
        let sent = || self.key.map(|bytes| StoreKey::new(Zeroizing::new(bytes)));
        let problem = match config.given_key().or_else(sent) {
            Some(key) if key.id().0 == self.key_id => return Ok(key),
            Some(_) if self.key.is_some() => {
                "this node's store key differs from the cluster's: remove that setting, and the \
                 node receives the key when it joins"
            }
            Some(_) => {
                "this node's store key differs from the cluster's: configure the same one as on \
                 the other nodes"
            }
            None => {
                "the cluster keeps its store key off the drives: configure the same store key as \
                 on the other nodes"
            }
        };
        Err(OpenError::Refused(problem.to_owned()))
    }
}

/// The node in the configured directories; `None` if all are empty or missing. Creates nothing.
pub async fn inspect(
    config: &EngineConfig,
    world: &World,
) -> Result<Option<StoredNode>, OpenError> {
    let (config, own_world) = (config.clone(), world.clone());
    blocking(world, move || inspect_now(&config, &own_world)).await?
}

fn inspect_now(config: &EngineConfig, world: &World) -> Result<Option<StoredNode>, OpenError> {
    let limits = &limits(world, config)?;
    let folders = Folders::look(world, limits, &config.drives)?;
    let Some(identity) = folders.newest() else {
        // A directory that cannot be read may hold a store.
        for root in &config.drives {
            MemberFolder { world, root, limits }.content().map_err(|error| refused(&error))?;
        }
        return Ok(None);
    };
    let is_removed = config.drives.iter().any(|root| {
        let has_marker = |folder: MemberFolder<'_>| {
            folder.world.file_system.exists(&folder.root.join(markers::REMOVED))
        };
        matches!(MemberFolder { world, root, limits }.in_time(has_marker), Ok(Ok(true)))
    });
    Ok(Some(StoredNode {
        node: identity.node,
        store: identity.store,
        is_clustered: identity.incompatible & CLUSTER != 0,
        is_upgraded: identity.has_marks(FORMAT_5),
        is_removed,
        drives: folders.drive_count(),
    }))
}

/// Formats the first directory for a new node. The others are added when the node first opens.
pub async fn format_for_joining(
    config: &EngineConfig,
    world: &World,
    invitation: Invitation,
) -> Result<(), OpenError> {
    let (config, own_world) = (config.clone(), world.clone());
    blocking(world, move || format_now(&config, &own_world, &invitation)).await?
}

fn format_now(
    config: &EngineConfig,
    world: &World,
    invitation: &Invitation,
) -> Result<(), OpenError> {
    let key = invitation.key_for(config)?;
    let limits = &limits(world, config)?;
    if let Err(error) = (Limits { fragment_max: invitation.fragment_len, ..limits.clone() }).check()
    {
        return Err(OpenError::Refused(format!(
            "this node cannot store the cluster's fragments of {} bytes ({error}): give it the same \
             segment size and memory as the other nodes",
            invitation.fragment_len
        )));
    }
    let root = &Folders::look(world, limits, &config.drives)?.only(&config.drives, true)?;
    MemberFolder { world, root, limits }.create().map_err(|error| refused(&error))?;
    let given_key = config.given_key();
    let open = OpenDrive { root, given_key, limits, may_format: true, may_rebuild: false };
    joining::format(world, &open, invitation.store, &key).map_err(|error| refused(&error))
}

/// Erases the secrets on the drives of a stopped node that was removed. Its cluster has the store
/// key and the history of earlier ones. A key from before a reset is not in that history, so it stays.
pub async fn erase_secrets(config: &EngineConfig, world: &World) -> Result<(), OpenError> {
    let keeps_key = config.given_key().is_none();
    let (own_config, own_world) = (config.clone(), world.clone());
    let known = blocking(world, move || replaced_keys(&own_config, &own_world)).await?;
    let erase = move |folder: MemberFolder<'_>| {
        let (fs, marker) = (&*folder.world.file_system, Marker::Removed.encode());
        // Without it, the next start would ask for the key. A full drive must lose that all the same.
        let _ = replace_file(fs, folder.root, markers::REMOVED, &marker);
        let current = folder.any_key().ok();
        folder.erase_secrets(keeps_key, |contents| {
            let key = StoreKey::parse(contents).map_err(io::Error::other)?;
            let is_kept = current.as_ref() == Some(&key) || known.contains(&key);
            is_kept.then_some(()).ok_or_else(|| io::Error::other("the cluster may not have it"))
        });
        Ok(())
    };
    on_each_drive(config, world, erase).await
}

/// The keys of the history. Reading it takes a replay, so that is left out if no file depends on it.
fn replaced_keys(config: &EngineConfig, world: &World) -> Vec<StoreKey> {
    let prefix = format!("{STORE_KEY}.");
    let lists = config.drives.iter().filter_map(|root| world.file_system.list_dir(root).ok());
    if config.given_key().is_some() || !lists.flatten().any(|name| name.starts_with(&prefix)) {
        return Vec::new();
    }
    rotated_key::in_history(config, world).unwrap_or_default()
}

/// Gives the cluster's key to the drives of a readmitted node. One that is there stays, because a
/// node that has missed a rotation needs the earlier key.
pub async fn restore_key(
    config: &EngineConfig,
    world: &World,
    invitation: &Invitation,
) -> Result<(), OpenError> {
    let sent = invitation.key.filter(|_| config.given_key().is_none());
    let Some(key) = sent.map(|bytes| StoreKey::new(Zeroizing::new(bytes))) else { return Ok(()) };
    let restore = move |folder: MemberFolder<'_>| {
        if folder.any_key().is_ok() {
            return Ok(());
        }
        folder.keep_key(&key).map_err(|error| refused(&error))
    };
    on_each_drive(config, world, restore).await
}

async fn on_each_drive(
    config: &EngineConfig,
    world: &World,
    work: impl Fn(MemberFolder<'_>) -> Result<(), OpenError> + Send + 'static,
) -> Result<(), OpenError> {
    let (config, own_world) = (config.clone(), world.clone());
    let run = move || -> Result<(), OpenError> {
        let (world, limits) = (&own_world, &limits(&own_world, &config)?);
        for root in Folders::look(world, limits, &config.drives)?.members() {
            work(MemberFolder { world, root, limits })?;
        }
        Ok(())
    };
    blocking(world, run).await?
}

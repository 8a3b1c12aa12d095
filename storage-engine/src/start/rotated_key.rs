//! Checks the store key of a store that may have rotated it. `drive.id` names only the first key,
//! so this has to wait until the log is replayed. Everything here blocks.

use std::sync::Arc;

use super::{EngineConfig, Load, Loaded, Member, StoreKeySource, load, refused};
use crate::drive::layout::member::MemberFolder;
use crate::error::{OpenError, chain};
use crate::format::store_key::StoreKey;
use crate::ports::World;
use crate::shadow::ShadowFileSystem;
use crate::store::store_keys::{self, Rotation};

fn last_rotation(loaded: &Loaded) -> Result<Option<Rotation>, OpenError> {
    let Some((_, system)) = loaded.states.views().next() else { return Ok(None) };
    Rotation::read(&system).map_err(|error| refused(&error))
}

fn directories(loaded: &Loaded) -> impl Iterator<Item = MemberFolder<'_>> {
    loaded.members.iter().map(|Member { pool, .. }| MemberFolder {
        world: pool.world(),
        root: pool.paths().root(),
        limits: &loaded.limits,
    })
}

/// The current key, from the one that is given or from any drive.
pub(super) fn find(loaded: &Loaded, config: &EngineConfig) -> Result<StoreKey, OpenError> {
    let rotation = last_rotation(loaded)?;
    let history = rotation.as_ref().map(|rotation| &rotation.history);
    let first = loaded.identity.store_key;
    // A history that does not list the first key is left over from before `reset-store-key`, or
    // this node has joined after the last rotation.
    let needed = match history {
        Some(history) if history.has_replaced(first) => history.current(),
        _ => first,
    };
    let candidates: Vec<_> = match config.given_key() {
        Some(given) => vec![given],
        // A replaced key is needed again if the log has lost the rotation.
        None => directories(loaded)
            .flat_map(|directory| [directory.any_key().ok(), directory.replaced_key(needed)])
            .flatten()
            .collect(),
    };
    let unlocked = candidates.iter().find_map(|key| Some(rotation.as_ref()?.unlock(key)?.current));
    let found = unlocked.or_else(|| candidates.iter().find(|key| key.id() == needed).cloned());
    found.ok_or_else(|| {
        let is_retired = |key: &&StoreKey| history.is_some_and(|all| all.has_replaced(key.id()));
        if let Some(retired) = candidates.iter().find(is_retired) {
            return OpenError::Refused(format!(
                "the store key {} was retired: give the one with the ID {needed}, in a cluster \
                 from another node's store.key or store-key.wrapped. If that is lost for good, move the retired key out of \
                 store.key and the settings, and see `coffer store reset-key --help`",
                retired.id()
            ));
        }
        OpenError::Refused(format!(
            "the store key is not the one that these drives need, which has the ID {needed}: give \
             that one. A node that was offline during a rotation needs the previous key until it has \
             caught up. If the key is lost for good, see `coffer store reset-key --help`"
        ))
    })
}

/// Writes the current key to the drives that lack it.
pub(super) fn write_to_drives(loaded: &Loaded) {
    for directory in directories(loaded) {
        if let Err(error) = directory.keep_key(&loaded.key) {
            // A full drive must not prevent the start, which has found a key that works.
            tracing::warn!(error = chain(&error), "store.key could not be updated");
        }
    }
}

/// Whether the store has rotated its key, and that key is given or on a drive. Changes nothing.
pub(super) fn is_available(config: &EngineConfig, world: &World) -> bool {
    [config.store_key.clone(), StoreKeySource::OnDrive].into_iter().any(|store_key| {
        load_unchanged(EngineConfig { store_key, ..config.clone() }, world).is_ok_and(|loaded| {
            matches!(last_rotation(&loaded), Ok(Some(last)) if last.history.current() == loaded.key.id())
        })
    })
}

/// The keys that the metadata of a stopped store has; `None` if it cannot be read. Changes nothing.
pub(super) fn in_history(config: &EngineConfig, world: &World) -> Option<Vec<StoreKey>> {
    let loaded = load_unchanged(config.clone(), world).ok()?;
    let (_, system) = loaded.states.views().next()?;
    let keys = store_keys::unlock(&system, &loaded.key).ok()?;
    Some(keys.all().cloned().collect())
}

fn load_unchanged(config: EngineConfig, world: &World) -> Result<Loaded, OpenError> {
    let shadow = Arc::new(ShadowFileSystem::over(Arc::clone(&world.file_system)));
    let world = World { file_system: shadow, ..world.clone() };
    load(Load { only_checks: true, ..Load::of(world, config) })
}

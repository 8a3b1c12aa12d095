//! Finds out what replacing a lost store key would destroy, without changing the drives.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_types::GroupId;
use futures::future::BoxFuture;

use crate::engine::Engine;
use crate::error::OpenError;
use crate::keys::{KeyUsage, usage};
use crate::ports::World;
use crate::shadow::ShadowFileSystem;
use crate::start::{self, EngineConfig, Load, refused};
use crate::store::store_keys;
use crate::tasks::blocking;

impl Engine {
    /// The buckets of a stopped store whose encrypted versions nobody could read after
    /// [`crate::replace_lost_key`]. There are none if the store key is not lost.
    pub fn versions_lost_with_store_key(
        config: EngineConfig,
        world: World,
    ) -> BoxFuture<'static, Result<Vec<KeyUsage>, OpenError>> {
        Box::pin(async move {
            let work_world = world.clone();
            blocking(&world, move || survey(config, work_world)).await?
        })
    }
}

/// The indexes open only with a key, so the key is replaced in memory first.
fn survey(config: EngineConfig, world: World) -> Result<Vec<KeyUsage>, OpenError> {
    let shadow = Arc::new(ShadowFileSystem::over(Arc::clone(&world.file_system)));
    let world = World { file_system: shadow, ..world };
    start::replace_lost_key(&config, &world)?;
    let loaded = start::load(Load { only_checks: true, ..Load::of(world, config) })?;
    let views: BTreeMap<GroupId, _> = loaded.states.views().collect();
    let keys = store_keys::unlock(&views[&GroupId::SYSTEM], &loaded.key)
        .map_err(|error| refused(&error))?;
    usage::lost(&|group| views[&group].clone(), &keys.sealer).map_err(|error| refused(&error))
}

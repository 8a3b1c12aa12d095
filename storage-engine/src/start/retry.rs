//! Repeats a start that has run into a damaged index.
//!
//! A start does not read long index files whole, so the replay of the log may be the first to read a
//! damaged page. That read sets the file aside, and the next attempt rebuilds the index.

use super::{EngineConfig, StartReport, open_once};
use crate::error::OpenError;
use crate::index::reports_damage;
use crate::model::all_groups;
use crate::ports::World;
use crate::replica::ClusterLinks;
use crate::store::Store;

/// Opens a store and begins to serve.
pub(crate) async fn open(
    config: EngineConfig,
    world: World,
) -> Result<(Store, StartReport), OpenError> {
    open_with(config, world, None).await
}

/// The same, as a member of a cluster if there are `links`.
pub(crate) async fn open_with(
    config: EngineConfig,
    world: World,
    links: Option<ClusterLinks>,
) -> Result<(Store, StartReport), OpenError> {
    // Each index may be damaged: that of each group, and the drive index.
    for _ in 0..=all_groups().count() {
        match open_once(config.clone(), world.clone(), links.clone()).await {
            Err(error) if reports_damage(&error.to_string()) => {}
            opened => return opened,
        }
    }
    open_once(config, world, links).await
}

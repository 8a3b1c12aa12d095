//! Checks and repairs of drives that no server is using.

use coffer_cluster::{RecoverOptions, Recovery};
use coffer_control_plane::Forgotten;
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_environment::host::owner;
use coffer_runtime::system_world;
use coffer_storage_engine::Engine;
use coffer_storage_engine::keys::KeyUsage;

use super::serve;
use crate::key_service::{KeyServiceClient, UnwrapError};
use crate::wiring::{self, CheckReport};

/// Checks everything on the drives.
pub fn check(settings: &Settings) -> Result<CheckReport, Failure> {
    on_drives(settings, async { wiring::check(&with_unwrapped_key(settings).await?).await })
}

/// Rebuilds the index, and returns the lines of its report.
pub fn rebuild_index(settings: &Settings) -> Result<Vec<String>, Failure> {
    on_drives(settings, async { wiring::rebuild_index(&with_unwrapped_key(settings).await?).await })
}

/// The encrypted versions that cannot be read without the store key, by bucket.
pub fn versions_lost_with_store_key(settings: &Settings) -> Result<Vec<KeyUsage>, Failure> {
    on_drives(settings, async {
        let config = wiring::engine_config(settings);
        let lost = Engine::versions_lost_with_store_key(config, system_world()).await;
        lost.map_err(|error| Failure::from_error(&error))
    })
}

/// Replaces the store key; `None` if it is not lost.
pub fn reset_store_key(settings: &Settings) -> Result<Option<Forgotten>, Failure> {
    on_drives(settings, wiring::reset_store_key(settings))
}

/// Makes this node the only voter of a new cluster, or reports what that would lose.
pub fn recover(settings: &Settings, options: RecoverOptions) -> Result<Recovery, Failure> {
    on_drives(settings, async {
        let config = wiring::engine_config(&with_unwrapped_key(settings).await?);
        let recovery = Box::pin(coffer_cluster::recover(config, system_world(), options)).await;
        recovery.map_err(|error| Failure::of_start(&error))
    })
}

/// The settings with the store key in plaintext, if a key service has wrapped it. Unlike a server, a
/// command does not wait for the service.
async fn with_unwrapped_key(settings: &Settings) -> Result<Settings, Failure> {
    let mut settings = settings.clone();
    if let Some(key_service) = KeyServiceClient::of(&settings)? {
        match key_service.unwrap_store_key(&settings, &settings.drives).await {
            Ok(Some(key)) => settings.store_key = Some(key),
            Ok(None) | Err(UnwrapError::NotWrapped | UnwrapError::CopyOnDrive) => {}
            Err(error @ UnwrapError::Service(_)) => return Err(Failure::failed(error.to_string())),
        }
    }
    Ok(settings)
}

/// The world belongs to the runtime, so `work` has to create it.
fn on_drives<T>(
    settings: &Settings,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    settings.drives.iter().try_for_each(|drive| owner::check_drive(drive))?;
    block_on(work)?
}

pub(super) fn block_on<T>(work: impl Future<Output = T>) -> Result<T, Failure> {
    let runtime = serve::runtime()?;
    let done = runtime.block_on(work);
    // The process ends with this call; see `serve::run`.
    std::mem::forget(runtime);
    Ok(done)
}

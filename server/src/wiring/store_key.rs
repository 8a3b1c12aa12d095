//! Each node's part in a rotation of the store key.

use std::path::PathBuf;
use std::time::Duration;

use coffer_storage_engine::Engine;
use coffer_storage_engine::format::store_key::{StoreKey, StoreKeyId};
use coffer_storage_engine::keys::StoreKeyError;
use zeroize::Zeroizing;

use crate::config::{Settings, key_of_file};
use crate::text_file::read_bytes;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Earlier failures may be those of a drive that is just going away.
const FAILURES_BEFORE_WARNING: u64 = 5;

/// The key that a start would get from the settings now; `None` if there is none, or its file has
/// become unreadable.
pub(super) async fn configured(settings: &Settings) -> Option<Zeroizing<[u8; 32]>> {
    let at_start = settings.store_key.clone();
    let Some(file) = settings.store_key_file.clone() else { return at_start };
    let read = move || {
        // A pipe can be read only once.
        if file.metadata().ok()?.is_file() {
            key_of_file(&read_bytes(&file).ok()?).ok()
        } else {
            at_start
        }
    };
    tokio::task::spawn_blocking(read).await.ok()?
}

/// The job that follows rotations, and finishes one that a crash has interrupted.
pub(crate) struct StoreKeyJob {
    engine: Engine,
    settings: Settings,
    /// The key that `drives` were last found to have.
    written: Option<StoreKeyId>,
    drives: Vec<PathBuf>,
    /// The key with which all secrets were last found to be encrypted.
    resealed: Option<StoreKeyId>,
}

impl StoreKeyJob {
    pub(crate) fn new(engine: Engine, settings: &Settings) -> Self {
        Self {
            engine,
            settings: settings.clone(),
            written: None,
            drives: Vec::new(),
            resealed: None,
        }
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(mut self) {
        let mut failures = 0;
        loop {
            match self.step().await {
                Ok(()) => failures = 0,
                Err(error @ StoreKeyError::Missed(_)) => {
                    tracing::error!("{error}");
                    return;
                }
                // The health of the store shows a full drive, or a cluster without a leader.
                Err(StoreKeyError::Metadata(error)) => {
                    tracing::debug!(%error, "the rotation of the store key has to wait");
                }
                Err(error) => {
                    failures += 1;
                    if failures == FAILURES_BEFORE_WARNING {
                        tracing::warn!(%error, "the rotation of the store key is held up; retrying");
                    }
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn step(&mut self) -> Result<(), StoreKeyError> {
        let status = self.engine.store_key_status()?;
        if status.rotated_at.is_none() {
            return Ok(());
        }
        let current = Some(status.current);
        let drives = self.engine.drive_folders();
        if status.previous.is_some() || self.written != current || self.drives != drives {
            let configured = configured(&self.settings).await.map(|key| StoreKey::new(key).id());
            self.engine.follow_store_key(configured).await?;
            self.written = current;
            self.drives = drives;
        }
        // Any node could, but several would get in each other's way.
        if self.resealed != current && self.engine.leader_term().is_some() {
            self.engine.reseal_secrets().await?;
            self.resealed = current;
        }
        Ok(())
    }
}

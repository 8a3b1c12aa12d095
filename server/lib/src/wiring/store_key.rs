//! Each node's part in a rotation of the store key.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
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

/// Flushes a key file and its name. `cp` and editors do not, so a power cut after the overlap could
/// bring back the retired key, or leave an empty file.
fn flush_key_file(file: &Path) -> io::Result<()> {
    if !file.is_file() {
        return Ok(());
    }
    let link = std::path::absolute(file)?;
    let target = file.canonicalize()?;
    // Mounted secrets may not support flushing, and their directory may be unreadable.
    let impossible = [
        ErrorKind::InvalidInput,
        ErrorKind::Unsupported,
        ErrorKind::ReadOnlyFilesystem,
        ErrorKind::PermissionDenied,
    ];
    for path in [Some(file), target.parent(), link.parent()].into_iter().flatten() {
        if let Err(error) = File::open(path).and_then(|opened| opened.sync_all())
            && !impossible.contains(&error.kind())
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Returns once the cluster has retired this node's key. The node then cannot read any secret.
pub(crate) async fn until_missed(engine: &Engine) {
    while !matches!(engine.store_key_status(), Err(StoreKeyError::Missed(_))) {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    tracing::info!("this node has missed a rotation of the store key");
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
                // The store is about to be closed: see `until_missed`.
                Err(StoreKeyError::Missed(_)) => return,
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

    async fn flush_configured_key(&self) -> Result<(), StoreKeyError> {
        let Some(file) = self.settings.store_key_file.clone() else { return Ok(()) };
        let flushed = tokio::task::spawn_blocking(move || flush_key_file(&file)).await;
        flushed
            .unwrap_or_else(|error| Err(error.into()))
            .map_err(|error| StoreKeyError::Drive(format!("cannot flush store_key_file: {error}")))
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
            if status.previous.is_some() && configured == current {
                self.flush_configured_key().await?;
            }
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

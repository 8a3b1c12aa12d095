//! Each node's part in a rotation of the store key, and in keeping a configured key off the drives.

use std::path::PathBuf;
use std::time::Duration;

use coffer_environment::config::{Settings, key_of_file};
use coffer_environment::host::store_key_file::{self, Source};
use coffer_environment::text_file::read_bytes;
use coffer_storage_engine::Engine;
use coffer_storage_engine::format::store_key::{StoreKey, StoreKeyId};
use coffer_storage_engine::jobs::Step;
use coffer_storage_engine::keys::StoreKeyError;
use zeroize::Zeroizing;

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

/// What the next start would get from the settings or the key service, which is not always what this
/// one got.
async fn next_start_key(settings: &Settings, engine: &Engine) -> Option<StoreKey> {
    match settings.store_key {
        Some(_) => configured(settings).await.map(StoreKey::new),
        None => engine.store_key_if_wrapped(),
    }
}

/// Removes the configured key from the drives in service. A failure is only logged: the store works
/// with the copies, and the next start tries again.
pub(super) async fn remove_from_drives(settings: &Settings, engine: &Engine) {
    let Some(key) = next_start_key(settings, engine).await else { return };
    let (source, drives) = (Source::of(settings), engine.drive_folders());
    let remove = move || store_key_file::remove_copies(&key, &source, &drives);
    if let Err(error) = tokio::task::spawn_blocking(remove).await {
        tracing::warn!(%error, "the drives were not searched for copies of the store key");
    }
}

/// Returns once the cluster has retired this node's key. The node then cannot read any secret.
pub(crate) async fn until_missed(engine: &Engine) {
    while !matches!(engine.store_key_status(), Err(StoreKeyError::Missed(_))) {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    tracing::info!("this node has missed a rotation of the store key");
}

/// The job that follows rotations, and finishes one that a crash has interrupted. After an upgrade it
/// also encrypts the documents that the earlier release did not.
pub(crate) struct StoreKeyJob {
    engine: Engine,
    settings: Settings,
    /// The key that `drives` were last found to have.
    written: Option<StoreKeyId>,
    drives: Vec<PathBuf>,
    /// The key with which all secrets were last found to be encrypted.
    resealed: Option<StoreKeyId>,
    /// The drives that were searched for copies of a configured key, at first by the start.
    searched: Vec<PathBuf>,
}

impl StoreKeyJob {
    pub(crate) fn new(engine: Engine, settings: &Settings) -> Self {
        Self {
            searched: engine.drive_folders(),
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
            let step = Step::begin();
            self.search_returned_drives().await;
            match self.step().await {
                Ok(()) => {
                    failures = 0;
                    step.succeed();
                }
                // The store is about to be closed: see `until_missed`.
                Err(StoreKeyError::Missed(_)) => return,
                // The health of the store shows a full drive, or a cluster without a leader.
                Err(StoreKeyError::Metadata(error)) => {
                    tracing::debug!(%error, "the rotation of the store key has to wait");
                    step.fail_unless_transient(error.kind(), &error);
                }
                Err(error) => {
                    failures += 1;
                    if failures == FAILURES_BEFORE_WARNING {
                        tracing::warn!(%error, "the rotation of the store key is held up; retrying");
                    }
                    if failures < FAILURES_BEFORE_WARNING {
                        step.postpone();
                    } else {
                        step.fail(&error.to_string());
                    }
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn search_returned_drives(&mut self) {
        let drives = self.engine.drive_folders();
        let searched = std::mem::replace(&mut self.searched, drives.clone());
        if drives.iter().any(|drive| !searched.contains(drive)) {
            remove_from_drives(&self.settings, &self.engine).await;
        }
    }

    async fn flush_configured_key(&self) -> Result<(), StoreKeyError> {
        let Some(file) = self.settings.store_key_file.clone() else { return Ok(()) };
        let flushed = tokio::task::spawn_blocking(move || store_key_file::flush(&file)).await;
        flushed
            .unwrap_or_else(|error| Err(error.into()))
            .map_err(|error| StoreKeyError::Drive(format!("cannot flush store_key_file: {error}")))
    }

    async fn step(&mut self) -> Result<(), StoreKeyError> {
        let status = self.engine.store_key_status()?;
        let current = Some(status.current);
        let drives = self.engine.drive_folders();
        let is_due = status.previous.is_some() || self.written != current || self.drives != drives;
        if status.rotated_at.is_some() && is_due {
            let configured = next_start_key(&self.settings, &self.engine).await.map(|key| key.id());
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

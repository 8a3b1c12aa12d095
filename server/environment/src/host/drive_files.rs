//! The server's own files on the drives: `credentials` and `endpoints`. Each drive has both, so that
//! commands find the server whichever is left.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use coffer_access::{Access, Credentials, KeyOrigin};
use coffer_control_plane::is_retired_root_key;
use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::jobs::{JobSpec, Step};
use coffer_storage_engine::{Engine, StartPhase, StartProgress};

use crate::host::address_file::{Endpoints, Published};
use crate::host::credentials::{self, CredentialsError, Exposure};
use crate::host::store_key_file::ExposedKeys;
use crate::jobs::{StopSignal, spawn_blocking};
use coffer_cli_common::failure::Failure;

/// How soon a drive that has joined gets the files, and how long their removal is waited for.
const SECOND: Duration = Duration::from_secs(1);

/// The first drive on which a server runs, else the first that is there, else the first.
pub fn best(drives: &[PathBuf]) -> Option<&Path> {
    let lacks = |it: &&Path| (!Endpoints::are_published(it), !DrivePaths::new(it).id().exists());
    drives.iter().map(PathBuf::as_path).min_by_key(lacks)
}

/// Directories in a sentence.
pub fn names(drives: &[PathBuf]) -> String {
    drives.iter().map(|drive| drive.to_string_lossy()).collect::<Vec<_>>().join(", ")
}

/// Runs a start. If it takes long, the drives get `endpoints` meanwhile, so that commands find the
/// server and can say what it is doing.
pub async fn publish_during<T>(
    start: impl Future<Output = T>,
    progress: StartProgress,
    endpoints: Endpoints,
    drives: Vec<PathBuf>,
) -> T {
    let (stop, stopped) = mpsc::sync_channel::<()>(0);
    let publishing = tokio::task::spawn_blocking(move || {
        let mut published = Vec::new();
        while stopped.recv_timeout(SECOND / 2) == Err(RecvTimeoutError::Timeout) {
            // Before that, the drives may belong to another process, or have an unknown format.
            let owns_drives = !matches!(
                progress.phase(),
                None | Some(StartPhase::WaitingForKeyService | StartPhase::OpeningDrives)
            );
            if owns_drives && published.is_empty() {
                let lacks_file = |drive: &&PathBuf| {
                    DrivePaths::new(drive).id().exists() && !Endpoints::are_published(drive)
                };
                // Failures are reported when the files are written for good.
                let files = drives.iter().filter(lacks_file).map(|drive| endpoints.publish(drive));
                published.extend(files.flatten());
            }
        }
        published.into_iter().for_each(Published::remove);
    });
    let started = start.await;
    drop(stop);
    let _ = tokio::time::timeout(SECOND, publishing).await;
    started
}

/// What the files say.
pub struct DriveFiles {
    /// The open store.
    pub engine: Engine,
    /// The addresses to publish.
    pub endpoints: Endpoints,
    /// The source of the root key.
    pub access: Arc<Access>,
    /// The key that the files have.
    pub root_key: Credentials,
    /// A key that is configured is not written.
    pub configured: Option<Credentials>,
    /// Whether a file that has the configured key is removed too.
    pub exposure: Exposure,
    /// This job keeps it current, so that the list of alerts never waits for a drive.
    pub exposed_keys: Option<ExposedKeys>,
}

type Written = BTreeMap<PathBuf, Option<Published>>;

impl DriveFiles {
    /// Writes the files, now and whenever a drive comes into service. Awaiting the result ends that,
    /// and removes `endpoints`.
    pub fn keep(self) -> Result<impl Future<Output = ()>, Failure> {
        self.warn_of_retired_key();
        let mut written = Written::new();
        self.write(&mut written)?;
        let (stop, stopped) = StopSignal::new();
        let (engine, state) = (self.engine.clone(), Mutex::new((self, written)));
        let following = spawn_blocking(Box::pin(async move {
            let follow = || async {
                while !stopped.is_given_within(SECOND).await {
                    let (files, written) =
                        &mut *state.lock().unwrap_or_else(PoisonError::into_inner);
                    let step = Step::begin();
                    files.follow_root_key();
                    match files.write(written) {
                        Ok(()) => step.succeed(),
                        Err(error) => {
                            tracing::warn!(%error, "a drive lacks the credentials file");
                            step.fail(&error.to_string());
                        }
                    }
                }
            };
            // A drive that hangs is reported as such.
            let spec = JobSpec::every_node("drive-files").stalls_after(Duration::MAX);
            engine.run_job(spec, follow).await;
            let (_, written) = state.into_inner().unwrap_or_else(PoisonError::into_inner);
            written.into_values().flatten().for_each(Published::remove);
        }));
        Ok(async move {
            drop(stop);
            // A file that is left is not locked any more, and so it is ignored.
            let _ = tokio::time::timeout(SECOND, following).await;
        })
    }

    fn warn_of_retired_key(&self) {
        if let Some(key) = self.configured.as_ref().filter(|key| **key != self.root_key)
            && is_retired_root_key(&self.engine, key).unwrap_or(false)
        {
            tracing::warn!(
                current = self.root_key.access_key,
                "the configured root key was rotated out, and is ignored: configure the current one"
            );
        }
    }

    fn synchronize(&self, drive: &Path, key: &Credentials) -> Result<(), CredentialsError> {
        if self.exposure == Exposure::Avoidable && self.configured.as_ref() == Some(key) {
            return credentials::remove(drive).map(drop);
        }
        credentials::synchronize(drive, key, self.configured.is_some())
    }

    /// Rewrites the credentials files after a rotation.
    fn follow_root_key(&mut self) {
        // Finding the root key takes a scan of all keys, and this runs every second.
        let is_current = self
            .access
            .key(&self.root_key.access_key)
            .is_some_and(|key| key.origin == KeyOrigin::Root && key.secret == self.root_key.secret);
        if is_current {
            return;
        }
        let Some(key) = self.access.root_key() else { return };
        for drive in self.engine.drive_folders() {
            if let Err(error) = self.synchronize(&drive, &key) {
                tracing::warn!(%error, "a drive lacks the new root key until the next start");
            }
        }
        self.root_key = key;
    }

    /// Fails if the only drive cannot get the credentials file.
    fn write(&self, written: &mut Written) -> Result<(), Failure> {
        let drives = self.engine.drive_folders();
        written.retain(|drive, _| drives.contains(drive));
        for drive in &drives {
            if let Some(published) = written.get_mut(drive) {
                // The drive may have been full.
                *published = published.take().or_else(|| self.endpoints.publish(drive).ok());
                continue;
            }
            let published = written.entry(drive.clone()).or_default();
            match self.synchronize(drive, &self.root_key) {
                Err(error) if drives.len() == 1 => return Err(Failure::from_error(&error)),
                Err(error) => tracing::warn!(%error, "a drive lacks the credentials file"),
                Ok(()) => {}
            }
            match self.endpoints.publish(drive) {
                Ok(file) => *published = Some(file),
                Err(error) => tracing::warn!(
                    %error,
                    "the server's addresses could not be written to the drive, so `coffer env` uses \
                     the settings instead"
                ),
            }
        }
        // Last, so that no alert names a file that was just removed.
        if let Some(keys) = &self.exposed_keys {
            keys.search(&drives);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_long_start_is_found_once_it_owns_its_drives() {
        let folder = tempfile::tempdir().expect("a folder");
        let (drive, empty) = (folder.path().to_owned(), tempfile::tempdir().expect("a folder"));
        std::fs::write(DrivePaths::new(&drive).id(), "").expect("written");
        let progress = StartProgress::default();
        let start = async {
            progress.enter(StartPhase::OpeningDrives);
            tokio::time::sleep(SECOND).await;
            assert!(!Endpoints::are_published(&drive));
            progress.enter(StartPhase::OpeningIndexes);
            while !Endpoints::are_published(&drive) {
                tokio::time::sleep(SECOND / 20).await;
            }
            assert_eq!(empty.path().read_dir().expect("read").count(), 0);
        };
        let endpoints =
            toml::from_str("s3 = 'a'\nmanagement = 'b'\nregion = 'c'\nlocal = 'd'").expect("valid");
        let drives = vec![empty.path().to_owned(), drive.clone()];
        let start = publish_during(start, progress.clone(), endpoints, drives);
        tokio::time::timeout(60 * SECOND, start).await.expect("the file was written");
    }
}

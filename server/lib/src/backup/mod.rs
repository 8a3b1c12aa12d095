//! Backups as this process makes them: targets, jobs and the schedule. What a backup is, the engine
//! knows ([`coffer_storage_engine::backup`]).
//!
//! ```text
//! management API ─► api ──┬─► Backups ─► a job on a thread of its own ─► engine ─► folder, or s3
//!               schedule ─┘       └─► Life: the last good one, for health and metrics
//! ```

mod api;
mod jobs;
pub mod messages;
pub(crate) mod passphrase;
mod s3;
mod service;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use coffer_cli_common::key_file::{self, TargetKey};
use coffer_environment::config::Location;
use coffer_environment::failure::Failure;
use coffer_runtime::system_world;
use coffer_storage_engine::backup::{BackupError, FolderTarget, Repository};
use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::ports::FileSystem;

pub(crate) use self::s3::{BRIEF_RETRY, S3Access, TargetError};
pub(crate) use self::service::Backups;

/// The backups at a location. Call it inside a tokio runtime.
pub(crate) fn repository(
    location: &Location,
    access: Option<S3Access<'_>>,
) -> Result<Repository, TargetError> {
    Ok(Repository::new(match location {
        Location::Directory(path) => {
            Arc::new(FolderTarget::new(system_world().file_system, path.clone()))
        }
        Location::Target(_) => return Err(TargetError::NeedsServer),
        Location::S3(bucket, prefix) => {
            Arc::new(s3::target(access.ok_or(TargetError::NoEndpoint)?, bucket, prefix)?)
        }
    }))
}

/// A backup error as the failure of a command.
pub(crate) fn failure(error: impl Into<BackupError>) -> Failure {
    Failure::failed(error.into().to_string())
}

/// Whether a target is on the same disk as one of these drives.
pub(crate) fn is_on_disk_of(target: &Location, drives: &[PathBuf]) -> bool {
    let Location::Directory(path) = target else { return false };
    let disk = |path: &Path| OsFileSystem.device(path).map(|device| device.disk);
    disk(path).is_some_and(|own| drives.iter().any(|drive| disk(drive) == Some(own)))
}

//! Lists, verifies and restores backups in this process, without a server.

use std::path::{Path, PathBuf};

use coffer_access::Remote;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::key_file::TargetKey;
use coffer_cli_common::location::Location;
use coffer_environment::config::Flags;
use coffer_environment::host::owner;
use coffer_environment::host::stdio::StreamWriter;
use coffer_mgmt_api::Backups;
use coffer_server::cli::load_and_log;
use coffer_server::cli::local_backup::LocalTarget;
use coffer_server::cli::restore::StoreRestore;
use coffer_server::cli::restore_key::KeyOptions;
use coffer_storage_engine::backup::Which;
use coffer_storage_engine::drive::{OsFileSystem, ranges};

use crate::output::note;
use crate::progress::ProgressLine;
use crate::remote::RestoreArgs;
use crate::remote::backup_job::{JobArgs, S3Endpoint};

pub(super) fn list(job: &JobArgs, target: &Location) -> Result<Backups, Failure> {
    job.local_target(target)?.list()
}

pub(super) fn verify(job: &JobArgs, target: &Location) -> Result<(), Failure> {
    let outcome = job.local_target(target)?.verify()?;
    job.end(outcome.state, outcome.message)
}

impl JobArgs {
    /// A target to work on in this process, with a progress line.
    fn local_target<'a>(&'a self, location: &'a Location) -> Result<LocalTarget<'a>, Failure> {
        let mut line = ProgressLine::new();
        Ok(LocalTarget {
            location,
            remote: self.s3_endpoint()?.map(remote),
            // A pipe, as from `<(...)`, can be read only once.
            key_file: self.s3_key_file.as_deref().filter(|file| file.is_file()),
            show_progress: Box::new(move |text| line.show(text)),
        })
    }
}

fn remote(S3Endpoint { url, region, key, virtual_host }: S3Endpoint) -> Remote {
    let TargetKey { key, session_token } = key;
    Remote { url, region, key, session_token, virtual_host }
}

impl RestoreArgs {
    pub(crate) fn restore_store(self, log: &StreamWriter) -> Result<(), Failure> {
        let mut drives = Vec::new();
        for name in &self.drive {
            let expanded = ranges::expand(&OsFileSystem, Path::new(""), name);
            drives.extend(expanded.map_err(|error| Failure::usage(error.to_string()))?);
        }
        drives.iter().try_for_each(|drive| owner::check_folder(drive))?;
        let external = self.external_key_file.as_ref().filter(|_| self.passphrase_file.is_none());
        let key_file = self.store_key_file.as_ref().or(external);
        let values = key_file.into_iter().map(|file| ("store_key_file", vec![file.clone()]));
        let flags = Flags { config: None, values: values.collect() }.without_root_key();
        let is_external = self.store_key_file.is_none();
        let settings = load_and_log(&flags, log)
            .map_err(|failure| if is_external { of_external_key(failure) } else { failure })?
            .settings;
        let Self { number, at, accept_loss, leave_in_tiers, keep_revoked, .. } = self;
        let which = number.map(Which::Number).or(at.map(Which::At)).unwrap_or(Which::Newest);
        let key = KeyOptions {
            passphrase_file: self.passphrase_file,
            has_store_key_file: self.store_key_file.is_some(),
            external_key_file: self.external_key_file.map(PathBuf::from),
            without_store_key: self.without_store_key,
        };
        let restore =
            StoreRestore { which, drives, key, accept_loss, leave_in_tiers, keep_revoked, note };
        let outcome = restore.run(self.job.local_target(&self.source)?, settings)?;
        self.job.end(outcome.state, outcome.message)
    }
}

/// The settings know a key file only as `--store-key-file`, whichever flag has named it.
fn of_external_key(failure: Failure) -> Failure {
    match failure.to_string().split_once("--store-key-file: ") {
        Some((before, after)) => Failure::usage(format!("{before}--external-key-file: {after}")),
        None => failure,
    }
}

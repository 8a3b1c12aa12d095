//! The entry points for the command line: loading the settings, serving, and work on a store or a
//! backup without a server. Arguments and output belong to the crate `coffer-cli`.
//!
//! These functions block and are not generic. So the engine's futures are compiled here, with
//! optimisation, and not again in the command line.

mod banner;
pub mod local_backup;
pub mod offline;
pub mod restore;
pub mod restore_key;
pub mod serve;

use std::path::{Path, PathBuf};

use coffer_cli_common::key_file::TargetKey;
use coffer_environment::config::{self, DEFAULT_DRIVE, Flags, Loaded, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::stdio::StreamWriter;
use coffer_environment::host::{cluster_key, new_store};
use coffer_frontend::http::tls::Certificate;
use coffer_frontend::observability::logging;
use coffer_mgmt_api::Setting;
use coffer_storage_engine::format::identity::FORMAT;

use crate::key_service::KeyServiceClient;

/// Loads the settings, and starts the log that they describe.
pub fn load_and_log(flags: &Flags, log: &StreamWriter) -> Result<Loaded, Failure> {
    let loaded = load(flags)?;
    begin_log(&loaded, log)?;
    Ok(loaded)
}

/// Loads the settings from the flags, the environment and the file.
pub fn load(flags: &Flags) -> Result<Loaded, Failure> {
    config::load(flags, std::env::vars_os())
        .map_err(|problems| Failure::usage(config::lines(&problems)))
}

/// As [`load_and_log`], but also returns the drive that has the server's own files.
pub fn load_for_drive(flags: &Flags, log: &StreamWriter) -> Result<(Loaded, PathBuf), Failure> {
    let mut loaded = load(flags)?;
    begin_log(&loaded, log)?;
    let drives = &mut loaded.settings.drives;
    if drives.is_empty() && Path::new(DEFAULT_DRIVE).is_dir() {
        drives.push(DEFAULT_DRIVE.into());
    }
    let unnamed = || Failure::usage("specify the data directory, for example ./data");
    let drive = coffer_environment::host::drive_files::best(drives).ok_or_else(unnamed)?.to_owned();
    Ok((loaded, drive))
}

fn begin_log(loaded: &Loaded, log: &StreamWriter) -> Result<(), Failure> {
    logging::begin(&loaded.settings, log).map_err(|error| Failure::from_error(&error))?;
    for warning in &loaded.warnings {
        tracing::warn!("{warning}");
    }
    Ok(())
}

/// Validates the settings and the files that they name, and lists the effective values.
pub fn config_check(flags: &Flags) -> Result<String, Failure> {
    let loaded = config::load(flags, std::env::vars_os())
        .map_err(|problems| Failure::found(config::lines(&problems)))?;
    let rejected_grants = &loaded.settings.provision.problems;
    if !rejected_grants.is_empty() {
        return Err(Failure::found(rejected_grants.join("\n        ")));
    }
    if let Some(files) = loaded.settings.tls.clone() {
        Certificate::load(files)
            .map_err(|error| Failure::found(Failure::from_error(&error).to_string()))?;
    }
    if let Some(acme) = &loaded.settings.acme {
        crate::acme::authority(acme).map_err(|error| Failure::found(error.to_string()))?;
    }
    KeyServiceClient::of(&loaded.settings).map_err(|error| Failure::found(error.to_string()))?;
    check_secret_files(&loaded.settings).map_err(Failure::found)?;
    if let Some(cluster) = &loaded.settings.cluster {
        cluster_key::read(&cluster.key_file).map_err(|error| Failure::found(error.to_string()))?;
    }
    let mut lines = vec![match &loaded.file {
        Some(file) => format!("{} is valid. Effective settings:", file.display()),
        None => "No configuration file. Effective settings:".to_owned(),
    }];
    lines.push(format!("  {:<24} {:<28} SOURCE", "SETTING", "VALUE"));
    lines.extend(loaded.settings.shown.iter().map(|Setting { key, value, source, .. }| {
        let origin = source.as_deref().unwrap_or("default");
        let value = if value.is_empty() { "(not set)" } else { value };
        format!("  {key:<24} {value:<28} {origin}")
    }));
    lines.extend(
        loaded
            .settings
            .bootstrap_accounts
            .iter()
            .map(|account| format!("  account {:<16} {}", account.name.as_str(), account.id)),
    );
    lines.extend(loaded.warnings.iter().map(|warning| format!("warning: {warning}")));
    lines.extend(upgrade_warning(&loaded.settings.drives));
    Ok(lines.join("\n") + "\n")
}

/// Checks the files that are read for each use. Another program may create them later.
fn check_secret_files(settings: &Settings) -> Result<(), String> {
    let of_key_service = settings.key_service.as_ref().map(|it| &it.secret_file);
    if let Some(file) = of_key_service.filter(|file| file.exists()) {
        crate::key_service::read_secret(file)?;
    }
    if let Some(file) = settings.backup.s3_key_file.as_ref().filter(|file| file.exists()) {
        TargetKey::read(file).map_err(|error| format!("backup.s3_key_file: {error}"))?;
    }
    Ok(())
}

fn upgrade_warning(drives: &[PathBuf]) -> Option<String> {
    let Some(is_older) = new_store::any_has_an_older_format(drives) else {
        return Some(
            "note: no store can be read on these drives. If you are about to upgrade one, which may \
             be irreversible, name its drives and check again as a user who may read them"
                .to_owned(),
        );
    };
    if !is_older {
        return None;
    }
    let when = if new_store::any_is_in_a_cluster(drives) {
        "once all nodes run it, or at its first start if the cluster is older than the previous release"
    } else {
        "at its first start"
    };
    Some(format!(
        "warning: the drives have an older format. This version upgrades them to format {FORMAT} \
         {when}, and that cannot be undone: older versions then reject the drives, and any backup \
         target that this version has written to. Copy the drives first; see \
         docs/operations/upgrade.md"
    ))
}

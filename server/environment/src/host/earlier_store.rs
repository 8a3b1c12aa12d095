//! Signs outside the drives that a server has had a store, whose disk may not be mounted.
//!
//! A single server then does not start. A node still joins its cluster, but founds no new one.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use coffer_cli_common::location::Location;
use coffer_storage_engine::backup;

use super::store_key_file::flush;
use crate::config::Settings;

const MARKER_TEXT: &str = "Coffer has had a store on this machine. While this file exists, it \
    creates no new one, unless create_store is set to true.\n";

/// Describes the first sign that there is. This blocks.
pub(super) fn sign(settings: &Settings) -> Option<String> {
    if let Some(marker) = settings.store_marker.as_ref().filter(|it| it.exists()) {
        return Some(format!("{} records that there was one", marker.display()));
    }
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    if settings.create_store_until.is_some_and(|end| now >= Duration::from_secs(end as u64)) {
        return Some("the time for the first start (create_store_until) is over".to_owned());
    }
    let has_contents = |file: &&Path| fs::metadata(file).is_ok_and(|it| it.len() > 0);
    if let Some(file) = settings.audit_file.as_deref().filter(has_contents) {
        return Some(format!("{} has the audit log of one", file.display()));
    }
    match &settings.backup.target {
        Some(Location::Directory(target)) if target.join(backup::MARKER).exists() => {
            Some(format!("{} has backups of one", target.display()))
        }
        _ => None,
    }
}

/// Records that the store exists. A failure only loses the protection, so the start goes on.
pub fn record(settings: &Settings) {
    let Some(marker) = settings.store_marker.as_ref().filter(|it| !it.exists()) else { return };
    let folder = marker.parent().map_or(Ok(()), fs::create_dir_all);
    let written = folder.and_then(|()| fs::write(marker, MARKER_TEXT));
    if let Err(error) = written.and_then(|()| flush(marker)) {
        tracing::warn!(
            "cannot write the store_marker {} ({error}), so an unmounted disk could become a new store",
            marker.display()
        );
    }
}

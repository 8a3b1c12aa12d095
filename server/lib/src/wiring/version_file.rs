//! The file `version` in the directory of each drive: one line with the version of Coffer that last
//! served it, such as `0.2.0`. It tells an operator which upgrade notes apply.
//!
//! Nothing else depends on it: the marks in `drive.id` decide whether a version may open a drive. Version 0.1.0
//! ignores the file and does not update it. Each node of a cluster records its own version.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

const FILE: &str = "version";
const TEMPORARY: &str = "version.tmp";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Records this version on the drives of an open store, and logs if it is new to them.
pub(crate) fn record(drives: &[PathBuf], is_new_store: bool) {
    let previous = recorded(drives);
    if !is_new_store && previous.as_deref() != Some(VERSION) {
        tracing::info!(
            version = VERSION,
            previous = previous.as_deref().unwrap_or("not recorded"),
            "first start of this version on these drives"
        );
    }
    for drive in drives.iter().filter(|drive| read(drive).as_deref() != Some(VERSION)) {
        // A full drive must not prevent a start, and is reported elsewhere.
        if let Err(error) = write(drive) {
            tracing::info!(drive = %drive.display(), %error, "cannot record the version");
        }
    }
}

/// The note of `coffer store check`.
pub(crate) fn describe(drives: &[PathBuf]) -> String {
    match recorded(drives) {
        Some(version) => format!("the last recorded start was by Coffer {version}"),
        None => "no start is recorded: Coffer 0.1.0 wrote this store, or it was just restored"
            .to_owned(),
    }
}

/// The versions that the drives name. They differ if a drive was missing at the last start, and a
/// drive that was added since then names none.
fn recorded(drives: &[PathBuf]) -> Option<String> {
    let versions: BTreeSet<_> = drives.iter().filter_map(|drive| read(drive)).collect();
    versions.into_iter().reduce(|all, next| format!("{all} and {next}"))
}

/// `None` if the file is missing or damaged.
fn read(drive: &Path) -> Option<String> {
    let text = fs::read_to_string(drive.join(FILE)).ok()?;
    let version = text.trim();
    let is_version = version.starts_with(|first: char| first.is_ascii_digit())
        && version.chars().all(|it| it.is_ascii_alphanumeric() || ".-+".contains(it));
    is_version.then(|| version.to_owned())
}

fn write(drive: &Path) -> io::Result<()> {
    let temporary = drive.join(TEMPORARY);
    let mut file = File::create(&temporary)?;
    writeln!(file, "{VERSION}")?;
    file.sync_all()?;
    fs::rename(temporary, drive.join(FILE))
}

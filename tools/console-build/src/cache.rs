//! Directories of packed files, one per content. The builds of several profiles share them, and
//! none replaces files that another is about to include.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};

use crate::name_of;
use crate::names::digest;

/// Its modification time says when a build last used the directory.
const LOCK_FILE: &str = "lock";
/// Written last and atomically: if it is missing, packing was interrupted.
const TABLE_FILE: &str = "table.rs";
/// How long an outdated directory stays, because a running build may still include its files.
const GRACE: Duration = Duration::from_mins(15);

/// A complete directory.
pub(crate) struct Entry {
    pub(crate) directory: PathBuf,
    /// The Rust code that includes its files.
    pub(crate) table: String,
}

/// Returns the directory below `root` for these inputs, and removes outdated ones. If it is new,
/// `pack` fills it and returns its table.
pub(crate) fn entry(
    root: &Path,
    inputs: &[&[u8]],
    pack: impl FnOnce(&Path) -> Result<String>,
) -> Result<Entry> {
    let directory = root.join(&digest(inputs)[..16]);
    fs::create_dir_all(&directory).with_context(|| name_of(&directory))?;
    // Builds of two profiles may run at once. The lock is released when the file is closed.
    let lock = File::create(directory.join(LOCK_FILE))?;
    lock.lock()?;
    let table = directory.join(TABLE_FILE);
    if !table.exists() {
        let unfinished = table.with_extension("tmp");
        fs::write(&unfinished, pack(&directory)?)?;
        fs::rename(&unfinished, &table)?;
    }
    remove_unused_since(root, lock.metadata()?.modified()? - GRACE)?;
    Ok(Entry { table: fs::read_to_string(&table)?, directory })
}

fn remove_unused_since(root: &Path, cutoff: SystemTime) -> Result<()> {
    for entry in fs::read_dir(root).with_context(|| name_of(root))? {
        let directory = entry?.path();
        let last_used = fs::metadata(directory.join(LOCK_FILE)).and_then(|lock| lock.modified());
        if last_used.is_ok_and(|time| time < cutoff) {
            // Without its table, a partly removed directory is packed again. Errors are ignored
            // because another build may be removing it, too.
            let _ = fs::remove_file(directory.join(TABLE_FILE));
            let _ = fs::remove_dir_all(&directory);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_reused_and_outdated_ones_removed() {
        let root = tempfile::tempdir().expect("a directory");
        let get = |input: &str, table: &str| {
            entry(root.path(), &[input.as_bytes()], |_| Ok(table.to_owned())).expect("an entry")
        };
        let (old, recent) = (get("old", "first"), get("recent", "first"));
        let age = |entry: &Entry| {
            let lock = File::open(entry.directory.join(LOCK_FILE)).expect("its lock");
            lock.set_modified(SystemTime::UNIX_EPOCH).expect("our file");
        };
        age(&old);
        age(&recent);
        assert_eq!(get("recent", "second").table, "first");
        assert!(!old.directory.exists());
        get("new", "first");
        assert!(recent.directory.exists(), "using it again made it recent");
    }
}

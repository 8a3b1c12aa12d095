//! The released interface of the binary: commands, flags, settings, routes, metrics and output.
//!
//! Each line of a snapshot in `tests/interface/` must still be there; additions pass. Every test also
//! looks for an invented line, which proves that it notices a missing one.

mod command_line;
mod server;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(1);

fn snapshot_path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("interface").join(file)
}

fn released(file: &str) -> Vec<String> {
    let text = fs::read_to_string(snapshot_path(file)).expect(file);
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(str::to_owned).collect()
}

/// Checks that `exists` holds for each line of a snapshot, and not for the `invented` ones.
fn assert_kept(file: &str, invented: &[&str], exists: impl Fn(&str) -> bool) {
    let mut gone = released(file);
    assert!(!gone.is_empty(), "{file} is empty");
    gone.retain(|line| !exists(line));
    assert!(gone.is_empty(), "released in {file}, and gone:\n{}", gone.join("\n"));
    for line in invented {
        assert!(!exists(line), "the check cannot fail: it finds {line:?}");
    }
}

/// The same for lines that the binary can list. `COFFER_WRITE_INTERFACE=1` appends the new ones to
/// the snapshot; it never removes any.
fn assert_listed(file: &str, invented: &[&str], current: &BTreeSet<String>) {
    if std::env::var_os("COFFER_WRITE_INTERFACE").is_some() {
        let known = released(file);
        let mut text = fs::read_to_string(snapshot_path(file)).expect(file);
        text.extend(current.iter().filter(|it| !known.contains(it)).flat_map(|it| [it, "\n"]));
        fs::write(snapshot_path(file), text).expect(file);
    }
    assert_kept(file, invented, |line| current.contains(line));
}

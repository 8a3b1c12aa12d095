//! The files of a project that Git ignores. Authors write `.paths` for a clean checkout, so in a
//! working tree it can also cover caches and local configuration.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output};

use coffer_zig_package::{MANIFEST_FILE, Paths};

/// Files and directories, relative to the project.
#[derive(Default)]
pub(super) struct GitIgnored(BTreeSet<String>);

impl GitIgnored {
    /// Returns `None` if Git is missing or fails, or if the project is not part of a repository.
    pub(super) fn list(project: &Path) -> Option<Self> {
        // Status 1 means "not ignored". A repository that ignores the manifest, such as one for a
        // home directory, says nothing about this project.
        if git(project, &["check-ignore", "--quiet", MANIFEST_FILE])?.status.code() != Some(1) {
            return None;
        }
        let arguments =
            ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
        let output = git(project, &arguments).filter(|output| output.status.success())?;
        let text = String::from_utf8_lossy(&output.stdout);
        let paths = text.split_terminator('\0').map(|path| path.trim_end_matches('/').to_owned());
        Some(Self(paths.collect()))
    }

    /// The most specific entry decides, so `.paths` can name generated files.
    pub(super) fn excludes(&self, path: &str, listed: &Paths) -> bool {
        let parents = path.rmatch_indices('/').map(|(end, _)| &path[..end]);
        let mut unlisted = std::iter::once(path).chain(parents).take_while(|it| !listed.lists(it));
        unlisted.any(|it| self.0.contains(it)) && !listed.lists_below(path)
    }
}

fn git(project: &Path, arguments: &[&str]) -> Option<Output> {
    let mut command = Command::new("git");
    // Otherwise the repository's configuration could name a program to run.
    command.args(["-c", "core.fsmonitor="]);
    command.args(arguments).current_dir(project).output().ok()
}

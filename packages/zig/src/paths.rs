//! The `.paths` of a manifest, which select the files that belong to a package.

use std::collections::BTreeSet;

/// Files and directories, relative to the package's root. There are no wildcards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paths(pub(crate) BTreeSet<String>);

impl Paths {
    /// Whether a file belongs to the package. `path` is relative, with `/` and without `.` parts.
    pub fn includes(&self, path: &str) -> bool {
        let parents = path.match_indices('/').map(|(end, _)| &path[..end]);
        parents.chain(["", path]).any(|candidate| self.0.contains(candidate))
    }

    /// Whether the manifest names this very path.
    pub fn lists(&self, path: &str) -> bool {
        self.0.contains(path)
    }

    /// Whether the manifest names a path inside this directory.
    pub fn lists_below(&self, directory: &str) -> bool {
        let prefix = format!("{directory}/");
        self.0.iter().any(|listed| listed.starts_with(&prefix))
    }

    /// Whether a directory can contain files that belong to the package.
    pub fn may_include_below(&self, directory: &str) -> bool {
        directory.is_empty() || self.includes(directory) || self.lists_below(directory)
    }
}

/// Resolves `.`, `..` and repeated slashes. Returns `None` if the path leaves the package.
pub(crate) fn normalize(path: &str) -> Option<String> {
    if path.starts_with('/') {
        return None;
    }
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(listed: &[&str]) -> Paths {
        Paths(listed.iter().filter_map(|path| normalize(path)).collect())
    }

    #[test]
    fn whole_path_components_are_compared() {
        let listed = paths(&["./src/", "x/../docs/api", "*.md"]);
        assert!(listed.includes("src/a/b.zig") && listed.includes("docs/api"));
        assert!(!listed.includes("src2/a") && !listed.includes("README.md"));
        assert!(listed.may_include_below("docs") && !listed.may_include_below("doc"));
        assert!(paths(&["."]).includes("any/file") && paths(&[""]).includes("file"));
    }
}

//! `--exclude`: the names that a sync neither transfers nor deletes.

use std::cell::Cell;

use coffer_cli_common::failure::Failure;
use wildmatch::WildMatch;

use crate::output::warn;

/// The patterns, each with whether it has excluded something.
pub(super) struct Excludes<'a>(Vec<(&'a str, Cell<bool>)>);

impl<'a> Excludes<'a> {
    pub(super) fn new(patterns: &'a [String]) -> Self {
        Self(patterns.iter().map(|pattern| (pattern.as_str(), Cell::new(false))).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a pattern matches the whole name.
    pub(super) fn matches(&self, name: &str) -> bool {
        self.mark(|pattern| glob(pattern).matches(name))
    }

    /// Whether a pattern matches everything that a directory can hold, so that it need not be read.
    pub(super) fn covers(&self, directory: &str) -> bool {
        let start = format!("{directory}/");
        self.mark(|pattern| {
            (pattern.ends_with('*') || names_directory(pattern)) && glob(pattern).matches(&start)
        })
    }

    fn mark(&self, applies: impl Fn(&str) -> bool) -> bool {
        let mut is_excluded = false;
        for (_, is_used) in self.0.iter().filter(|(pattern, _)| applies(pattern)) {
            is_used.set(true);
            is_excluded = true;
        }
        is_excluded
    }

    /// A mistyped pattern would not spare what it was meant to.
    pub(super) fn warn_of_unused(&self) {
        for (pattern, _) in self.0.iter().filter(|(_, is_used)| !is_used.get()) {
            warn(&format!(
                "--exclude {pattern:?} matches nothing: a pattern must match the whole relative \
                 path, as 'DIRECTORY/*' and '*.tmp' do"
            ));
        }
    }

    /// Fails if a pattern that matches nothing was probably meant to spare one of these names.
    pub(super) fn check_deletions(&self, names: &[&str]) -> Result<(), Failure> {
        for (pattern, _) in self.0.iter().filter(|(_, is_used)| !is_used.get()) {
            let readings: Vec<_> = pattern.split(',').flat_map(other_readings).collect();
            if let Some(name) = names.iter().find(|name| readings.iter().any(|it| it.matches(name)))
            {
                return Err(Failure::failed(format!(
                    "--exclude {pattern:?} seems meant for {name:?}, but --delete would remove \
                     that: nothing was changed"
                )));
            }
        }
        Ok(())
    }
}

/// `*/` is different: it matches only the markers of folders.
fn names_directory(pattern: &str) -> bool {
    pattern.ends_with('/') && !pattern.ends_with("*/")
}

fn glob(pattern: &str) -> WildMatch {
    let contents = if names_directory(pattern) { "*" } else { "" };
    WildMatch::new(&format!("{pattern}{contents}"))
}

/// What a pattern matches in rsync or in a `.gitignore`, roughly.
fn other_readings(pattern: &str) -> Vec<WildMatch> {
    let pattern = pattern.trim();
    let path = pattern.trim_start_matches("**/").trim_start_matches("./").trim_start_matches('/');
    if path.is_empty() {
        return Vec::new();
    }
    let mut readings = vec![glob(path), glob(&format!("{path}/*"))];
    if pattern.starts_with("**/") || !pattern.trim_end_matches('/').contains('/') {
        readings.extend([glob(&format!("*/{path}")), glob(&format!("*/{path}/*"))]);
    }
    readings
}

//! `--exclude`: the names that a sync neither transfers nor deletes.

use std::cell::Cell;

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
        self.mark(|pattern| WildMatch::new(pattern).matches(name))
    }

    /// Whether a pattern matches everything that a directory can hold, so that it need not be read.
    pub(super) fn covers(&self, directory: &str) -> bool {
        let start = format!("{directory}/");
        self.mark(|pattern| pattern.ends_with('*') && WildMatch::new(pattern).matches(&start))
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
}

//! The constants in which formats differ, and that only the registries need. Those that the console
//! and the command line need too are in [`coffer_package_types::Capabilities`].

use coffer_package_types::RepositoryKind;
use hyper::{HeaderMap, StatusCode};

use crate::failure::Failure;

/// The constants of a format. Each one names those that differ from [`Profile::DEFAULT`].
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools)] // independent features
pub(crate) struct Profile {
    /// What a repository holds, for its pages.
    pub(crate) contents: &'static str,
    /// What the search filter for languages matches, besides the name of the format.
    pub(crate) language: Option<&'static str>,
    /// The size limit of a file in a new repository.
    pub(crate) largest_file: u64,
    /// Whether a new repository allows replacing a version.
    pub(crate) may_replace: bool,
    /// How many of a package's newest versions, besides the latest, count as dependents.
    pub(crate) pinning_versions: usize,
    /// Whether versions can be hidden. If not, lists are spared parsing the details of each.
    pub(crate) has_drafts: bool,
    pub(crate) has_dependencies: bool,
    /// Whether canonical package names can contain upper-case letters.
    pub(crate) has_capitals: bool,
    /// Whether clients percent-encode a slash that separates two segments of a path.
    pub(crate) has_encoded_slashes: bool,
    /// Whether the page of a package is also served at `/packages/OWNER/NAME`.
    pub(crate) has_short_page_paths: bool,
    /// Whether the install command has a placeholder, where a page can name a real file.
    pub(crate) installs_by_download: bool,
    /// Whether the format asks for a key in a way that browsers understand.
    pub(crate) prompts_browsers: bool,
    /// Whether one [index](crate::index) lists all packages of a repository.
    pub(crate) has_index: bool,
    /// Whether its lists have [marks](crate::json::MARK).
    pub(crate) has_marks: bool,
    /// Whether its registries expect a token without `Bearer`.
    pub(crate) sends_bare_tokens: bool,
    /// Whether a package also owns the names below its own, as `a/b` owns `a/b/c`.
    pub(crate) owns_subpaths: bool,
    /// Whether its clients try names that need not exist, and go on only after a 404, not after a 403.
    pub(crate) probes: bool,
    /// Whether its clients send `.` segments, which are then dropped.
    pub(crate) has_dot_segments: bool,
    /// Whether versions share files that their record does not list. The format then expires deleted
    /// versions itself, to collect those files.
    pub(crate) has_shared_files: bool,
    /// Whether its upstreams restrict single packages, which only a private cache may hold.
    pub(crate) has_gated_packages: bool,
    /// Whether packages are Git repositories named `OWNER/NAME`, and versions are their commits.
    pub(crate) has_commits: bool,
    /// The meaning of an upstream's error, where its status alone would be misread.
    pub(crate) upstream_error: fn(StatusCode, &HeaderMap) -> Option<Failure>,
    /// Translates a path below an old path, where other servers lay things out differently.
    pub(crate) from_old_path: fn(RepositoryKind, &[&str]) -> Option<String>,
}

impl Profile {
    pub(crate) const DEFAULT: Self = Self {
        contents: "Packages",
        language: None,
        largest_file: 5 << 30,
        may_replace: false,
        pinning_versions: 0,
        has_drafts: false,
        has_dependencies: true,
        has_capitals: false,
        has_encoded_slashes: false,
        has_short_page_paths: false,
        installs_by_download: false,
        prompts_browsers: true,
        has_index: false,
        has_marks: false,
        sends_bare_tokens: false,
        owns_subpaths: false,
        probes: false,
        has_dot_segments: false,
        has_shared_files: false,
        has_gated_packages: false,
        has_commits: false,
        upstream_error: |_, _| None,
        from_old_path: |_, _| None,
    };
}

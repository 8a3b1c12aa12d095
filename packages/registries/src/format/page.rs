//! A package of any format, in the one shape that its page shows. Drafts and deleted
//! versions are left out here, so no part of the page can reveal them.

use std::cmp::Reverse;

use coffer_types::Timestamp;

use crate::facts::{Dependency, Detail, PackageFacts};
use crate::failure::Failure;
use crate::record::{Record, Version, no_package, no_version};
use crate::store::RepositoryCaller;
use crate::text::escape_path;

#[derive(Default)]
pub(crate) struct Package {
    /// The canonical name.
    pub(crate) key: String,
    /// The name as published.
    pub(crate) name: String,
    pub(crate) description: String,
    pub(crate) latest: String,
    pub(crate) facts: PackageFacts,
    /// Newest first. An image has only those of the [`Selection`], and none if it has no tags.
    pub(crate) releases: Vec<Release>,
    /// How many releases were counted, but not loaded because they are not selected.
    pub(crate) unselected: usize,
    /// Whether it has more releases than were loaded.
    pub(crate) is_truncated: bool,
    /// Empty for images and declarative packages, which have no record.
    pub(crate) record: Record,
}

/// A version, or a tag of an image.
#[derive(Default)]
pub(crate) struct Release {
    pub(crate) version: String,
    pub(crate) published: Option<Timestamp>,
    pub(crate) publisher: String,
    /// Why it is deprecated or yanked. The reason may be empty.
    pub(crate) deprecation: Option<String>,
    /// Why a cache does not serve it.
    pub(crate) blocked: Option<String>,
    pub(crate) notes: String,
    pub(crate) dependencies: Vec<Dependency>,
    pub(crate) details: Vec<Detail>,
    pub(crate) files: Vec<ReleaseFile>,
}

pub(crate) struct ReleaseFile {
    pub(crate) name: String,
    /// The escaped path below the repository, if a route serves it.
    pub(crate) path: Option<String>,
    pub(crate) size: u64,
    pub(crate) digest: String,
}

/// The releases that a page shows. Each tag of an image is an object, so the others are not read.
#[derive(Clone, Copy)]
pub(crate) struct Selection<'a> {
    /// By default the latest.
    pub(crate) version: Option<&'a str>,
    pub(crate) lists_all: bool,
}

impl Package {
    /// The release with this version, with or without `v`; by default the latest.
    pub(crate) fn release(&self, version: Option<&str>) -> Result<Option<&Release>, Failure> {
        let find = |version: &str| self.releases.iter().find(|release| release.version == version);
        let Some(version) = version else {
            return Ok(find(&self.latest).or(self.releases.first()));
        };
        let release = find(version).or_else(|| find(version.strip_prefix('v')?));
        release.map(Some).ok_or_else(|| no_version(&self.name, version))
    }
}

/// Loads a package from its record.
pub(crate) async fn load(caller: &RepositoryCaller, key: String) -> Result<Package, Failure> {
    let format = caller.format();
    let record = caller.read(Some(&key))?.package(&key).await?;
    let summary = format.summary(&record).ok_or_else(|| no_package(&key))?;
    let mut releases: Vec<_> =
        record.versions.iter().rev().filter_map(|version| visible(caller, version)).collect();
    releases.sort_by_key(|release| Reverse(release.published));
    Ok(Package {
        key,
        name: summary.name,
        description: summary.description,
        latest: summary.latest,
        facts: format.facts(&record).bounded(),
        releases,
        unselected: 0,
        is_truncated: false,
        record,
    })
}

fn visible(caller: &RepositoryCaller, version: &Version) -> Option<Release> {
    let facts = caller.format().version_facts(version);
    if facts.is_hidden {
        return None;
    }
    let files = facts.downloads.into_iter().map(|file| ReleaseFile {
        name: file.name,
        path: Some(escape_path(&file.path)),
        size: file.size,
        digest: format!("sha256:{}", file.sha256),
    });
    Some(Release {
        version: version.version.clone(),
        published: Some(version.published),
        publisher: version.by.clone(),
        deprecation: version.yanked.clone(),
        blocked: None,
        notes: facts.notes,
        dependencies: facts.dependencies,
        details: facts.details,
        files: files.collect(),
    })
}

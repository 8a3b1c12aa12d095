//! Loads a package of any format into the one shape that its page shows. Drafts and deleted
//! versions are left out here, so no part of the page can reveal them.

use std::cmp::Reverse;

use coffer_types::{PackageFormat, Timestamp};

use crate::declarative::manage::{ArtifactInfo, DeclarativeRepository};
use crate::facts::{Dependency, Detail, PackageFacts};
use crate::failure::Failure;
use crate::oci::Image;
use crate::record::{Record, Version, no_package, no_version};
use crate::site::urls::escape_path;
use crate::store::Asker;

#[derive(Default)]
pub(super) struct Package {
    /// The canonical name.
    pub(super) key: String,
    /// The name as published.
    pub(super) name: String,
    pub(super) description: String,
    pub(super) latest: String,
    pub(super) facts: PackageFacts,
    /// Newest first. An image has only those of the [`Selection`], and none if it has no tags.
    pub(super) releases: Vec<Release>,
    /// How many releases were counted, but not loaded because they are not selected.
    pub(super) unselected: usize,
    /// Whether it has more releases than were loaded.
    pub(super) is_truncated: bool,
    /// Empty for images and declarative packages, which have no record.
    pub(super) record: Record,
}

/// A version, or a tag of an image.
#[derive(Default)]
pub(super) struct Release {
    pub(super) version: String,
    pub(super) published: Option<Timestamp>,
    pub(super) publisher: String,
    /// Why it is deprecated or yanked. The reason may be empty.
    pub(super) deprecation: Option<String>,
    pub(super) notes: String,
    pub(super) dependencies: Vec<Dependency>,
    pub(super) details: Vec<Detail>,
    pub(super) files: Vec<ReleaseFile>,
}

pub(super) struct ReleaseFile {
    pub(super) name: String,
    /// The escaped path below the repository, if a route serves it.
    pub(super) path: Option<String>,
    pub(super) size: u64,
    pub(super) digest: String,
}

/// The releases that a page shows. Each tag of an image is an object, so the others are not read.
#[derive(Clone, Copy)]
pub(super) struct Selection<'a> {
    /// By default the latest.
    pub(super) version: Option<&'a str>,
    pub(super) lists_all: bool,
}

impl Package {
    pub(super) async fn load(
        caller: &Asker,
        name: &str,
        selection: Selection<'_>,
    ) -> Result<Self, Failure> {
        let key = caller.format().package(name).map_err(Failure::into_not_found)?;
        match caller.repository.format {
            PackageFormat::Oci => load_image(caller, key, selection).await,
            PackageFormat::Declarative => load_declarative(caller, &key).await,
            _ => load_record(caller, key).await,
        }
    }

    /// The release with this version, with or without `v`; by default the latest.
    pub(super) fn release(&self, version: Option<&str>) -> Result<Option<&Release>, Failure> {
        let find = |version: &str| self.releases.iter().find(|release| release.version == version);
        let Some(version) = version else {
            return Ok(find(&self.latest).or(self.releases.first()));
        };
        let release = find(version).or_else(|| find(version.strip_prefix('v')?));
        release.map(Some).ok_or_else(|| no_version(&self.name, version))
    }
}

async fn load_record(caller: &Asker, key: String) -> Result<Package, Failure> {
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

fn visible(caller: &Asker, version: &Version) -> Option<Release> {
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
        notes: facts.notes,
        dependencies: facts.dependencies,
        details: facts.details,
        files: files.collect(),
    })
}

async fn load_image(
    caller: &Asker,
    key: String,
    selection: Selection<'_>,
) -> Result<Package, Failure> {
    let reader = caller.read(Some(&key))?;
    let summary = reader.summary(&key).await?.ok_or_else(|| no_package(&key))?;
    let image = Image(&key);
    let (mut tags, omitted) =
        if selection.lists_all { image.versions(&reader).await? } else { (Vec::new(), 0) };
    // A truncated list may lack the selected tag too.
    let selected = selection.version.unwrap_or(&summary.latest);
    for name in [selected, selected.strip_prefix('v').unwrap_or(selected)] {
        if tags.iter().all(|tag| tag.version != name) {
            tags.extend(image.version(&reader, name).await?);
        }
    }
    tags.retain(|tag| tag.kept_until.is_none());
    let unselected = if selection.lists_all {
        0
    } else {
        image.tag_names(&reader).await?.len().saturating_sub(tags.len())
    };
    tags.sort_by_key(|tag| Reverse(tag.published));
    let releases = tags.into_iter().map(|tag| Release {
        details: Detail::if_present("Digest", tag.files.first().map(|file| file.digest.clone())),
        version: tag.version,
        published: Some(tag.published),
        publisher: tag.by,
        ..Release::default()
    });
    Ok(Package {
        key,
        name: summary.name,
        description: summary.description,
        latest: summary.latest,
        releases: releases.collect(),
        unselected,
        is_truncated: omitted > 0,
        ..Package::default()
    })
}

async fn load_declarative(caller: &Asker, name: &str) -> Result<Package, Failure> {
    let contents = DeclarativeRepository::new(caller.clone())?.contents(name).await?;
    if contents.artifacts.is_empty() {
        return Err(no_package(name));
    }
    let releases =
        contents.artifacts.chunk_by(|a, b| a.version == b.version).map(|variants| Release {
            version: variants[0].version.clone(),
            published: variants[0].published,
            publisher: variants[0].by.clone(),
            files: variants.iter().map(variant_file).collect(),
            ..Release::default()
        });
    Ok(Package {
        key: contents.name.clone(),
        name: contents.name,
        description: contents.description,
        latest: contents.latest,
        releases: releases.collect(),
        is_truncated: contents.more,
        ..Package::default()
    })
}

fn variant_file(artifact: &ArtifactInfo) -> ReleaseFile {
    let name = if artifact.variant.is_empty() { &artifact.version } else { &artifact.variant };
    ReleaseFile {
        name: name.clone(),
        path: artifact.path.as_ref().map(|path| path.trim_start_matches('/').to_owned()),
        size: artifact.size,
        digest: artifact.digest.clone(),
    }
}

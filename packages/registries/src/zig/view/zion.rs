//! The shapes that Zion 1.1 parses strictly. Adding a field here makes its request fail.

use coffer_package_types::SearchHit;
use serde_json::{Value, json};

use super::{Urls, optional};
use crate::record::Version;
use crate::text::iso;
use crate::zig::release::{self, Dependency, Release};

pub(crate) fn search_item(urls: &Urls<'_>, hit: &SearchHit, latest: &Version) -> Value {
    let release = Release::of(latest);
    let (owner, repo) = hit.package.split_once('/').unwrap_or_default();
    json!({
        "name": repo,
        "full_name": hit.package,
        "description": hit.description,
        "version": latest.version,
        "tarball_url": urls.downloads(&hit.package, latest).tarball(),
        "sha256_hash": release::tarball(latest).map(|file| &file.sha256),
        "published_at": iso(latest.published, false),
        "registry_name": hit.repository,
        "last_updated": iso(hit.updated_at, false),
        "license": hit.license,
        "homepage": optional(release.homepage),
        "repository_url": optional(release.source),
        "author": owner,
        "keywords": hit.keywords,
        "categories": hit.categories,
        "download_count": hit.downloads,
        "stars": hit.stars,
        "zig_version_min": optional(release.minimum_zig_version),
    })
}

/// The name is `owner/repo` where that is known, so that Zion can look it up.
pub(crate) fn dependency(dependency: &Dependency) -> Value {
    json!({
        "name": dependency.package.as_ref().unwrap_or(&dependency.name),
        "version": if dependency.version.is_empty() { "*" } else { &dependency.version },
        "optional": dependency.lazy,
    })
}

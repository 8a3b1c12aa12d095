//! A declarative package in the shapes that the management API and the site have for every format.

use coffer_package_types::{Package, PackageFile, PackageVersion};
use coffer_types::Timestamp;

use super::{ArtifactInfo, DeclarativeRepository, PackageContents};
use crate::conventions::{KEY, Place, SECRET};
use crate::failure::Failure;
use crate::format::PackageQuery;
use crate::format::page::{self, Release, ReleaseFile};
use crate::package::policy;
use crate::record::no_package;
use crate::store::RepositoryCaller;

pub(super) async fn describe(
    caller: &RepositoryCaller,
    query: PackageQuery<'_>,
) -> Result<Package, Failure> {
    let contents = DeclarativeRepository::new(caller.clone())?.contents(query.name).await?;
    if contents.artifacts.is_empty() && !query.may_be_new {
        return Err(no_package(query.name));
    }
    let place = Place { repository: &caller.repository, origin: query.origin };
    Ok(declarative_package(&place, contents))
}

/// Shows each variant as a file of its version. The highest version comes first.
fn declarative_package(place: &Place<'_>, contents: PackageContents) -> Package {
    let PackageContents { name, description, latest, artifacts, more, rights, .. } = contents;
    let latest = artifacts.iter().find(|artifact| artifact.version == latest);
    let install = latest
        .and_then(|artifact| artifact.path.as_ref())
        .map(|path| format!("curl -f -u \"{KEY}:{SECRET}\" -o FILE {}{path}", place.url()));
    let versions = artifacts.chunk_by(|a, b| a.version == b.version).map(|variants| {
        let files = variants.iter().map(|artifact| PackageFile {
            path: artifact
                .path
                .as_deref()
                .unwrap_or(&artifact.variant)
                .trim_start_matches('/')
                .into(),
            size: artifact.size,
            digest: artifact.digest.clone(),
            published: artifact.published.unwrap_or(Timestamp::from_millis(0)),
        });
        let files: Vec<_> = files.collect();
        PackageVersion {
            version: variants[0].version.clone(),
            published: files[0].published,
            by: variants[0].by.clone(),
            files,
            ..PackageVersion::default()
        }
    });
    Package {
        install: install.unwrap_or_default(),
        policy: policy::publish(&place.repository.name, &name),
        name,
        description,
        readme: String::new(),
        owners: Vec::new(),
        collaborators: Vec::new(),
        versions: versions.collect(),
        // Counting them would take a scan, so this is a lower bound.
        more: usize::from(more),
        details: Vec::new(),
        snippet: None,
        rights,
        copy_targets: Vec::new(),
    }
}

pub(super) async fn load_page(
    caller: &RepositoryCaller,
    name: &str,
) -> Result<page::Package, Failure> {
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
    Ok(page::Package {
        key: contents.name.clone(),
        name: contents.name,
        description: contents.description,
        latest: contents.latest,
        releases: releases.collect(),
        is_truncated: contents.more,
        ..page::Package::default()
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

//! A package of a cache, as the management API and the site show it. It has no record.

use std::cmp::Reverse;

use coffer_package_types::{Package, PackageDetail, PackageVersion};

use super::description::{Description, PackageQuery, installable};
use super::page::{self, Release, ReleaseFile};
use crate::advisories::Table;
use crate::cache::{Cache, INDEX, LISTS, contents, is_release};
use crate::facts::Detail;
use crate::failure::Failure;
use crate::record::no_package;
use crate::store::{Reader, RepositoryCaller};

const SHOWN_MAX: usize = 500;
const ORIGIN: &str = "Origin";

/// The most recently stored versions, each "by" its origin, and the number of the others.
async fn versions(reader: &Reader, package: &str) -> Result<(Vec<PackageVersion>, usize), Failure> {
    let (mut all, mut shown) = (contents::versions(reader, Some(package)).await?, Vec::new());
    all.retain(|it| it.version != LISTS);
    all.sort_by_key(|it| Reverse((is_release(&it.version), it.stored)));
    for version in all.iter().take(SHOWN_MAX) {
        let files = contents::files(reader, version).await?;
        let Some(first) = files.first() else { continue };
        shown.push(PackageVersion {
            version: version.version.clone(),
            published: first.file.published,
            by: first.origin.clone(),
            files: files.into_iter().map(|it| it.file).collect(),
            ..PackageVersion::default()
        });
    }
    Ok((shown, all.len().saturating_sub(SHOWN_MAX)))
}

/// Adds what the rules and the advisories of the cache say about each version.
async fn judge(
    caller: &RepositoryCaller,
    reader: &Reader,
    package: &str,
    versions: &mut [PackageVersion],
) -> Result<(), Failure> {
    if package == INDEX {
        return Ok(());
    }
    let table = Table::of(&caller.shared, reader).await?.unwrap_or_default();
    let known = table.advisories(package);
    let cache = Cache::without_client(&caller.shared, &caller.repository)?;
    let cache = cache.with_advisories("").await?;
    let mut rules = cache.rules();
    for shown in versions {
        let version = &shown.version;
        let published = is_release(version).then_some(shown.published);
        shown.blocked = rules.objection(package, version, published);
        shown.advisories =
            known.iter().filter(|it| rules.is_in(&it.range, version)).cloned().collect();
        shown.excepted_until =
            rules.excepted_until(cache.sources(), &shown.advisories, package, version);
    }
    Ok(())
}

pub(crate) async fn describe(
    caller: &RepositoryCaller,
    query: PackageQuery<'_>,
) -> Result<Package, Failure> {
    let description = Description::load(caller, query).await?;
    let (mut versions, omitted) = versions(&description.reader, &description.package).await?;
    judge(caller, &description.reader, &description.package, &mut versions).await?;
    let origin =
        versions.first().map(|it| PackageDetail { label: ORIGIN.to_owned(), value: it.by.clone() });
    Ok(Package { details: Vec::from_iter(origin), ..description.finish(versions, omitted).await? })
}

pub(crate) async fn load_page(
    caller: &RepositoryCaller,
    key: String,
) -> Result<page::Package, Failure> {
    let reader = caller.read(Some(&key))?;
    let summary = reader.summary(&key).await?.ok_or_else(|| no_package(&key))?;
    let (mut versions, omitted) = versions(&reader, &key).await?;
    judge(caller, &reader, &key, &mut versions).await?;
    let latest = installable(caller.format(), &summary.latest, &versions).unwrap_or(summary.latest);
    let release = |version: PackageVersion| {
        let files = version.files.into_iter().map(|it| ReleaseFile {
            name: it.path.rsplit('/').next().unwrap_or_default().to_owned(),
            path: None,
            size: it.size,
            digest: it.digest,
        });
        Release {
            version: version.version,
            published: Some(version.published),
            blocked: version.blocked,
            details: vec![Detail { label: ORIGIN, value: version.by }],
            files: files.collect(),
            ..Release::default()
        }
    };
    let releases = versions.into_iter().map(release).collect();
    Ok(page::Package {
        key,
        name: summary.name,
        latest,
        releases,
        is_truncated: omitted > 0,
        ..page::Package::default()
    })
}

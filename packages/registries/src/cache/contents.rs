//! The versions that a cache holds: listing and deleting them.

use coffer_package_types::{Checked, PackageFile};
use coffer_storage_engine::object::list::ListEntry;
use coffer_types::{ChecksumAlgorithm, Timestamp};

use super::item::{ITEMS, Item, LISTS, PINS, is_release, release_time};
use super::state::CacheState;
use crate::digest::{Digest, checksum};
use crate::failure::Failure;
use crate::order::rank;
use crate::package::reservation::Forget;
use crate::record::Summary;
use crate::shared::lock;
use crate::store::{Reader, Writer, noted};

/// All items of one version, or all lists of a package.
pub(crate) struct CachedVersion {
    pub(crate) package: String,
    pub(crate) version: String,
    pub(crate) bytes: u64,
    /// When its newest item was stored.
    pub(crate) stored: Timestamp,
}

pub(crate) struct CachedFile {
    pub(crate) file: PackageFile,
    /// Scheme, host and port of the server that it was requested from.
    pub(crate) origin: String,
}

/// The versions of one package, or of all, by package.
pub(crate) async fn versions(
    reader: &Reader,
    package: Option<&str>,
) -> Result<Vec<CachedVersion>, Failure> {
    let prefix = package.map_or(ITEMS.to_owned(), |package| format!("{ITEMS}{package}/@/"));
    let skipped = reader.0.repository().prefix.len() + ITEMS.len();
    let (mut all, mut after) = (Vec::<CachedVersion>::new(), None);
    loop {
        let page = reader.0.list((&prefix, ""), after, 1_000).await?;
        for entry in page.entries {
            let ListEntry::Item(object) = entry else { continue };
            let Some((package, rest)) = object.key.as_str()[skipped..].split_once("/@/") else {
                continue;
            };
            let version = rest.split('/').next().unwrap_or_default();
            match all.last_mut().filter(|it| it.package == package && it.version == version) {
                Some(same) => {
                    (same.bytes, same.stored) =
                        (same.bytes + object.size, same.stored.max(object.modified));
                }
                None => all.push(CachedVersion {
                    package: package.to_owned(),
                    version: version.to_owned(),
                    bytes: object.size,
                    stored: object.modified,
                }),
            }
        }
        after = page.next;
        if after.is_none() {
            return Ok(all);
        }
        coffer_http_common::yield_now().await;
    }
}

/// The first files of a version.
pub(crate) async fn files(
    reader: &Reader,
    version: &CachedVersion,
) -> Result<Vec<CachedFile>, Failure> {
    let (prefix, mut files) =
        (Item::file(&version.package, &version.version, "").path(), Vec::new());
    for name in reader.first(&prefix, 250).await? {
        let path = [&*prefix, &name].concat();
        let Some(info) = reader.head(&path).await? else { continue };
        let digest = format!(
            "sha256:{}",
            checksum(&info.checksums, ChecksumAlgorithm::Sha256).unwrap_or_default()
        );
        let file = PackageFile { path, size: info.size, digest, published: release_time(&info) };
        files.push(CachedFile {
            file,
            origin: noted(&info, "origin").unwrap_or_default().to_owned(),
        });
    }
    Ok(files)
}

/// Deletes versions of a package for good. Returns whether there were any.
pub(crate) async fn evict(
    writer: &Writer,
    package: &str,
    doomed: &[&str],
) -> Result<bool, Failure> {
    let (_turn, mut found) = (writer.shared.turn(writer.repository(), package).await, false);
    for version in doomed {
        found |= writer
            .delete_below(
                &Item::file(package, version, "").path(),
                &[("package", package), ("evicted", version)],
            )
            .await?;
    }
    let left: Vec<_> = versions(writer, Some(package))
        .await?
        .into_iter()
        .map(|it| it.version)
        .filter(|it| it != LISTS)
        .collect();
    let latest = left
        .iter()
        .filter(|it| is_release(it))
        .max_by_key(|it| rank(it))
        .cloned()
        .unwrap_or_default();
    let summary = writer
        .summary(package)
        .await?
        .filter(|_| !left.is_empty())
        .map(|old| Summary { latest, ..old });
    writer.begin().finish_with((package, summary), &[]).await?;
    Ok(found)
}

/// Lets the upstream supply other contents for files that it has supplied before.
pub(crate) async fn unpin(writer: &Writer, forget: Forget<'_>) -> Result<bool, Failure> {
    let version = forget.version.map(|it| format!("{it}/")).unwrap_or_default();
    let found = writer
        .delete_below(&format!("{PINS}{}/@/{version}", forget.package), &forget.audit())
        .await?;
    lock(&CacheState::of(&writer.shared, writer.objects.repository())?.checks).clear();
    Ok(found)
}

/// Compares the object at a path with the checksum that it was stored with, if it has one.
pub(crate) async fn verify(reader: &Reader, path: &str, done: &mut Checked) -> Result<(), Failure> {
    match reader
        .head(path)
        .await?
        .and_then(|info| checksum(&info.checksums, ChecksumAlgorithm::Sha256))
    {
        Some(sha256) => reader.verify(path, &Digest::sha256(sha256), done).await,
        None => Ok(()),
    }
}

//! Finding and showing packages, and changing their versions.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_access::action::{AdministerRepository, DeletePackage, PublishPackage};
use coffer_package_types::{ImageManifest, Package, PackageLine, RepositoryKind};
use coffer_types::RepositoryName;
use futures::future::BoxFuture;

use super::Caller;
use crate::cache::{Item, contents};
use crate::conventions::add_session_token;
use crate::failure::{Failure, Kind, quoted};
use crate::format::{PackageQuery, cached_package};
use crate::package::reservation::Forget;
use crate::record::{Summary, no_version};
use crate::registries::{Registries, format_of};
use crate::store::{Due, RepositoryCaller, Writer};

/// The most packages of a search.
const FOUND_MAX: usize = 200;
/// The most notes of expiry that are read to find deleted packages.
const NOTES_MAX: usize = 10_000;

/// One version of a package.
#[derive(Clone, Copy, Debug)]
pub struct VersionRef<'a> {
    /// The repository that holds the package.
    pub repository: &'a RepositoryName,
    /// The package's name.
    pub name: &'a str,
    /// The version; for an image, a tag or a manifest digest.
    pub version: &'a str,
}

impl Registries {
    /// The first packages whose names contain a text, and whether there are more.
    pub fn search<'a>(
        &'a self,
        caller: &'a Caller,
        text: &'a str,
        only: Option<&'a RepositoryName>,
    ) -> BoxFuture<'a, Result<(Vec<PackageLine>, bool), Failure>> {
        Box::pin(async move {
            let all = match only {
                Some(name) => vec![Arc::clone(&self.asker(caller, name)?.repository)],
                None => self.repositories(caller).await,
            };
            let mut found = Vec::new();
            for repository in all {
                let (asker, room) = (
                    RepositoryCaller::new(&self.shared, repository, caller.sender()),
                    FOUND_MAX - found.len(),
                );
                let (summaries, total) = asker.search(text, (0, room)).await?;
                found.extend(summaries.into_iter().map(
                    |Summary { name, latest, description, .. }| PackageLine {
                        repository: asker.repository.name.clone(),
                        name,
                        latest,
                        description,
                    },
                ));
                if total > room {
                    return Ok((found, true));
                }
                coffer_http_common::yield_now().await;
            }
            Ok((found, false))
        })
    }

    /// The packages that have only restorable versions, and whether there may be more.
    pub fn deleted_packages<'a>(
        &'a self,
        caller: &'a Caller,
        repository: &'a RepositoryName,
    ) -> BoxFuture<'a, Result<(Vec<PackageLine>, bool), Failure>> {
        Box::pin(async move {
            let caller = self.asker(caller, repository)?;
            let reader = caller.read(None)?;
            let mut notes = reader.first(Due::PREFIX, usize::MAX).await?;
            notes.reverse();
            let (mut seen, mut found) = (BTreeSet::new(), Vec::new());
            for (number, note) in notes.into_iter().enumerate() {
                if number == NOTES_MAX || found.len() == FOUND_MAX {
                    return Ok((found, true));
                }
                let due = reader.json::<Due>(&[Due::PREFIX, &note].concat()).await?;
                let Some((Due::Version { package, .. } | Due::Tag { image: package, .. }, _)) = due
                else {
                    continue;
                };
                if seen.insert(package.clone())
                    && caller.can_read(&package)
                    && reader.summary(&package).await?.is_none_or(|it| it.latest.is_empty())
                {
                    found.extend(if_deleted(&caller, &package).await?);
                }
                coffer_http_common::yield_now().await;
            }
            Ok((found, false))
        })
    }

    /// A package with its newest versions.
    pub fn package<'a>(
        &'a self,
        caller: &'a Caller,
        query: PackageQuery<'a>,
    ) -> BoxFuture<'a, Result<Package, Failure>> {
        Box::pin(async move {
            let asker = self.asker(caller, query.repository)?;
            let mut shown = match asker.repository.kind() {
                RepositoryKind::Group => {
                    return Err(Failure::invalid(
                        "a group holds no packages: name one of its members",
                    ));
                }
                RepositoryKind::Cache => cached_package::describe(&asker, query).await?,
                RepositoryKind::Hosted => {
                    format_of(asker.repository.format).describe(&asker, query).await?
                }
            };
            add_session_token(&mut shown.install, &caller.principal);
            Ok(shown)
        })
    }

    /// The platforms, layers and referrers of an image.
    pub fn inspect_image<'a>(
        &'a self,
        caller: &'a Caller,
        VersionRef { repository, name, version }: VersionRef<'a>,
    ) -> BoxFuture<'a, Result<ImageManifest, Failure>> {
        Box::pin(async move {
            let asker = self.asker(caller, repository)?;
            format_of(asker.repository.format).inspect_image(&asker, name, version).await
        })
    }

    /// Yanks a version for a reason, or undoes that.
    pub fn yank<'a>(
        &'a self,
        caller: &'a Caller,
        VersionRef { repository, name, version }: VersionRef<'a>,
        reason: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let (writer, package) = self.publisher(caller, repository, name)?;
            format_of(writer.repository().format).yank(&writer, &package, version, reason).await
        })
    }

    /// Deletes a version, or a tag or a manifest of an image.
    pub fn remove<'a>(
        &'a self,
        caller: &'a Caller,
        VersionRef { repository, name, version }: VersionRef<'a>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let asker = self.asker(caller, repository)?;
            if asker.repository.kind() == RepositoryKind::Cache {
                return evict(&asker, name, version).await;
            }
            format_of(asker.repository.format).remove(&asker, name, version).await
        })
    }

    /// Brings that back, or lets a tag name a manifest again.
    pub fn restore<'a>(
        &'a self,
        caller: &'a Caller,
        VersionRef { repository, name, version }: VersionRef<'a>,
        digest: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let (writer, package) = self.publisher(caller, repository, name)?;
            format_of(writer.repository().format).restore(&writer, &package, version, digest).await
        })
    }

    /// Lets a deleted version of a package, or all of them, be published with other bytes.
    pub fn forget<'a>(
        &'a self,
        caller: &'a Caller,
        repository: &'a RepositoryName,
        package: &'a str,
        version: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let (asker, forget) = (self.asker(caller, repository)?, Forget { package, version });
            let was_remembered = if asker.repository.kind() == RepositoryKind::Cache {
                let package = &asker.format().package(package)?;
                contents::unpin(
                    &asker.write(AdministerRepository, None)?,
                    Forget { package, version },
                )
                .await?
            } else {
                format_of(asker.repository.format).forget_versions(&asker, forget).await?
            };
            if was_remembered {
                return Ok(());
            }
            let version = version.map(|it| format!(" {}", quoted(it))).unwrap_or_default();
            let package = quoted(package);
            Err(Failure::not_found(format!(
                "no deleted version{version} of {package} is remembered"
            )))
        })
    }

    /// For a package, with the one spelling of its name.
    fn publisher(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        name: &str,
    ) -> Result<(Writer, String), Failure> {
        let asker = self.asker(caller, repository)?;
        let package = asker.format().package(name)?;
        Ok((asker.write(PublishPackage, Some(&package))?, package))
    }
}

/// The line for a package, if the caller sees only deleted versions of it.
async fn if_deleted(caller: &RepositoryCaller, name: &str) -> Result<Option<PackageLine>, Failure> {
    let repository = &caller.repository.name;
    // Only the install command needs an origin, and a deleted package has none.
    let query = PackageQuery { repository, name, origin: "", may_be_new: false };
    let Package { name, description, versions, .. } =
        match format_of(caller.repository.format).describe(caller, query).await {
            Err(failure) if failure.kind == Kind::NotFound => return Ok(None),
            described => described?,
        };
    let is_deleted = versions.iter().all(|it| it.kept_until.is_some());
    let latest = versions.into_iter().next().filter(|_| is_deleted).map(|it| it.version);
    Ok(latest.map(|latest| PackageLine {
        repository: repository.clone(),
        name,
        latest,
        description,
    }))
}

/// Deletes a version from a cache.
async fn evict(caller: &RepositoryCaller, name: &str, version: &str) -> Result<(), Failure> {
    let package = caller.format().package(name)?;
    let objects =
        caller.shared.store.write_repository(&caller.authorize(DeletePackage, Some(&package))?)?;
    let writer = Writer::new(&caller.shared, objects.urgent(), Some(caller.clone()));
    // Evicting commits even if it finds nothing.
    let prefix = Item::file(&package, version, "").path();
    if writer.first(&prefix, 1).await?.is_empty() {
        return Err(no_version(&package, version));
    }
    contents::evict(&writer, &package, &[version])
        .await?
        .then_some(())
        .ok_or_else(|| no_version(&package, version))
}

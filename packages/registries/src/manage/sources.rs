//! Shows the sources of a repository and their state, tests them, and releases reserved names.

use std::sync::Arc;

use coffer_access::Repository;
use coffer_access::action::{AdministerRepository, PublishPackage};
use coffer_connectors::guarded::Target;
use coffer_package_types::{RepositoryKind, Sources, SourcesStatus, UpstreamTest, UpstreamTests};
use coffer_types::RepositoryName;
use futures::future::BoxFuture;

use super::{Caller, pattern_warnings, source_settings};
use crate::cache::{self, Caches, UPSTREAM_SECRET};
use crate::declarative::manage::DeclarativeRepository;
use crate::failure::{Failure, Kind};
use crate::group::Members;
use crate::openpgp;
use crate::registries::Registries;
use crate::store::Expect;
use crate::store::{FORMER, RepositoryCaller, SUMMARIES};

const NAMES_MAX: usize = 1_000;

impl Registries {
    /// Whether the caller may change the settings of this repository.
    pub fn may_administer(&self, caller: &Caller, repository: &Arc<Repository>) -> bool {
        RepositoryCaller::new(&self.shared, Arc::clone(repository), caller.sender())
            .may(AdministerRepository, None)
    }

    /// Whether the caller may publish at least one package here.
    pub fn may_publish(&self, caller: &Caller, repository: &Arc<Repository>) -> bool {
        let caller = RepositoryCaller::new(&self.shared, Arc::clone(repository), caller.sender());
        !caller.is_read_only() && caller.may_on_any(PublishPackage)
    }

    /// The sources of a repository. The path of an upstream can contain a token, so only
    /// administrators see it.
    pub fn sources(&self, caller: &Caller, repository: &Arc<Repository>) -> Sources {
        let sources = &repository.terms.sources;
        if self.may_administer(caller, repository) {
            return sources.clone();
        }
        let upstream = Target::base(&sources.upstream).map(|it| it.origin()).unwrap_or_default();
        Sources { upstream, members: sources.members.clone(), ..Sources::default() }
    }

    /// Their state. With a package, also how a group serves it.
    pub fn sources_status<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        package: Option<&'a str>,
    ) -> BoxFuture<'a, Result<SourcesStatus, Failure>> {
        Box::pin(async move {
            let caller = self.asker(caller, name)?;
            let (writer, repository) =
                (caller.write(AdministerRepository, None)?, &caller.repository);
            let connections = self.shared.access.connections(repository);
            let signer = openpgp::Signer::of(&self.shared, repository).ok();
            let mut keys = signer.map(|it| it.fingerprints()).unwrap_or_default().into_iter();
            let mut status = SourcesStatus {
                has_secret: connections.secrets.contains_key(UPSTREAM_SECRET),
                allow_private_upstream: connections.allow_private,
                signing_key: keys.next(),
                next_signing_key: keys.next(),
                warnings: pattern_warnings::of_stored(repository),
                ..self.shared.state::<Caches>().status(repository)
            };
            status.warnings.extend(super::old_paths::warnings(&self.shared, repository));
            let lent = source_settings::lent_secret(&caller, &repository.terms, status.has_secret);
            status.warnings.extend(lent.map(str::to_owned));
            status.last_cleanup = super::cleanup::last_report(&writer).await?;
            for name in writer.first(FORMER, NAMES_MAX).await? {
                if writer.summary(&name).await?.is_none() {
                    status.reserved_names.push(name);
                }
            }
            if let Some(package) = package {
                status.resolution =
                    Some(resolve(&caller, &caller.format().package(package)?).await?);
            }
            Ok(status)
        })
    }

    /// Tests the upstreams of a repository, and the repository that it follows, with their
    /// credentials. An offline cache is not tested.
    pub fn test_upstreams<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
    ) -> BoxFuture<'a, Result<UpstreamTests, Failure>> {
        Box::pin(async move {
            let caller = self.asker(caller, name)?;
            caller.authorize(AdministerRepository, None)?;
            let repository = &caller.repository;
            let results = if caller.capabilities().has_schema {
                DeclarativeRepository::new(caller)?.test_connections().await?
            } else if repository.kind() == RepositoryKind::Cache
                && !repository.terms.sources.offline
            {
                vec![cache::test_upstream(&self.shared, repository).await]
            } else {
                Vec::new()
            };
            let test = |result: Result<String, Failure>| UpstreamTest {
                passed: result.is_ok(),
                message: result.unwrap_or_else(|failure| failure.to_string()),
            };
            Ok(UpstreamTests { tests: results.into_iter().map(test).collect() })
        })
    }

    /// Lets groups request the name of a deleted package from their caches.
    pub fn release_name<'a>(
        &'a self,
        caller: &'a Caller,
        name: &'a RepositoryName,
        package: &'a str,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let writer = self.asker(caller, name)?.write_urgently(AdministerRepository, None)?;
            if writer.repository().kind() != RepositoryKind::Hosted {
                return Err(Failure::invalid(
                    "a name is reserved in the hosted repository that had the package",
                ));
            }
            let package = writer.format().package(package)?;
            let not_reserved = || {
                let message =
                    format!("{package} still has versions in {name}, or is not reserved there");
                Failure::new(Kind::Conflict, message)
            };
            if self.shared.is_dry_run() {
                let is_reserved = writer.has(&[FORMER, &package].concat()).await?
                    && writer.summary(&package).await?.is_none();
                return is_reserved.then_some(()).ok_or_else(not_reserved);
            }
            // Otherwise joining a group later would reserve it again.
            crate::group::reserve_earlier_names(&writer).await?;
            let mut commit = writer.begin();
            commit.require(&[SUMMARIES, &package].concat(), Expect::Nothing)?;
            commit.delete_if(&[FORMER, &package].concat(), Expect::Something)?;
            if writer.has(&[FORMER, &package].concat()).await?
                && commit.try_finish(&[("released name", &package)]).await?
            {
                return Ok(());
            }
            Err(not_reserved())
        })
    }
}

async fn resolve(caller: &RepositoryCaller, package: &str) -> Result<String, Failure> {
    let members = Members::of(&caller.shared, &caller.repository)?;
    let resolution = members.resolve(package, None).await?;
    if let Some(explanation) = resolution.explain(package) {
        return Ok(explanation);
    }
    if let Some(cache) = members.holder(package).await? {
        let unless = if members.caches.first() == Some(cache) {
            ""
        } else {
            ", unless the upstream of an earlier cache lists it"
        };
        return Ok(format!("{package} comes from the cache {}{unless}", cache.name));
    }
    Ok(match &members.caches.iter().map(|it| it.name.as_str()).collect::<Vec<_>>()[..] {
        [] => format!("{package} is not published, and there is no cache to ask"),
        caches => format!("{package} would be requested through {}", caches.join(", then ")),
    })
}

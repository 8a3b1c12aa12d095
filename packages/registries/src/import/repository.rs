//! Imports one repository: creates it, serves it at its old paths, and copies its packages.

use std::sync::Arc;

use coffer_access::Repository;
use coffer_access::action::AdministerRepository;
use coffer_connectors::guarded::{Reach, Target};
use coffer_package_types::{
    Capabilities, ChangeRepository, PackageImport, RepositoryKind, SourcesChange,
};
use futures::{StreamExt, TryStreamExt, stream};

use super::group::{Completeness, Imported};
use super::plan::{Destination, LostSetting, SourceRepository};
use super::server::{Server, importing};
use crate::copier::{Copier, Import, ImportSeverity};
use crate::failure::{Failure, Kind};
use crate::format::Importing;
use crate::manage::{Caller, NewRepository};
use crate::registries::Registries;
use crate::remote::path_of;
use crate::service::shadowing_bucket;
use crate::store::RepositoryCaller;

pub(super) struct RepositoryImport<'a> {
    pub(super) registries: &'a Registries,
    pub(super) run: &'a Arc<Import>,
    pub(super) server: &'a Server,
    pub(super) options: &'a PackageImport,
    pub(super) source: &'a SourceRepository,
    pub(super) destination: &'a Destination,
}

impl RepositoryImport<'_> {
    pub(super) async fn run(&self, imported: &Imported) -> Result<Completeness, Failure> {
        let Destination { name, format, .. } = self.destination;
        let format = importing(*format)?;
        let urls = self.server.urls(&self.run.remote, &self.source.name, format)?;
        let mut sources = self.sources(format)?;
        let existing = self.run.shared.access.repository(name.as_str());
        if let Some(existing) = &existing {
            self.compare(existing, &sources)?;
        }
        if self.source.kind == RepositoryKind::Group {
            sources.members = Some(self.members(imported, existing.as_deref()).await?);
        }
        let url = urls.last().expect("a repository has a URL").clone();
        let mut copier = Copier::new(self.run, &self.source.name, url, existing);
        // Before anything is created, so that a mistyped format or URL leaves nothing behind.
        let packages = match self.source.kind {
            RepositoryKind::Hosted => match self.server.files(self.run, &self.source.name).await? {
                Some(listing) => format.sort(&copier, listing.usable(&copier)).await?,
                None => Some(format.browse(&copier).await?).filter(|it| !it.is_empty()).ok_or_else(|| {
                    Failure::not_found("its URL lists no packages: check the URL, the format and the credentials")
                })?,
            },
            RepositoryKind::Cache | RepositoryKind::Group => [].into(),
        };
        if copier.repository.is_none() {
            self.check_upstream(&sources)?;
            if !self.run.is_dry_run {
                copier.repository = Some(self.create(sources).await?);
            }
        }
        self.add_old_paths(&urls, format).await?;
        self.advise(&urls, format);
        let copier = &copier;
        let copy = |(package, files): (String, _)| async move {
            let result = format.copy(copier, &package, files).await;
            copier.settle(&package, None, result).await
        };
        let copies = stream::iter(packages).map(copy).buffer_unordered(self.run.concurrency);
        copies.boxed().try_collect::<()>().await?;
        if copier.has_missed() {
            return Ok(Completeness::LacksFiles);
        }
        if self.source.kind == RepositoryKind::Hosted {
            copier.note_unlisted().await?;
        }
        Ok(Completeness::Complete)
    }

    fn caller(&self) -> Result<Caller, Failure> {
        let (principal, sent, headers) = self.run.sender()?;
        Ok(Caller { principal, sent, headers })
    }

    pub(super) fn find(&self, severity: ImportSeverity, message: &str) {
        self.run.observer.find(severity, &self.source.name, None, message);
    }

    fn sources(&self, format: &dyn Importing) -> Result<SourcesChange, Failure> {
        let mut sources = SourcesChange::default();
        match (self.source.kind, &self.source.upstream) {
            (RepositoryKind::Hosted | RepositoryKind::Group, _) => {}
            (RepositoryKind::Cache, Some(url)) => {
                sources.upstream = Some(format.upstream_for(url.trim().trim_end_matches('/')));
            }
            (RepositoryKind::Cache, None) => {
                return Err(Failure::invalid("the source does not tell the URL of its upstream"));
            }
        }
        Ok(sources)
    }

    /// Checks a repository that exists already. Its settings stay as they are.
    fn compare(&self, existing: &Arc<Repository>, wanted: &SourcesChange) -> Result<(), Failure> {
        RepositoryCaller::new(&self.run.shared, Arc::clone(existing), self.run.sender()?)
            .authorize(AdministerRepository, None)?;
        let (name, sources) = (&existing.name, &existing.terms.sources);
        if (existing.format, existing.kind()) != (self.destination.format, self.source.kind) {
            let message = format!(
                "the repository {name} here is of the format {} and the kind {}: choose another name",
                existing.format,
                existing.kind().as_str()
            );
            return Err(Failure::new(Kind::Conflict, message));
        }
        let is_same_url = |url: &String| {
            Target::base(url)
                .is_ok_and(|it| it.to_string().trim_end_matches('/') == sources.upstream)
        };
        if !wanted.upstream.as_ref().is_none_or(is_same_url) {
            self.find(self.run.difference(), "it has another upstream here, which stays");
        }
        if existing.terms.is_public && !self.options.public {
            self.find(
                ImportSeverity::Note,
                "it is public here, so everybody can read what it gets",
            );
        } else if self.options.public && !existing.terms.is_public {
            self.find(
                ImportSeverity::Note,
                "it is private here, and --public does not change that",
            );
        }
        Ok(())
    }

    /// Creating the cache checks this too, but a dry run does not get that far.
    fn check_upstream(&self, sources: &SourcesChange) -> Result<(), Failure> {
        let Some(url) = &sources.upstream else { return Ok(()) };
        let Ok(upstream) = Target::base(url.trim_start_matches("sparse+")) else { return Ok(()) };
        if self.options.allow_private_upstream {
            return Ok(());
        }
        upstream.check_literal(Reach::Public).map_err(|blocked| {
            Failure::invalid(format!(
                "the upstream is not allowed: {blocked}; allow private addresses (--allow-private-upstream)"
            ))
        })
    }

    async fn create(&self, sources: SourcesChange) -> Result<Arc<Repository>, Failure> {
        let (kind, options) = (self.source.kind, self.options);
        let terms = ChangeRepository {
            public: Some(options.public),
            replace: self.source.may_replace.filter(|_| kind == RepositoryKind::Hosted),
            allow_private_upstream: (kind == RepositoryKind::Cache
                && options.allow_private_upstream)
                .then_some(true),
            sources,
            ..ChangeRepository::default()
        };
        let new = NewRepository {
            name: self.destination.name.clone(),
            format: self.destination.format,
            bucket: options.bucket.clone(),
            prefix: None,
            take_over: false,
            terms,
            schema: None,
        };
        Ok(self.registries.create(&self.caller()?, new).await?.repository)
    }

    async fn add_old_paths(&self, urls: &[Target], format: &dyn Importing) -> Result<(), Failure> {
        let (shared, name) = (&self.run.shared, &self.destination.name);
        if self.options.no_old_paths || !Capabilities::of(self.destination.format).has_old_paths() {
            return Ok(());
        }
        let mut all = Vec::new();
        all.extend(
            shared
                .access
                .repository(name.as_str())
                .iter()
                .flat_map(|it| it.terms.sources.old_paths.clone()),
        );
        let count = all.len();
        for path in Server::old_paths(urls, format) {
            if let Some(bucket) = shadowing_bucket(shared, &path) {
                let message = format!("its old paths are off while the bucket {bucket} exists");
                self.find(ImportSeverity::Warning, &message);
            }
            if !all.contains(&path) {
                all.push(path);
            }
        }
        if all.len() == count || self.run.is_dry_run {
            return Ok(());
        }
        let sources = SourcesChange { old_paths: Some(all), ..SourcesChange::default() };
        let terms = ChangeRepository { sources, ..ChangeRepository::default() };
        if let Err(failure) = self.registries.change(&self.caller()?, name, terms).await {
            let failure = self.run.tolerate(failure).await?;
            self.find(ImportSeverity::Warning, &format!("it lacks its old paths: {failure}"));
        }
        Ok(())
    }

    /// Names what no API gives away, or what means something else here.
    fn advise(&self, urls: &[Target], importing: &dyn Importing) {
        let Destination { name, format, .. } = self.destination;
        let capabilities = Capabilities::of(*format);
        let to_do = |what: &str, options: &str| {
            let text = format!("{name}: {what} (`coffer registry set {name} {options}`).");
            self.run.observer.to_do(text);
        };
        if let Some(advice) = importing.advice(self.source.kind) {
            self.run.observer.to_do(format!("{name}: {advice}."));
        }
        for lost in &self.source.lost {
            match lost {
                LostSetting::UpstreamPassword => to_do(
                    "give it the credentials for its upstream",
                    "--upstream-user USER --upstream-secret-file FILE",
                ),
                LostSetting::PathRules => {
                    to_do("recreate its routing rule or path patterns", "--allow … --block …");
                }
                LostSetting::CleanupRules => {
                    to_do("recreate its clean-up policies", "--keep-last …");
                }
            }
        }
        if capabilities.has_signed_indexes && self.source.kind != RepositoryKind::Cache {
            to_do("give it the old signing key, or give clients the new one", "--signing-key FILE");
        }
        let has_no_path =
            urls.iter().all(|it| importing.root_of(path_of(it).trim_end_matches('/')).is_empty());
        if capabilities.has_images || has_no_path {
            to_do("give it the host name that its clients use", "--add-host HOST");
        }
    }
}

//! Finding and showing packages, and changing their versions.

use std::sync::Arc;

use coffer_access::action::{self, ChangesPackages};
use coffer_package_types::{Package, PackageFile, PackageLine, PackageOwners, PackageVersion};
use coffer_types::{PackageFormat, RepositoryName, Timestamp};

use super::{Caller, release_details};
use crate::conventions::{KEY, Place, SECRET, add_session_token};
use crate::declarative::manage::{DeclarativeRepository, PackageContents};
use crate::failure::Failure;
use crate::oci::Image;
use crate::package::may_publish;
use crate::readme;
use crate::record::{Record, Summary, Version, no_package};
use crate::registries::Registries;
use crate::store::{Asker, Writer};

/// The most packages of a search.
const FOUND_MAX: usize = 200;
/// The most versions that are shown, and the most of their files.
const SHOWN_MAX: (usize, usize) = (500, 5_000);

/// Which package to describe.
#[derive(Clone, Copy, Debug)]
pub struct PackageQuery<'a> {
    /// The repository that holds it.
    pub repository: &'a RepositoryName,
    /// Its name, in any spelling that its format accepts.
    pub name: &'a str,
    /// The URL of the S3 port, for the install command.
    pub origin: &'a str,
    /// Whether a package that does not exist yet is described too, instead of being an error.
    pub may_be_new: bool,
}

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
    pub async fn search(
        &self,
        caller: &Caller,
        text: &str,
        only: Option<&RepositoryName>,
    ) -> Result<(Vec<PackageLine>, bool), Failure> {
        let all = match only {
            Some(name) => vec![Arc::clone(&self.asker(caller, name)?.repository)],
            None => self.repositories(caller),
        };
        let mut found = Vec::new();
        for repository in all {
            let (asker, room) =
                (Asker::new(&self.shared, repository, caller.sender()), FOUND_MAX - found.len());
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
        }
        Ok((found, false))
    }

    /// A package with its newest versions.
    pub async fn package(
        &self,
        caller: &Caller,
        PackageQuery { repository, name, origin, may_be_new }: PackageQuery<'_>,
    ) -> Result<Package, Failure> {
        let asker = self.asker(caller, repository)?;
        if asker.repository.format == PackageFormat::Declarative {
            let place = Place { repository: &asker.repository, origin };
            let contents = DeclarativeRepository::new(asker.clone())?.contents(name).await?;
            if contents.artifacts.is_empty() && !may_be_new {
                return Err(no_package(name));
            }
            let mut shown = declarative_package(&place, contents);
            add_session_token(&mut shown.install, &caller.principal);
            return Ok(shown);
        }
        let package = asker.format().package(name)?;
        let reader = asker.read(Some(&package))?;
        let mut record = reader.record(&package).await?.map(|(it, _)| it).unwrap_or_default();
        let summary = asker.current_summary(&reader, &package).await?.unwrap_or_default();
        let (mut versions, more) = if asker.repository.format == PackageFormat::Oci {
            Image(&package).versions(&reader).await?
        } else {
            (visible_versions(&asker, &package, &record), 0)
        };
        if versions.is_empty() && summary.name.is_empty() {
            if !may_be_new {
                return Err(no_package(name));
            }
            // It may have drafts, which this caller must not learn about.
            record = Record::default();
        }
        let more = more + keep_newest(&mut versions);
        let PackageOwners { owners, collaborators } = record.roles();
        let name = if record.name.is_empty() { package.clone() } else { record.name.clone() };
        let place = Place { repository: &asker.repository, origin };
        // Images have a placeholder of their own.
        let needs_placeholder =
            summary.latest.is_empty() && place.repository.format != PackageFormat::Oci;
        let latest = if needs_placeholder { "VERSION" } else { &summary.latest };
        let mut shown = Package {
            install: asker.format().install(&place, &name, latest),
            name,
            description: summary.description,
            readme: readme::html(&record.readme),
            owners,
            collaborators,
            versions,
            more,
            policy: Self::publish_policy(repository, &package),
            details: Vec::new(),
            snippet: None,
        };
        add_session_token(&mut shown.install, &caller.principal);
        release_details::add(&mut shown, &record, asker.format(), &place, &reader).await?;
        Ok(shown)
    }

    /// Yanks a version for a reason, or undoes that.
    pub async fn yank(
        &self,
        caller: &Caller,
        VersionRef { repository, name, version }: VersionRef<'_>,
        reason: Option<&str>,
    ) -> Result<(), Failure> {
        let (writer, package) = self.writer(caller, action::PublishPackage, repository, name)?;
        match writer.repository().format {
            PackageFormat::Oci => Err(Failure::invalid(
                "a tag cannot be yanked: delete it, or restore an earlier one",
            )),
            PackageFormat::Declarative => Err(Failure::invalid(
                "a declarative repository cannot yank: delete the version, or publish a higher one",
            )),
            format => writer.yank((&package, stored_version(format, version)), reason).await,
        }
    }

    /// Deletes a version, or a tag or a manifest of an image.
    pub async fn remove(
        &self,
        caller: &Caller,
        VersionRef { repository, name, version }: VersionRef<'_>,
    ) -> Result<(), Failure> {
        let asker = self.asker(caller, repository)?;
        if asker.repository.format == PackageFormat::Declarative {
            return DeclarativeRepository::new(asker)?.delete_named(name, version).await;
        }
        let (writer, package) = self.writer(caller, action::DeletePackage, repository, name)?;
        match writer.repository().format {
            PackageFormat::Oci => Image(&package).delete(&writer, version).await,
            format => writer.delete_version(&package, stored_version(format, version)).await,
        }
    }

    /// Brings that back, or lets a tag name a manifest again.
    pub async fn restore(
        &self,
        caller: &Caller,
        VersionRef { repository, name, version }: VersionRef<'_>,
        digest: Option<&str>,
    ) -> Result<(), Failure> {
        let (writer, package) = self.writer(caller, action::PublishPackage, repository, name)?;
        match writer.repository().format {
            PackageFormat::Oci => Image(&package).restore(&writer, version, digest).await,
            PackageFormat::Declarative => Err(Failure::invalid(
                "deletions from a declarative repository are permanent: publish the version again",
            )),
            format => {
                writer.restore_version(&package, stored_version(format, version), digest).await
            }
        }
    }

    /// For a package, with the one spelling of its name.
    fn writer(
        &self,
        caller: &Caller,
        action: impl ChangesPackages,
        repository: &RepositoryName,
        name: &str,
    ) -> Result<(Writer, String), Failure> {
        let asker = self.asker(caller, repository)?;
        let package = asker.format().package(name)?;
        Ok((asker.write(action, Some(&package))?, package))
    }
}

/// Shows each variant as a file of its version. The highest version comes first.
fn declarative_package(place: &Place<'_>, contents: PackageContents) -> Package {
    let PackageContents { name, description, latest, artifacts, more, .. } = contents;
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
            yanked: None,
            kept_until: None,
            notes: String::new(),
            draft: false,
            files,
        }
    });
    Package {
        install: install.unwrap_or_default(),
        policy: Registries::publish_policy(&place.repository.name, &name),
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
    }
}

/// A version as records spell it: the tags of Zig releases may start with `v`.
pub(super) fn stored_version(format: PackageFormat, version: &str) -> &str {
    version.strip_prefix(['v', 'V']).filter(|_| format == PackageFormat::Zig).unwrap_or(version)
}

/// The live and the deleted versions. Only the package's publishers see drafts.
pub(super) fn visible_versions(
    caller: &Asker,
    package: &str,
    record: &Record,
) -> Vec<PackageVersion> {
    // Only Zig has drafts, and the details of other formats are costly to parse.
    let is_draft = |version: &Version| {
        caller.repository.format == PackageFormat::Zig
            && caller.format().version_facts(version).is_hidden
    };
    let deleted =
        record.deleted.iter().map(|it| shown(&it.version, Some(it.until), is_draft(&it.version)));
    let live = record.versions.iter().map(|it| shown(it, None, is_draft(it)));
    let sees_drafts = may_publish(caller, package, record);
    deleted.chain(live).rev().filter(|version| sees_drafts || !version.draft).collect()
}

fn shown(version: &Version, kept_until: Option<Timestamp>, draft: bool) -> PackageVersion {
    let files = version.files.iter().map(|file| PackageFile {
        path: file.path.clone(),
        size: file.size,
        digest: file.digest().to_string(),
        published: file.published,
    });
    PackageVersion {
        version: version.version.clone(),
        published: version.published,
        by: version.by.clone(),
        yanked: version.yanked.clone(),
        kept_until,
        notes: String::new(),
        draft,
        files: files.collect(),
    }
}

/// Puts the newest first, and returns how many do not fit into an answer.
fn keep_newest(versions: &mut Vec<PackageVersion>) -> usize {
    versions.sort_by_key(|version| std::cmp::Reverse(version.published));
    let mut files = 0;
    let fits = versions.iter().take(SHOWN_MAX.0).take_while(|version| {
        files += version.files.len();
        files <= SHOWN_MAX.1
    });
    let kept = fits.count();
    versions.drain(kept..).count()
}

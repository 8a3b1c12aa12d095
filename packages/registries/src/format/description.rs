//! Describes a package for the management API.

use coffer_access::action::PublishPackage;
use coffer_package_types::{
    Package, PackageDetail, PackageFile, PackageOwners, PackageVersion, RepositoryKind,
};
use coffer_types::{RepositoryName, Timestamp};

use super::release_details;
use crate::cache::is_release;
use crate::conventions::{Conventions, Place};
use crate::failure::Failure;
use crate::order::rank;
use crate::package::{may_publish, policy, rights};
use crate::readme::{self, Readme, Readmes};
use crate::record::{Record, Summary, Version, no_package};
use crate::store::{Reader, RepositoryCaller};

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

/// What has been read about a package. A format adds the versions to complete it.
pub(crate) struct Description<'a> {
    caller: &'a RepositoryCaller,
    query: PackageQuery<'a>,
    /// The canonical name.
    pub(crate) package: String,
    pub(crate) reader: Reader,
    pub(crate) record: Record,
    summary: Summary,
}

impl<'a> Description<'a> {
    pub(crate) async fn load(
        caller: &'a RepositoryCaller,
        query: PackageQuery<'a>,
    ) -> Result<Self, Failure> {
        let package = caller.format().package(query.name)?;
        let reader = caller.read(Some(&package))?;
        let record = reader.record(&package).await?.map(|(it, _)| it).unwrap_or_default();
        let summary = caller.current_summary(&reader, &package).await?.unwrap_or_default();
        Ok(Self { caller, query, package, reader, record, summary })
    }

    /// `omitted` is the number of versions that were not loaded.
    pub(crate) async fn finish(
        self,
        mut versions: Vec<PackageVersion>,
        omitted: usize,
    ) -> Result<Package, Failure> {
        let Self { caller, query, package, reader, mut record, summary } = self;
        if versions.is_empty() && summary.name.is_empty() {
            if !query.may_be_new {
                return Err(no_package(query.name));
            }
            // It may have drafts, which this caller must not learn about.
            record = Record::default();
        }
        let format = caller.format();
        let installable = installable(format, &summary.latest, &versions);
        let more = omitted + keep_newest(&mut versions);
        let PackageOwners { owners, collaborators } = record.roles();
        let name = if record.name.is_empty() { package.clone() } else { record.name.clone() };
        let repository = crate::group::advertised(&caller.shared, &caller.repository);
        let place = Place { repository: &repository, origin: query.origin };
        let recorded = installable.as_deref().and_then(|it| record.version(it));
        let install = match recorded {
            Some(version) => Some(format.install_version(&place, &name, version)),
            None => installable.map(|it| format.install(&place, &name, &it)),
        };
        let snippet = recorded.and_then(|it| format.snippet(&place, &record, it));
        let readme = match record.version(&summary.latest) {
            Some(version) => Readmes::open(caller, &package, &record)?.of(version).await?,
            None => Readme::default(),
        };
        let mut shown = Package {
            install: install.unwrap_or_default(),
            name,
            description: summary.description,
            readme: readme::html(&readme.text),
            owners,
            collaborators,
            versions,
            more,
            policy: policy::publish(query.repository, &package),
            details: Vec::new(),
            snippet: snippet
                .map(|it| PackageDetail { label: it.label.to_owned(), value: it.value }),
            rights: rights(caller, &package, &record),
            copy_targets: copy_targets(caller, &package).await,
        };
        release_details::add(&mut shown, &record, format, &reader).await?;
        Ok(shown)
    }
}

/// With suites, the package's own repository is one of them.
async fn copy_targets(caller: &RepositoryCaller, package: &str) -> Vec<RepositoryName> {
    let (source, mut targets) = (&caller.repository, Vec::new());
    if !caller.capabilities().has_promotion || source.kind() != RepositoryKind::Hosted {
        return targets;
    }
    let mut all = caller.shared.access.repositories();
    all.retain(|it| {
        (it.owner, it.format, it.kind()) == (source.owner, source.format, RepositoryKind::Hosted)
            && (it.name != source.name || caller.capabilities().has_suites)
    });
    for repository in all {
        let target = caller.at(repository);
        if !target.is_read_only() && target.may(PublishPackage, Some(package)) {
            targets.push(target.repository.name.clone());
        }
        coffer_http_common::yield_now().await;
    }
    targets
}

/// The latest version, or the highest other one if that is yanked or blocked.
pub(super) fn installable(
    format: &dyn Conventions,
    latest: &str,
    versions: &[PackageVersion],
) -> Option<String> {
    if latest.is_empty() {
        return None;
    }
    let live = || versions.iter().filter(|it| it.kept_until.is_none() && is_release(&it.version));
    let is_usable = |it: &PackageVersion| it.yanked.is_none() && it.blocked.is_none() && !it.draft;
    if live().any(|it| it.version == latest && is_usable(it)) {
        return Some(latest.to_owned());
    }
    let usable = live().filter(|it| is_usable(it)).map(|it| &it.version);
    usable.max_by_key(|it| (!format.is_prerelease(it), rank(it))).cloned()
}

/// The live and the deleted versions. Only the package's publishers see drafts.
pub(crate) fn visible_versions(
    caller: &RepositoryCaller,
    package: &str,
    record: &Record,
) -> Vec<PackageVersion> {
    let format = caller.format();
    let is_draft =
        |version: &Version| format.profile().has_drafts && format.version_facts(version).is_hidden;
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
        draft,
        files: files.collect(),
        ..PackageVersion::default()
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

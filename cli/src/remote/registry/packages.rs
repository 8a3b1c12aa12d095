//! The commands about packages.

use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, date_time};
use coffer_mgmt_api::{
    DeletePackage, ForgetPackage, GetImage, GetPackage, ListDependents, RestorePackage, YankPackage,
};
use coffer_package_types::Capabilities;
use coffer_package_types::{Package, RepositoryKind};
use coffer_types::RepositoryName;

use super::{PackageArgs, RegistryArgs, VersionArgs, one_line};
use crate::output;
use crate::table::{details, joined, optional, table};

impl RegistryArgs {
    pub(super) fn package(&self, repository: &RepositoryName, name: &str) -> Result<(), Failure> {
        if self.is_declarative(repository) {
            return self.show_artifacts(repository, name);
        }
        let package = self.call(repository, &GetPackage { name: name.to_owned(), new: false })?;
        self.print(&package, || shown(&package))
    }

    pub(super) fn image(&self, args: &VersionArgs) -> Result<(), Failure> {
        let request = GetImage { name: args.package.clone(), reference: args.version.clone() };
        let image = self.call(&args.name, &request)?;
        if image.truncated {
            output::warn("the image has more tags or parts than are listed");
        }
        let facts = details([
            ("Digest", image.digest.clone()),
            ("Tags", joined(&image.tags)),
            ("Platform", optional(image.platform.as_ref())),
            ("Size", bytes(image.size)),
        ]);
        let kinds = [
            ("platform", &image.platforms),
            ("layer", &image.layers),
            ("referrer", &image.referrers),
        ];
        let rows = kinds.into_iter().flat_map(|(kind, parts)| {
            parts.iter().map(|it| {
                [kind.to_owned(), it.digest.clone(), bytes(it.size), it.description.clone()]
            })
        });
        self.print(&image, || {
            format!("{facts}\n{}", table(["PART", "DIGEST", "SIZE", "DESCRIPTION"], rows))
        })
    }

    pub(super) fn yank(&self, args: &VersionArgs, reason: Option<String>) -> Result<(), Failure> {
        let state = if reason.is_some() { "yanked" } else { "no longer yanked" };
        let (name, version) = (args.package.clone(), args.version.clone());
        self.call(&args.name, &YankPackage { name, version, reason })?;
        self.is(args, state)
    }

    pub(super) fn remove(&self, args: &VersionArgs, dry_run: bool) -> Result<(), Failure> {
        let (name, version) = (args.package.clone(), args.version.clone());
        let request = ListDependents { name: name.clone(), version: Some(version.clone()) };
        // A caller who may delete but not read gets no warning.
        let dependents = self.call(&args.name, &request).ok().filter(|found| found.total > 0);
        self.call(&args.name, &DeletePackage { name, version, dry_run })?;
        if let Some(found) = dependents {
            let names = joined(found.hits.iter().map(|hit| &hit.name));
            let total = found.total;
            output::warn(&format!(
                "other packages may need this version ({total} in all): {names}"
            ));
        }
        if dry_run {
            return self
                .would_delete(format!("{} {} from {}", args.package, args.version, args.name));
        }
        let found = self.find(&args.name).ok();
        if found.as_ref().is_some_and(|it| it.kind == RepositoryKind::Cache) {
            return self.is(args, "deleted from the cache; the next request fetches it again");
        }
        if found.is_some_and(|it| Capabilities::of(it.format).has_schema) {
            return self.is(args, "deleted permanently");
        }
        self.is(args, "deleted; `coffer registry restore` can undo this for a limited time")
    }

    pub(super) fn restore(
        &self,
        args: &VersionArgs,
        digest: Option<String>,
    ) -> Result<(), Failure> {
        let (name, version) = (args.package.clone(), args.version.clone());
        self.call(&args.name, &RestorePackage { name, version, digest })?;
        self.is(args, "restored")
    }

    pub(super) fn forget(
        &self,
        args: &PackageArgs,
        version: Option<&str>,
        dry_run: bool,
    ) -> Result<(), Failure> {
        let PackageArgs { name, package } = args;
        let request =
            ForgetPackage { name: package.clone(), version: version.map(str::to_owned), dry_run };
        self.call(name, &request)?;
        if dry_run {
            let versions = version.unwrap_or("in all deleted versions");
            return self.would_delete(format!("the remembered digests of {package} {versions}"));
        }
        let subject = match version {
            Some(version) => format!("{package} {version}"),
            None => format!("The deleted versions of {package}"),
        };
        self.done(&format!("{subject} can be published again with other contents."))
    }

    /// A failure counts as no: the command's own call reports it.
    fn is_declarative(&self, repository: &RepositoryName) -> bool {
        self.find(repository).is_ok_and(|found| Capabilities::of(found.format).has_schema)
    }

    fn is(&self, args: &VersionArgs, state: &str) -> Result<(), Failure> {
        self.done(&format!("{} {} is {state}.", args.package, args.version))
    }
}

fn shown(package: &Package) -> String {
    let mut lines = vec![format!("{}  {}", package.name, package.description)];
    lines.extend(package.install.lines().map(str::to_owned));
    if !package.owners.is_empty() {
        lines.push(format!("owners: {}", package.owners.join(", ")));
    }
    if !package.collaborators.is_empty() {
        lines.push(format!("collaborators: {}", package.collaborators.join(", ")));
    }
    lines.extend(package.details.iter().map(|it| format!("{}: {}", it.label, it.value)));
    for version in &package.versions {
        let state = match (version.kept_until, &version.yanked) {
            (Some(until), _) => format!("  deleted, kept until {}", date_time(until)),
            (None, Some(reason)) => format!("  yanked {reason}"),
            (None, None) if version.draft => "  draft".to_owned(),
            (None, None) => match (&version.blocked, version.excepted_until) {
                (Some(reason), _) => format!("  blocked: {reason}"),
                (None, Some(until)) => format!("  under an exception until {}", date_time(until)),
                (None, None) => String::new(),
            },
        };
        let (published, by) = (date_time(version.published), &version.by);
        lines.extend([String::new(), format!("{}  {published}  by {by}{state}", version.version)]);
        for file in &version.files {
            lines.push(format!("  {}  {}  {}", file.digest, bytes(file.size), file.path));
        }
    }
    if package.more > 0 {
        lines.extend([String::new(), format!("{} older versions are not shown.", package.more)]);
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}

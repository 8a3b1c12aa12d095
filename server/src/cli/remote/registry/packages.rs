//! The commands about packages.

use coffer_mgmt_api::{DeletePackage, GetPackage, ListPackages, RestorePackage, YankPackage};
use coffer_package_types::{Package, PackageLine};
use coffer_types::{PackageFormat, RepositoryName};

use super::{RegistryArgs, VersionArgs, one_line};
use crate::cli::table::table;
use crate::failure::Failure;

use crate::units::{bytes, date_time};

impl RegistryArgs {
    pub(super) fn search(
        &self,
        text: &str,
        repository: Option<RepositoryName>,
    ) -> Result<(), Failure> {
        let found = self.call(&(), &ListPackages { text: text.to_owned(), repository })?;
        let row = |PackageLine { repository, name, latest, description }: &PackageLine| {
            [repository.as_str(), name, latest, description].map(one_line)
        };
        let header = ["REPOSITORY", "NAME", "LATEST", "DESCRIPTION"];
        let end = match (found.more, found.packages.is_empty()) {
            (true, _) => "More packages match: narrow the search.\n",
            (false, true) => "No packages found.\n",
            (false, false) => "",
        };
        self.print(&found, || table(header, found.packages.iter().map(row)) + end)
    }

    pub(super) fn package(&self, repository: &RepositoryName, name: &str) -> Result<(), Failure> {
        if self.is_declarative(repository) {
            return self.show_artifacts(repository, name);
        }
        let package = self.call(repository, &GetPackage { name: name.to_owned(), new: false })?;
        self.print(&package, || shown(&package))
    }

    pub(super) fn yank(&self, args: &VersionArgs, reason: Option<String>) -> Result<(), Failure> {
        let state = if reason.is_some() { "yanked" } else { "no longer yanked" };
        let (name, version) = (args.package.clone(), args.version.clone());
        self.call(&args.name, &YankPackage { name, version, reason })?;
        self.is(args, state)
    }

    pub(super) fn remove(&self, args: &VersionArgs) -> Result<(), Failure> {
        let (name, version) = (args.package.clone(), args.version.clone());
        self.call(&args.name, &DeletePackage { name, version })?;
        if self.is_declarative(&args.name) {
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

    /// A failure counts as no: the command's own call reports it.
    fn is_declarative(&self, repository: &RepositoryName) -> bool {
        self.find(repository).is_ok_and(|found| found.format == PackageFormat::Declarative)
    }

    fn is(&self, args: &VersionArgs, state: &str) -> Result<(), Failure> {
        self.done(&format!("{} {} is {state}.", args.package, args.version))
    }
}

fn shown(package: &Package) -> String {
    let mut lines =
        vec![format!("{}  {}", package.name, package.description), package.install.clone()];
    if !package.owners.is_empty() {
        lines.push(format!("owners: {}", package.owners.join(", ")));
    }
    for version in &package.versions {
        let state = match (version.kept_until, &version.yanked) {
            (Some(until), _) => format!("  deleted, kept until {}", date_time(until)),
            (None, Some(reason)) => format!("  yanked {reason}"),
            (None, None) => String::new(),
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

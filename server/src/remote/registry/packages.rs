//! The commands about packages.

use std::fmt::Write;
use std::io::Write as _;
use std::time::Duration;

use coffer_mgmt_api::{
    CreateAccessKey, DeletePackage, GetPackage, ListPackages, RestorePackage, TryAccess,
    YankPackage,
};
use coffer_runtime::SystemClock;
use coffer_types::package::{Package, PackageLine};
use coffer_types::{Clock, RepositoryName, UserName};

use super::{RegistryArgs, Which};
use crate::failure::Failure;
use crate::output::utc;
use crate::page::bytes;

impl RegistryArgs {
    pub(super) fn search(
        &self,
        text: &str,
        repository: Option<RepositoryName>,
    ) -> Result<(), Failure> {
        let found = self.call(&(), &ListPackages { text: text.to_owned(), repository })?;
        let line = |PackageLine { repository, name, latest, description }: &PackageLine| {
            format!("{repository}  {name}  {latest}  {}\n", description.replace('\n', " "))
        };
        let end = match (found.more, found.packages.is_empty()) {
            (true, _) => "There are more: search for a longer part of the name.\n",
            (false, true) => "No package was found.\n",
            (false, false) => "",
        };
        self.print(&found, || found.packages.iter().map(line).collect::<String>() + end)
    }

    pub(super) fn package(&self, repository: &RepositoryName, name: &str) -> Result<(), Failure> {
        let package = self.call(repository, &GetPackage { name: name.to_owned(), new: false })?;
        self.print(&package, || shown(&package))
    }

    pub(super) fn yank(&self, which: &Which, reason: Option<String>) -> Result<(), Failure> {
        let state = if reason.is_some() { "yanked" } else { "not yanked any more" };
        let (name, version) = (which.package.clone(), which.version.clone());
        self.call(&which.name, &YankPackage { name, version, reason })?;
        self.is(which, state)
    }

    pub(super) fn remove(&self, which: &Which) -> Result<(), Failure> {
        let (name, version) = (which.package.clone(), which.version.clone());
        self.call(&which.name, &DeletePackage { name, version })?;
        self.is(which, "deleted; for a while, coffer registry restore brings it back")
    }

    pub(super) fn restore(&self, which: &Which, digest: Option<String>) -> Result<(), Failure> {
        let (name, version) = (which.package.clone(), which.version.clone());
        self.call(&which.name, &RestorePackage { name, version, digest })?;
        self.is(which, "restored")
    }

    fn is(&self, which: &Which, state: &str) -> Result<(), Failure> {
        self.done(&format!("{} {} is {state}.", which.package, which.version))
    }

    pub(super) fn token(
        &self,
        (repository, name): (&RepositoryName, &str),
        days: u16,
        user: Option<UserName>,
    ) -> Result<(), Failure> {
        let package = self.call(repository, &GetPackage { name: name.to_owned(), new: true })?;
        let ends = SystemClock::new().wall().plus(Duration::from_hours(24 * u64::from(days)));
        let about = format!("Publishes {repository}/{}", package.name).chars().take(200).collect();
        let policy: serde_json::Value = serde_json::from_str(&package.policy).unwrap_or_default();
        let resource = policy["Statement"][0]["Resource"].as_str().unwrap_or_default().to_owned();
        let (ends, policy, replaces) = (Some(ends), Some(package.policy), Vec::new());
        let key = self.call(&(), &CreateAccessKey { user, about, ends, policy, replaces })?;
        let (who, action) = (key.access_key.to_string(), "coffer:PublishPackage".to_owned());
        // A key is never allowed more than its user. Not everybody may ask, so this is only a hint.
        let tried = self.call(&(), &TryAccess { who, action, resource });
        if tried.is_ok_and(|tried| !tried.allowed) {
            let _ = writeln!(
                std::io::stderr(),
                "coffer: this token cannot publish until its user has a policy that allows it"
            );
        }
        self.print(&key, || format!("{}:{}\n", key.access_key, key.secret_key.expose()))
    }
}

fn shown(package: &Package) -> String {
    let mut text = format!("{}  {}\n{}\n", package.name, package.description, package.install);
    if !package.owners.is_empty() {
        let _ = writeln!(text, "owners: {}", package.owners.join(", "));
    }
    for version in &package.versions {
        let state = match (version.kept_until, &version.yanked) {
            (Some(until), _) => format!("  deleted, kept until {}", utc(until)),
            (None, Some(reason)) => format!("  yanked {reason}"),
            (None, None) => String::new(),
        };
        let (published, by) = (utc(version.published), &version.by);
        let _ = writeln!(text, "\n{}  {published}  by {by}{state}", version.version);
        for file in &version.files {
            let _ = writeln!(text, "  {}  {}  {}", file.digest, bytes(file.size), file.path);
        }
    }
    if package.more > 0 {
        let _ = writeln!(text, "\n{} older ones are left out.", package.more);
    }
    text
}

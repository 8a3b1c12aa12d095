//! The kinds of packages that a repository can hold, and how packages of all kinds are shown to
//! people.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::{RepositoryName, Timestamp};

/// Which clients a repository serves. The order is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum PackageFormat {
    /// Plain files, by package and version.
    Files,
    /// Rust crates.
    Cargo,
    /// JavaScript packages.
    Npm,
    /// Python distributions.
    Pypi,
    /// Container images and other OCI artifacts.
    Oci,
    /// A format that a schema describes.
    Declarative,
}

impl PackageFormat {
    /// All of them.
    pub const ALL: [Self; 6] =
        [Self::Files, Self::Cargo, Self::Npm, Self::Pypi, Self::Oci, Self::Declarative];

    /// Its name in requests and on the command line.
    pub const fn as_str(self) -> &'static str {
        ["files", "cargo", "npm", "pypi", "oci", "declarative"][self as usize]
    }
}

impl fmt::Display for PackageFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for PackageFormat {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|format| format.as_str() == name);
        found.ok_or("the formats are files, cargo, npm, pypi, oci and declarative")
    }
}

/// What to paste into a shell so that a client uses a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Setup {
    /// The client, such as `cargo`.
    pub client: String,
    /// The lines. They expect the access key in the variables that `coffer env` sets.
    pub lines: String,
}

/// A package in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageLine {
    /// Where it is.
    pub repository: RepositoryName,
    /// Its name.
    pub name: String,
    /// The version that an installation would get.
    pub latest: String,
    /// What it says about itself.
    pub description: String,
}

/// A package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Package {
    /// Its name.
    pub name: String,
    /// What it says about itself.
    pub description: String,
    /// The command that installs it.
    pub install: String,
    /// Its README as HTML in which nothing runs or is loaded.
    pub readme: String,
    /// Who alone may change it; if nobody is named, policies decide.
    pub owners: Vec<String>,
    /// Its versions, or the tags of an image; the newest first.
    pub versions: Vec<PackageVersion>,
    /// How many older ones are left out.
    pub more: usize,
    /// The policy that narrows an access key to reading and publishing this package.
    pub policy: String,
}

/// A version of a package, or a tag of an image.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PackageVersion {
    /// The version, or the tag.
    pub version: String,
    /// When it was published.
    pub published: Timestamp,
    /// By whom.
    pub by: String,
    /// Why it is yanked or deprecated, if it is. The reason may be empty.
    pub yanked: Option<String>,
    /// If it is deleted: until when it can be brought back.
    pub kept_until: Option<Timestamp>,
    /// Its files. Of a tag: the manifests that it has named, the newest first.
    pub files: Vec<PackageFile>,
}

/// A file of a version, or a manifest that a tag has named.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageFile {
    /// Its key below the prefix of the repository.
    pub path: String,
    /// Its bytes.
    pub size: u64,
    /// Its digest, as in `sha256:9f86…`.
    pub digest: String,
    /// When it was published.
    pub published: Timestamp,
}

/// One step of verifying a repository, or of rendering it again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Checked {
    /// Packages that were looked at.
    pub packages: u64,
    /// Objects that were read, or written.
    pub objects: u64,
    /// Their bytes.
    pub bytes: u64,
    /// What is wrong, one sentence each.
    pub problems: Vec<String>,
    /// Where the next step begins; `None` at the end.
    pub next: Option<String>,
}

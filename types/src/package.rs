//! The kinds of packages that a repository can hold.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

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
    /// Zig packages.
    Zig,
    /// Artifacts of Maven and Gradle.
    Maven,
    /// Go modules.
    Go,
    /// Helm charts.
    Helm,
    /// Packages for apt.
    Debian,
    /// Packages for dnf and zypper.
    Rpm,
    /// Packages for .NET.
    Nuget,
    /// Packages for conda and mamba.
    Conda,
    /// Models and data sets for the clients of the Hugging Face Hub.
    Huggingface,
}

impl PackageFormat {
    /// All of them.
    pub const ALL: [Self; 15] = [
        Self::Files,
        Self::Cargo,
        Self::Npm,
        Self::Pypi,
        Self::Oci,
        Self::Declarative,
        Self::Zig,
        Self::Maven,
        Self::Go,
        Self::Helm,
        Self::Debian,
        Self::Rpm,
        Self::Nuget,
        Self::Conda,
        Self::Huggingface,
    ];

    /// Its name in requests and on the command line.
    pub const fn as_str(self) -> &'static str {
        [
            "files",
            "cargo",
            "npm",
            "pypi",
            "oci",
            "declarative",
            "zig",
            "maven",
            "go",
            "helm",
            "debian",
            "rpm",
            "nuget",
            "conda",
            "huggingface",
        ][self as usize]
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
        found.ok_or("the formats are files, cargo, npm, pypi, oci, maven, go, helm, debian, rpm, nuget, conda, huggingface, zig and declarative")
    }
}

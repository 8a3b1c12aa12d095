//! Packages and versions of any format.

use coffer_types::{RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Advisory;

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
    /// The command that installs it; empty if every version is yanked, blocked, deleted or a draft.
    pub install: String,
    /// Its README as HTML in which nothing runs or is loaded.
    pub readme: String,
    /// Who alone may change it; if nobody is named, policies decide.
    pub owners: Vec<String>,
    /// Who else may publish and deprecate its versions.
    pub collaborators: Vec<String>,
    /// Its versions, or the tags of an image; the newest first.
    pub versions: Vec<PackageVersion>,
    /// How many older ones are left out.
    pub more: usize,
    /// The policy that narrows an access key to reading and publishing this package.
    pub policy: String,
    /// Hashes, the signer and the like of its latest version.
    pub details: Vec<PackageDetail>,
    /// What to paste into a manifest to depend on it. The label is the manifest's file name.
    pub snippet: Option<PackageDetail>,
    /// What the caller may do with it here.
    #[serde(default)]
    pub rights: PackageRights,
    /// The hosted repositories to which policies let the caller copy its versions.
    #[serde(default, rename = "copyTargets", skip_serializing_if = "Vec::is_empty")]
    pub copy_targets: Vec<RepositoryName>,
}

/// What policies and roles let a caller do with a package. A read-only repository allows nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageRights {
    /// Publish and yank versions.
    pub publish: bool,
    /// Restore versions, and assign roles.
    pub manage: bool,
    /// Delete versions.
    pub delete: bool,
}

/// A value with a label.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageDetail {
    /// What it is.
    pub label: String,
    /// Plain text.
    pub value: String,
}

/// A version of a package, or a tag of an image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Its release notes, as HTML in which nothing runs or is loaded. Only the 20 newest versions
    /// have them.
    pub notes: String,
    /// Whether it is a draft, which only the package's publishers see.
    pub draft: bool,
    /// Why a cache does not serve it, if a rule blocks it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blocked: Option<String>,
    /// Until when exceptions keep its advisories from blocking it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub excepted_until: Option<Timestamp>,
    /// The advisories of a cache that affect it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advisories: Vec<Advisory>,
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
    /// The versions, tags and manifests that a purge would remove, if it is a dry run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub listed: Vec<String>,
    /// Where the next step begins; `None` at the end.
    pub next: Option<String>,
}

/// A tag and its target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ArtifactTag {
    /// The tag.
    pub tag: String,
    /// The version that it names.
    pub version: String,
    /// The variant that it names; empty if there is none.
    pub variant: String,
}

//! Repositories, and the packages in them. Package tools have their own protocols, on the S3 port.

pub use coffer_package_types::ChangeRepository;
use coffer_package_types::{
    CleanupRules, PackageLine, RepositoryKind, RepositorySettings, RepositoryStatus, Setup, Sources,
};
use coffer_types::{AccountName, BucketName, PackageFormat, RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};

/// Lists the repositories of the caller's account that the caller can access.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListRepositories {}

/// Repositories, by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Repositories {
    /// The repositories.
    pub repositories: Vec<Repository>,
}

/// A repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent properties
pub struct Repository {
    /// Its name.
    pub name: RepositoryName,
    /// The package format.
    pub format: PackageFormat,
    /// The bucket that has its objects.
    pub bucket: BucketName,
    /// The key prefix of its objects.
    pub prefix: String,
    /// Whether anonymous users can read it.
    pub public: bool,
    /// Whether versions can be overwritten and tags moved.
    pub replace: bool,
    /// The maximum file size in bytes.
    pub largest_file: u64,
    /// Additional host names that serve it at their root.
    pub hosts: Vec<String>,
    /// When it was created.
    pub created: Timestamp,
    /// The URL for clients.
    pub url: String,
    /// Setup instructions for clients.
    pub setup: Vec<Setup>,
    /// The policy that narrows an access key to reading all packages of this repository.
    pub read_policy: String,
    /// Its presentation, publishing rules and limits.
    pub settings: RepositorySettings,
    /// The URL of its web pages, unless they are turned off.
    pub website_url: Option<String>,
    /// Whether bucket replication writes it, so that it is read-only here.
    pub replica: bool,
    /// Whether the caller may change its settings.
    #[serde(default)]
    pub may_administer: bool,
    /// Whether the caller may publish at least one package here.
    #[serde(default)]
    pub may_publish: bool,
    /// Whether it is hosted, a cache or a group.
    pub kind: RepositoryKind,
    /// Its upstream or its members. Only administrators see more than the members and the upstream's host.
    pub sources: Sources,
    /// What it deletes by itself.
    pub cleanup: CleanupRules,
    /// Its size and health. Only the list of repositories has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<RepositoryStatus>,
    /// After creating or changing it: the given entries of lists that may not match what they seem to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Promotes a replica, or demotes a repository to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetRepositoryReplica {
    /// Whether it accepts changes from bucket replication instead of from clients.
    pub replica: bool,
}

/// Creates a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateRepository {
    /// Its name.
    pub name: RepositoryName,
    /// The package format.
    pub format: PackageFormat,
    /// The bucket, which is created if it is missing; by default `packages`.
    #[serde(default)]
    pub bucket: Option<BucketName>,
    /// The key prefix; by default the name and a slash.
    #[serde(default)]
    pub prefix: Option<String>,
    /// Whether to adopt packages that exist under the prefix. Otherwise there must be none.
    #[serde(default)]
    pub take_over: bool,
    /// The settings that can be changed later.
    #[serde(default)]
    pub terms: ChangeRepository,
    /// The text of a declarative repository's schema; by default the built-in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema: Option<String>,
}

/// Deletes a repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteRepository {
    /// What to do with its objects. Required if it has packages.
    pub objects: Option<LeftObjects>,
    /// Go on although a lifecycle rule of the bucket will delete objects that are kept.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allow_expiry: bool,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Reserves a name that no repository has for an account, such as that of a deleted repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReserveRepositoryName {
    /// The only account that may then create a repository of this name.
    pub account: AccountName,
}

/// Counts what deleting a repository would affect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetRepositoryContents {}

/// What a repository holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RepositoryContents {
    /// The number of listed packages.
    pub packages: u64,
    /// The number of objects.
    pub objects: u64,
    /// Their size in bytes.
    pub bytes: u64,
    /// How many of them the bucket's lifecycle rules would expire without the repository.
    pub expiring: u64,
}

/// What to do with the objects of a deleted repository.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum LeftObjects {
    /// Keep them in the bucket.
    Keep,
    /// Delete them permanently.
    Delete,
}

/// Verifies the checksums and records of the next batch of artifacts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct VerifyRepository {
    /// `next` of the previous response.
    pub after: Option<String>,
}

/// Rebuilds the index files of the next batch of packages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ReindexRepository {
    /// `next` of the previous response.
    pub after: Option<String>,
}

/// Permanently removes the next batch of deleted versions, tags and manifests before they expire.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct PurgeRepository {
    /// `next` of the previous response.
    pub after: Option<String>,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Searches the packages that the caller can read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ListPackages {
    /// A substring of the name; empty for all.
    pub text: String,
    /// Only in this repository.
    pub repository: Option<RepositoryName>,
}

/// Lists the packages that have only deleted versions, which can still be restored. The latest
/// deletion comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListDeletedPackages {}

/// The first packages that were found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Packages {
    /// By repository; in each, the best match first.
    pub packages: Vec<PackageLine>,
    /// Whether there are more.
    pub more: bool,
}

/// Gets a package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetPackage {
    /// Its name.
    pub name: String,
    /// Accept a package that is not published yet, in order to create a key for it.
    #[serde(default)]
    pub new: bool,
}

/// Gets the platforms, layers and referrers of a container image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetImage {
    /// The image's name.
    pub name: String,
    /// A tag, or the digest of a manifest.
    pub reference: String,
}

/// Yanks a version: existing lock files keep working, but it is no longer selected. npm calls this
/// deprecating. Image tags cannot be yanked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct YankPackage {
    /// The package.
    pub name: String,
    /// The version.
    pub version: String,
    /// The reason, which may be empty; null unyanks.
    #[serde(deserialize_with = "Option::deserialize")]
    pub reason: Option<String>,
}

/// Deletes a version or a tag. It can be restored until it expires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeletePackage {
    /// The package.
    pub name: String,
    /// The version, or the tag.
    pub version: String,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Restores a deleted version, or an earlier target of a tag.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RestorePackage {
    /// The package.
    pub name: String,
    /// The version, or the tag.
    pub version: String,
    /// The digest of the manifest, or of a file of the version; by default the last that it had.
    #[serde(default)]
    pub digest: Option<String>,
}

/// Forgets the digests of deleted versions, so that they can be published with other contents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ForgetPackage {
    /// The package.
    pub name: String,
    /// The version, or the tag; null for all deleted ones.
    #[serde(deserialize_with = "Option::deserialize")]
    pub version: Option<String>,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Copies a version, with its attachments, to another repository or Debian suite. It needs
/// `coffer:ReadPackage` in the source and `coffer:PublishPackage` in the target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CopyPackage {
    /// The package.
    pub name: String,
    /// The version; for an image, a tag or a manifest digest.
    pub version: String,
    /// The repository that gets it. A group stands for its first hosted member.
    pub target: RepositoryName,
    /// The Debian suite that gets it; by default, each file keeps its suite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suite: Option<String>,
    /// The only Debian suite whose files are copied; by default, those of all suites are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_suite: Option<String>,
}

/// What a copy has done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct CopiedPackage {
    /// The hosted repository that has the version now.
    pub repository: RepositoryName,
    /// False if all of it was there already.
    pub changed: bool,
    /// Whether it has replaced other contents, or moved an image's tag.
    pub replaced: bool,
    /// The bytes of the files that could not be shared with the source.
    pub bytes_written: u64,
    /// What the caller should know although the copy has succeeded.
    pub warning: Option<String>,
}

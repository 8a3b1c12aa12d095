//! Repositories, and the packages in them. Package tools have their own protocols, on the S3 port.

use coffer_types::package::{PackageLine, Setup};
use coffer_types::{BucketName, PackageFormat, RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};

/// Asks for the repositories of the own account in which the sender may do anything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListRepositories {}

/// Repositories, by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Repositories {
    /// All of them.
    pub repositories: Vec<Repository>,
}

/// A repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Repository {
    /// Its name.
    pub name: RepositoryName,
    /// Which clients it serves.
    pub format: PackageFormat,
    /// The bucket that has its objects.
    pub bucket: BucketName,
    /// What their keys begin with.
    pub prefix: String,
    /// Whether everybody may read it.
    pub public: bool,
    /// Whether a version may be published again with other bytes, and a tag be moved.
    pub replace: bool,
    /// The most bytes of a file.
    pub largest_file: u64,
    /// Host names at whose root it answers, too.
    pub hosts: Vec<String>,
    /// When it was created.
    pub created: Timestamp,
    /// Where clients reach it.
    pub url: String,
    /// How they are set up.
    pub setup: Vec<Setup>,
    /// The policy that narrows an access key to reading all packages of this repository.
    #[serde(default)]
    pub read_policy: String,
}

/// Creates a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateRepository {
    /// Its name.
    pub name: RepositoryName,
    /// Which clients it serves.
    pub format: PackageFormat,
    /// The bucket, which is created if it is missing; by default `packages`.
    #[serde(default)]
    pub bucket: Option<BucketName>,
    /// What its keys begin with; by default its name and a slash.
    #[serde(default)]
    pub prefix: Option<String>,
    /// Whether to serve the packages that lie there already. Without this, there must be none.
    #[serde(default)]
    pub take_over: bool,
    /// What can be changed later.
    #[serde(default)]
    pub terms: ChangeRepository,
}

/// Changes a repository. What is left out stays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeRepository {
    /// Whether everybody may read it. At first nobody may.
    pub public: Option<bool>,
    /// Whether versions may be replaced. At first only tags of images may.
    pub replace: Option<bool>,
    /// The most bytes of a file: a number, or a text such as `0.5 GiB`.
    #[serde(deserialize_with = "coffer_types::quantity::optional_size")]
    pub largest_file: Option<u64>,
    /// Host names at whose root it answers, too. Only the root account may set them.
    pub hosts: Option<Vec<String>>,
}

/// Deletes a repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct DeleteRepository {
    /// What becomes of its objects. Without this, it must not have packages.
    pub objects: Option<LeftObjects>,
}

/// What becomes of the objects of a repository.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum LeftObjects {
    /// They stay in the bucket.
    Keep,
    /// They are deleted for good.
    Delete,
}

/// Hashes the next artifacts again, and compares the records with the objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct VerifyRepository {
    /// `next` of the step before.
    pub after: Option<String>,
}

/// Renders what clients read of the next packages again, from their records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ReindexRepository {
    /// `next` of the step before.
    pub after: Option<String>,
}

/// Removes the next of the deleted versions, tags and manifests for good, before their time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct PurgeRepository {
    /// `next` of the step before.
    pub after: Option<String>,
}

/// Searches the packages that the sender may read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ListPackages {
    /// A part of the name; empty for all.
    pub text: String,
    /// Only in this repository.
    pub repository: Option<RepositoryName>,
}

/// The first packages that were found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Packages {
    /// By repository; in each, the best match first.
    pub packages: Vec<PackageLine>,
    /// Whether there are more.
    pub more: bool,
}

/// Asks for a package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetPackage {
    /// Its name.
    pub name: String,
    /// Whether it may be one that is not published yet, for which a key is to be made.
    #[serde(default)]
    pub new: bool,
}

/// Yanks a version: it stays for those who have chosen it, but is not chosen any more. npm calls
/// this deprecating. Tags of images cannot be yanked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct YankPackage {
    /// The package.
    pub name: String,
    /// The version.
    pub version: String,
    /// Why, which may be empty; `null` undoes it.
    #[serde(deserialize_with = "Option::deserialize")]
    pub reason: Option<String>,
}

/// Deletes a version or a tag. It can be brought back for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeletePackage {
    /// The package.
    pub name: String,
    /// The version, or the tag.
    pub version: String,
}

/// Brings a deleted version back, or lets a tag name again what it has named before.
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

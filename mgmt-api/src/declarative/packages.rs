//! The packages of a declarative repository, as its schema's `packages` section defines them.

use std::collections::BTreeMap;

pub use coffer_package_types::ArtifactTag;
use coffer_package_types::PackageRights;
use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Gets the artifacts and tags of a package in a declarative repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetArtifacts {
    /// The package, such as `acme/firmware`.
    pub name: String,
}

/// A package of a declarative repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_field_names, reason = "a list has the same name in every response")]
pub struct Artifacts {
    /// Its normalized name.
    pub name: String,
    /// The description of its latest version.
    pub description: String,
    /// Its latest version; empty if there is none.
    pub latest: String,
    /// One entry per version and variant, the highest version first.
    pub artifacts: Vec<Artifact>,
    /// Whether lower versions are left out.
    pub more: bool,
    /// Its tags, by name.
    pub tags: Vec<ArtifactTag>,
    /// Whether later tags are left out.
    pub more_tags: bool,
    /// The policy that narrows an access key to reading and publishing this package.
    pub policy: String,
    /// What the caller may do with it here.
    #[serde(default)]
    pub rights: PackageRights,
}

/// One variant of one version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Artifact {
    /// The version.
    pub version: String,
    /// The variant; empty if it has none.
    pub variant: String,
    /// The digest of its file, as in `sha256:9f86…`.
    pub digest: String,
    /// The size of its file in bytes.
    pub size: u64,
    /// When it was published, if the schema records that.
    pub published: Option<Timestamp>,
    /// Who published it; empty if the schema does not record that.
    pub by: String,
    /// Its description.
    pub description: String,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// Where clients download it; empty if the schema has no fetch route.
    pub url: String,
}

/// Gets what a publisher has to fill in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetPublishForm {}

/// The inputs of a repository's publish and tag routes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PublishForm {
    /// Whether the schema has a publish route.
    pub can_publish: bool,
    /// Whether the schema has a tag route.
    pub can_tag: bool,
    /// The path fields of the publish route, in order.
    pub fields: Vec<String>,
    /// How fields form the name of a package, such as `{namespace}/{name}`.
    pub package_name: String,
}

/// Creates or moves a tag, through the schema's tag route.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetArtifactTag {
    /// The package.
    pub name: String,
    /// The tag.
    pub tag: String,
    /// The version that it shall name.
    pub version: String,
    /// The variant; may be empty if the version has only one.
    #[serde(default)]
    pub variant: String,
}

/// Deletes a tag permanently.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteArtifactTag {
    /// The package.
    pub name: String,
    /// The tag.
    pub tag: String,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Deletes one variant of a version permanently. A tagged one cannot be deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteArtifact {
    /// The package.
    pub name: String,
    /// The version.
    pub version: String,
    /// The variant; empty if it has none.
    #[serde(default)]
    pub variant: String,
}

/// Publishes the sample packages and tags that are missing, through the schema's routes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct LoadSamples {}

/// What became of each sample.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LoadedSamples {
    /// The sample artifacts.
    pub artifacts: Vec<LoadedSample>,
    /// The sample tags.
    pub tags: Vec<LoadedSample>,
}

/// A sample artifact or tag.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LoadedSample {
    /// The package.
    pub name: String,
    /// The version.
    pub version: String,
    /// The variant.
    pub variant: String,
    /// The tag; empty for an artifact.
    pub tag: String,
    /// The digest of the stored artifact.
    pub digest: String,
    /// Whether it is new. What existed already is left as it is.
    pub created: bool,
}

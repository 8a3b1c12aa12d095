//! Tags of buckets and objects.

use coffer_types::ObjectKey;
use serde::{Deserialize, Serialize};

/// A tag.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Tag {
    /// 1 to 128 characters, unique among the tags.
    pub key: String,
    /// At most 256 characters.
    #[serde(default)]
    pub value: String,
}

/// Replaces the tags of the bucket in the path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketTags {
    /// At most 50 tags.
    pub tags: Vec<Tag>,
}

/// Removes all tags of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteBucketTags {}

/// Replaces the tags of an object. This adds no version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetObjectTags {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
    /// At most 10 tags.
    pub tags: Vec<Tag>,
}

/// Removes all tags of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteObjectTags {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
}

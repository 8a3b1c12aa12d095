//! Requests and responses about objects. Object data is transferred with the S3 API, under
//! [`S3_PATH`](crate::S3_PATH).

use coffer_types::{ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Versioning;

/// Lists the folders and objects directly under a prefix, sorted by key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListObjects {
    /// The key prefix. Keys with a further `/` after it are grouped into folders.
    #[serde(default)]
    pub prefix: String,
    /// `next` of the previous page.
    #[serde(default)]
    pub after: Option<String>,
    /// Includes deleted objects that still have versions.
    #[serde(default)]
    pub deleted: bool,
}

/// A page of a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Objects {
    /// At most 200 folders and objects, by key.
    pub entries: Vec<Entry>,
    /// The bucket's versioning state, for users who may list only a prefix.
    pub versioning: Versioning,
    /// The value of `after` for the next page; null after the last one.
    pub next: Option<String>,
}

/// An entry of a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Entry {
    /// A folder: a common prefix that ends in `/`.
    Folder(String),
    /// An object.
    Object(ListedObject),
}

/// For fields: utoipa describes a type that is spelled `Object` as an untyped JSON object.
pub(crate) type ListedObject = Object;

/// An object in a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Object {
    /// Its key.
    pub key: ObjectKey,
    /// Its size in bytes.
    pub size: u64,
    /// When it was written, or deleted.
    pub modified: Timestamp,
    /// Whether its latest version is a delete marker.
    pub deleted: bool,
    /// The ID of the version that was current, in a search with `asOf`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version_id: Option<String>,
}

/// Lists the versions of one key, the newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListVersions {
    /// The key.
    pub key: ObjectKey,
    /// `next` of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of versions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Versions {
    /// At most 200.
    pub versions: Vec<Version>,
    /// The value of `after` for the next page; null after the last one.
    pub next: Option<String>,
}

/// A version of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Version {
    /// The version ID.
    pub id: String,
    /// Whether it is the latest version.
    pub latest: bool,
    /// Whether it is a delete marker, which has no data.
    pub delete_marker: bool,
    /// Its size in bytes.
    pub size: u64,
    /// When it was written.
    pub modified: Timestamp,
}

/// Restores a previous version by copying it over the latest one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RestoreVersion {
    /// The key.
    pub key: ObjectKey,
    /// The version ID.
    pub version: String,
}

/// Deletes objects or specific versions. In a versioned bucket a deleted object can be restored;
/// deleting a version is permanent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteObjects {
    /// At most 1,000.
    pub objects: Vec<Doomed>,
    /// Also deletes versions under retention in governance mode. Requires
    /// `s3:BypassGovernanceRetention`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bypass_governance: bool,
}

/// An object or version to delete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Doomed {
    /// The key.
    pub key: ObjectKey,
    /// A version ID; absent to delete the object.
    #[serde(default)]
    pub version: Option<String>,
}

/// The result of a delete. Everything that is not listed was deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Deleted {
    /// What could not be deleted.
    pub failed: Vec<NotDeleted>,
}

/// An object that could not be deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct NotDeleted {
    /// The key.
    pub key: ObjectKey,
    /// The reason.
    pub detail: String,
    /// The error's code, such as `ObjectLocked`.
    pub code: String,
    /// Whether only a retention in governance mode prevents it, which `bypassGovernance` overrides.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bypassable: bool,
}

/// Lists incomplete multipart uploads by key, and those of one key oldest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListUploads {
    /// Only the uploads of keys with this prefix.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub prefix: String,
    /// Only the uploads of this key.
    #[serde(default)]
    pub key: Option<ObjectKey>,
    /// `next` of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of incomplete multipart uploads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Uploads {
    /// At most 200.
    pub uploads: Vec<Upload>,
    /// The value of `after` for the next page; null after the last one.
    pub next: Option<String>,
}

/// An upload that was neither completed nor aborted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Upload {
    /// The upload ID.
    pub id: String,
    /// The key.
    pub key: ObjectKey,
    /// When it was initiated.
    pub begun: Timestamp,
    /// The total size of its parts; null if the caller cannot list them.
    pub bytes: Option<u64>,
    /// Whether the caller may abort it.
    pub can_abort: bool,
}

/// Lists the parts of an incomplete multipart upload, by part number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListParts {
    /// The key.
    pub key: ObjectKey,
    /// The upload ID.
    pub upload: String,
    /// Only parts with larger numbers.
    #[serde(default)]
    pub after: u16,
}

/// A page of parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Parts {
    /// At most 1,000.
    pub parts: Vec<Part>,
    /// Whether there are more.
    pub more: bool,
}

/// A part of an incomplete multipart upload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Part {
    /// Its number, from 1.
    pub number: u16,
    /// Its size in bytes.
    pub size: u64,
    /// Its ETag, which is needed to complete the upload.
    pub etag: String,
    /// The CRC-64/NVME of its bytes as 16 hexadecimal digits, unless the upload has another
    /// checksum.
    pub crc64nvme: Option<String>,
}

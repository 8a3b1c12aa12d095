//! Requests and answers about objects. Their bytes are not here: they are read and written below
//! [`S3_PATH`](crate::S3_PATH), as any S3 client does it.

use coffer_types::{ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Versioning;

/// Lists what is directly below a prefix, by key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListObjects {
    /// What the keys begin with. Keys that have another `/` after it are one folder.
    #[serde(default)]
    pub prefix: String,
    /// [`Objects::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
    /// Whether to list deleted objects as well, as far as versions of them are left.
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
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// One line of a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum Entry {
    /// What all keys in it begin with; it ends in `/`.
    Folder(String),
    /// An object.
    Object(Object),
}

/// An object, as its current version is.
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
    /// Whether it was deleted, and only its versions are left.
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
    /// [`Versions::next`] of the previous page.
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
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// A version of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Version {
    /// Its id, as S3 clients name it.
    pub id: String,
    /// Whether it is the newest.
    pub latest: bool,
    /// Whether it only says that the object was deleted. Such a version has no bytes.
    pub delete_marker: bool,
    /// Its size in bytes.
    pub size: u64,
    /// When it was written.
    pub modified: Timestamp,
}

/// Makes an old version the newest again. The old one stays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RestoreVersion {
    /// The key.
    pub key: ObjectKey,
    /// The id of the version.
    pub version: String,
}

/// Deletes objects, or versions of them. Where versions are kept, a deleted object can be restored,
/// and a deleted version cannot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteObjects {
    /// At most 1,000.
    pub objects: Vec<Doomed>,
}

/// What to delete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Doomed {
    /// The key.
    pub key: ObjectKey,
    /// The id of one version; `None` for the object.
    #[serde(default)]
    pub version: Option<String>,
}

/// The answer to [`DeleteObjects`]: all others are deleted.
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
    /// Why.
    pub detail: String,
}

/// Lists the open uploads of one key, the oldest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListUploads {
    /// The key.
    pub key: ObjectKey,
    /// [`Uploads::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of open uploads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Uploads {
    /// At most 200.
    pub uploads: Vec<Upload>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// An upload that was neither completed nor aborted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Upload {
    /// Its id, as S3 clients name it.
    pub id: String,
    /// When it began.
    pub begun: Timestamp,
}

/// Lists the parts that an open upload has, by number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListParts {
    /// The key.
    pub key: ObjectKey,
    /// The id of the upload.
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

/// A part of an open upload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Part {
    /// Its number, from 1.
    pub number: u16,
    /// Its size in bytes.
    pub size: u64,
    /// Its entity tag, which completes the upload.
    pub etag: String,
    /// The CRC-64/NVME of its bytes as 16 hexadecimal digits, unless the upload has another
    /// checksum.
    pub crc64nvme: Option<String>,
}

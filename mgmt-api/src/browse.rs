//! Requests and responses of the object browser: selections, search, details and zip downloads.
//!
//! Requests that read many keys stop at a limit and return a cursor. Cursors are opaque and hold no
//! state on the server, so a client pages back by reusing the cursor of an earlier page.

use std::collections::BTreeMap;

use coffer_types::{ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{Acl, Encryption, Entry, Expiration, LegalHold, Retention, Tag, Versioning};

/// The most keys, prefixes and versions of one [`Selection`], together.
pub const SELECTION_ITEMS_MAX: usize = 1_000;
/// The route of [`ZipDownload::url`]. It returns `application/zip`, so it is not in the table.
pub const DOWNLOAD_PATH: &str = "/api/v1/downloads/{download}";
/// The headers that [`UpdateMetadata`] can set.
pub const EDITABLE_HEADERS: [&str; 6] = [
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-type",
    "expires",
];

/// Objects of one bucket. Items that overlap count once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Selection {
    /// What every selected key starts with, usually the open folder. It is removed from the names
    /// of zip entries, and replaced by the destination prefix in a copy or move.
    #[serde(default)]
    pub base: String,
    /// Full keys of objects.
    #[serde(default)]
    pub keys: Vec<ObjectKey>,
    /// Full prefixes. Each selects every key that starts with it; `""` selects the whole bucket.
    #[serde(default)]
    pub prefixes: Vec<String>,
    /// Specific versions. They can be counted, downloaded, copied and permanently deleted.
    #[serde(default)]
    pub versions: Vec<SelectedVersion>,
    /// Full keys of objects that are left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except_keys: Vec<ObjectKey>,
    /// Full prefixes whose keys are left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except_prefixes: Vec<String>,
}

/// One version in a [`Selection`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SelectedVersion {
    /// The object key.
    pub key: ObjectKey,
    /// The version ID.
    pub version_id: String,
}

/// Counts a selection. One request scans at most 100,000 keys or versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CountObjects {
    /// What to count.
    pub selection: Selection,
    /// Counts all versions and delete markers, as a permanent delete would remove them.
    #[serde(default)]
    pub all_versions: bool,
    /// Counts the objects that existed at this time.
    #[serde(default)]
    pub as_of: Option<Timestamp>,
    /// Counts the deleted objects that a `restore` without `asOf` would bring back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_deleted: bool,
    /// `next` of the previous response.
    #[serde(default)]
    pub cursor: Option<String>,
}

/// What one request counted. Add up the responses until `next` is null.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ObjectCount {
    /// Objects. With `allVersions`, those whose latest version is not a delete marker.
    pub objects: u64,
    /// Versions that hold data. Without `allVersions`, one per object.
    pub versions: u64,
    /// Delete markers; 0 without `allVersions`.
    pub delete_markers: u64,
    /// The size of the counted versions in bytes.
    pub bytes: u64,
    /// The bucket's versioning state, which decides whether a delete can be undone.
    pub versioning: Option<Versioning>,
    /// An opaque value for the `countedAt` of a job. Use that of the first response.
    #[serde(default)]
    pub counted_at: Option<String>,
    /// The cursor that continues the count; null if it is complete.
    pub next: Option<String>,
}

/// Searches and sorts the objects under a prefix, now or at an earlier time. One request scans at
/// most 100,000 keys or versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SearchObjects {
    /// The folder to search in.
    #[serde(default)]
    pub prefix: String,
    /// Includes subfolders. The results are then objects only.
    #[serde(default)]
    pub recursive: bool,
    /// Text that the key contains after the prefix, in any case.
    #[serde(default)]
    pub contains: Option<String>,
    /// Text that the name, which follows the key's last `/`, starts with, in any case.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name_prefix: Option<String>,
    /// Text that the key ends with, in any case. Folders never match.
    #[serde(default)]
    pub suffix: Option<String>,
    /// The minimum size in bytes, inclusive. Folders never match a size or a date.
    #[serde(default)]
    pub min_size: Option<u64>,
    /// The maximum size in bytes, inclusive.
    #[serde(default)]
    pub max_size: Option<u64>,
    /// Only objects modified at or after this time.
    #[serde(default)]
    pub modified_after: Option<Timestamp>,
    /// Only objects modified before this time.
    #[serde(default)]
    pub modified_before: Option<Timestamp>,
    /// The sort column. By size or date, folders come first.
    #[serde(default)]
    pub sort: SortBy,
    /// Reverses the order.
    #[serde(default)]
    pub descending: bool,
    /// Lists the bucket as it was at this time. Requires `s3:ListBucketVersions`.
    #[serde(default)]
    pub as_of: Option<Timestamp>,
    /// Includes deleted objects that still have versions. Requires `s3:ListBucketVersions`.
    #[serde(default)]
    pub deleted: bool,
    /// `next` of an earlier response to the same search.
    #[serde(default)]
    pub cursor: Option<String>,
}

/// The column that search results are sorted by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum SortBy {
    /// The key, in UTF-8 byte order.
    #[default]
    Name,
    /// The size.
    Size,
    /// The time of the last modification.
    Modified,
}

/// A page of search results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SearchResults {
    /// At most 200 folders and objects. A page can be empty and still have a `next`.
    pub entries: Vec<Entry>,
    /// The bucket's versioning state.
    pub versioning: Versioning,
    /// Like the bucket's `allowedActions`, but only objects under the prefix count.
    pub allowed_actions: Vec<String>,
    /// With `deleted`: the listed folders that hold only deleted objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deleted_folders: Vec<String>,
    /// The cursor of the next page; null after the last one.
    pub next: Option<String>,
    /// How many keys or versions this request scanned.
    pub scanned: u64,
    /// False if the scan limit was reached. In any order but ascending by name, results are then
    /// sorted only within the scanned keys; after their last page, `next` moves on to the rest.
    pub complete: bool,
    /// The last key scanned, if the scan is not complete.
    pub stopped_at: Option<String>,
}

/// Gets the properties and metadata of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetObjectDetails {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
}

/// The properties and metadata of one version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent facts, each a JSON field
pub struct ObjectDetails {
    /// The object key.
    pub key: ObjectKey,
    /// The version ID; `"null"` if it was written without versioning.
    pub version_id: String,
    /// Whether it is the latest version.
    pub latest: bool,
    /// The size in bytes.
    pub size: u64,
    /// When it was written.
    pub modified_at: Timestamp,
    /// The entity tag, without quotes.
    pub etag: String,
    /// The S3 storage class, such as `STANDARD`.
    pub storage_class: String,
    /// Checksums in base64, by algorithm: `CRC32`, `CRC64NVME`, `SHA256` and so on.
    pub checksums: BTreeMap<String, String>,
    /// Whether the checksums cover the checksums of the parts rather than the object's bytes.
    pub composite_checksums: bool,
    /// The number of parts; 0 unless it came from a multipart upload.
    pub parts: u16,
    /// Content headers such as `content-type`, by lower-case name.
    pub headers: BTreeMap<String, String>,
    /// User-defined metadata, by lower-case name without `x-amz-meta-`.
    pub metadata: BTreeMap<String, String>,
    /// The value of `x-amz-website-redirect-location`, if the object has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redirect_location: Option<String>,
    /// Identifies this state of the object, for a metadata update.
    pub revision: String,
    /// The tags; null if the caller may not read them.
    pub tags: Option<Vec<Tag>>,
    /// Whether the bucket has object lock, so that a retention or a legal hold can be set.
    pub lockable: bool,
    /// Whether the caller may read the retention.
    pub may_read_retention: bool,
    /// Whether the caller may read the legal hold.
    pub may_read_legal_hold: bool,
    /// The retention, which may have ended; null if there is none or the caller may not read it.
    pub retention: Option<Retention>,
    /// The legal hold; null if there never was one or the caller may not read it.
    pub legal_hold: Option<LegalHold>,
    /// The ACL; null if the caller may not read it.
    pub acl: Option<Acl>,
    /// The encryption; null if it is not encrypted.
    pub encryption: Option<Encryption>,
    /// When a lifecycle rule expires it, if one does.
    pub expiration: Option<Expiration>,
    /// Where its data is, if it is in a tier or was restored from one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tier: Option<ObjectTier>,
}

/// Where the data of a version of a tier is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum ObjectTier {
    /// In the tier, from which it is read.
    InTier,
    /// On its way back to the drives.
    Restoring,
    /// On the drives, until it returns to the tier at this time.
    RestoredUntil(Timestamp),
}

/// Keeps a version of a tier on the drives for some days. A version in no tier stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RestoreFromTier {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
    /// For how many days from now, from 1 to 30,000.
    pub days: u32,
}

/// Replaces the content headers and user-defined metadata of an object by copying it onto itself.
/// With versioning enabled, this adds a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UpdateMetadata {
    /// The object key.
    pub key: ObjectKey,
    /// `revision` of the details that were edited. If the object has changed since, the status is
    /// 409 and the code is `ObjectChanged`.
    pub revision: String,
    /// All content headers: `cache-control`, `content-disposition`, `content-encoding`,
    /// `content-language`, `content-type` and `expires`. Omitted ones are removed.
    pub headers: BTreeMap<String, String>,
    /// All user-defined metadata, at most 2 KiB. Omitted entries are removed.
    pub metadata: BTreeMap<String, String>,
}

/// Lists the files in a zip, tar or gzip-compressed tar archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListArchive {
    /// The key of the archive.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
}

/// The first entries of an archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ArchiveListing {
    /// At most 1,000 entries, in archive order.
    pub entries: Vec<ArchiveEntry>,
    /// False if the archive may have more entries.
    pub complete: bool,
}

/// A file or directory in an archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ArchiveEntry {
    /// Its path as the archive stores it.
    pub name: String,
    /// Its uncompressed size in bytes.
    pub size: u64,
    /// Whether it is a directory.
    pub directory: bool,
}

/// Checks that a selection can be downloaded as a zip file, and returns the URL to get it from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateZipDownload {
    /// What to download: at most 100,000 objects.
    pub selection: Selection,
    /// Downloads the objects as they were at this time.
    #[serde(default)]
    pub as_of: Option<Timestamp>,
}

/// A zip file that is ready to be streamed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ZipDownload {
    /// The path to GET on the management port, with the same user's session cookie or signed with
    /// the same access key. A browser can follow it as a plain link.
    pub url: String,
    /// The suggested file name.
    pub file_name: String,
    /// The number of objects.
    pub objects: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// The download must start before this time.
    pub expires_at: Timestamp,
}

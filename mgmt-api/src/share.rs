//! Share links and presigned URLs: creating, listing and revoking them.

use std::fmt;

use coffer_types::{AccessKeyId, BucketName, ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use crate::endpoint::At;
use crate::hidden::Hidden;

/// The lifetime of a share or presigned URL whose request names none: one day.
pub const SHARE_DEFAULT_SECONDS: u64 = 24 * 60 * 60;
/// The longest lifetime of a share: 90 days.
pub const SHARE_MAX_SECONDS: u64 = 90 * SHARE_DEFAULT_SECONDS;
/// The longest lifetime of a presigned URL, which Signature Version 4 sets: 7 days.
pub const PRESIGNED_MAX_SECONDS: u64 = 7 * SHARE_DEFAULT_SECONDS;

/// Identifies a share in lists and in the audit log: 16 hexadecimal digits. It does not open the
/// share.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(transparent)]
pub struct ShareId(String);

impl ShareId {
    /// The ID with this number.
    pub fn from_number(number: u64) -> Self {
        Self(format!("{number:016x}"))
    }

    /// Its number; `None` if it was deserialized from text that is not an ID.
    pub fn number(&self) -> Option<u64> {
        u64::from_str_radix(&self.0, 16).ok()
    }
}

impl fmt::Display for ShareId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl At for ShareId {
    const INVALID: &'static str = "invalid-share-id";

    fn in_path(&self) -> &str {
        &self.0
    }

    fn from_path(text: &str) -> Result<Self, String> {
        if text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            Ok(Self(text.to_ascii_lowercase()))
        } else {
            Err("a share ID is 16 hexadecimal digits".to_owned())
        }
    }
}

/// What a share allows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum ShareKind {
    /// Downloading one object.
    #[default]
    File,
    /// Listing and downloading everything in a folder.
    Folder,
    /// Adding files to a folder, without reading, listing or overwriting.
    Upload,
}

/// Creates a share link in the bucket in the path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateShare {
    /// What the link allows.
    pub kind: ShareKind,
    /// The object key, or the folder: a prefix that ends in `/`, or empty for the whole bucket.
    pub key: String,
    /// For a file: the version to share. Without it, the link serves the current version.
    #[serde(default)]
    pub version: Option<String>,
    /// Seconds until the link expires: one day by default, 90 days at most.
    #[serde(default)]
    pub expires_in: Option<u64>,
    /// A password that visitors must enter.
    #[serde(default)]
    pub password: Option<Hidden>,
    /// For a file or a folder: the number of downloads after which the link stops working.
    #[serde(default)]
    pub max_downloads: Option<u32>,
    /// For uploads: the number of files that the link accepts.
    #[serde(default)]
    pub max_files: Option<u32>,
    /// For uploads: the total size in bytes that the link accepts.
    #[serde(default)]
    pub max_bytes: Option<u64>,
}

/// A new share. Its link is never shown again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct NewShare {
    /// The share, as it is listed.
    pub share: Share,
    /// The link, on the S3 endpoint.
    pub url: Hidden,
    /// Whether the link's host is a loopback or private address or a local name, which recipients
    /// on other networks cannot reach.
    pub private_host: bool,
}

/// Whether a share works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum ShareStatus {
    /// It works.
    Active,
    /// Its download or upload limit is reached.
    LimitReached,
    /// Its file was deleted or replaced, which ends the link for good.
    FileDeleted,
    /// Its creator may no longer share what it covers. Conditions see the caller as the visitor.
    Denied,
    /// This site is a standby. Links open only at the primary.
    Standby,
    /// Its creator is disabled or deleted, its bucket was deleted, or its file cannot be looked up.
    Unavailable,
}

/// A share, without its link and password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Share {
    /// Its ID.
    pub id: ShareId,
    /// What it allows.
    pub kind: ShareKind,
    /// The bucket.
    pub bucket: BucketName,
    /// The object key, or the folder's prefix.
    pub key: String,
    /// The shared version of a file; `None` for the current one.
    pub version: Option<String>,
    /// The name of the user, or the ID of the access key, that created it.
    pub created_by: String,
    /// When it was created.
    pub created_at: Timestamp,
    /// When it expires, at the latest with the access key that created it.
    pub expires_at: Timestamp,
    /// Whether visitors must enter a password.
    pub has_password: bool,
    /// Whether the caller may revoke it.
    pub can_revoke: bool,
    /// Whether it works.
    pub status: ShareStatus,
    /// The downloads that were started. Only counted if there is a download limit.
    pub downloads: u32,
    /// The download limit.
    pub max_downloads: Option<u32>,
    /// The number of uploaded files.
    pub uploaded_files: u32,
    /// The limit on uploaded files.
    pub max_files: Option<u32>,
    /// The total size of uploaded files, in bytes.
    pub uploaded_bytes: u64,
    /// The limit on the total size.
    pub max_bytes: Option<u64>,
}

/// Lists the caller's shares, or with `coffer:ListShares` all of the account. Expired and revoked
/// shares are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListShares {
    /// [`Shares::next`] of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of shares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Shares {
    /// At most 200, the newest first.
    pub shares: Vec<Share>,
    /// Where the next page starts, if there is one.
    pub next: Option<String>,
}

/// Revokes the share in the path: the caller's own, or with `coffer:RevokeShare` any of the account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RevokeShare {}

/// Signs a download URL for an object of the bucket in the path, with one of the caller's access
/// keys. Unlike a share, it is not stored, and only disabling that key revokes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PresignObject {
    /// The object key.
    pub key: ObjectKey,
    /// The version. Without it, the URL serves the current version.
    #[serde(default)]
    pub version: Option<String>,
    /// Seconds until the URL expires: one day by default, 7 days at most.
    #[serde(default)]
    pub expires_in: Option<u64>,
}

/// A presigned URL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PresignedUrl {
    /// The URL.
    pub url: Hidden,
    /// The access key that signed it.
    pub access_key: AccessKeyId,
    /// See [`NewShare::private_host`].
    pub private_host: bool,
    /// When it expires.
    pub expires_at: Timestamp,
}

//! A share link in memory. `record::share` has its stored form.

use std::fmt;

use coffer_storage_engine::object::VersionId;
use coffer_types::{AccountId, BucketId, BucketName, ObjectKey, Timestamp, UserId};
use serde::{Deserialize, Serialize};

use crate::model::entry::{Properties, properties};
use crate::model::identity::Who;
use crate::model::secret::Secret;

/// Identifies a share: the first bytes of the hash of its secret. It does not open the share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShareId(pub u64);

impl ShareId {
    pub fn of(link_hash: &[u8; 32]) -> Self {
        Self(u64::from_be_bytes(*link_hash.first_chunk().expect("32 bytes include 8")))
    }
}

impl fmt::Display for ShareId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// What a share allows. A prefix is empty or ends in `/`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Downloading one object.
    File {
        /// Its key.
        key: ObjectKey,
        /// The version; `None` for whichever is current at the time of the download.
        version: Option<VersionId>,
    },
    /// Listing and downloading the current objects below a prefix.
    Folder {
        /// The prefix.
        prefix: String,
    },
    /// Adding objects below a prefix.
    Upload {
        /// The prefix.
        prefix: String,
    },
}

impl Scope {
    /// The key or the prefix.
    pub fn path(&self) -> &str {
        match self {
            Self::File { key, .. } => key.as_str(),
            Self::Folder { prefix } | Self::Upload { prefix } => prefix,
        }
    }
}

/// Tells the object that a link was created for from a later one with the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SharedFile {
    /// The link is for a folder, or an earlier release created it.
    Unrecorded,
    /// A hash of the version's ID, time and size.
    Fingerprint([u8; 32]),
    /// The object was found to be deleted or replaced.
    Gone,
}

/// How much a share may be used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Downloads, or uploaded files.
    pub count: Option<u32>,
    /// Uploaded bytes.
    pub bytes: Option<u64>,
}

/// How much a share was used. Downloads are only counted if they are limited, so that an unlimited
/// link causes no writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Downloads, or uploaded files.
    pub count: u32,
    /// Uploaded bytes.
    pub bytes: u64,
}

/// The user or access key that a share acts as.
#[derive(Clone, Debug)]
pub struct Creator {
    pub who: Who,
    /// For lists, which also show the shares of deleted users.
    pub name: String,
    pub account: AccountId,
    /// The user, also if `who` is one of the user's keys.
    pub user: Option<UserId>,
    /// Configured keys can get a new secret under the same ID, which must end their shares.
    pub key_fingerprint: Option<[u8; 32]>,
}

/// A share link.
#[derive(Clone, Debug)]
pub struct Share {
    /// The SHA-256 of the link's secret.
    pub link_hash: [u8; 32],
    pub creator: Creator,
    /// The bucket.
    pub bucket: BucketName,
    /// Distinguishes the bucket from a later one with the same name.
    pub bucket_id: BucketId,
    /// The account that owns the bucket.
    pub bucket_owner: AccountId,
    /// What it allows.
    pub scope: Scope,
    /// The object that it was created for.
    pub file: SharedFile,
    /// When it was created.
    pub created_at: Timestamp,
    /// When it expires.
    pub expires_at: Timestamp,
    pub password_hash: Option<Secret>,
    /// How much it may be used.
    pub limits: Limits,
    /// How much it was used.
    pub usage: Usage,
}

impl Share {
    /// Its ID.
    pub fn id(&self) -> ShareId {
        ShareId::of(&self.link_hash)
    }

    /// The name of the user, or the ID of the account's key, that created it.
    pub fn creator_name(&self) -> &str {
        &self.creator.name
    }

    /// Whether visitors must enter a password.
    pub fn has_password(&self) -> bool {
        self.password_hash.is_some()
    }

    /// What is left of each limit.
    pub fn remaining(&self) -> Limits {
        Limits {
            count: self.limits.count.map(|limit| limit.saturating_sub(self.usage.count)),
            bytes: self.limits.bytes.map(|limit| limit.saturating_sub(self.usage.bytes)),
        }
    }

    /// Whether a limit is reached.
    pub fn is_used_up(&self) -> bool {
        let remaining = self.remaining();
        remaining.count == Some(0) || remaining.bytes == Some(0)
    }

    pub fn has_expired(&self, now: Timestamp) -> bool {
        now >= self.expires_at
    }

    /// What the audit log calls the shared object or folder.
    pub fn audit_target(&self) -> String {
        format!("bucket/{}/{}", self.bucket, self.scope.path())
    }

    /// Its description in the audit log.
    pub fn audit_properties(&self) -> Properties {
        fn optional(value: Option<impl ToString>) -> String {
            value.map(|value| value.to_string()).unwrap_or_default()
        }
        let (kind, count_name, version) = match self.scope {
            Scope::File { version, .. } => ("file", "maxDownloads", version),
            Scope::Folder { .. } => ("folder", "maxDownloads", None),
            Scope::Upload { .. } => ("upload", "maxFiles", None),
        };
        properties([
            ("share", self.id().to_string()),
            ("kind", kind.to_owned()),
            ("version", optional(version)),
            ("createdBy", self.creator.name.clone()),
            ("expiresAt", calendar_time(self.expires_at).to_string()),
            ("hasPassword", self.has_password().to_string()),
            (count_name, optional(self.limits.count)),
            ("maxBytes", optional(self.limits.bytes)),
        ])
    }
}

/// The time to the second, for formatting.
pub fn calendar_time(time: Timestamp) -> jiff::Timestamp {
    let seconds = i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX)
}

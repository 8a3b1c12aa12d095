//! Buckets: their properties and statistics, and how a call refers to them.

use std::fmt;

use coffer_types::{AccountId, BucketId, BucketName, GroupId, Timestamp};
use serde::{Deserialize, Serialize};

use super::encryption::BucketEncryption;
use super::lock::LockConfiguration;

/// Whether a bucket keeps old versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Versioning {
    /// Never enabled: every write replaces the null version.
    #[default]
    Off,
    /// Every write adds a version; a delete without a version adds a delete marker.
    Enabled,
    /// Writes replace the null version; older versions stay.
    Suspended,
}

/// The properties of a bucket, as its rows state them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketInfo {
    /// Its name.
    pub name: BucketName,
    /// Its id, never reused.
    pub id: BucketId,
    /// The group whose index has its rows.
    pub group: GroupId,
    /// Who owns it.
    pub owner: AccountId,
    /// When it was created.
    pub created: Timestamp,
    /// Whether it keeps versions.
    pub versioning: Versioning,
    /// The location that was requested when it was created, unchanged.
    pub location: Option<String>,
    /// Its object lock, if that is enabled.
    pub lock: Option<LockConfiguration>,
    /// How it encrypts writes that request nothing.
    pub encryption: Option<BucketEncryption>,
}

/// Refers to the bucket of a call. After a look-up, this refers to the bucket that was found, even
/// if another bucket gets its name in the meantime.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketRef {
    name: BucketName,
    found: Option<Found>,
}

/// What a look-up returned about a bucket. None of this ever changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Found {
    id: BucketId,
    group: GroupId,
    owner: AccountId,
}

impl BucketRef {
    /// Refers to a bucket that may no longer exist.
    pub(crate) fn known(name: BucketName, id: BucketId, group: GroupId, owner: AccountId) -> Self {
        Self { name, found: Some(Found { id, group, owner }) }
    }

    /// Its name when this reference was made.
    pub fn name(&self) -> &BucketName {
        &self.name
    }

    /// Who owns it, if it was looked up before.
    pub fn owner(&self) -> Option<AccountId> {
        self.found.map(|found| found.owner)
    }

    /// Its id, if it was looked up before.
    pub fn id(&self) -> Option<BucketId> {
        self.found.map(|found| found.id)
    }

    /// Its id and group, if it was looked up before.
    pub(crate) fn found(&self) -> Option<(BucketId, GroupId)> {
        self.found.map(|found| (found.id, found.group))
    }
}

impl From<BucketName> for BucketRef {
    /// Whatever bucket has this name when the call is carried out.
    fn from(name: BucketName) -> Self {
        Self { name, found: None }
    }
}

impl From<&BucketInfo> for BucketRef {
    fn from(info: &BucketInfo) -> Self {
        let BucketInfo { id, group, owner, .. } = *info;
        Self { name: info.name.clone(), found: Some(Found { id, group, owner }) }
    }
}

impl fmt::Display for BucketRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// Exact counts of a bucket, kept by the transactions that change them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketStats {
    /// Keys whose current version is not a delete marker.
    pub objects: u64,
    /// Versions that are not delete markers, current ones included.
    pub versions: u64,
    /// Delete markers.
    pub delete_markers: u64,
    /// Logical bytes of all versions.
    pub bytes: u64,
}

/// Which buckets to list: those of one owner, in name order.
#[derive(Clone, Debug)]
pub struct ListBuckets {
    /// Only buckets of this account.
    pub owner: AccountId,
    /// Only names with this prefix.
    pub prefix: String,
    /// Only names after this one.
    pub after: Option<String>,
    /// At most this many.
    pub limit: usize,
}

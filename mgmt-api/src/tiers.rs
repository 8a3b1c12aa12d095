//! Tiers: other S3 stores that hold the data of a storage class.

use coffer_types::{BucketName, TargetName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::At;

/// The storage classes that can have a tier, in the order of transitions.
pub const TIER_CLASSES: [&str; 4] =
    ["STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR"];

/// One of [`TIER_CLASSES`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(try_from = "String")]
pub struct TierClass(String);

impl TierClass {
    /// Its name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::str::FromStr for TierClass {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = TIER_CLASSES.iter().find(|class| class.eq_ignore_ascii_case(text));
        known.map(|class| Self((*class).to_owned())).ok_or_else(|| {
            format!("a tier is named after its storage class: one of {}", TIER_CLASSES.join(", "))
        })
    }
}

impl TryFrom<String> for TierClass {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl std::fmt::Display for TierClass {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl At for TierClass {
    const INVALID: &'static str = "invalid-storage-class";

    fn in_path(&self) -> &str {
        &self.0
    }

    fn from_path(text: &str) -> Result<Self, String> {
        text.parse()
    }
}

/// Lists the tiers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListTiers {}

/// All tiers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names, reason = "the field names are those of the JSON")]
pub struct Tiers {
    /// The tiers.
    pub tiers: Vec<TierInfo>,
    /// How many backups refer to data in tiers. That data stays there when its objects are deleted.
    pub dependent_backups: u64,
    /// When the oldest of them was made.
    pub oldest_dependent_backup: Option<Timestamp>,
}

/// A tier and its state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TierInfo {
    /// Its storage class.
    pub class: TierClass,
    /// The target that has its endpoint and key.
    pub target: String,
    /// The bucket there.
    pub bucket: String,
    /// What the keys of all its files begin with.
    pub directory: String,
    /// The storage class that its data has there, unless that is the default.
    pub remote_class: Option<String>,
    /// The name of the MinIO tier whose rules an import turns into rules for this one.
    pub minio_tier: Option<String>,
    /// How long the data of deleted versions stays in it.
    pub keep_deleted_days: u32,
    /// When it was created.
    pub created: Timestamp,
    /// The first that applies of `unavailable`, `damaged`, `failing`, `draining`, `drained`, `shared`,
    /// `moving` and `healthy`. More may be added.
    pub state: String,
    /// What is wrong, one sentence each.
    pub problems: Vec<String>,
    /// Whether its data is being moved back, or has been.
    pub draining: bool,
    /// When moving the objects and rules from before the tier was last confirmed.
    pub confirmed: Option<Timestamp>,
    /// The buckets whose lifecycle rules move nothing until that is confirmed.
    pub waiting_buckets: Vec<BucketName>,
    /// The versions in it.
    pub versions: u64,
    /// Their stored bytes.
    pub bytes: u64,
    /// The files that hold those bytes.
    pub files: u64,
    /// Those files that are missing or corrupt.
    pub damaged_files: u64,
    /// Versions that wait to move to it.
    pub queued: u64,
    /// Versions that wait to be restored from it.
    pub restoring: u64,
    /// Files that wait for their removal: those of deleted versions, and one for each failed upload,
    /// which may have left none.
    pub deleted_files: u64,
    /// Their bytes.
    pub deleted_bytes: u64,
    /// How many other copies of this store use it. Nothing is deleted from it while there are any.
    pub other_copies: u64,
    /// When the scrub last looked for all its files.
    pub checked: Option<Timestamp>,
    /// Only in the response to its creation: what an administrator should know about its bucket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Tests a bucket, and makes it the tier of a storage class. It also requires `coffer:UseTarget`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateTier {
    /// The storage class.
    pub class: TierClass,
    /// A target of the kind `s3`.
    pub target: TargetName,
    /// `BUCKET` or `BUCKET/PREFIX` at that target.
    pub bucket: String,
    /// The storage class to request there. Its objects must be readable without a restore.
    #[serde(default)]
    pub remote_class: Option<String>,
    /// See [`TierInfo::minio_tier`].
    #[serde(default)]
    pub minio_tier: Option<String>,
    /// How long the data of deleted versions stays in it: 0 to 36,500 days, by default 1.
    #[serde(default)]
    pub keep_deleted_days: Option<u32>,
}

/// Changes a tier. Fields that are left out stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct UpdateTier {
    /// Also move the objects that had the class, and follow the rules that existed, before the tier.
    pub confirm: bool,
    /// Begins to move all its data back to the drives, or stops that.
    pub draining: Option<bool>,
    /// Declares that the other copies of this store which have used the tier are gone for good.
    pub claim: bool,
    /// With `claim`: accept a bucket that has none of the tier's files, because they are lost.
    pub force: bool,
    /// See [`TierInfo::minio_tier`]. An empty text removes it.
    pub minio_tier: Option<String>,
    /// See [`TierInfo::keep_deleted_days`].
    pub keep_deleted_days: Option<u32>,
}

/// Shows what a confirmation would move. It reads the metadata of all versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PreviewTier {}

/// What a confirmation would move.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TierPreview {
    /// The affected buckets of all accounts, by name.
    pub buckets: Vec<TierPreviewBucket>,
}

impl TierPreview {
    /// Whether it moves no more than `agreed` in any bucket.
    pub fn is_within(&self, agreed: &Self) -> bool {
        self.buckets.iter().all(|own| {
            agreed.buckets.iter().any(|it| {
                it.bucket == own.bucket
                    && own.versions <= it.versions
                    && own.bytes <= it.bytes
                    && (it.has_rules || !own.has_rules)
            })
        })
    }
}

/// What a confirmation would do in one bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TierPreviewBucket {
    /// The bucket.
    pub bucket: BucketName,
    /// Versions that have the class, and would move at once.
    pub versions: u64,
    /// Their stored bytes.
    pub bytes: u64,
    /// Whether its lifecycle rules would begin to move further versions.
    pub has_rules: bool,
}

/// Deletes a tier that holds no objects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct DeleteTier {
    /// Leave the files of deleted versions in its bucket, instead of waiting for their removal.
    pub force: bool,
}

/// Stops keeping deleted data in the tiers for backups that no longer exist, or are given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReleaseTierBackups {
    /// It concerns the backups that were made before this time.
    pub before: Timestamp,
}

/// The result of a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReleasedBackups {
    /// How many backups were released.
    pub released: u64,
}

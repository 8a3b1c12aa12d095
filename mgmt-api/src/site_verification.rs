//! The comparison of everything that the two sites of a pair have.

use coffer_types::BucketName;
use serde::{Deserialize, Serialize};

/// Begins to compare both sites. It takes the place of a verification that is running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct VerifySite {
    /// Make the standby equal to this primary. It moves the versions that only it has into a kept bucket.
    pub repair: bool,
}

/// Shows the last verification that was requested at this site.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetSiteVerification {}

/// How far a verification is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum VerificationState {
    /// None was requested since this server started, or became the leader.
    #[default]
    NotStarted,
    /// It compares, or waits for changes that are on their way.
    Running,
    /// It has compared everything.
    Finished,
    /// It has no result.
    Failed,
}

/// A verification. Its differences are those that remain once it has finished.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SiteVerification {
    /// How far it is.
    pub state: VerificationState,
    /// Whether it repairs.
    pub repair: bool,
    /// Why it has failed.
    pub error: Option<String>,
    /// The versions and delete markers that it has compared so far.
    pub compared_versions: u64,
    /// The buckets whose versions differ. A name appears twice if each site has created its own bucket.
    pub buckets: Vec<BucketDifferences>,
    /// How many users, keys, settings of buckets and other settings differ.
    pub different_settings: u64,
    /// The first 1,000 of those.
    pub settings: Vec<DifferentSetting>,
    /// The versions that it has repaired.
    pub repaired_versions: u64,
    /// The settings that it has repaired.
    pub repaired_settings: u64,
}

/// How the versions of a bucket differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketDifferences {
    /// Its name.
    pub name: BucketName,
    /// Those that only the responding site has.
    pub only_here: DifferentVersions,
    /// Those that only the other site has.
    pub only_there: DifferentVersions,
    /// Those that both have, with another ID, order, class, encryption, ACL or lock, or other tags.
    pub different: DifferentVersions,
}

/// The versions with one kind of difference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DifferentVersions {
    /// How many.
    pub count: u64,
    /// Some of their keys.
    pub examples: Vec<String>,
}

/// A setting that differs. Its values are not shown, because they may be secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DifferentSetting {
    /// Such as `user` or `bucket`.
    pub kind: String,
    /// Its name or ID.
    pub name: String,
    /// How it differs.
    pub difference: SettingDifference,
}

/// How a setting differs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum SettingDifference {
    /// Only the responding site has it.
    OnlyHere,
    /// Only the other site has it.
    OnlyThere,
    /// Both have it, with other values.
    Different,
}

impl SiteVerification {
    /// Whether it has finished, and no difference remains.
    pub fn is_equal(&self) -> bool {
        self.state == VerificationState::Finished
            && self.buckets.is_empty()
            && self.different_settings == 0
    }
}

//! A pair of sites: a primary and its standby.

use coffer_types::{BucketName, TargetName, Timestamp};
use serde::{Deserialize, Serialize};

/// Shows the roles of both sites, and how far the standby is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetSiteStatus {}

/// Makes an empty store the standby of this one. At a paired site, gives the other site a new address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PairSite {
    /// The other store's S3 port, with its root key.
    pub target: TargetName,
    /// Where the other store reaches this one's S3 port. By default, the URL that this one announces.
    #[serde(default)]
    pub url: Option<String>,
    /// PEM certificates with which it verifies that URL. By default, those of the target.
    #[serde(default)]
    pub ca: Option<String>,
    /// Whether secrets may travel without TLS.
    #[serde(default)]
    pub allow_plaintext: bool,
}

/// Begins to make this site the primary. Its status shows when that is done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct PromoteSite {
    /// Do so without the primary, and without what that has not sent.
    pub force: bool,
    /// How long the primary has for sending its backlog: 1 to 86,400, by default 300.
    pub timeout_seconds: Option<u32>,
    /// Discard the writes of a rehearsal first. Without this, a site that rehearses is not promoted.
    pub end_rehearsal: bool,
}

/// Ends a conflict by making this site the primary. The other moves what only it has into a kept bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ResolveSite {
    /// The ID of the conflict in the status.
    pub conflict: String,
}

/// Makes this standby accept writes, which the end of the rehearsal discards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BeginRehearsal {}

/// Begins to discard the writes of a rehearsal. The status shows when this site is a standby again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct EndRehearsal {}

/// Ends the pair at this site, which from then on accepts writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct UnpairSite {}

/// The state of this site.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SiteStatus {
    /// The time of this site's clock.
    pub now: Timestamp,
    /// Its pair, if it has one.
    pub pair: Option<SitePair>,
    /// The buckets with what a former primary never sent.
    pub kept: Vec<KeptBucket>,
    /// What each site has for itself.
    pub not_replicated: Vec<String>,
}

/// Both sites, as one of them sees them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SitePair {
    /// The site that responds.
    pub this: SiteMember,
    /// The other one, as it last reported.
    pub other: SiteMember,
    /// When that was, unless it was before this server started.
    pub last_contact: Option<Timestamp>,
    /// Whether the standby keeps up.
    #[serde(default)]
    pub copy: CopyState,
    /// The standby has every change that the primary acknowledged before this time. Absent until it
    /// has had everything once.
    pub replicated_until: Option<Timestamp>,
    /// The seconds since then, or else since this site got its role.
    pub lag_seconds: u64,
    /// The changes of objects that wait.
    pub backlog: u64,
    /// The buckets whose settings or existing objects are still being sent or compared.
    pub pending_buckets: u64,
    /// The keys that have failed, and are retried.
    pub failed_keys: u64,
    /// Whether new users, keys or rights wait for the changes of objects that preceded them.
    #[serde(default)]
    pub has_waiting_grants: bool,
    /// Some of them. Only the primary lists them, and only to callers with `coffer:ManageSite`.
    pub failures: Vec<SiteFailure>,
    /// Present while neither site follows the other, and an operator has to choose one.
    pub conflict: Option<SiteConflict>,
    /// The settings of the configuration that matter to clients, and differ between the sites.
    pub different_settings: Vec<String>,
    /// What a rehearsal at this site has changed. Only callers with `coffer:ManageSite` get it.
    pub rehearsal: Vec<RehearsedBucket>,
}

/// The state of the standby's copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum CopyState {
    /// It had everything a few seconds ago.
    Current,
    /// It is being updated, and has not caught up.
    Behind,
    /// The sites are in contact, but their roles or an error prevent updates.
    NotUpdated,
    /// The other site cannot be reached.
    CutOff,
    /// The server has only just started, or does not report this.
    #[default]
    Unknown,
}

/// Two histories of which neither extends the other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SiteConflict {
    /// Identifies the other site's history. Absent until that site has responded.
    pub id: Option<String>,
    /// When the last change in this site's history was accepted.
    pub changed_here: Option<Timestamp>,
    /// The same for the other site.
    pub changed_there: Option<Timestamp>,
}

/// What a rehearsal has changed in a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RehearsedBucket {
    /// Its name.
    pub name: BucketName,
    /// Whether it was created in the rehearsal.
    pub is_new: bool,
    /// The versions that were written, and will go.
    pub written: u64,
    /// The earlier versions that were deleted or overwritten, and will return.
    pub removed: u64,
    /// The earlier versions whose tags, locks or ACLs were changed.
    pub changed: u64,
}

/// One site of a pair.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SiteMember {
    /// Where the other site reaches it.
    pub url: String,
    /// `primary`, `standby`, `handingOver`, `takingOver`, `promoting`, `rejoining`, `restored`,
    /// `diverged`, `rehearsing`, `discarding` or `unknown`. Only a primary keeps writes. Later releases may add roles.
    pub role: String,
    /// Why its last attempt to reach or update the other site failed.
    pub error: Option<String>,
}

/// A key that the standby has not accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SiteFailure {
    /// Its bucket.
    pub bucket: BucketName,
    /// The key.
    pub key: String,
    /// Why the last attempt failed.
    pub error: String,
}

/// A bucket with what a former primary never sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeptBucket {
    /// Its name.
    pub name: BucketName,
    /// The bytes in it.
    pub bytes: u64,
}

impl SiteMember {
    /// The role that accepts writes.
    pub const PRIMARY: &str = "primary";
    /// The role that follows it.
    pub const STANDBY: &str = "standby";
    /// The role of a standby that accepts writes, and will discard them.
    pub const REHEARSING: &str = "rehearsing";
    /// The role that discards them.
    pub const DISCARDING: &str = "discarding";

    /// Its role in words.
    pub fn role_text(&self) -> &str {
        match self.role.as_str() {
            "handingOver" => "handing over",
            "takingOver" => "taking over",
            "promoting" => "being promoted",
            "rejoining" => "becoming the standby",
            "restored" => "restored from a backup",
            Self::DISCARDING => "discarding a rehearsal",
            other => other,
        }
    }
}

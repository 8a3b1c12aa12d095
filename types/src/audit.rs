//! What an entry of the audit is about.

use serde::{Deserialize, Serialize};

/// Each topic is kept by itself: whoever signs in a million times pushes out no change of a policy.
/// The order is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum AuditTopic {
    /// Users, groups, policies and access keys.
    Identity,
    /// Buckets and repositories, and who may use them.
    Buckets,
    /// The settings of the server.
    Settings,
    /// What needs no permission: signing in and out, and changing one's own password.
    Sessions,
    /// Requests that were refused.
    Refusals,
    /// What was published, yanked, deleted and brought back.
    Packages,
    /// Share links, presigned URLs and jobs. Any user who may read an object can add entries.
    Objects,
    /// Writes and deletions of objects, in the buckets for which that is turned on.
    Writes,
    /// What users change without an Allow: their own keys, tokens and second factor, and
    /// self-registration.
    Credentials,
}

impl AuditTopic {
    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::Identity,
        Self::Buckets,
        Self::Settings,
        Self::Sessions,
        Self::Refusals,
        Self::Packages,
        Self::Objects,
        Self::Writes,
        Self::Credentials,
    ];

    /// Its name in queries and on the command line.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Identity => "identity",
            Self::Buckets => "buckets",
            Self::Settings => "settings",
            Self::Sessions => "sessions",
            Self::Refusals => "refusals",
            Self::Packages => "packages",
            Self::Objects => "objects",
            Self::Writes => "writes",
            Self::Credentials => "credentials",
        }
    }

    /// The topic of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|topic| topic.as_str() == name)
    }
}

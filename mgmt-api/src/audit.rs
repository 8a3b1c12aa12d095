//! The audit: who did what, and what was refused.

use coffer_types::{AuditTopic, BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::PrefixMistake;

/// Lists the account's audit log, newest first. Text filters match substrings, ignoring case.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListAuditEntries {
    /// Only this topic.
    pub topic: Option<AuditTopic>,
    /// A user, an access key or a session.
    pub who: Option<String>,
    /// The action.
    pub action: Option<String>,
    /// The target.
    pub target: Option<String>,
    /// The address of the client.
    pub address: Option<String>,
    /// Not before this time.
    pub since: Option<Timestamp>,
    /// Before this time.
    pub until: Option<Timestamp>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

impl ListAuditEntries {
    /// One sentence for each filter that looks like a pattern.
    pub fn warnings(&self) -> Vec<String> {
        let texts = [&self.who, &self.action, &self.target, &self.address].into_iter().flatten();
        let range = self.address.iter().filter(|address| address.contains('/')).map(|range| {
            format!("{range:?} matches no address: write a part of one, such as 10.0., not a range")
        });
        texts.filter_map(|text| PrefixMistake::name_warning(text)).chain(range).collect()
    }
}

/// A page of entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditEntries {
    /// At most 200.
    pub entries: Vec<AuditEntry>,
    /// The cursor of the next page, if any. A long search ends a page early, so an empty page may
    /// have one too.
    pub next: Option<String>,
}

/// An audit log entry. One without `requestId` was caused by a server startup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditEntry {
    /// A permanent ID; null for denied requests that are still being counted.
    pub id: Option<String>,
    /// When it was committed. Denied requests are committed up to a minute late.
    pub time: Timestamp,
    /// The topic.
    pub topic: AuditTopic,
    /// The caller's account.
    pub account: Option<String>,
    /// The user who was signed in, or whose key signed.
    pub user: Option<String>,
    /// The access key that signed, or that the session began with.
    pub access_key: Option<String>,
    /// The session.
    pub session: Option<String>,
    /// The address of the client.
    pub address: Option<String>,
    /// The request ID; for several requests, that of the last.
    pub request_id: Option<String>,
    /// The action, such as `iam:DeleteUser`.
    pub action: String,
    /// The resource, such as `bucket/photos`.
    pub target: String,
    /// Why the request was denied, if it was.
    pub refused: Option<String>,
    /// The number of requests that the entry represents.
    pub count: u64,
    /// The target before and after, without secrets.
    pub properties: Vec<Property>,
}

impl AuditEntry {
    /// What happened to a package, as in `yanked 1.2.0`. One action covers several operations.
    pub fn package_change(&self) -> Option<String> {
        if !["coffer:PublishPackage", "coffer:DeletePackage"].contains(&self.action.as_str()) {
            return None;
        }
        let Property { name, after, .. } =
            self.properties.iter().find(|it| it.name != "package")?;
        Some(format!("{name} {}", after.as_ref()?))
    }
}

/// One property of the target of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Property {
    /// Its name.
    pub name: String,
    /// Its value before, if it had one.
    pub before: Option<String>,
    /// Its value afterwards, if it has one.
    pub after: Option<String>,
}

/// Gets the heads of the audit files, and the buckets whose object writes are audited.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetAuditStatus {}

/// What is audited, and how far the audit files are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditStatus {
    /// One for each node that has ever written an audit file.
    pub files: Vec<AuditFileHead>,
    /// The buckets whose object writes are audited.
    pub buckets: Vec<BucketName>,
}

/// The last line of a node's audit file, as the store has recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditFileHead {
    /// The node's ID.
    pub node: String,
    /// The line's sequence number.
    pub seq: u64,
    /// The line's SHA-256, in hexadecimal.
    pub hash: String,
    /// The number of entries that are not in the file yet.
    pub pending_entries: u64,
    /// The number of entries that were trimmed before they could be written.
    pub lost_entries: u64,
    /// Whether an entry has been pending for more than 30 seconds.
    pub behind: bool,
    /// Whether the node is no longer part of the store. Its file is final, so nothing is pending.
    pub removed: bool,
}

/// Turns audit entries for a bucket's object writes on or off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetBucketAudit {
    /// Whether writes and deletions are recorded.
    pub writes: bool,
}

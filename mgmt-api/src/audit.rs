//! The audit: who did what, and what was refused.

use coffer_types::{AuditTopic, Timestamp};
use serde::{Deserialize, Serialize};

/// Lists the entries of the account, the newest first. A text matches any part of its field,
/// without case.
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
    /// [`AuditEntries::next`] of the previous page.
    pub after: Option<String>,
}

/// A page of entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditEntries {
    /// At most 200.
    pub entries: Vec<AuditEntry>,
    /// Where the next page begins, if there is one. A long search ends a page early, so even an
    /// empty one may have a next.
    pub next: Option<String>,
}

/// One entry. Without `requestId` it is something that a start of the server did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AuditEntry {
    /// Names it for good; `None` for what is still being counted in this minute.
    pub id: Option<String>,
    /// When it was committed. Refusals are committed up to a minute after they happened.
    pub time: Timestamp,
    /// What it is about.
    pub topic: AuditTopic,
    /// The account of whoever did it.
    pub account: Option<String>,
    /// The user who was signed in, or whose key signed.
    pub user: Option<String>,
    /// The access key that signed, or that the session began with.
    pub access_key: Option<String>,
    /// The session.
    pub session: Option<String>,
    /// The address of the client.
    pub address: Option<String>,
    /// The request, as in the server's log; of several, the last.
    pub request_id: Option<String>,
    /// What was done, such as `iam:DeleteUser`.
    pub action: String,
    /// To what, such as `user/anna` or `bucket/photos`.
    pub target: String,
    /// Why it was refused, if it was.
    pub refused: Option<String>,
    /// How many requests it stands for.
    pub count: u64,
    /// The target before and after, without secrets.
    pub properties: Vec<Property>,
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

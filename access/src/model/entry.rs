//! An entry of the audit: who did what to what, from where, and how it was before and after.
//!
//! The fields of these types are on disk, in this order (`record::entry`). They hold names as they
//! were at the time, and never a secret.

use std::net::IpAddr;

use coffer_types::{
    AccessKeyId, AccountId, AccountName, AuditTopic, BucketName, RequestId, SessionId, UserName,
};
use serde::{Deserialize, Serialize};

/// The state of something, as names and values.
pub type Properties = Vec<(String, String)>;

/// Who did something. All of it is missing for what a start of the server does.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    /// The account, unless the request was anonymous.
    pub account: Option<AccountName>,
    /// The user who was signed in, or whose key signed.
    pub user: Option<UserName>,
    /// The access key that signed, or that the session began with.
    pub key: Option<AccessKeyId>,
    /// The session.
    pub session: Option<SessionId>,
    /// The address of the client.
    pub address: Option<IpAddr>,
}

/// The property of a new access key that names the keys that were deleted with it.
pub const REPLACES: &str = "replaces";

/// One entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The account whose audit has it: the owner of the target.
    pub owner: AccountId,
    /// What it is about.
    pub topic: AuditTopic,
    /// Who did it.
    pub actor: Actor,
    /// The request; of several that were counted together, the last.
    pub request: Option<RequestId>,
    /// What was done, by its name in policies if it has one.
    pub action: String,
    /// To what, as `user/anna`, `bucket/photos` or `bucket/photos/2026/a.jpg`.
    pub target: String,
    /// How the target was; empty if it did not exist.
    pub before: Properties,
    /// How it is afterwards.
    pub after: Properties,
    /// Why it was refused, if it was.
    pub refused: Option<String>,
    /// How many requests it stands for.
    pub count: u64,
}

impl Entry {
    /// Something that the server did by itself.
    pub fn new(owner: AccountId, topic: AuditTopic, action: &str, target: String) -> Self {
        let (actor, request, before, after, refused) = Default::default();
        let action = action.to_owned();
        Self { owner, topic, actor, request, action, target, before, after, refused, count: 1 }
    }

    /// Writes it to the server's log, for collectors.
    pub fn log(&self) {
        self.log_with(None, None);
    }

    /// The same for emptying a bucket. Collectors have always found its name and the prefix in
    /// fields of their own.
    pub(crate) fn log_emptied(&self, bucket: &BucketName, prefix: &str) {
        self.log_with(Some(bucket), Some(prefix));
    }

    fn log_with(&self, bucket: Option<&BucketName>, prefix: Option<&str>) {
        let Actor { account, user, key, session, address } = &self.actor;
        tracing::info!(
            target: "audit",
            request_id = self.request.map(display),
            client = address.map(display),
            account = account.as_ref().map(display),
            user = user.as_ref().map(display),
            access_key = key.map(display),
            session = session.as_ref().map(display),
            on = self.target,
            bucket = bucket.map(display),
            prefix,
            refused = self.refused,
            count = (self.count > 1).then_some(self.count),
            "{}", self.action
        );
    }
}

/// The properties that have a value.
pub fn properties<'a>(all: impl IntoIterator<Item = (&'a str, String)>) -> Properties {
    let present = all.into_iter().filter(|(_, value)| !value.is_empty());
    present.map(|(name, value)| (name.to_owned(), value)).collect()
}

//! Accounts and their access keys.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use coffer_types::{AccessKeyId, AccountId, AccountName, Timestamp, UserId};
use serde::{Deserialize, Serialize};

use crate::model::secret::Secret;
use crate::policy::{AccountNumber, WrittenPolicy};

/// An account: it owns buckets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// Its canonical id, which never changes.
    pub id: AccountId,
    /// Its name, which may change.
    pub name: AccountName,
    /// Whether it is the root account, which the first start creates.
    pub root: bool,
}

impl Account {
    /// The 12 digits that name it in policies. They follow from its canonical id.
    pub fn number(&self) -> AccountNumber {
        AccountNumber::of(self.id.as_bytes())
    }
}

/// Where an access key comes from. Only a key of the same origin may replace it. The order is on
/// disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyOrigin {
    /// The first start, or the environment: the key of the root account.
    Root,
    /// A `[[bootstrap_account]]` of the configuration.
    Bootstrap,
    /// Somebody in the account, while the server ran.
    Made,
    /// The key with which the other site of a pair signs. It is not stored as an access key.
    Site,
}

/// An access key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessKey {
    /// Its public half.
    pub id: AccessKeyId,
    /// Its secret half.
    pub secret: Secret,
    /// The account that it belongs to.
    pub account: Arc<Account>,
    /// Where it comes from.
    pub origin: KeyOrigin,
    /// The user whose it is; `None` for a key of the account itself.
    pub user: Option<UserId>,
    /// When it was made. It is 0 until the server has looked at its clock.
    pub created: Timestamp,
    /// When it was last changed.
    pub changed: Timestamp,
    /// What can be changed about it.
    pub terms: KeyTerms,
    /// The keys that it depends on.
    pub lineage: KeyLineage,
    pub used: LastUse,
}

/// Where an access key came from, if the request that created it was signed with another one. Both
/// fields name existing keys. Their order is on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyLineage {
    /// That key; once it is deleted, its own creator.
    pub creator: Option<AccessKeyId>,
    /// The key that it cannot outlast.
    pub ends_with: Option<AccessKeyId>,
}

impl KeyLineage {
    /// The first cluster level that can read it.
    pub const LEVEL: u32 = 11;
}

/// What can be changed about an access key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyTerms {
    /// Whether it gets in.
    pub active: bool,
    /// What it is for, in somebody's words.
    pub about: Box<str>,
    /// When it stops to work, if it does.
    pub ends: Option<Timestamp>,
    /// What it is limited to. It allows nothing that its user may not do.
    pub policy: Option<Arc<WrittenPolicy>>,
}

impl Default for KeyTerms {
    fn default() -> Self {
        Self { active: true, about: "".into(), ends: None, policy: None }
    }
}

impl AccessKey {
    /// A new key of the account itself. A start makes such keys, and does not know the time yet.
    pub fn new(id: AccessKeyId, secret: Secret, account: Arc<Account>, origin: KeyOrigin) -> Self {
        let (created, changed) = Default::default();
        let (terms, lineage, used) = Default::default();
        Self { id, secret, account, origin, user: None, created, changed, terms, lineage, used }
    }

    /// Whether it gets in at this time.
    pub fn works(&self, now: Timestamp) -> bool {
        self.terms.active && self.terms.ends.is_none_or(|ends| now < ends)
    }
}

/// The day on which a key or user was last used, counted from 1970; 0 for never. It changes behind
/// shared references, and is ignored in comparisons.
#[derive(Debug, Default)]
pub struct LastUse {
    day: AtomicU32,
    /// The day that the document of the key has.
    stored: AtomicU32,
}

impl LastUse {
    /// As a document has it.
    pub(crate) fn stored(day: u32) -> Self {
        Self { day: day.into(), stored: day.into() }
    }

    /// The day.
    pub fn day(&self) -> u32 {
        self.day.load(Ordering::Relaxed)
    }

    /// The start of the day; `None` for never.
    pub fn time(&self) -> Option<Timestamp> {
        let day = u64::from(self.day());
        (day > 0).then(|| Timestamp::from_millis(day * 86_400_000))
    }

    /// Has the document written again although the day is the same.
    pub fn mark_unsaved(&self) {
        self.saved(u32::MAX);
    }

    /// Notes a use. Most requests only read here, so that cores do not wait for each other.
    pub fn note(&self, today: u32) {
        if self.day() < today {
            self.day.fetch_max(today, Ordering::Relaxed);
        }
    }

    /// Whether the document has to be written again.
    pub fn is_unsaved(&self) -> bool {
        self.day() != self.stored.load(Ordering::Relaxed)
    }

    /// Notes that the document now has this day.
    pub fn saved(&self, day: u32) {
        self.stored.store(day, Ordering::Relaxed);
    }
}

impl Clone for LastUse {
    fn clone(&self) -> Self {
        let stored = self.stored.load(Ordering::Relaxed);
        Self { day: self.day().into(), stored: stored.into() }
    }
}

impl PartialEq for LastUse {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}

impl Eq for LastUse {}

//! Attributes: what can change about a version after it was written.

use serde::{Deserialize, Serialize};

use super::lock::{LegalHold, Retention};
use super::tags::Tags;

/// The attributes of a version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attributes {
    /// Its tags.
    pub tags: Tags,
    /// Its owner and access control list, encoded by the caller. The engine only stores them.
    pub access: Option<Vec<u8>>,
    /// Until when it cannot be removed.
    pub retention: Option<Retention>,
    /// Its legal hold, if one was ever placed or lifted.
    pub legal_hold: Option<LegalHold>,
}

impl Attributes {
    /// Whether there is nothing to store.
    pub fn is_empty(&self) -> bool {
        self.tags.is_empty()
            && self.access.is_none()
            && self.retention.is_none()
            && self.legal_hold.is_none()
    }

    /// Whether it has anything that only a bucket with object lock accepts.
    pub fn has_lock(&self) -> bool {
        self.retention.is_some() || self.legal_hold.is_some()
    }
}

/// Replaces one attribute of a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributeChange {
    /// All its tags.
    Tags(Tags),
    /// Its access data.
    Access(Option<Vec<u8>>),
    /// Its retention. While one is in force, it can only be extended in the same mode.
    Retention {
        /// The new retention; `None` removes it.
        retention: Option<Retention>,
        /// Whether a retention in governance mode may be changed freely.
        bypass_governance: bool,
    },
    /// Its legal hold.
    LegalHold(LegalHold),
}

impl AttributeChange {
    /// Whether only a bucket with object lock accepts it.
    pub fn is_of_lock(&self) -> bool {
        matches!(self, Self::Retention { .. } | Self::LegalHold(_))
    }

    /// The retention that it sets, if any.
    pub fn retention(&self) -> Option<Retention> {
        match self {
            Self::Retention { retention, .. } => *retention,
            _ => None,
        }
    }
}

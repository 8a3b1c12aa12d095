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
}

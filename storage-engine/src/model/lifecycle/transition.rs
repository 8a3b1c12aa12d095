//! Transitions, which change the storage class of a version, and the stored form of a rule.
//!
//! A class is a number in the version's rows. If it has a tier, that tier's job moves the bytes.

use serde::{Deserialize, Serialize};

use super::{Expiry, Filter, NoncurrentExpiry, Rule};

/// Smaller versions keep their class, unless the rule's filter has a condition on the size.
const SIZE_MIN: u64 = 128 << 10;

/// A change of the storage class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transition {
    /// Which versions it applies to, and when.
    pub time: TransitionTime,
    /// The new class.
    pub class: u8,
    /// A bit for each class that it may replace. If several transitions are due, the one that
    /// replaces the most classes wins.
    pub replaces: u32,
}

/// When a transition is due. Periods count as those of expirations do, but may be 0 days.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransitionTime {
    /// For the current version.
    Current(Expiry),
    /// For noncurrent versions.
    Noncurrent(NoncurrentExpiry),
}

impl Transition {
    /// Whether it can apply to a version that `filter` accepts.
    pub(crate) fn applies_to(&self, class: u8, size: u64, filter: &Filter) -> bool {
        let is_replaced = self.replaces.checked_shr(class.into()).is_some_and(|bits| bits & 1 == 1);
        is_replaced && class != self.class && (size >= SIZE_MIN || filter.has_size())
    }

    /// Its period, if it is for noncurrent versions.
    pub fn noncurrent(&self) -> Option<NoncurrentExpiry> {
        match self.time {
            TransitionTime::Current(_) => None,
            TransitionTime::Noncurrent(period) => Some(period),
        }
    }
}

/// A [`Rule`] in commands and rows.
#[derive(Serialize, Deserialize)]
pub(super) struct StoredRule {
    id: String,
    is_enabled: bool,
    filter: Filter,
    expiry: Option<Expiry>,
    removes_markers: Option<bool>,
    noncurrent: Option<NoncurrentExpiry>,
    rest: Rest,
}

/// The first two variants encode like an `Option<u32>`. So versions that know no transitions read
/// every rule without them.
#[derive(Serialize, Deserialize)]
enum Rest {
    Nothing,
    Abort(u32),
    Transitions { abort: Option<u32>, transitions: Vec<Transition> },
}

impl From<Rule> for StoredRule {
    fn from(rule: Rule) -> Self {
        let Rule { id, is_enabled, filter, expiry, removes_markers, noncurrent, .. } = rule;
        let rest = if rule.transitions.is_empty() {
            rule.abort_upload_days.map_or(Rest::Nothing, Rest::Abort)
        } else {
            Rest::Transitions { abort: rule.abort_upload_days, transitions: rule.transitions }
        };
        Self { id, is_enabled, filter, expiry, removes_markers, noncurrent, rest }
    }
}

impl From<StoredRule> for Rule {
    fn from(stored: StoredRule) -> Self {
        let (abort_upload_days, transitions) = match stored.rest {
            Rest::Nothing => (None, Vec::new()),
            Rest::Abort(days) => (Some(days), Vec::new()),
            Rest::Transitions { abort, transitions } => (abort, transitions),
        };
        Self {
            id: stored.id,
            is_enabled: stored.is_enabled,
            filter: stored.filter,
            expiry: stored.expiry,
            removes_markers: stored.removes_markers,
            noncurrent: stored.noncurrent,
            abort_upload_days,
            transitions,
        }
    }
}

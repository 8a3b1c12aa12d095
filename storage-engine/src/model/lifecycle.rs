//! Lifecycle rules as their author wrote them, and what they have removed.
//!
//! Rules keep their order and form, so that a tool which reads them back sees no difference.

mod report;
mod time;
mod transition;
mod validate;

#[cfg(test)]
mod tests;

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::tags::Tag;

pub use report::{LifecycleProgress, RemovalCounts, RemovalKind};
pub use transition::{Transition, TransitionTime};
pub use validate::{InvalidRules, RuleField, RuleProblem};

pub(crate) use time::{Day, TrustedClock};

/// The lifecycle rules of a bucket. They are valid, and each has a distinct id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LifecycleRules {
    rules: Vec<Rule>,
    transition_minimum: TransitionMinimum,
}

/// Which small objects are exempt from transitions. The two differ only for archive classes, which
/// do not exist here. It is stored because tools compare it with what they sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransitionMinimum {
    /// One minimum size for all classes.
    #[default]
    Uniform,
    /// The minimum depends on the class.
    ByClass,
}

/// What to remove or to move to another storage class, and when.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "transition::StoredRule", into = "transition::StoredRule")]
pub struct Rule {
    /// Its name. [`LifecycleRules::new`] generates one if it is empty.
    pub id: String,
    /// A disabled rule is only stored.
    pub is_enabled: bool,
    /// What it applies to.
    pub filter: Filter,
    /// When current versions expire. Where versions are kept, that adds a delete marker.
    pub expiry: Option<Expiry>,
    /// Whether delete markers that hide no version are removed. `Some(false)` acts like `None`.
    pub removes_markers: Option<bool>,
    /// When noncurrent versions are removed.
    pub noncurrent: Option<NoncurrentExpiry>,
    /// How many days after they began incomplete uploads are aborted.
    pub abort_upload_days: Option<u32>,
    /// When versions get another storage class.
    pub transitions: Vec<Transition>,
}

/// When a current version expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expiry {
    /// This many days after it was written, rounded up to midnight UTC.
    Days(u32),
    /// At this midnight UTC, or at the first one after it was written if that is later.
    Date(Timestamp),
}

/// When a noncurrent version is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoncurrentExpiry {
    /// This many days after the next version was written, rounded up to midnight UTC.
    pub days: u32,
    /// How many of the newest noncurrent versions stay, however old they are.
    pub keep: Option<u32>,
}

/// Conditions that must all hold. Without any, everything matches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Filter {
    /// How the conditions were written.
    pub form: FilterForm,
    /// What the key begins with.
    pub prefix: Option<String>,
    /// Tags that the version has.
    pub tags: Vec<Tag>,
    /// The version has more bytes than this.
    pub larger_than: Option<u64>,
    /// The version has fewer bytes than this.
    pub smaller_than: Option<u64>,
}

/// How the conditions of a filter were written. It does not affect what matches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum FilterForm {
    /// At most one condition.
    #[default]
    Single,
    /// A conjunction of any number of conditions.
    And,
    /// Only a prefix, written directly in the rule.
    Legacy,
}

impl LifecycleRules {
    /// The most rules of a bucket.
    pub const RULES_MAX: usize = 1_000;
    /// The most noncurrent versions that a rule can keep.
    pub const KEEP_MAX: u32 = 100;

    /// Validates rules, and names those without an id.
    pub fn new(mut rules: Vec<Rule>) -> Result<Self, InvalidRules> {
        validate::check(&rules)?;
        validate::generate_ids(&mut rules);
        Ok(Self { rules, transition_minimum: TransitionMinimum::default() })
    }

    /// The same rules with another minimum.
    #[must_use]
    pub fn with_transition_minimum(self, transition_minimum: TransitionMinimum) -> Self {
        Self { transition_minimum, ..self }
    }

    /// The rules, in the order in which they were written.
    pub fn rules(&self) -> &[Rule] {
        &self.rules
    }

    /// Whether any rule, enabled or not, has a transition to this class.
    pub(crate) fn moves_to(&self, class: u8) -> bool {
        self.rules.iter().flat_map(|rule| &rule.transitions).any(|it| it.class == class)
    }

    /// The minimum that was sent with them.
    pub fn transition_minimum(&self) -> TransitionMinimum {
        self.transition_minimum
    }
}

impl Filter {
    /// The same conditions in the simplest current form, for authors who have no notion of forms.
    #[must_use]
    pub fn in_simplest_form(self) -> Self {
        let form = if self.conditions() > 1 { FilterForm::And } else { FilterForm::Single };
        Self { form, ..self }
    }

    /// What matching keys begin with; empty for all.
    pub fn key_prefix(&self) -> &str {
        self.prefix.as_deref().unwrap_or_default()
    }

    /// Whether it has a condition on the size.
    pub(crate) fn has_size(&self) -> bool {
        self.larger_than.is_some() || self.smaller_than.is_some()
    }

    /// Whether the key alone decides. Only such a filter matches delete markers and uploads.
    pub(crate) fn is_by_key(&self) -> bool {
        self.tags.is_empty() && !self.has_size()
    }

    /// Whether a version with a matching key matches.
    pub(crate) fn accepts(&self, size: u64, tags: &[Tag]) -> bool {
        self.larger_than.is_none_or(|bound| size > bound)
            && self.smaller_than.is_none_or(|bound| size < bound)
            && self.tags.iter().all(|wanted| tags.contains(wanted))
    }

    fn conditions(&self) -> usize {
        usize::from(self.prefix.is_some())
            + self.tags.len()
            + usize::from(self.larger_than.is_some())
            + usize::from(self.smaller_than.is_some())
    }
}

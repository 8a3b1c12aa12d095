//! Lifecycle rules: setting them, previewing their effect, and their progress.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use crate::Tag;

/// Deletes the objects that match all of its filters when they are due. It needs at least one
/// action. Periods in days end at the next midnight UTC.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LifecycleRule {
    /// A unique name of at most 255 characters. One is generated if it is empty.
    #[serde(default)]
    pub id: String,
    /// Whether the rule acts. The default is true.
    #[serde(default = "enabled")]
    pub enabled: bool,
    /// Filter: the key starts with this.
    #[serde(default)]
    pub prefix: String,
    /// Filter: the object has all of these tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<Tag>,
    /// Filter: the object has more bytes than this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub larger_than: Option<u64>,
    /// Filter: the object has fewer bytes than this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub smaller_than: Option<u64>,
    /// Action: expires current versions this many days after they were written. With versioning,
    /// this adds a delete marker; without, it deletes the object permanently.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expire_days: Option<u32>,
    /// Action: expires current versions from this date on, which must be a midnight UTC. Later
    /// objects expire at the midnight after they were written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expire_date: Option<Timestamp>,
    /// Action: removes delete markers that have no versions left behind them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expire_delete_markers: bool,
    /// Action: permanently deletes versions this many days after they became noncurrent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub noncurrent_days: Option<u32>,
    /// Exempts this many of the newest noncurrent versions from `noncurrentDays`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_noncurrent: Option<u32>,
    /// Action: aborts multipart uploads this many days after they were initiated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub abort_uploads_days: Option<u32>,
    /// Action: changes the storage class of versions. Those below 128 KiB keep theirs, unless the
    /// rule has a filter on the size.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub transitions: Vec<LifecycleTransition>,
}

/// A change of the storage class, which is only a label: no bytes move. It needs exactly one of
/// `days`, `date` and `noncurrentDays`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LifecycleTransition {
    /// `STANDARD_IA`, `INTELLIGENT_TIERING`, `ONEZONE_IA` or `GLACIER_IR`. Versions move only
    /// forward in this list.
    pub storage_class: String,
    /// For current versions, this many days after they were written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<u32>,
    /// For current versions, from this midnight UTC on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub date: Option<Timestamp>,
    /// For versions that have been noncurrent for this many days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub noncurrent_days: Option<u32>,
    /// Exempts this many of the newest noncurrent versions from `noncurrentDays`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_noncurrent: Option<u32>,
}

impl LifecycleRule {
    /// Whether it has an action that expires current versions.
    pub fn expires(&self) -> bool {
        self.expire_days.is_some() || self.expire_date.is_some()
    }

    /// Whether it has an action that expires or deletes versions.
    pub fn deletes_versions(&self) -> bool {
        self.expires() || self.noncurrent_days.is_some()
    }

    /// The rules whose preview counts what a change from `old` to `new` will delete; `None` if the
    /// change adds no deletion. The other rules are disabled, not left out, so that an error has
    /// the right rule number.
    pub fn widened(old: &[Self], new: &[Self]) -> Option<Vec<Self>> {
        let is_added = |rule: &Self| {
            let deletes = rule.enabled && rule.deletes_versions();
            deletes && !old.iter().any(|old| old.is_same_except_id(rule))
        };
        let added: Vec<_> = new.iter().filter(|rule| is_added(rule)).collect();
        // An expiration only hides objects, until a rule for noncurrent versions deletes them.
        let becomes_permanent = |rule: &Self| {
            let mut deleting = added.iter().filter(|it| it.noncurrent_days.is_some());
            rule.enabled && rule.expires() && deleting.any(|it| it.can_match_the_same_object(rule))
        };
        let counted = |rule: &Self| Self {
            enabled: is_added(rule) || becomes_permanent(rule),
            ..rule.clone()
        };
        (!added.is_empty()).then(|| new.iter().map(counted).collect())
    }

    /// The expirations among `rules`, without their other actions. Suspending versioning makes
    /// them permanent.
    pub fn expirations(rules: &[Self]) -> Vec<Self> {
        let expiring = rules.iter().filter(|rule| rule.enabled && rule.expires());
        let only_expiration = |rule: &Self| Self {
            noncurrent_days: None,
            keep_noncurrent: None,
            abort_uploads_days: None,
            transitions: Vec::new(),
            ..rule.clone()
        };
        expiring.map(only_expiration).collect()
    }

    /// Whether the two rules differ at most in their IDs.
    pub fn is_same_except_id(&self, other: &Self) -> bool {
        self.prefix == other.prefix && *self == Self { id: self.id.clone(), ..other.clone() }
    }

    /// The positions of the first pairs of rules that compete for the same objects. The earliest
    /// deletion wins, so a longer period on a narrower rule protects nothing.
    pub fn overlaps(rules: &[Self]) -> impl Iterator<Item = (usize, usize)> {
        // With many rules, nearly every pair can overlap.
        const PAIRS_MAX: usize = 5;
        let count = rules.len();
        let pairs = (0..count).flat_map(move |one| (one + 1..count).map(move |two| (one, two)));
        pairs.filter(|(one, two)| rules[*one].competes_with(&rules[*two])).take(PAIRS_MAX)
    }

    fn competes_with(&self, other: &Self) -> bool {
        let actions = |rule: &Self| {
            [rule.expires(), rule.noncurrent_days.is_some(), rule.abort_uploads_days.is_some()]
        };
        let share_an_action = actions(self).into_iter().zip(actions(other)).any(|(a, b)| a && b);
        self.enabled && other.enabled && share_an_action && self.can_match_the_same_object(other)
    }

    fn can_match_the_same_object(&self, other: &Self) -> bool {
        let prefixes_nest =
            self.prefix.starts_with(&other.prefix) || other.prefix.starts_with(&self.prefix);
        let tags_conflict = || {
            let mut tags = self.tags.iter();
            tags.any(|tag| other.tags.iter().any(|it| it.key == tag.key && it.value != tag.value))
        };
        let smallest =
            self.larger_than.max(other.larger_than).map_or(0, |size| size.saturating_add(1));
        let sizes_meet =
            [self, other].iter().filter_map(|it| it.smaller_than).all(|it| smallest < it);
        prefixes_nest && sizes_meet && !tags_conflict()
    }
}

const fn enabled() -> bool {
    true
}

impl Default for LifecycleRule {
    fn default() -> Self {
        Self {
            id: String::new(),
            enabled: enabled(),
            prefix: String::new(),
            tags: Vec::new(),
            larger_than: None,
            smaller_than: None,
            expire_days: None,
            expire_date: None,
            expire_delete_markers: false,
            noncurrent_days: None,
            keep_noncurrent: None,
            abort_uploads_days: None,
            transitions: Vec::new(),
        }
    }
}

/// Replaces the lifecycle rules of the bucket in the path. They apply to existing objects too.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetLifecycle {
    /// 1 to 1,000 rules.
    pub rules: Vec<LifecycleRule>,
}

/// Removes all lifecycle rules of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteLifecycle {}

/// Validates rules and counts what they would delete, without saving them or deleting anything.
/// One request scans a limited number of keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PreviewLifecycle {
    /// The rules to try.
    pub rules: Vec<LifecycleRule>,
    /// Counts what is due by this time, if nothing else changes; now if absent.
    #[serde(default)]
    pub at: Option<Timestamp>,
    /// `next` of the previous response.
    #[serde(default)]
    pub cursor: Option<String>,
}

/// What one request found. Add up the responses until `next` is null.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LifecyclePreview {
    /// Current versions that would expire.
    pub objects: u64,
    /// Noncurrent versions that would be permanently deleted.
    pub noncurrent_versions: u64,
    /// Delete markers that would be removed.
    pub delete_markers: u64,
    /// Incomplete multipart uploads that would be aborted.
    pub uploads: u64,
    /// The size of all of them in bytes.
    pub bytes: u64,
    /// Versions that are due, but would stay because they are locked.
    pub locked: u64,
    /// Versions that would get another storage class.
    pub transitions: u64,
    /// The first five keys that are affected.
    pub first_keys: Vec<String>,
    /// How many versions and uploads this request examined.
    pub scanned: u64,
    /// The cursor that continues the preview; null if it is complete.
    pub next: Option<String>,
}

impl LifecyclePreview {
    /// How many keys `first_keys` holds at most.
    pub const FIRST_KEYS_MAX: usize = 5;

    /// Adds the response to the following request.
    pub fn add(&mut self, page: Self) {
        self.objects += page.objects;
        self.noncurrent_versions += page.noncurrent_versions;
        self.delete_markers += page.delete_markers;
        self.uploads += page.uploads;
        self.bytes += page.bytes;
        self.locked += page.locked;
        self.transitions += page.transitions;
        self.first_keys.extend(page.first_keys);
        self.first_keys.truncate(Self::FIRST_KEYS_MAX);
        self.scanned += page.scanned;
        self.next = page.next;
    }
}

/// Gets the progress of the lifecycle rules of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetLifecycleStatus {}

/// The progress of a bucket's lifecycle rules since it has had any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LifecycleStatus {
    /// Whether existing objects are still being checked against new rules.
    pub scanning: bool,
    /// How many deletions have come due. It exceeds `done` by `waiting`, and by what clients
    /// changed at the last moment.
    pub due: u64,
    /// How many versions, delete markers and uploads were expired or removed.
    pub done: u64,
    /// The size of those that are done, in bytes.
    pub bytes: u64,
    /// When something was last expired or removed.
    pub last_done_at: Option<Timestamp>,
    /// When the next object is checked; null if none is scheduled.
    pub next_due_at: Option<Timestamp>,
    /// Versions that are due, but stay because they are locked.
    pub locked: u64,
    /// Keys whose date has come and that are not checked yet; counted up to 10,000.
    pub waiting: u64,
    /// The date up to which the rules act, if downtime or a clock change has put it behind the
    /// clock. The delay ends after 24 hours of operation.
    pub delayed_to: Option<Timestamp>,
}

/// When a lifecycle rule expires an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Expiration {
    /// The date.
    pub date: Timestamp,
    /// The ID of the rule.
    pub rule: String,
}

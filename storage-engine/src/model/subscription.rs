//! The rules that send a bucket's changes to targets, and the readers that follow from them.

use coffer_types::{AccountId, BucketName, ObjectKey, TargetName, Timestamp};
use serde::{Deserialize, Serialize};

use super::lifecycle::Filter;
use super::rule_options::{AUTHOR, RuleOptions};
use super::tags::Tag;

/// Sends events to a target. The engine only stores its filter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredNotification", into = "StoredNotification")]
pub struct NotificationRule {
    /// Unique in its bucket.
    pub id: String,
    /// The receiver.
    pub target: TargetName,
    /// The receiver as the client named it.
    pub written_as: String,
    /// Which of the protocol's equivalent forms the client used.
    pub form: u8,
    /// Names of events, or patterns.
    pub events: Vec<String>,
    /// What keys must begin with.
    pub prefix: String,
    /// What they must end with.
    pub suffix: String,
    /// Whose permissions it depends on, if any. The engine does not interpret it.
    pub author: Option<String>,
}

/// The author is the last item of `events`, so that a rule without one keeps its bytes.
#[derive(Serialize, Deserialize)]
struct StoredNotification {
    id: String,
    target: TargetName,
    written_as: String,
    form: u8,
    events: Vec<String>,
    prefix: String,
    suffix: String,
}

impl From<StoredNotification> for NotificationRule {
    fn from(rule: StoredNotification) -> Self {
        let StoredNotification { id, target, written_as, form, mut events, prefix, suffix } = rule;
        let author = events.pop_if(|last| last.starts_with(AUTHOR));
        let author = author.map(|item| item[AUTHOR.len()..].to_owned());
        Self { id, target, written_as, form, events, prefix, suffix, author }
    }
}

impl From<NotificationRule> for StoredNotification {
    fn from(rule: NotificationRule) -> Self {
        let NotificationRule { id, target, written_as, form, mut events, prefix, suffix, author } =
            rule;
        events.extend(author.map(|it| format!("{AUTHOR}{it}")));
        Self { id, target, written_as, form, events, prefix, suffix }
    }
}

/// Copies versions to a bucket of a target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationRule {
    /// Unique in its bucket.
    pub id: String,
    /// Whether it applies.
    pub is_enabled: bool,
    /// Of the matching rules with one destination, the highest applies.
    pub priority: i32,
    /// The other store.
    pub target: TargetName,
    /// The bucket there.
    pub bucket: BucketName,
    /// The destination as the client named it.
    pub written_as: String,
    /// The prefix and the tags that select versions.
    pub filter: Filter,
    /// Whether delete markers follow.
    pub markers: bool,
    /// Whether permanent deletions follow.
    pub deletions: bool,
    /// The storage class of replicas, in place of their own.
    pub class: Option<u8>,
    /// The destination's key for versions that have a named key here.
    pub encryption_key: Option<String>,
    /// Its further options.
    pub options: RuleOptions,
}

/// All rules of a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedRules {
    /// Those for events.
    pub notifications: Vec<NotificationRule>,
    /// Those for versions.
    pub replication: Vec<ReplicationRule>,
    /// The role that the client named for replication.
    pub role: String,
}

/// Where a reader sends changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Destination {
    /// The other server.
    pub target: TargetName,
    /// The bucket there; `None` for notifications.
    pub bucket: Option<BucketName>,
}

/// The durable progress of all rules with one destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reader {
    /// Never used again in its bucket.
    pub id: u64,
    /// Changes whenever its worker must start again. Progress of another generation is rejected.
    pub generation: u64,
    /// Where it sends.
    pub destination: Destination,
    /// The number of the first event that it has not finished.
    pub next: u64,
    /// How many events it has passed because they were dropped or skipped.
    pub lost: u64,
    /// How many keys wait for a retry; for notifications, how many events are set aside.
    pub failed: u64,
    /// Its pass over all keys, while one is due.
    pub scan: Option<Scan>,
    /// Identifies the bucket that its records are about; empty before the first contact.
    pub peer: String,
}

/// A pass over all keys of a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scan {
    /// The last key that is done.
    pub after: Option<ObjectKey>,
    /// How many keys are done.
    pub keys: u64,
    /// Whether it asks the destination about versions that are recorded as sent.
    pub verifies: bool,
    /// Whether it also sends versions that are replicas themselves.
    pub includes_replicas: bool,
}

/// What an operator asks of a reader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Control {
    /// Ends every back-off.
    Retry,
    /// Goes back to the event with this number.
    Rewind(u64),
    /// Gives up the event with this number, if it is the next.
    Skip(u64),
    /// Resets the count of lost events.
    ClearLost,
    /// Begins a scan.
    Scan(Scan),
}

/// The rules and readers of a bucket. They outlive it until its last events are delivered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedState {
    /// The bucket's name.
    pub name: BucketName,
    /// Its owner.
    pub owner: AccountId,
    /// When the feed began.
    pub created: Timestamp,
    /// The position of the last change of the rules; 0 without any.
    pub revision: u64,
    /// The rules.
    pub rules: FeedRules,
    /// One for each destination.
    pub readers: Vec<Reader>,
    /// Removed readers whose rows still exist.
    pub(crate) retired: Vec<u64>,
}

impl Reader {
    /// Ends the `peer` of the reader for a standby site once both sites know changes of class. Adding it
    /// starts a comparison, which finds the earlier changes.
    pub const WITH_CLASSES: &str = " with classes";

    /// Whether it needs an event for each change of class.
    pub(crate) fn follows_classes(&self) -> bool {
        self.destination.is_standby() && self.peer.ends_with(Self::WITH_CLASSES)
    }
}

impl Destination {
    /// The target of the rule that a primary site gives each of its buckets. Users do not see it.
    pub const STANDBY: &str = "coffer-standby-site";

    /// Whether it is the standby site.
    pub fn is_standby(&self) -> bool {
        self.target.as_str() == Self::STANDBY
    }
}

impl ReplicationRule {
    /// Whether it sends to the standby site.
    pub fn is_for_standby(&self) -> bool {
        self.target.as_str() == Destination::STANDBY
    }

    /// Whether the key has its prefix.
    pub fn covers(&self, key: &ObjectKey) -> bool {
        key.as_str().starts_with(self.filter.prefix.as_deref().unwrap_or(""))
    }

    fn sends_to(&self, to: &Destination) -> bool {
        self.target == to.target && to.bucket.as_ref() == Some(&self.bucket)
    }
}

impl FeedRules {
    /// Disables the replication rules, which come from a backup that was `taken` at this time.
    pub fn pause_after_restore(&mut self, taken: Timestamp) {
        for rule in &mut self.replication {
            rule.options.restored_from = Some(taken);
            rule.options.awaits_review |= std::mem::take(&mut rule.is_enabled);
        }
    }

    /// The distinct destinations.
    pub fn destinations(&self) -> std::collections::BTreeSet<Destination> {
        let events = self.notifications.iter().map(|rule| (&rule.target, None));
        let versions =
            self.replication.iter().map(|rule| (&rule.target, Some(rule.bucket.clone())));
        events
            .chain(versions)
            .map(|(target, bucket)| Destination { target: target.clone(), bucket })
            .collect()
    }

    /// Only the rules with this destination.
    #[must_use]
    pub fn of(&self, to: &Destination) -> Self {
        let mut rules = Self { role: String::new(), ..self.clone() };
        rules.notifications.retain(|rule| to.bucket.is_none() && rule.target == to.target);
        rules.replication.retain(|rule| rule.sends_to(to));
        rules
    }

    /// The rule for a version with these tags. With `None`, tags do not count.
    pub fn select(
        &self,
        to: &Destination,
        key: &ObjectKey,
        tags: Option<&[Tag]>,
    ) -> Option<&ReplicationRule> {
        let has = |wanted| tags.is_none_or(|tags| tags.contains(wanted));
        let covering = self
            .replication
            .iter()
            .filter(|rule| rule.is_enabled && rule.sends_to(to) && rule.covers(key));
        covering.filter(|rule| rule.filter.tags.iter().all(has)).max_by_key(|rule| rule.priority)
    }
}

//! The commands of lifecycle rules. All of them go to a data group.
//!
//! A removal makes an event and may add a delete marker, so each has a log position of its own, as
//! in a batch of writes.

use coffer_types::{BucketId, ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use crate::model::{Day, LifecycleRules, RemovalCounts, RemovalKind};

/// A change of a bucket's rules, or a step in carrying them out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LifecycleCommand {
    /// The rules are replaced. The clock of this command is accepted as right.
    Set {
        /// The bucket.
        bucket: BucketId,
        /// Its new rules.
        rules: LifecycleRules,
        /// What they depend on.
        context: RuleContext,
    },
    /// The rules are removed.
    Remove {
        /// The bucket.
        bucket: BucketId,
    },
    /// The rules stay, but what they depend on has changed.
    SetContext {
        /// The bucket.
        bucket: BucketId,
        /// The new context.
        context: RuleContext,
    },
    /// The bucket compares the clock with log time.
    ObserveClock {
        /// The bucket.
        bucket: BucketId,
    },
    /// Keys were evaluated.
    Expire(ExpiryBatch),
    /// Hints of earlier rules and of deleted buckets are removed.
    Purge {
        /// At most this many rows.
        limit: u32,
    },
}

/// What rules depend on outside their group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RuleContext {
    /// The length of a day.
    pub day: Day,
    /// Prefixes below which current versions and uploads never expire.
    pub protected: Vec<String>,
}

/// The results of evaluating some keys of a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpiryBatch {
    /// The bucket.
    pub bucket: BucketId,
    /// The revision of the rules. If the bucket has another one, the batch is rejected.
    pub revision: u64,
    /// The date of the evaluation. If the bucket has not reached it, the batch is rejected.
    pub date: Timestamp,
    /// What to do with each key.
    pub keys: Vec<KeyVerdict>,
    /// The new state of the scan, if the keys come from it.
    pub scan: Option<Scan>,
}

/// What to do with one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyVerdict {
    /// The key.
    pub key: ObjectKey,
    /// Newer versions because of which the noncurrent ones are due. All of them must still exist.
    pub relies_on: Vec<VersionSeq>,
    /// What is due.
    pub removals: Vec<Removal>,
    /// When to evaluate the key again. `None` leaves that to the hint as the removals leave it.
    pub schedule: Option<Schedule>,
}

/// A version or an upload that is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removal {
    /// What it must still be.
    pub kind: RemovalKind,
    /// Its log position, which a rewritten object does not share.
    pub position: u64,
    /// The revision that its attributes must still have; 0 if it has none.
    pub attributes: u64,
}

/// The next evaluation of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    /// The last change of the key that its hint recorded when the evaluation began; 0 without a hint.
    pub changed: u64,
    /// When something can be due next; `None` if only a change of the key can make it so.
    pub next: Option<Timestamp>,
    /// Versions that are due, but locked.
    pub locked: u64,
}

/// The pass that applies new rules to the keys that exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scan {
    /// It is under way.
    Running {
        /// The last key that it has finished.
        after: Option<ObjectKey>,
        /// Whether it has left out hints, because the drive was full.
        has_gaps: bool,
    },
    /// It has left out hints. It runs again when there is space, or else on this date.
    Repeat(Timestamp),
    /// Every key that needs a hint has one.
    Done,
}

/// What applying a [`LifecycleCommand`] did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LifecycleOutcome {
    /// It was carried out, and removed this.
    Done(RemovalCounts),
    /// The rules or the date are not those that it expects.
    Stale,
}

impl Scan {
    /// A scan before its first key.
    pub(crate) const NEW: Self = Self::Running { after: None, has_gaps: false };
}

impl ExpiryBatch {
    /// The removals of all its keys.
    pub(crate) fn removals(&self) -> usize {
        self.keys.iter().map(|verdict| verdict.removals.len()).sum()
    }
}

impl LifecycleCommand {
    /// How many indices of the log it needs before its own.
    pub(crate) fn placeholders(&self) -> usize {
        match self {
            Self::Expire(batch) => batch.removals().saturating_sub(1),
            _ => 0,
        }
    }

    /// All may use the reserve of a full drive: a rule is a way to free space, and one that is wrong
    /// must be removable. The scan, which alone could write much, writes no hints there.
    #[allow(clippy::unused_self)] // asked like the other commands
    pub(crate) fn frees_space(&self) -> bool {
        true
    }
}

impl LifecycleOutcome {
    /// Whether the command was carried out.
    pub fn took_effect(&self) -> bool {
        matches!(self, Self::Done(_))
    }
}

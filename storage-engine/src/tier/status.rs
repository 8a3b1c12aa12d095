//! The state of tiers, and what a confirmation would move.

use std::collections::BTreeMap;

use coffer_types::{BucketId, BucketName, GroupId, Timestamp};

use super::manage::{self, TierError};
use super::plan::Goal;
use crate::metadata::command::Direction;
use crate::metadata::lifecycle::{ConfigurationRow, Source};
use crate::metadata::tier::{HeldRow, QueueRow, StoredTier, TierRow};
use crate::metadata::{MetadataError, query};
use crate::model::{Tier, TierCounts};
use crate::store::Store;

/// A tier and its state. A node that does not lead knows only the failures of its own reads.
#[derive(Clone, Debug, Default)]
pub struct TierStatus {
    /// Its definition.
    pub tier: Tier,
    /// What it holds.
    pub counts: TierCounts,
    /// The buckets whose rules wait for a confirmation.
    pub held_buckets: Vec<BucketName>,
    /// Whether versions that a confirmation covers are still being searched for.
    pub is_scanning: bool,
    /// When the scrub last looked for all its pieces.
    pub checked: Option<Timestamp>,
    /// Why it cannot be reached or read.
    pub unavailable: Option<String>,
    /// Why versions do not move to it.
    pub upload_error: Option<String>,
    /// Why versions do not come back from it.
    pub recall_error: Option<String>,
    /// Why deleted pieces are not removed.
    pub removal_error: Option<String>,
    /// How many other copies of this store use it. Nothing is removed while there are any.
    pub other_copies: usize,
}

impl TierStatus {
    /// Whether some of its objects cannot be read.
    pub fn has_unreadable(&self) -> bool {
        self.counts.damaged > 0 || (self.unavailable.is_some() && self.counts.pieces > 0)
    }
}

/// What a confirmation would do in one bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BucketPreview {
    /// Versions that have the class, and would move at once.
    pub versions: u64,
    /// Their stored bytes.
    pub bytes: u64,
    /// Whether its rules would begin to move versions.
    pub has_rules: bool,
}

pub(crate) fn counts(store: &Store, class: u8) -> Result<TierCounts, MetadataError> {
    let mut counts = TierCounts::default();
    for group in store.data_groups() {
        counts += TierRow::read(&store.view(group), class)?.counts;
    }
    Ok(counts)
}

pub(crate) fn all(store: &Store) -> Result<Vec<TierStatus>, MetadataError> {
    let tiers = StoredTier::all(&store.view(GroupId::SYSTEM))?;
    tiers.into_iter().map(|stored| of(store, stored.tier)).collect()
}

fn of(store: &Store, tier: Tier) -> Result<TierStatus, MetadataError> {
    let states = store.data_groups().map(|group| TierRow::read(&store.view(group), tier.class));
    let states = states.collect::<Result<Vec<_>, _>>()?;
    let observed = store.extents().tiers().observed().get(&tier.class).cloned().unwrap_or_default();
    let failed_read = observed.suspects.values().find(|problem| !problem.is_damage());
    Ok(TierStatus {
        counts: counts(store, tier.class)?,
        held_buckets: held_buckets(store, tier.class)?,
        is_scanning: states.iter().any(|state| state.due_scan().is_some()),
        checked: states.iter().map(|state| state.checked).min().flatten(),
        unavailable: observed.unavailable.or(failed_read.map(ToString::to_string)),
        upload_error: observed.upload_error,
        recall_error: observed.recall_error,
        removal_error: observed.removal_error,
        other_copies: observed.other_copies,
        tier,
    })
}

/// Those that still have a rule for the class.
fn held_buckets(store: &Store, class: u8) -> Result<Vec<BucketName>, MetadataError> {
    let mut held = Vec::new();
    for group in store.data_groups() {
        let view = store.view(group);
        for bucket in view.row::<HeldRow>(&HeldRow::key(class))?.unwrap_or_default().buckets {
            let rules = view.row::<ConfigurationRow>(&ConfigurationRow::key(bucket))?;
            held.extend(rules.is_some_and(|row| row.rules.moves_to(class)).then_some(bucket));
        }
    }
    if held.is_empty() {
        return Ok(Vec::new());
    }
    let mut names = query::bucket_names(&store.view(GroupId::SYSTEM))?;
    let mut held: Vec<_> = held.iter().filter_map(|bucket| names.remove(bucket)).collect();
    held.sort();
    Ok(held)
}

/// Reads the rows of all versions.
pub(crate) async fn preview(
    store: &Store,
    class: u8,
) -> Result<BTreeMap<BucketName, BucketPreview>, TierError> {
    manage::get(store, class)?;
    let names = query::bucket_names(&store.view(GroupId::SYSTEM))?;
    let mut buckets = BTreeMap::<BucketName, BucketPreview>::new();
    for bucket in held_buckets(store, class)? {
        buckets.entry(bucket).or_default().has_rules = true;
    }
    let goal = Goal::new(store, class, Direction::Out)?;
    for group in store.data_groups() {
        let mut next = Some(Vec::new());
        while let Some(after) = next {
            let page = goal.scan(store, group, &[], after).await?;
            let view = store.view(group);
            for version in page.versions {
                let queued = QueueRow::key(class, Direction::Out, &version.key);
                let bucket = version.key.first_chunk().map(|id| BucketId::from_bytes(*id));
                if let Some(name) = bucket.and_then(|bucket| names.get(&bucket))
                    && view.row::<QueueRow>(&queued)?.is_none()
                {
                    let preview = buckets.entry(name.clone()).or_default();
                    preview.versions += 1;
                    preview.bytes += version.size;
                }
            }
            next = page.next;
        }
    }
    Ok(buckets)
}

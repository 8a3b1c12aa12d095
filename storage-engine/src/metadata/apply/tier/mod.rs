//! Tiers: their state in a group, and the queues of versions. [`crate::metadata::tier`] has the rows.

mod pieces;

use std::ops::Bound;

use coffer_types::{BucketId, Timestamp};

use super::{LogPoint, Tables};
use crate::metadata::MetadataError;
use crate::metadata::command::{Direction, Outcome, TierCommand};
use crate::metadata::lifecycle::{ConfigurationRow, buckets_with_rules};
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::LIFECYCLE_DUE;
use crate::metadata::tier::{HeldRow, QueueRow, RestoreRow, TierRow, class_prefix};
use crate::model::{TIER_CLASSES, TierCounts};

pub(super) use pieces::delete_piece;

/// Rows that one command removes or converts.
const PAGE: usize = 500;
const CLOSED: Outcome = Outcome::PreconditionFailed("tier");

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    command: &TierCommand,
) -> Result<Outcome, MetadataError> {
    match command {
        &TierCommand::Configure { revision, is_open, confirmed } => {
            configure(tables, class, revision, is_open, confirmed)?;
        }
        TierCommand::Enqueue(versions) => {
            versions.iter().try_for_each(|version| labelled(tables, at, class, version))?;
        }
        TierCommand::Scanned(confirmed) => {
            change(tables, class, |row| row.scanned = Some(*confirmed))?;
        }
        TierCommand::Dequeue { direction, versions, seen } => {
            for version in versions {
                dequeue(tables, class, *direction, version, *seen)?;
            }
        }
        TierCommand::Reserve { nonce, lens } => {
            return pieces::reserve(tables, at, class, *nonce, lens);
        }
        TierCommand::Abandon => pieces::abandon(tables, at, class)?,
        TierCommand::Swap(swaps) => {
            swaps.iter().try_for_each(|swap| pieces::swap(tables, at, class, swap))?;
        }
        TierCommand::Forget(ids) => {
            ids.iter().try_for_each(|id| pieces::forget(tables, class, *id))?;
        }
        TierCommand::SetDamaged { pieces, is_damaged } => {
            pieces.iter().try_for_each(|id| pieces::set_damaged(tables, *id, *is_damaged))?;
        }
        TierCommand::Checked => change(tables, class, |row| row.checked = Some(at.times.clock))?,
        TierCommand::Restore { version, until } => return restore(tables, at, version, *until),
        TierCommand::EndRestores(versions) => {
            versions.iter().try_for_each(|version| end_restore(tables, at, version))?;
        }
        TierCommand::Clear => return clear(tables, class),
    }
    Ok(Outcome::Done)
}

fn state(tables: &Tables<'_, '_>, class: u8) -> Result<TierRow, MetadataError> {
    TierRow::read(&*tables.tx, class)
}

fn change(
    tables: &mut Tables<'_, '_>,
    class: u8,
    edit: impl FnOnce(&mut TierRow),
) -> Result<(), MetadataError> {
    let mut row = state(tables, class)?;
    edit(&mut row);
    tables.put(&TierRow::key(class), &row);
    Ok(())
}

fn configure(
    tables: &mut Tables<'_, '_>,
    class: u8,
    revision: u64,
    is_open: bool,
    confirmed: Option<Timestamp>,
) -> Result<(), MetadataError> {
    let before = state(tables, class)?;
    if revision <= before.revision {
        return Ok(());
    }
    if !is_open || confirmed.is_some() {
        tables.remove::<HeldRow>(&HeldRow::key(class));
    } else if !before.is_open || before.confirmed.is_some() {
        let mut buckets = Vec::new();
        for bucket in buckets_with_rules(&*tables.tx)? {
            let row = tables.get::<ConfigurationRow>(&ConfigurationRow::key(bucket))?;
            buckets.extend(row.is_some_and(|row| row.rules.moves_to(class)).then_some(bucket));
        }
        tables.put(&HeldRow::key(class), &HeldRow { buckets });
    }
    tables.put(&TierRow::key(class), &TierRow { revision, is_open, confirmed, ..before });
    Ok(())
}

/// Queues a version that has got this class, if the class has a tier.
pub(super) fn labelled(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    version: &[u8],
) -> Result<(), MetadataError> {
    if class != 0 && state(tables, class)?.is_open {
        enqueue(tables, at, class, Direction::Out, version)?;
    }
    Ok(())
}

/// The same for a lifecycle rule, which must not be older than the tier unless that was confirmed.
pub(super) fn transitioned(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    class: u8,
    version: &[u8],
) -> Result<(), MetadataError> {
    let held = tables.get::<HeldRow>(&HeldRow::key(class))?;
    if held.is_some_and(|held| held.buckets.contains(&bucket)) {
        return Ok(());
    }
    labelled(tables, at, class, version)
}

/// Carries the pending work of a version over to its new position.
pub(super) fn renumbered(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    from: &[u8],
    to: &[u8],
) -> Result<(), MetadataError> {
    if let Some(row) = tables.get::<RestoreRow>(&RestoreRow::key(from))? {
        tables.put(&RestoreRow::key(to), &row);
    }
    for class in TIER_CLASSES {
        for direction in [Direction::Out, Direction::Back] {
            if tables.get::<QueueRow>(&QueueRow::key(class, direction, from))?.is_some() {
                enqueue(tables, at, class, direction, to)?;
            }
        }
    }
    Ok(())
}

/// Whether a version is on its way to or from a tier, or is on the drives for a time.
pub(super) fn has_work(
    tables: &Tables<'_, '_>,
    class: u8,
    version: &[u8],
) -> Result<bool, MetadataError> {
    Ok(class != 0
        && (tables.get::<QueueRow>(&QueueRow::key(class, Direction::Out, version))?.is_some()
            || tables.get::<RestoreRow>(&RestoreRow::key(version))?.is_some()))
}

/// Queues such a version again after it was absent, since the job may have dequeued it meanwhile.
pub(super) fn resume(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    version: &[u8],
) -> Result<(), MetadataError> {
    if tables.get::<RestoreRow>(&RestoreRow::key(version))?.is_some() {
        enqueue_back(tables, at, version)
    } else {
        labelled(tables, at, class, version)
    }
}

fn enqueue_back(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    version: &[u8],
) -> Result<(), MetadataError> {
    // Finding its tiers would mean reading all its parts. The others find nothing to do.
    for class in TIER_CLASSES {
        if state(tables, class)?.counts.pieces > 0 {
            enqueue(tables, at, class, Direction::Back, version)?;
        }
    }
    Ok(())
}

fn queue_len(counts: &mut TierCounts, direction: Direction) -> &mut u64 {
    match direction {
        Direction::Out => &mut counts.queued,
        Direction::Back => &mut counts.restoring,
    }
}

fn enqueue(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    direction: Direction,
    version: &[u8],
) -> Result<(), MetadataError> {
    let key = QueueRow::key(class, direction, version);
    if tables.get::<QueueRow>(&key)?.is_none() {
        change(tables, class, |row| *queue_len(&mut row.counts, direction) += 1)?;
    }
    tables.put(&key, &QueueRow { position: at.index });
    Ok(())
}

fn dequeue(
    tables: &mut Tables<'_, '_>,
    class: u8,
    direction: Direction,
    version: &[u8],
    seen: u64,
) -> Result<(), MetadataError> {
    let key = QueueRow::key(class, direction, version);
    if tables.get::<QueueRow>(&key)?.is_some_and(|row| row.position <= seen) {
        tables.remove::<QueueRow>(&key);
        change(tables, class, |row| {
            let len = queue_len(&mut row.counts, direction);
            *len = len.saturating_sub(1);
        })?;
    }
    Ok(())
}

fn restore(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    version: &[u8],
    until: Timestamp,
) -> Result<Outcome, MetadataError> {
    if tables.get::<VersionRow>(version)?.is_none() {
        return Ok(Outcome::VersionGone);
    }
    let key = RestoreRow::key(version);
    if tables.get::<RestoreRow>(&key)?.is_none() {
        enqueue_back(tables, at, version)?;
    }
    tables.put(&key, &RestoreRow { until });
    Ok(Outcome::Done)
}

fn end_restore(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    version: &[u8],
) -> Result<(), MetadataError> {
    let key = RestoreRow::key(version);
    if tables.get::<RestoreRow>(&key)?.is_some_and(|row| row.until <= at.times.clock) {
        tables.remove::<RestoreRow>(&key);
        for class in TIER_CLASSES {
            dequeue(tables, class, Direction::Back, version, at.index)?;
        }
        if let Some(row) = tables.get::<VersionRow>(version)? {
            labelled(tables, at, row.class, version)?;
        }
    }
    Ok(())
}

fn clear(tables: &mut Tables<'_, '_>, class: u8) -> Result<Outcome, MetadataError> {
    let before = state(tables, class)?;
    if before.is_open || before.counts.pieces > 0 {
        return Ok(CLOSED);
    }
    let prefix = class_prefix(class);
    let page = tables.page(LIFECYCLE_DUE, Bound::Included(&prefix), Some(&prefix), PAGE)?;
    for (key, _) in &page {
        tables.tx.remove(LIFECYCLE_DUE, key);
    }
    let idle = page.len() < PAGE;
    let counts = if idle { TierCounts::default() } else { before.counts };
    let row = TierRow { revision: before.revision, counts, ..TierRow::default() };
    tables.put(&TierRow::key(class), &row);
    Ok(Outcome::Swept { idle, prefix: None })
}

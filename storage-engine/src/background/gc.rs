//! Garbage collection: deletes the shards of extents that nothing refers to, then their `gc` rows.
//!
//! Order, each step durable before the next: the command that put the row into `gc` is in the log;
//! readers that might have seen the extent are done, and so is a backup that has it;
//! the shards are removed from the drive index; the drive index is checkpointed; a command removes
//! the rows. A crash between two steps repeats the earlier ones, which then find nothing to do.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId};

use crate::jobs::Step;
use crate::metadata::command::Command;
use crate::metadata::rows::{DeletedMemberRow, GcReason, GcRow, Row};
use crate::metadata::tables::{GC, gc_key, parse_gc_key};
use crate::metadata::{MetadataError, query};
use crate::model::all_groups;
use crate::planted::PlantedBug;
use crate::store::Store;

/// Rows of one command: below the 4,000 rows that a command may change.
pub(super) const ROWS_MAX: usize = 2_000;
/// How long to wait when there was nothing to collect.
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// Collects until the store closes.
pub(crate) async fn run(store: Store) {
    while !store.is_closing() {
        let step = Step::begin();
        match collect_all(&store).await {
            Ok(has_collected) => {
                step.succeed();
                if has_collected {
                    continue;
                }
            }
            Err(error) => {
                if !store.is_closing() && !matches!(error, MetadataError::TooFewDrives(_)) {
                    tracing::warn!(%error, "garbage could not be collected; this will be retried");
                }
                step.fail_unless_transient(error.kind(), &error);
            }
        }
        store.sleep(PAUSE).await;
    }
}

/// One round over all groups; returns whether anything was collected.
pub(crate) async fn collect_all(store: &Store) -> Result<bool, MetadataError> {
    let mut found = Vec::new();
    for group in store.data_groups() {
        let rows = due(store, group, &BTreeSet::new())?;
        if !rows.is_empty() {
            found.push((group, rows));
        }
    }
    if found.is_empty() {
        return Ok(false);
    }
    store.read_gate().passed().await;
    for (_, rows) in &mut found {
        // If a reader still holds a lease on an extent, that extent waits for a later round.
        rows.retain(|(_, extent)| !store.extents().is_leased(*extent));
        let extents: Vec<_> = rows.iter().map(|(_, extent)| *extent).collect();
        // A row may only be deleted after its shards.
        store.extents().release(&extents).await?;
    }
    store.extents().checkpoint().await?;
    let mut collected = false;
    for (group, rows) in found.into_iter().filter(|(_, rows)| !rows.is_empty()) {
        collected = true;
        store.propose(group, Command::Collected { rows }).await?;
    }
    Ok(collected)
}

/// The next rows of a group that neither a reader nor a backup needs.
pub(super) fn due(
    store: &Store,
    group: GroupId,
    leased_elsewhere: &BTreeSet<ExtentId>,
) -> Result<Vec<(u64, ExtentId)>, MetadataError> {
    // Locked before the view is taken: a backup that begins later needs none of these rows.
    let mut hold = store.hold();
    if let Some(hold) = &mut *hold {
        let indexes = all_groups().map(|group| store.index(group));
        hold.enforce(indexes, store.drives().members().are_enough(|pool| pool.is_roomy()));
    }
    let ignored = store.limits().planted.is(PlantedBug::RecycleUnderBackup)
        || store.limits().planted.is(PlantedBug::CollectedUnderBackup);
    let mut hold = hold.as_mut().filter(|hold| hold.released().is_none() && !ignored);
    let after = hold.as_ref().and_then(|hold| hold.last_kept(group));
    let after = after.map(|(sequence, extent)| gc_key(sequence, extent));
    let after = after.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
    // Other nodes hold about as much of the garbage as this one.
    let nodes = store.cluster().map_or(1, |cluster| cluster.topology().nodes.len() as u64);
    let (view, mut rows) = (store.view(group), Vec::new());
    for row in view.range(GC, after, Bound::Unbounded) {
        let (key, value) = row?;
        let row = parse_gc_key(&key).ok_or(MetadataError::Row { table: "gc" })?;
        match &mut hold {
            Some(hold)
                if hold.needs(group, row) && GcRow::decode(&value)?.reason != GcReason::Packed =>
            {
                let in_pack = query::get::<DeletedMemberRow>(&view, &DeletedMemberRow::key(row.1))?;
                let in_pack = in_pack.map_or(0, |deleted| deleted.member.len);
                hold.keep(group, row, store.drives().stored(row.1) * nodes + in_pack);
            }
            _ if store.extents().is_leased(row.1) || leased_elsewhere.contains(&row.1) => {}
            _ => rows.push(row),
        }
        if rows.len() == ROWS_MAX {
            break;
        }
    }
    Ok(rows)
}

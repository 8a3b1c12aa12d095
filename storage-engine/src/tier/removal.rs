//! Removes deleted pieces from their tier, once nothing can need them any more.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId};
use futures::future::join_all;

use super::{WorkError, backups, copies, heartbeat, propose};
use crate::metadata::MetadataError;
use crate::metadata::command::TierCommand;
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::{GcRow, Row};
use crate::metadata::tables::{LIFECYCLE_DUE, gc_key, parse_extent_key};
use crate::metadata::tier::{DeletedPieceRow, key_suffix};
use crate::model::{Tier, TierProblem};
use crate::planted::PlantedBug;
use crate::store::Store;

const REQUESTS_AT_ONCE: usize = 16;
/// How many pages without a removal are read for each group and heartbeat. Backups can keep millions
/// of rows waiting, and so can a key that may not delete.
const IDLE_PAGES_MAX: usize = 10;

/// Walks through the deleted pieces of a tier again and again.
#[derive(Default)]
pub(super) struct Remover {
    /// The last row that was read in each group.
    cursors: BTreeMap<GroupId, Vec<u8>>,
}

struct Due {
    /// The key of its row.
    key: Vec<u8>,
    id: ExtentId,
    nonce: u64,
    deleted_at: u64,
}

impl Remover {
    /// Works until a monotonic time, after which the caller must look for other copies again.
    pub(super) async fn remove_until(
        &mut self,
        store: &Store,
        tier: &Tier,
        deadline: Duration,
    ) -> Result<(), WorkError> {
        let mut failure = None;
        for group in store.data_groups() {
            let mut idle_pages = 0;
            while idle_pages < IDLE_PAGES_MAX && store.world().clock.monotonic() < deadline {
                let due = self.next_page(store, tier, group)?;
                let due = without_backups(store, group, due)?;
                let has_removed = self.remove(store, tier, group, &due, &mut failure).await?;
                idle_pages += usize::from(!has_removed);
                if !self.cursors.contains_key(&group) {
                    break;
                }
            }
        }
        failure.map_or(Ok(()), |problem| Err(problem.into()))
    }

    /// Those of the next rows that have waited long enough, and that have no readers.
    fn next_page(
        &mut self,
        store: &Store,
        tier: &Tier,
        group: GroupId,
    ) -> Result<Vec<Due>, MetadataError> {
        let (view, now) = (store.view(group), store.local().log.time.now());
        let (prefix, after) = (DeletedPieceRow::key(tier.class, &[]), self.cursors.remove(&group));
        let page_len = store.limits().sweep_rows as usize;
        let mut due = Vec::new();
        let rows = view.below(LIFECYCLE_DUE, &prefix, after.as_deref()).take(page_len);
        for (number, row) in (1..).zip(rows) {
            let (key, value) = row?;
            let (id, row) = (parse_extent_key(key_suffix(&key))?, DeletedPieceRow::decode(&value)?);
            let wait = if row.piece.checksums.is_empty() {
                // It was never used, but its upload may still arrive.
                heartbeat(store) * 2
            } else {
                store.lifecycle().day().length().saturating_mul(tier.keep_deleted_days)
            };
            // Garbage collection takes the row out of `gc` when no node has a reader left.
            if now.since(row.time) >= wait
                && view.row::<GcRow>(&gc_key(row.position, id))?.is_none()
            {
                let (key, nonce) = (key.to_vec(), row.piece.nonce);
                due.push(Due { key, id, nonce, deleted_at: row.position });
            }
            if number == page_len {
                self.cursors.insert(group, key.to_vec());
            }
        }
        Ok(due)
    }

    /// Returns whether any file was removed, and sets `failure` to why the tier has kept one. Fails if
    /// the tier is down.
    async fn remove(
        &mut self,
        store: &Store,
        tier: &Tier,
        group: GroupId,
        due: &[Due],
        failure: &mut Option<TierProblem>,
    ) -> Result<bool, WorkError> {
        let remote = store.extents().tiers().store()?;
        let (mut removed, mut tried) = (Vec::new(), 0);
        for some in due.chunks(REQUESTS_AT_ONCE) {
            let removed_before = removed.len();
            let names: Vec<_> = some.iter().map(|it| tier.piece_name(it.id, it.nonce)).collect();
            let requests: Vec<_> =
                names.iter().map(|it| remote.remove(&tier.location, it)).collect();
            for (piece, result) in some.iter().zip(join_all(requests).await) {
                match result {
                    Ok(()) => removed.push(piece.id),
                    Err(problem) => *failure = Some(problem),
                }
            }
            tried += some.len();
            // The tier may be down. If it is not, the next page begins after these files.
            if removed.len() == removed_before && tried < due.len() {
                self.cursors.insert(group, due[tried - 1].key.clone());
                break;
            }
        }
        let (has_removed, has_kept) = (!removed.is_empty(), removed.len() < tried);
        if has_removed {
            propose(store, group, tier.class, TierCommand::Forget(removed)).await?;
        }
        if has_kept {
            copies::probe(&**remote, tier).await?;
        }
        Ok(has_removed)
    }
}

/// Leaves out what a backup needs. The order matters: a backup that begins after the rows were read
/// has none of these pieces, and one that has ended has written its pin.
fn without_backups(
    store: &Store,
    group: GroupId,
    mut due: Vec<Due>,
) -> Result<Vec<Due>, WorkError> {
    if due.is_empty() || store.limits().planted.is(PlantedBug::RemovedUnderBackup) {
        return Ok(due);
    }
    if store.hold().is_some() {
        return Ok(Vec::new());
    }
    let pins = backups::pins(store)?;
    due.retain(|piece| !pins.values().any(|pin| pin.covers(group, piece.id, piece.deleted_at)));
    Ok(due)
}

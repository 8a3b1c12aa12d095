//! Pauses what a restored store would send or delete, and resumes it. Replication rules are disabled
//! one by one, because their destinations may have newer data than the backup.

use coffer_types::Timestamp;

use super::restore::put_document;
use crate::documents::{DocumentError, PutDocument, access};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{self, DAMAGED, state_key};
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::Row;
use crate::metadata::state_machine::{Group, StateMachines};
use crate::metadata::tier::StoredTier;
use crate::model::FeedState;
use crate::store::Store;
use crate::store::paused::Paused;

/// Writes this into the restored indexes, so that no start can precede it.
pub(super) fn pause_jobs(system: &mut Group) -> Result<(), MetadataError> {
    let tiers = StoredTier::all(&system.index.view())?;
    for part in tiers.iter().map(|it| Paused::Tier(it.tier.class)).chain([Paused::Jobs]) {
        put_document(system, &part.key(), Vec::new());
    }
    Ok(())
}

/// Resumes all that is paused.
pub(crate) async fn resume(store: &Store) -> Result<(), DocumentError> {
    let removal = |part: Paused| PutDocument::new(Paused::KIND, part.name(), None);
    let removals: Vec<_> = store.paused()?.into_iter().map(removal).collect();
    if !removals.is_empty() {
        access::put(&store.urgent(), &removals).await?;
    }
    Ok(())
}

/// Changes the rules in restored indexes, whose backup was `taken` at this time.
pub(super) fn pause_replication(
    states: &mut StateMachines,
    taken: Timestamp,
) -> Result<(), MetadataError> {
    for group in states.groups_mut() {
        let (view, mut paused) = (group.index.view(), Vec::new());
        for bucket in bucket_feed::buckets(&view)? {
            let mut state: FeedState = view.row(&state_key(bucket))?.ok_or(DAMAGED)?;
            state.rules.pause_after_restore(taken);
            // The records say what the destination had at the backup, so everything is compared.
            for reader in state.readers.iter_mut().filter(|it| it.destination.bucket.is_some()) {
                reader.scan.get_or_insert_default().verifies = true;
            }
            paused.push((state_key(bucket), state.encode()));
        }
        drop(view);
        let position = group.writer.position();
        let mut transaction = group.writer.begin();
        for (key, row) in &paused {
            transaction.put(FeedState::TABLE, key, row);
        }
        transaction.commit(position);
    }
    Ok(())
}

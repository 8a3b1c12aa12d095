//! Appends to a bucket's feed, in the transaction that makes the change. A bucket without a feed
//! pays one lookup.

use coffer_types::{BucketId, ObjectKey, VersionSeq};

use super::{LogPoint, Tables};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::{HeadRow, event_key, head_key, times_key};
use crate::metadata::rows::VersionRow;
use crate::model::{AuditEntry, BucketEvent, ChangeTimes, EventKind, EventSubject, VersionChange};

/// A version that has just changed.
#[derive(Clone, Copy)]
pub(super) struct Changed<'a> {
    pub(super) bucket: BucketId,
    pub(super) key: &'a ObjectKey,
    pub(super) seq: VersionSeq,
    pub(super) row: &'a VersionRow,
}

impl Changed<'_> {
    /// The key of the times of its attributes.
    pub(super) fn times_key(self) -> Vec<u8> {
        times_key(self.bucket, self.key, self.row.name(self.seq).into())
    }

    /// Removes the times of a removed version's attributes.
    pub(super) fn forget_times(self, tables: &mut Tables<'_, '_>) -> Result<(), MetadataError> {
        let key = self.times_key();
        if tables.get::<ChangeTimes>(&key)?.is_some() {
            tables.remove::<ChangeTimes>(&key);
        }
        Ok(())
    }

    pub(super) fn record(
        self,
        tables: &mut Tables<'_, '_>,
        at: LogPoint,
        kind: EventKind,
    ) -> Result<(), MetadataError> {
        let Self { bucket, key, seq, row } = self;
        let Some(head) = tables.get::<HeadRow>(&head_key(bucket))? else { return Ok(()) };
        let is_result = matches!(kind, EventKind::Replicated | EventKind::ReplicationFailed);
        if !head.is_watched(at.times.log) && (is_result || !head.replicates) {
            return Ok(());
        }
        let version = row.identity(seq);
        let change =
            VersionChange { kind, cause: tables.cause, key: key.clone(), version, size: row.size };
        append(tables, at, bucket, head, EventSubject::Version(change));
        Ok(())
    }
}

/// Records the entry of a commit that has changed several objects.
pub(super) fn committed(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    entry: &AuditEntry,
) -> Result<(), MetadataError> {
    if let Some(head) = tables.get::<HeadRow>(&head_key(bucket))?
        && head.is_watched(at.times.log)
    {
        append(tables, at, bucket, head, EventSubject::Commit(entry.clone()));
    }
    Ok(())
}

fn append(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    mut head: HeadRow,
    subject: EventSubject,
) {
    let event = BucketEvent {
        number: head.next,
        position: at.index,
        time: at.times.clock,
        logged: at.times.log,
        subject,
        requester: tables.requester.clone(),
    };
    tables.put(&event_key(bucket, head.next), &event);
    head.next += 1;
    // Writes never wait for a reader. One that has not read this event sees a gap in the numbers.
    if head.next - head.first > head.keep {
        tables.remove::<BucketEvent>(&event_key(bucket, head.first));
        head.first += 1;
    }
    tables.put(&head_key(bucket), &head);
}

//! Drops that take effect only once. The receipt of the request is written in the same transaction
//! as the drop, so after any crash there are both or neither.
//!
//! No background job removes receipts: each new one removes a few that have expired, and a group
//! never holds more than [`RECEIPTS_MAX`].

use std::time::Duration;

use super::{LogPoint, Tables, drop};
use crate::metadata::MetadataError;
use crate::metadata::command::{DropOnce, Outcome};
use crate::metadata::rows::{QueuedReceiptRow, ReceiptQueueRow, ReceiptRow};
use crate::metadata::tables::{RECEIPT_QUEUE_KEY, queued_receipt_key, receipt_key};

/// A request can be sent again for 30 minutes at most. The rest is a margin for starts with a wrong
/// clock, each of which can advance log time by an hour.
pub(super) const RETENTION: Duration = Duration::from_hours(6);
/// When a group has this many, new requests are rejected: forgetting one early would allow a replay.
pub(super) const RECEIPTS_MAX: u64 = 50_000;
/// More than one, so that the queue shrinks again after a burst.
const EXPIRED_PER_COMMAND: usize = 16;

pub(super) fn drop_once(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    request: &DropOnce,
) -> Result<Outcome, MetadataError> {
    let DropOnce { drop, fingerprint } = request;
    let key = receipt_key(fingerprint);
    if tables.get::<ReceiptRow>(&key)?.is_some() {
        return Ok(Outcome::Repeated);
    }
    let mut queue = tables.get::<ReceiptQueueRow>(RECEIPT_QUEUE_KEY)?.unwrap_or_default();
    remove_expired(tables, at, &mut queue)?;
    if queue.next.saturating_sub(queue.first) >= RECEIPTS_MAX {
        return Ok(Outcome::TooManyReceipts);
    }
    let outcome = drop::up_to(tables, at, drop)?;
    // A rejected request gets a receipt too. Its sender may have given up, and a later replay would
    // delete what was written since.
    let dropped_up_to = outcome.took_effect().then_some(drop.up_to);
    tables.put(&key, &ReceiptRow { bucket: drop.bucket, dropped_up_to });
    let queued = QueuedReceiptRow { fingerprint: *fingerprint, logged: at.times.log };
    tables.put(&queued_receipt_key(queue.next), &queued);
    tables.put(RECEIPT_QUEUE_KEY, &ReceiptQueueRow { next: queue.next + 1, ..queue });
    Ok(outcome)
}

fn remove_expired(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    queue: &mut ReceiptQueueRow,
) -> Result<(), MetadataError> {
    for _ in 0..EXPIRED_PER_COMMAND {
        let key = queued_receipt_key(queue.first);
        match tables.get::<QueuedReceiptRow>(&key)? {
            Some(oldest) if oldest.logged.plus(RETENTION) <= at.times.log => {
                tables.remove::<ReceiptRow>(&receipt_key(&oldest.fingerprint));
                tables.remove::<QueuedReceiptRow>(&key);
                queue.first += 1;
            }
            _ => break,
        }
    }
    Ok(())
}

//! Receipts of requests that must take effect only once: a queue, oldest first, and a lookup by the
//! request's fingerprint. The three kinds of rows share the table `commands_seen`.

use coffer_types::{BucketId, Timestamp};
use serde::{Deserialize, Serialize};

use super::Row;
use crate::index::TableId;
use crate::metadata::tables;

/// The queue has the receipts with the numbers `first..next`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReceiptQueueRow {
    pub(crate) first: u64,
    pub(crate) next: u64,
}

impl Row for ReceiptQueueRow {
    const TABLE: TableId = tables::COMMANDS_SEEN;
}

/// One place in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QueuedReceiptRow {
    pub(crate) fingerprint: [u8; 32],
    /// Log time, so that a wrong clock does not expire it early.
    pub(crate) logged: Timestamp,
}

impl Row for QueuedReceiptRow {
    const TABLE: TableId = tables::COMMANDS_SEEN;
}

/// What a request did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReceiptRow {
    pub(crate) bucket: BucketId,
    /// The log position up to which it deleted; `None` if it was rejected.
    pub(crate) dropped_up_to: Option<u64>,
}

impl Row for ReceiptRow {
    const TABLE: TableId = tables::COMMANDS_SEEN;
}

#[cfg(test)]
mod tests {
    use coffer_types::WriterEpoch;

    use super::*;

    #[test]
    fn golden_bytes() {
        assert_eq!(ReceiptQueueRow { first: 2, next: 300 }.encode(), [1, 2, 0xac, 2]);
        let queued = QueuedReceiptRow { fingerprint: [7; 32], logged: Timestamp::from_millis(300) };
        assert_eq!(queued.encode(), [&[1][..], &[7; 32], &[0xac, 2]].concat());
        let bucket = BucketId { epoch: WriterEpoch(3), counter: 4 };
        assert_eq!(ReceiptRow { bucket, dropped_up_to: Some(9) }.encode(), [1, 3, 4, 1, 9]);
    }
}

//! Reads the leaves that a checkpoint is about to change, several at a time.
//!
//! With random keys, each row needs another leaf. A transaction reads them one by one, so in an index
//! that is larger than the page cache, it would spend its time waiting for the device.

use std::sync::Arc;

use super::TableId;
use super::database::Base;
use super::overlay::Row;
use crate::limits::PAGE_LEN;
use crate::ports::{BlockingTask, Runtime};

const READERS: usize = 16;
/// One step fills this part of the index's cache, so that its leaves are still there when needed.
const CACHE_PART: usize = 8;

/// Loads the leaves of the first rows into the cache, and returns for how many rows it did.
pub(super) fn leaves(
    runtime: &dyn Runtime,
    base: &Arc<Base>,
    table: TableId,
    rows: &[&Row],
) -> usize {
    let step = (base.options.cache_bytes / CACHE_PART / PAGE_LEN).max(READERS);
    let rows = &rows[..step.min(rows.len())];
    let read = |rows: &[&Row]| -> BlockingTask {
        let (base, rows): (_, Vec<Row>) =
            (Arc::clone(base), rows.iter().copied().cloned().collect());
        Box::new(move || {
            if let Ok(stored) = base.table(table) {
                // The transaction meets the same error, and reports it.
                let _ = rows.iter().try_for_each(|row| stored.get(row.key()).map(drop));
            }
        })
    };
    runtime.run_in_parallel(rows.chunks(step / READERS).map(read).collect());
    rows.len()
}

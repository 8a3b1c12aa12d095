//! Carries the times of a store over a restore, which has no log to continue from. The first start
//! then treats the time since the backup like any other downtime.

use std::time::Duration;

use coffer_types::Timestamp;

use super::restore::{put_document, system_group};
use crate::metadata::MetadataError;
use crate::metadata::clock::{ClockRecord, newest_times};
use crate::metadata::state_machine::StateMachines;

/// Records in restored indexes what both times were when the backup was `taken`. Returns the log time.
pub(super) fn record_times(
    states: &mut StateMachines,
    taken: Timestamp,
) -> Result<Timestamp, MetadataError> {
    let views: Vec<_> = states.views().map(|(_, view)| view).collect();
    // A jump would have caused a newer record, so both times have advanced alike since these.
    let log = newest_times(&views)?.map_or(taken, |known| {
        let since = taken.as_millis().saturating_sub(known.clock.as_millis());
        known.log.plus(Duration::from_millis(since))
    });
    drop(views);
    let system = system_group(states);
    let record = ClockRecord { clock: taken, log, ..ClockRecord::read(&system.index.view())? };
    put_document(system, &ClockRecord::key(), record.encode());
    Ok(log)
}

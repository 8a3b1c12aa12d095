//! The stored history of the clock: the document `clock/history` in group 0.
//!
//! It is [`VERSION`], then postcard of [`ClockRecord`]. **The order of fields is on disk.** `apply`
//! never reads it, and releases that do not know it ignore it.

use std::time::Duration;

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::command::DocumentWrite;
use super::rows::{AuditRow, DocumentRow, TrailRow};
use super::tables::{TRAILS, audit_key, document_key, parse_trail_key};
use super::{MetadataError, query};
use crate::format::command_header::LogTimes;
use crate::index::IndexView;
use crate::model::ClockJump;
use crate::model::kinds::CLOCK;

const NAME: &str = "history";
const VERSION: u8 = 1;

/// The jumps of the clock, and both times at one moment after the last of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClockRecord {
    pub(crate) clock: Timestamp,
    pub(crate) log: Timestamp,
    /// Oldest first.
    pub(crate) jumps: Vec<ClockJump>,
    /// The revision of the document; 0 if there is none.
    #[serde(skip)]
    pub(crate) revision: u64,
}

impl ClockRecord {
    pub(crate) fn key() -> Vec<u8> {
        document_key(CLOCK, NAME)
    }

    /// An empty record if none is stored.
    pub(crate) fn read(system: &IndexView) -> Result<Self, MetadataError> {
        let Some(row) = query::get::<DocumentRow>(system, &Self::key())? else {
            return Ok(Self::default());
        };
        let record = Self::decode(&row.bytes).ok_or(MetadataError::Row { table: "documents" })?;
        Ok(Self { revision: row.revision, ..record })
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes.strip_prefix(&[VERSION])?).ok()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        crate::encoding::append(self, vec![VERSION]).expect("only plain fields")
    }

    /// A jump since this record that nobody has reported: the leader that saw it was replaced, or
    /// an older release has run. Log time shows only large ones, because each start can add an hour.
    pub(crate) fn missed_jump(&self, now: LogTimes) -> Option<ClockJump> {
        if self.revision == 0 || now.log <= self.log {
            return None;
        }
        let elapsed = Duration::from_millis(now.log.as_millis() - self.log.as_millis());
        let is_before_last = self.jumps.last().is_some_and(|last| {
            ClockJump::between(last.to, now.clock, false).is_some_and(ClockJump::is_setback)
        });
        let jump = ClockJump::between(self.clock.plus(elapsed), now.clock, false)?;
        (jump.is_long() || is_before_last).then_some(jump)
    }

    /// Stores the record, unless another has been stored since it was read.
    pub(crate) fn write(&self) -> DocumentWrite {
        DocumentWrite::new(CLOCK, NAME, Some(self.revision), Some(self.encode()))
    }
}

/// The latest times that the indexes of all groups know, for a store that has no log. Audit entries
/// count too, because a store whose clock never jumped may have no record.
pub(crate) fn newest_times(views: &[IndexView]) -> Result<Option<LogTimes>, MetadataError> {
    let mut found = Vec::new();
    for view in views {
        let ClockRecord { clock, log, revision, .. } = ClockRecord::read(view)?;
        found.extend((revision > 0).then_some(LogTimes { clock, log }));
        let mut trails = query::with_prefix(view, TRAILS, &[]);
        while let Some((key, row)) = query::next_row::<TrailRow>(&mut trails)? {
            let trail = parse_trail_key(&key).ok_or(MetadataError::Row { table: "trails" })?;
            let last = query::get::<AuditRow>(view, &audit_key(trail, row.next.saturating_sub(1)))?;
            found.extend(last.map(|entry| LogTimes { clock: entry.time, log: entry.logged }));
        }
    }
    Ok(found.into_iter().max_by_key(|times| times.log))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let at = Timestamp::from_millis;
        let jumps = vec![ClockJump { from: at(300), to: at(4), was_running: true }];
        let record = ClockRecord { clock: at(5), log: at(6), jumps, revision: 0 };
        let golden = [1, 5, 6, 1, 0xac, 2, 4, 1];
        assert_eq!(record.encode(), golden);
        assert_eq!(ClockRecord::decode(&golden), Some(record));
        assert_eq!(ClockRecord::decode(&[2, 5, 6, 0]), None);
    }

    #[test]
    fn a_correction_that_no_leader_has_saved_is_found() {
        let at = |hours| Timestamp::default().plus(Duration::from_hours(hours));
        let missed = |wrong, clock| {
            let jumps = vec![ClockJump { from: at(5_000), to: at(wrong), was_running: true }];
            let record = ClockRecord { clock: at(wrong), log: at(70), jumps, revision: 1 };
            let jump = record.missed_jump(LogTimes { clock: at(clock), log: at(71) });
            jump.map(|jump| jump.from..jump.to)
        };
        assert_eq!(missed(100, 5_001), Some(at(101)..at(5_001)));
        assert_eq!(missed(5_048, 5_001), Some(at(5_049)..at(5_001)));
        assert_eq!(missed(100, 101), None);
        assert_eq!(missed(100, 110), None, "short stops that log time has not counted");
    }
}

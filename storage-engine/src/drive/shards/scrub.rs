//! The state of the scrub. It is in the drive index because it is about this drive: one that was
//! restored, or whose index was rebuilt, has none, and is scrubbed soon.

use super::change::Change;
use super::table::{META, ShardIndex, ShardIndexError};
use crate::format::scrub::Scrub;

const SCRUB: &[u8] = b"scrub";
/// Present while the drive needs a scrub. Versions that do not know this row ignore it.
const SCRUB_NEED: &[u8] = b"scrub-need";

/// Damage was found on a drive, so there may be more, until a pass has read everything. The row is
/// one byte with the number of the variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScrubNeed {
    /// A pass has to begin.
    Due = 1,
    /// The running pass meets the need.
    Running = 2,
    /// An operator has cancelled that pass, so the need waits for the next one.
    Deferred = 3,
}

impl ScrubNeed {
    fn parse(row: &[u8]) -> Self {
        match row {
            [2] => Self::Running,
            [3] => Self::Deferred,
            _ => Self::Due,
        }
    }
}

impl Change<'_> {
    pub(super) fn set_scrub_need(&mut self, need: Option<ScrubNeed>) {
        match need {
            Some(need) => self.transaction().put(META, SCRUB_NEED, &[need as u8]),
            None => self.transaction().remove(META, SCRUB_NEED),
        }
    }
}

impl ShardIndex {
    /// The state of the scrub.
    pub(crate) fn scrub(&self) -> Result<Scrub, ShardIndexError> {
        Ok(parsed(self.index.view().get(META, SCRUB)?.as_deref()))
    }

    /// Changes it in one step, and returns it. That is durable with the next checkpoint.
    pub(crate) fn change_scrub(
        &self,
        edit: impl FnOnce(&mut Scrub),
    ) -> Result<Scrub, ShardIndexError> {
        self.change(|change| {
            let mut scrub = parsed(change.transaction().get(META, SCRUB)?.as_deref());
            edit(&mut scrub);
            change.transaction().put(META, SCRUB, &scrub.encode());
            Ok(scrub)
        })
    }

    /// Whether the drive needs a scrub. An index that cannot be read is reported by other means.
    pub(crate) fn scrub_need(&self) -> Option<ScrubNeed> {
        self.index.view().get(META, SCRUB_NEED).ok()?.as_deref().map(ScrubNeed::parse)
    }

    /// Changes the need in one step, if there is one.
    pub(crate) fn change_scrub_need(
        &self,
        edit: impl FnOnce(ScrubNeed) -> Option<ScrubNeed>,
    ) -> Result<(), ShardIndexError> {
        if self.scrub_need().is_none() {
            return Ok(());
        }
        self.change(|change| {
            let need = change.transaction().get(META, SCRUB_NEED)?.as_deref().map(ScrubNeed::parse);
            change.set_scrub_need(need.and_then(edit));
            Ok(())
        })
    }

    /// Records a need, whether or not there is one.
    pub(crate) fn set_scrub_need(&self, need: ScrubNeed) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.set_scrub_need(Some(need));
            Ok(())
        })?;
        // The damage may be repaired already, so after a crash nothing would show the need again.
        self.due.notify_one();
        Ok(())
    }
}

/// A row that cannot be understood only means that the scrub begins again.
fn parsed(row: Option<&[u8]>) -> Scrub {
    row.and_then(Scrub::parse).unwrap_or_default()
}

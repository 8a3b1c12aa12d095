//! The state of the scrub. It is in the drive index because it is about this drive: one that was
//! restored, or whose index was rebuilt, has none, and is scrubbed soon.

use super::table::{META, ShardIndex, ShardIndexError};
use crate::format::scrub::Scrub;

const SCRUB: &[u8] = b"scrub";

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
}

/// A row that cannot be understood only means that the scrub begins again.
fn parsed(row: Option<&[u8]>) -> Scrub {
    row.and_then(Scrub::parse).unwrap_or_default()
}

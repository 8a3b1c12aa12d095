//! The redundancy mark of a drive. It is a row of the drive index, so it is lost or rolled back together
//! with the rows that it describes.

use super::table::{MARK, META, ShardIndex, ShardIndexError};
use crate::format::redundancy_mark::RedundancyMark;
use crate::planted::PlantedBug;

impl ShardIndex {
    /// The mark, unless shards are known to be lost or damaged.
    pub(crate) fn redundancy_mark(&self) -> Option<RedundancyMark> {
        let is_whole = self.gone().is_empty() && self.damaged(1).ok()?.is_empty();
        let mark = RedundancyMark::parse(&self.index.view().get(META, MARK).ok()??);
        mark.filter(|_| is_whole || self.limits.planted.is(PlantedBug::StaleMarkTrusted))
    }

    /// The next checkpoint makes it durable.
    pub(crate) fn set_redundancy_mark(&self, mark: RedundancyMark) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.transaction().put(META, MARK, &mark.encode());
            Ok(())
        })
    }
}

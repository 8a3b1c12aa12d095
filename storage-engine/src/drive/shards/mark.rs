//! The redundancy mark of a drive. It is a row of the drive index, so it is lost or rolled back together
//! with the rows that it describes.

use std::sync::Arc;

use coffer_types::WriterEpoch;

use super::table::{MARK, META, ShardIndex, ShardIndexError};
use crate::format::redundancy_mark::{ClusterMark, RedundancyMark};
use crate::planted::PlantedBug;
use crate::ports::Runtime;

impl ShardIndex {
    /// The mark, unless shards are known to be lost or damaged.
    pub(crate) fn redundancy_mark(&self) -> Option<RedundancyMark> {
        let is_whole = self.gone().is_empty() && self.damaged(1).ok()?.is_empty();
        let mark = RedundancyMark::parse(&self.index.view().get(META, MARK).ok()??);
        mark.filter(|_| is_whole || self.limits.planted.is(PlantedBug::StaleMarkTrusted))
    }

    /// The next checkpoint makes it durable.
    pub(crate) fn set_redundancy_mark(&self, mark: RedundancyMark) -> Result<(), ShardIndexError> {
        self.put_mark(&mark.encode())
    }

    /// The mark of a cluster, unless shards that it may cover are known to be lost or damaged.
    pub(crate) fn cluster_mark(&self) -> Option<ClusterMark> {
        let mark = ClusterMark::parse(&self.index.view().get(META, MARK).ok()??)?;
        // The list is sorted by epoch. After a crash it often has a torn upload, which is newer.
        let is_whole = self.gone().is_empty()
            && self.damaged(1).ok()?.iter().all(|(key, _)| key.extent.epoch >= mark.floor);
        (is_whole || self.limits.planted.is(PlantedBug::LossUnderClusterMarkIgnored))
            .then_some(mark)
    }

    /// Returns false if the drive does not hold `previous`. The next checkpoint makes it durable.
    pub(crate) fn set_cluster_mark(
        &self,
        previous: Option<ClusterMark>,
        mark: ClusterMark,
    ) -> Result<bool, ShardIndexError> {
        self.change(|change| {
            let held =
                change.transaction().get(META, MARK)?.and_then(|row| ClusterMark::parse(&row));
            if previous.is_some() && held != previous {
                return Ok(false);
            }
            change.transaction().put(META, MARK, &mark.encode());
            Ok(true)
        })
    }

    /// Afterwards no mark covers this epoch, also after a crash.
    pub(crate) async fn unmark(
        self: &Arc<Self>,
        epoch: WriterEpoch,
        runtime: &Arc<dyn Runtime>,
    ) -> Result<(), ShardIndexError> {
        let may_cover = |row: &[u8]| ClusterMark::parse(row).is_none_or(|mark| epoch < mark.floor);
        if !self.index.view().get(META, MARK)?.is_some_and(|row| may_cover(&row)) {
            return Ok(());
        }
        self.drop_mark()?;
        self.checkpoint(runtime).await?;
        self.put_mark(&ClusterMark::default().encode())
    }

    /// Leaves an empty row, which tells [`Self::unmark`] that this may not be durable yet.
    pub(crate) fn drop_mark(&self) -> Result<(), ShardIndexError> {
        self.put_mark(&[])
    }

    fn put_mark(&self, row: &[u8]) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.transaction().put(META, MARK, row);
            Ok(())
        })
    }
}

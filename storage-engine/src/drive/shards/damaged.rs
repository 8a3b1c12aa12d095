//! The lists of damaged and of missing shards, which tell for which objects to report damage.

use std::ops::Bound;

use coffer_types::{ExtentId, GroupId};

use super::ScrubNeed;
use super::table::{DAMAGED, MISSING, SHARDS, ShardIndex, ShardIndexError, decode, rows_of};
use crate::format::shard_row::{Location, RowError, ShardKey};

impl ShardIndex {
    /// Lists a shard as damaged. Returns whether that is news: it was not listed, and it has not
    /// been deleted since it was read. News makes a scrub due.
    pub(crate) fn note_damaged(
        &self,
        key: ShardKey,
        location: &Location,
    ) -> Result<bool, ShardIndexError> {
        let had_need = self.scrub_need().is_some();
        let is_news = self.change(|change| {
            let was_listed = change.transaction().get(DAMAGED, &key.to_bytes())?.is_some();
            change.list_damaged(key, location)?;
            let is_news = !was_listed && change.current(SHARDS, key)?.is_some();
            if is_news {
                change.set_scrub_need(Some(ScrubNeed::Due));
            }
            Ok(is_news)
        })?;
        if is_news && !had_need {
            // The need has to be durable, because the repair removes the evidence.
            self.due.notify_one();
        }
        Ok(is_news)
    }

    /// The first `most` shards of the list. Compaction may have moved them since.
    pub(crate) fn damaged(
        &self,
        most: usize,
    ) -> Result<Vec<(ShardKey, Location)>, ShardIndexError> {
        let view = self.index.view();
        let rows = view.range(DAMAGED, Bound::Unbounded, Bound::Unbounded);
        rows.take(most).map(|row| decode(&row?)).collect()
    }

    /// Removes a shard from the list.
    pub(crate) fn forget_damaged(&self, key: ShardKey) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.transaction().remove(DAMAGED, &key.to_bytes());
            Ok(())
        })
    }

    /// Lists an extent of which this drive should have bytes that it has no place for.
    pub(crate) fn note_missing(
        &self,
        extent: ExtentId,
        group: GroupId,
    ) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.transaction().put(MISSING, &extent.to_bytes(), &group.0.to_le_bytes());
            Ok(())
        })
    }

    /// The first `most` extents of that list.
    pub(crate) fn missing(&self, most: usize) -> Result<Vec<(ExtentId, GroupId)>, ShardIndexError> {
        let (view, mut listed) = (self.index.view(), Vec::new());
        for row in view.range(MISSING, Bound::Unbounded, Bound::Unbounded).take(most) {
            let (extent, group) = row?;
            let parts = (*extent).try_into().ok().zip((*group).try_into().ok());
            let (extent, group) = parts.ok_or(RowError::Malformed)?;
            listed.push((ExtentId::from_bytes(extent), GroupId(u16::from_le_bytes(group))));
        }
        Ok(listed)
    }

    /// Whether one of the two lists has something of an extent.
    pub(crate) fn is_listed(&self, extent: ExtentId) -> Result<bool, ShardIndexError> {
        let view = self.index.view();
        let is_damaged = rows_of(&view, DAMAGED, extent).next().transpose()?.is_some();
        Ok(is_damaged || view.get(MISSING, &extent.to_bytes())?.is_some())
    }

    /// Removes an extent from the list of missing ones.
    pub(crate) fn forget_missing(&self, extent: ExtentId) -> Result<(), ShardIndexError> {
        self.change(|change| {
            change.transaction().remove(MISSING, &extent.to_bytes());
            Ok(())
        })
    }
}

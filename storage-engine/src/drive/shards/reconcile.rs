//! The search for shards without an owner: pages of extents to check, and how far the search has
//! come.
//!
//! A shard is written before the command that refers to it, so a crash between the two leaves a
//! shard that garbage collection never learns of. Once its writer epoch is closed in the log, no
//! command can be the first to refer to it, and the metadata of its group tells whether one did. An
//! epoch of which every extent was checked is *reconciled* and not checked again, with one
//! exception: a shard of such an epoch that a start found after a scanned offset is a *suspect*.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeInclusive};

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use super::table::{META, SHARDS, SUSPECTS, ShardIndex, ShardIndexError, decode};
use crate::format::shard_row::{Location, ROW_VERSION, RowError, ShardKey};
use crate::index::IndexView;

const RECONCILED: &[u8] = b"reconciled";
/// Up to this epoch shards without an owner are kept, because a loss was accepted.
const KEPT: &[u8] = b"kept";

/// A page of extents to check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Questions {
    /// The extents, each with the group whose metadata may refer to it.
    pub extents: Vec<(ExtentId, GroupId)>,
    /// The last row of this page; the next page begins after it. `None` at the end.
    pub next: Option<ShardKey>,
}

/// The newest reconciled epoch, from the `meta` table.
pub(super) fn load(view: &IndexView) -> Result<WriterEpoch, RowError> {
    epoch(view, RECONCILED)
}

fn epoch(view: &IndexView, key: &[u8]) -> Result<WriterEpoch, RowError> {
    match view.get(META, key).map_err(|_| RowError::Malformed)? {
        None => Ok(WriterEpoch(0)),
        Some(row) => match *row {
            [ROW_VERSION, a, b, c, d] => Ok(WriterEpoch(u32::from_le_bytes([a, b, c, d]))),
            [version, ..] if version != ROW_VERSION => Err(RowError::Version(version)),
            _ => Err(RowError::Malformed),
        },
    }
}

impl ShardIndex {
    /// The newest epoch of which every shard was checked.
    pub fn reconciled(&self) -> WriterEpoch {
        self.lock().reconciled
    }

    /// The newest epoch of any shard, or `known` if there is none after that. The highest possible
    /// epoch does not count: no start gets it, and tests use it.
    pub(crate) fn newest_epoch(&self, known: WriterEpoch) -> Result<WriterEpoch, ShardIndexError> {
        let first_of = |epoch: u32| {
            ShardKey::whole(ExtentId { epoch: WriterEpoch(epoch), counter: 0 }, 0).to_bytes()
        };
        let view = self.index.view();
        let end = first_of(u32::MAX);
        let mut newest = known;
        loop {
            let next = first_of(newest.0.saturating_add(1));
            let mut later = view.range(SHARDS, Bound::Included(&next), Bound::Excluded(&end));
            let Some(row) = later.next() else { return Ok(newest) };
            newest = decode(&row?)?.0.extent.epoch;
        }
    }

    /// Extents of the epochs after the reconciled one, up to and including `closed`. Reads at most
    /// `rows` rows.
    pub fn questions(
        &self,
        after: Option<ShardKey>,
        closed: WriterEpoch,
        rows: usize,
    ) -> Result<Questions, ShardIndexError> {
        let first = WriterEpoch(self.reconciled().0.saturating_add(1));
        self.extents_of_epochs(after, first..=closed, rows)
    }

    /// The same for any range of epochs.
    pub(crate) fn extents_of_epochs(
        &self,
        after: Option<ShardKey>,
        epochs: RangeInclusive<WriterEpoch>,
        rows: usize,
    ) -> Result<Questions, ShardIndexError> {
        let (first, closed) = epochs.into_inner();
        let from = match after {
            Some(key) => Bound::Excluded(key.to_bytes()),
            None => Bound::Included(
                ShardKey::whole(ExtentId { epoch: first, counter: 0 }, 0).to_bytes(),
            ),
        };
        let last = ExtentId { epoch: closed, counter: u64::MAX };
        let to = ShardKey { extent: last, shard: u16::MAX, fragment: u32::MAX }.to_bytes();
        let from = match &from {
            Bound::Included(key) => Bound::Included(key.as_slice()),
            Bound::Excluded(key) => Bound::Excluded(key.as_slice()),
            Bound::Unbounded => Bound::Unbounded,
        };
        let view = self.index.view();
        let mut extents = BTreeMap::new();
        let mut seen = 0;
        let mut next = None;
        if closed >= first {
            for row in view.range(SHARDS, from, Bound::Included(&to)) {
                let (key, location) = decode(&row?)?;
                extents.insert(key.extent, location.group);
                next = Some(key);
                seen += 1;
                if seen == rows {
                    break;
                }
            }
        }
        let next = next.filter(|_| seen == rows);
        Ok(Questions { extents: extents.into_iter().collect(), next })
    }

    /// Records that every shard up to this epoch was checked.
    pub fn set_reconciled(&self, epoch: WriterEpoch) -> Result<(), ShardIndexError> {
        if epoch <= self.reconciled() {
            return Ok(());
        }
        self.change(|change| {
            let [a, b, c, d] = epoch.0.to_le_bytes();
            change.transaction().put(META, RECONCILED, &[ROW_VERSION, a, b, c, d]);
            Ok(())
        })?;
        self.lock().reconciled = epoch;
        Ok(())
    }

    /// Keeps all existing shards up to this epoch without checking them: the metadata that referred
    /// to them may be lost, and their bytes are all that is left.
    pub(crate) fn keep_unnamed(&self, epoch: WriterEpoch) -> Result<(), ShardIndexError> {
        let view = self.index.view();
        let listed: Result<Vec<_>, _> =
            view.range(SUSPECTS, Bound::Unbounded, Bound::Unbounded).collect();
        let listed = listed?;
        self.change(|change| {
            let [a, b, c, d] = epoch.0.to_le_bytes();
            change.transaction().put(META, KEPT, &[ROW_VERSION, a, b, c, d]);
            for (key, _) in &listed {
                change.transaction().remove(SUSPECTS, key);
            }
            Ok(())
        })?;
        self.set_reconciled(epoch)
    }

    /// The epoch that was last given to [`Self::keep_unnamed`], or 0.
    pub(crate) fn kept_epoch(&self) -> Result<WriterEpoch, ShardIndexError> {
        Ok(epoch(&self.index.view(), KEPT)?)
    }

    /// Has all shards checked again: other drives may have gone on, and deleted, without this one.
    pub(crate) fn doubt_all(&self) -> Result<(), ShardIndexError> {
        self.lock().reconciled = epoch(&self.index.view(), KEPT)?;
        Ok(())
    }

    /// Suspects to check. Those that have no shard any more are only in `listed`.
    pub fn suspects(&self, most: usize) -> Result<Suspects, ShardIndexError> {
        let view = self.index.view();
        let mut suspects = Suspects::default();
        for row in view.range(SUSPECTS, Bound::Unbounded, Bound::Unbounded).take(most) {
            let (key, _) = row?;
            let bytes = <[u8; ExtentId::LEN]>::try_from(&*key).map_err(|_| RowError::Malformed)?;
            let extent = ExtentId::from_bytes(bytes);
            suspects.listed.push(extent);
            let from = ShardKey::whole(extent, 0).to_bytes();
            let to = ShardKey { extent, shard: u16::MAX, fragment: u32::MAX }.to_bytes();
            let rows = view.range(SHARDS, Bound::Included(&from), Bound::Included(&to));
            if let Some(row) = rows.into_iter().next() {
                suspects.extents.push((extent, Location::from_bytes(&row?.1)?.group));
            }
        }
        Ok(suspects)
    }

    /// Removes suspects from the list after they were checked.
    pub fn clear_suspects(&self, extents: &[ExtentId]) -> Result<(), ShardIndexError> {
        if extents.is_empty() {
            return Ok(());
        }
        self.change(|change| {
            for extent in extents {
                change.transaction().remove(SUSPECTS, &extent.to_bytes());
            }
            Ok(())
        })
    }
}

/// Extents that a start found and that must be checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Suspects {
    /// Everything on this page of the list.
    pub listed: Vec<ExtentId>,
    /// Those that have shards, each with the group whose metadata may refer to it.
    pub extents: Vec<(ExtentId, GroupId)>,
}

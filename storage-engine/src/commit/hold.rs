//! What a running backup keeps from being recycled: the pages of the indexes at its position, and
//! the extents that were deleted since.
//!
//! The store owns the hold, and garbage collection ends it when it costs too much. So a backup that
//! hangs on its target holds no more than one that runs.

use coffer_types::{ExtentId, GroupId};

use crate::index::{Index, IndexView};

/// Why a hold has ended before its backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Released {
    /// It kept more bytes than it may.
    TooMuch,
    /// The drive needs the space.
    NoRoom,
    /// The store closes.
    Closing,
}

/// The hold of one backup.
pub(crate) struct Hold {
    /// By group number.
    groups: Vec<Held>,
    /// The first id that no extent of the backup has.
    newer: ExtentId,
    /// The backup copies in this order, and is done with everything before.
    copying: Option<(GroupId, ExtentId)>,
    bytes: u64,
    most: u64,
    released: Option<Released>,
}

struct Held {
    /// The last command that the backup has.
    index: u64,
    /// Until its rows are copied: the index at that command, and the length of its file then.
    view: Option<(IndexView, u64)>,
    /// The last row of `gc` that was held back.
    last: Option<(u64, ExtentId)>,
}

impl Hold {
    /// Holds the indexes as they are now, while no command is being applied.
    pub(crate) fn of(indexes: &[Index], newer: ExtentId, most: u64) -> Self {
        let held = |index: &Index| {
            let view = index.view();
            Held {
                index: view.position().index,
                view: Some((view, index.file_len().unwrap_or(0))),
                last: None,
            }
        };
        let groups = indexes.iter().map(held).collect();
        Self { groups, newer, copying: None, bytes: 0, most, released: None }
    }

    pub(crate) fn released(&self) -> Option<Released> {
        self.released
    }

    /// A group's index at the position of the backup, until [`Self::rows_copied`].
    pub(crate) fn view(&self, group: GroupId) -> Option<IndexView> {
        self.groups[usize::from(group.0)].view.as_ref().map(|(view, _)| view.clone())
    }

    pub(crate) fn rows_copied(&mut self, group: GroupId) {
        self.groups[usize::from(group.0)].view = None;
    }

    pub(crate) fn copies_from(&mut self, group: GroupId, extent: ExtentId) {
        self.copying = Some((group, extent));
    }

    /// Whether the backup needs the extent of this row of `gc`.
    pub(crate) fn needs(&self, group: GroupId, (sequence, extent): (u64, ExtentId)) -> bool {
        sequence > self.groups[usize::from(group.0)].index
            && extent < self.newer
            && Some((group, extent)) >= self.copying
    }

    /// Counts a row of `gc` that is not collected. Later rounds begin after it.
    pub(crate) fn keep(&mut self, group: GroupId, row: (u64, ExtentId), bytes: u64) {
        self.groups[usize::from(group.0)].last = Some(row);
        self.bytes += bytes;
    }

    pub(crate) fn last_kept(&self, group: GroupId) -> Option<(u64, ExtentId)> {
        self.groups[usize::from(group.0)].last
    }

    /// Ends the hold if it costs too much. An index file cannot reuse pages while an old view of it
    /// exists, so its growth counts, too.
    pub(crate) fn enforce<'i>(&mut self, indexes: impl Iterator<Item = &'i Index>, is_roomy: bool) {
        let grown = self.groups.iter().zip(indexes).filter_map(|(held, index)| {
            held.view.as_ref().map(|(_, len)| index.file_len().unwrap_or(0).saturating_sub(*len))
        });
        let bytes = self.bytes + grown.sum::<u64>();
        if bytes > self.most {
            self.release(Released::TooMuch);
        } else if bytes > 0 && !is_roomy {
            self.release(Released::NoRoom);
        }
    }

    pub(crate) fn release(&mut self, why: Released) {
        self.released.get_or_insert(why);
        self.groups.iter_mut().for_each(|held| held.view = None);
    }
}

//! The drives of a store as extents and the mover see them: by slot, and only as [`Drive`] ports.
//!
//! Nothing here returns a local drive, so callers cannot depend on where a drive is. Work that is
//! local by nature, such as compaction and the log, uses [`Drives`].

use std::sync::Arc;

use arc_swap::Guard;

use super::drives::Drives;
use super::members::Members;
use crate::format::roster::Slot;
use crate::ports::Drive;

/// The open drives of a store, as ports.
#[derive(Debug)]
pub(crate) struct DrivePorts {
    drives: Arc<Drives>,
}

/// Keeps a drive from leaving the store while it holds shards that no row refers to yet. It does
/// not keep the drive open.
#[derive(Debug)]
pub(crate) struct DrivePin {
    _count: Arc<()>,
}

/// A drive and a pin of it.
pub(crate) struct PinnedDrive {
    pub(crate) drive: Arc<dyn Drive>,
    pub(crate) pin: DrivePin,
}

impl DrivePorts {
    pub(crate) fn new(drives: &Arc<Drives>) -> Self {
        Self { drives: Arc::clone(drives) }
    }

    pub(crate) fn members(&self) -> Guard<Arc<Members>> {
        self.drives.members()
    }

    pub(crate) fn is_many(&self) -> bool {
        self.drives.is_many()
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<Arc<dyn Drive>> {
        self.drives.open.load().get(&slot).map(|drive| Arc::clone(&drive.port))
    }

    /// Includes drives that have failed and are still open.
    pub(crate) fn all(&self) -> Vec<Arc<dyn Drive>> {
        self.drives.open.load().values().map(|drive| Arc::clone(&drive.port)).collect()
    }

    /// See [`Drives::serving`].
    pub(crate) fn serving(&self) -> Vec<Arc<dyn Drive>> {
        self.drives.map_serving(|drive| Arc::clone(&drive.port))
    }

    /// See [`Drives::first`].
    pub(crate) fn first(&self) -> Arc<dyn Drive> {
        self.drives.map_first(|drive| Arc::clone(&drive.port))
    }

    /// Looks a drive up and pins it in one step, so that both refer to the same instance even if
    /// the drive is reopened meanwhile.
    pub(crate) fn pin(&self, slot: Slot) -> Option<PinnedDrive> {
        self.drives.open.load().get(&slot).map(|drive| PinnedDrive {
            drive: Arc::clone(&drive.port),
            pin: DrivePin { _count: Arc::clone(&drive.pins) },
        })
    }

    pub(crate) fn is_pinned(&self, slot: Slot) -> bool {
        self.drives.open.load().get(&slot).is_some_and(|drive| Arc::strong_count(&drive.pins) > 1)
    }
}

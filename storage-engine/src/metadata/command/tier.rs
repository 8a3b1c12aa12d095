//! The commands of tiers. All of them go to a data group, and concern one storage class.

use coffer_types::{ExtentId, Timestamp};
use serde::{Deserialize, Serialize};

use super::NewExtent;
use crate::metadata::rows::{ExtentRun, Piece};

/// The key of a version's row.
pub(crate) type VersionKey = Vec<u8>;

/// Which way bytes move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Direction {
    /// Into the tier.
    Out,
    /// Back to the drives.
    Back,
}

/// A step in the work of a tier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TierCommand {
    /// The group follows the tier's document, unless it has seen a later revision.
    Configure {
        /// The revision of the document.
        revision: u64,
        /// Whether versions move into the tier.
        is_open: bool,
        /// See [`Tier::confirmed`](crate::model::Tier::confirmed).
        confirmed: Option<Timestamp>,
    },
    /// These versions were labelled earlier, and wait to move from now on.
    Enqueue(Vec<VersionKey>),
    /// All versions that this confirmation covers were queued.
    Scanned(Timestamp),
    /// These versions need no more work, unless they were queued again after the position `seen`.
    Dequeue {
        /// Which queue.
        direction: Direction,
        /// The versions.
        versions: Vec<VersionKey>,
        /// The position at which they were examined.
        seen: u64,
    },
    /// Pieces of these lengths are about to be uploaded, with ids that follow from the position.
    Reserve {
        /// The random part of their names.
        nonce: u64,
        /// Their lengths.
        lens: Vec<u64>,
    },
    /// Reserved pieces will never be used, and are to be removed.
    Abandon,
    /// Ranges of versions get other extents with the same bytes.
    Swap(Vec<Swap>),
    /// These deleted pieces were removed from the tier.
    Forget(Vec<ExtentId>),
    /// These pieces were found to be damaged, or intact.
    SetDamaged {
        /// The pieces.
        pieces: Vec<ExtentId>,
        /// What was found.
        is_damaged: bool,
    },
    /// The scrub has looked for all pieces.
    Checked,
    /// A version is to be on the drives until a date.
    Restore {
        /// The version.
        version: VersionKey,
        /// The date.
        until: Timestamp,
    },
    /// The restores of these versions end, unless they were extended.
    EndRestores(Vec<VersionKey>),
    /// Some of the rows of a closed and empty tier are removed.
    Clear,
}

/// Replaces a range of the stored bytes of a version or a part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Swap {
    pub(crate) range: StoredRange,
    pub(crate) to: Replacement,
}

/// A range of stored bytes, and the runs that must still hold it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredRange {
    pub(crate) version: VersionKey,
    /// 0 for a version without parts.
    pub(crate) part: u16,
    pub(crate) offset: u64,
    pub(crate) runs: Vec<ExtentRun>,
}

impl StoredRange {
    pub(crate) fn len(&self) -> u64 {
        self.runs.iter().map(|run| run.len).sum()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Replacement {
    /// A reserved piece, whose upload was verified.
    Piece { id: ExtentId, crc64: u64, piece: Piece },
    /// An extent whose shards are durable.
    Local(NewExtent),
}

impl TierCommand {
    pub(super) fn each_new_extent(&mut self, visit: &mut dyn FnMut(&mut NewExtent)) {
        let Self::Swap(swaps) = self else { return };
        for swap in swaps {
            if let Replacement::Local(new) = &mut swap.to {
                visit(new);
            }
        }
    }

    /// Moving bytes to a tier is a way out of a full drive.
    pub(super) fn frees_space(&self) -> bool {
        match self {
            Self::Restore { .. } => false,
            Self::Swap(swaps) => swaps.iter().all(|it| matches!(it.to, Replacement::Piece { .. })),
            _ => true,
        }
    }
}

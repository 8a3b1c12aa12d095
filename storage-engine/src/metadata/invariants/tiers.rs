//! Tiers: their counters match their rows, and each holder of a piece uses all of it.

use super::Walk;
use crate::metadata::MetadataError;
use crate::metadata::command::Direction;
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::{ExtentRow, Row};
use crate::metadata::tables::{EXTENTS, LIFECYCLE_DUE, parse_extent_key};
use crate::metadata::tier::{self, DeletedPieceRow, QueueRow, TierRow};
use crate::model::{PieceId, TIER_CLASSES, TierCounts};

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let view = walk.view;
    let mut counted = vec![TierCounts::default(); 1 << u8::BITS];
    for row in view.below(EXTENTS, &PieceId::PREFIX, None) {
        let (key, value) = row?;
        let (id, row) = (parse_extent_key(&key)?, ExtentRow::decode(&value)?);
        let Some(piece) = row.piece() else { continue };
        let counts = &mut counted[usize::from(piece.class)];
        counts.add_piece(piece, row.len);
        counts.damaged += u64::from(tier::is_damaged(view, id)?);
        if row.live != row.len * (u64::from(row.shared) + 1) {
            walk.findings.push(format!("the tiered extent {id:?} is partly unused"));
        }
    }
    for class in TIER_CLASSES {
        let counts = &mut counted[usize::from(class)];
        let queue =
            |direction| view.below(LIFECYCLE_DUE, &QueueRow::key(class, direction, &[]), None);
        counts.queued = queue(Direction::Out).count() as u64;
        counts.restoring = queue(Direction::Back).count() as u64;
        for row in view.below(LIFECYCLE_DUE, &DeletedPieceRow::key(class, &[]), None) {
            counts.deleted_pieces += 1;
            counts.deleted_bytes += DeletedPieceRow::decode(&row?.1)?.len;
        }
        let state = TierRow::read(view, class)?;
        // The deletion of a tier removes its rows in several steps, and its counters in the last.
        let is_being_deleted = !state.is_open && state.counts.pieces + counts.pieces == 0;
        if state.counts != *counts && !is_being_deleted {
            let stored = state.counts;
            walk.findings.push(format!("tier {class} counts {stored:?}, and has {counts:?}"));
        }
    }
    Ok(())
}

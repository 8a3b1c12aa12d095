//! The drive index: which shard lies where on this drive.
//!
//! It is derived from the segments: every record header repeats the content of its row, so a lost
//! index can be rebuilt by scanning. Its one writer is shared by the log's applier, the bulk lanes,
//! garbage collection and compaction; each holds it only for a short change of the overlay in
//! memory.
//!
//! ```text
//! shards    extent, shard, fragment ─► Location                      (format/shard_row.rs)
//! segments  segment ─► generation, scanned offset, live counts       (segment_row.rs)
//! suspects  extent ─► ()      found after a scanned offset, epoch already reconciled
//! damaged   extent, shard, fragment ─► Location    found damaged, by a start or since
//! missing   extent ─► group u16 little-endian      the group has it, this drive does not
//! meta      "reconciled" ─► version u8, writer epoch u32 little-endian
//!           "filled" ─► version u8      every segment was scanned into it
//!           "scrub" ─► Scrub                                         (format/scrub.rs)
//!           "mark" ─► RedundancyMark or ClusterMark                  (format/redundancy_mark.rs)
//! ```
//!
//! Invariants:
//! - A row is inserted after the flush of what it points to, in the same transaction that moves the
//!   scanned offset of the segment past it, and the live counts change with it.
//! - So a durable state of this index is exact up to each segment's scanned offset, and a start
//!   only reads what follows. Shards that are found there are inserted again, unless their key
//!   already has a place: then the shard is a copy made by compaction that no durable row points
//!   to, and its bytes are dead.
//! - Shards that a start finds damaged get their rows only after everything else was read. Until
//!   then they are kept in the table `damaged`, not only in memory: after a checkpoint in between,
//!   the next start would not find them again. They stay there, together with what is found damaged
//!   later, as long as they are damaged and not deleted, so that every start reports their objects.
//! - A row whose generation is not its segment's is stale: it is ignored, and any current place of
//!   the same key replaces it.
//! - A segment whose file is missing keeps its row until nothing refers to its shards any more, so
//!   that every start knows of the loss. Copies of its shards that a start finds replace them.
//! - A segment is given back only after a durable checkpoint in which no row pointed into it.

#[cfg(test)]
mod audit;
mod change;
mod checkpoint;
mod damaged;
mod locate;
mod mark;
mod reconcile;
mod scrub;
mod segment_row;
mod table;

pub use crate::format::shard_row::{Location, Place, ROW_VERSION, RowError, ShardKey, block_count};
pub use change::{Move, Scanned};
pub(crate) use scrub::ScrubNeed;
pub use segment_row::SegmentRow;
pub use table::{OpenedShards, ShardIndex, ShardIndexError};

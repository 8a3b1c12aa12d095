//! The ordered, crash-safe, rebuildable index: one redb database and an overlay in front of it.
//!
//! ```text
//!              put, remove                      freeze              Checkpoint::run
//! Transaction ────────────► active overlay ───────────────► frozen ────────────────► redb
//!                                 │                            │                       │
//! IndexView::get, range ◄─────────┴────────────────────────────┴───────────────────────┘
//! ```
//!
//! Only checkpoints are written to redb. Everything newer is kept in memory, in ordered maps that
//! readers share without copying. After a crash the log is replayed from the position of the last
//! checkpoint into an empty overlay, so every command takes effect exactly once.
//! `docs/decisions/0001-index-overlay.md` says why. In a large index, redb holds the largest tables
//! as sorted [`runs`].
//!
//! Invariants:
//! - A view never changes, and all its tables have the same position.
//! - The layers are merged from newest to oldest: active, frozen, redb. A removal hides the same
//!   key in older layers.
//! - At most one overlay is frozen. After a failed checkpoint it stays frozen, everything stays
//!   readable, and no further checkpoint is taken. If the drive was only full, [`Index::resume`]
//!   allows them again.
//! - A position counts as durable only after a successful flush; the log after it must be kept.
//! - Every write transaction of redb is durable and saves the allocator state (`quick_repair`), so
//!   opening after a crash never walks the file. One function, `database::commit`, begins them.
//! - redb sees no page that was not verified ([`verifier`], [`pages`]). An index in which a read
//!   finds damage is set aside, so that the next start rebuilds it.
//! - Nothing here reads a clock, draws a random number or starts a thread.

mod backend;
mod changed_keys;
mod check_progress;
mod checkpoint;
mod compact;
mod database;
pub mod dump;
mod error;
mod files;
mod image;
mod merge;
mod mirror;
mod open;
mod overlay;
mod pages;
mod prefetch;
mod preload;
mod range;
mod recover;
mod runs;
mod saved;
mod shared;
mod stored;
mod tree;
mod value;
mod verifier;
mod view;
mod writer;

#[cfg(test)]
mod tests;

pub use crate::format::Position;
pub(crate) use changed_keys::ChangedKeys;
pub(crate) use check_progress::CheckProgress;
pub use checkpoint::Checkpoint;
pub use error::{
    CheckpointError, IndexError, OpenIndexError, RestoreError, ResumeError, TakeDumpError,
};
pub(crate) use error::{CompactError, reports_damage};
pub use files::make_room;
pub(crate) use mirror::IndexCopy;
pub use open::{IndexOptions, check, position, put_back, set_aside};
pub use range::Range;
pub use runs::RunOptions;
pub use shared::{Index, IndexStatus, OverlaySize};
pub use value::{Key, Value};
pub use view::IndexView;
pub use writer::{IndexWriter, Transaction};

/// A table of an index: its place in the list of names the index was opened with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub u8);

impl TableId {
    fn at(self) -> usize {
        usize::from(self.0)
    }
}

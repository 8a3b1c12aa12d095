//! Backups of a running store, and the ways back from them.
//!
//! ```text
//! Engine::snapshot ─► Snapshot::back_up ─► rows in chunks ─► extents in packs ─► manifest ─► prune
//!
//! Repository::find ─► Backup ─┬─► restore_drive            the whole store, into an empty folder
//!                             └─► bucket ─► Engine::restore_objects         into a running store
//! ```
//!
//! Every backup is complete by itself, and shares with the others whatever files they have in
//! common. [`crate::format::backup`] has the files, `docs/decisions/0027-backups.md` the reasons.
//! All of this blocks and computes: run it on a thread of its own.

mod chunks;
mod clock;
mod create;
mod digest;
mod error;
mod fill;
mod folder;
mod lineage;
mod objects;
mod packs;
mod passphrase;
mod pause;
mod plan;
mod progress;
mod prune;
mod repository;
mod restore;
mod saved;
mod settings;
mod snapshot;
mod store_keys;
mod table_copy;
mod tiers;
mod unfinished;
mod unreadable;
mod verify;
mod writer;

pub use self::create::{BackupOptions, Made};
pub use self::error::BackupError;
pub use self::folder::FolderTarget;
pub use self::objects::{RestoreObjects, RestoredObjects};
pub use self::passphrase::SealedKey;
pub use self::progress::{Progress, Stage};
pub use self::repository::{Backup, Description, Repository, Which};
pub use self::saved::SavedBucket;
pub use self::snapshot::Snapshot;
pub use self::store_keys::SavedDocuments;
pub use self::unreadable::Replaced;
pub use self::verify::Verified;
pub use self::writer::MARKER;
pub use crate::format::backup::{Summary, Tiered};
pub use crate::store::paused::Paused;

pub(crate) use self::objects::restore_objects;
pub(crate) use self::pause::resume;
pub(crate) use self::settings::restore_settings;
pub(crate) use self::unreadable::replace_unreadable;

//! Tiers: the bytes of a storage class move to another store (`docs/decisions/0067-tiers.md`).
//!
//! ```text
//! a rule or a write sets the class ─► queue ─► verified upload ───► swap ─► gc frees the drives
//! a restore, or a drain ─────────────────────► download, flush ───► swap ─┐
//! the version is deleted ─────────────────────────────────────────────────┴► removal, when allowed
//! ```
//!
//! [`crate::metadata::tier`] has the rows, and `extents::tiered` the reads.

pub(crate) mod backups;
pub(crate) mod check;
pub(crate) mod class;
mod copies;
pub(crate) mod job;
pub(crate) mod manage;
mod plan;
mod rejected;
mod removal;
pub(crate) mod restore;
pub(crate) mod status;
mod transfer;

use std::time::Duration;

use coffer_types::GroupId;

use crate::documents::{self, DocumentError, PutDocument};
use crate::metadata::command::{TierCommand, VersionKey};
use crate::metadata::{Command, MetadataError, Outcome};
use crate::store::Store;

pub use crate::model::{RestoreStatus, Tier, TierCounts, TierLocation, TierProblem, TierReadError};
pub use crate::store::resident::{IsResident, ResidentPrefix, ResidentPrefixes};
pub use backups::DependentBackups;
pub use class::STILL_IN_TIER;
pub use manage::{NewTier, TierChange, TierError};
pub use restore::{RestoreObject, RestoreOutcome};
pub use status::{BucketPreview, TierStatus};

/// Why a step of a tier's work has failed. It will be retried.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WorkError {
    #[error(transparent)]
    Tier(#[from] TierProblem),
    #[error(transparent)]
    Metadata(#[from] MetadataError),
    #[error(transparent)]
    Document(#[from] DocumentError),
    /// Only this version is affected, so the others can go on.
    #[error("{0}")]
    Version(String),
    /// The tier responds, but has not stored a piece of this version. It may be full, or object to
    /// only these bytes.
    #[error("{why}")]
    Rejected { version: VersionKey, why: String },
}

async fn propose(
    store: &Store,
    group: GroupId,
    class: u8,
    command: TierCommand,
) -> Result<Outcome, MetadataError> {
    store.propose(group, Command::Tier(class, Box::new(command))).await
}

/// Writes or removes documents. They are small, and a full store needs its tiers most.
async fn put_documents(store: &Store, puts: &[PutDocument]) -> Result<u64, DocumentError> {
    documents::access::put(&store.urgent(), puts).await
}

/// A number that other copies of this store do not draw, even if they were forked with its memory.
fn unique_number(store: &Store) -> u64 {
    store.rand().next_u64() ^ store.world().clock.wall().as_millis()
}

/// How often the leader contacts each tier: every minute, unless days are shortened.
fn heartbeat(store: &Store) -> Duration {
    let look_every = store.limits().look_every;
    (store.lifecycle().day().length() / 4).clamp(look_every, look_every * 60)
}

/// How many versions or ranges one command may name.
fn batch_len(store: &Store) -> usize {
    // A swap with the longest key and the most runs.
    const ENTRY_MAX: usize = 4 << 10;
    (store.limits().ordered_command_max() / ENTRY_MAX).clamp(1, 32)
}

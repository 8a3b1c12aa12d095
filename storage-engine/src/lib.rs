//! Coffer's storage engine.
//!
//! It knows buckets, objects, versions, extents, segments and logs. It knows no protocol.
//!
//! ```text
//! put_object ─► body: digests, 64 KiB blocks
//!    small ───────────────► log batch [Shard | Command] ─► flush ─► apply ─► answer
//!    large ─► bulk segments ─► flush ─► log batch [Command] ─► flush ─► apply ─► answer
//! get_object ─► IndexView ─► drive index ─► read, verify ─► bytes
//! ```

pub mod attributes;
pub mod audit;
mod background;
pub mod backoff;
pub mod backup;
pub mod bucket;
pub mod changes;
mod check;
mod cluster_drives;
mod commit;
mod compression;
pub mod configuration;
pub mod consensus_log;
mod damage;
pub mod documents;
pub mod drive;
pub mod encoding;
mod encryption;
pub mod engine;
mod error;
mod extents;
pub mod feed;
pub mod format;
#[doc(hidden)]
pub mod fuzzing;
pub mod import;
pub mod index;
pub mod jobs;
pub mod keys;
pub mod lifecycle;
mod limits;
mod md5;
pub mod metadata;
mod model;
pub mod multipart;
pub mod object;
mod peers;
mod planted;
pub mod ports;
mod read_gate;
pub mod rehearsal;
mod remote;
pub mod replica;
mod shadow;
mod start;
mod status;
mod store;
mod switch;
mod sync;
mod tasks;
pub mod tier;
pub mod watch;

pub use check::{CheckReport, check, rebuild_index};
pub use damage::DamagedVersion;
pub use engine::{
    Engine, EngineConfig, Protection, Sizes, StartPhase, StartProgress, StartReport, StoreKeySource,
};
pub use error::ErrorKind;
pub use limits::Limits;
pub use planted::{Planted, PlantedBug};
pub use start::replace_lost_key;

//! The code that needs the log, the shards and the state machines together. It makes a command
//! durable, findable and applied, in this order, and it knows how much of the log the indexes still
//! need.
//!
//! ```text
//! propose ─► flush ─► shards into the drive index ─► apply ─► answer        local_log
//!                                                      └─► checkpoint, if one is due
//! ```

mod baselines;
mod checkpoint;
mod document_changes;
mod dump_book;
mod hold;
mod local_log;
mod member_state;
mod ordered_log;
mod throttle;

pub(crate) use baselines::{Baseline, Baselines};
pub(crate) use checkpoint::{CheckpointState, Checkpoints, checkpoint_all, relieve};
pub(crate) use document_changes::DocumentChanges;
pub(crate) use dump_book::{DumpBook, KeptDumps, group_name};
pub(crate) use hold::{Hold, Released};
pub(crate) use local_log::{LocalLog, LogApplier, Machines, lock};
pub(crate) use member_state::MemberState;
pub(crate) use ordered_log::OrderedLog;

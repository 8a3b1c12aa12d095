//! Moves data between this store and others.
//!
//! ```text
//! import ─► source ─► connectors: requests to a target
//!    └────► access: each write is authorized for the job's creator ─► engine
//! ```

mod import;
mod source;
pub mod targets;

pub use import::{ImportError, ImportStats, Imports, Services};
#[doc(hidden)]
pub use source::listing::parse_for_fuzzing;

//! The security advisories of a cache.
//!
//! ```text
//! feed or file ─► osv ─► update ─► .coffer/advisories/table ─► each node's memory ─► rules, audits, reports
//!                                  .coffer/advisories/state    when it was loaded, and what is not acknowledged
//! ```
//!
//! Both objects change in one commit. A node compares the table's entity tag before each use, so all nodes
//! block the same releases.

mod exception;
pub(crate) mod osv;
mod state;
mod table;
pub(crate) mod update;

pub(crate) use self::exception::Exception;
pub(crate) use self::state::{STATE, State};
pub(crate) use self::table::{TABLE, Table, Tables};

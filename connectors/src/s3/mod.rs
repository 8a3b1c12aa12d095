//! The client for other S3 stores, which backups, tiers, imports and replication share.
//!
//! ```text
//! S3Target            a prefix in a bucket as a backup target
//!   └─► S3Client          retries and redirects; signs each attempt with the current key and region
//!         └─► Connections     a target's guarded connections, or those of the environment
//! ```
//!
//! The endpoint and the key are always explicit, so no instance metadata service is ever asked.

mod client;
mod connections;
mod error;
mod key;
mod progress;
mod retry;
mod route;
mod target;
#[cfg(test)]
mod tests;

pub use self::client::{Read, S3Client, S3Document, Write};
pub use self::connections::Connections;
pub use self::error::{Rejection, S3Error};
pub use self::key::{KeySource, S3Key, Sign, Signable};
pub use self::retry::Retries;
pub use self::target::S3Target;

//! Event notifications: their configuration, their records, and MinIO's call to listen for them.

pub(crate) mod document;
pub(crate) mod listen;
mod record;

pub use self::record::Record;

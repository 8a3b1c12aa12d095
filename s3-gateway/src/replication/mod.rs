//! Replication: its configuration, the requests that send versions, and the call that receives them.

pub(crate) mod document;
pub mod plain;
pub mod protocol;
pub(crate) mod receive;

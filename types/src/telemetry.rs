//! Field names of log lines, defined once so that all crates spell them the same.

/// The request that a line is about.
pub const REQUEST_ID: &str = "request_id";
/// The operation, as the protocol names it.
pub const OPERATION: &str = "op";
/// The target of the spans that time store operations. Only their names are exported.
pub const STORE_SPANS: &str = "store_spans";

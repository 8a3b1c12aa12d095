//! Clients for other servers: HTTP, and S3 as a backup target.
//!
//! Errors are typed and say what happened. What to do about it depends on the caller's flags and
//! settings, so the caller adds that.

pub mod endpoint;
pub mod http;
pub mod s3;
pub mod tls;

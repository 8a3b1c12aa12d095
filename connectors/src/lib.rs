//! Clients for other servers: HTTP, a guarded client for URLs that users supply, SMTP, webhooks,
//! message brokers, Vault, and S3.
//!
//! Errors are typed and say what happened. What to do about it depends on the caller's flags and
//! settings, so the caller adds that.

pub mod acme;
pub mod guarded;
pub mod ldap;
pub mod limiter;
pub mod mail;
pub mod oauth;
pub mod publish;
pub mod s3;
pub mod vault;

pub use coffer_http_client::{endpoint, http, tls};

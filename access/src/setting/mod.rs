//! Bucket settings that neither the engine nor authorization enforces.

pub mod cors;
pub mod website;

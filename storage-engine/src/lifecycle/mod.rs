//! Lifecycle rules: removing versions and uploads when they are due.

pub use crate::model::Expiration;

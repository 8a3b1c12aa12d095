//! Lifecycle rules.

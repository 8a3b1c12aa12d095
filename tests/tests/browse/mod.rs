//! Searching, sorting, rewinding and zip downloads through the management API.

mod details;
pub(crate) mod fixture;
mod permissions;
mod search;
mod zip;

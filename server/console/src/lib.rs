//! The files of the console and its manual. They have a crate of their own, so that the server is
//! not compiled again when they change, and does not wait for them to be built.

use coffer_server::{Asset, Packed};

/// What `build.rs` packed. A constant would be copied into the crate that uses it.
pub static FILES: Packed = include!(concat!(env!("OUT_DIR"), "/console.rs"));

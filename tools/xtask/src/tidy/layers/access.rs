//! The layers of `access`, lowest first.

use super::{LayeredCrate, Layers};

pub(super) const CRATE: LayeredCrate =
    LayeredCrate { src: "access/src/", root: "lib.rs", layers: LAYERS };

const LAYERS: Layers = &[
    // What imports nothing from the crate.
    &["acl", "limiter", "lookup", "pace"],
    // The policy language, and the names of what it allows.
    &["action", "policy"],
    // Plain values.
    &["model", "setting"],
    // Their stored form, and the port that stores it.
    &["documents", "error", "record"],
    // Everything in memory.
    &["directory"],
    // Authentication and authorization.
    &["authorize", "temporary"],
    // The two ways to change the store.
    &["changes", "store"],
    // Use cases.
    &["buckets", "iam", "repositories"],
    // Features on top of them.
    &["services"],
    // Entry points for the tests of other crates.
    &["fuzzing"],
];

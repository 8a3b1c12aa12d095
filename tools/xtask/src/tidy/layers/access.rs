//! The layers of `access` and `control-plane`, lowest first.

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
    // The way to the engine.
    &["store"],
    // Entry points for the control plane, and for the tests of other crates.
    &["fuzzing", "internal"],
];

pub(super) const CONTROL_PLANE: LayeredCrate = LayeredCrate {
    src: "control-plane/src/",
    root: "lib.rs",
    layers: &[
        &["changes"],
        // Changes to the directory.
        &["buckets", "iam", "repositories"],
        // Features with documents of their own.
        &[
            "acme",
            "alerts",
            "audit",
            "audit_export",
            "backups",
            "feeds",
            "job",
            "provision",
            "reports",
            "share",
            "sites",
            "targets",
            "tiers",
        ],
        &["fuzzing"],
    ],
};

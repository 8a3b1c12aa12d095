//! The layers of the engine, lowest first.

use super::{LayeredCrate, Layers};

pub(super) const CRATE: LayeredCrate =
    LayeredCrate { src: "storage-engine/src/", root: "lib.rs", layers: LAYERS };

const LAYERS: Layers = &[
    // Values, and what needs nothing but them.
    &[
        "backoff",
        "encoding",
        "damage",
        "encryption",
        "error",
        "limits",
        "model",
        "planted",
        "read_gate",
        "switch",
        "sync",
        "watch",
    ],
    // Bytes on disk, the world as traits, and what needs only these.
    &["format", "jobs", "md5", "peers", "ports", "shadow", "tasks"],
    // What holds rows and bytes.
    &["drive", "index"],
    // What rows mean, where bytes go, and how a change becomes durable.
    &["commit", "compression", "consensus_log", "extents", "metadata", "remote"],
    // What every use case works on.
    &["store"],
    // Use cases, and what runs in the background.
    &[
        "attributes",
        "audit",
        "background",
        "bucket",
        "changes",
        "cluster_drives",
        "configuration",
        "documents",
        "feed",
        "import",
        "keys",
        "lifecycle",
        "multipart",
        "object",
        "rehearsal",
        "replica",
        "status",
        "tier",
    ],
    // Opening a store, and checking one that is closed.
    &["backup", "check", "start"],
    // The public API.
    &["engine"],
    // Entry points for the tests of other crates.
    &["fuzzing", "ports/suite"],
];

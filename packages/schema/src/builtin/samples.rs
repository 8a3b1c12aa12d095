//! Nine small artifacts and five tags, for trying out a repository with the default schema.

use crate::value::{Fields, Value};

/// One label of a sample.
#[derive(Clone, Copy, Debug)]
pub struct Label {
    /// The key.
    pub key: &'static str,
    /// The value.
    pub value: &'static str,
}

/// One variant of one version.
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    /// The first part of the package's name.
    pub namespace: &'static str,
    /// The second part of the package's name.
    pub name: &'static str,
    /// The version.
    pub version: &'static str,
    /// The variant.
    pub variant: &'static str,
    /// What the package is.
    pub description: &'static str,
    /// The labels.
    pub labels: &'static [Label],
}

/// A tag on a sample.
#[derive(Clone, Copy, Debug)]
pub struct SampleTag {
    /// The tag's name.
    pub tag: &'static str,
    /// What it points to.
    pub target: Sample,
}

impl Sample {
    /// The package's name.
    pub fn package(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    /// The path fields of the publish route.
    pub fn fields(&self) -> Fields {
        let Self { namespace, name, version, variant, .. } = *self;
        fields([
            ("namespace", namespace),
            ("name", name),
            ("version", version),
            ("variant", variant),
        ])
    }

    /// The blob: a few lines of text, the same in every release.
    pub fn content(&self) -> String {
        format!("Coffer sample\n{} {} {}\n", self.package(), self.version, self.variant)
    }
}

impl SampleTag {
    /// The path fields of the tag route.
    pub fn fields(&self) -> Fields {
        fields([
            ("namespace", self.target.namespace),
            ("name", self.target.name),
            ("tag", self.tag),
        ])
    }
}

fn fields<const N: usize>(members: [(&str, &str); N]) -> Fields {
    members.into_iter().map(|(name, value)| (name.to_owned(), Value::from(value))).collect()
}

const FIRMWARE: Sample = Sample {
    namespace: "devices",
    name: "thermostat",
    version: "1.0.0",
    variant: "cortex-m4",
    description: "Firmware for a room thermostat",
    labels: &[Label { key: "kind", value: "firmware" }, Label { key: "arch", value: "arm" }],
};

const MODEL: Sample = Sample {
    namespace: "models",
    name: "leaf-classifier",
    version: "0.9.0",
    variant: "onnx",
    description: "A model that names plants from their leaves",
    labels: &[Label { key: "kind", value: "model" }, Label { key: "runtime", value: "onnx" }],
};

const TOOL: Sample = Sample {
    namespace: "tools",
    name: "log-viewer",
    version: "3.0.0",
    variant: "universal",
    description: "A command-line viewer for structured logs",
    labels: &[Label { key: "kind", value: "tool" }, Label { key: "language", value: "rust" }],
};

const ASSETS: Sample = Sample {
    namespace: "games",
    name: "forest-tiles",
    version: "1.0.0",
    variant: "png",
    description: "Forest tiles for a 2D game",
    labels: &[Label { key: "kind", value: "assets" }, Label { key: "platform", value: "any" }],
};

const STABLE_FIRMWARE: Sample = Sample { version: "1.1.0", ..FIRMWARE };
const LATEST_FIRMWARE: Sample = Sample { version: "2.0.0", ..FIRMWARE };
const LATEST_MODEL: Sample = Sample { version: "0.10.0", ..MODEL };

/// The artifacts, in the order of publishing.
pub const SAMPLES: [Sample; 9] = [
    FIRMWARE,
    STABLE_FIRMWARE,
    LATEST_FIRMWARE,
    Sample {
        variant: "riscv32",
        labels: &[Label { key: "kind", value: "firmware" }, Label { key: "arch", value: "riscv" }],
        ..LATEST_FIRMWARE
    },
    MODEL,
    LATEST_MODEL,
    TOOL,
    Sample { version: "1.0.0-beta", ..ASSETS },
    ASSETS,
];

/// The tags.
pub const SAMPLE_TAGS: [SampleTag; 5] = [
    SampleTag { tag: "latest", target: LATEST_FIRMWARE },
    SampleTag { tag: "stable", target: STABLE_FIRMWARE },
    SampleTag { tag: "latest", target: LATEST_MODEL },
    SampleTag { tag: "latest", target: TOOL },
    SampleTag { tag: "latest", target: ASSETS },
];

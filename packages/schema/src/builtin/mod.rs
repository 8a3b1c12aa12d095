//! What ships with the server: the default schema, templates to extend it, and sample packages.

mod merge;
mod outline;
mod samples;
mod templates;
#[cfg(test)]
mod tests;

pub use self::merge::{AddError, add};
pub use self::samples::{Label, SAMPLE_TAGS, SAMPLES, Sample, SampleTag};
pub use self::templates::{SchemaTemplate, TEMPLATES, TemplateKind};

/// The schema of a repository that is created without one.
pub const DEFAULT_SCHEMA: &str = include_str!("default.json");

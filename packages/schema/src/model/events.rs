//! Event types, the event log, and the pipelines that apply events on a follower.

use std::sync::Arc;

use super::operation::Step;
use crate::json_schema::JsonSchema;

/// An entry of `events.types`. All events are durable.
#[derive(Debug)]
pub struct EventType {
    /// Its name, such as `artifact.published`.
    pub name: String,
    /// What it means.
    pub description: String,
    /// What its payload must satisfy.
    pub schema: Option<Arc<JsonSchema>>,
    /// The position in `Replication::apply_pipelines` of the pipeline that applies it.
    pub apply: Option<usize>,
}

/// The `replication` section, or its defaults.
#[derive(Debug)]
pub struct Replication {
    /// Whether the document has the section.
    pub is_declared: bool,
    /// Where the log is, ending in `/`: the root of `log.store`, then `log.key_prefix`. It
    /// overlaps no document. `None` leaves the place to the server.
    pub log_prefix: Option<String>,
    /// The size limit of an event's payload.
    pub max_event_bytes: usize,
    /// The most events in one batch.
    pub max_batch_events: usize,
    /// The size limit of one batch. At least `max_event_bytes`.
    pub max_batch_bytes: usize,
    /// The apply pipelines, sorted by name.
    pub apply_pipelines: Vec<ApplyPipeline>,
}

/// A pipeline that applies one event. The payload's top-level members are its `{fields}`.
#[derive(Debug)]
pub struct ApplyPipeline {
    /// Its key in `replication.apply_pipelines`.
    pub name: String,
    /// They have exactly one transaction, and no step that `OpKind::is_allowed_in_apply` excludes.
    pub steps: Vec<Step>,
}

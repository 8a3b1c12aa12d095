//! Compiles `replication`: the event log, batches, and the apply pipelines.

use super::declarations::Declarations;
use super::step;
use super::storage::{self, Storage};
use super::table::Table;
use crate::check::findings::quote;
use crate::check::node::Node;
use crate::check::{flow, id};
use crate::model::{ApplyPipeline, Replication, RuntimeChecks};

const MAX_EVENT_BYTES: usize = 256 << 10;
const MAX_BATCH_EVENTS: usize = 1000;
const MAX_BATCH_BYTES: usize = 10 << 20;
const MAX_PIPELINES: usize = 64;

/// Also links each event type in `declared` to its apply pipeline.
pub(super) fn replication(
    root: &Node<'_>,
    declared: &mut Declarations,
    checks: &RuntimeChecks,
) -> Replication {
    let node =
        root.section("replication", &["mode", "log", "shipping", "replay", "apply_pipelines"]);
    node.fixed("mode", &["event_sourcing"]);

    let shipping = node.section("shipping", &["strategy", "dedupe", "batch"]);
    shipping.fixed("strategy", &["at_least_once"]);
    let dedupe = shipping.section("dedupe", &["enabled", "key"]);
    dedupe.fixed_flag("enabled", true, "a follower never applies an event twice");
    dedupe.fixed("key", &["event_id"]);
    let batch = shipping.section("batch", &["max_events", "max_bytes"]);
    let max_batch_bytes = batch.limit("max_bytes", 1..=MAX_BATCH_BYTES);

    let log = node.section("log", &["store", "key_prefix", "ordering", "max_event_bytes"]);
    log.fixed("ordering", &["append_only"]);
    // An event that fits into no batch would stop every follower.
    let max_event_bytes = log.limit("max_event_bytes", 1..=MAX_EVENT_BYTES.min(max_batch_bytes));

    let entries = node.at("apply_pipelines").entries(MAX_PIPELINES);
    let pipelines = Table::new("apply pipeline").of_entries(entries, |name, node| {
        let steps = step::pipeline(node, declared)?;
        flow::check_apply(node, &steps, checks);
        Some(ApplyPipeline { name, steps })
    });
    let replay = node.section("replay", &["idempotency", "apply_pipelines"]);
    replay.fixed("idempotency", &["required"]);
    for entry in replay.at("apply_pipelines").entries(MAX_PIPELINES) {
        let pipeline = pipelines.resolve(&entry.node);
        if let Some(event) = declared.events.resolve_name(entry.name, &entry.node) {
            declared.events.items[event].apply = pipeline;
        }
    }
    Replication {
        is_declared: root.has("replication"),
        log_prefix: log_prefix(&log, &declared.storage),
        max_event_bytes,
        max_batch_events: batch.limit("max_events", 1..=MAX_BATCH_EVENTS),
        max_batch_bytes,
        apply_pipelines: pipelines.items,
    }
}

fn log_prefix(log: &Node<'_>, storage: &Storage) -> Option<String> {
    if !log.has("store") && !log.has("key_prefix") {
        return None;
    }
    let store = log.required("store", |name| storage.kv_stores.resolve(name));
    let below = log.required("key_prefix", storage::prefix)?;
    let prefix = format!("{}/{below}/", storage.kv_stores.items[store?].root);
    if let Some(document) =
        storage.documents.items.iter().find(|doc| prefix.starts_with(&doc.prefix))
    {
        let message =
            format!("the event log would be among the values of {}", quote(&document.name));
        return log.at("key_prefix").fail(id::OVERLAP, message, "Choose another prefix");
    }
    Some(prefix)
}

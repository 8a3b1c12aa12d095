//! Compiles `gc`: retention, and the sweep of unreferenced blobs.

use std::time::Duration;

use super::table::Table;
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, is_identifier};
use crate::model::{Document, DocumentId, Gc, MarkedField, Op, Packages, Route};
use crate::schedule::Schedule;
use crate::template::Template;

const DAY_SECONDS: u64 = 86_400;
const MAX_MARKS: usize = 64;
const MAX_KEPT_VERSIONS: usize = 1_000_000;

pub(super) fn gc(
    root: &Node<'_>,
    documents: &Table<Document>,
    packages: Option<&Packages>,
    routes: &[Route],
) -> Gc {
    let node = root.section("gc", &["enabled", "retention", "sweep"]);
    let retention = node.section(
        "retention",
        &["immutable_after_publish", "keep_last_n_versions", "keep_tags_forever"],
    );
    retention.fixed_flag("keep_tags_forever", true, "retention never deletes a tagged version");
    let sweep = node.section("sweep", &["schedule", "mark", "sweep_unreferenced_after_seconds"]);
    let grace = sweep.number_or(
        "sweep_unreferenced_after_seconds",
        7 * DAY_SECONDS,
        0..=3650 * DAY_SECONDS,
    );

    let mut mark_blobs_by = marks(&sweep.section("mark", &["sources", "mark_blobs_by"]), documents);
    // A sweep must never take the blob of a version, whatever the schema lists.
    if let Some(Packages { versions, .. }) = packages {
        let digest =
            MarkedField { document: versions.document, path: vec![versions.digest_field.clone()] };
        if !mark_blobs_by.contains(&digest) {
            mark_blobs_by.push(digest);
        }
    }
    let is_allowed = root.at("features").flag("gc_enabled", true);
    let enabled = node.flag("enabled", root.has("gc")) && is_allowed;
    // Nor one that a route has stored together with a document that refers to it.
    for digest in routes.iter().filter(|_| enabled).flat_map(stored_digests) {
        if !mark_blobs_by.contains(&digest) {
            mark_blobs_by.push(digest);
        }
    }
    Gc {
        enabled,
        immutable_after_publish: retention.flag("immutable_after_publish", false),
        keep_last_n_versions: retention
            .get("keep_last_n_versions")
            .and_then(|count| count.number(1..=MAX_KEPT_VERSIONS)),
        schedule: sweep.get("schedule").and_then(|node| schedule(&node)),
        mark_blobs_by,
        grace: Duration::from_secs(grace),
    }
}

/// The members in which a route stores the digest from one of its `blob.put` steps.
fn stored_digests(route: &Route) -> Vec<MarkedField> {
    let (mut variables, mut found) = (Vec::new(), Vec::new());
    for step in &route.steps {
        match &step.op {
            Op::BlobPut { out, .. } => variables.push(out.as_str()),
            Op::KvPut { doc, value, .. } | Op::KvCasPut { doc, value, .. } => {
                let paths = paths_of(&variables, value).into_iter().filter(|it| !it.is_empty());
                found.extend(paths.map(|path| MarkedField { document: *doc, path }));
            }
            _ => {}
        }
    }
    found
}

/// The paths of the members that get the whole value of one of these variables.
fn paths_of(variables: &[&str], value: &Template) -> Vec<Vec<String>> {
    match value {
        Template::Reference(reference)
            if reference.slice.is_none()
                && reference.variable().is_some_and(|name| variables.contains(&name)) =>
        {
            vec![Vec::new()]
        }
        Template::List(items) => items.iter().flat_map(|it| paths_of(variables, it)).collect(),
        Template::Object(members) => {
            let mut paths = Vec::new();
            for member in members {
                for mut path in paths_of(variables, &member.value) {
                    path.insert(0, member.name.to_string());
                    paths.push(path);
                }
            }
            paths
        }
        _ => Vec::new(),
    }
}

fn schedule(node: &Node<'_>) -> Option<Schedule> {
    let rule = node.object(&["rrule"])?.require("rrule")?;
    let remedy = "Write a rule such as `FREQ=DAILY;BYHOUR=3`";
    Schedule::parse(rule.string()?).map_err(|error| rule.reject(id::SCHEDULE, error, remedy)).ok()
}

fn marks(node: &Node<'_>, documents: &Table<Document>) -> Vec<MarkedField> {
    let sources = node.list("sources", MAX_MARKS);
    let sources: Vec<usize> = sources.iter().filter_map(|name| documents.resolve(name)).collect();
    let mut marks = Vec::new();
    for entry in node.list("mark_blobs_by", MAX_MARKS) {
        let Some(mark) = marked_field(&entry, documents) else { continue };
        if node.has("sources") && !sources.contains(&mark.document.0) {
            let message =
                format!("{} is not in `sources`", quote(&documents.items[mark.document.0].name));
            entry.reject(id::MARKS, message, "Add it there");
        }
        if !marks.contains(&mark) {
            marks.push(mark);
        }
    }
    marks
}

/// Reads `document.member`, or `document.member.member` for a nested one.
fn marked_field(node: &Node<'_>, documents: &Table<Document>) -> Option<MarkedField> {
    let written = node.string()?;
    let parts = written.split_once('.').filter(|(_, path)| path.split('.').all(is_identifier));
    let Some((document, path)) = parts else {
        let message = format!("{} does not name a member of a document", quote(written));
        return node.fail(id::MARKS, message, "Write `document.member`");
    };
    let document = DocumentId(documents.resolve_name(document, node)?);
    Some(MarkedField { document, path: path.split('.').map(str::to_owned).collect() })
}

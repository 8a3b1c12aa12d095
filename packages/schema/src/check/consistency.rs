//! Checks that the sections of a compiled schema agree with each other.

use serde_json::Value as Json;

use super::findings::quote;
use super::id;
use super::node::Node;
use crate::model::{Category, Op, Route, Schema};
use crate::template::{Reference, Template};

const MAX_CAPABILITIES: usize = 16;

pub(crate) fn check(root: &Node<'_>, schema: &Schema) {
    capabilities(root, schema);
    // Parts that failed to compile are missing from `schema`, and would only cause echoes.
    if root.findings.has_problems() {
        return;
    }
    let stored = root.within(Category::Storage);
    retention(&stored, schema);
    promises(&stored, schema);
    latest_queries(&stored, schema);
    followers(&stored, schema);
    if schema.gc.enabled {
        for (position, route) in schema.routes.iter().enumerate() {
            unmarked_digests(&stored.at("api").at("routes").item(position), route, schema);
        }
    }
    if schema.packages.is_none() {
        let message = "the schema does not say what a package is, so access is decided for the whole \
                       repository, and search and the console list nothing";
        stored.warn(id::PACKAGES, message, "Add a `packages` section");
    }
    super::omissions::check(&stored, schema);
}

/// A list in `capabilities` that is present must name everything of its kind that is used.
fn capabilities(root: &Node<'_>, schema: &Schema) {
    let node = root.section("capabilities", &["protocols", "storage", "features"]);
    let check = |key: &str, options: &[(&'static str, bool)]| {
        let names: Vec<&str> = options.iter().map(|(name, _)| *name).collect();
        let Some(list) = node.get(key) else { return };
        let Some(listed) = list.all(MAX_CAPABILITIES, |item| item.keyword(&names)) else { return };
        for (name, _) in options.iter().filter(|(name, is_used)| *is_used && !listed.contains(name))
        {
            let message = format!("the schema uses `{name}`, which is not listed");
            list.reject(id::CAPABILITIES, message, format!("Add `{name}`"));
        }
        if listed.contains(&"virtual") {
            let message = "`virtual` has no effect: a repository does not merge other repositories";
            list.warn(id::CAPABILITIES, message, "Remove it");
        }
    };
    check("protocols", &[("http", true)]);
    check(
        "storage",
        &[
            ("blob", !schema.blob_stores.is_empty()),
            ("kv", !schema.kv_stores.is_empty()),
            ("index", !schema.indexes.is_empty()),
        ],
    );
    check(
        "features",
        &[
            ("proxy", !schema.upstreams.is_empty()),
            ("replication", schema.replication.is_declared),
            ("gc", schema.gc.enabled),
            ("immutability", schema.gc.immutable_after_publish),
            ("audit", false),
            ("virtual", false),
        ],
    );
}

fn retention(root: &Node<'_>, schema: &Schema) {
    let (gc, node) = (&schema.gc, root.at("gc"));
    if gc.immutable_after_publish && schema.features.allow_overwrite_artifacts {
        let message = "versions cannot be both replaceable and immutable";
        let remedy = "Set this or `gc.retention.immutable_after_publish` to false";
        root.at("features").at("allow_overwrite_artifacts").reject(id::FEATURES, message, remedy);
    }
    if gc.enabled && gc.mark_blobs_by.is_empty() {
        let message = "no document keeps blobs alive, so a sweep would delete all of them";
        node.reject(
            id::MARKS,
            message,
            "List the members that hold digests in `sweep.mark.mark_blobs_by`",
        );
    }
    let has_index =
        schema.packages.as_ref().is_some_and(|packages| packages.versions.index.is_some());
    if gc.keep_last_n_versions.is_some() && !has_index {
        let message = "retention needs an index of each package's versions";
        let remedy = "Name one in `packages.versions.index`, or remove this setting";
        node.at("retention").at("keep_last_n_versions").reject(id::PACKAGES, message, remedy);
    }
}

/// These settings promise something about versions and tags, which only `packages` identifies.
fn promises(root: &Node<'_>, schema: &Schema) {
    let has_versions = schema.packages.is_some();
    let has_tags = schema.packages.as_ref().is_some_and(|packages| packages.tags.is_some());
    let keeps_all = schema.gc.keep_last_n_versions.is_none();
    let promises = [
        ("/gc/retention/immutable_after_publish", true, has_versions),
        ("/gc/retention/keep_tags_forever", true, has_tags || keeps_all),
        ("/entities/versioning/allow_prerelease", false, has_versions),
        ("/entities/versioning/latest_policy/monotonic", true, has_versions),
        ("/features/mutable_tags", false, has_tags),
    ];
    for (pointer, promise, is_enforceable) in promises {
        if !is_enforceable && root.json.pointer(pointer).and_then(Json::as_bool) == Some(promise) {
            let place = pointer.split('/').skip(1).fold(root.clone(), |node, key| node.at(key));
            let message = "this cannot be enforced, because the schema does not say which documents it covers";
            place.reject(
                id::PACKAGES,
                message,
                "Describe them in `packages`, or remove this setting",
            );
        }
    }
}

/// Warns of a query that looks like one for the latest version, but ignores `latest_policy`.
fn latest_queries(root: &Node<'_>, schema: &Schema) {
    let policy = schema.versioning.latest_policy;
    if policy.enabled && !(policy.exclude_prerelease && schema.versioning.allow_prerelease) {
        return;
    }
    let versions = schema.packages.as_ref().and_then(|packages| packages.versions.index);
    for (at, route) in schema.routes.iter().enumerate().filter(|(_, route)| !route.writes) {
        for (position, step) in route.steps.iter().enumerate() {
            if let Op::IndexQuery { index, latest: false, next_out: None, .. } = &step.op
                && Some(*index) == versions
                && step.args["limit"] == 1
            {
                let message = "this query for one version ignores `latest_policy`";
                let place = root.at("api").at("routes").item(at).at("pipeline").item(position);
                place.warn(id::PACKAGES, message, r#"Add `"latest": true` to apply it"#);
            }
        }
    }
}

fn followers(root: &Node<'_>, schema: &Schema) {
    if !schema.replication.is_declared {
        return;
    }
    if schema.packages.as_ref().is_some_and(|packages| packages.deletion_event.is_none()) {
        let message = "deleting a version emits no event, so a follower keeps that version";
        let remedy = "Name an event type in `packages.events.version_deleted`";
        root.at("replication").warn(id::APPLY, message, remedy);
    }
    for (position, event) in
        schema.events.iter().enumerate().filter(|(_, event)| event.apply.is_none())
    {
        let message = format!(
            "{} has no apply pipeline, so it changes nothing on a follower",
            quote(&event.name)
        );
        let remedy = "Name one in `replication.replay.apply_pipelines`";
        root.at("events").at("types").item(position).warn(id::APPLY, message, remedy);
    }
}

/// Warns if a route records a blob's digest only in members that a sweep does not look at.
fn unmarked_digests(node: &Node<'_>, route: &Route, schema: &Schema) {
    for (position, step) in route.steps.iter().enumerate() {
        let Op::BlobPut { out, .. } = &step.op else { continue };
        let is_marked = route.steps[position..].iter().any(|step| match &step.op {
            Op::KvPut { doc, value, .. } | Op::KvCasPut { doc, value, .. } => {
                let marks = schema.gc.mark_blobs_by.iter().filter(|mark| mark.document == *doc);
                marks
                    .flat_map(|mark| references_in(value, &mark.path))
                    .any(|held| held.variable() == Some(out))
            }
            _ => false,
        });
        if !is_marked {
            let message =
                format!("no marked member holds `${out}`, so a sweep will delete this blob");
            let remedy = "Store the digest in a member that `gc.sweep.mark.mark_blobs_by` lists";
            node.at("pipeline").item(position).warn(id::MARKS, message, remedy);
        }
    }
}

/// The references whose values are stored in the member of `value` at `path`.
fn references_in<'a>(value: &'a Template, path: &[String]) -> Vec<&'a Reference> {
    match (value, path) {
        (_, []) => value.references(),
        (Template::List(items), _) => items.iter().flat_map(|it| references_in(it, path)).collect(),
        (Template::Object(members), [name, rest @ ..]) => {
            let named = members.iter().filter(|member| *member.name == **name);
            named.flat_map(|member| references_in(&member.value, rest)).collect()
        }
        _ => Vec::new(),
    }
}

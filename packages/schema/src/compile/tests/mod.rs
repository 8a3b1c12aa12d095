//! Tests of the compiler, on variations of a schema that uses none of the conventional names.

mod literals;
mod mistakes;

use serde_json::{Value as Json, json};

use crate::builtin::DEFAULT_SCHEMA;
use crate::model::{Category, PolicyAction, Problem, Schema, ScopeId, SecretSource};
use crate::sort_key::Order;
use crate::{CHECK_IDS, check_report};

const FIRMWARE: &str = include_str!("firmware.json");

/// `document` with the value at `pointer` set, appended if the last segment is `-`, or removed.
fn changed(mut document: Json, pointer: &str, value: Option<Json>) -> Json {
    let (parent, key) = pointer.rsplit_once('/').expect("a pointer");
    match (document.pointer_mut(parent).expect(pointer), value) {
        (Json::Array(items), Some(value)) if key == "-" => items.push(value),
        (Json::Array(items), Some(value)) => items[key.parse::<usize>().expect(pointer)] = value,
        (Json::Array(items), None) => drop(items.remove(key.parse().expect(pointer))),
        (Json::Object(members), None) => drop(members.remove(key).expect(pointer)),
        (other, value) => other[key] = value.expect(pointer),
    }
    document
}

fn firmware() -> Json {
    serde_json::from_str(FIRMWARE).expect("JSON")
}

fn with(pointer: &str, value: Json) -> Json {
    changed(firmware(), pointer, Some(value))
}

fn without(pointer: &str) -> Json {
    changed(firmware(), pointer, None)
}

fn load(document: &Json) -> Schema {
    Schema::compile(document.to_string().as_bytes())
        .unwrap_or_else(|rejection| panic!("{rejection}"))
}

fn problems(text: impl AsRef<[u8]>) -> Vec<Problem> {
    Schema::compile(text.as_ref()).err().map(|rejection| rejection.problems).unwrap_or_default()
}

fn checks(problems: &[Problem]) -> Vec<&str> {
    problems.iter().map(|problem| problem.check.as_str()).collect()
}

#[test]
fn the_model_has_resolved_references_and_derived_facts() {
    let schema = load(&firmware());
    assert_eq!(schema.warnings, []);
    let hex = "abcdef01".repeat(8);
    assert_eq!(schema.blob_stores[0].path_of(&hex), format!("fw/images/abc/{hex}.bin"));
    assert_eq!(schema.replication.log_prefix.as_deref(), Some("fw/records/log/"));
    assert_eq!(schema.indexes[0].keys[0].sort[0].order, Order::Semver);
    assert_eq!(schema.scopes[1].policy_actions, [PolicyAction::PublishPackage]);
    assert_eq!(schema.upstreams[0].base_url, "https://vendor.invalid/fw");
    assert_eq!(
        schema.upstreams[0].auth.secret(),
        Some(&SecretSource::Environment("VENDOR_KEY".into()))
    );
    assert_eq!(schema.runtime_checks.digest_verified, "fw.verified");
    assert_eq!(schema.events[0].apply, Some(0));

    let mark = &schema.gc.mark_blobs_by[0];
    assert_eq!(schema[mark.document].prefix, "fw/records/image/");
    assert_eq!(mark.path, ["sum"], "a version's digest is marked without being listed");

    let [upload, newest, mirror] = &schema.routes[..] else { panic!("three routes") };
    assert_eq!(upload.required, [[ScopeId(1)]]);
    assert_eq!(newest.required, [[ScopeId(0)]]);
    assert!(upload.writes && upload.reads_body && upload.names_package && !upload.is_ingest);
    assert!(newest.is_listing && !newest.writes);
    assert!(mirror.is_ingest && !mirror.is_listing);
}

#[test]
fn packages_are_inferred_from_conventional_names() {
    let default: Json = serde_json::from_str(DEFAULT_SCHEMA).expect("JSON");
    let schema = load(&changed(default, "/packages", None));
    let packages = schema.packages.as_ref().expect("inferred");
    assert_eq!(packages.name_fields, ["namespace", "name"]);
    assert_eq!(packages.versions.variant_field.as_deref(), Some("variant"));
    assert!(packages.versions.index.is_some() && packages.tag_route.is_some());
    assert_eq!(packages.publish_route, None, "its id is not the conventional one");

    let schema = load(&json!({"schema_version": "1.0", "type_id": "empty"}));
    assert!(schema.packages.is_none());
    assert_eq!(checks(&schema.warnings), ["packages.consistent"]);
}

#[test]
fn a_byte_order_mark_and_crlf_are_accepted() {
    assert_eq!(problems(format!("\u{feff}{}", FIRMWARE.replace('\n', "\r\n"))), []);
}

#[test]
fn text_that_is_not_one_json_object_is_rejected() {
    let padded = |size: usize| format!("{FIRMWARE}{}", " ".repeat(size - FIRMWARE.len()));
    assert_eq!(problems(padded(Schema::MAX_BYTES)), []);
    for (text, check) in [
        (padded(Schema::MAX_BYTES + 1).into_bytes(), "json.size"),
        (Vec::new(), "json.syntax"),
        (b"\xff\xfe{\0}\0".to_vec(), "json.syntax"),
        (b"{\"type_id\": \"\xe9\"}".to_vec(), "json.syntax"),
        (format!("{FIRMWARE}{{}}").into_bytes(), "json.syntax"),
        ("[".repeat(100_000).into_bytes(), "json.syntax"),
        (b"[]".to_vec(), "layout.invalid_value"),
    ] {
        assert_eq!(checks(&problems(&text)), [check]);
        let report = check_report(&text);
        assert_eq!(report.categories.iter().filter(|result| result.is_checked).count(), 1);
    }
    let twice = problems(FIRMWARE.replace(r#""status": 404,"#, r#""status": 200, "status": 404,"#));
    assert_eq!(checks(&twice), ["json.duplicate_key"]);
    assert_eq!(twice[0].path, "$.api.routes[1].pipeline[1].args.status");
}

#[test]
fn problems_of_all_categories_are_reported_together() {
    let document = [
        ("/type_id", json!(7)),
        ("/caching/response_cache/enabled", json!("yes")),
        ("/api/routes/2/pipeline/0/op", json!("exec.shell")),
        ("/api/routes/1/method", json!("TRACE")),
        ("/auth/scopes/1/actions", json!(["blob.put", "kv.cas_put"])),
        ("/features/mutable_tags", json!(true)),
    ]
    .into_iter()
    .fold(firmware(), |document, (pointer, value)| changed(document, pointer, Some(value)));
    let report = check_report(document.to_string().as_bytes());
    assert!(!report.passed());
    for (result, category) in report.categories.iter().zip(Category::ALL) {
        assert_eq!((result.category, result.problems.len()), (category, 1), "{result:?}");
    }
}

#[test]
fn faults_that_depend_on_the_request_are_warnings() {
    let steps = "/api/routes/0/pipeline";
    let respond = json!({"op": "respond.json"});
    for (document, expected) in [
        (without(&format!("{steps}/2")), "fw.verified"),
        (without(&format!("{steps}/3")), "run.writes_in_transaction"),
        (without(&format!("{steps}/7")), "pipeline.transactions"),
        (with(&format!("{steps}/0"), json!({"op": "txn.begin"})), "pipeline.transactions"),
        (with(&format!("{steps}/-"), respond), "pipeline.responds"),
        (with(&format!("{steps}/4/args/value"), json!({"other": "${digest}.bin"})), "gc.marks"),
        (without("/replication/replay"), "pipeline.apply"),
    ] {
        assert_eq!(checks(&load(&document).warnings).first(), Some(&expected));
    }
}

#[test]
fn a_digest_that_a_route_stores_is_marked_without_being_listed() {
    let files = json!([{"blob": "$digest", "short": "${digest:0:8}", "board": "{board}"}]);
    let schema = load(&with("/api/routes/0/pipeline/4/args/value/files", files));
    let marks: Vec<_> = schema.gc.mark_blobs_by.iter().map(|mark| mark.path.join(".")).collect();
    assert_eq!(marks, ["sum", "files.blob"]);
}

#[test]
fn a_caller_who_must_hold_two_scopes_may_use_the_operations_of_both() {
    let read = json!({"op": "kv.get", "args": {"doc": "image", "key": "image/x", "out": "old"}});
    let document = with("/api/routes/0/pipeline/0", read);
    assert_eq!(checks(&problems(document.to_string())), ["auth.scope_actions"]);
    let policy =
        json!({"name": "too", "when": {"route.tags": ["upload"]}, "require": {"scopes": ["read"]}});
    load(&changed(document, "/auth/policies/-", Some(policy)));
}

#[test]
fn reports_are_bounded_and_repeat_no_secret_or_control_character() {
    let mut document = firmware();
    for number in 0..2000 {
        document[format!("\u{1b}[2J{}{number}", "x".repeat(200))] = json!(1);
    }
    document["upstreams"]["vendor"]["base_url"] = json!("https://user:hunter2@vendor.invalid");
    document["upstreams"]["vendor"]["auth"]["key"] = json!("hunter2");
    let found = problems(document.to_string());
    assert_eq!(found.len(), 52);
    for line in found.iter().map(Problem::to_string) {
        assert!(
            line.len() < 1000 && !line.contains('\u{1b}') && !line.contains("hunter2"),
            "{line}"
        );
    }
}

fn pointers(json: &Json, here: &str, found: &mut Vec<String>) {
    let members = json.as_object().into_iter().flatten().map(|(key, value)| (key.clone(), value));
    let items =
        json.as_array().into_iter().flatten().enumerate().map(|(at, item)| (at.to_string(), item));
    for (key, value) in members.chain(items) {
        let pointer = format!("{here}/{key}");
        pointers(value, &pointer, found);
        found.push(pointer);
    }
}

/// A part that is dropped without a problem would load as a smaller schema.
#[test]
fn no_damage_to_a_single_value_panics_or_silently_drops_a_part() {
    let original = firmware();
    let mut all = Vec::new();
    pointers(&original, "", &mut all);
    for pointer in &all {
        for value in
            [None, Some(json!(null)), Some(json!("{")), Some(json!([])), Some(json!({"x": 1}))]
        {
            let document = changed(original.clone(), pointer, value);
            match Schema::compile(document.to_string().as_bytes()) {
                Ok(schema) => {
                    let routes = document["api"]["routes"].as_array().map_or(0, Vec::len);
                    let upstreams =
                        document["upstreams"].as_object().map_or(0, serde_json::Map::len);
                    assert_eq!(
                        (schema.routes.len(), schema.upstreams.len()),
                        (routes, upstreams),
                        "{pointer}"
                    );
                    assert_eq!(
                        schema.packages.is_some(),
                        document.get("packages").is_some(),
                        "{pointer}"
                    );
                }
                Err(rejection) => assert!(!rejection.problems.is_empty(), "{pointer}"),
            }
        }
    }
}

#[test]
fn every_object_but_a_template_rejects_unknown_keys() {
    let original = firmware();
    let mut all = Vec::new();
    pointers(&original, "", &mut all);
    let is_template =
        |pointer: &str| ["/value", "/payload", "/headers"].iter().any(|end| pointer.ends_with(end));
    for pointer in all.iter().filter(|pointer| !is_template(pointer)) {
        if original.pointer(pointer).is_some_and(Json::is_object) {
            let document = with(&format!("{pointer}/surprise"), json!(1));
            assert_ne!(problems(document.to_string()), [], "{pointer}");
        }
    }
}

#[test]
fn the_manual_lists_every_check() {
    let manual = include_str!("../../../../../docs/packages/declarative-schema.md");
    for id in CHECK_IDS {
        assert!(manual.contains(&format!("| `{id}` |")), "{id}");
    }
}

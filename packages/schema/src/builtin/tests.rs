//! Tests of the default schema and the templates, and of what is derived from them.

use serde_json::json;

use super::outline::Node;
use super::*;
use crate::{Schema, describe, openapi};

fn compile(document: &[u8]) -> Schema {
    let schema = Schema::compile(document).unwrap_or_else(|rejection| panic!("{rejection}"));
    assert_eq!(schema.warnings, []);
    schema
}

fn add_route(route: &serde_json::Value) -> Schema {
    compile(
        &add(DEFAULT_SCHEMA.as_bytes(), TemplateKind::Route, route.to_string().as_bytes()).unwrap(),
    )
}

#[test]
fn the_default_schema_has_no_warnings_and_is_in_the_layout_that_add_writes() {
    assert!(compile(DEFAULT_SCHEMA.as_bytes()).packages.is_some());
    assert_eq!(Node::parse(DEFAULT_SCHEMA.as_bytes()).unwrap().to_text(), DEFAULT_SCHEMA);
}

#[test]
fn each_template_loads_once() {
    for SchemaTemplate { kind, json, .. } in TEMPLATES {
        assert_eq!(TemplateKind::from_name(kind.name()), Some(kind));
        let once = add(DEFAULT_SCHEMA.as_bytes(), kind, json.as_bytes()).unwrap();
        compile(&once);
        let twice = add(&once, kind, json.as_bytes());
        assert!(!twice.is_ok_and(|document| Schema::compile(&document).is_ok()), "{kind:?}");
    }
}

#[test]
fn add_creates_sections_and_rejects_misshapen_input() {
    let added =
        add(br#"{"z": 1}"#, TemplateKind::BlobStore, br#"{"root": "r", "name": "a"}"#).unwrap();
    assert_eq!(added, b"{\"z\": 1, \"storage\": {\"blob_stores\": {\"a\": {\"root\": \"r\"}}}}\n");
    assert_eq!(add(b"{}", TemplateKind::Entity, b"{}"), Err(AddError::Unnamed));
    assert_eq!(
        add(br#"{"api": []}"#, TemplateKind::Route, b"{}"),
        Err(AddError::WrongType("api.routes"))
    );
    assert!(matches!(
        add(b"{}", TemplateKind::Pipeline, br#"{"x": 1}"#),
        Err(AddError::UnknownPart(_))
    ));
    assert!(matches!(add(b"{}", TemplateKind::Route, b"[]"), Err(AddError::Unreadable { .. })));
}

#[test]
fn steps_are_described_in_words() {
    let routes = describe(&compile(DEFAULT_SCHEMA.as_bytes()));
    let latest = routes.iter().find(|route| route.id == "latest").unwrap();
    assert_eq!(latest.access, "Requires the scope read.");
    assert_eq!(
        latest.steps[6].text,
        "Read the latest version for {namespace}, {name} from the index artifact_versions into $rows."
    );
    assert_eq!(latest.steps[7].condition.as_deref(), Some("${rows} is empty"));
}

#[test]
fn openapi_has_what_a_pipeline_reads_and_returns() {
    let body = json!({"items": {"$ref": "#/$defs/id"}, "$defs": {"id": {"type": "integer"}}});
    let schema = add_route(
        &json!({"id": "echo", "method": "POST", "path": "/echo/{word}", "pipeline": [
            {"op": "parse.query", "args": {"out": "q"}},
            {"op": "parse.json", "args": {"out": "body"}},
            {"op": "validate.json_schema", "args": {"value": "$body", "schema": body}},
            {"op": "respond.json", "args": {"status": 202, "body": {"a": "$q.page", "b": "{request.header.X-Trace}"}}},
        ]}),
    );
    let operation = &openapi(&schema, "/r/tools/")["paths"]["/echo/{word}"]["post"];
    let names: Vec<_> =
        operation["parameters"].as_array().unwrap().iter().map(|it| it["name"].clone()).collect();
    assert_eq!(names, ["word", "page", "x-trace"]);
    let expected = json!({"items": {"allOf": [{"type": "integer"}]}});
    assert_eq!(operation["requestBody"]["content"]["application/json"]["schema"], expected);
    assert!(operation["responses"]["202"].is_object());
}

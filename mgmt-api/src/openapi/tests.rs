//! How types become parameters and bodies. The black-box tests check the document as a whole.

use super::*;
use crate::ENDPOINTS;

#[test]
fn every_endpoint_is_an_operation() {
    let document = crate::openapi_document();
    for line in ENDPOINTS {
        let operation = &document["paths"][line.path][line.method.as_str().to_ascii_lowercase()];
        assert_eq!(operation["operationId"], line.name);
        assert!(operation["responses"][line.status.to_string()].is_object(), "{}", line.name);
    }
}

#[test]
fn optional_query_parameters_are_not_nullable() {
    let number = json!({ "type": ["integer", "null"], "minimum": 0, "default": null });
    assert_eq!(without_null(&number), json!({ "type": "integer", "minimum": 0 }));
    let named = json!({ "oneOf": [{ "type": "null" }, { "$ref": "Name" }] });
    assert_eq!(without_null(&named), json!({ "$ref": "Name" }));
}

#[cfg(debug_assertions)]
#[test]
#[should_panic(expected = "two types are named Version")]
fn schema_names_must_not_collide() {
    let mut builder = Builder::default();
    builder.register("Version", json!({ "type": "string" }));
    builder.register("Version", json!({ "type": "object" }));
}

//! The OpenAPI document is public, complete and self-consistent. `more_clients.rs` gives it to a
//! validator, a client generator and a fuzzer.

use std::collections::BTreeSet;

use coffer_tests::{Visitor, assert_problem, manage, remote, with_server};
use serde_json::Value;

const PATH: &str = "/api/v1/openapi.json";

/// Collects the targets of all `$ref` members.
fn references<'a>(value: &'a Value, found: &mut BTreeSet<&'a str>) {
    found.extend(value["$ref"].as_str());
    let members = value.as_object().into_iter().flat_map(|members| members.values());
    for child in members.chain(value.as_array().into_iter().flatten()) {
        references(child, found);
    }
}

#[test]
fn the_document_lists_every_endpoint_and_its_references_resolve() {
    with_server(|server| {
        let anonymous = Visitor::stranger(server);
        let response = anonymous.ask("GET", PATH, "");
        assert_eq!(response.status, 200, "{}", response.text());
        assert_eq!(response.header("content-type"), Some("application/json"));
        assert_problem(&anonymous.ask("POST", PATH, ""), 405, "wrong-method");
        let document = response.json();
        assert_eq!(document["openapi"], "3.1.0");

        let table = remote(server, &server.keys, &["api", "--json"]);
        let table: Vec<Value> = serde_json::from_str(&table).expect("a list of endpoints");
        assert!(table.len() > 70, "{} endpoints", table.len());
        for endpoint in &table {
            let text = |name: &str| endpoint[name].as_str().expect(name);
            let operation = &document["paths"][text("path")][text("method").to_lowercase()];
            assert_eq!(operation["operationId"], endpoint["name"], "{endpoint}");
            assert!(operation["responses"][endpoint["status"].to_string()].is_object());
            let has_placeholder = operation["parameters"][0]["in"] == "path";
            assert_eq!(has_placeholder, text("path").contains('{'), "{endpoint}");
        }
        for (method, path) in [
            ("get", PATH),
            ("get", "/api/v1/downloads/{download}"),
            ("put", "/api/v1/repositories/{repository}/publish"),
            ("put", "/api/v1/repositories/{repository}/release"),
            ("get", "/api/v1/repositories/{repository}/blob"),
            ("put", "/api/v1/repositories/{repository}/blob"),
        ] {
            assert!(document["paths"][path][method].is_object(), "{method} {path}");
        }

        let mut targets = BTreeSet::new();
        references(&document, &mut targets);
        assert!(targets.contains("#/components/schemas/Bucket"));
        for target in targets {
            assert!(document.pointer(&target[1..]).is_some(), "{target} does not resolve");
        }
        let list = &document["paths"]["/api/v1/buckets/{bucket}/objects"]["get"];
        let parameters = list["parameters"].as_array().expect("parameters");
        assert!(parameters.iter().any(|one| one["name"] == "prefix" && one["in"] == "query"));
    });
}

#[test]
fn deleting_a_bucket_that_is_not_empty_has_its_own_code() {
    with_server(|server| {
        server.create_bucket("photos");
        let put = server.call(&coffer_tests::Request::new("PUT", "/photos/a").length(1), b"a");
        assert_eq!(put.status, 200);
        let response = manage(server, &server.keys, "DELETE", "/api/v1/buckets/photos", "");
        assert_problem(&response, 409, "conflict");
        assert_eq!(response.json()["code"], "BucketNotEmpty");
        assert_eq!(response.json()["title"], "Bucket is not empty");
    });
}

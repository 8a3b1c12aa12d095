//! Warnings about policies reach the API, the command line and the log.

use std::time::Duration;

use coffer_tests::{Launch, coffer, run_for_output};
use serde_json::{Value, json};

use crate::policies::{Fixture, document, request};

fn assert_warns(value: &Value, about: &str) {
    let warning = value["warnings"][0].as_str().unwrap_or_default();
    assert!(warning.starts_with("line 1, column ") && warning.contains(about), "{value}");
}

#[test]
fn warnings_are_shown_when_a_policy_is_saved_and_after_a_restart() {
    let mut fixture = Fixture::start();
    let actions = ["s3:GetObject", "kms:Decrypt"];
    let text = document(&json!({"Effect": "Allow", "Action": actions, "Resource": "*"}));
    for (method, path, body) in [
        ("POST", "/policy-checks", json!({"text": text})),
        ("POST", "/policies", json!({"name": "second", "text": text})),
        ("PUT", "/policies/own", json!({"text": text})),
        ("GET", "/policies/own", Value::Null),
        ("POST", "/access-keys", json!({"user": "anna", "policy": text})),
    ] {
        assert_warns(&fixture.api(method, path, &body).json(), "kms:Decrypt");
    }
    assert_eq!(fixture.anna(&request("GET", "/photos/k"), "").status, 200);
    assert_eq!(fixture.anna(&request("PUT", "/photos/k"), "").status, 403);

    let statement = json!({"Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*",
        "Condition": {"StringEquals": {"aws:SourceVpce": "vpce-1"}}});
    fixture.set_bucket_policy(&statement);
    let check = json!({"text": document(&statement), "bucket": "photos"});
    assert_warns(&fixture.api("POST", "/policy-checks", &check).json(), "aws:SourceVpce");
    let bucket = fixture.api("GET", "/buckets/photos", &Value::Null).json();
    assert_warns(&bucket["access"], "aws:SourceVpce");

    for (path, subject) in [("policies", "own: "), ("buckets", "photos: "), ("access-keys", "")] {
        let (mut command, keys) = (coffer(), &fixture.server.keys);
        command.env("COFFER_ENDPOINT", format!("http://{}", fixture.server.management));
        command.env("COFFER_ACCESS_KEY", &keys.access).env("COFFER_SECRET_KEY", &keys.secret);
        command.args(["api", "GET", &format!("/api/v1/{path}")]);
        let output = run_for_output(&mut command, Duration::from_mins(1));
        assert_eq!(output.code, Some(0));
        assert!(output.text.contains(&format!("\nwarning: {subject}")), "{}", output.text);
    }

    fixture.server.stop();
    let mut server = Launch::on(&fixture.directory.path().join("drive")).start();
    server.announce("a stored policy may not work as intended");
    for policy in ["policy/own", "policy/second", "key/", "bucket/photos"] {
        server.until_said(policy);
    }
    server.stop();
}

//! Settings against other accounts, and against excessive input to the management API.

use std::time::Duration;

use coffer_tests::{Keys, Launch, Request, client_script, manage, with_server};
use serde_json::json;

#[test]
fn an_account_cannot_reach_the_versions_or_keys_of_another() {
    let folder = tempfile::tempdir().expect("a folder");
    let other = Keys { access: "OTHERKEY".into(), secret: "secret-of-the-other-account".into() };
    let settings = other.account("other", &"b".repeat(64));
    let mut server = Launch::on(&folder.path().join("drive")).configured(&settings).start();
    let script = client_script("settings/guards.py", &server).keys("OTHER_", &other);
    script.passes(2, Duration::from_mins(2));
    server.stop();
}

#[test]
fn the_management_api_does_not_amplify_a_large_body() {
    with_server(|server| {
        server.create_bucket("logs");
        let put = |body: String| {
            manage(server, &server.keys, "PUT", "/api/v1/buckets/logs/lifecycle", &body)
        };
        let empty_rules = put(format!(r#"{{"rules": [{}{{}}]}}"#, "{},".repeat(100_000)));
        assert_eq!(empty_rules.json()["code"], "BodyTooLarge", "{}", empty_rules.text());

        let long = "é".repeat(100_000);
        for body in [json!({long.as_str(): 1}), json!({"rules": long})] {
            let response = put(body.to_string());
            assert_eq!(response.status, 400);
            assert!(response.text().len() < 16 << 10, "{} bytes", response.text().len());
        }

        // The largest valid document. Punctuation in strings does not count.
        let tags: Vec<_> = (0..10).map(|n| json!({"key": n.to_string(), "value": ""})).collect();
        let rule = json!({"prefix": "\",[{".repeat(20), "tags": tags, "enabled": true,
            "largerThan": 1, "smallerThan": 9, "expireDays": 1, "noncurrentDays": 1});
        let largest = put(json!({"rules": vec![rule; 1_000]}).to_string());
        assert_eq!(largest.status, 204, "{}", largest.text());
    });
}

#[test]
fn a_retention_ends_on_a_date_that_s3_can_show() {
    with_server(|server| {
        let call = |method, path: &str, body: serde_json::Value| {
            manage(server, &server.keys, method, &format!("/api/v1{path}"), &body.to_string())
        };
        assert!(
            call("POST", "/buckets", json!({"name": "vault", "objectLock": true})).status < 300
        );
        assert_eq!(server.call(&Request::new("PUT", "/vault/a").length(1), b"x").status, 200);
        let retain = |until: u64| {
            let body = json!({"key": "a", "retention": {"mode": "compliance", "until": until}});
            call("PUT", "/buckets/vault/object/retention", body)
        };
        let year_2100 = 4_102_444_800_000;
        for until in [year_2100 * 1_000, u64::MAX] {
            let response = retain(until);
            assert_eq!(response.status, 400, "{}", response.text());
            assert_eq!(response.json()["field"], "retention.until");
        }
        assert_eq!(retain(year_2100).status, 204);
    });
}

//! Valid requests about targets, tiers, imports, notifications and replication.

use coffer_tests::{Server, manage};
use serde_json::{Value, json};

use super::{BUCKET, Line, make};

pub(super) const TARGETS: &str = "/api/v1/targets";
pub(super) const TIERS: &str = "/api/v1/tiers";
pub(super) const IMPORTS: &str = "/api/v1/imports";
pub(super) const DELIVERIES: &str = "/api/v1/deliveries";

pub(super) fn valid(server: &Server, line: &Line, number: usize) -> Option<(String, String)> {
    let call = |method, path, body: &str| manage(server, &server.keys, method, path, body).json();
    // The target is the server itself, which rejects the key, so imports end at once.
    let settings = json!({ "url": server.endpoint(), "accessKey": "UNKNOWNKEY", "secret": "s" });
    let target = |name: &str| json!({ "name": name, "kind": "s3", "settings": settings });
    let shared = || {
        call("POST", TARGETS, &target("source").to_string());
        "source".to_owned()
    };
    let import = || {
        while call("GET", IMPORTS, "")["imports"][0]["status"] == "running" {
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        json!({ "target": shared() }).to_string()
    };
    let new = target(&format!("target-{number}"));
    Some(match line.name.as_str() {
        "ListTargets" | "ListTiers" | "ListImports" | "ListDeliveries" => {
            (String::new(), String::new())
        }
        "CreateTarget" => (String::new(), new.to_string()),
        "GetTarget" | "TestTarget" => (shared(), String::new()),
        "UpdateTarget" => (shared(), json!({ "region": "us-east-1" }).to_string()),
        "DeleteTarget" => (make(server, TARGETS, "name", &new), String::new()),
        "CreateTier" => {
            let tier = json!({ "class": "GLACIER_IR", "target": "absent", "bucket": "cold" });
            (String::new(), tier.to_string())
        }
        "PreviewTier" | "DeleteTier" => ("GLACIER_IR".to_owned(), String::new()),
        "UpdateTier" => ("GLACIER_IR".to_owned(), json!({ "confirm": true }).to_string()),
        "ReleaseTierBackups" => (String::new(), json!({ "before": 0 }).to_string()),
        "StartImport" => (String::new(), import()),
        "GetImport" | "CancelImport" => (
            call("POST", IMPORTS, &import())["id"].as_str().expect("an id").to_owned(),
            String::new(),
        ),
        "GetNotifications" | "GetBucketReplication" => (BUCKET.to_owned(), String::new()),
        "SetNotifications" | "SetBucketReplication" => {
            (BUCKET.to_owned(), json!({ "rules": [] }).to_string())
        }
        "ControlNotifications" => {
            let settings = json!({ "url": server.endpoint() });
            let hook = json!({ "name": "hook", "kind": "webhook", "settings": settings });
            call("POST", TARGETS, &hook.to_string());
            let rule = json!({ "target": "hook", "events": ["s3:ObjectCreated:*"] });
            retry(server, "notifications", &rule)
        }
        "ControlBucketReplication" => {
            let rule = json!({ "target": shared(), "toBucket": "copy", "disabled": true });
            retry(server, "replication", &rule)
        }
        _ => return None,
    })
}

/// A retry in an empty bucket that has this rule.
fn retry(server: &Server, kind: &str, rule: &Value) -> (String, String) {
    let call = |method, path: &str, body: Value| {
        manage(server, &server.keys, method, path, &body.to_string())
    };
    call("POST", "/api/v1/buckets", json!({ "name": "with-rules" }));
    let set =
        call("PUT", &format!("/api/v1/buckets/with-rules/{kind}"), json!({ "rules": [rule] }));
    assert_eq!(set.status, 204, "{}", set.text());
    ("with-rules".to_owned(), json!({ "action": "retry" }).to_string())
}

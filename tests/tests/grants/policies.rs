//! The history of policies, and the export of users, groups and policies.

use serde_json::{Value, json};

use crate::grants::{Fixture, allow, grant, policy};

/// Version `number` of a policy, near the size limit.
fn text(number: usize) -> String {
    let statement = json!({"Sid": format!("V{number}"), "Effect": "Allow",
        "Action": "s3:GetObject", "Resource": "*"});
    policy(&statement).replacen('{', &format!("{{{}", " ".repeat(20_000)), 1)
}

#[test]
fn the_last_five_versions_are_kept_until_the_policy_is_deleted() {
    let mut fixture = Fixture::start();
    let create = json!({"name": "reports", "text": text(0)});
    fixture.ok("POST", "/policies", &create);
    // Saving the same text again adds no version.
    for number in [1, 2, 3, 4, 5, 6, 7, 7] {
        fixture.ok("PUT", "/policies/reports", &json!({"text": text(number)}));
    }
    fixture.kill_and_restart();
    let history = fixture.get("/policies/reports/versions");
    let versions = history["versions"].as_array().expect("a list").iter();
    assert!(versions.map(|version| version["text"].clone()).eq([6, 5, 4, 3, 2].map(text)));

    fixture.ok("DELETE", "/policies/reports", &Value::Null);
    assert_eq!(fixture.root("GET", "/policies/reports/versions", &Value::Null).status, 404);
    fixture.ok("POST", "/policies", &create);
    for name in ["reports", "readonly"] {
        assert_eq!(fixture.get(&format!("/policies/{name}/versions"))["versions"], json!([]));
    }
}

#[test]
fn an_export_is_complete_and_has_no_secrets() {
    let fixture = Fixture::start();
    fixture.user("editor", &json!([grant("photos", "", true)]));
    fixture.ok("POST", "/groups", &json!({"name": "readers", "policies": ["readonly"]}));
    let name = "bucket-access-editor";
    let expected = json!({
        "account": fixture.get("/me")["accountNumber"],
        "policies": [{"name": name, "text": fixture.get(&format!("/policies/{name}"))["text"]}],
        "groups": [{"name": "readers", "policies": ["readonly"]}],
        "users": [{"name": "editor", "active": true, "groups": [], "policies": [name]}],
    });
    assert_eq!(fixture.get("/iam-export"), expected);
    let lister = fixture.user_with_policy("lister", &allow(&["iam:List*"]));
    assert_eq!(fixture.api(&lister, "GET", "/iam-export", &Value::Null).status, 403);
}

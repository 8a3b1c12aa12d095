//! What the API tells a caller about the caller's own permissions.

use serde_json::{Value, json};

use super::fixture::{Fixture, allow};

#[test]
fn allowed_actions_depend_on_the_bucket_and_the_prefix() {
    let fixture = Fixture::new();
    fixture.server.create_bucket("inbox");
    let client = fixture.restricted(&[
        allow(&["s3:ListBucket"], "files"),
        allow(&["s3:DeleteObject"], "files/team/*"),
        allow(&["s3:PutObject"], "inbox/*"),
    ]);
    let actions = |of: &Value| of["allowedActions"].clone();
    let (buckets, deleting) = (client.get("buckets"), json!(["s3:DeleteObject", "s3:ListBucket"]));
    assert_eq!(actions(&buckets["buckets"][0]), deleting);
    assert_eq!(actions(&buckets["buckets"][1]), json!(["s3:PutObject", "coffer:CreateShare"]));
    assert_eq!(actions(&client.search("prefix=team%2F")), deleting);
    assert_eq!(actions(&client.search("prefix=other%2F")), json!(["s3:ListBucket"]));
}

#[test]
fn a_denial_names_the_missing_action() {
    let fixture = Fixture::versioned();
    let client = fixture.restricted(&[
        allow(&["s3:ListBucket"], "files"),
        allow(&["s3:DeleteObject"], "elsewhere/*"),
        allow(&["s3:GetObjectVersion", "s3:PutObject"], "files/*"),
    ]);
    let start = |kind| client.try_start(&json!({ "kind": kind, "selection": { "keys": ["a"] } }));
    let share = json!({ "kind": "file", "key": "a" });
    for (response, action) in [
        (start("delete"), "s3:DeleteObject"),
        (start("restore"), "s3:ListBucketVersions"),
        (client.try_get("buckets/files/search?deleted=true"), "s3:ListBucketVersions"),
        (client.try_get("buckets/files/object?key=a"), "s3:GetObject"),
        (client.send("POST", "buckets/files/shares", &share), "s3:GetObject"),
    ] {
        let text = response.text();
        assert!(text.contains(&format!("access denied for {action}: ")), "{text}");
    }
}

//! The 403-or-404 rule.

use coffer_tests::{crc32_header, manage};
use serde_json::{Value, json};

use crate::policies::{Fixture, request};

/// Lets anna do everything with all objects, but list only under this condition.
fn allow_listing_if(fixture: &Fixture, condition: &Value) {
    fixture.set_user_policy(&json!([
        {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::photos/*"},
        {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::photos",
         "Condition": condition}]));
}

/// The status of each operation on a key that has no current version.
fn statuses(fixture: &Fixture, key: &str) -> Vec<(&'static str, u16)> {
    let path = format!("/photos/{key}");
    let on = |method, query: &str| request(method, &format!("{path}?{query}"));
    let copy =
        |target: &str, source: &str| request("PUT", target).header("x-amz-copy-source", source);
    let (upload, version) = (fixture.start_upload(&path), "0".repeat(32));
    let part = format!("{path}?partNumber=1&uploadId={upload}");
    let etag = fixture.root(&request("PUT", &part), "x").header("etag").expect("a part").to_owned();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>\
         </CompleteMultipartUpload>"
    );
    let complete = on("POST", &format!("uploadId={upload}")).header("if-match", "\"x\"");
    let mut found = vec![("complete", fixture.anna(&complete, &parts).status)];
    for (name, request) in [
        ("get", on("GET", "")),
        ("head", on("HEAD", "")),
        ("version", on("GET", &format!("versionId={version}"))),
        ("attributes", on("GET", "attributes=").header("x-amz-object-attributes", "ETag")),
        ("tags", on("GET", "tagging=")),
        ("acl", on("GET", "acl=")),
        ("copy source", copy("/photos/home/anna/copy", &path)),
        ("part source", copy(&part, &path)),
        ("copy target", copy(&path, "photos/k").header("if-match", "\"x\"")),
        ("put", on("PUT", "").header("if-match", "\"x\"")),
        ("delete", on("DELETE", "").header("if-match", "\"x\"")),
    ] {
        let response = fixture.anna(&request, "");
        assert!(response.status == 404 || response.header("x-amz-delete-marker").is_none());
        found.push((name, response.status));
    }
    let list = format!("<Delete><Object><Key>{key}</Key><ETag>x</ETag></Object></Delete>");
    let delete = request("POST", "/photos?delete=");
    let delete = delete.header("x-amz-checksum-crc32", &crc32_header(list.as_bytes()));
    let code = fixture.anna(&delete, &list).element("Code").expect("an error");
    found.push((
        "batch",
        match code.as_str() {
            "NoSuchKey" => 404,
            "AccessDenied" => 403,
            _ => 0,
        },
    ));
    let restore = json!({"key": key, "version": version}).to_string();
    let restore =
        manage(&fixture.server, &fixture.anna, "POST", "/api/v1/buckets/photos/restore", &restore);
    found.push(("restore", restore.status));
    found
}

#[test]
fn every_operation_follows_the_same_rule() {
    let fixture = Fixture::start();
    let versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assert_eq!(fixture.root(&request("PUT", "/photos?versioning="), versioning).status, 200);
    allow_listing_if(&fixture, &json!({"StringLike": {"s3:prefix": "home/${aws:username}/*"}}));
    let console = fixture.console();
    for (folder, expected, for_marker) in [("home/anna", 404, 405), ("home/bob", 403, 403)] {
        let deleted = fixture.root(&request("DELETE", &format!("/photos/{folder}/deleted")), "");
        let marker = deleted.header("x-amz-version-id").expect("a delete marker");
        for key in [format!("{folder}/never"), format!("{folder}/deleted")] {
            let mut wrong = statuses(&fixture, &key);
            wrong.retain(|(_, status)| *status != expected);
            assert_eq!(wrong, [], "{key}");
            assert_eq!(console.ask("GET", &format!("/s3/photos/{key}"), "").status, expected);
        }
        let named = request("GET", &format!("/photos/{folder}/deleted?versionId={marker}"));
        assert_eq!(fixture.anna(&named, "").status, for_marker);
    }
}

#[test]
fn a_key_is_reported_missing_only_if_an_allowed_listing_would_show_it() {
    let fixture = Fixture::start();
    let browse = json!({"StringEquals": {"s3:prefix": ["", "home/"], "s3:delimiter": "/"}});
    let small_pages =
        json!({"StringLike": {"s3:prefix": "a/*"}, "NumericLessThanEquals": {"s3:max-keys": 10}});
    let cases: [(Value, &[&str], &[&str]); 6] = [
        (json!({"StringLike": {"s3:prefix": "a/*"}}), &["a/x", "a/b/c"], &["a", "ab/x", "b/a/x"]),
        (json!({"StringEquals": {"s3:prefix": "a/"}}), &["a/x", "a/b/c"], &["a", "b/x"]),
        (json!({"StringEquals": {"s3:prefix": "logs"}}), &["logs/x", "logs-1"], &["log"]),
        (json!({"StringLike": {"s3:prefix": "*/out/"}}), &["a/out/x"], &["a/in/x"]),
        (browse, &["top", "home/x"], &["home/bob/x", "home/bob/", "other/x"]),
        (small_pages, &["a/x"], &["b/x"]),
    ];
    for (condition, visible, hidden) in cases {
        allow_listing_if(&fixture, &condition);
        for (keys, expected) in [(visible, 404), (hidden, 403)] {
            for key in keys {
                let status = fixture.anna(&request("HEAD", &format!("/photos/{key}")), "").status;
                assert_eq!(status, expected, "{key} with {condition}");
            }
        }
    }
}

#[test]
fn try_it_takes_the_prefix_of_a_listing_from_the_resource() {
    let fixture = Fixture::start();
    allow_listing_if(&fixture, &json!({"StringLike": {"s3:prefix": "a/*"}}));
    for (resource, allowed) in [("photos/a/", true), ("photos/b/", false), ("photos", false)] {
        let question = json!({"who": "anna", "action": "s3:ListBucket", "resource": resource});
        let tried = fixture.api("POST", "/access-checks", &question).json();
        assert_eq!(tried["allowed"], allowed, "{resource}");
    }
}

//! What each kind of job does, and the permissions that it needs.

use coffer_tests::{Keys, Request, assert_problem, audit, flip_a_byte, pattern};
use serde_json::{Value, json};

use super::assert_ended;
use crate::browse::fixture::{Fixture, allow, checkpoint, deny, path_of};

fn on_prefix(kind: &str, prefix: &str) -> Value {
    json!({ "kind": kind, "selection": { "prefixes": [prefix] } })
}

fn transfer(kind: &str, from: &str, bucket: &str, to: &str) -> Value {
    let selection = json!({ "base": from, "prefixes": [from] });
    json!({ "kind": kind, "selection": selection, "destination": { "bucket": bucket, "prefix": to } })
}

/// The numbers of versions and delete markers in the bucket.
fn stored(fixture: &Fixture) -> [Value; 2] {
    let request = json!({ "selection": { "prefixes": [""] }, "allVersions": true });
    let count = fixture.root().count(&request);
    [count["versions"].clone(), count["deleteMarkers"].clone()]
}

#[test]
fn deleting_a_folder_in_a_versioned_bucket_adds_markers_and_can_be_undone() {
    let mut fixture = Fixture::versioned();
    let long = format!("home/dir/{}", "é".repeat(507));
    let mut keys = vec!["home/dir/", "home/dir/../<b>\u{1}", "home/dir/a", &long, "home/dirty"];
    keys.iter().chain(&["home/dir/a"]).for_each(|key| fixture.put(key, key));
    keys.sort_unstable();
    let mut list = allow(&["s3:ListBucket", "s3:ListBucketVersions"], "files");
    list["Condition"] = json!({ "StringLike": { "s3:prefix": "home/*" } });
    let deleter = fixture.restricted(&[list, allow(&["s3:DeleteObject"], "files/home/*")]);

    let deleted = deleter.run(&on_prefix("delete", "home/dir/"));
    assert_ended(&deleted, "succeeded", [4, 0, 0]);
    assert_eq!(fixture.keys(), ["home/dirty"]);
    assert_eq!(stored(&fixture), [6, 4]);
    assert_eq!(deleter.try_start(&on_prefix("deleteVersions", "home/dir/")).status, 403);
    assert_eq!(deleter.try_start(&transfer("move", "home/a/", "files", "home/b/")).status, 403);
    assert_eq!(deleter.try_start(&on_prefix("delete", "")).status, 403);
    let entries = audit(&fixture.server, &["--category", "objects"]);
    let entry = entries.iter().find(|entry| entry["action"] == "coffer:CreateJob");
    assert!(entry.is_some_and(|entry| entry.to_string().contains("home/dir/*")), "{entries:?}");

    let mut undo = on_prefix("restore", "home/");
    undo["asOf"] = deleted["createdAt"].clone();
    assert_ended(&fixture.root().run(&undo), "succeeded", [4, 1, 0]);
    assert_eq!(fixture.keys(), keys);
    assert_eq!(fixture.get(&long).text(), long);
    assert_ended(&fixture.root().run(&undo), "succeeded", [0, 5, 0]);
    assert_eq!(stored(&fixture), [10, 4]);
    assert_eq!(fixture.server.figure("coffer_job_objects_total"), 8);
    fixture.server.stop();
}

#[test]
fn restore_adds_versions_and_keeps_newer_objects() {
    let mut fixture = Fixture::versioned();
    fixture.put_with("changed", b"old", &[("x-amz-meta-state", "old")]);
    let time = checkpoint();
    for (key, body) in [("changed", "new"), ("later", "1"), ("deleted", "1"), ("deleted", "2")] {
        fixture.put(key, body);
    }
    (0..2).for_each(|_| fixture.delete("deleted"));
    let (root, mut rewind) = (fixture.root(), on_prefix("restore", ""));
    assert_ended(&root.run(&rewind), "succeeded", [1, 0, 0]);
    assert_eq!(fixture.get("deleted").text(), "2");
    rewind["asOf"] = time.into();
    assert_ended(&root.run(&rewind), "succeeded", [1, 0, 0]);
    assert_eq!(fixture.get("changed").header("x-amz-meta-state"), Some("old"));
    assert_eq!(fixture.keys(), ["changed", "deleted", "later"]);
    fixture.set_versioning(false);
    assert_problem(&root.try_start(&rewind), 409, "versioning-not-enabled");
    fixture.server.stop();
}

#[test]
fn permanent_deletion_removes_versions_and_markers_but_no_later_upload() {
    let mut fixture = Fixture::new();
    fixture.put("dir/z", "null version");
    fixture.set_versioning(true);
    fixture.put("dir/z", "second");
    fixture.delete("dir/z");
    fixture.put("kept", "first");
    fixture.put("kept", "second");
    fixture.fill("dir/", 10);
    let root = fixture.root();
    let latest = root.get("buckets/files/object?key=kept")["versionId"].clone();
    let selection =
        json!({ "prefixes": ["dir/"], "versions": [{ "key": "kept", "versionId": latest }] });
    let path = root.start(&json!({ "kind": "deleteVersions", "selection": selection }));
    fixture.put("dir/z", "written after the start");
    let job = root.wait(&path);
    assert_eq!((&job["status"], &job["done"]), (&json!("succeeded"), &json!(1_028)), "{job}");
    assert_eq!(fixture.keys(), ["dir/z", "kept"]);
    assert_eq!(fixture.get("kept").text(), "first");
    assert_eq!(stored(&fixture), [2, 0]);
    fixture.server.stop();
}

#[test]
fn copy_and_move_keep_metadata_and_honor_the_conflict_choice() {
    let mut fixture = Fixture::new();
    let (large, root) = (pattern(1, 400_000), fixture.root());
    let headers = [("x-amz-meta-a", "b"), ("x-amz-storage-class", "STANDARD_IA")];
    fixture.put_with("from/sub/large", &large, &headers);
    fixture.put("from/taken", "source");
    fixture.put("to/taken", "destination");
    let mut request = transfer("move", "from/", "files", "to/");
    assert_ended(&root.run(&request), "succeeded", [1, 1, 0]);
    assert_eq!(fixture.keys(), ["from/taken", "to/sub/large", "to/taken"]);
    assert_eq!(fixture.get("to/taken").text(), "destination");
    request["destination"]["onConflict"] = "replace".into();
    assert_ended(&root.run(&request), "succeeded", [1, 0, 0]);

    let rename = json!({
        "kind": "move",
        "selection": { "base": "to/taken", "keys": ["to/taken"] },
        "destination": { "bucket": "files", "prefix": "renamed" },
    });
    assert_ended(&root.run(&rename), "succeeded", [1, 0, 0]);
    assert_eq!(fixture.get("renamed").text(), "source");
    // Buckets are spread over metadata groups, and a copy between groups rewrites the bytes.
    for bucket in ["second", "third"] {
        fixture.server.create_bucket(bucket);
        assert_eq!(root.run(&transfer("copy", "to/", bucket, ""))["bytes"], large.len());
        let copy = fixture.server.call(&Request::new("GET", &format!("/{bucket}/sub/large")), b"");
        assert!(copy.body == large, "the copy differs");
        assert_eq!(headers.map(|(name, _)| copy.header(name)), headers.map(|it| Some(it.1)));
    }
    assert_eq!(fixture.keys(), ["renamed", "to/sub/large"]);

    // Moving a folder's contents up must not overwrite what is still to be moved.
    fixture.put("to/to/sub/large", "nested");
    let mut upward = transfer("move", "to/", "files", "");
    upward["destination"]["onConflict"] = "replace".into();
    assert_ended(&root.run(&upward), "failed", [1, 0, 1]);
    assert!(fixture.get("sub/large").body == large, "the source was overwritten");
    fixture.server.stop();
}

#[test]
fn invalid_jobs_are_rejected_at_once() {
    let mut fixture = Fixture::new();
    let root = fixture.root();
    let delete = |selection: Value| json!({ "kind": "delete", "selection": selection });
    let version = json!({ "key": "a", "versionId": "null" });
    for (request, status, kind) in [
        (transfer("move", "a/", "files", "a/"), 400, "invalid-job"),
        (transfer("copy", "a/", "files", "a/b/"), 400, "invalid-job"),
        (transfer("copy", "", "files", "backup/"), 400, "invalid-job"),
        (transfer("copy", "a/", "missing", ""), 404, "no-such-bucket"),
        (transfer("delete", "a/", "files", "b/"), 400, "invalid-job"),
        (on_prefix("copy", "a/"), 400, "invalid-job"),
        (on_prefix("delete", &"a".repeat(1_025)), 400, "prefix-too-long"),
        (delete(json!({})), 400, "invalid-selection"),
        (delete(json!({ "keys": vec!["a"; 1_001] })), 400, "invalid-selection"),
        (delete(json!({ "base": "b/", "keys": ["a"] })), 400, "invalid-selection"),
        (delete(json!({ "versions": [version] })), 400, "invalid-selection"),
    ] {
        assert_problem(&root.try_start(&request), status, kind);
    }
    assert_eq!(root.get("jobs")["jobs"], json!([]));
    assert_problem(&root.try_get("jobs/x"), 400, "invalid-job-id");
    fixture.server.stop();
}

#[test]
fn each_object_is_authorized_and_jobs_are_private() {
    let mut fixture = Fixture::new();
    for key in ["a/free", "a/pinned", "a/secret"] {
        fixture.put(key, "x");
    }
    let mover = fixture.restricted(&[
        allow(&["s3:*"], "*"),
        deny(&["s3:GetObject"], "files/a/secret"),
        deny(&["s3:DeleteObject"], "files/a/pinned"),
    ]);
    let job = mover.run(&transfer("move", "a/", "files", "b/"));
    assert_ended(&job, "failed", [1, 0, 2]);
    assert_eq!(fixture.keys(), ["a/pinned", "a/secret", "b/free"]);
    let path = path_of(&job);
    let failures = mover.get(&format!("{path}/failures"));
    assert_eq!(
        (&failures["failures"][0]["key"], &failures["complete"]),
        (&json!("a/pinned"), &json!(true))
    );
    let first = &job["firstFailure"];
    assert_eq!(first, &failures["failures"][0]);
    assert_eq!(first["error"], "access denied for s3:DeleteObject: a policy denies this");

    let other = fixture.restricted(&[allow(&["s3:*"], "*")]);
    assert_eq!(other.get("jobs")["jobs"], json!([]));
    assert_problem(&other.try_get(&format!("{path}/failures")), 404, "no-such-job");
    let cancel = format!("{path}/cancel");
    assert_problem(&other.send("POST", &cancel, &Value::Null), 404, "no-such-job");
    let auditor = json!({ "Effect": "Allow", "Action": "coffer:ListJobs", "Resource": "*" });
    let auditor = fixture.restricted(&[auditor]);
    assert_eq!(auditor.get("jobs?status=failed&kind=move&bucket=files")["jobs"], json!([job]));
    assert_eq!(auditor.get("jobs?kind=copy")["jobs"], json!([]));
    assert_eq!(auditor.send("POST", &cancel, &Value::Null).status, 403);
    fixture.server.stop();
}

#[test]
fn restoring_only_deleted_objects_keeps_later_uploads() {
    let mut fixture = Fixture::versioned();
    fixture.put("dir/a", "old");
    fixture.put("dir/b", "old");
    let root = fixture.root();
    let mut undo = on_prefix("restore", "dir/");
    undo["asOf"] = root.run(&on_prefix("delete", "dir/"))["createdAt"].clone();
    undo["onlyDeleted"] = true.into();
    fixture.put("dir/a", "new");
    assert_ended(&root.run(&undo), "succeeded", [1, 1, 0]);
    assert_eq!(fixture.get("dir/a").text(), "new");
    assert_eq!(fixture.get("dir/b").text(), "old");

    let mut delete = on_prefix("delete", "dir/");
    delete["onlyDeleted"] = true.into();
    assert_problem(&root.try_start(&delete), 400, "invalid-job");
    fixture.server.stop();
}

#[test]
fn a_copy_takes_one_version_per_key() {
    let mut fixture = Fixture::versioned();
    let root = fixture.root();
    let [first, second] = ["first", "second"].map(|body| {
        fixture.put("a", body);
        json!({ "key": "a", "versionId": root.get("buckets/files/object?key=a")["versionId"] })
    });
    let copy = |selection: Value| {
        let destination = json!({ "bucket": "files", "prefix": "to/", "onConflict": "replace" });
        json!({ "kind": "copy", "selection": selection, "destination": destination })
    };
    for selection in [
        json!({ "versions": [first, second] }),
        json!({ "versions": [first], "keys": ["a"] }),
        json!({ "versions": [first], "prefixes": ["a"] }),
    ] {
        assert_problem(&root.try_start(&copy(selection)), 400, "invalid-selection");
    }
    assert_ended(&root.run(&copy(json!({ "versions": [first] }))), "succeeded", [1, 0, 0]);
    assert_eq!(fixture.get("to/a").text(), "first");
    fixture.server.stop();
}

#[test]
fn a_reversible_job_is_rejected_while_versioning_is_suspended() {
    let fixture = Fixture::new();
    fixture.put("a/null-version", "x");
    fixture.set_versioning(true);
    fixture.set_versioning(false);
    let reversible = |mut request: Value| {
        request["requireVersioning"] = true.into();
        fixture.root().try_start(&request)
    };
    for request in [on_prefix("delete", "a/"), transfer("move", "a/", "files", "b/")] {
        assert_problem(&reversible(request), 409, "versioning-not-enabled");
    }
    assert_problem(&reversible(on_prefix("deleteVersions", "a/")), 400, "invalid-job");
    assert_eq!(fixture.keys(), ["a/null-version"]);
}

#[test]
fn repeating_a_move_removes_the_sources_that_were_already_copied() {
    let fixture = Fixture::new();
    for key in ["from/copied", "to/copied", "from/other-metadata"] {
        fixture.put(key, "x");
    }
    fixture.put_with("to/other-metadata", b"x", &[("x-amz-meta-a", "b")]);
    let run = |kind| fixture.root().run(&transfer(kind, "from/", "files", "to/"));
    assert_ended(&run("copy"), "succeeded", [0, 2, 0]);
    assert_ended(&run("move"), "succeeded", [1, 1, 0]);
    assert_eq!(fixture.keys(), ["from/other-metadata", "to/copied", "to/other-metadata"]);
}

#[test]
fn a_job_belongs_to_its_user_and_outlasts_the_key_that_started_it() {
    let mut fixture = Fixture::new();
    let [first, second] = fixture.user("member", "readwrite");
    let job = first.run(&on_prefix("delete", "a/"));
    let (path, keys) = (path_of(&job), second.keys.clone());
    assert_eq!(second.send("POST", &format!("{path}/cancel"), &Value::Null).status, 200);
    let key = format!("access-keys/{}", first.keys.access);
    assert_eq!(fixture.root().send("DELETE", &key, &Value::Null).status, 204);
    fixture.server.stop();
    fixture.restart();

    let mut client = fixture.root();
    client.keys = keys;
    assert_eq!(client.get("jobs")["jobs"], json!([job]));
    let policy = json!({ "Statement": allow(&["s3:*"], "*") }).to_string();
    client.keys = Keys::made(&fixture.server, &json!({ "user": "member", "policy": policy }));
    for stranger in [&client, &fixture.user("neighbor", "readwrite")[0]] {
        assert_problem(&stranger.try_get(&path), 404, "no-such-job");
    }
}

#[test]
fn a_restore_replaces_a_damaged_version_with_the_same_etag() {
    let mut fixture = Fixture::versioned();
    let data = pattern(1, 3 << 20);
    // Encrypted, so that only the later version has these bytes on the drive.
    fixture.put_with("a", &data, &[("x-amz-server-side-encryption", "AES256")]);
    let mut rewind = on_prefix("restore", "");
    rewind["asOf"] = checkpoint().into();
    fixture.put("a", &data);
    assert_ended(&fixture.root().run(&rewind), "succeeded", [0, 1, 0]);
    fixture.server.stop();
    flip_a_byte(&fixture.drive(), &data[3_000_000..3_000_064]);
    fixture.restart();
    fixture.server.announce("damaged");
    assert_ended(&fixture.root().run(&rewind), "succeeded", [1, 0, 0]);
    assert!(fixture.get("a").body == data, "the object is still damaged");
}

#[test]
fn a_move_does_not_replace_an_intact_duplicate_with_a_damaged_source() {
    let mut fixture = Fixture::new();
    let data = pattern(1, 3 << 20);
    fixture.put("from/a", &data);
    fixture.server.stop();
    flip_a_byte(&fixture.drive(), &data[3_000_000..3_000_064]);
    fixture.restart();
    fixture.server.announce("damaged");
    fixture.put("to/a", &data);
    let job = fixture.root().run(&transfer("move", "from/", "files", "to/"));
    assert_ended(&job, "failed", [0, 0, 1]);
    assert!(fixture.get("to/a").body == data, "the intact object was replaced");
}

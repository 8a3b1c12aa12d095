//! Jobs that end early: by cancellation, revoked credentials, a shutdown or a crash.

use coffer_tests::assert_problem;
use serde_json::{Value, json};

use crate::browse::fixture::{Client, Fixture, allow, json_of};

/// Starts to delete everything, and returns the job's path once it has made progress.
fn start_deleting(client: &Client<'_>) -> String {
    let path = client.start(&json!({ "kind": "delete", "selection": { "prefixes": [""] } }));
    let job = client.wait_until(&path, |job| job["done"] != 0);
    assert_eq!(job["status"], "running", "{job}");
    path
}

/// Checks that the job ended with this status, and that exactly `total - done` objects are left.
#[track_caller]
fn assert_stopped(fixture: &Fixture, path: &str, status: &str) -> Value {
    let job = fixture.root().wait(path);
    assert_eq!(job["status"], status, "{job}");
    let number = |name: &str| job[name].as_u64().expect("a number");
    let left = fixture.root().count(&json!({ "selection": { "prefixes": [""] } }));
    assert_eq!(left["objects"], number("total") - number("done"), "{job}");
    job
}

fn cancel(client: &Client<'_>, path: &str) {
    json_of(&client.send("POST", &format!("{path}/cancel"), &Value::Null), 200);
}

fn assert_a_fifth_job_is_rejected(fixture: &Fixture) {
    fixture.server.create_bucket("copies");
    let (root, selection) = (fixture.root(), json!({ "prefixes": [""] }));
    let [first, second] = fixture.user("member", "readwrite");
    let copy =
        json!({ "kind": "copy", "selection": selection, "destination": { "bucket": "copies" } });
    let running = [&first, &second, &first, &second].map(|client| client.start(&copy));
    assert_problem(&second.try_start(&copy), 429, "too-many-jobs");
    for path in &running {
        cancel(&root, path);
    }
    for path in &running {
        assert_eq!(root.wait(path)["status"], "canceled");
    }
}

fn assert_a_reversible_delete_stops_when_versioning_is_suspended(fixture: &Fixture) {
    let root = fixture.root();
    fixture.set_versioning(true);
    let selection = json!({ "prefixes": [""] });
    let path =
        root.start(&json!({ "kind": "delete", "selection": selection, "requireVersioning": true }));
    root.wait_until(&path, |job| job["done"] != 0);
    fixture.set_versioning(false);
    assert_eq!(
        assert_stopped(fixture, &path, "failed")["error"],
        "versioning is no longer enabled"
    );
}

/// One test, so that the bucket is filled only once.
#[test]
fn a_job_that_ends_early_says_why_and_counts_exactly() {
    let mut fixture = Fixture::new();
    fixture.fill("", 13);
    assert_a_fifth_job_is_rejected(&fixture);

    let canceled = start_deleting(&fixture.root());
    cancel(&fixture.root(), &canceled);
    let before_restart = assert_stopped(&fixture, &canceled, "canceled");
    assert_eq!(before_restart["total"], 8_192);

    let temporary = fixture.restricted(&[allow(&["s3:*"], "*")]);
    let revoked = start_deleting(&temporary);
    let key = format!("access-keys/{}", temporary.keys.access);
    assert_eq!(fixture.root().send("DELETE", &key, &Value::Null).status, 204);
    let job = assert_stopped(&fixture, &revoked, "failed");
    assert!(job["error"].as_str().is_some_and(|error| error.contains("access key")), "{job}");

    assert_a_reversible_delete_stops_when_versioning_is_suspended(&fixture);

    let stopped = start_deleting(&fixture.root());
    fixture.server.stop();
    fixture.restart();
    assert_stopped(&fixture, &stopped, "interrupted");

    let crashed = start_deleting(&fixture.root());
    fixture.server.kill();
    fixture.restart();
    let job = fixture.root().get(&crashed);
    assert_eq!((&job["status"], &job["finishedAt"]), (&json!("interrupted"), &Value::Null));
    assert_eq!(fixture.root().get(&canceled), before_restart);

    assert_eq!(fixture.root().run(&job["request"])["status"], "succeeded");
    assert_eq!(fixture.keys(), [""; 0]);
    fixture.server.stop();
}

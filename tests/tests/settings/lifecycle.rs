//! Lifecycle rules.

use std::time::{Duration, Instant};

use coffer_tests::{
    Launch, Request, Server, audit, client_script, free_port, manage, remote, run_for_output,
    with_server,
};
use serde_json::{Value, json};

const LIMIT: Duration = Duration::from_mins(2);
const SHORT_DAY: &str = "[lifecycle]\nday = \"1 s\"\n";

fn api(server: &Server, method: &str, path: &str, body: &Value) -> Value {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let response = manage(server, &server.keys, method, &format!("/api/v1/{path}"), &body);
    assert!(response.status < 300, "{}", response.text());
    serde_json::from_str(&response.text()).unwrap_or_default()
}

fn listing(server: &Server, bucket: &str) -> String {
    server.call(&Request::new("GET", &format!("/{bucket}")), b"").text()
}

fn wait_until(what: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + LIMIT;
    while !holds() {
        assert!(Instant::now() < deadline, "{what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn boto3_writes_and_reads_rules_and_is_told_their_dates() {
    with_server(|server| {
        client_script("settings/lifecycle.py", server).arg("Documents").passes(4, LIMIT);
    });
}

#[test]
fn what_is_due_is_removed() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).configured(SHORT_DAY).start();
    client_script("settings/lifecycle.py", &server).arg("Expiry").passes(3, LIMIT);
    let removed =
        |kind| server.figure(&format!("coffer_lifecycle_removed_total{{kind=\"{kind}\"}}"));
    assert_eq!(["current", "noncurrent", "delete_marker", "upload"].map(removed), [6, 2, 1, 1]);
    assert_eq!(server.figure("coffer_lifecycle_transitions_total"), 2);
    server.stop();
}

#[test]
fn rules_spare_a_repository_and_survive_kill_nine() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive")).configured(SHORT_DAY);
    let mut server = launch.start();
    server.create_bucket("shared");
    let rules = json!({"rules": [{"id": "all", "expireDays": 1}]});
    api(&server, "PUT", "buckets/shared/lifecycle", &rules);
    let create = "registry create tools --format files --bucket shared --prefix tools/";
    remote(&server, &server.keys, &create.split(' ').collect::<Vec<_>>());
    let before = listing(&server, "shared");
    assert!(before.contains("<Key>tools/"), "{before}");
    server.kill();

    let mut server = launch.start();
    let put = server.call(&Request::new("PUT", "/shared/younger").signed_body(b"x"), b"x");
    assert!(put.header("x-amz-expiration").is_some_and(|it| it.ends_with("rule-id=\"all\"")));
    let status = || api(&server, "GET", "buckets/shared/lifecycle/status", &Value::Null);
    wait_until("the object did not expire", || status()["done"] != 0);
    assert_eq!(listing(&server, "shared"), before);
    assert_eq!((&status()["due"], &status()["done"]), (&json!(1), &json!(1)));

    let entries = audit(&server, &["--category", "buckets"]);
    let entry = entries.iter().find(|entry| entry["action"] == "s3:PutLifecycleConfiguration");
    assert!(entry.expect("audited")["properties"].to_string().contains("expire after 1 days"));
    server.stop();
}

#[test]
fn an_existing_store_does_not_start_with_a_short_day() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    launch.start().stop();
    let [s3, management] = [(); 2].map(|()| ([127, 0, 0, 1], free_port()).into());
    let output = run_for_output(&mut launch.configured(SHORT_DAY).command(s3, management), LIMIT);
    assert_eq!(output.code, Some(1), "{}", output.text);
    assert!(output.text.contains("was created with a lifecycle day of"), "{}", output.text);
}

//! What happened: the audit, the history of the traffic and the settings, as a script sees them.

use coffer_tests::{
    Keys, Launch, Request, Server, Signer, Visitor, assert_problem, audit, manage, plain_get,
    remote,
};
use serde_json::{Value, json};

const PASSWORD: &str = "correct horse battery";

/// `coffer api` as the root account.
fn api(server: &Server, method: &str, path: &str, body: &Value) -> Value {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let printed = remote(server, &server.keys, &["api", method, &format!("/api/v1/{path}"), &body]);
    serde_json::from_str(&printed).unwrap_or_default()
}

/// Action and target of each entry, the oldest first.
fn told(server: &Server, filters: &[&str]) -> Vec<String> {
    let line = |it: &Value| format!("{} {}", it["action"], it["target"]).replace('"', "");
    audit(server, filters).iter().rev().map(line).collect()
}

fn count(entries: &[Value]) -> u64 {
    entries.iter().filter_map(|entry| entry["count"].as_u64()).sum()
}

#[test]
fn a_script_touches_everything_and_the_audit_tells_it_after_kill_nine() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    let mut server = launch.start();
    let text = json!({"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}});
    api(&server, "POST", "buckets", &json!({"name": "photos"}));
    api(&server, "POST", "policies", &json!({"name": "all", "text": text.to_string()}));
    api(&server, "POST", "users", &json!({"name": "anna", "password": PASSWORD}));
    api(&server, "PUT", "users/anna", &json!({"active": true, "groups": [], "policies": ["all"]}));
    let key = api(&server, "POST", "access-keys", &json!({"user": "anna"}));
    let anna = Visitor::signed_in(&server, "anna", PASSWORD);
    let session = api(&server, "GET", "sessions", &Value::Null)["sessions"][0]["id"].clone();
    let deleted = anna.ask("DELETE", "/s3/photos", "");
    assert_eq!([deleted.status, anna.ask("DELETE", "/s3/photos", "").status], [204, 404]);
    api(&server, "DELETE", &format!("sessions/{}", session.as_str().expect("an id")), &Value::Null);
    server.kill();

    let mut server = launch.configured("[audit]\nmax_age = \"7 d\"").start();
    let made = format!("iam:CreateAccessKey key/{}", key["accessKey"].as_str().expect("an id"));
    assert_eq!(
        told(&server, &["--category", "identity", "--user", &server.keys.access]),
        [
            "iam:CreatePolicy policy/all",
            "iam:CreateUser user/anna",
            "iam:UpdateUser user/anna",
            &made,
            "coffer:RevokeSession user/anna"
        ]
    );
    assert_eq!(
        told(&server, &["--user", "ANNA"]),
        ["coffer:SignIn user/anna", "s3:DeleteBucket bucket/photos"]
    );
    let entry = &api(&server, "GET", "audit?target=photos", &Value::Null)["entries"][0];
    assert_eq!((&entry["session"], entry["address"].as_str()), (&session, Some("127.0.0.1")));
    assert_eq!(entry["requestId"].as_str(), deleted.header("x-amz-request-id"));
    for (action, name, after) in
        [("UpdateUser", "policies", "all"), ("Settings", "audit.max_age", "7 d")]
    {
        let entry = &audit(&server, &["--action", action, "--limit", "1"])[0];
        let change = json!({"name": name, "before": null, "after": after});
        assert!(entry["properties"].as_array().expect("a list").contains(&change), "{entry}");
    }
    assert!(told(&server, &["--until", "2020-01-01"]).is_empty());
    assert_eq!(told(&server, &["--since", "2020-01-01T10:00+01:00"]), told(&server, &[]));
    let all =
        json!([audit(&server, &[]), api(&server, "GET", "settings", &Value::Null)]).to_string();
    assert!(all.contains(".toml:2"), "the source of a setting: {all}");
    for secret in [PASSWORD, "argon2", key["secretKey"].as_str().expect("one"), &server.keys.secret]
    {
        assert!(!all.contains(secret), "{secret} in {all}");
    }
    let wrong = manage(&server, &server.keys, "GET", "/api/v1/audit?after=x", "");
    assert_problem(&wrong, 400, "malformed-query");
    server.stop();
}

#[test]
fn a_flood_of_refusals_or_sign_ins_pushes_no_change_out() {
    let folder = tempfile::tempdir().expect("a folder");
    let other = Keys { access: "OTHERACCOUNTSKEY".into(), secret: "secret-of-the-other".into() };
    let settings =
        format!("[audit]\nmax_entries = 100\n{}", other.account("other", &"b".repeat(64)));
    let launch = Launch::on(&folder.path().join("drive")).configured(&settings);
    let mut server = launch.start();
    server.create_bucket("photos");
    let forged = Keys { secret: "not-the-secret".into(), ..server.keys.clone() };
    for number in 0..250 {
        let path = format!("/photos/{number}");
        assert_eq!(plain_get(server.s3, &path).expect("an answer").status, 403);
        let (mut connection, signer) =
            (server.connect(), Signer::new(&forged, &server.s3.to_string()));
        connection.send(&signer.head(&Request::new("GET", &path))).expect("sent");
        assert_eq!(connection.receive().expect("an answer").status, 403);
        Visitor::signed_in(&server, &server.keys.access, &server.keys.secret);
    }
    assert_eq!(Visitor::console(&server).signs_in("typed-my-password-here", "x").status, 401);
    assert_eq!(count(&audit(&server, &["--category", "refusals"])), 501, "while they are counted");
    server.stop();

    let mut server = launch.start();
    let refusals = audit(&server, &["--category", "refusals"]);
    assert!(refusals.len() <= 6 && count(&refusals) == 501, "{refusals:?}");
    assert!(!format!("{refusals:?}").contains("typed-my-password"));
    assert_eq!(
        count(&audit(&server, &["--action", "Authenticate", "--resource", &forged.access])),
        250
    );
    assert_eq!(told(&server, &["--category", "sessions"]).len(), 100);
    assert_eq!(told(&server, &["--category", "buckets"]), ["s3:CreateBucket bucket/photos"]);
    let theirs = remote(&server, &other, &["audit", "list"]);
    assert!(theirs.contains(&other.access) && !theirs.contains("photos"), "{theirs}");

    // The requests before the restart are still in the charts, which an auditor may see, too.
    api(&server, "POST", "users", &json!({"name": "ida", "policies": ["auditor"]}));
    let auditor = Keys::made(&server, &json!({"user": "ida"}));
    assert!(remote(&server, &auditor, &["audit", "list"]).contains("user/ida"));

    // What any user may do is kept apart from what administrators did.
    let by_administrators = told(&server, &["--category", "identity"]);
    let own = manage(&server, &auditor, "POST", "/api/v1/access-keys", r#"{"user":"ida"}"#);
    let own = Keys::in_answer(&own).access;
    assert_eq!(told(&server, &["--category", "identity"]), by_administrators);
    assert_eq!(
        told(&server, &["--category", "credentials"]),
        [format!("iam:CreateAccessKey key/{own}")]
    );
    for range in ["hour", "day", "month"] {
        let metrics =
            manage(&server, &auditor, "GET", &format!("/api/v1/metrics?range={range}"), "").json();
        let periods = metrics["periods"].as_array().expect("a list").iter();
        assert_eq!(
            periods.filter_map(|it| it["clientErrors"].as_u64()).sum::<u64>(),
            500,
            "{metrics}"
        );
    }
    server.stop();
}

#[test]
fn the_file_is_complete_and_verifiable() {
    coffer_tests::iam_script("audit_file.py").passes(6, std::time::Duration::from_mins(5));
}

#[test]
fn the_file_survives_faults() {
    coffer_tests::iam_script("audit_faults.py").passes(5, std::time::Duration::from_mins(5));
}

//! A share never gives more than its creator may do at the time of the request.

use coffer_tests::{Keys, Launch, assert_problem};
use serde_json::{Value, json};

use super::{Fixture, Link, REPORT, assert_rejected, policy, report, statement};

fn report_of(fixture: &Fixture, keys: &Keys) -> Link {
    Link::from_response(&fixture.try_share(keys, &report(&json!({}))))
}

fn may_share(fixture: &Fixture, keys: &Keys) -> bool {
    let me = fixture.api_as(keys, "GET", "/me", &Value::Null).json();
    me["may"].as_array().expect("actions").contains(&json!("coffer:CreateShare"))
}

#[test]
fn users_share_what_they_may_read_or_write() {
    let fixture = Fixture::start();
    let only_coffer_actions =
        policy(&json!({"Effect": "Allow", "Action": "coffer:*", "Resource": "*"}));
    fixture.api("POST", "/policies", &json!({"name": "operator", "text": only_coffer_actions}));
    let requests = [
        report(&json!({})),
        json!({"kind": "folder", "key": "docs/"}),
        json!({"kind": "upload", "key": "docs/"}),
    ];
    for (name, expected) in [
        ("readonly", [201, 201, 403]),
        ("writeonly", [403, 403, 201]),
        ("readwrite", [201, 201, 201]),
        ("auditor", [403, 403, 403]),
        ("operator", [403, 403, 403]),
    ] {
        let keys = fixture.user(name, name);
        let statuses = requests.each_ref().map(|request| fixture.try_share(&keys, request).status);
        assert_eq!(statuses, expected, "{name}");
        assert_eq!(may_share(&fixture, &keys), expected.contains(&201), "{name}");
    }
}

#[test]
fn policy_changes_apply_to_existing_links() {
    let fixture = Fixture::start();
    let read = statement("Allow", "s3:GetObject", "files/docs/*");
    let member = fixture.member(&read);
    let link = report_of(&fixture, &member);
    assert_eq!(fixture.status(&link.path), 200);

    fixture.set_member_policy(&statement("Allow", "s3:GetObject", "files/other/*"));
    assert_rejected(&fixture.get(&link.path, &[]), 403, "not allowed to share");
    assert_eq!(fixture.listed(&fixture.server.keys)[0]["status"], "denied");
    for resource in ["files/docs/*", "files", "*"] {
        fixture
            .set_member_policy(&json!([read, statement("Deny", "coffer:CreateShare", resource)]));
        assert_eq!(fixture.status(&link.path), 403, "{resource}");
        let denied = fixture.try_share(&member, &report(&json!({})));
        assert_rejected(&denied, 403, "coffer:CreateShare");
    }
    assert!(!may_share(&fixture, &member));

    fixture.set_member_policy(&read);
    assert_eq!(fixture.status(&link.path), 200);
    let mut for_everyone = statement("Deny", "coffer:CreateShare", "files/*");
    for_everyone["Principal"] = json!("*");
    assert_eq!(fixture.s3("PUT", "/files?policy=", policy(&for_everyone).as_bytes()).status, 204);
    assert_eq!(fixture.status(&link.path), 403);
    assert_eq!(fixture.try_share(&fixture.server.keys, &report(&json!({}))).status, 403);
}

#[test]
fn conditions_see_the_visitor() {
    let fixture = Fixture::start();
    let mut read = statement("Allow", "s3:GetObject", "files/*");
    let link = report_of(&fixture, &fixture.member(&read));
    let mut status_under = |condition: Value, header| {
        read["Condition"] = condition;
        fixture.set_member_policy(&read);
        fixture.get(&link.path, &[("x-forwarded-for", "192.0.2.1"), header]).status
    };
    let (plain, tls) = (("x-forwarded-proto", "http"), ("x-forwarded-proto", "https"));
    let network = |range| json!({"IpAddress": {"aws:SourceIp": range}});
    assert_eq!(status_under(network("192.0.2.0/24"), plain), 200);
    assert_eq!(status_under(network("127.0.0.0/8"), plain), 403, "the creator's address");
    let secure = json!({"Bool": {"aws:SecureTransport": "true"}});
    assert_eq!((status_under(secure.clone(), plain), status_under(secure, tls)), (403, 200));
    let no_presigning = json!({"StringEquals": {"s3:authType": "REST-HEADER"}});
    assert_eq!(status_under(no_presigning, plain), 403);
}

#[test]
fn a_link_outlives_its_session_but_not_its_user_or_key() {
    let fixture = Fixture::start();
    let key = fixture.user("reader", "readonly");
    let of_key = report_of(&fixture, &key);
    let console = fixture.console("reader");
    let request = report(&json!({})).to_string();
    let of_user =
        Link::from_response(&console.ask("POST", "/api/v1/buckets/files/shares", &request));
    assert_eq!(console.ask("DELETE", "/api/v1/session", "").status, 204);
    let statuses = || [fixture.status(&of_user.path), fixture.status(&of_key.path)];
    assert_eq!(statuses(), [200, 200]);

    let key_path = format!("/access-keys/{}", key.access);
    let narrow = policy(&statement("Allow", "s3:GetObject", "files/other/*"));
    for (active, policy, expected) in
        [(true, Some(narrow), 403), (false, None, 403), (true, None, 200)]
    {
        let terms = json!({"active": active, "about": "", "ends": null, "policy": policy});
        fixture.api("PUT", &key_path, &terms);
        assert_eq!(statuses(), [200, expected], "{terms}");
    }
    for (active, expected) in [(false, 403), (true, 200)] {
        let user = json!({"active": active, "groups": [], "policies": ["readonly"]});
        fixture.api("PUT", "/users/reader", &user);
        assert_eq!(statuses(), [expected; 2]);
    }
    fixture.api("DELETE", &key_path, &Value::Null);
    assert_eq!(statuses(), [200, 403]);
    fixture.api("DELETE", "/users/reader", &Value::Null);
    fixture.user("reader", "readonly");
    assert_rejected(&fixture.get(&of_user.path, &[]), 403, "no longer available");
    assert!(
        fixture.listed(&fixture.server.keys).iter().all(|share| share["status"] == "unavailable")
    );
}

#[test]
fn a_new_bucket_or_secret_under_the_old_name_ends_a_link() {
    let mut fixture = Fixture::start();
    let link = fixture.share(&report(&json!({})));
    assert_eq!(fixture.s3("DELETE", "/files/docs/report.txt", b"").status, 204);
    assert_eq!(fixture.s3("DELETE", "/files", b"").status, 204);
    fixture.server.create_bucket("files");
    fixture.put("docs/report.txt", REPORT.as_bytes());
    assert_rejected(&fixture.get(&link.path, &[]), 403, "no longer available");

    let link = fixture.share(&report(&json!({})));
    fixture.server.stop();
    let rotated = Keys {
        secret: "another-secret-for-the-same-key-0123".to_owned(),
        ..fixture.server.keys.clone()
    };
    fixture.server = Launch { keys: Some(rotated), ..fixture.launch.clone() }.start();
    assert_rejected(&fixture.get(&link.path, &[]), 403, "no longer available");
}

#[test]
fn a_presigned_url_is_signed_with_a_key_of_the_caller() {
    let fixture = Fixture::start();
    fixture.put("docs/a%20b%2B%C3%A9%2A~.txt", b"odd name");
    let key = fixture.user("reader", "readonly");
    let console = fixture.console("reader");
    let presign = |request: Value| {
        console.ask("POST", "/api/v1/buckets/files/presigned-urls", &request.to_string())
    };
    let signed = presign(json!({"key": "docs/a b+é*~.txt", "version": "null"})).json();
    assert_eq!(signed["accessKey"], key.access);
    let url = signed["url"].as_str().expect("a URL");
    let target = url.strip_prefix(&fixture.server.endpoint()).expect("on the S3 port");
    let host = fixture.server.s3.to_string();
    assert_eq!(fixture.get(target, &[("host", &host)]).text(), "odd name");
    let too_long = json!({"key": "docs/report.txt", "expiresIn": 7 * 86_400 + 1});
    assert_problem(&presign(too_long), 400, "invalid-share");

    fixture.api("DELETE", &format!("/access-keys/{}", key.access), &Value::Null);
    assert_eq!(fixture.get(target, &[("host", &host)]).status, 403);
    assert_problem(&presign(json!({"key": "docs/report.txt"})), 409, "no-signing-key");
}

#[test]
fn a_link_expires_no_later_than_its_key() {
    let fixture = Fixture::start();
    let now = std::time::UNIX_EPOCH.elapsed().expect("after 1970").as_secs();
    let ends = (now + 3_600) * 1_000;
    let key = Keys::made(&fixture.server, &json!({"ends": ends}));
    let expiry = |seconds: u32| {
        let created = fixture.try_share(&key, &report(&json!({"expiresIn": seconds}))).json();
        created["share"]["expiresAt"].as_u64().expect("a time")
    };
    assert_eq!(expiry(30 * 86_400), ends);
    assert!(expiry(60) < ends);
}

//! Creating, listing and revoking shares: validation, visibility, the audit log and limits.

use coffer_tests::{Keys, assert_problem, audit};
use serde_json::{Value, json};

use super::{Fixture, Link, policy, report, statement};

#[test]
fn invalid_requests_name_their_field() {
    let fixture = Fixture::start();
    let folder = |key: &str| json!({"kind": "folder", "key": key});
    for (request, field) in [
        (report(&json!({"expiresIn": 0})), "expiresIn"),
        (report(&json!({"expiresIn": 90 * 86_400 + 1})), "expiresIn"),
        (report(&json!({"maxDownloads": 0})), "maxDownloads"),
        (report(&json!({"maxFiles": 1})), "maxFiles"),
        (report(&json!({"maxBytes": 1})), "maxBytes"),
        (report(&json!({"password": ""})), "password"),
        (report(&json!({"password": "x".repeat(257)})), "password"),
        (report(&json!({"key": ""})), "key"),
        (folder("docs"), "key"),
        (folder(&"a/".repeat(512)), "key"),
        (json!({"kind": "folder", "key": "", "version": "null"}), "version"),
        (json!({"kind": "upload", "key": "", "maxDownloads": 1}), "maxDownloads"),
    ] {
        let response = fixture.try_share(&fixture.server.keys, &request);
        assert_problem(&response, 400, "invalid-share");
        assert_eq!(response.json()["field"], field, "{request}");
    }
    let root = &fixture.server.keys;
    assert_problem(
        &fixture.try_share(root, &report(&json!({"key": "gone"}))),
        404,
        "no-such-object",
    );
    let send = |method, path| fixture.api_as(root, method, path, &Value::Null);
    assert_problem(&send("DELETE", "/shares/0123456789abcdef"), 404, "no-such-share");
    assert_problem(&send("DELETE", "/shares/xyz"), 400, "invalid-share-id");
    assert_problem(&send("GET", "/shares?after=x"), 400, "invalid-share");
}

#[test]
fn secrets_are_shown_once_and_changes_are_audited() {
    let fixture = Fixture::start();
    let request = report(&json!({"password": "a share password", "maxDownloads": 5}));
    let created = fixture.try_share(&fixture.server.keys, &request);
    assert_eq!(created.json()["privateHost"], true);
    let link = Link::from_response(&created);
    let listed = fixture.listed(&fixture.server.keys);
    assert_eq!(listed, [created.json()["share"].clone()]);
    assert_eq!(listed[0]["hasPassword"], true);
    fixture.api("DELETE", &format!("/shares/{}", link.id), &Value::Null);

    let entries = audit(&fixture.server, &["--category", "objects"]);
    for action in ["coffer:CreateShare", "coffer:RevokeShare"] {
        let entry = entries.iter().find(|entry| entry["action"] == action).expect(action);
        assert_eq!(entry["target"], "bucket/files/docs/report.txt");
        assert!(entry.to_string().contains(&link.id), "{entry}");
    }
    let visible = format!("{listed:?} {entries:?} {}", fixture.server.log());
    for secret in [&link.path[3..], "a share password", "argon2"] {
        assert!(!visible.contains(secret), "{secret}");
    }
}

#[test]
fn users_manage_their_own_links_and_administrators_those_of_the_account() {
    let mut fixture = Fixture::start();
    let outsider = Keys {
        access: "OUTSIDERKEY".to_owned(),
        secret: "an-outsiders-secret-0123456789".to_owned(),
    };
    fixture.launch =
        fixture.launch.clone().configured(&outsider.account("outside", &"b".repeat(64)));
    fixture.crash_and_restart();
    let [owner, colleague, auditor, admin] = [
        ("owner", "readonly"),
        ("colleague", "readwrite"),
        ("auditor", "auditor"),
        ("manager", "administrator"),
    ]
    .map(|(name, policy)| fixture.user(name, policy));
    let limit = policy(&statement("Allow", "s3:GetObject", "files/*"));
    let limited = Keys::made(&fixture.server, &json!({"user": "owner", "policy": limit}));
    let [first, second] = [&owner, &limited]
        .map(|keys| Link::from_response(&fixture.try_share(keys, &report(&json!({})))));

    let callers = [&owner, &limited, &colleague, &auditor, &admin, &outsider];
    assert_eq!(callers.map(|keys| fixture.listed(keys).len()), [2, 1, 0, 2, 2, 0]);
    assert_eq!(fixture.listed(&admin)[0]["createdBy"], "owner");
    let revoke = |keys, link: &Link| {
        fixture.api_as(keys, "DELETE", &format!("/shares/{}", link.id), &Value::Null).status
    };
    let others = [&limited, &colleague, &auditor, &outsider];
    assert_eq!(others.map(|keys| revoke(keys, &first)), [403, 403, 403, 404]);
    assert_eq!(fixture.try_share(&outsider, &report(&json!({}))).status, 403);
    assert_eq!([revoke(&admin, &first), revoke(&owner, &second)], [204, 204]);
    assert_eq!([fixture.status(&first.path), fixture.status(&second.path)], [403, 403]);
}

#[test]
fn a_user_has_at_most_200_links_and_lists_are_paged() {
    let fixture = Fixture::start();
    let (reader, request) = (fixture.user("reader", "readonly"), report(&json!({})));
    let links: Vec<_> =
        (0..200).map(|_| Link::from_response(&fixture.try_share(&reader, &request))).collect();
    let second_key = Keys::made(&fixture.server, &json!({"user": "reader"}));
    assert_problem(&fixture.try_share(&second_key, &request), 409, "too-many-shares");
    let newest = fixture.share(&request);

    let first = fixture.api("GET", "/shares", &Value::Null).json();
    assert_eq!(first["shares"][0]["id"], newest.id);
    let after = first["next"].as_str().expect("a second page");
    let second = fixture.api("GET", &format!("/shares?after={after}"), &Value::Null).json();
    assert_eq!(
        (second["shares"].as_array().map(Vec::len), &second["next"]),
        (Some(1), &Value::Null)
    );

    fixture.api("DELETE", &format!("/shares/{}", links[0].id), &Value::Null);
    assert_eq!(fixture.try_share(&reader, &request).status, 201);
}

#[test]
fn a_listed_link_shows_its_rotated_expiry_and_who_may_revoke_it() {
    let fixture = Fixture::start();
    let (member, auditor) = (fixture.user("member", "readonly"), fixture.user("audit", "auditor"));
    Link::from_response(&fixture.try_share(&member, &report(&json!({}))));
    let path = format!("/access-keys/{}/rotate", member.access);
    let rotated = fixture.api("POST", &path, &json!({"overlapSeconds": 600})).json();
    for (viewer, can_revoke) in [(&member, true), (&fixture.server.keys, true), (&auditor, false)] {
        let listed = &fixture.listed(viewer)[0];
        assert_eq!(listed["expiresAt"], rotated["oldKeyExpiresAt"]);
        assert_eq!(listed["canRevoke"], can_revoke);
    }
}

//! Users' own access keys, keys from grants, and rotation.

use coffer_tests::{Keys, Visitor, assert_problem};
use serde_json::{Value, json};

use crate::grants::{Fixture, PASSWORD, allow, grant, keys, policy};

const KEYS: &str = "/access-keys";
/// In the year 2100.
const EXPIRY: u64 = 4_102_444_800_000;

impl Fixture {
    fn listed(&self, key: &Keys) -> Value {
        let list = self.get(KEYS);
        let mut all = list["keys"].as_array().expect("a list").iter();
        all.find(|listed| listed["id"] == key.access).expect("listed").clone()
    }

    /// Changes one field of a key.
    fn change(&self, caller: &Keys, key: &Keys, field: &str, value: Value) -> u16 {
        let old = self.listed(key);
        let mut terms = json!({
            "active": old["active"], "about": old["about"], "ends": old["ends"], "policy": old["policy"],
        });
        terms[field] = value;
        self.api(caller, "PUT", &format!("{KEYS}/{}", key.access), &terms).status
    }

    fn rotate(&self, caller: &Keys, key: &Keys, seconds: u64) -> coffer_tests::Response {
        let path = format!("{KEYS}/{}/rotate", key.access);
        self.api(caller, "POST", &path, &json!({"overlapSeconds": seconds}))
    }
}

#[test]
fn users_manage_their_own_keys_and_no_others() {
    let fixture = Fixture::start();
    let (own, foreign) = (fixture.user("member", &json!([])), fixture.user("stranger", &json!([])));
    let console = Visitor::signed_in(&fixture.server, "member", PASSWORD);
    let created = keys(&console.ask("POST", "/api/v1/access-keys", "{}").json());
    let listed = console.ask("GET", "/api/v1/access-keys", "").json();
    assert_eq!(listed["keys"].as_array().map(Vec::len), Some(2), "{listed}");
    assert_eq!(fixture.s3(&created, "GET", "/photos", "").status, 403, "no more than its user");
    assert_eq!(fixture.rotate(&own, &created, 60).status, 201);
    let delete =
        |key: &Keys| fixture.api(&own, "DELETE", &format!("{KEYS}/{}", key.access), &Value::Null);
    assert_eq!(delete(&created).status, 204);

    for key in [&foreign, &fixture.server.keys] {
        assert_eq!([delete(key).status, fixture.rotate(&own, key, 60).status], [403, 403]);
    }
    assert_eq!(fixture.api(&own, "POST", KEYS, &json!({"user": "stranger"})).status, 403);
    assert_eq!(fixture.api(&own, "POST", KEYS, &json!({"replaces": [foreign.access]})).status, 403);
    assert_eq!(fixture.api(&own, "GET", "/access-keys?user=stranger", &Value::Null).status, 403);

    let deny = json!({"Effect": "Deny", "Action": "iam:CreateAccessKey", "Resource": "*"});
    let denied = fixture.user_with_policy("denied", &deny);
    assert_problem(&fixture.api(&denied, "POST", KEYS, &json!({})), 403, "denied-by-policy");
    assert_eq!(fixture.rotate(&denied, &denied, 60).status, 403);
}

#[test]
fn a_limited_or_expiring_key_creates_no_wider_one() {
    let fixture = Fixture::start();
    let unlimited = fixture.user("member", &json!([grant("photos", "", true)]));
    let create = |request: Value| keys(&fixture.api(&unlimited, "POST", KEYS, &request).json());
    let scoped = create(json!({"grants": [grant("photos", "p/", false)]}));
    assert_eq!(fixture.s3(&unlimited, "PUT", "/photos/p/k", "").status, 200);
    let status = |method, target| fixture.s3(&scoped, method, target, "").status;
    assert_eq!([status("GET", "/photos/p/k"), status("PUT", "/photos/p/k")], [200, 403]);
    assert_eq!(fixture.api(&scoped, "POST", KEYS, &json!({})).status, 403);
    assert_eq!(fixture.rotate(&scoped, &unlimited, 0).status, 403);

    let expiring = create(json!({"ends": EXPIRY}));
    for request in [json!({}), json!({"ends": EXPIRY + 1})] {
        assert_problem(&fixture.api(&expiring, "POST", KEYS, &request), 409, "wider-key");
    }
    assert_problem(&fixture.rotate(&expiring, &unlimited, 60), 409, "wider-key");
    assert_eq!(fixture.rotate(&expiring, &expiring, 60).status, 201);

    let both = json!({"grants": [grant("photos", "", true)], "policy": policy(&allow(&["*"]))});
    assert_problem(&fixture.root("POST", KEYS, &both), 400, "invalid-grants");
    let switch = |caller, active| {
        let change = json!({"active": active, "about": "", "ends": null, "policy": null});
        fixture.api(caller, "PUT", &format!("{KEYS}/{}", unlimited.access), &change)
    };
    // The keys that `unlimited` has created end with it.
    let issued = keys(&fixture.ok("POST", KEYS, &json!({"user": "member", "ends": EXPIRY})));
    assert_eq!(switch(&unlimited, false).status, 200);
    assert_eq!(switch(&expiring, true).status, 401);
    assert_problem(&switch(&issued, true), 409, "wider-key");
}

#[test]
fn rotation_keeps_the_terms_and_both_keys_work_during_the_overlap() {
    let mut fixture = Fixture::start();
    let root = fixture.server.keys.clone();
    let request =
        json!({"about": "backups", "ends": EXPIRY, "grants": [grant("photos", "", false)]});
    let old = keys(&fixture.ok("POST", KEYS, &request));
    let before = fixture.listed(&old);
    assert_eq!(before["used"], Value::Null, "never used");
    assert_problem(&fixture.rotate(&root, &old, 91 * 86_400), 400, "invalid-overlap");
    assert_problem(&fixture.rotate(&root, &root, 60), 409, "fixed");

    let rotated = fixture.rotate(&root, &old, 3_600).json();
    let new = keys(&rotated);
    assert_eq!(rotated.get("expiresAt"), Some(&before["ends"]));
    fixture.kill_and_restart();
    let after = fixture.listed(&new);
    for field in ["user", "about", "ends", "policy", "used"] {
        assert_eq!(after[field], before[field], "{field}");
    }
    let deadline = after["created"].as_u64().expect("a time") + 3_600_000;
    let expires = rotated["oldKeyExpiresAt"].as_u64().expect("a time");
    assert!(expires.abs_diff(deadline) < 5_000, "{expires} {deadline}");
    assert_eq!(fixture.listed(&old)["ends"], expires);
    assert!(fixture.works(&old) && fixture.works(&new));
    assert_ne!(fixture.listed(&new)["used"], Value::Null);
    assert_eq!(fixture.rotate(&root, &old, 7_200).json()["oldKeyExpiresAt"], expires);

    let newest = keys(&fixture.rotate(&root, &new, 0).json());
    assert!(!fixture.works(&new) && fixture.works(&newest));
    assert_problem(&fixture.rotate(&root, &new, 60), 409, "access-key-expired");
    let audit = fixture.get(&format!("/audit?topic=identity&target={}", new.access));
    assert_eq!(audit["entries"][0]["target"], format!("key/{}", newest.access));
}

#[test]
fn a_user_counts_as_used_after_a_sign_in_or_a_request() {
    let fixture = Fixture::start();
    let (program, _) = (fixture.user("program", &json!([])), fixture.user("person", &json!([])));
    let used = || {
        ["program", "person"]
            .map(|name| fixture.get(&format!("/users/{name}"))["lastUsedAt"].is_u64())
    };
    assert_eq!(used(), [false, false]);
    assert!(fixture.works(&program));
    assert_eq!(used(), [true, false]);
    Visitor::signed_in(&fixture.server, "person", PASSWORD);
    assert_eq!(used(), [true, true]);
}

#[test]
fn lifting_the_limits_of_an_own_key_needs_an_allow() {
    let fixture = Fixture::start();
    for (user, action, status) in [("member", "s3:*", 403), ("manager", "iam:UpdateAccessKey", 200)]
    {
        let caller = fixture.user_with_policy(user, &allow(&[action]));
        let key = keys(&fixture.ok("POST", KEYS, &json!({"user": user})));
        let change = |field, value| fixture.change(&caller, &key, field, value);
        assert_eq!(change("about", json!("backups")), 200);
        assert_eq!(change("ends", json!(EXPIRY)), 200);
        assert_eq!(change("policy", json!(policy(&allow(&["s3:GetObject"])))), 200);
        assert_eq!(change("active", json!(false)), 200);
        for (field, value) in [
            ("active", json!(true)),
            ("ends", json!(EXPIRY + 1)),
            ("ends", Value::Null),
            ("policy", json!(policy(&allow(&["*"])))),
            ("policy", Value::Null),
        ] {
            assert_eq!(change(field, value), status, "{user}: {field}");
        }
    }
}

#[test]
fn an_outgoing_key_cannot_lock_out_its_replacement() {
    let fixture = Fixture::start();
    let old = fixture.user("member", &json!([]));
    let new = keys(&fixture.rotate(&old, &old, 3_600).json());
    let delete = |caller, key: &Keys| {
        fixture.api(caller, "DELETE", &format!("{KEYS}/{}", key.access), &Value::Null).status
    };
    let ends = fixture.listed(&old)["ends"].clone();
    assert_eq!(delete(&old, &new), 403);
    assert_eq!(fixture.change(&old, &new, "active", json!(false)), 403);
    assert_eq!(fixture.change(&old, &new, "ends", ends.clone()), 403);
    let replace = json!({"ends": ends, "replaces": [new.access]});
    assert_problem(&fixture.api(&old, "POST", KEYS, &replace), 403, "not-allowed");
    assert_eq!(delete(&new, &old), 204);
}

#[test]
fn an_empty_list_of_grants_creates_no_key() {
    let fixture = Fixture::start();
    assert_problem(&fixture.root("POST", KEYS, &json!({"grants": []})), 400, "invalid-grants");
}

#[test]
fn a_listed_key_says_what_the_caller_may_do_to_it() {
    let fixture = Fixture::start();
    let own = fixture.user("member", &json!([]));
    let auditor = fixture.user_with_policy("audit", &allow(&["iam:ListAccessKeys"]));
    let allowed = |caller: &Keys| {
        let list = fixture.api(caller, "GET", "/access-keys?user=member", &Value::Null).json();
        ["update", "activate", "rotate", "delete"].map(|it| list["keys"][0]["allowed"][it].clone())
    };
    assert_eq!(allowed(&fixture.server.keys), [true; 4]);
    assert_eq!(allowed(&own), [true, false, true, true]);
    assert_eq!(allowed(&auditor), [false; 4]);
}

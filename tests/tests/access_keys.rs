//! Making, changing and replacing access keys, as a script does.

use coffer_tests::{Keys, Launch, assert_problem, manage};
use serde_json::{Value, json};

const KEYS: &str = "/api/v1/access-keys";
/// In the year 2100.
const END: u64 = 4_102_444_800_000;

#[test]
fn keys_are_replaced_all_or_none() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let [a, b] = [(); 2].map(|()| Keys::made(&server, &json!({})));
    let works = |keys: &Keys| manage(&server, keys, "GET", "/api/v1/me", "").status == 200;
    let wrong = json!({"replaces": [a.access, "NOSUCHKEY"]}).to_string();
    assert_eq!(manage(&server, &server.keys, "POST", KEYS, &wrong).status, 404);
    assert!(works(&a));
    let new = Keys::made(&server, &json!({"replaces": [a.access, b.access]}));
    assert_eq!([&a, &b, &new].map(works), [false, false, true]);
    let about_a = format!("/api/v1/audit?topic=identity&target={}", a.access);
    let told = manage(&server, &server.keys, "GET", &about_a, "").json();
    assert_eq!(told["entries"][0]["target"], format!("key/{}", new.access));
    server.stop();
}

#[test]
fn a_key_loses_its_limits_neither_by_its_own_hand_nor_by_oversight() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let policy = json!({"Statement": {"Effect": "Allow", "Action": "iam:*Key*", "Resource": "*"}});
    let policy = policy.to_string();
    let user = json!({"name": "anna", "policies": ["administrator"]});
    let ask = |by: &Keys, method, path: &str, body: Value| {
        manage(&server, by, method, path, &body.to_string())
    };
    assert_eq!(ask(&server.keys, "POST", "/api/v1/users", user).status, 201);
    let key = Keys::made(&server, &json!({"user": "anna", "policy": policy, "ends": END}));
    let own = format!("{KEYS}/{}", key.access);

    for (policy, ends) in [(None, Some(END)), (Some(&policy), None), (Some(&policy), Some(END + 1))]
    {
        let sibling = json!({"policy": policy, "ends": ends});
        assert_problem(&ask(&key, "POST", KEYS, sibling), 409, "wider-key");
        let lifted = json!({"active": true, "about": "", "policy": policy, "ends": ends});
        assert_problem(&ask(&key, "PUT", &own, lifted), 409, "wider-key");
    }
    assert_problem(&ask(&server.keys, "POST", KEYS, json!({"ends": END * 1000})), 400, "bad-end");
    let left_out = json!({"active": true, "about": ""});
    assert_eq!(ask(&server.keys, "PUT", &own, left_out).status, 400);
    let forgotten = json!({"user": "anna", "replaces": [key.access]});
    assert_problem(&ask(&server.keys, "POST", KEYS, forgotten), 409, "wider-key");

    let rotated = json!({"policy": policy, "ends": END, "replaces": [key.access]});
    assert_eq!(ask(&key, "POST", KEYS, rotated).status, 201);
    server.stop();
}

//! Valid requests for rotating the store key and the root key.

use std::time::{Duration, Instant};

use coffer_tests::{Server, manage};
use serde_json::{Value, json};

use crate::matrix::callers::{Caller, Others};
use crate::matrix::{Line, Results};

const STORE_KEY: &str = "/api/v1/store-key";

/// What [`crate::matrix::valid`] gives; `None` for other endpoints.
pub(crate) fn valid(server: &Server, line: &Line) -> Option<(String, String)> {
    let post = |step: &str, body: &str| {
        let response = manage(server, &server.keys, "POST", &format!("{STORE_KEY}/{step}"), body);
        assert!(matches!(response.status, 200 | 409), "{}", response.text());
    };
    let body = match line.name.as_str() {
        "GetStoreKeyStatus" => "",
        "RotateStoreKey" => {
            // This comes right after the previous case's rotation, which no node may miss.
            wait_until("the previous key is retired", || {
                post("retire", r#"{"force": true}"#);
                status(server)["previousId"].is_null()
            });
            "{}"
        }
        "RetireStoreKey" => {
            post("rotate", "{}");
            wait_until("all nodes have the key", || status(server)["pendingNodes"] == json!([]));
            r#"{"force": false}"#
        }
        // The matrix needs its root key, so this overlap is rejected, after the authorization.
        "RotateRootKey" => r#"{"overlapSeconds": 100000000}"#,
        _ => return None,
    };
    Some((String::new(), body.to_owned()))
}

fn status(server: &Server) -> Value {
    let response = manage(server, &server.keys, "GET", STORE_KEY, "");
    assert_eq!(response.status, 200, "{}", response.text());
    response.json()
}

fn wait_until(what: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while !holds() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Replaces the root key, which ends all credentials that were obtained with it, and no others.
pub(super) fn check_replaced_root_key(server: &Server, others: &Others, results: &mut Results) {
    let body = r#"{"overlapSeconds": 0}"#;
    let rotated = manage(server, &server.keys, "POST", "/api/v1/root-key/rotate", body);
    results.expect("RotateRootKey", &rotated, &[200]);
    let ended = [Caller::RootKey, Caller::KeySession, Caller::RoleSession, Caller::BearerToken];
    for caller in ended.into_iter().chain([Caller::WebSession, Caller::ProviderKey]) {
        let response = others.call(server, caller, "GET", "/api/v1/users", "");
        let expected = if ended.contains(&caller) { 401 } else { 200 };
        results.expect(&format!("{caller:?} after RotateRootKey"), &response, &[expected]);
    }
}

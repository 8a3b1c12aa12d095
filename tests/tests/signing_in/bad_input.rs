//! Requests that nobody means: each gets a sentence that names the field, and costs no memory.

use coffer_tests::{Visitor, assert_problem};

use crate::signing_in::{ANNA, PASSWORD, anna, who, with_anna};

const MEMORY_MAX: u64 = 32 << 20;

#[test]
fn a_mistake_is_named_with_its_field() {
    let (_folder, _, mut server) = with_anna();
    let visitor = anna(&server);
    for (path, body, kind, field) in [
        ("users", "{\"name\":\"b\",\"password\":7}", "malformed-body", Some("password")),
        ("users", "{\"name\":\"b\",\"pass\":\"x\"}", "malformed-body", Some("pass")),
        ("users", "{\"name\":\"a\\u0000b\",\"password\":\"x\"}", "malformed-body", Some("name")),
        ("users", "{\"name\":\"\\u202egnp\",\"password\":\"x\"}", "malformed-body", Some("name")),
        ("users", "{\"name\":\"../b\",\"password\":\"x\"}", "malformed-body", Some("name")),
        ("users", "{\"name\":\"b\",\"password\":\"short\"}", "weak-password", Some("password")),
        ("users", "{\"password\":\"x\"}", "malformed-body", None),
        ("users", "[\"b\",\"x\"]", "malformed-body", None),
        ("users", "null", "malformed-body", None),
        ("users", "", "malformed-body", None),
        ("buckets", "{\"name\":\"A_b\"}", "malformed-body", Some("name")),
        (
            "session",
            "{\"name\":\"b\",\"password\":\"x\",\"stay\":1}",
            "malformed-body",
            Some("stay"),
        ),
        ("signin-links", "{}", "malformed-body", None),
    ] {
        let answer = visitor.ask("POST", &format!("/api/v1/{path}"), body);
        assert_problem(&answer, 400, kind);
        assert_eq!(answer.json()["field"].as_str(), field, "{body}: {}", answer.text());
    }
    let taken = serde_json::json!({ "name": "ANNA", "password": PASSWORD }).to_string();
    let answer = visitor.ask("POST", "/api/v1/users", &taken);
    assert_problem(&answer, 409, "name-taken");
    assert_eq!(answer.json()["field"], "name");
    for id in ["x", "..", "%2e%2e%2f", &"0".repeat(33), "%00"] {
        let answer = visitor.ask("DELETE", &format!("/api/v1/sessions/{id}"), "");
        assert_problem(&answer, 400, "invalid-session-id");
    }
    assert_problem(&visitor.ask("GET", "/api/v1/me?all=1", ""), 400, "unexpected-query");
    server.stop();
}

#[test]
fn what_is_huge_or_deep_costs_no_memory() {
    let (_folder, _, mut server) = with_anna();
    let visitor = anna(&server);
    let deep = "[".repeat(60_000);
    let nested = format!("{{\"name\":{}", "{\"a\":".repeat(12_000));
    let long = format!("{{\"name\":\"{ANNA}\",\"password\":\"{}\"}}", "x".repeat(1 << 20));
    let huge = " ".repeat(10 << 20);
    let before = server.resident_bytes();
    for _ in 0..20 {
        for (body, status) in [(&deep, 400), (&nested, 400), (&long, 413), (&huge, 413)] {
            for path in ["/api/v1/session", "/api/v1/users"] {
                // The server answers before it has read everything, and may cut the rest.
                let mut connection = visitor.begins("POST", path, body);
                if let Ok(answer) = connection.receive() {
                    assert_eq!(answer.status, status, "{}", answer.text());
                } else {
                    assert_eq!(status, 413, "no answer to {} bytes", body.len());
                }
            }
        }
    }
    let grown = server.resident_bytes().saturating_sub(before);
    assert!(grown < MEMORY_MAX, "{grown} bytes more");
    server.stop();
}

#[test]
fn a_wrong_password_and_an_unknown_name_are_told_in_the_same_words() {
    let (_folder, _, mut server) = with_anna();
    let console = Visitor::console(&server);
    let told = |name: &str| {
        let answer = console.signs_in(name, "not the password");
        assert_problem(&answer, 401, "wrong-password");
        assert!(answer.header("set-cookie").is_none());
        let problem = answer.json();
        (problem["detail"].clone(), problem["hint"].clone())
    };
    let (detail, hint) = told(ANNA);
    assert_eq!(detail, "incorrect username or password");
    assert!(hint.as_str().is_some_and(|hint| hint.contains("coffer signin")), "{hint}");
    for name in ["nobody", &server.keys.access, "", "a\u{0}b", &"x".repeat(10_000)] {
        assert_eq!(told(name), (detail.clone(), hint.clone()), "{name:?}");
    }
    server.stop();
}

#[test]
fn the_eleventh_wrong_password_within_a_minute_waits() {
    let (_folder, _, mut server) = with_anna();
    let console = Visitor::console(&server);
    for _ in 0..10 {
        assert_eq!(console.signs_in(ANNA, "not the password").status, 401);
    }
    let refused = console.signs_in("Anna", PASSWORD);
    assert_problem(&refused, 429, "too-many-attempts");
    let seconds = refused.header("retry-after").and_then(|value| value.parse::<u64>().ok());
    assert!(seconds.is_some_and(|seconds| (1..=60).contains(&seconds)), "{seconds:?}");
    // Another name at the same address is not concerned.
    let other = Visitor::signed_in(&server, &server.keys.access, &server.keys.secret);
    assert_eq!(who(&other), 200);
    server.stop();
}

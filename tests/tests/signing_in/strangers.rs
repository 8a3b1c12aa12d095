//! Pages of other sites: their browser adds our cookie to what they send, and it gets them nowhere.
//! An HTML object on the S3 port is such a page, too, because cookies know no ports.

use std::fs;

use coffer_tests::{Launch, Request, Server, Visitor, assert_problem, manage};

use crate::signing_in::{ANNA, PASSWORD, anna, create_user, who, with_anna};

/// Requests that would change or reveal something if the cookie were enough.
const WISHES: [(&str, &str, &str); 6] = [
    ("POST", "/api/v1/buckets", "{\"name\":\"planted\"}"),
    ("POST", "/api/v1/access-keys", ""),
    ("POST", "/api/v1/signin-links", ""),
    ("DELETE", "/api/v1/session", ""),
    ("GET", "/api/v1/me", ""),
    ("GET", "/api/v1/sessions", ""),
];

#[test]
fn a_cookie_without_the_consoles_own_header_does_nothing() {
    let (_folder, _, mut server) = with_anna();
    let visitor = anna(&server);
    let on_s3 = format!("http://{}", server.s3);
    for origin in [on_s3.as_str(), "https://evil.example.com", "null"] {
        let page = visitor.clone().on_a_foreign_page(origin);
        for (method, path, body) in WISHES {
            assert_problem(&page.ask(method, path, body), 403, "foreign-request");
            // What a plain HTML form can send.
            let form = page.clone().with("content-type", "text/plain");
            let answer = form.ask(method, path, body);
            assert_problem(&answer, 403, "foreign-request");
            assert!(!answer.headers.iter().any(|(name, _)| name.starts_with("access-control-")));
        }
    }
    assert_eq!(who(&visitor), 200, "nobody was signed out");
    let listed = server.call(&Request::new("GET", "/"), b"").text();
    assert!(!listed.contains("planted"), "{listed}");
    server.stop();
}

#[test]
fn nobody_is_signed_in_as_somebody_else_by_a_foreign_page() {
    let (_folder, _, mut server) = with_anna();
    let page = Visitor::stranger(&server).with("origin", "https://evil.example.com");
    let answer = page.signs_in(ANNA, PASSWORD);
    assert_problem(&answer, 403, "foreign-request");
    assert!(answer.header("set-cookie").is_none());
    server.stop();
}

#[test]
fn browsers_are_not_told_that_other_origins_may_ask() {
    let (_folder, _, mut server) = with_anna();
    let asks = Visitor::stranger(&server)
        .with("origin", "https://evil.example.com")
        .with("access-control-request-method", "POST")
        .with("access-control-request-headers", "x-coffer-console");
    for path in ["/api/v1/session", "/api/v1/me", "/api/v1/buckets"] {
        let answer = asks.ask("OPTIONS", path, "");
        assert_problem(&answer, 405, "wrong-method");
        assert!(!answer.headers.iter().any(|(name, _)| name.starts_with("access-control-")));
    }
    // Another page may not even embed what it cannot read.
    let visitor = anna(&server);
    for path in ["/api/v1/me", "/", "/healthz"] {
        let answer = visitor.ask("GET", path, "");
        let header = |name| answer.header(name).unwrap_or_default().to_owned();
        assert_eq!(header("cross-origin-resource-policy"), "same-origin", "{path}");
        assert_eq!(header("x-content-type-options"), "nosniff", "{path}");
    }
    server.stop();
}

#[test]
fn the_s3_port_neither_reads_nor_logs_cookies() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("debug.toml");
    fs::write(&config, "[log]\nlevel = \"info,access=debug\"\n").expect("the configuration");
    let mut server = Launch::on(&folder.path().join("drive")).config(&config).start();
    assert_eq!(create_user(&server, ANNA).status, 201);
    server.create_bucket("data");
    let visitor = anna(&server);
    let head = format!(
        "GET /data HTTP/1.1\r\nhost: {}\r\nx-coffer-console: 1\r\ncookie: {}\r\n\r\n",
        server.s3,
        visitor.cookie()
    );
    let mut connection = server.connect();
    connection.send(head.as_bytes()).expect("sent");
    let answer = connection.receive().expect("an answer");
    assert_eq!((answer.status, answer.element("Code").as_deref()), (403, Some("AccessDenied")));
    server.until_said("\"status\":403");
    no_secret_is_logged(&server, &visitor);
    server.stop();
}

/// Neither the cookie nor the password, in what all the requests of a session logged.
fn no_secret_is_logged(server: &Server, visitor: &Visitor) {
    let log = server.log();
    let (_, secret) = visitor.cookie().split_once('=').expect("a pair");
    assert!(!log.contains(secret) && !log.contains(PASSWORD), "{log}");
}

#[test]
fn a_request_whose_session_ends_while_it_is_sent_does_nothing() {
    let (_folder, _, mut server) = with_anna();
    let thief = anna(&server);
    let session = thief.ask("GET", "/api/v1/me", "").json()["session"].clone();
    let body = r#"{"name":"backdoor","policies":["administrator"]}"#;
    let (begins, rest) = body.split_at(7);
    let length = ("content-length", body.len().to_string());
    let mut late = thief.clone().with(length.0, &length.1).begins("POST", "/api/v1/users", "");
    late.send(begins.as_bytes()).expect("sent");
    // Another request is answered meanwhile, so the server knows the first one.
    let revoke = format!("/api/v1/sessions/{}", session.as_str().expect("an id"));
    assert_eq!(manage(&server, &server.keys, "DELETE", &revoke, "").status, 204);
    late.send(rest.as_bytes()).expect("sent");
    assert_problem(&late.receive().expect("an answer"), 401, "signed-out");
    let found = manage(&server, &server.keys, "GET", "/api/v1/users/backdoor", "");
    assert_problem(&found, 404, "no-such-user");
    server.stop();
}

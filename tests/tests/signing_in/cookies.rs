//! Cookies: which ones are set, which ones sign somebody in, and what ends that.

use std::fs;

use coffer_tests::{Keys, Launch, Server, Visitor, assert_problem, manage};

use crate::signing_in::{ANNA, PASSWORD, anna, follow, link, who, with_anna};

const HEX: &str = "0123456789abcdef";

/// Checks the value of a `Set-Cookie`: name and secret, then these attributes.
fn assert_cookie(set: &str, prefix: &str, attributes: &str) {
    let (pair, rest) = set.split_once("; ").expect("it has attributes");
    let (name, secret) = pair.split_once('=').expect("a name and a value");
    let digits = name.strip_prefix(prefix).unwrap_or_else(|| panic!("{name}"));
    assert!(digits.len() == 8 && digits.chars().all(|digit| HEX.contains(digit)), "{name}");
    assert_eq!(secret.len(), 43, "{secret}");
    assert_eq!(rest, attributes);
}

#[test]
fn a_cookie_has_the_attributes_that_its_connection_allows() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("proxy.toml");
    fs::write(&config, "trusted_proxies = [\"127.0.0.1\"]\n").expect("the configuration");
    let mut server = Launch::on(&folder.path().join("drive")).config(&config).start();
    let console = Visitor::console(&server);
    let sign_in = |visitor: &Visitor, stay: bool| {
        let Keys { access, secret } = &server.keys;
        let body = serde_json::json!({ "name": access, "password": secret, "stay": stay });
        let answer = visitor.ask("POST", "/api/v1/session", &body.to_string());
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer.header("set-cookie").expect("a cookie").to_owned()
    };
    let plain = sign_in(&console, false);
    assert_cookie(&plain, "coffer-", "Path=/; HttpOnly; SameSite=Strict");
    let stays = sign_in(&console, true);
    assert_cookie(&stays, "coffer-", "Path=/; HttpOnly; SameSite=Strict; Max-Age=2592000");
    assert!(!stays.starts_with(&plain[..60]), "each session has a secret of its own");

    let by_tls = console.with("x-forwarded-proto", "https");
    let set = sign_in(&by_tls, false);
    assert_cookie(&set, "__Host-coffer-", "Path=/; Secure; HttpOnly; SameSite=Strict");
    let cookie = set.split(';').next().expect("a pair");
    assert_eq!(who(&by_tls.with("cookie", cookie)), 200);
    // A browser never sends it like this.
    assert_eq!(who(&Visitor::console(&server).with("cookie", cookie)), 401);
    server.stop();
}

#[test]
fn a_session_survives_a_stop_and_kill_nine() {
    let (_folder, launch, mut server) = with_anna();
    let cookie = anna(&server).cookie().to_owned();
    let back = |server: &Server| Visitor::console(server).with("cookie", &cookie);
    assert_eq!(who(&back(&server)), 200);
    server.stop();
    let mut server = launch.start();
    assert_eq!(who(&back(&server)), 200);
    let late = anna(&server).cookie().to_owned();
    server.kill();
    let mut server = launch.start();
    assert_eq!(who(&back(&server)), 200);
    assert_eq!(who(&back(&server).with("cookie", &late)), 200, "it was answered, so it is kept");

    // What ended stays ended.
    assert_eq!(back(&server).ask("DELETE", "/api/v1/session", "").status, 204);
    server.kill();
    let mut server = launch.start();
    assert_eq!(who(&back(&server)), 401);
    server.stop();
}

#[test]
fn only_the_cookie_of_a_running_session_signs_in() {
    let (_folder, _, mut server) = with_anna();
    let (_other_folder, _, mut other) = with_anna();
    let visitor = anna(&server);
    let (name, secret) = visitor.cookie().split_once('=').expect("a pair");
    let forged: String = secret.chars().rev().collect();
    for cookie in [
        format!("{name}={forged}"),
        format!("{name}={}", &secret[..42]),
        format!("{name}={secret}A"),
        format!("{name}="),
        format!("__Host-{name}={secret}"),
        format!("x{name}={secret}"),
        anna(&other).cookie().to_owned(),
        "=; ;;; =".to_owned(),
        "a=b; ".repeat(500),
    ] {
        let answer = visitor.clone().with("cookie", &cookie).ask("GET", "/api/v1/me", "");
        assert_problem(&answer, 401, "signed-out");
    }

    // Browsers send more specific paths first, and so a cookie that somebody planted there.
    let planted = format!("{name}={forged}; theme=dark; {name}={secret}");
    assert_eq!(who(&visitor.clone().with("cookie", &planted)), 200);
    let planted = format!("{name}={secret}; {name}={forged}");
    assert_eq!(who(&visitor.clone().with("cookie", &planted)), 401);

    let answer = visitor.ask("DELETE", "/api/v1/session", "");
    assert_eq!(answer.status, 204, "{}", answer.text());
    let removed = answer.header("set-cookie").expect("the cookie is removed");
    assert!(
        removed.starts_with(&format!("{name}=;")) && removed.contains("Max-Age=0"),
        "{removed}"
    );
    assert_problem(&visitor.ask("GET", "/api/v1/me", ""), 401, "signed-out");
    server.stop();
    other.stop();
}

#[test]
fn a_revoked_session_is_over_with_the_next_request() {
    let (_folder, _, mut server) = with_anna();
    let (here, there) = (anna(&server), anna(&server).with("user-agent", "Elsewhere/1"));
    let id = there.ask("GET", "/api/v1/me", "").json()["session"].clone();
    let listed = here.ask("GET", "/api/v1/sessions", "").json();
    let sessions = listed["sessions"].as_array().expect("a list");
    assert_eq!(sessions.len(), 2, "{listed}");
    assert_eq!(sessions.iter().filter(|session| session["current"] == true).count(), 1);
    let path = format!("/api/v1/sessions/{}", id.as_str().expect("an id"));
    assert_eq!(here.ask("DELETE", &path, "").status, 204);
    assert_problem(&there.ask("GET", "/api/v1/me", ""), 401, "signed-out");
    assert_problem(&here.ask("DELETE", &path, ""), 404, "no-such-session");
    assert_eq!(who(&here), 200);
    server.stop();
}

#[test]
fn signing_in_again_ends_the_session_before() {
    let (_folder, _, mut server) = with_anna();
    let before = anna(&server);
    let again = before.signs_in(ANNA, PASSWORD);
    assert_eq!(again.status, 200, "{}", again.text());
    assert_problem(&before.ask("GET", "/api/v1/me", ""), 401, "signed-out");
    server.stop();
}

#[test]
fn a_root_key_that_was_replaced_takes_its_sessions_and_links_along() {
    let (_folder, launch, mut server) = with_anna();
    let pasted = format!(" {} ", server.keys.secret);
    let by_key = Visitor::signed_in(&server, &server.keys.access, &pasted);
    let (by_key, by_name) = (by_key.cookie().to_owned(), anna(&server).cookie().to_owned());
    let unused = link(&server);
    server.stop();

    let keys = Keys {
        access: "ANOTHERROOTKEY".to_owned(),
        secret: "another-secret-of-these-tests-0123".to_owned(),
    };
    let mut server = Launch { keys: Some(keys), ..launch }.start();
    let console = Visitor::console(&server);
    assert_eq!(who(&console.clone().with("cookie", &by_key)), 401);
    assert_eq!(who(&console.with("cookie", &by_name)), 200, "anna has a password of her own");
    assert_problem(&follow(&server, &unused), 401, "link-over");
    server.stop();
}

#[test]
fn beside_a_signature_a_cookie_counts_for_nothing() {
    let (_folder, _, mut server) = with_anna();
    let me = manage(&server, &server.keys, "GET", "/api/v1/me", "").json();
    assert_eq!(me["name"], server.keys.access.as_str());
    assert_eq!(me["kind"], "accessKey");
    assert!(me["session"].is_null(), "{me}");
    // The cookie is valid, the signature is not.
    let visitor = anna(&server).with("authorization", "AWS4-HMAC-SHA256 Credential=x");
    assert_problem(&visitor.ask("GET", "/api/v1/me", ""), 401, "malformed-signature");
    server.stop();
}

//! Single sign-on: a mock of GitHub, its users as callers, and the two redirect routes.
//!
//! The mock has no state. A code is `USER-ORGANIZATION`, and is also the access token.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;

use coffer_tests::{Keys, Response, Server, Visitor};
use serde_json::{Value, json};

use super::Results;
use super::callers::{Caller, Others};

const START: &str = "/api/v1/sso/github";
/// The code of a user whose organization has the administrator policy.
pub(super) const ADMINISTRATOR: &str = "1-admins";

/// Starts the mock, which runs until the tests end, and returns the settings for it.
pub(super) fn start_provider(directory: &Path) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("bound");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            // A server that stops may cut off a recheck.
            let _ = respond(&stream);
        }
    });
    let secret = directory.join("client-secret");
    std::fs::write(&secret, "the-client-secret").expect("written");
    format!(
        "[github]\nurl = 'http://{address}'\nclient_id = 'coffer'\nclient_secret_file = '{}'\n\
         policies = ['admins=administrator']\n",
        secret.display()
    )
}

fn respond(mut stream: &TcpStream) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let mut request = String::new();
    while reader.read_line(&mut request)? > "\r\n".len() {}
    let length = value_after(&request, "content-length: ").parse().unwrap_or(0);
    reader.take(length).read_to_string(&mut request)?;
    let body = document(&request).to_string();
    let head = format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}", body.len());
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())
}

fn document(request: &str) -> Value {
    let Some((user, organization)) = value_after(request, "Bearer ").split_once('-') else {
        return json!({ "access_token": value_after(request, "code="), "token_type": "bearer" });
    };
    match value_after(request, "GET /api/v3/") {
        "user" => json!({ "id": user.parse::<u64>().ok(), "login": format!("external-{user}") }),
        "user/orgs" => json!([{ "id": 1, "login": organization }]),
        _ => json!([]),
    }
}

/// Empty if the text lacks the prefix.
fn value_after<'a>(text: &'a str, prefix: &str) -> &'a str {
    let rest = text.split_once(prefix).map_or("", |(_, rest)| rest);
    rest.split([' ', '?', '&', '\r']).next().unwrap_or_default()
}

fn first_cookie(response: &Response) -> &str {
    let cookie = response.header("set-cookie").and_then(|value| value.split(';').next());
    cookie.unwrap_or_else(|| panic!("no cookie: {}", response.text()))
}

fn callback(started: &Response, code: &str) -> String {
    let state = value_after(started.header("location").expect("a redirect"), "state=");
    format!("{START}/callback?state={state}&code={code}")
}

fn sign_in(server: &Server, code: &str) -> Response {
    let browser = Visitor::stranger(server);
    let started = browser.ask("GET", START, "");
    browser.with("cookie", first_cookie(&started)).ask("GET", &callback(&started, code), "")
}

pub(super) fn signed_in(server: &Server, code: &str) -> Visitor {
    Visitor::console(server).with("cookie", first_cookie(&sign_in(server, code)))
}

pub(super) fn key(server: &Server, code: &str) -> Keys {
    let me = signed_in(server, code).ask("GET", "/api/v1/me", "").json();
    Keys::made(server, &json!({ "user": me["name"] }))
}

/// The key of an administrator who has since left the organization.
pub(super) fn suspended_key(server: &Server) -> Keys {
    let key = key(server, "2-admins");
    assert_eq!(sign_in(server, "2-others").status, 403);
    key
}

/// Anyone can start a sign-in, and no credential can finish that of another browser.
pub(super) fn check(server: &Server, others: &Others, callers: &[Caller], results: &mut Results) {
    let foreign = callback(&Visitor::stranger(server).ask("GET", START, ""), ADMINISTRATOR);
    for &caller in callers {
        let started = others.call(server, caller, "GET", START, "");
        results.expect(&format!("starting a sign-in as {caller:?}"), &started, &[303]);
        let finished = others.call(server, caller, "GET", &foreign, "");
        results.expect(&format!("finishing a sign-in as {caller:?}"), &finished, &[400]);
        assert_eq!(finished.header("set-cookie"), None, "{caller:?}");
    }
}

//! Signing in over raw sockets: which cookies sign somebody in, what a page of another site can do
//! with them, what bad input costs, and the commands `coffer signin` and `coffer api`.

mod bad_input;
mod command;
mod cookies;
mod races;
mod strangers;

use coffer_tests::{Launch, Response, Server, Visitor, manage};

const ANNA: &str = "anna";
const PASSWORD: &str = "correct horse battery";

/// A server with the administrator anna, who belongs to the root account.
fn with_anna() -> (tempfile::TempDir, Launch, Server) {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = Launch::on(&folder.path().join("drive"));
    let server = launch.start();
    let made = create_user(&server, ANNA);
    assert_eq!(made.status, 201, "{}", made.text());
    (folder, launch, server)
}

fn create_user(server: &Server, name: &str) -> Response {
    let policies = ["administrator"];
    let body = serde_json::json!({ "name": name, "password": PASSWORD, "policies": policies });
    manage(server, &server.keys, "POST", "/api/v1/users", &body.to_string())
}

fn anna(server: &Server) -> Visitor {
    Visitor::signed_in(server, ANNA, PASSWORD)
}

/// The status of the simplest question that needs somebody.
fn who(visitor: &Visitor) -> u16 {
    visitor.ask("GET", "/api/v1/me", "").status
}

/// The secret of a new link, which signs in the holder of the root key.
fn link(server: &Server) -> String {
    let made = manage(server, &server.keys, "POST", "/api/v1/signin-links", "");
    assert_eq!(made.status, 201, "{}", made.text());
    let link = made.json();
    let (_, secret) = link["url"].as_str().expect("a URL").split_once('#').expect("a secret");
    secret.to_owned()
}

/// The answer to signing in by a link.
fn follow(server: &Server, secret: &str) -> Response {
    let body = serde_json::json!({ "secret": secret }).to_string();
    Visitor::console(server).ask("POST", "/api/v1/session/link", &body)
}

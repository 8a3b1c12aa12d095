//! A browser by hand: requests to the management port with exactly the cookies and headers that a
//! test gives them. Also the same API for an access key.

use std::fmt::Write as _;
use std::io;
use std::net::SocketAddr;

use crate::{Connection, Keys, Request, Response, Server, Signer};

/// The header that the console sends, and that a page of somebody else cannot.
const OWN_HEADER: &str = "x-coffer-console";

/// Somebody at the management port.
#[derive(Clone, Debug)]
pub struct Visitor {
    address: SocketAddr,
    headers: Vec<(String, String)>,
}

impl Visitor {
    /// Somebody who sends nothing but `host`.
    pub fn stranger(server: &Server) -> Self {
        let host = ("host".to_owned(), server.management.to_string());
        Self { address: server.management, headers: vec![host] }
    }

    /// The console, before anybody has signed in.
    pub fn console(server: &Server) -> Self {
        Self::stranger(server).with(OWN_HEADER, "1")
    }

    /// The console after signing in. It has to succeed.
    pub fn signed_in(server: &Server, name: &str, password: &str) -> Self {
        let console = Self::console(server);
        let answer = console.signs_in(name, password);
        assert_eq!(answer.status, 200, "{}", answer.text());
        console.with("cookie", &cookie(&answer))
    }

    /// The answer to signing in.
    pub fn signs_in(&self, name: &str, password: &str) -> Response {
        let body = serde_json::json!({ "name": name, "password": password });
        self.ask("POST", "/api/v1/session", &body.to_string())
    }

    /// The same with this header, instead of an earlier one of its name (lower case).
    #[must_use]
    pub fn with(self, name: &str, value: &str) -> Self {
        let mut visitor = self.without(name);
        visitor.headers.push((name.to_owned(), value.to_owned()));
        visitor
    }

    /// The same without this header.
    #[must_use]
    pub fn without(mut self, name: &str) -> Self {
        self.headers.retain(|(have, _)| have != name);
        self
    }

    /// The same as a page of another site: its browser adds the cookie and says where the page is
    /// from, but not the console's own header.
    #[must_use]
    pub fn on_a_foreign_page(self, origin: &str) -> Self {
        self.without(OWN_HEADER).with("origin", origin)
    }

    /// The value of its `Cookie` header.
    pub fn cookie(&self) -> &str {
        let cookie = self.headers.iter().find(|(name, _)| name == "cookie");
        cookie.map_or("", |(_, value)| value)
    }

    /// Sends a request on a connection of its own.
    pub fn ask(&self, method: &str, path: &str, body: &str) -> Response {
        self.begins(method, path, body).receive_for(method).expect("an answer")
    }

    /// Sends a request and does not wait for the answer.
    pub fn begins(&self, method: &str, path: &str, body: &str) -> Connection {
        let mut head = format!("{method} {path} HTTP/1.1\r\nconnection: close\r\n");
        for (name, value) in &self.headers {
            write!(head, "{name}: {value}\r\n").expect("writing to a String");
        }
        if !self.headers.iter().any(|(name, _)| name == "content-type") && !body.is_empty() {
            head.push_str("content-type: application/json\r\n");
        }
        // A test that sends the body later says how long it is.
        if !self.headers.iter().any(|(name, _)| name == "content-length") {
            write!(head, "content-length: {}\r\n", body.len()).expect("writing to a String");
        }
        head.push_str("\r\n");
        let mut connection = Connection::open(self.address).expect("the port takes connections");
        connection.send(head.as_bytes()).expect("sent");
        // The server may refuse before it has read the body.
        let _ = connection.send(body.as_bytes());
        connection
    }
}

/// What a browser sends back after an answer that sets a cookie: its name and value.
fn cookie(answer: &Response) -> String {
    let set = answer.header("set-cookie").expect("signing in sets a cookie");
    set.split(';').next().expect("there is a first part").to_owned()
}

/// Calls the management API with an access key. The path may have a query.
pub fn manage(server: &Server, keys: &Keys, method: &str, path: &str, body: &str) -> Response {
    try_manage(server.management, keys, method, path, body).expect("an answer")
}

impl Keys {
    /// A new access key, which the root account makes with this request.
    pub fn made(server: &Server, request: &serde_json::Value) -> Self {
        let made =
            manage(server, &server.keys, "POST", "/api/v1/access-keys", &request.to_string());
        assert_eq!(made.status, 201, "{}", made.text());
        Self::in_answer(&made)
    }

    /// The key in the answer that has created it.
    pub fn in_answer(made: &Response) -> Self {
        let text = |name: &str| made.json()[name].as_str().expect(name).to_owned();
        Self { access: text("accessKey"), secret: text("secretKey") }
    }
}

/// Runs a command of `coffer` that talks to the server. It has to succeed; returns what it printed.
pub fn remote(server: &Server, keys: &Keys, arguments: &[&str]) -> String {
    let mut command = crate::coffer();
    command.env("COFFER_ENDPOINT", format!("http://{}", server.management));
    command.env("COFFER_ACCESS_KEY", &keys.access).env("COFFER_SECRET_KEY", &keys.secret);
    let output = command.args(arguments).output().expect("the binary runs");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// The entries of the root account's audit that `coffer audit` lists with these filters.
pub fn audit(server: &Server, filters: &[&str]) -> Vec<serde_json::Value> {
    let lines = remote(server, &server.keys, &[&["audit", "list", "--json"], filters].concat());
    lines.lines().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect()
}

/// As [`manage`], for a server that may end meanwhile.
pub fn try_manage(
    address: SocketAddr,
    keys: &Keys,
    method: &str,
    path: &str,
    body: &str,
) -> io::Result<Response> {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let request = Request::new(method, path).query(query).signed_body(body.as_bytes());
    let signer = Signer::new(keys, &address.to_string()).service("coffer");
    let mut connection = Connection::open(address)?;
    connection.send(&signer.head(&request))?;
    // A body that nobody wants may be refused before it was sent.
    let _ = connection.send(body.as_bytes());
    connection.receive_for(method)
}

/// Checks that the answer is a problem of this kind, and names its request.
pub fn assert_problem(answer: &Response, status: u16, kind: &str) {
    let text = answer.text();
    assert_eq!(answer.status, status, "{text}");
    assert_eq!(answer.header("content-type"), Some("application/problem+json"), "{text}");
    assert!(text.contains(&format!("\"urn:coffer:problem:{kind}\"")), "{kind}: {text}");
    assert!(text.contains(&format!("\"status\":{status}")), "{text}");
    let id = answer.header("x-request-id").expect("every answer names its request");
    assert!(text.contains(&format!("\"requestId\":\"{id}\"")), "{text}");
}

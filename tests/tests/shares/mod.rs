//! Share links, through the management API and as their visitors meet them on the S3 port.

mod downloads;
mod folders;
mod managing;
mod passwords;
mod permissions;
mod uploads;

use std::fmt::Write as _;
use std::path::PathBuf;

use coffer_tests::{Connection, Keys, Launch, Request, Response, Server, Visitor, manage};
use serde_json::{Value, json};
use tempfile::TempDir;

const PASSWORD: &str = "correct horse battery";
const REPORT: &str = "the quarterly report";
/// The header with which a browser asks for a page.
const BROWSER: (&str, &str) = ("accept", "text/html");
/// Visitors state their address in `x-forwarded-for`, as a proxy would.
const SETTINGS: &str = "trusted_proxies = [\"127.0.0.1\"]\n\
                        [s3]\ndomains = [\"s3.example.com\"]\n\
                        [log]\nlevel = \"debug\"\n";

/// A server with the object `files/docs/report.txt`.
struct Fixture {
    server: Server,
    launch: Launch,
    drive: PathBuf,
    _directory: TempDir,
}

/// A share that was created.
struct Link {
    id: String,
    /// `/s/SECRET`.
    path: String,
}

impl Link {
    fn from_response(response: &Response) -> Self {
        assert_eq!(response.status, 201, "{}", response.text());
        let created = response.json();
        let url = created["url"].as_str().expect("a URL");
        Self {
            id: created["share"]["id"].as_str().expect("an ID").to_owned(),
            path: url[url.find("/s/").expect("a share path")..].to_owned(),
        }
    }

    /// The link with a path or a query appended.
    fn at(&self, rest: &str) -> String {
        format!("{}{rest}", self.path)
    }
}

impl Fixture {
    fn start() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let drive = directory.path().join("drive");
        let launch = Launch::on(&drive).configured(SETTINGS);
        let fixture = Self { server: launch.start(), launch, drive, _directory: directory };
        fixture.server.create_bucket("files");
        fixture.put("docs/report.txt", REPORT.as_bytes());
        fixture
    }

    fn crash_and_restart(&mut self) {
        self.server.kill();
        self.server = self.launch.start();
    }

    /// An S3 request of the root account.
    fn s3(&self, method: &str, target: &str, body: &[u8]) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        self.server.call(&Request::new(method, path).query(query).length(body.len()), body)
    }

    /// Writes an object; `key` is percent-encoded.
    fn put(&self, key: &str, body: &[u8]) -> Response {
        let response = self.s3("PUT", &format!("/files/{key}"), body);
        assert_eq!(response.status, 200, "{}", response.text());
        response
    }

    fn api_as(&self, keys: &Keys, method: &str, path: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        manage(&self.server, keys, method, &format!("/api/v1{path}"), &body)
    }

    /// A management request of the root account that must succeed.
    fn api(&self, method: &str, path: &str, body: &Value) -> Response {
        let response = self.api_as(&self.server.keys, method, path, body);
        assert!(response.status < 300, "{method} {path}: {}", response.text());
        response
    }

    fn try_share(&self, keys: &Keys, request: &Value) -> Response {
        self.api_as(keys, "POST", "/buckets/files/shares", request)
    }

    fn share(&self, request: &Value) -> Link {
        Link::from_response(&self.try_share(&self.server.keys, request))
    }

    fn listed(&self, keys: &Keys) -> Vec<Value> {
        let page = self.api_as(keys, "GET", "/shares", &Value::Null).json();
        page["shares"].as_array().expect("shares").clone()
    }

    /// Creates a user with a password and one policy, and returns an access key of that user.
    fn user(&self, name: &str, policy: &str) -> Keys {
        self.api(
            "POST",
            "/users",
            &json!({"name": name, "password": PASSWORD, "policies": [policy]}),
        );
        Keys::made(&self.server, &json!({"user": name}))
    }

    /// Creates the user `member` with the policy `custom`.
    fn member(&self, statements: &Value) -> Keys {
        self.api("POST", "/policies", &json!({"name": "custom", "text": policy(statements)}));
        self.user("member", "custom")
    }

    fn set_member_policy(&self, statements: &Value) {
        self.api("PUT", "/policies/custom", &json!({"text": policy(statements)}));
    }

    fn console(&self, name: &str) -> Visitor {
        Visitor::signed_in(&self.server, name, PASSWORD)
    }

    /// Sends the head of a visitor's request.
    fn begin(&self, method: &str, target: &str, headers: &[(&str, &str)]) -> Connection {
        let mut connection = self.server.connect();
        connection.send(head(method, target, headers).as_bytes()).expect("sent");
        connection
    }

    fn send(&self, method: &str, target: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
        let length = body.len().to_string();
        let headers = [headers, &[("content-length", &length)]].concat();
        let mut connection = self.begin(method, target, &headers);
        connection.send(body).expect("sent");
        connection.receive_for(method).expect("a response")
    }

    fn get(&self, target: &str, headers: &[(&str, &str)]) -> Response {
        self.send("GET", target, headers, b"")
    }

    fn status(&self, target: &str) -> u16 {
        self.get(target, &[]).status
    }
}

fn head(method: &str, target: &str, headers: &[(&str, &str)]) -> String {
    let mut head = format!("{method} {target} HTTP/1.1\r\n");
    if !headers.iter().any(|(name, _)| *name == "host") {
        head.push_str("host: localhost\r\n");
    }
    for (name, value) in headers {
        write!(head, "{name}: {value}\r\n").expect("writing to a String");
    }
    head + "\r\n"
}

fn policy(statements: &Value) -> String {
    json!({"Version": "2012-10-17", "Statement": statements}).to_string()
}

fn statement(effect: &str, action: &str, resource: &str) -> Value {
    json!({"Effect": effect, "Action": action, "Resource": format!("arn:aws:s3:::{resource}")})
}

/// A request to share the report, with further fields.
fn report(fields: &Value) -> Value {
    let mut request = json!({"kind": "file", "key": "docs/report.txt"});
    for (name, value) in fields.as_object().expect("an object") {
        request[name] = value.clone();
    }
    request
}

#[track_caller]
fn assert_rejected(response: &Response, status: u16, words: &str) {
    let text = response.text();
    assert!(response.status == status && text.contains(words), "{} {text}", response.status);
}

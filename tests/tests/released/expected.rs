//! What a sample store must return: the `.json` file beside its archive.
//!
//! A later version may add fields, headers and elements. It may not lose or change one.

use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Keys, Request, Response, Server, Signer, Visitor, audit, manage, remote};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::{LIMIT, backlogs};

pub(crate) struct Expected(Value);

impl Expected {
    pub(crate) fn read(path: &Path) -> Self {
        let this =
            Self(serde_json::from_slice(&std::fs::read(path).expect("a file")).expect("JSON"));
        assert!(list(&this.0["requests"]).len() > 30 && !list(&this.0["uploads"]).is_empty());
        this
    }

    pub(crate) fn drives(&self) -> u64 {
        self.0["drives"].as_u64().expect("a number")
    }

    /// The configuration that its requests need.
    pub(crate) fn settings(&self) -> &str {
        self.0["settings"].as_str().unwrap_or_default()
    }

    pub(crate) fn root(&self) -> Keys {
        keys(&self.0["root"])
    }

    /// What only some samples have: `tier`, `vault` or `standby`.
    pub(crate) fn section(&self, name: &str) -> Option<&Value> {
        self.0.get(name)
    }

    /// Checks a promoted standby, with so many of the requests. It has no incomplete uploads, and its
    /// own audit log and dates of buckets. Its list of access keys has the primary's root key as an
    /// ordinary one.
    pub(crate) fn verify_other_site(&self, server: &Server, count: usize) {
        let is_upload = |path: &str| path.contains("uploadId=") || path.contains("?uploads");
        let requests = list(&self.0["requests"]).iter().take(count);
        let is_shared =
            |path: &str| !is_upload(path) && !["/", "/api/v1/access-keys"].contains(&path);
        for request in requests.filter(|it| is_shared(text(&it["path"]))) {
            check(server, request);
        }
    }

    /// Checks a store that was not written to.
    pub(crate) fn verify(&self, server: &Server) {
        for request in list(&self.0["requests"]) {
            check(server, request);
        }
        for (user, password) in texts(&self.0["passwords"]) {
            Visitor::signed_in(server, user, password);
        }
        for name in list(&self.0["repositories"]).iter().map(text) {
            remote(server, &server.keys, &["registry", "verify", name]);
            if let Some(settings) = self.0["repositorySettings"].get(name) {
                let shown = registry(server, "show", name);
                assert!(
                    includes(&shown["settings"], settings),
                    "{shown} lacks a part of {settings}"
                );
            } else {
                check_upgraded_repository(server, name);
            }
        }
        let entries = audit(server, &[]);
        for entry in list(&self.0["audit"]) {
            assert!(
                entries.iter().any(|found| includes(found, entry)),
                "not in the audit: {entry}"
            );
        }
    }

    pub(crate) fn complete_uploads(&self, server: &Server) {
        for upload in list(&self.0["uploads"]) {
            let body = text(&upload["completion"]).as_bytes();
            let response = server.call(&request("POST", upload).length(body.len()), body);
            assert_eq!(response.status, 200, "{}", response.text());
        }
    }

    /// Checks the bytes of all objects and packages, after [`Self::complete_uploads`].
    pub(crate) fn verify_objects(&self, server: &Server) {
        let stored = list(&self.0["requests"]).iter().filter(|it| it["sha256"].is_string());
        let completed = list(&self.0["uploads"]).iter().map(|upload| &upload["result"]);
        stored.chain(completed).for_each(|request| check(server, request));
    }

    /// Lets the notification and replication rules catch up, if the sample has any.
    pub(crate) fn deliver_backlogs(&self, server: &Server) {
        if let Some(backlog) = self.0.get("notifications") {
            backlogs::deliver_events(server, backlog);
        }
        if let Some(backlog) = self.0.get("replication") {
            backlogs::replicate(server, backlog);
        }
    }

    /// Sends the writes that the store's locks, keys and schemas allow. They change what the other
    /// checks expect, so this comes last.
    pub(crate) fn send_writes(&self, server: &Server) {
        for request in list(&self.0["writes"]) {
            check(server, request);
        }
    }
}

/// Old packages are searchable, and the settings that were added since limit no client.
fn check_upgraded_repository(server: &Server, name: &str) {
    assert_eq!(registry(server, "discover", name)["recent"][0]["name"], "greet", "{name}");
    let shown = registry(server, "show", name);
    for limit in ["anonymousPerHour", "userPerHour", "uploadsPerDay", "bandwidth"] {
        assert_eq!(shown["settings"][limit], 0, "{name}: {limit}");
    }
}

fn registry(server: &Server, command: &str, name: &str) -> Value {
    let output = remote(server, &server.keys, &["registry", command, name, "--json"]);
    serde_json::from_str(&output).expect("JSON")
}

/// A request marked `eventually` depends on background work, and is repeated until it matches.
pub(super) fn check(server: &Server, expected: &Value) {
    let started = Instant::now();
    loop {
        let response = send(server, expected);
        let Some(difference) = difference(&response, expected) else { return };
        let may_change = expected["eventually"] == true && started.elapsed() < LIMIT;
        assert!(may_change, "{}: {difference}: {:.4000}", expected["path"], response.text());
        thread::sleep(Duration::from_millis(100));
    }
}

/// The first expectation that the response does not meet.
fn difference(response: &Response, expected: &Value) -> Option<String> {
    if expected["status"] != response.status {
        return Some(format!("the status is {}, not {}", response.status, expected["status"]));
    }
    for (name, value) in texts(&expected["headers"]) {
        if response.header(name) != Some(value) {
            return Some(format!("{name} is {:?}, not {value}", response.header(name)));
        }
    }
    if let Some(sha256) = expected["sha256"].as_str()
        && Sha256::digest(&response.body)[..] != from_hex(sha256)[..]
    {
        return Some("the bytes differ".to_owned());
    }
    let body = if expected["gzip"] == true { gunzip(&response.body) } else { response.text() };
    if let Some(part) = list(&expected["contains"]).iter().find(|it| !body.contains(text(it))) {
        return Some(format!("{part} is missing"));
    }
    for (name, values) in expected["elements"].as_object().into_iter().flatten() {
        let found = Value::from(elements(&body, name));
        if &found != values {
            return Some(format!("the elements {name} are {found}, not {values}"));
        }
    }
    let json = expected.get("json")?;
    (!includes(&response.json(), json)).then(|| format!("a part of {json} is missing"))
}

fn gunzip(compressed: &[u8]) -> String {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, compressed).expect("written");
    let output = Command::new("gzip").arg("-dc").arg(file.path()).output().expect("gzip runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn send(server: &Server, expected: &Value) -> Response {
    let key = expected.get("key").map_or_else(|| server.keys.clone(), keys);
    let (method, path) = (expected["method"].as_str().unwrap_or("GET"), text(&expected["path"]));
    let body = from_hex(expected["body"].as_str().unwrap_or_default());
    let head = match text(&expected["port"]) {
        "management" => {
            return manage(server, &key, method, path, str::from_utf8(&body).expect("JSON"));
        }
        "sts" => return call_sts(server, &key, text(&expected["assume"])),
        "registry" => {
            let token = format!("authorization: Bearer {}:{}", key.access, key.secret);
            let mut lines = vec![format!("{method} {path} HTTP/1.1\r\nhost: {}", server.s3), token];
            lines.extend(texts(&expected["send"]).map(|(name, value)| format!("{name}: {value}")));
            lines.push(format!("content-length: {}", body.len()));
            format!("{}\r\n\r\n", lines.join("\r\n")).into_bytes()
        }
        _ => {
            let mut request = request(method, expected);
            if method != "GET" {
                request = request.signed_body(&body);
            }
            match expected["assume"].as_str() {
                Some(form) => head_as_role(server, &key, form, request),
                None => Signer::new(&key, &server.s3.to_string()).head(&request),
            }
        }
    };
    exchange(server, &[head, body].concat())
}

/// Temporary keys expire, so a sample has none: the role is assumed for each request.
fn head_as_role(server: &Server, key: &Keys, form: &str, request: Request) -> Vec<u8> {
    let session = call_sts(server, key, form).text();
    let field = |name| elements(&session, name).pop().unwrap_or_else(|| panic!("{session}"));
    let key = Keys { access: field("AccessKeyId").into(), secret: field("SecretAccessKey").into() };
    let request = request.header("x-amz-security-token", field("SessionToken"));
    Signer::new(&key, &server.s3.to_string()).head(&request)
}

fn call_sts(server: &Server, key: &Keys, form: &str) -> Response {
    let request = Request::new("POST", "/")
        .header("content-type", "application/x-www-form-urlencoded")
        .signed_body(form.as_bytes());
    let head = Signer::new(key, &server.s3.to_string()).service("sts").head(&request);
    exchange(server, &[&head, form.as_bytes()].concat())
}

fn exchange(server: &Server, request: &[u8]) -> Response {
    let mut connection = server.connect();
    connection.send(request).expect("sent");
    connection.receive().expect("a response")
}

/// The texts of all XML elements of this name.
fn elements<'a>(body: &'a str, name: &str) -> Vec<&'a str> {
    let (open, close) = (format!("<{name}>"), format!("</{name}>"));
    body.split(&open).skip(1).filter_map(|rest| Some(rest.split_once(&close)?.0)).collect()
}

fn from_hex(digits: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("hexadecimal");
    (0..digits.len()).step_by(2).map(byte).collect()
}

fn request(method: &str, expected: &Value) -> Request {
    let path = text(&expected["path"]);
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let request = Request::new(method, path).query(query);
    texts(&expected["send"]).fold(request, |request, (name, value)| request.header(name, value))
}

/// Whether `found` equals `expected`, except for further fields in its objects.
fn includes(found: &Value, expected: &Value) -> bool {
    match (found, expected) {
        (Value::Object(_), Value::Object(fields)) => {
            fields.iter().all(|(name, value)| includes(&found[name], value))
        }
        (Value::Array(found), Value::Array(expected)) => {
            found.len() == expected.len() && found.iter().zip(expected).all(|(a, b)| includes(a, b))
        }
        _ => found == expected,
    }
}

pub(super) fn keys(value: &Value) -> Keys {
    Keys { access: text(&value["access"]).to_owned(), secret: text(&value["secret"]).to_owned() }
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

/// Empty if the field is absent.
pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The fields of an object of strings; none if it is absent.
pub(super) fn texts(value: &Value) -> impl Iterator<Item = (&str, &str)> {
    value.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), text(value)))
}

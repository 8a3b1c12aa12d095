//! A server with one bucket, for the tests of the object browser and its jobs.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::{Duration, Instant, SystemTime};

use coffer_tests::{Keys, Launch, Request, Response, Server, manage};
use serde_json::{Value, json};
use tempfile::TempDir;

const JOB_TIMEOUT: Duration = Duration::from_mins(2);

/// A running server with the bucket `files`.
pub(crate) struct Fixture {
    pub(crate) server: Server,
    pub(crate) directory: TempDir,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let server = Launch::on(&directory.path().join("drive")).start();
        crate::promoted::promote_if_requested(&server, directory.path());
        server.create_bucket("files");
        Self { server, directory }
    }

    pub(crate) fn versioned() -> Self {
        let fixture = Self::new();
        fixture.set_versioning(true);
        fixture
    }

    pub(crate) fn drive(&self) -> PathBuf {
        self.directory.path().join("drive")
    }

    /// Starts the server again after it was stopped or killed.
    pub(crate) fn restart(&mut self) {
        self.server = Launch::on(&self.drive()).start();
    }

    pub(crate) fn set_versioning(&self, enabled: bool) {
        let body = json!({ "enabled": enabled });
        assert_eq!(self.root().send("PUT", "buckets/files/versioning", &body).status, 204);
    }

    pub(crate) fn root(&self) -> Client<'_> {
        Client { server: &self.server, keys: self.server.keys.clone() }
    }

    /// A client whose access key has only these policy statements.
    pub(crate) fn restricted(&self, statements: &[Value]) -> Client<'_> {
        let policy = json!({ "Version": "2012-10-17", "Statement": statements }).to_string();
        Client {
            server: &self.server,
            keys: Keys::made(&self.server, &json!({ "policy": policy })),
        }
    }

    /// Creates a user with a built-in policy, and returns clients for two of the user's keys.
    pub(crate) fn user(&self, name: &str, policy: &str) -> [Client<'_>; 2] {
        let user = json!({ "name": name, "policies": [policy] });
        json_of(&self.root().send("POST", "users", &user), 201);
        let key = || Keys::made(&self.server, &json!({ "user": name }));
        [key(), key()].map(|keys| Client { server: &self.server, keys })
    }

    pub(crate) fn put(&self, key: &str, body: impl AsRef<[u8]>) {
        self.put_with(key, body.as_ref(), &[]);
    }

    pub(crate) fn put_with(&self, key: &str, body: &[u8], headers: &[(&str, &str)]) {
        let put = Request::new("PUT", &format!("/files/{}", encoded(key))).length(body.len());
        let put = headers.iter().fold(put, |put, (name, value)| put.header(name, value));
        let response = self.server.call(&put, body);
        assert_eq!(response.status, 200, "{}", response.text());
    }

    pub(crate) fn get(&self, key: &str) -> Response {
        self.server.call(&Request::new("GET", &format!("/files/{}", encoded(key))), b"")
    }

    pub(crate) fn delete(&self, key: &str) {
        let delete = Request::new("DELETE", &format!("/files/{}", encoded(key)));
        assert_eq!(self.server.call(&delete, b"").status, 204);
    }

    /// Writes `2^doublings` objects under a prefix, faster than PUTs would.
    pub(crate) fn fill(&self, prefix: &str, doublings: u32) {
        self.put(&format!("{prefix}0/x"), "x");
        for round in 1..=doublings {
            let prefixes: Vec<_> =
                (0..round).map(|earlier| format!("{prefix}{earlier}/")).collect();
            let job = self.root().run(&json!({
                "kind": "copy",
                "selection": { "base": prefix, "prefixes": prefixes },
                "destination": { "bucket": "files", "prefix": format!("{prefix}{round}/") },
            }));
            assert_eq!(job["done"], 1 << (round - 1), "{job}");
        }
    }

    /// The keys of all current objects, up to one page.
    pub(crate) fn keys(&self) -> Vec<String> {
        names(&self.root().search("recursive=true"))
    }
}

/// Calls the management API with one access key. Paths are relative to `/api/v1/`.
pub(crate) struct Client<'a> {
    server: &'a Server,
    pub(crate) keys: Keys,
}

impl Client<'_> {
    pub(crate) fn send(&self, method: &str, path: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        manage(self.server, &self.keys, method, &format!("/api/v1/{path}"), &body)
    }

    pub(crate) fn try_get(&self, path: &str) -> Response {
        self.send("GET", path, &Value::Null)
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        json_of(&self.try_get(path), 200)
    }

    pub(crate) fn search(&self, query: &str) -> Value {
        self.get(&format!("buckets/files/search?{query}"))
    }

    pub(crate) fn count(&self, request: &Value) -> Value {
        json_of(&self.send("POST", "buckets/files/count", request), 200)
    }

    pub(crate) fn try_start(&self, request: &Value) -> Response {
        self.send("POST", "buckets/files/jobs", request)
    }

    /// Starts a job and returns its path.
    pub(crate) fn start(&self, request: &Value) -> String {
        path_of(&json_of(&self.try_start(request), 202))
    }

    /// Polls a job until it has ended or `is_far_enough` holds.
    pub(crate) fn wait_until(&self, path: &str, is_far_enough: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + JOB_TIMEOUT;
        loop {
            let job = self.get(path);
            if job["status"] != "running" || is_far_enough(&job) {
                return job;
            }
            assert!(Instant::now() < deadline, "{job}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    pub(crate) fn wait(&self, path: &str) -> Value {
        self.wait_until(path, |_| false)
    }

    /// Runs a job to its end.
    pub(crate) fn run(&self, request: &Value) -> Value {
        self.wait(&self.start(request))
    }
}

pub(crate) fn path_of(job: &Value) -> String {
    format!("jobs/{}", job["id"].as_str().expect("an ID"))
}

pub(crate) fn json_of(response: &Response, status: u16) -> Value {
    assert_eq!(response.status, status, "{}", response.text());
    response.json()
}

/// The folders and keys of a page.
pub(crate) fn names(page: &Value) -> Vec<String> {
    let name = |entry: &Value| {
        let name = entry["folder"].as_str().or(entry["object"]["key"].as_str());
        name.expect("a folder or an object").to_owned()
    };
    page["entries"].as_array().expect("entries").iter().map(name).collect()
}

/// A time after every write so far and before every later one, in milliseconds.
pub(crate) fn checkpoint() -> u64 {
    let now = || SystemTime::UNIX_EPOCH.elapsed().expect("after 1970").as_millis();
    let time = now();
    while now() == time {
        std::thread::yield_now();
    }
    time.try_into().expect("it fits")
}

pub(crate) fn allow(actions: &[&str], resource: &str) -> Value {
    json!({ "Effect": "Allow", "Action": actions, "Resource": format!("arn:aws:s3:::{resource}") })
}

pub(crate) fn deny(actions: &[&str], resource: &str) -> Value {
    json!({ "Effect": "Deny", "Action": actions, "Resource": format!("arn:aws:s3:::{resource}") })
}

pub(crate) fn encoded(text: &str) -> String {
    text.bytes().fold(String::new(), |mut encoded, byte| {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            encoded.push(byte.into());
        } else {
            write!(encoded, "%{byte:02X}").expect("writing to a String");
        }
        encoded
    })
}

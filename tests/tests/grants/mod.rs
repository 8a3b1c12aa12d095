//! Access without writing policies: grants, self-service keys, rotation, history and export.

mod keys;
mod policies;
mod users;

use coffer_tests::{Keys, Launch, Request, Response, Server, Signer, manage};
use serde_json::{Value, json};
use tempfile::TempDir;

const PASSWORD: &str = "correct horse battery";

/// A server with the buckets `photos` and `other`.
struct Fixture {
    server: Server,
    launch: Launch,
    _directory: TempDir,
}

impl Fixture {
    fn start() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let launch = Launch::on(&directory.path().join("drive"));
        let server = launch.start();
        server.create_bucket("photos");
        server.create_bucket("other");
        Self { server, launch, _directory: directory }
    }

    fn kill_and_restart(&mut self) {
        self.server.kill();
        self.server = self.launch.start();
    }

    /// Calls the management API; `path` follows `/api/v1`.
    fn api(&self, caller: &Keys, method: &str, path: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        manage(&self.server, caller, method, &format!("/api/v1{path}"), &body)
    }

    fn root(&self, method: &str, path: &str, body: &Value) -> Response {
        self.api(&self.server.keys, method, path, body)
    }

    /// A call of root that has to succeed.
    fn ok(&self, method: &str, path: &str, body: &Value) -> Value {
        let response = self.root(method, path, body);
        assert!(response.status < 300, "{method} {path}: {}", response.text());
        if response.status == 204 { Value::Null } else { response.json() }
    }

    fn get(&self, path: &str) -> Value {
        self.ok("GET", path, &Value::Null)
    }

    /// Creates a user with a password and a key, and returns the key.
    fn user(&self, name: &str, grants: &Value) -> Keys {
        let user = json!({"name": name, "password": PASSWORD, "grants": grants, "createKey": true});
        keys(&self.ok("POST", "/users", &user)["key"])
    }

    /// Creates a user who has only a policy with these statements, and returns a key.
    fn user_with_policy(&self, name: &str, statements: &Value) -> Keys {
        self.ok("POST", "/policies", &json!({"name": name, "text": policy(statements)}));
        let user = json!({"name": name, "policies": [name], "createKey": true});
        keys(&self.ok("POST", "/users", &user)["key"])
    }

    /// Sends an S3 request; `target` is a path, perhaps with a sorted query.
    fn s3(&self, caller: &Keys, method: &str, target: &str, body: &str) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let request = Request::new(method, path).query(query).length(body.len());
        let head = Signer::new(caller, &self.server.s3.to_string()).head(&request);
        let mut connection = self.server.connect();
        connection.send(&[&head, body.as_bytes()].concat()).expect("sent");
        connection.receive_for(method).expect("a response")
    }

    fn works(&self, caller: &Keys) -> bool {
        self.api(caller, "GET", "/me", &Value::Null).status == 200
    }
}

fn keys(created: &Value) -> Keys {
    let text = |name: &str| created[name].as_str().expect("a new key").to_owned();
    Keys { access: text("accessKey"), secret: text("secretKey") }
}

fn policy(statements: &Value) -> String {
    json!({"Version": "2012-10-17", "Statement": statements}).to_string()
}

fn allow(actions: &[&str]) -> Value {
    json!({"Effect": "Allow", "Action": actions, "Resource": "*"})
}

fn grant(bucket: &str, prefix: &str, write: bool) -> Value {
    json!({"bucket": bucket, "prefix": prefix, "read": true, "write": write, "list": true})
}

//! Policies as clients meet them: condition keys, the 403-or-404 rule, and warnings.

mod keys;
mod missing;
mod warnings;

use coffer_tests::{Keys, Launch, Request, Response, Server, Signer, Visitor, manage};
use serde_json::{Value, json};
use tempfile::TempDir;

const PASSWORD: &str = "correct horse battery";

/// A server with the object `photos/k`, and the user anna, who has the policy `own`.
struct Fixture {
    server: Server,
    anna: Keys,
    directory: TempDir,
}

/// How a request is authenticated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Auth {
    Header,
    Presigned,
    HeaderV2,
    PresignedV2,
    Anonymous,
}

impl Fixture {
    fn start() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let server = Launch::on(&directory.path().join("drive")).start();
        let text = document(&json!({"Effect": "Allow", "Action": "*", "Resource": "*"}));
        let policy = json!({"name": "own", "text": text});
        let user = json!({"name": "anna", "password": PASSWORD, "policies": ["own"]});
        for (path, body) in [("/api/v1/policies", policy), ("/api/v1/users", user)] {
            assert_eq!(manage(&server, &server.keys, "POST", path, &body.to_string()).status, 201);
        }
        let anna = Keys::made(&server, &json!({"user": "anna"}));
        let fixture = Self { server, anna, directory };
        for target in ["/photos", "/photos/k"] {
            assert_eq!(fixture.root(&request("PUT", target), "").status, 200);
        }
        fixture
    }

    fn signer(&self, keys: &Keys) -> Signer {
        Signer::new(keys, &self.server.s3.to_string())
    }

    fn send(&self, signer: &Signer, auth: Auth, request: &Request, body: &str) -> Response {
        let mut request = request.clone();
        request.headers.retain(|(name, _)| name != "content-length");
        let request = request.length(body.len());
        let head = match auth {
            Auth::Header => signer.head(&request),
            Auth::Presigned => signer.presigned_head(&request, "3600"),
            Auth::HeaderV2 => signer.head_v2(&request),
            Auth::PresignedV2 => signer.presigned_head_v2(&request, 3600),
            Auth::Anonymous => signer.unsigned_head(&request),
        };
        let mut connection = self.server.connect();
        connection.send(&[&head, body.as_bytes()].concat()).expect("sent");
        connection.receive_for(&request.method).expect("a response")
    }

    fn root(&self, request: &Request, body: &str) -> Response {
        self.send(&self.signer(&self.server.keys), Auth::Header, request, body)
    }

    fn anna(&self, request: &Request, body: &str) -> Response {
        self.send(&self.signer(&self.anna), Auth::Header, request, body)
    }

    fn api(&self, method: &str, path: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        manage(&self.server, &self.server.keys, method, &format!("/api/v1{path}"), &body)
    }

    fn console(&self) -> Visitor {
        Visitor::signed_in(&self.server, "anna", PASSWORD)
    }

    fn account_number(&self) -> String {
        let me = self.api("GET", "/me", &Value::Null).json();
        me["accountNumber"].as_str().expect("a number").to_owned()
    }

    fn set_user_policy(&self, statements: &Value) {
        let changed = self.api("PUT", "/policies/own", &json!({"text": document(statements)}));
        assert_eq!(changed.status, 200, "{}", changed.text());
    }

    fn set_bucket_policy(&self, statements: &Value) {
        let put = self.root(&request("PUT", "/photos?policy="), &document(statements));
        assert_eq!(put.status, 204, "{}", put.text());
    }

    /// Starts an upload and returns its id.
    fn start_upload(&self, path: &str) -> String {
        let started = self.root(&request("POST", &format!("{path}?uploads=")), "");
        started.element("UploadId").expect("an upload")
    }
}

fn document(statements: &Value) -> String {
    json!({"Version": "2012-10-17", "Statement": statements}).to_string()
}

fn request(method: &str, target: &str) -> Request {
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    Request::new(method, path).query(query)
}

#[test]
fn not_principal_exempts_only_the_users_that_it_names() {
    let fixture = Fixture::start();
    let account = format!("arn:aws:iam::{}", fixture.account_number());
    for (user, expected) in [("anna", 200), ("bob", 403)] {
        let exempt = [format!("{account}:root"), format!("{account}:user/{user}")];
        fixture.set_bucket_policy(&json!({"Effect": "Deny", "NotPrincipal": {"AWS": exempt},
            "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}));
        assert_eq!(fixture.anna(&request("GET", "/photos/k"), "").status, expected);
        assert_eq!(fixture.root(&request("GET", "/photos/k"), "").status, 200);
    }
    assert_eq!(fixture.root(&request("DELETE", "/photos?publicAccessBlock="), "").status, 204);
    let excluded = format!("{account}:user/anna");
    fixture.set_bucket_policy(&json!({"Effect": "Allow", "NotPrincipal": {"AWS": excluded},
        "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}));
    let bucket = fixture.api("GET", "/buckets/photos", &Value::Null).json();
    assert_eq!(bucket["access"]["sharedWith"], json!(["*"]));
}

#[test]
fn an_upload_in_progress_ends_with_its_key_or_permission() {
    let fixture = Fixture::start();
    let status_after = |keys: &Keys, name: &str, change: &dyn Fn()| {
        let path = format!("/photos/{name}");
        let put = request("PUT", &path).header("expect", "100-continue").length(2);
        let mut upload = fixture.server.connect();
        upload.send(&fixture.signer(keys).presigned_head(&put, "3600")).expect("sent");
        assert_eq!(upload.receive().expect("an interim response").status, 100);
        change();
        upload.send(b"ab").expect("sent");
        let status = upload.receive().expect("a response").status;
        assert_eq!(fixture.root(&request("GET", &path), "").status == 200, status == 200);
        status
    };
    let rotate = |keys: &Keys, seconds: u64| {
        let path = format!("/access-keys/{}/rotate", keys.access);
        assert_eq!(fixture.api("POST", &path, &json!({"overlapSeconds": seconds})).status, 201);
    };
    for (name, owner) in [("user", json!({"user": "anna"})), ("account", json!({}))] {
        let key = Keys::made(&fixture.server, &owner);
        assert_eq!(status_after(&key, &format!("{name}-overlap"), &|| rotate(&key, 3_600)), 200);
        assert_eq!(status_after(&key, name, &|| rotate(&key, 0)), 403);
    }
    let reads = json!({"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"});
    assert_eq!(status_after(&fixture.anna, "denied", &|| fixture.set_user_policy(&reads)), 403);
}

#[test]
fn the_expected_owner_can_be_the_account_number() {
    let fixture = Fixture::start();
    for header in ["x-amz-expected-bucket-owner", "x-amz-source-expected-bucket-owner"] {
        for (owner, expected) in [(fixture.account_number().as_str(), 200), ("000000000001", 403)] {
            let copy = request("PUT", "/photos/c").header("x-amz-copy-source", "photos/k");
            assert_eq!(fixture.anna(&copy.header(header, owner), "").status, expected, "{header}");
        }
    }
}

#[test]
fn the_rejection_of_a_public_policy_says_how_to_lift_the_block() {
    let fixture = Fixture::start();
    let public = json!({"Effect": "Allow", "Principal": "*", "Action": "*", "Resource": "*"});
    let rejected = fixture.root(&request("PUT", "/photos?policy="), &document(&public));
    assert_eq!(rejected.status, 403);
    assert!(rejected.text().contains("delete-public-access-block"), "{}", rejected.text());
}

#[test]
fn a_byte_order_mark_is_dropped_from_policies() {
    let fixture = Fixture::start();
    let mut statement = json!({"Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "*"});
    let text = document(&statement);
    let changed = fixture.api("PUT", "/policies/own", &json!({"text": format!("\u{feff}{text}")}));
    assert_eq!(changed.json()["text"], text);

    statement["Principal"] = json!("*");
    let text = document(&statement);
    let put = fixture.root(&request("PUT", "/photos?policy="), &format!("\u{feff}{text}"));
    assert_eq!(put.status, 204, "{}", put.text());
    assert_eq!(fixture.root(&request("GET", "/photos?policy="), "").text(), text);
}

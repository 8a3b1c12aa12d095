//! Access control lists, object ownership, and the condition keys of tags and locks.

use std::time::Duration;

use coffer_tests::{
    Keys, Launch, Request, Response, Server, client_script, coffer, manage, plain_get,
    run_for_output,
};
use serde_json::{Value, json};
use tempfile::TempDir;

const LIMIT: Duration = Duration::from_mins(2);
const OPEN_DEFAULTS: &str =
    "[s3]\nobject_ownership = \"BucketOwnerPreferred\"\nblock_public_access = false\n";
const LOCK: &str = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>\
    </ObjectLockConfiguration>";

struct Fixture {
    server: Server,
    launch: Launch,
    directory: TempDir,
}

impl Fixture {
    fn start(settings: &str) -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let launch = Launch::on(&directory.path().join("drive")).configured(settings);
        Self { server: launch.start(), launch, directory }
    }

    fn api(&self, caller: &Keys, method: &str, path: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        manage(&self.server, caller, method, &format!("/api/v1{path}"), &body)
    }

    #[track_caller]
    fn manage(&self, method: &str, path: &str, body: &Value) -> Value {
        let response = self.api(&self.server.keys, method, path, body);
        assert!(response.status < 300, "{method} {path}: {}", response.text());
        response.json()
    }

    /// The key of a new user without policies.
    fn user(&self, account: &Keys, name: &str) -> Keys {
        let created =
            self.api(account, "POST", "/users", &json!({"name": name, "createKey": true}));
        let key = &created.json()["key"];
        let text = |field: &str| key[field].as_str().expect("a key").to_owned();
        Keys { access: text("accessKey"), secret: text("secretKey") }
    }

    fn call(&self, method: &str, target: &str, headers: &[(&str, &str)], body: &str) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let request = Request::new(method, path).query(query).length(body.len());
        let request = headers.iter().fold(request, |it, (name, value)| it.header(name, value));
        self.server.call(&request, body.as_bytes())
    }

    #[track_caller]
    fn ok(&self, method: &str, target: &str, headers: &[(&str, &str)], body: &str) -> String {
        let response = self.call(method, target, headers, body);
        assert!(response.status < 300, "{method} {target}: {}", response.text());
        response.text()
    }

    fn anonymous_status(&self, path: &str) -> u16 {
        plain_get(self.server.s3, path).expect("a response").status
    }

    #[track_caller]
    fn command(&self, line: &str) {
        let (mut command, Keys { access, secret }) = (coffer(), &self.server.keys);
        command.env("COFFER_ENDPOINT", format!("http://{}", self.server.management));
        command.env("COFFER_ACCESS_KEY", access).env("COFFER_SECRET_KEY", secret);
        command.current_dir(self.directory.path()).args(line.split_whitespace());
        let output = run_for_output(&mut command, LIMIT);
        assert_eq!(output.code, Some(0), "{line}: {output:?}");
    }
}

#[test]
fn boto3_sees_lists_ownership_and_conditions_enforced() {
    let other = Keys { access: "OTHERKEY".into(), secret: "secret-of-the-other-account".into() };
    let mut fixture = Fixture::start(&other.account("other", &"b".repeat(64)));
    let member = fixture.user(&fixture.server.keys, "member");
    let guest = fixture.user(&other, "guest");
    let script = client_script("settings/acl.py", &fixture.server).keys("OTHER_", &other);
    script.keys("MEMBER_", &member).keys("GUEST_", &guest).passes(20, LIMIT);
    fixture.server.stop();
}

#[test]
fn the_default_ownership_applies_to_every_new_bucket() {
    let mut fixture = Fixture::start(OPEN_DEFAULTS);
    fixture.server.create_bucket("by-s3");
    fixture.manage("POST", "/buckets", &json!({"name": "by-api"}));
    fixture.command("registry create crates --format cargo --bucket by-registry");
    for bucket in ["by-s3", "by-api", "by-registry"] {
        let ownership = fixture.ok("GET", &format!("/{bucket}?ownershipControls="), &[], "");
        assert!(ownership.contains("BucketOwnerPreferred"), "{bucket}: {ownership}");
        fixture.ok("PUT", &format!("/{bucket}/a"), &[("x-amz-acl", "public-read")], "x");
        assert_eq!(fixture.anonymous_status(&format!("/{bucket}/a")), 200);
    }
    fixture.server.stop();
}

#[test]
fn rules_and_lists_survive_a_crash_and_a_restore() {
    let mut fixture = Fixture::start(OPEN_DEFAULTS);
    fixture.ok("PUT", "/site", &[("x-amz-acl", "public-read")], "");
    let tags = "<Tagging><TagSet><Tag><Key>team</Key><Value>web</Value></Tag></TagSet></Tagging>";
    fixture.ok("PUT", "/site?tagging=", &[], tags);
    fixture.ok("PUT", "/site/open", &[("x-amz-acl", "public-read")], "x");
    fixture.ok("PUT", "/site/closed", &[], "x");
    let statuses = |fixture: &Fixture, bucket: &str| {
        assert!(fixture.ok("GET", &format!("/{bucket}?tagging="), &[], "").contains("web"));
        ["", "/open", "/closed"].map(|key| fixture.anonymous_status(&format!("/{bucket}{key}")))
    };
    fixture.server.kill();
    fixture.server = fixture.launch.start();
    assert_eq!(statuses(&fixture, "site"), [200, 200, 403]);

    fixture.command("backup create saved");
    for target in ["/site/open", "/site/closed", "/site"] {
        fixture.ok("DELETE", target, &[], "");
    }
    fixture.command("restore saved --bucket site");
    assert_eq!(statuses(&fixture, "site"), [200, 200, 403]);
    fixture.command("restore saved --bucket site --as copy");
    assert_eq!(statuses(&fixture, "copy"), [403; 3]);
    fixture.server.stop();
}

#[test]
fn an_object_from_another_store_belongs_to_the_owner_of_its_bucket() {
    let mut first = Fixture::start(OPEN_DEFAULTS);
    first.server.create_bucket("site");
    first.ok("PUT", "/site/open", &[("x-amz-acl", "public-read")], "x");
    first.command("backup create saved");
    first.server.stop();

    let mut second = Fixture::start(OPEN_DEFAULTS);
    second.server.create_bucket("site");
    let saved = first.directory.path().join("saved");
    second.command(&format!("restore {} --bucket site", saved.display()));
    assert_eq!(second.anonymous_status("/site/open"), 200);
    second.ok("PUT", "/site/open?acl=", &[("x-amz-acl", "private")], "");
    assert_eq!(second.anonymous_status("/site/open"), 403);
    assert_eq!(second.ok("GET", "/site/open", &[], ""), "x");
    second.server.stop();
}

#[test]
fn a_slow_grantee_does_not_replace_what_the_owner_wrote_meanwhile() {
    let mut fixture = Fixture::start(OPEN_DEFAULTS);
    fixture.ok("PUT", "/inbox", &[("x-amz-acl", "public-read-write")], "");
    let mut upload = fixture.server.connect();
    let head = format!(
        "PUT /inbox/a HTTP/1.1\r\nhost: {}\r\ncontent-length: 4\r\nexpect: 100-continue\r\n\r\n",
        fixture.server.s3
    );
    upload.send(head.as_bytes()).expect("sent");
    assert_eq!(upload.receive().expect("an interim response").status, 100);
    fixture.ok("PUT", "/inbox/a", &[], "the owner's");
    upload.send(b"late").expect("sent");
    assert_eq!(upload.receive().expect("a response").status, 403);
    assert_eq!(fixture.ok("GET", "/inbox/a", &[], ""), "the owner's");
    fixture.server.stop();
}

#[test]
fn the_simulator_and_the_audit_log_know_about_lists() {
    let mut fixture = Fixture::start(OPEN_DEFAULTS);
    fixture.server.create_bucket("site");
    fixture.ok("PUT", "/site/a", &[], "x");
    let is_public = || {
        let readers = fixture.manage("GET", "/buckets/site/readers?key=a", &Value::Null);
        readers["readers"][0]["byAcl"] == true && readers["readers"][0]["name"].is_null()
    };
    assert!(!is_public());
    fixture.ok("PUT", "/site/a?acl=", &[("x-amz-acl", "public-read")], "");
    assert!(is_public());
    let audit = fixture.manage("GET", "/audit", &Value::Null).to_string();
    assert!(audit.contains("s3:PutObjectAcl") && audit.contains("global/AllUsers"), "{audit}");
    fixture.server.stop();
}

#[test]
fn a_bucket_has_object_lock_or_a_repository_but_not_both() {
    let mut fixture = Fixture::start("");
    fixture.ok("PUT", "/locked", &[("x-amz-bucket-object-lock-enabled", "true")], "");
    let repository = json!({"name": "crates", "format": "cargo", "bucket": "locked"});
    let response = fixture.api(&fixture.server.keys, "POST", "/repositories", &repository);
    assert!(response.status == 409 && response.text().contains("lock"), "{}", response.text());

    fixture.command("registry create crates --format cargo --bucket packages");
    let versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    fixture.ok("PUT", "/packages?versioning=", &[], versioning);
    let response = fixture.call("PUT", "/packages?object-lock=", &[], LOCK);
    assert!(response.status == 409 && response.text().contains("crates"), "{}", response.text());
    fixture.server.stop();
}

//! The matrix: who may call which endpoint of the management API. Its lines are those that `coffer
//! api --json` lists, and what is expected follows from what each line says that it needs. So a new
//! endpoint is in it, or fails this test until it has a valid request below. [`s3`] does the same for
//! the operations of S3, [`query`] for IAM and STS, and [`sso`] for the sign-in redirects.

mod callers;
mod community;
mod declarative;
mod minio;
mod objects;
mod query;
mod repositories;
mod rotation;
mod runs;
mod s3;
mod settings;
mod single_denials;
mod sso;
mod temporary;
mod totp;
mod transfer;
mod web_identity;

use coffer_tests::{Keys, Request, Response, Server, Visitor, coffer, manage};
use serde_json::{Value, json};

use crate::matrix::callers::{ANNA, Caller, Others, PASSWORD};
use crate::matrix::repositories::REPOSITORIES;

const BUCKET: &str = "data";
/// A bucket that nobody empties, and the object in it.
const KEPT: &str = "kept";
const KEY: &str = "report";

const POLICY: &str = r#"{"Statement": {"Effect": "Allow", "Action": "*", "Resource": "*"}}"#;

/// A line of the table.
struct Line {
    name: String,
    method: String,
    path: String,
    status: u16,
    needs: Value,
}

fn table() -> Vec<Line> {
    let printed = coffer().args(["api", "--json"]).output().expect("the binary runs");
    let lines: Vec<Value> = serde_json::from_slice(&printed.stdout).expect("a list as JSON");
    let text = |line: &Value, name: &str| line[name].as_str().expect(name).to_owned();
    let read = |line: &Value| Line {
        name: text(line, "name"),
        method: text(line, "method"),
        path: text(line, "path"),
        status: line["status"].as_u64().and_then(|code| code.try_into().ok()).expect("a status"),
        needs: line["needs"].clone(),
    };
    assert!(lines.len() >= 190, "the table has only {} lines", lines.len());
    lines.iter().map(read).chain(declarative::transfers()).collect()
}

/// Creates something with the root account's key, and returns its name.
fn make(server: &Server, path: &str, name: &str, body: &Value) -> String {
    let made = manage(server, &server.keys, "POST", path, &body.to_string());
    assert_eq!(made.status, 201, "{}", made.text());
    made.json()[name].as_str().expect(name).to_owned()
}

/// A request that succeeds if its sender may make it: the value of the placeholder, with the query
/// if there is one, and the body.
fn valid(server: &Server, line: &Line, number: usize) -> (String, String) {
    let request = objects::valid(server, line).or_else(|| settings::valid(server, line, number));
    let request = request.or_else(|| transfer::valid(server, line, number));
    if let Some(request) = request.or_else(|| declarative::valid(server, line, number)) {
        return request;
    }
    let Keys { access, secret } = &server.keys;
    let body = |body: Value| (String::new(), body.to_string());
    match line.name.as_str() {
        "SignIn" => body(json!({ "name": access, "password": secret })),
        "SignInByLink" => {
            let link = manage(server, &server.keys, "POST", "/api/v1/signin-links", "").json();
            let (_, secret) =
                link["url"].as_str().and_then(|url| url.split_once('#')).expect("one");
            body(json!({ "secret": secret }))
        }
        "SignOut" | "GetMe" | "GetOverview" | "ListSessions" | "CreateSignInLink"
        | "ListBuckets" | "ListUsers" | "ListGroups" | "ListPolicies" | "ListActions"
        | "ListAccessKeys" | "ListMetrics" | "ListSettings" | "ListAuditEntries"
        | "ListPackages" | "SearchPackages" | "ExportIam" => (String::new(), String::new()),
        _ if line.path.starts_with(REPOSITORIES) => repositories::valid(server, line, number),
        _ if line.path == SCRUB || line.name == "ListDrives" => (String::new(), String::new()),
        "ListNodes"
        | "ListUnreadableObjects"
        | "GetSiteStatus"
        | "UnpairSite"
        | "BeginRehearsal"
        | "EndRehearsal"
        | "GetSiteVerification"
        | "GetPutBack" => Default::default(),
        "PairSite" => body(json!({ "target": "no-such-target" })),
        "PromoteSite" | "VerifySite" | "PutBackKept" => body(json!({})),
        "ResolveSite" => body(json!({ "conflict": "none" })),
        "ReadmitNode" => body(json!({ "node": "0".repeat(32), "address": "127.0.0.1:9002" })),
        "TraceRequests" => body(json!({ "watcher": 1 })),
        "CheckConnection" => body(json!({ "url": "http://localhost" })),
        "RunSpeedTest" => body(json!({ "node": "127.0.0.1:9002" })),
        "SetParity" => body(json!({ "parity": 9 })),
        _ if line.path.starts_with(NODES) => body(json!({ "node": "127.0.0.1:9002" })),
        "SetPace" => body(json!({ "percent": 50 })),
        _ if line.path.starts_with(DRIVES) => {
            (String::new(), r#"{"path":"/no/such/drive"}"#.to_owned())
        }
        _ if line.path.starts_with(BACKUPS) => (String::new(), about_backups(server, &line.name)),
        "RevokeSession" => {
            let me = Visitor::signed_in(server, access, secret).ask("GET", "/api/v1/me", "").json();
            (me["session"].as_str().expect("an id").to_owned(), String::new())
        }
        "CreateBucket" => body(json!({ "name": format!("bucket-{number}") })),
        _ => valid_about_buckets(server, line, number),
    }
}

fn valid_about_buckets(server: &Server, line: &Line, number: usize) -> (String, String) {
    match line.name.as_str() {
        "GetBucket" | "ListSweeps" | "ListObjects" | "ListBucketUsers" => {
            (BUCKET.to_owned(), String::new())
        }
        "ListVersions" | "ListUploads" | "ListReaders" => {
            (format!("{KEPT}?key={KEY}"), String::new())
        }
        "ListParts" => {
            let begin = Request::new("POST", &format!("/{KEPT}/{KEY}")).query("uploads=");
            let upload = server.call(&begin.length(0), b"").element("UploadId").expect("an id");
            (format!("{KEPT}?key={KEY}&upload={upload}"), String::new())
        }
        "SetVersioning" => (BUCKET.to_owned(), json!({ "enabled": true }).to_string()),
        "RestoreVersion" => (KEPT.to_owned(), json!({ "key": KEY, "version": "null" }).to_string()),
        "DeleteObjects" => {
            (BUCKET.to_owned(), json!({ "objects": [{ "key": "nothing" }] }).to_string())
        }
        "DeleteBucket" => {
            let name = format!("doomed-{number}");
            server.create_bucket(&name);
            (name, String::new())
        }
        "EmptyBucket" => {
            let path = format!("/api/v1/buckets/{BUCKET}/sweeps");
            let sweeps = manage(server, &server.keys, "GET", &path, "").json();
            (BUCKET.to_owned(), json!({ "up_to": sweeps["up_to"] }).to_string())
        }
        _ => valid_about_people(server, line, number),
    }
}

/// The same for users, groups, policies and access keys.
fn valid_about_people(server: &Server, line: &Line, number: usize) -> (String, String) {
    let body = |body: Value| (String::new(), body.to_string());
    match line.name.as_str() {
        "ChangePassword" => body(json!({ "old": PASSWORD, "new": PASSWORD })),
        _ if line.path.starts_with(totp::OWN) => (String::new(), totp::body(&line.name, "000000")),
        "ListSignInProviders" => (String::new(), String::new()),
        "CreateUser" | "CreateGroup" => body(json!({ "name": format!("one-{number}") })),
        "GetUser" | "DeleteUser" | "ChangeUser" | "SetPassword" | "ResetTotp" => {
            let user = json!({ "name": format!("user-{number}") });
            let body = match line.name.as_str() {
                "ChangeUser" => json!({ "active": true, "groups": [], "policies": [] }).to_string(),
                "SetPassword" => json!({ "password": PASSWORD }).to_string(),
                _ => String::new(),
            };
            (make(server, "/api/v1/users", "name", &user), body)
        }
        "ChangeGroup" | "DeleteGroup" | "AddGroupMembers" | "RemoveGroupMembers" => {
            let group = json!({ "name": format!("group-{number}") });
            let body = match line.name.as_str() {
                "ChangeGroup" => json!({ "policies": [] }).to_string(),
                "DeleteGroup" => String::new(),
                _ => json!({ "users": ["without-policy"] }).to_string(),
            };
            (make(server, "/api/v1/groups", "name", &group), body)
        }
        "CreatePolicy" => body(json!({ "name": format!("one-{number}"), "text": POLICY })),
        "GetPolicy" | "DeletePolicy" | "ChangePolicy" | "ListPolicyVersions" => {
            let policy = json!({ "name": format!("policy-{number}"), "text": POLICY });
            let changes = line.name == "ChangePolicy";
            let text = json!({ "text": POLICY }).to_string();
            let body = if changes { text } else { String::new() };
            (make(server, "/api/v1/policies", "name", &policy), body)
        }
        "CheckPolicy" => body(json!({ "text": POLICY })),
        "TryAccess" => body(json!({ "action": "s3:GetObject", "resource": "data/a" })),
        "ImportMinioIam" => body(json!({ "zip": minio::EMPTY_EXPORT })),
        "CreateAccessKey" => body(json!({})),
        "ChangeAccessKey" | "DeleteAccessKey" => {
            let terms = json!({ "active": true, "about": "", "ends": null, "policy": null });
            let changes = line.name == "ChangeAccessKey";
            let body = if changes { terms.to_string() } else { String::new() };
            (make(server, "/api/v1/access-keys", "accessKey", &json!({ "user": ANNA })), body)
        }
        "RotateAccessKey" => {
            let owner = json!({ "name": format!("owner-{number}") });
            let owner = json!({ "user": make(server, "/api/v1/users", "name", &owner) });
            let key = make(server, "/api/v1/access-keys", "accessKey", &owner);
            (key, json!({ "overlapSeconds": 60 }).to_string())
        }
        other => panic!("{other} has no line in the matrix: add a valid request of it here"),
    }
}

/// The endpoints for one's own access keys, tokens and sessions.
const OWN: [&str; 5] =
    ["ListAccessKeys", "CreateAccessKey", "ListTokens", "CreateToken", "ListSessions"];
const DRIVES: &str = "/api/v1/drives";
const LIMITS: &str = "/api/v1/limits";
const NODES: &str = "/api/v1/nodes";
const SCRUB: &str = "/api/v1/scrub";
const BACKUPS: &str = "/api/v1/backups";

/// The body of a valid request, once there is a backup and no job runs.
fn about_backups(server: &Server, name: &str) -> String {
    let state = || manage(server, &server.keys, "GET", &format!("{BACKUPS}/state"), "").json();
    if state()["target"].is_null() {
        server.create_bucket("saved");
        let target = server.drive.with_file_name("backups");
        coffer_tests::remote(
            server,
            &server.keys,
            &["backup", "create", &target.to_string_lossy()],
        );
    }
    while state()["jobs"][0]["state"] == "running" {
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    let body = match name {
        "CreateBackup" | "VerifyBackups" => "{}",
        "RestoreBucket" => r#"{"bucket": "saved"}"#,
        "SetBackupRemote" => {
            r#"{"url": "http://a", "region": "r", "accessKey": "k", "secret": "s"}"#
        }
        _ => "",
    };
    body.to_owned()
}

/// The status that a caller has to get for a valid request about the root account.
fn expected(line: &Line, caller: Caller) -> u16 {
    let needs_nothing = line.needs == "nothing";
    // A job needs the permissions of what it does, and another user's link `coffer:RevokeShare`.
    // Reading settings needs any permission in the bucket.
    let needs_action = line.needs.is_object()
        || matches!(&*line.name, "CreateJob" | "RevokeShare" | "GetBucketSettings");
    match caller {
        Caller::ForeignPage => 403,
        // A provider's user has no local password, and so no code to confirm.
        Caller::ProviderSession if line.name == "ConfirmTotp" => 403,
        Caller::ProviderSession if line.path.starts_with("/api/v1/me/") => 409,
        Caller::ProviderSession => expected(line, Caller::Administrator),
        Caller::Nobody | Caller::SignedOut if !needs_nothing => 401,
        Caller::Nobody
        | Caller::SignedOut
        | Caller::RootSession
        | Caller::Administrator
        | Caller::SessionWithoutPolicy
            if needs_nothing =>
        {
            line.status
        }
        // Signing in is for the console, which has a header of its own.
        _ if needs_nothing => 403,
        Caller::LockedOut | Caller::DeletedKey | Caller::ExpiredKey => 401,
        // Users manage their own access keys without a policy.
        Caller::WithoutPolicy | Caller::SessionWithoutPolicy if OWN.contains(&&*line.name) => {
            line.status
        }
        Caller::WithoutPolicy
        | Caller::SessionWithoutPolicy
        | Caller::Denied
        | Caller::LimitedKey
            if needs_action =>
        {
            403
        }
        // Without a permission, other users' jobs appear not to exist.
        Caller::WithoutPolicy
        | Caller::SessionWithoutPolicy
        | Caller::Denied
        | Caller::LimitedKey
            if line.path.contains("{job}") =>
        {
            404
        }
        Caller::OtherAccount => expected_for_other_account(line),
        // Kept changes are those of all accounts, and need no pair.
        Caller::Administrator if line.path == "/api/v1/site/put-back" => 403,
        _ if line.path == "/api/v1/site/put-back" => 200,
        // The server has no pair, and no such target.
        _ if line.name == "PairSite" => 404,
        _ if line.needs["action"] == "coffer:ManageSite" => 409,
        // The server has no tier, and no such target.
        _ if line.path.starts_with(transfer::TIERS) && line.name != "ListTiers" => 404,
        // They get as far as the engine, which knows no such drive, and has only one.
        _ if line.path.starts_with(DRIVES) && line.method == "POST" => 409,
        // The server has no peers.
        _ if line.name == "RunSpeedTest" => 409,
        _ if line.path.starts_with(NODES) && line.method == "POST" => 409,
        // The key is not scheduled for deletion, and no test can wait for that.
        _ if line.name == "DeleteKmsKey" => 409,
        _ if line.name == "RotateRootKey" => 400,
        Caller::Administrator => line.status,
        // Access keys have no passwords.
        _ if line.path.starts_with("/api/v1/me/") => 400,
        _ => line.status,
    }
}

fn expected_for_other_account(line: &Line) -> u16 {
    match line.path.rsplit_once('{').map(|(_, name)| name) {
        _ if [transfer::TARGETS, transfer::IMPORTS, transfer::DELIVERIES]
            .iter()
            .any(|it| line.path.starts_with(it)) =>
        {
            403
        }
        _ if line.path.starts_with("/api/v1/tier") => 403,
        // The server's state, and a bucket or repository of the root account.
        None if matches!(&*line.name, "GetAuditStatus" | "ListUnreadableObjects") => 403,
        None if line.name == "ListBackgroundJobs" => 403,
        None if matches!(&*line.name, "GetOverview" | "ListMetrics" | "ListSettings") => 403,
        // Only the root account chooses the IDs of keys.
        None if line.name == "ImportMinioIam" => 403,
        None if [
            LIMITS,
            NODES,
            DRIVES,
            SCRUB,
            BACKUPS,
            "/api/v1/diagnostics",
            "/api/v1/alerts",
            "/api/v1/site",
        ]
        .iter()
        .any(|it| line.path.starts_with(it)) =>
        {
            403
        }
        Some(name) if name.starts_with("bucket}") || name.starts_with("repository}") => 403,
        // Other accounts do not learn whether there is such a user, or anything else.
        Some(_) => 404,
        None if line.path.starts_with("/api/v1/me/") => 400,
        None => line.status,
    }
}

/// A request that succeeds if its caller is allowed to make it.
struct ValidRequest {
    path: String,
    body: String,
}

fn valid_request(server: &Server, line: &Line, caller: Caller, number: usize) -> ValidRequest {
    let request =
        community::valid(server, line, caller).or_else(|| temporary::valid(server, line, number));
    let request = request.or_else(|| rotation::valid(server, line));
    let (at, body) = request.unwrap_or_else(|| valid(server, line, number));
    let (at, query) = at
        .split_once('?')
        .map_or((at.as_str(), String::new()), |(at, query)| (at, format!("?{query}")));
    let (before, rest) = line.path.split_once('{').unwrap_or((line.path.as_str(), "}"));
    let (_, after) = rest.split_once('}').expect("a placeholder ends");
    ValidRequest { path: format!("{before}{at}{after}{query}"), body }
}

fn check_management(server: &Server, others: &Others, callers: &[Caller], results: &mut Results) {
    let is_cluster = !manage(server, &server.keys, "GET", NODES, "").json()["cluster"].is_null();
    for line in &table() {
        for &caller in callers {
            let ValidRequest { path, body } = valid_request(server, line, caller, results.count);
            let response = if caller == Caller::Administrator && path.starts_with(totp::OWN) {
                totp::call_as_administrator(server, line)
            } else {
                others.call(server, caller, &line.method, &path, &body)
            };
            let expected = match expected(line, temporary::equivalent(line, caller)) {
                // A cluster has several drives, and none of its nodes has that address.
                409 if is_cluster && line.name == "SetPace" => line.status,
                409 if matches!(&*line.name, "ReadmitNode" | "SetParity") => 409,
                409 if is_cluster && line.path.starts_with(NODES) => 404,
                status => status,
            };
            results.expect(&format!("{} as {caller:?}", line.name), &response, &[expected]);
            assert_eq!(response.header("cache-control"), Some("no-store"), "{}", line.name);
        }
    }
}

/// The cells that were tried, and descriptions of the wrong ones.
#[derive(Default)]
struct Results {
    count: usize,
    wrong: Vec<String>,
}

impl Results {
    fn expect(&mut self, cell: &str, response: &Response, expected: &[u16]) {
        self.count += 1;
        if !expected.contains(&response.status) {
            let text = response.text();
            self.wrong.push(format!("{cell}: {} instead of {expected:?}: {text}", response.status));
        }
    }

    fn assert_none_wrong(&self) {
        println!("matrix: {} cells, {} wrong", self.count, self.wrong.len());
        assert!(self.wrong.is_empty(), "{}", self.wrong.join("\n"));
    }
}

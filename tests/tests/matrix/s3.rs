//! The same callers against every operation of S3. The operations are those of the table in
//! `docs/s3/s3-compatibility.md`, which a test of the gateway compares with its own.

use coffer_tests::{
    Keys, Request, Response, Server, Signer, Visitor, base64, crc32_header, manage,
};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};
use sha1::Sha1;

use crate::matrix::Results;
use crate::matrix::callers::{ANNA, Caller, Others};
use crate::matrix::temporary::{Session, TOKEN_HEADER};

const OPERATIONS: &str = include_str!("operations.txt");
const DOCUMENTED: &str = include_str!("../../../docs/s3/s3-compatibility.md");

/// How a request is sent.
enum Door {
    Unsigned,
    Key(Keys),
    Temporary(Session),
    Console(Visitor),
}

/// Tries everything.
pub(super) fn cases(server: &Server, others: &Others, callers: &[Caller]) -> Results {
    let lines = OPERATIONS.lines().filter(|line| !line.starts_with('#'));
    let lines: Vec<Vec<&str>> = lines.map(|line| line.split(' ').collect()).collect();
    let names: Vec<&str> =
        lines.iter().map(|line| line[0]).filter(|it| !it.contains('+')).collect();
    assert_eq!(names, documented(), "each operation needs a line in operations.txt");
    // S3 has no bearer tokens.
    let callers =
        callers.iter().copied().filter(|caller| others.temporary.token(*caller).is_none());
    let doors: Vec<_> = callers.map(|caller| (caller, door(server, others, caller))).collect();
    let (mut count, mut wrong) = (0, Vec::new());
    for line in &lines {
        let mut ask = |door: &Door| {
            count += 1;
            status(&send(server, door, line, &format!("case-{count}")))
        };
        let allowed = ask(&Door::Key(server.keys.clone()));
        let mut check = |who: &dyn std::fmt::Debug, got: u16, expected: u16| {
            // What is not built may be refused as such before anything is decided.
            if got != expected && (got, line[3]) != (501, "-") {
                wrong.push(format!("{} as {who:?}: {got} instead of {expected}", line[0]));
            }
        };
        let is_answered =
            if line[3] == "-" { allowed == 501 } else { allowed != 403 && allowed < 500 };
        check(&"the owner", allowed, if is_answered { allowed } else { 200 });
        for (caller, door) in &doors {
            check(caller, ask(door), expected(line, *caller, allowed));
        }
        let actions = line[3].split(',').filter(|action| *action != "-");
        let actions: Vec<_> = actions.map(|action| format!("s3:{action}")).collect();
        let statement =
            |effect, action: Value| json!({"Effect": effect, "Action": action, "Resource": "*"});
        for action in &actions {
            let only = statement("Allow", json!(actions));
            check(&only, with_key(server, &only, &mut ask), allowed);
            let all_but = json!([statement("Allow", json!("*")), statement("Deny", json!(action))]);
            check(&all_but, with_key(server, &all_but, &mut ask), 403);
        }
    }
    Results { count, wrong }
}

fn documented() -> Vec<&'static str> {
    let (_, table) = DOCUMENTED.rsplit_once("| operation |").expect("the table of operations");
    let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
    rows.filter_map(|row| Some(row.split('|').nth(1)?.trim_matches([' ', '*']))).collect()
}

fn door(server: &Server, others: &Others, caller: Caller) -> Door {
    if let Some(session) = others.temporary.session(caller) {
        return Door::Temporary(session.clone());
    }
    match others.key(server, caller) {
        Some(key) => Door::Key(key.clone()),
        None if caller == Caller::Nobody => Door::Unsigned,
        None => Door::Console(others.browser(server, caller)),
    }
}

fn expected(line: &[&str], caller: Caller, allowed: u16) -> u16 {
    match caller {
        Caller::RoleSession | Caller::KeySession | Caller::WebSession
            if line.contains(&"@permanent") =>
        {
            403
        }
        Caller::RootKey
        | Caller::RootSession
        | Caller::Administrator
        | Caller::RoleSession
        | Caller::KeySession
        | Caller::WebSession
        | Caller::ProviderSession
        | Caller::ProviderKey => allowed,
        // A plain download, of which the page learns nothing.
        Caller::ForeignPage if matches!(line[1], "GET" | "HEAD") => allowed,
        // In its own account.
        Caller::OtherAccount if line[0].starts_with("CreateBucket") && line[3] != "-" => allowed,
        Caller::OtherAccount if line[0] == "ListBuckets" => allowed,
        Caller::SignedOut => 401,
        _ => 403,
    }
}

/// DeleteObjects refuses key by key, with 200.
fn status(answer: &Response) -> u16 {
    match answer.element("Code").as_deref() {
        Some("AccessDenied") => 403,
        // A restore of an object outside any tier was authorized.
        Some("InvalidObjectState") => 409,
        _ => answer.status,
    }
}

/// Asks with a key of an administrator that is limited by these statements.
fn with_key(server: &Server, statements: &Value, ask: impl FnOnce(&Door) -> u16) -> u16 {
    let policy = json!({ "Statement": statements }).to_string();
    let keys = Keys::made(server, &json!({ "user": ANNA, "policy": policy }));
    let path = format!("/api/v1/access-keys/{}", keys.access);
    let status = ask(&Door::Key(keys));
    assert_eq!(manage(server, &server.keys, "DELETE", &path, "").status, 204);
    status
}

/// Makes a new bucket with what the line needs, and returns the line about that.
fn prepared(server: &Server, line: &[&str], bucket: &str) -> String {
    let mut create = Request::new("PUT", &format!("/{bucket}")).length(0);
    if line.contains(&"@lock") {
        create = create.header("x-amz-bucket-object-lock-enabled", "true");
    }
    if line.contains(&"@acls") {
        create = create.header("x-amz-object-ownership", "ObjectWriter");
    }
    assert_eq!(server.call(&create, b"").status, 200);
    let (mut line, key) = (line.join(" ").replace("{bucket}", bucket), format!("/{bucket}/key"));
    let call =
        |method, query: &str| server.call(&Request::new(method, &key).query(query).length(0), b"");
    if line.contains(&key) || line.contains("{version}") {
        let put = call("PUT", "");
        assert_eq!(put.status, 200);
        line = line.replace("{version}", put.header("x-amz-version-id").unwrap_or_default());
    }
    if line.contains("{owner}") {
        line = line.replace("{owner}", &call("GET", "acl=").element("ID").expect("an owner"));
    }
    if !line.contains("{upload}") {
        return line;
    }
    let upload = call("POST", "uploads=").element("UploadId").expect("an id");
    let part = call("PUT", &format!("partNumber=1&uploadId={upload}"));
    line.replace("{upload}", &upload).replace("{etag}", part.header("etag").expect("a tag"))
}

fn send(server: &Server, door: &Door, line: &[&str], bucket: &str) -> Response {
    let line = prepared(server, line, bucket);
    let words: Vec<&str> = line.split(' ').collect();
    let (method, target) = (words[1], words[2]);
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let (mut request, mut body) = (Request::new(method, path).query(query), "");
    for word in words[4..].iter().filter(|word| !word.starts_with('@')) {
        match word.split_once(':').filter(|_| word.starts_with(char::is_alphabetic)) {
            Some((name, value)) => request = request.header(name, value),
            None => body = word,
        }
    }
    let form = (body == "{form}").then(|| form(door, bucket));
    let body = form.as_deref().unwrap_or(body);
    // That of a completion or a form would be the checksum of the object.
    if !body.is_empty() && !matches!(words[0], "CompleteMultipartUpload" | "PostObject") {
        request = request.header("x-amz-checksum-crc32", &crc32_header(body.as_bytes()));
    }
    let request = request.length(body.len());
    let head = match door {
        Door::Key(keys) if form.is_none() => {
            Signer::new(keys, &server.s3.to_string()).head(&request)
        }
        Door::Temporary(Session { keys, token }) if form.is_none() => {
            Signer::new(keys, &server.s3.to_string()).head(&request.header(TOKEN_HEADER, token))
        }
        Door::Unsigned | Door::Key(_) | Door::Temporary(_) => {
            server.signer().unsigned_head(&request)
        }
        Door::Console(visitor) => {
            let with =
                |visitor: Visitor, (name, value): &(String, String)| visitor.with(name, value);
            let visitor = request.headers.iter().fold(visitor.clone(), with);
            return visitor.ask(method, &format!("/s3{target}"), body);
        }
    };
    let mut connection = server.connect();
    connection.send(&[&head, body.as_bytes()].concat()).expect("sent");
    connection.receive_for(method).expect("an answer")
}

/// A form that uploads one file. A key signs it in its fields, with version 2.
fn form(door: &Door, bucket: &str) -> String {
    let mut fields = vec![("key", "key".to_owned())];
    let mut conditions = vec![json!({"bucket": bucket}), json!({"key": "key"})];
    if let Door::Temporary(Session { token, .. }) = door {
        conditions.push(json!({ TOKEN_HEADER: token }));
        fields.push((TOKEN_HEADER, token.clone()));
    }
    if let Door::Key(keys) | Door::Temporary(Session { keys, .. }) = door {
        let policy = json!({"expiration": "2100-01-01T00:00:00Z", "conditions": conditions});
        let policy = base64(policy.to_string().as_bytes());
        let mut mac = Hmac::<Sha1>::new_from_slice(keys.secret.as_bytes()).expect("any length");
        mac.update(policy.as_bytes());
        fields.push(("signature", base64(&mac.finalize().into_bytes())));
        fields.extend([("AWSAccessKeyId", keys.access.clone()), ("policy", policy)]);
    }
    fields.push(("file", "text".to_owned()));
    let parts = fields.iter().map(|(name, value)| {
        format!("--x\r\ncontent-disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    });
    parts.chain(["--x--\r\n".to_owned()]).collect()
}

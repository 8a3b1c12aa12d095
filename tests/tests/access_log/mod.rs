//! The access log: one line per request on both ports, without secrets.

use coffer_tests::{Keys, Launch, Request, Response, Server, Signer, Visitor, manage, plain_get};
use serde_json::{Value, json};

/// The one log line that has the request ID of this response.
fn line_of(server: &Server, response: &Response) -> Value {
    let id = response.header("x-amz-request-id").or_else(|| response.header("x-request-id"));
    let id = id.expect("a request ID");
    server.until_said(id);
    let log = server.log();
    let lines: Vec<_> = log.lines().filter(|line| line.contains(id)).collect();
    let [line] = lines[..] else { panic!("not exactly one line: {lines:?}") };
    assert_eq!(line.matches("\"target\":").count(), 1, "{line}");
    let line: Value = serde_json::from_str(line).expect("JSON");
    assert_eq!(line["target"], "access");
    assert_eq!(line["status"], response.status);
    assert!(line["micros"].is_u64(), "{line}");
    line
}

fn assert_fields(line: &Value, expected: &Value) {
    for (name, value) in expected.as_object().expect("an object") {
        assert_eq!(&line[name], value, "{name} in {line}");
    }
}

#[test]
fn each_request_has_one_line_with_its_caller_and_error_code() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut launch = Launch::on(&directory.path().join("drive"));
    launch.more = ["--access-log", "--log-level", "warn"].map(String::from).into();
    let mut server = launch.start();
    server.create_bucket("photos");
    let created = manage(&server, &server.keys, "POST", "/api/v1/users", r#"{"name":"reader"}"#);
    assert_fields(&line_of(&server, &created), &json!({"op": "CreateUser", "received": 17}));
    let reader = Keys::made(&server, &json!({"user": "reader"}));

    let missing = server.call(&Request::new("GET", "/photos/missing"), b"");
    let expected = json!({
        "api": "s3", "op": "GetObject", "method": "GET", "path": "/photos/missing",
        "code": "NoSuchKey", "account": "root", "access_key": server.keys.access,
        "sent": missing.body.len(),
    });
    assert_fields(&line_of(&server, &missing), &expected);

    let signer = Signer::new(&reader, &server.s3.to_string());
    let head = signer.presigned_head(&Request::new("GET", "/photos/missing"), "60");
    let mut connection = server.connect();
    connection.send(&head).expect("sent");
    let denied = connection.receive().expect("a response");
    assert_fields(&line_of(&server, &denied), &json!({"user": "reader", "code": "AccessDenied"}));

    let unknown = manage(&server, &server.keys, "GET", "/api/v1/buckets/unknown", "");
    let expected = json!({
        "api": "management", "op": "GetBucket", "path": "/api/v1/buckets/unknown",
        "code": "NoSuchBucket", "account": "root", "sent": unknown.body.len(),
    });
    assert_fields(&line_of(&server, &unknown), &expected);

    let signed_out = Visitor::stranger(&server).ask("GET", "/s3/photos/missing", "");
    assert_fields(&line_of(&server, &signed_out), &json!({"code": "SignedOut", "account": null}));

    plain_get(server.s3, "/s/secret-of-a-share/file").expect("a response");
    server.stop();
    let log = server.log();
    let head = String::from_utf8(head).expect("ASCII");
    let (_, signature) = head.split_once("X-Amz-Signature=").expect("a signature");
    for secret in [&signature[..64], "secret-of-a-share", &reader.secret, &server.keys.secret] {
        assert!(!log.contains(secret), "{secret} is in:\n{log}");
    }
    let mut others = log.lines().filter(|line| line.starts_with('{'));
    assert_eq!(others.find(|line| !line.contains(r#""target":"access""#)), None);
}

#[test]
fn it_is_off_by_default_and_text_lines_keep_the_field_target() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut launch = Launch::on(&directory.path().join("drive"));
    launch.json_log = false;
    let log_of = |launch: &Launch| {
        let mut server = launch.start();
        server.call(&Request::new("GET", "/photos/missing"), b"");
        server.stop();
        server.log()
    };
    assert!(!log_of(&launch).contains("/photos/missing"));
    let log = log_of(&launch.configured("[log]\naccess = true\n"));
    assert!(log.contains(r#"path="/photos/missing""#), "{log}");
}

#[test]
fn a_garbled_share_link_is_logged_without_its_secret() {
    const SECRET: &str = "0123456789abcdefABCDEF0123456789";
    let directory = tempfile::tempdir().expect("a directory");
    let launch = Launch::on(&directory.path().join("drive"));
    let server = launch.configured("[log]\naccess = true\n").start();
    for start in ["//s/", "/s//", "/S/", "/%73/", "/files/s/", "/s%2F", "/s/./", "/s/?"] {
        let response = plain_get(server.s3, &format!("{start}{SECRET}")).expect("a response");
        let line = line_of(&server, &response).to_string();
        assert!(!line.contains(SECRET), "{line}");
    }
}

#[test]
fn the_protocol_library_logs_no_signature_of_a_garbled_url() {
    let directory = tempfile::tempdir().expect("a directory");
    let launch = Launch::on(&directory.path().join("drive"));
    let server = launch.configured("[log]\naccess = true\nlevel = \"info,s3s=debug\"\n").start();
    for separator in ["%26", "%2526", "?", ";"] {
        let path = format!("/bucket/key?x-id=GetObject{separator}X-Amz-Signature=deadbeef");
        let response = plain_get(server.s3, &path).expect("a response");
        assert_eq!(response.status, 400);
        line_of(&server, &response);
    }
    assert!(!server.log().contains("deadbeef"), "{}", server.log());
}

#[test]
fn a_garbled_presigned_url_is_logged_without_its_signature() {
    let directory = tempfile::tempdir().expect("a directory");
    let launch = Launch::on(&directory.path().join("drive"));
    let server = launch.configured("[log]\naccess = true\n").start();
    for start in ["%3FX-Amz-Signature%3D", "%253FSignature%253D", "?x-id=a%26X-Amz-Signature="] {
        let response = plain_get(server.s3, &format!("/b/key{start}deadbeef")).expect("a response");
        let line = line_of(&server, &response).to_string();
        assert!(line.contains("/b/key") && !line.contains("deadbeef"), "{line}");
    }
}

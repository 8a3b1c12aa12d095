//! `coffer signin` makes a link for people, `coffer api` calls any endpoint for scripts.

use std::io::Write;
use std::process::{Command, Output, Stdio};

use coffer_tests::{Launch, Server, Visitor, assert_problem, coffer};

use crate::signing_in::{ANNA, PASSWORD, follow, with_anna};

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("text")
}

/// `coffer api` with these arguments and the root key.
fn api(server: &Server, arguments: &[&str], input: &str) -> Output {
    let mut command = coffer();
    command.arg("api").args(arguments);
    command.env("COFFER_ENDPOINT", format!("http://{}", server.management));
    command.env("COFFER_ACCESS_KEY", &server.keys.access);
    command.env("COFFER_SECRET_KEY", &server.keys.secret);
    run(&mut command, input)
}

fn run(command: &mut Command, input: &str) -> Output {
    let pipes = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = pipes.spawn().expect("the binary starts");
    // It may end without reading.
    let _ = child.stdin.take().expect("piped").write_all(input.as_bytes());
    child.wait_with_output().expect("a child of ours")
}

#[test]
fn the_command_prints_a_link_that_signs_in_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    let mut server = Launch { keys: None, ..Launch::on(&drive) }.start();
    let printed = run(coffer().arg("signin").arg(&drive), "");
    assert_eq!(printed.status.code(), Some(0), "{}", text(&printed.stderr));
    // Only the link, so that `xdg-open "$(coffer signin)"` works.
    let link = text(&printed.stdout);
    let (url, secret) = link.trim_end().split_once('#').expect("a secret");
    assert_eq!(url, format!("http://{}/signin", server.management));
    assert!(secret.len() == 43 && secret.chars().all(|letter| letter.is_ascii_alphanumeric()));
    assert!(text(&printed.stderr).contains("15 minutes"), "{}", text(&printed.stderr));

    let answer = follow(&server, secret);
    assert_eq!(answer.status, 200, "{}", answer.text());
    let me = answer.json();
    assert!(me["kind"] == "accessKey" && me["first"] == true, "{me}");
    let again = follow(&server, secret);
    assert_problem(&again, 401, "link-over");
    assert!(again.text().contains("coffer signin"), "{}", again.text());
    assert!(!server.log().contains(secret), "the secret is in the log");
    server.stop();

    let stopped = run(coffer().arg("signin").arg(&drive), "");
    assert_eq!(stopped.status.code(), Some(1), "{}", text(&stopped.stderr));
    assert!(stopped.stdout.is_empty());
    assert!(text(&stopped.stderr).contains("coffer serve"), "{}", text(&stopped.stderr));
}

#[test]
fn a_script_makes_a_bucket_a_policy_a_user_and_a_key() {
    let (_folder, _, mut server) = with_anna();
    let me = api(&server, &["GET", "/api/v1/me"], "");
    assert_eq!(me.status.code(), Some(0), "{}", text(&me.stderr));
    assert!(text(&me.stdout).contains(&server.keys.access), "{}", text(&me.stdout));
    let made = api(&server, &["POST", "/api/v1/buckets", "{\"name\":\"photos\"}"], "");
    assert_eq!(made.status.code(), Some(0), "{}", text(&made.stderr));
    // From standard input, because others can read the arguments of a command.
    let own = r#"{"Statement": {"Effect": "Allow", "Resource": "arn:aws:iam::*:user/${aws:username}",
        "Action": "iam:CreateAccessKey"}, "Version": "2012-10-17"}"#;
    let own = serde_json::json!({ "name": "own-keys", "text": own }).to_string();
    let made = api(&server, &["POST", "/api/v1/policies", &own], "");
    assert_eq!(made.status.code(), Some(0), "{}", text(&made.stderr));
    let bert = r#"{"name":"bert","password":"a staple for the battery","policies":["own-keys"]}"#;
    let made = api(&server, &["POST", "/api/v1/users", "-"], bert);
    assert_eq!(made.status.code(), Some(0), "{}", text(&made.stderr));
    let bert = Visitor::signed_in(&server, "bert", "a staple for the battery");
    assert_eq!(bert.ask("POST", "/api/v1/access-keys", "").status, 201);
    assert_eq!(bert.ask("POST", "/api/v1/access-keys", r#"{"user":"anna"}"#).status, 403);
    let sessions = api(&server, &["GET", "/api/v1/sessions"], "");
    assert!(text(&sessions.stdout).contains("\"bert\""), "{}", text(&sessions.stdout));

    let again = api(
        &server,
        &["POST", "/api/v1/users", "-"],
        &format!("{{\"name\":\"{ANNA}\",\"password\":\"{PASSWORD}\"}}"),
    );
    assert_eq!(again.status.code(), Some(1));
    assert!(text(&again.stdout).contains("urn:coffer:problem:name-taken"), "the problem as JSON");
    assert!(text(&again.stderr).contains(ANNA), "its sentence: {}", text(&again.stderr));
    server.stop();
}

#[test]
fn the_command_lists_what_there_is_without_a_server() {
    let table = run(coffer().arg("api"), "");
    assert_eq!(table.status.code(), Some(0), "{}", text(&table.stderr));
    for word in ["POST", "/api/v1/session", "s3:CreateBucket", "Creates a bucket"] {
        assert!(text(&table.stdout).contains(word), "{word} is not in:\n{}", text(&table.stdout));
    }
    let wrong = run(coffer().args(["api", "FETCH", "/api/v1/me"]), "");
    assert_eq!(wrong.status.code(), Some(2), "{}", text(&wrong.stderr));
}

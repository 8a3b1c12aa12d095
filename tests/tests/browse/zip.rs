//! Zip downloads, read back with Python's `zipfile`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use coffer_tests::{
    Keys, Request, Response, Signer, Visitor, assert_problem, flip_a_byte, manage, pattern,
    try_manage,
};
use serde_json::{Value, json};

use super::fixture::{Client, Fixture, allow, checkpoint, deny, json_of};

/// Prints the names and contents of an archive. `read` verifies each CRC.
const READ_ZIP: &str = r"
import json, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
assert len(set(archive.namelist())) == len(archive.namelist())
print(json.dumps({name: archive.read(name).decode() for name in archive.namelist()}))
";

fn contents(fixture: &Fixture, response: &Response) -> Value {
    assert_eq!((response.status, response.header("content-type")), (200, Some("application/zip")));
    let path = fixture.directory.path().join("download.zip");
    std::fs::write(&path, &response.body).expect("writable");
    let output = Command::new("python3").args(["-c", READ_ZIP]).arg(path).output();
    let output = output.expect("Python runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).expect("JSON")
}

fn prepare(client: &Client<'_>, request: &Value) -> String {
    let download = json_of(&client.send("POST", "buckets/files/downloads", request), 201);
    download["url"].as_str().expect("a URL").to_owned()
}

fn text(seed: u64, len: usize) -> String {
    pattern(seed, len).iter().map(|byte| char::from(b'a' + byte % 26)).collect()
}

#[test]
fn a_selection_downloads_as_a_plain_link_with_safe_names() {
    let mut fixture = Fixture::versioned();
    let (large, long) = (text(1, 1_200_000), format!("top/dir/{}", "n".repeat(1_016)));
    fixture.put("top/one", "old");
    let time = checkpoint();
    for (key, body) in [
        ("top/one", "1"),
        ("top/größe.txt", &large),
        ("top/unselected", "no"),
        ("top/dir/empty/", ""),
        ("top/dir/../../up", "up"),
        ("top/dir/a\\b", "backslash"),
        ("top/dir/a\nb", "newline"),
        (&long, "long"),
    ] {
        fixture.put(key, body);
    }
    let Keys { access, secret } = &fixture.server.keys;
    let console = Visitor::signed_in(&fixture.server, access, secret);
    let keys = ["top/one", "top/größe.txt", "top/dir/a\\b"];
    let request =
        json!({ "selection": { "base": "top/", "keys": keys, "prefixes": ["top/dir/"] } });
    let download = console.ask("POST", "/api/v1/buckets/files/downloads", &request.to_string());
    let download = json_of(&download, 201);
    assert_eq!((&download["objects"], &download["fileName"]), (&json!(7), &json!("top.zip")));
    let url = download["url"].as_str().expect("a URL");
    let browser = console.without("x-coffer-console");
    let response = browser.ask("GET", url, "");
    assert!(response.header("content-disposition").is_some_and(|it| it.contains("\"top.zip\"")));
    let expected = json!({
        "one": "1",
        "größe.txt": large,
        "dir/empty/": "",
        "dir/__/__/up": "up",
        "dir/a_b": "newline",
        "dir/a_b (2)": "backslash",
        format!("dir/{}", "n".repeat(240)): "long",
    });
    assert_eq!(contents(&fixture, &response), expected);

    assert_problem(&Visitor::stranger(&fixture.server).ask("GET", url, ""), 401, "signed-out");
    let script = browser.with("sec-fetch-dest", "script");
    assert_problem(&script.ask("GET", url, ""), 403, "foreign-request");
    let other = fixture.restricted(&[allow(&["s3:*"], "*")]);
    assert_problem(&manage(&fixture.server, &other.keys, "GET", url, ""), 404, "no-such-download");
    let url = prepare(&other, &json!({ "selection": { "prefixes": [""] }, "asOf": time }));
    let response = manage(&fixture.server, &other.keys, "GET", &url, "");
    assert_eq!(contents(&fixture, &response), json!({ "top/one": "old" }));
    fixture.server.stop();
}

#[test]
fn a_denied_missing_or_corrupt_object_never_yields_a_complete_archive() {
    let mut fixture = Fixture::new();
    fixture.server.announce("the response was cut off");
    let corrupt = text(2, 300_000);
    fixture.put("a", text(3, 100_000));
    fixture.put("b", &corrupt);
    let everything = json!({ "selection": { "prefixes": [""] } });
    let reader =
        fixture.restricted(&[allow(&["s3:*"], "*"), deny(&["s3:GetObject"], "files/secret")]);
    let url = prepare(&reader, &everything);
    fixture.put("secret", "x");
    assert!(try_manage(fixture.server.management, &reader.keys, "GET", &url, "").is_err());
    assert_eq!(reader.send("POST", "buckets/files/downloads", &everything).status, 403);
    let missing = json!({ "selection": { "keys": ["a", "missing"] } });
    assert_problem(
        &reader.send("POST", "buckets/files/downloads", &missing),
        404,
        "no-such-object",
    );

    fixture.server.stop();
    flip_a_byte(&fixture.drive(), &corrupt.as_bytes()[200_000..200_032]);
    fixture.restart();
    for line in ["the response was cut off", "could not be read", "a damaged shard"] {
        fixture.server.announce(line);
    }
    let url = prepare(&fixture.root(), &everything);
    assert!(try_manage(fixture.server.management, &fixture.server.keys, "GET", &url, "").is_err());
    fixture.server.stop();
}

#[test]
fn names_stay_distinct_on_windows_and_macos() {
    let fixture = Fixture::new();
    for key in ["a", "a.", "CON.txt", "b*?\"<>|", "e\u{301}", "\u{e9}"] {
        fixture.put(key, key);
    }
    let url = prepare(&fixture.root(), &json!({ "selection": { "prefixes": [""] } }));
    let response = manage(&fixture.server, &fixture.server.keys, "GET", &url, "");
    let expected = json!({
        "a": "a",
        "a_": "a.",
        "_CON.txt": "CON.txt",
        "b______": "b*?\"<>|",
        "e\u{301}": "e\u{301}",
        "\u{e9} (2)": "\u{e9}",
    });
    assert_eq!(contents(&fixture, &response), expected);
}

#[test]
fn all_keys_of_a_user_share_one_limit_on_prepared_downloads() {
    let fixture = Fixture::new();
    fixture.put("a", "a");
    let [first, second] = fixture.user("member", "readonly");
    let request = json!({ "selection": { "keys": ["a"] } });
    let oldest = prepare(&first, &request);
    for _ in 0..16 {
        prepare(&second, &request);
    }
    assert_eq!(manage(&fixture.server, &first.keys, "GET", &oldest, "").status, 404);
}

#[test]
fn stalled_downloads_of_one_user_leave_room_for_others() {
    let mut fixture = Fixture::new();
    fixture.server.announce("the response was cut off");
    // Larger than the socket buffers.
    fixture.put("large", vec![0; 24 << 20]);
    fixture.put("small", "x");
    let [first, second] = fixture.user("member", "readonly");
    let url = prepare(&first, &json!({ "selection": { "keys": ["large"] } }));
    let address = fixture.server.management;
    let signer = Signer::new(&first.keys, &address.to_string()).service("coffer");
    let _stalled = [(); 8].map(|()| {
        let mut download = TcpStream::connect(address).expect("connected");
        download
            .write_all(&signer.head(&Request::new("GET", &url).signed_body(b"")))
            .expect("sent");
        download.read_exact(&mut [0; 16]).expect("the start of the response");
        download
    });
    let status = |client: &Client<'_>| {
        let url = prepare(client, &json!({ "selection": { "keys": ["small"] } }));
        manage(&fixture.server, &client.keys, "GET", &url, "").status
    };
    assert_eq!([status(&second), status(&fixture.root())], [503, 200]);
}

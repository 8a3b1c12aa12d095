//! Upload shares: they add files, within their limits, and do nothing else.

use coffer_tests::{Connection, pattern};
use serde_json::{Value, json};

use super::{BROWSER, Fixture, Link, REPORT, assert_rejected};

fn stored_keys(fixture: &Fixture) -> Vec<String> {
    let listing = fixture.s3("GET", "/files", b"").text();
    let keys = listing.split("<Key>").skip(1).filter_map(|rest| rest.split_once("</Key>"));
    keys.map(|(key, _)| key.to_owned()).collect()
}

/// Starts an upload of two bytes and sends the first, once the server has accepted the request.
fn half_sent(fixture: &Fixture, link: &Link, name: &str) -> Connection {
    let headers = [("content-length", "2"), ("expect", "100-continue")];
    let mut upload = fixture.begin("PUT", &link.at(&format!("/{name}")), &headers);
    assert_eq!(upload.receive().expect("an interim response").status, 100);
    upload.send(b"a").expect("sent");
    upload
}

fn finish(mut upload: Connection) -> u16 {
    upload.send(b"b").expect("sent");
    upload.receive().expect("a response").status
}

#[test]
fn an_upload_link_neither_reads_lists_nor_overwrites() {
    let fixture = Fixture::start();
    let link = fixture.share(&json!({"kind": "upload", "key": "docs/"}));
    let content = pattern(1, 2 << 20);
    let new =
        fixture.send("PUT", &link.at("/page.html"), &[("content-type", "text/html")], &content);
    assert_eq!(new.status, 201);
    let stored = fixture.s3("GET", "/files/docs/page.html", b"");
    assert_eq!(blake3::hash(&stored.body), blake3::hash(&content));
    assert_eq!(stored.header("content-type"), Some("application/octet-stream"));

    let taken = fixture.send("PUT", &link.at("/report.txt"), &[], b"another report");
    assert_eq!((taken.status, taken.text()), (201, new.text()), "it does not reveal the name");
    assert_eq!(fixture.s3("GET", "/files/docs/report.txt", b"").text(), REPORT);
    let renamed = &stored_keys(&fixture)[1];
    assert_eq!(fixture.s3("GET", &format!("/files/{renamed}"), b"").text(), "another report");

    let racing = half_sent(&fixture, &link, "late.txt");
    fixture.put("docs/late.txt", b"the owner's");
    assert_eq!(finish(racing), 409);
    assert_eq!(fixture.s3("GET", "/files/docs/late.txt", b"").text(), "the owner's");

    for rest in ["/report.txt", "/missing.txt", "/sub/", "?path=report.txt"] {
        assert_eq!(fixture.status(&link.at(rest)), 403, "{rest}");
    }
    for rest in ["", "?zip", "?download"] {
        let form = fixture.get(&link.at(rest), &[BROWSER]).text();
        assert!(form.contains("Upload files") && !form.contains("report.txt"), "{rest}");
    }
}

#[test]
fn bad_names_and_lengths_are_rejected() {
    let fixture = Fixture::start();
    let link = fixture.share(&json!({"kind": "upload", "key": "inbox/"}));
    let too_long = format!("/{}", "a".repeat(256));
    for name in ["", "/", "/..", "/../up.txt", "/a%2Fb", "/a%5Cb", "/a%0Ab", &too_long] {
        assert_eq!(fixture.send("PUT", &link.at(name), &[], b"x").status, 400, "{name}");
    }
    for (header, expected) in
        [(("transfer-encoding", "chunked"), 411), (("content-length", "6000000000"), 413)]
    {
        let response = fixture.begin("PUT", &link.at("/a.txt"), &[header]).receive();
        assert_eq!(response.expect("a response").status, expected);
    }
    assert_eq!(stored_keys(&fixture), ["docs/report.txt"]);
}

#[test]
fn limits_hold_under_concurrent_uploads_and_after_a_crash() {
    let mut fixture = Fixture::start();
    let by_files = fixture.share(&json!({"kind": "upload", "key": "a/", "maxFiles": 2}));
    let by_size = fixture.share(&json!({"kind": "upload", "key": "b/", "maxBytes": 5}));
    for (link, rejected) in [(&by_files, 410), (&by_size, 413)] {
        let mut broken = half_sent(&fixture, link, "broken");
        broken.finish_sending().expect("closed");
        let uploads = ["1", "2", "3", "4"].map(|name| half_sent(&fixture, link, name));
        assert_eq!(uploads.map(finish), [201, 201, rejected, rejected]);
    }
    fixture.crash_and_restart();
    assert_eq!(stored_keys(&fixture), ["a/1", "a/2", "b/1", "b/2", "docs/report.txt"]);
    assert_rejected(&fixture.get(&by_files.path, &[BROWSER]), 410, "upload limit");
    assert_rejected(&fixture.send("PUT", &by_size.at("/5"), &[], b"ab"), 413, "1 bytes");
    assert_eq!(fixture.send("PUT", &by_size.at("/5"), &[], b"a").status, 201);
    let share = &fixture.listed(&fixture.server.keys)[0];
    assert_eq!((&share["uploadedFiles"], &share["uploadedBytes"]), (&json!(3), &json!(5)));
}

#[test]
fn an_upload_in_progress_fails_once_the_link_or_its_creator_is_gone() {
    let fixture = Fixture::start();
    let (request, writer) =
        (json!({"kind": "upload", "key": ""}), fixture.user("writer", "writeonly"));
    let revoked = fixture.share(&request);
    let orphaned = Link::from_response(&fixture.try_share(&writer, &request));
    assert_eq!(finish(half_sent(&fixture, &orphaned, "in-time")), 201);
    let uploads = [&revoked, &orphaned].map(|link| half_sent(&fixture, link, "late"));
    fixture.api("DELETE", &format!("/shares/{}", revoked.id), &Value::Null);
    fixture.api("DELETE", "/users/writer", &Value::Null);
    assert_eq!(uploads.map(finish), [403, 403]);
    assert_eq!(stored_keys(&fixture), ["docs/report.txt", "in-time"]);
}

#[test]
fn a_name_cannot_disguise_its_extension() {
    let fixture = Fixture::start();
    let link = fixture.share(&json!({"kind": "upload", "key": "inbox/"}));
    let response = fixture.send("PUT", &link.at("/%E2%80%AEgnp.exe"), &[], b"x");
    assert_rejected(&response, 400, "control characters");
}

#[test]
fn a_posted_file_is_rejected_with_the_command_that_uploads_it() {
    let fixture = Fixture::start();
    let link = fixture.share(&json!({"kind": "upload", "key": "inbox/"}));
    for size in [10, 5_000] {
        let response = fixture.send("POST", &link.at("/"), &[], &vec![b'x'; size]);
        assert_rejected(&response, 400, "curl -T");
    }
}

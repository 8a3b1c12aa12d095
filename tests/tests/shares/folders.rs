//! Folder shares: listings, the boundary of the prefix, and zip archives.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use coffer_tests::{flip_a_byte, pattern};
use memchr::memmem;
use serde_json::{Value, json};

use super::{BROWSER, Fixture, Link, REPORT, assert_rejected, head, statement};

fn docs() -> Value {
    json!({"kind": "folder", "key": "docs/"})
}

fn paths(listing: &Value) -> Vec<&str> {
    let entries = listing["entries"].as_array().expect("entries");
    entries.iter().map(|entry| entry["path"].as_str().expect("a path")).collect()
}

fn contains(archive: &[u8], text: &str) -> bool {
    memmem::find(archive, text.as_bytes()).is_some()
}

#[test]
fn a_folder_link_cannot_leave_its_prefix() {
    let fixture = Fixture::start();
    fixture.put("docs/2026/plan.txt", b"the plan");
    for outside in ["secret.txt", "docs-private/secret.txt", "docs"] {
        fixture.put(outside, b"confidential");
    }
    let link = fixture.share(&docs());
    assert_eq!(paths(&fixture.get(&link.path, &[]).json()), ["2026/", "report.txt"]);
    assert_eq!(paths(&fixture.get(&link.at("/2026/"), &[]).json()), ["2026/plan.txt"]);
    assert_eq!(fixture.get(&link.at("/report.txt"), &[]).text(), REPORT);
    let too_long = format!("/{}", "a".repeat(1_100));
    for escape in [
        "/../secret.txt",
        "/%2e%2e%2fsecret.txt",
        "//secret.txt",
        "/../",
        "/../?zip",
        "?path=../secret.txt",
        "?path=-private/secret.txt",
        "/%ff",
        "/%00",
        &too_long,
    ] {
        assert_eq!(fixture.status(&link.at(escape)), 404, "{escape}");
    }
    assert_eq!(fixture.status(&link.at("/?after=zzz")), 400);
    assert_eq!(fixture.send("PUT", &link.at("/report.txt"), &[], b"x").status, 403);

    let archive = fixture.get(&link.at("?zip"), &[]);
    assert!(archive.header("content-disposition").expect("a name").contains("docs.zip"));
    for (text, is_inside) in
        [("2026/plan.txt", true), (REPORT, true), ("docs/", false), ("confidential", false)]
    {
        assert_eq!(contains(&archive.body, text), is_inside, "{text}");
    }
}

#[test]
fn a_listing_is_paged_and_odd_names_stay_text() {
    let fixture = Fixture::start();
    fixture.put("docs/%3Cscript%3E%22%26%E2%80%AE.txt", b"markup");
    fixture.put("docs/../up.txt", b"dots");
    for number in 0..200 {
        fixture.put(&format!("docs/file-{number:03}"), b"");
    }
    let link = fixture.share(&docs());
    let page = fixture.get(&link.path, &[BROWSER]).text();
    assert!(page.contains("&#60;script&#62;&#34;&#38;\u{fffd}.txt") && !page.contains("<script"));
    assert!(page.contains("Next page"));

    let follow = |url: &Value| fixture.get(url.as_str().expect("a URL"), &[]);
    let first = fixture.get(&link.path, &[]).json();
    let second = follow(&first["next"]).json();
    assert_eq!((paths(&first).len(), &second["next"]), (200, &Value::Null));
    assert_eq!(paths(&second), ["file-198", "file-199", "report.txt"]);
    assert_eq!(follow(&first["entries"][1]["url"]).text(), "markup");
    // A browser would resolve `..` in a path, so it is passed in the query.
    assert_eq!(first["entries"][0]["url"], link.at("/?path=../"));
    assert_eq!(
        follow(&follow(&first["entries"][0]["url"]).json()["entries"][0]["url"]).text(),
        "dots"
    );
}

#[test]
fn each_file_and_each_archive_counts_as_one_download() {
    let fixture = Fixture::start();
    fixture.put("docs/plan.txt", b"the plan");
    let link = fixture.share(&json!({"kind": "folder", "key": "docs/", "maxDownloads": 2}));
    assert_eq!(fixture.status(&link.path), 200);
    assert_eq!(fixture.status(&link.at("/missing.txt")), 404);
    assert_eq!(fixture.send("HEAD", &link.at("?zip"), &[], b"").status, 200);
    assert_eq!(fixture.status(&link.at("/plan.txt")), 200);
    assert!(contains(&fixture.get(&link.at("?zip"), &[]).body, REPORT));
    for rest in ["", "?zip", "/plan.txt", "/missing.txt"] {
        assert_rejected(&fixture.get(&link.at(rest), &[]), 410, "download limit");
    }
}

#[test]
fn what_the_creator_may_not_read_or_share_is_left_out() {
    let fixture = Fixture::start();
    fixture.put("docs/salaries.csv", b"confidential");
    fixture.put("docs/legal/contract.txt", b"confidential");
    let member = fixture.member(&json!([
        statement("Allow", "s3:*", "*"),
        statement("Deny", "s3:GetObject", "files/docs/salaries.csv"),
        statement("Deny", "coffer:CreateShare", "files/docs/legal/*"),
    ]));
    let link = Link::from_response(&fixture.try_share(&member, &docs()));
    assert_eq!(paths(&fixture.get(&link.path, &[]).json()), ["report.txt"]);
    for hidden in ["/salaries.csv", "/legal/", "/legal/?zip", "/legal/contract.txt"] {
        assert_eq!(fixture.status(&link.at(hidden)), 403, "{hidden}");
    }
    let archive = fixture.get(&link.at("?zip"), &[]).body;
    assert!(contains(&archive, REPORT) && !contains(&archive, "confidential"));
}

#[test]
fn revoking_a_link_cuts_off_its_archive() {
    let mut fixture = Fixture::start();
    fixture.server.announce("the response was cut off");
    // Larger than the socket buffers, so that the next file is opened only after the revocation.
    fixture.put("docs/large.bin", &vec![0; 24 << 20]);
    let link = fixture.share(&docs());
    let mut download = TcpStream::connect(fixture.server.s3).expect("connected");
    let request = head("GET", &link.at("?zip"), &[("connection", "close")]);
    download.write_all(request.as_bytes()).expect("sent");
    let mut received = vec![0; 1_000];
    download.read_exact(&mut received).expect("the start of the archive");
    fixture.api("DELETE", &format!("/shares/{}", link.id), &Value::Null);
    // The connection may end with a reset.
    let _ = download.read_to_end(&mut received);
    assert!(contains(&received, "large.bin") && !contains(&received, REPORT));
    fixture.server.until_said("the response was cut off");
}

#[test]
fn only_an_archive_that_is_cut_off_resets_an_http_1_0_connection() {
    let mut fixture = Fixture::start();
    fixture.server.announce("the response was cut off");
    fixture.put("docs/large.bin", &vec![0; 24 << 20]);
    let link = fixture.share(&docs());
    let begin = || {
        let mut download = TcpStream::connect(fixture.server.s3).expect("connected");
        let request = head("GET", &link.at("?zip"), &[]).replace("HTTP/1.1", "HTTP/1.0");
        download.write_all(request.as_bytes()).expect("sent");
        download.read_exact(&mut [0; 1_000]).expect("the start of the archive");
        download
    };
    let mut received = Vec::new();
    begin().read_to_end(&mut received).expect("an orderly end");
    assert!(contains(&received, REPORT));

    let mut download = begin();
    fixture.api("DELETE", &format!("/shares/{}", link.id), &Value::Null);
    let error = download.read_to_end(&mut received).expect_err("a reset");
    assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset);
}

#[test]
fn a_cursor_reveals_no_hidden_name() {
    let fixture = Fixture::start();
    for number in 0..199 {
        fixture.put(&format!("docs/file-{number:03}"), b"");
    }
    fixture.put("docs/payroll.csv", b"confidential");
    let deny = statement("Deny", "s3:GetObject", "files/docs/payroll*");
    let member = fixture.member(&json!([statement("Allow", "s3:*", "*"), deny]));
    let link = Link::from_response(&fixture.try_share(&member, &docs()));
    let first = fixture.get(&link.path, &[]);
    for page in [&first, &fixture.get(&link.path, &[BROWSER])] {
        assert!(!page.text().contains("payroll"));
    }
    let next = first.json()["next"].as_str().expect("a second page").to_owned();
    assert_eq!(paths(&fixture.get(&next, &[]).json()), ["report.txt"]);
    let of_another_link = next.replace(&link.path, &fixture.share(&docs()).path);
    for forged in [link.at("?after=file-000"), of_another_link] {
        assert_rejected(&fixture.get(&forged, &[]), 400, "no longer valid");
    }
}

#[test]
fn a_folder_whose_files_are_denied_is_not_listed() {
    let fixture = Fixture::start();
    fixture.put("docs/legal/contract.txt", b"confidential");
    let deny = statement("Deny", "s3:GetObject", "files/docs/legal/*");
    let member = fixture.member(&json!([statement("Allow", "s3:*", "*"), deny]));
    let link = Link::from_response(&fixture.try_share(&member, &docs()));
    assert_eq!(paths(&fixture.get(&link.path, &[]).json()), ["report.txt"]);
}

#[test]
fn a_json_listing_escapes_terminal_controls() {
    let fixture = Fixture::start();
    fixture.put("docs/a%C2%9B%E2%80%AE", b"");
    let listing = fixture.get(&fixture.share(&docs()).path, &[]);
    assert!(listing.text().is_ascii(), "{}", listing.text());
    assert_eq!(paths(&listing.json()), ["a\u{9b}\u{202e}", "report.txt"]);
}

#[test]
fn stalled_archives_of_one_link_leave_room_for_others() {
    let mut fixture = Fixture::start();
    fixture.server.announce("the response was cut off");
    fixture.server.announce("SlowDown");
    // Larger than the socket buffers.
    fixture.put("docs/large.bin", &vec![0; 24 << 20]);
    let (busy, other) = (fixture.share(&docs()), fixture.share(&docs()));
    let stalled = [(); 8].map(|()| {
        let mut download = TcpStream::connect(fixture.server.s3).expect("connected");
        download.write_all(head("GET", &busy.at("?zip"), &[]).as_bytes()).expect("sent");
        download.read_exact(&mut [0; 16]).expect("the start of the response");
        download
    });
    let status = |link: &Link| fixture.send("HEAD", &link.at("?zip"), &[], b"").status;
    assert_eq!([status(&busy), status(&other)], [503, 200]);
    drop(stalled);
    let dropped = Instant::now();
    while status(&busy) != 200 {
        assert!(dropped.elapsed() < Duration::from_mins(1), "closed connections keep their slots");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn an_archive_that_cannot_start_is_not_counted() {
    let mut fixture = Fixture::start();
    let data = pattern(1, 1_000);
    fixture.put("docs/damaged", &data);
    let link = fixture.share(&json!({"kind": "folder", "key": "docs/", "maxDownloads": 1}));
    fixture.server.stop();
    flip_a_byte(&fixture.drive, &data[500..564]);
    fixture.server = fixture.launch.start();
    for line in ["damaged", "a share link request failed"] {
        fixture.server.announce(line);
    }
    assert_rejected(&fixture.get(&link.at("?zip"), &[]), 500, "damaged on the server");
    assert_eq!(fixture.get(&link.at("/report.txt"), &[]).text(), REPORT);
}

#[test]
fn a_page_lists_folders_before_files() {
    let fixture = Fixture::start();
    fixture.put("docs/sub/plan.txt", b"the plan");
    let page = fixture.get(&fixture.share(&docs()).path, &[BROWSER]).text();
    assert!(page.find("/sub/").expect("a folder") < page.find("/report.txt").expect("a file"));
}

//! File shares: pages, headers, expiry, and the download limit.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{Request, pattern};
use serde_json::{Value, json};

use super::{BROWSER, Fixture, REPORT, assert_rejected, head, report};

#[test]
fn a_link_serves_its_file_as_an_attachment_until_it_is_revoked() {
    let fixture = Fixture::start();
    let html = Request::new("PUT", "/files/docs/report.txt").header("content-type", "text/html");
    assert_eq!(fixture.server.call(&html.length(REPORT.len()), REPORT.as_bytes()).status, 200);
    let link = fixture.share(&report(&json!({})));

    let (file, page) = (fixture.get(&link.path, &[]), fixture.get(&link.path, &[BROWSER]));
    assert_eq!(file.text(), REPORT);
    assert_eq!(file.header("content-type"), Some("application/octet-stream"));
    let header = |name| file.header(name).expect(name);
    assert!(header("content-disposition").starts_with("attachment; filename=\"report.txt\""));
    assert!(header("content-security-policy").ends_with("sandbox"));
    assert!(page.text().contains("<h1>report.txt</h1>") && !page.text().contains("docs/"));
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe"), "{policy}");
    assert_eq!(fixture.get(&link.at("?download"), &[BROWSER]).text(), REPORT);

    assert_eq!(fixture.status(&link.at("/other.txt")), 404);
    assert_eq!(fixture.status(&link.at("?path=docs/report.txt")), 404);
    assert_eq!(fixture.send("PUT", &link.at("/new.txt"), &[], b"x").status, 403);
    assert_eq!(fixture.send("DELETE", &link.path, &[], b"").status, 405);
    assert_eq!(fixture.status(&format!("/s/{}", link.id)), 403, "the ID opens nothing");

    fixture.api("DELETE", &format!("/shares/{}", link.id), &Value::Null);
    let revoked = fixture.get(&link.path, &[]);
    assert_rejected(&revoked, 403, "This link was revoked");
    for response in [&file, &page, &revoked] {
        assert_eq!(response.header("cache-control"), Some("no-store"));
        assert_eq!(response.header("referrer-policy"), Some("no-referrer"));
        assert_eq!(response.header("x-content-type-options"), Some("nosniff"));
        assert_eq!(response.header("x-robots-tag"), Some("noindex, nofollow"));
    }
    let errors = "coffer_share_errors_total{op=\"ShareView\",code=\"ShareNotFound\"}";
    assert_eq!(fixture.server.figure(errors), 2);
    fixture.server.until_said("MethodNotAllowed");
    assert!(!fixture.server.log().contains(&link.path[3..]), "the secret is in the log");
}

#[test]
fn a_link_follows_the_current_version_unless_it_names_one() {
    let fixture = Fixture::start();
    let enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assert_eq!(fixture.s3("PUT", "/files?versioning=", enable).status, 200);
    let first = fixture.put("docs/report.txt", b"first");
    let pinned = fixture.share(&report(&json!({"version": first.header("x-amz-version-id")})));
    let current = fixture.share(&report(&json!({})));
    fixture.put("docs/report.txt", b"second");
    assert_eq!(fixture.get(&current.path, &[]).text(), "second");
    assert_eq!(fixture.s3("DELETE", "/files/docs/report.txt", b"").status, 204);
    assert_rejected(&fixture.get(&current.path, &[]), 410, "deleted or replaced");
    assert_eq!(fixture.get(&pinned.path, &[]).text(), "first");
}

#[test]
fn a_link_never_serves_a_later_file_with_the_same_name() {
    const PATH: &str = "/files/docs/report.txt";
    let fixture = Fixture::start();
    for versioning in [None, Some("Enabled"), Some("Suspended")] {
        if let Some(status) = versioning {
            let body = format!(
                "<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>"
            );
            assert_eq!(fixture.s3("PUT", "/files?versioning=", body.as_bytes()).status, 200);
        }
        let link = fixture.share(&report(&json!({})));
        assert_eq!(fixture.status(&link.path), 200);
        let deleted = fixture.s3("DELETE", PATH, b"");
        fixture.put("docs/report.txt", b"another file");
        assert_rejected(&fixture.get(&link.path, &[]), 410, "deleted or replaced");
        if versioning == Some("Enabled") {
            let marker = deleted.header("x-amz-version-id").expect("a delete marker");
            assert_eq!(
                fixture.s3("DELETE", &format!("{PATH}?versionId={marker}"), b"").status,
                204
            );
        }
        assert_eq!(fixture.get(&link.path, &[BROWSER]).status, 410, "{versioning:?}");
    }
    let listed = fixture.listed(&fixture.server.keys);
    assert_eq!(listed.iter().filter(|share| share["status"] == "fileDeleted").count(), 3);
}

#[test]
fn an_expired_link_says_so_and_is_not_listed() {
    let fixture = Fixture::start();
    let link = fixture.share(&report(&json!({"expiresIn": 1})));
    let deadline = Instant::now() + Duration::from_secs(30);
    while fixture.status(&link.path) == 200 && Instant::now() < deadline {
        thread::sleep(Duration::from_millis(100));
    }
    assert_rejected(&fixture.get(&link.path, &[BROWSER]), 410, "This link has expired.");
    assert!(fixture.listed(&fixture.server.keys).is_empty());
}

#[test]
fn the_limit_holds_under_concurrent_requests_and_after_a_crash() {
    let mut fixture = Fixture::start();
    let link = fixture.share(&report(&json!({"maxDownloads": 3})));
    assert_eq!(fixture.send("HEAD", &link.path, &[], b"").header("content-length"), Some("20"));
    assert_eq!(fixture.get(&link.path, &[("range", "bytes=500-")]).status, 416);
    for viewer in [BROWSER, ("user-agent", "Slackbot-LinkExpanding 1.0")] {
        assert!(fixture.get(&link.path, &[viewer]).text().contains("3 downloads left"));
    }

    let requests: Vec<_> = (0..16).map(|_| fixture.begin("GET", &link.path, &[])).collect();
    let responses = requests.into_iter().map(|mut request| request.receive().expect("a response"));
    let mut statuses: Vec<_> = responses.map(|response| response.status).collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [[200; 3].as_slice(), &[410; 13]].concat());

    fixture.crash_and_restart();
    assert_rejected(&fixture.get(&link.path, &[BROWSER]), 410, "download limit");
    assert_eq!(fixture.status(&link.path), 410);
    let share = &fixture.listed(&fixture.server.keys)[0];
    assert_eq!((&share["downloads"], &share["status"]), (&json!(3), &json!("limitReached")));
}

#[test]
fn ranges_continue_a_download_but_do_not_repeat_it() {
    let fixture = Fixture::start();
    let link = fixture.share(&report(&json!({"maxDownloads": 1})));
    let range = |range: &str, address: &str| {
        fixture.get(&link.path, &[("range", range), ("x-forwarded-for", address)])
    };
    let start = range("bytes=0-3", "192.0.2.1");
    assert_eq!((start.status, start.header("content-range")), (206, Some("bytes 0-3/20")));
    for repeated in ["bytes=0-", "bytes=1-", "bytes=-20", "bytes=0-1,4-", "bytes=500-"] {
        assert_eq!(range(repeated, "192.0.2.1").status, 410, "{repeated}");
    }
    assert_eq!(range("bytes=4-", "192.0.2.2").status, 410, "another client");
    let changed =
        [("range", "bytes=4-"), ("if-range", "\"other\""), ("x-forwarded-for", "192.0.2.1")];
    assert_eq!(fixture.get(&link.path, &changed).status, 410, "it would get the whole file");
    assert_eq!(start.text() + &range("bytes=4-", "192.0.2.1").text(), REPORT);
    assert_eq!(range("bytes=4-", "192.0.2.1").status, 410, "the download is over");
}

#[test]
fn an_interrupted_download_resumes_after_the_limit_is_reached() {
    let fixture = Fixture::start();
    // Larger than the socket buffers, so that the server cannot finish the first response.
    let content = pattern(1, 1 << 20).repeat(24);
    fixture.put("large.bin", &content);
    let link = fixture.share(&json!({"kind": "file", "key": "large.bin", "maxDownloads": 1}));

    // This connection stalls rather than closes, like one whose network is gone.
    let mut stalled = TcpStream::connect(fixture.server.s3).expect("connected");
    stalled.write_all(head("GET", &link.path, &[]).as_bytes()).expect("sent");
    stalled.read_exact(&mut vec![0; 101_000]).expect("the start of the response");

    let rest = fixture.get(&link.path, &[("range", "bytes=100000-")]);
    assert_eq!(rest.status, 206);
    assert_eq!(blake3::hash(&rest.body), blake3::hash(&content[100_000..]));
    assert_eq!(fixture.status(&link.path), 410);
}

#[test]
fn the_hosts_of_buckets_and_repositories_keep_their_paths() {
    let fixture = Fixture::start();
    let link = fixture.share(&report(&json!({})));
    let on_bucket = fixture.get(&link.path, &[("host", "files.s3.example.com")]);
    assert_eq!(on_bucket.element("Code").as_deref(), Some("AccessDenied"));

    let terms = json!({"hosts": ["npm.example.org"], "public": true});
    fixture.api("POST", "/repositories", &json!({"name": "js", "format": "npm", "terms": terms}));
    assert_eq!(fixture.get(&link.path, &[("host", "npm.example.org")]).status, 404);
    assert_eq!(fixture.get(&link.path, &[("host", "s3.example.com")]).text(), REPORT);
}

#[test]
fn scripts_get_the_file_and_link_scanners_get_the_page() {
    let fixture = Fixture::start();
    let link = fixture.share(&report(&json!({})));
    let gets_file = |header| fixture.get(&link.path, &[header]).text() == REPORT;
    let powershell = "Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1";
    assert!(gets_file(("user-agent", powershell)) && gets_file(("user-agent", "Mozilla/5.0")));
    assert!(gets_file(("accept", "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2")));
    assert!(!gets_file(("user-agent", "Mozilla/5.0 AppleWebKit/537.36 (KHTML, like Gecko)")));
}

#[test]
fn a_compressed_object_is_sent_with_its_content_encoding() {
    let fixture = Fixture::start();
    let link = fixture.share(&report(&json!({})));
    assert_eq!(fixture.get(&link.path, &[]).header("content-encoding"), None);
    let put = Request::new("PUT", "/files/docs/report.txt").header("content-encoding", "gzip");
    assert_eq!(fixture.server.call(&put.length(6), b"stored").status, 200);
    let link = fixture.share(&report(&json!({})));
    let file = fixture.get(&link.path, &[]);
    assert_eq!((file.header("content-encoding"), &file.body[..]), (Some("gzip"), &b"stored"[..]));
}

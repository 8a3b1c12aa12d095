//! Object details, metadata edits and archive listings.

use std::process::Command;

use coffer_tests::assert_problem;
use serde_json::json;

use super::fixture::{Fixture, allow, deny, json_of};

/// Writes archives with a directory and `sys.argv[1]` files, and a tar.gz with an endless name.
const MAKE_ARCHIVES: &str = r"
import gzip, io, sys, tarfile, zipfile
files = [(f'd/{n}<é>.txt', b'x' * (200_000 if n == 0 else 3)) for n in range(int(sys.argv[1]))]
with zipfile.ZipFile('a.zip', 'w') as out:
    for name, data in [('d/', b''), *files]:
        out.writestr(name, data)
for name, mode in [('a.tar', 'w'), ('a.tgz', 'w:gz')]:
    with tarfile.open(name, mode) as out:
        out.addfile(out.gettarinfo('.', 'd'))
        for path, data in files:
            info = tarfile.TarInfo(path)
            info.size = len(data)
            out.addfile(info, io.BytesIO(data))
info = tarfile.TarInfo('x')
info.type, info.size = tarfile.GNUTYPE_LONGNAME, 1 << 32
open('bomb.tgz', 'wb').write(gzip.compress(info.tobuf(tarfile.GNU_FORMAT) + b'a' * (8 << 20)))
";

#[test]
fn metadata_is_replaced_only_in_the_revision_that_was_read() {
    let mut fixture = Fixture::new();
    let headers = [
        ("content-type", "text/plain"),
        ("cache-control", "no-cache"),
        ("x-amz-meta-owner", "sales"),
        ("x-amz-storage-class", "STANDARD_IA"),
        ("x-amz-checksum-crc32", "NSRBwg=="),
        ("x-amz-website-redirect-location", "/b"),
    ];
    fixture.put_with("a", b"abc", &headers);
    let root = fixture.root();
    let details = root.get("buckets/files/object?key=a");
    assert_eq!(details["etag"], "900150983cd24fb0d6963f7d28e17f72");
    assert_eq!(details["checksums"], json!({ "CRC32": "NSRBwg==" }));
    assert_eq!(details["metadata"], json!({ "owner": "sales" }));

    let edit = |headers, metadata| {
        let revision = &details["revision"];
        let body =
            json!({ "key": "a", "revision": revision, "headers": headers, "metadata": metadata });
        root.send("PUT", "buckets/files/metadata", &body)
    };
    for (headers, metadata) in [
        (json!({ "set-cookie": "a" }), json!({})),
        (json!({ "content-type": "a\r\nb: c" }), json!({})),
        (json!({}), json!({ "a b": "c" })),
        (json!({}), json!({ "a": "1", "A": "2" })),
        (json!({}), json!({ "a": "x".repeat(2_048) })),
    ] {
        assert_problem(&edit(headers, metadata), 400, "invalid-metadata");
    }
    let edited =
        json_of(&edit(json!({ "Content-Type": "text/csv" }), json!({ "Team": "hr" })), 200);
    assert_eq!(edited["storageClass"], "STANDARD_IA");
    assert_problem(&edit(json!({}), json!({})), 409, "object-changed");
    let object = fixture.get("a");
    assert_eq!(object.text(), "abc");
    let names = ["content-type", "cache-control", "x-amz-meta-team", "x-amz-meta-owner"];
    assert_eq!(names.map(|name| object.header(name)), [Some("text/csv"), None, Some("hr"), None]);
    assert_eq!(object.header("x-amz-website-redirect-location"), Some("/b"));

    assert_problem(&root.try_get("buckets/files/object?key=b"), 404, "no-such-object");
    let reader = fixture.restricted(&[allow(&["s3:GetObject"], "files/*")]);
    assert_eq!(reader.try_get("buckets/files/object?key=b").status, 403);
    fixture.server.stop();
}

#[test]
fn archives_are_listed_up_to_a_limit() {
    let mut fixture = Fixture::new();
    let list = |key: &str| {
        fixture.put(key, std::fs::read(fixture.directory.path().join(key)).expect("it was made"));
        fixture.root().try_get(&format!("buckets/files/archive?key={key}"))
    };
    for (files, listed, complete) in [("2", 3, true), ("1000", 1_000, false)] {
        let mut python = Command::new("python3");
        python.current_dir(fixture.directory.path()).args(["-c", MAKE_ARCHIVES, files]);
        assert!(python.status().expect("Python runs").success());
        for key in ["a.zip", "a.tar", "a.tgz"] {
            let listing = json_of(&list(key), 200);
            let entries = listing["entries"].as_array().expect("entries");
            assert_eq!((entries.len(), &listing["complete"]), (listed, &json!(complete)), "{key}");
            assert_eq!(entries[0]["directory"], true, "{key}");
            assert_eq!(entries[2], json!({ "name": "d/1<é>.txt", "size": 3, "directory": false }));
        }
    }
    assert_problem(&list("bomb.tgz"), 400, "not-an-archive");
    for body in ["", "PK\u{3}\u{4} and no more", &"text ".repeat(500)] {
        fixture.put("other", body);
        let response = fixture.root().try_get("buckets/files/archive?key=other");
        assert_problem(&response, 400, "not-an-archive");
    }
    fixture.server.stop();
}

#[test]
fn copies_meet_the_conditions_on_storage_class_and_metadata_directive() {
    let fixture = Fixture::versioned();
    fixture.put_with("cold", b"x", &[("x-amz-storage-class", "STANDARD_IA")]);
    fixture.put("plain", "x");
    let deny_if = |key: &str, value: &str| {
        let mut statement = deny(&["s3:PutObject"], "*");
        statement["Condition"] = json!({ "StringEquals": { key: value } });
        statement
    };
    let client = fixture.restricted(&[
        allow(&["s3:*"], "*"),
        deny_if("s3:x-amz-storage-class", "STANDARD_IA"),
        deny_if("s3:x-amz-metadata-directive", "REPLACE"),
    ]);
    let job = client.run(&json!({
        "kind": "copy",
        "selection": { "keys": ["cold", "plain"] },
        "destination": { "bucket": "files", "prefix": "copies/" },
    }));
    assert_eq!([&job["done"], &job["failed"]], [1, 1], "{job}");

    let revision = &client.get("buckets/files/object?key=plain")["revision"];
    let edit = json!({ "key": "plain", "revision": revision, "headers": {}, "metadata": {} });
    assert_eq!(client.send("PUT", "buckets/files/metadata", &edit).status, 403);
    let cold = fixture.get("cold");
    let restore = json!({ "key": "cold", "version": cold.header("x-amz-version-id") });
    assert_eq!(client.send("POST", "buckets/files/restore", &restore).status, 403);
}

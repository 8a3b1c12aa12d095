//! `coffer bucket export` and `import`.

use std::fmt::Write;
use std::process::Command;

use coffer_tests::{Launch, Request, crc32_header, flip_a_byte, pattern};

use super::Site;

const PART_MIN: usize = 5 << 20;

/// Uploads parts with these numbers. With `crc32`, the object gets a composite checksum.
pub(super) fn put_in_parts(site: &Site, path: &str, parts: &[(u16, &[u8])], crc32: bool) {
    let mut create =
        Request::new("POST", path).query("uploads=").header("x-amz-meta-kind", "parts");
    if crc32 {
        create = create.header("x-amz-checksum-algorithm", "CRC32");
    }
    let id = site.server.call(&create.length(0), b"").element("UploadId").expect("an upload");
    let mut list = String::new();
    for (number, data) in parts {
        let query = format!("partNumber={number}&uploadId={id}");
        let mut request = Request::new("PUT", path).query(&query).length(data.len());
        let mut checksum = String::new();
        if crc32 {
            request = request.header("x-amz-checksum-crc32", &crc32_header(data));
            checksum = format!("<ChecksumCRC32>{}</ChecksumCRC32>", crc32_header(data));
        }
        let response = site.server.call(&request, data);
        let etag = response.header("etag").expect("an ETag");
        write!(list, "<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag>{checksum}</Part>")
            .expect("written");
    }
    let body = format!("<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
    let complete = Request::new("POST", path).query(&format!("uploadId={id}")).length(body.len());
    let complete = complete.header("x-coffer-small-parts", "true");
    assert_eq!(site.server.call(&complete, body.as_bytes()).status, 200);
}

/// What a client sees of an object, without the headers that differ between requests and copies.
fn snapshot(site: &Site, path: &str) -> (Vec<(String, String)>, Vec<u8>) {
    let request = Request::new("GET", path).header("x-amz-checksum-mode", "ENABLED");
    let mut response = site.server.call(&request, b"");
    assert_eq!(response.status, 200, "{path}");
    let varies = ["date", "last-modified", "x-amz-request-id", "x-amz-id-2", "x-amz-version-id"];
    response.headers.retain(|(name, _)| !varies.contains(&name.as_str()));
    response.headers.sort();
    (response.headers, response.body)
}

#[test]
fn export_delete_and_import_keep_keys_headers_and_etags() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create photos --versioning");
    let longest = "k".repeat(1_024);
    let keys = ["..", ".", "a/../b", "/lead", "dir/", "%20a%2Bb%25%5C%0A%E2%82%AC%20", &longest];
    for key in keys {
        site.put(&format!("/photos/{key}"), key.as_bytes());
    }
    site.put("/photos/empty", b"");
    site.put("/photos/streamed", &pattern(1, (1 << 20) + 1));
    let described = Request::new("PUT", "/photos/described")
        .header("cache-control", "max-age=60")
        .header("content-disposition", "attachment; filename=\"100% é.txt\"")
        .header("content-encoding", "gzip")
        .header("content-language", "de")
        .header("content-type", "text/plain")
        .header("expires", "Thu, 01 Jan 2032 00:00:00 GMT")
        .header("x-amz-checksum-crc32", &crc32_header(b"text"))
        .header("x-amz-meta-author", "Zoë")
        .header("x-amz-meta-blank", "")
        .header("x-amz-storage-class", "STANDARD_IA");
    assert_eq!(site.server.call(&described.length(4), b"text").status, 200);
    put_in_parts(&site, "/photos/gaps", &[(2, &pattern(2, PART_MIN + 7)), (9, b"end")], false);
    put_in_parts(&site, "/photos/composite", &[(1, b"only part")], true);
    put_in_parts(&site, "/photos/small-parts", &[(1, b"first"), (2, b"second")], true);
    let many_headers = (0..150).fold(Request::new("PUT", "/photos/many-headers"), |request, n| {
        request.header(&format!("x-amz-meta-k{n}"), "v")
    });
    assert_eq!(site.server.call(&many_headers.length(1), b"x").status, 200);
    let others =
        ["empty", "streamed", "described", "gaps", "composite", "small-parts", "many-headers"];
    let paths: Vec<_> = keys.iter().chain(&others).map(|key| format!("/photos/{key}")).collect();
    let before: Vec<_> = paths.iter().map(|path| snapshot(&site, path)).collect();

    let exported = shell.json("bucket export photos photos.tar");
    assert_eq!(exported["objects"], paths.len());
    assert_eq!(exported["notIncluded"][0], "noncurrent versions and delete markers");
    shell.fails("bucket export photos photos.tar", 1, "--overwrite");
    let check = "mkdir x && cd x && tar xf ../photos.tar && sha256sum -c *.sha256 objects/*.sha256";
    let checked = Command::new("sh").args(["-c", check]).current_dir(site.path("")).output();
    assert!(checked.expect("it runs").status.success());

    shell.run("bucket empty photos --yes");
    shell.run("bucket delete photos --yes");
    let imported = shell.json("bucket import photos photos.tar");
    assert_eq!(
        (&imported["objects"], &imported["sha256"]),
        (&exported["objects"], &exported["sha256"])
    );
    for (path, (headers, body)) in paths.iter().zip(before) {
        let (new_headers, new_body) = snapshot(&site, path);
        assert_eq!(new_headers, headers, "{path}");
        assert!(new_body == body, "{path}");
    }
    assert_eq!(shell.json("bucket show photos")["versioning"], "enabled");

    site.put("/photos/empty", b"changed");
    shell.fails("bucket import photos photos.tar", 1, "empty: already exists");
    assert_eq!(shell.run("object download photos/empty -"), "changed");
    let again = shell.json("bucket import photos photos.tar --overwrite");
    assert!(again["objects"] == 1 && again["skipped"] == paths.len() - 1, "{again}");
    site.server.stop();
}

#[test]
fn a_tampered_or_truncated_archive_never_makes_wrong_bytes_visible() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create source");
    let (streamed, part) = (pattern(1, 3 << 19), pattern(2, 1_000));
    site.put("/source/a-small", b"first object");
    site.put("/source/b-streamed", &streamed);
    put_in_parts(&site, "/source/c-parts", &[(1, &part)], false);
    let archive = shell.pipe("bucket export source -", b"", 0).stdout;
    let position = |bytes: &[u8]| memchr::memmem::find(&archive, bytes).expect("in the archive");
    let tampered = |bytes: &[u8]| {
        let mut changed = archive.clone();
        changed[position(bytes)] ^= 1;
        changed
    };

    // A file is verified before anything is created.
    site.write("tampered.tar", tampered(&part));
    shell.fails("bucket import copy tampered.tar", 1, "checksum mismatch in objects/000000003");
    site.write("truncated.tar", &archive[..position(b"manifest.json")]);
    shell.fails("bucket import copy truncated.tar", 1, "truncated");
    site.write("other.txt", "not an archive");
    shell.fails("bucket import copy other.txt --dry-run", 1, "not an archive");
    shell.pipe("bucket show copy", b"", 1);

    // From a pipe, only the objects before the damage arrive.
    let cut = archive[..position(&streamed) + streamed.len()].to_vec();
    for damaged in [tampered(&streamed), tampered(b"b-streamed"), cut] {
        shell.pipe("bucket import copy -", &damaged, 1);
        assert_eq!(shell.keys_in("copy"), ["a-small"]);
    }
    shell.pipe("bucket import copy -", &tampered(&part), 1);
    assert_eq!(shell.keys_in("copy"), ["a-small", "b-streamed"]);
    let uploads = site.server.call(&Request::new("GET", "/copy").query("uploads="), b"");
    assert_eq!(uploads.element("UploadId"), None);

    let resumed = shell.pipe("bucket import copy -", &archive, 0).text();
    assert!(resumed.starts_with("Imported 1 object (1000 B), 2 skipped."), "{resumed}");
    site.server.stop();
}

#[test]
fn an_export_that_cannot_read_an_object_leaves_no_file() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create source");
    site.put("/source/open", b"a");
    site.put("/source/secret", b"b");
    let policy = serde_json::json!({"Statement": [
        {"Effect": "Allow", "Action": "s3:*", "Resource": "*"},
        {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::source/secret"},
    ]});
    site.write("out/policy.json", policy.to_string());
    let limited = site.with_key(&shell.json("key create --policy-file out/policy.json"));
    limited.fails(
        "bucket export source out/all.tar",
        1,
        "cannot export \"secret\": access denied for s3:GetObject",
    );
    assert_eq!(std::fs::read_dir(site.path("out")).expect("read").count(), 1);
    site.put("/source/public/a", b"c");
    let reader = site.with_key(&shell.json("key create --read source/public"));
    assert_eq!(reader.json("bucket export source/public/ out/some.tar")["objects"], 1);
    for line in [
        "bucket export source/public -",
        "object list source/public",
        "object download source/public .",
    ] {
        reader.fails(line, 1, "for the folder, write source/public/");
    }
    site.server.stop();
}

#[test]
fn damaged_objects_do_not_stop_a_download_and_are_repaired_by_an_import() {
    let mut site = Site::start();
    site.root().run("bucket create docs");
    let (large, small) = (pattern(1, 3 << 20), pattern(2, 1_000));
    site.put("/docs/a-large", &large);
    site.put("/docs/b-small", &small);
    site.put("/docs/c-intact", b"intact");
    site.root().run("bucket export docs good.tar");
    site.server.stop();
    flip_a_byte(&site.path("drive"), &large[3_000_000..3_000_064]);
    flip_a_byte(&site.path("drive"), &small[500..564]);
    site.server = Launch::on(&site.path("drive")).start();
    for text in ["a-large", "b-small", "checksum", "damaged"] {
        site.server.announce(text);
    }

    let shell = site.root();
    let rescue = shell.pipe("object download docs rescued", b"", 1);
    assert_eq!(
        rescue.text(),
        "Downloaded 1 object (6 B) to rescued, 2 failed.\n",
        "{}",
        rescue.stderr
    );
    assert!(rescue.stderr.contains("coffer: a-large: "), "{}", rescue.stderr);
    assert_eq!(std::fs::read_dir(site.path("rescued")).expect("read").count(), 1);

    shell.fails("bucket import docs good.tar", 1, "a-large: already exists, but cannot be read");
    assert_eq!(shell.json("bucket import docs good.tar --skip-existing")["skipped"], 3);
    let repaired = shell.json("bucket import docs good.tar --overwrite");
    assert!(repaired["objects"] == 2 && repaired["skipped"] == 1, "{repaired}");
    assert_eq!(shell.json("object download docs repaired")["objects"], 3);
    assert!(site.read("repaired/a-large") == large && site.read("repaired/b-small") == small);
    site.server.stop();
}

#[test]
fn a_repacked_archive_is_imported_if_its_order_and_etags_are_right() {
    let mut site = Site::start();
    let shell = site.root();
    shell.run("bucket create docs");
    site.put("/docs/a", b"exported");
    let exported = shell.pipe("bucket export docs docs.tar.gz", b"", 0);
    assert!(exported.stderr.contains("uncompressed"), "{}", exported.stderr);
    let repack = r#"set -e
        order=$(tar tf - < docs.tar.gz | sed 's|^|./|')
        mkdir x; cd x; tar xf - < ../docs.tar.gz
        tar cf ../pax.tar --format=posix --no-recursion . objects $order
        tar cf ../sorted.tar *
        sed -i 's/"etag":"[0-9a-f]*"/"etag":"00000000000000000000000000000000"/' objects/*.json
        sha256sum objects/*.json objects/*.data > objects/000000001.sha256
        total=$(cat bucket.sha256 objects/*.sha256 | sha256sum | cut -c-64)
        printf '{"objects":1,"bytes":8,"sha256":"%s"}' $total > manifest.json
        tar cf ../wrong-etag.tar $order"#;
    let repacked = Command::new("sh").args(["-c", repack]).current_dir(site.path("")).status();
    assert!(repacked.expect("it runs").success());

    assert_eq!(shell.json("bucket import copy pax.tar")["objects"], 1);
    shell.fails("bucket import copy sorted.tar", 1, "out of order: found manifest.json instead");
    site.put("/docs/a", b"newer");
    shell.fails("bucket import docs wrong-etag.tar --overwrite", 1, "BadDigest");
    assert_eq!(shell.run("object download docs/a -"), "newer");
    site.server.stop();
}

//! Damage that no client has met: the store tells of it, and a backup mends it.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;

use coffer_tests::{files_in, pattern};

use crate::backup::{Site, flip, until};

/// In the log lines of the scrub, and of compaction, which may meet the same bytes.
const DAMAGE: &str = "damaged";

/// Changes a byte of these, wherever the drive has them.
fn rot(site: &Site, bytes: &[u8]) {
    // Compaction may copy them meanwhile, so search until none are left.
    let mut has_changed = true;
    while has_changed {
        has_changed = false;
        for path in files_in(&site.at("data/seg")) {
            let Ok(file) = File::options().write(true).open(&path) else { continue };
            if let Some(at) = memchr::memmem::find(&fs::read(&path).unwrap_or_default(), bytes) {
                file.write_all_at(&[!bytes[0]], at as u64).expect("written");
                has_changed = true;
            }
        }
    }
}

#[test]
fn the_scrub_names_rot_and_the_backup_mends_it() {
    let mut site = Site::new();
    site.server.announce(DAMAGE);
    site.server.create_bucket("bucket");
    let objects = [("small", 3_000), ("beside", 3_001), ("large", 900_000)];
    let [small, _, large] = objects.map(|(key, len)| {
        let bytes = pattern(len as u64, len);
        site.ok("PUT", &format!("/bucket/{key}"), &bytes);
        bytes
    });
    site.run("status", 0, "Last scrub:   Never");
    site.run("backup create b", 0, "");
    let status = site.json("scrub --json");
    assert!(status["healthy"] == true && status["scrub"]["last"]["done"] == 906_001, "{status}");
    assert!(site.server.figure("coffer_scrub_last_timestamp_seconds") > 0);

    rot(&site, &small[2_900..]);
    rot(&site, &large[899_900..]);
    let said = site.run("scrub", 3, "corrupt extents: 2");
    assert!(said.contains("bucket/small") && said.contains("bucket/large"), "{said}");
    site.run("status --json", 3, "\"healthy\":false");
    site.ok("DELETE", "/bucket/small", b"");
    let said = site.run("restore b --bucket bucket", 0, "Objects restored: 1");
    assert!(said.contains("Unreadable versions repaired: 1"), "{said}");
    assert_eq!(site.ok("GET", "/bucket/large", b"").body, large);
    site.run("scrub", 0, "corrupt extents: 0");
    site.run("audit list", 0, "coffer:BeginScrub");
}

#[test]
fn a_store_that_was_restored_with_a_loss_says_what_it_lacks() {
    let mut site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    flip(&site.largest("b/packs"));
    site.run("restore b back --store-key-file KEY --accept-loss", 3, "");
    site.serve("back");
    site.server.announce(DAMAGE);
    until(|| site.server.figure("coffer_damaged") == 1);
    site.run("status", 3, "photos/parts");
}

#[test]
fn a_scrub_takes_back_what_is_intact_again() {
    let mut site = Site::new();
    site.server.announce(DAMAGE);
    site.server.create_bucket("bucket");
    let mut bytes = pattern(1, 3_000);
    site.ok("PUT", "/bucket/key", &bytes);
    for code in [3, 0, 3] {
        rot(&site, &bytes);
        bytes[0] = !bytes[0];
        site.run("scrub", code, "");
    }
}

#[test]
fn an_upload_with_a_damaged_part_is_named_and_not_completed() {
    let mut site = Site::new();
    site.server.announce(DAMAGE);
    site.server.create_bucket("bucket");
    let upload = site.ok("POST", "/bucket/key?uploads=", b"").element("UploadId").expect("an id");
    let (part, bytes) = (format!("/bucket/key?partNumber=1&uploadId={upload}"), pattern(1, 99_000));
    let etag = site.ok("PUT", &part, &bytes).header("etag").expect("a tag").to_owned();
    rot(&site, &bytes[..100]);
    let named = format!("bucket/key (part 1 of the open upload {upload})");
    site.run("scrub", 3, &named);
    site.server.stop();
    site.run("store check data", 3, &named);

    site.serve("data");
    site.server.announce(DAMAGE);
    until(|| site.server.figure("coffer_damaged") == 1);
    let list = format!("<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>");
    let list = format!("<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
    let complete = || site.ask("POST", &format!("/bucket/key?uploadId={upload}"), list.as_bytes());
    assert_eq!(complete().element("Code").as_deref(), Some("InvalidPart"));
    site.ok("PUT", &part, &bytes);
    assert_eq!(complete().status, 200);
    until(|| site.server.figure("coffer_damaged") == 0);
}

#[test]
fn a_damaged_backup_stays_if_it_has_the_last_copy_of_an_object() {
    let mut site = Site::with(|_| "backup.keep = 1".to_owned());
    site.server.announce(DAMAGE);
    site.server.create_bucket("bucket");
    let rare = pattern(1, 3_000);
    site.ok("PUT", "/bucket/rare", &rare);
    site.ok("PUT", "/bucket/other", &pattern(2, 50_000));
    site.run("backup create b", 0, "");
    flip(&site.largest("b/packs"));
    rot(&site, &rare);
    site.run("backup verify", 3, "");
    site.run("backup create", 3, "It is missing objects");
    site.run("restore b --number 1 --bucket bucket --prefix rare --as again", 0, "");
    assert_eq!(site.ok("GET", "/again/rare", b"").body, rare);
}

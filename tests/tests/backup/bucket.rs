//! A bucket, or a part of it, comes back into the running store.

use std::time::Duration;
use std::{fs, thread};

use coffer_tests::{Keys, manage, pattern};
use serde_json::json;

use crate::backup::whole::{reader, status_at};
use crate::backup::{Site, flip};

const NO_RULES: &str = "NoSuchLifecycleConfiguration";

#[test]
fn a_bucket_that_was_deleted_comes_back_while_clients_write() {
    let mut site = Site::new().with_photos();
    let photos = site.photos_in("photos");
    site.server.create_bucket("other");
    site.run("backup create b", 0, "");
    let listed = site.run("backup list", 0, "");
    let row: Vec<_> = listed.lines().nth(1).expect("a backup").split_whitespace().collect();
    let time = format!("{}T{}Z", row[1], row[2]);
    site.run("bucket empty photos --yes", 0, "");
    site.ok("DELETE", "/photos", b"");
    thread::sleep(Duration::from_secs(1));
    site.run("backup create b", 0, "");
    site.run("restore b --bucket photos", 1, "backup 2 has no bucket photos");
    site.run("restore b --bucket photos --at 2001-01-01", 1, "no such backup");

    let line = format!("restore b --bucket photos --at {time}");
    let written = thread::scope(|scope| {
        let restore = scope.spawn(|| site.run(&line, 0, &format!("{time}. Objects restored: 5.")));
        let numbers = (0..).take_while(|_| !restore.is_finished());
        let paths = numbers.flat_map(|n| ["other", "photos"].map(|it| format!("/{it}/new/{n}")));
        paths.filter(|path| site.ask("PUT", path, b"new").status == 200).collect::<Vec<_>>()
    });
    site.server.kill();
    site.serve("data");
    assert_eq!(site.photos_in("photos"), photos);
    assert!(
        written.iter().all(|path| site.ok("GET", path, b"").text() == "new") && !written.is_empty()
    );
    let versions = site.ok("GET", "/photos?versions=", b"").text();
    assert_eq!(["a/small<", "<DeleteMarker>"].map(|it| versions.matches(it).count()), [2, 1]);
    assert_eq!(site.ask("PUT", "/photos/closed/x", b"").status, 403, "the policy is back");
    site.run("audit list --action RestoreBucket", 0, "bucket/photos");
    site.server.stop();
    site.run("store check data", 0, "No problems found");
}

#[test]
fn nothing_that_is_there_is_replaced() {
    let site = Site::new().with_photos();
    let photos = site.photos_in("photos");
    site.run("backup create b", 0, "");
    site.ok("PUT", "/photos/a/small", b"newer");
    site.ok("DELETE", "/photos/b/large", b"");
    site.run(
        "restore b --bucket photos",
        0,
        ": 1. Already present: 3. Skipped because they changed since: 1",
    );
    assert_eq!(site.ok("GET", "/photos/a/small", b"").text(), "newer");
    assert_eq!(site.seen("/photos/b/large"), photos[2]);

    site.run("restore b --bucket photos --prefix a/ --as before", 0, ": 2.");
    assert_eq!(site.seen("/before/a/small"), photos[0]);
    assert_eq!(site.ask("GET", "/before/parts", b"").status, 404);
    site.run("restore b --bucket photos --as before", 0, ": 3. Already present: 2.");
    assert_eq!(site.photos_in("before"), photos);
}

#[test]
fn a_restored_bucket_has_its_quota_even_if_it_held_more() {
    let site = Site::new().with_photos();
    for (copy, quota) in [("under", 10 << 20), ("over", 1_000)] {
        site.run(&format!("bucket quota set photos {quota}"), 0, "");
        site.run("backup create b", 0, "");
        site.run(&format!("restore b --bucket photos --as {copy}"), 0, "Objects restored: 5.");
        site.run(&format!("bucket quota show {copy} --json"), 0, &format!(r#""bytes":{quota},"#));
    }

    // It also has it while the restore is unfinished. Opening a link to itself fails the restore.
    site.shell("mv b/packs hidden && ln -s packs b/packs");
    site.run("restore b --bucket photos --as late", 1, "the target cannot be used");
    site.run("bucket quota show late --json", 0, r#""bytes":1000,"#);
    site.shell("rm b/packs && mv hidden b/packs");
    site.run("restore b --bucket photos --as late", 0, "");
    assert_eq!(site.photos_in("late"), site.photos_in("photos"));
}

#[test]
fn what_was_rolled_back_since_the_backup_stays_so() {
    let site = Site::new().with_photos();
    let bad = [site.ok("PUT", "/photos/a/small", b"bad"), site.ok("DELETE", "/photos/parts", b"")];
    site.run("backup create b", 0, "");
    for (key, version) in ["a/small", "parts"].into_iter().zip(bad) {
        let id = version.header("x-amz-version-id").expect("an id");
        site.ok("DELETE", &format!("/photos/{key}?versionId={id}"), b"");
    }
    let photos = site.photos_in("photos");
    site.run("restore b --bucket photos", 0, "Objects restored: 0.");
    assert_eq!(site.photos_in("photos"), photos);
}

#[test]
fn a_bucket_that_exists_keeps_its_settings_and_that_is_said() {
    let mut site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    site.run("bucket empty photos --yes", 0, "");
    site.ok("DELETE", "/photos", b"");
    site.server.create_bucket("photos");
    site.server.announce("No objects match");
    site.run("restore b --bucket photos --prefix a/", 0, "policy of the backup is not in effect");
    assert_eq!(site.ask("GET", "/photos?policy=", b"").status, 404);
    site.server.create_bucket("plain");
    site.ok("PUT", "/plain/its-own", b"");
    site.server.announce("may admit more");
    site.run("restore b --bucket photos --as plain", 1, "may admit more");
    site.run("restore b --bucket photos --as copy --prefix none", 1, "No objects match");
    assert_eq!(site.ask("HEAD", "/copy", b"").status, 404);
    site.run("restore b --bucket photos --as copy --prefix a/", 0, "");
    let closed = site.ok("GET", "/copy?policy=", b"").text().replace(":::copy", ":::plain");
    site.ok("PUT", "/plain?policy=", closed.as_bytes());
    site.run("restore b --bucket photos --as plain", 0, "Versions not restored: 2");
}

#[test]
fn a_newer_backup_does_not_hide_what_was_rescued_from_an_older_one() {
    let site = Site::new().with_photos();
    let photos = site.photos_in("photos");
    site.run("backup create b", 0, "");
    site.ok("PUT", "/photos/a/small", b"bad");
    site.ok("DELETE", "/photos/parts", b"");
    site.run("backup create b", 0, "");
    site.run("restore b --number 1 --bucket photos --as rescue", 0, "");
    site.run("restore b --bucket photos --as rescue", 0, "because they changed since: 2");
    assert_eq!(site.photos_in("rescue"), photos);

    // The same holds in the bucket itself.
    site.run("bucket empty photos --yes", 0, "");
    site.run("restore b --number 1 --bucket photos", 0, "");
    site.run("restore b --bucket photos", 0, "because they changed since: 2");
    assert_eq!(site.photos_in("photos"), photos);
}

#[test]
fn a_newer_backup_only_finishes_what_a_damaged_restore_has_begun() {
    let site = Site::new().with_photos();
    site.ok("PUT", "/photos/history", b"old");
    site.ok("PUT", "/photos/history", &pattern(2, 8 << 20));
    let (small, history) = (site.seen("/photos/a/small"), site.seen("/photos/history"));
    site.run("backup create b", 0, "");
    // The middle of the pack is in the largest version.
    let pack = site.largest("b/packs");
    site.ok("PUT", "/photos/a/small", b"bad");
    site.ok("PUT", "/photos/history", b"bad");
    site.run("backup create b", 0, "");
    flip(&pack);
    site.run("restore b --number 1 --bucket photos --as rescue", 3, "including [\"history\"]");
    flip(&pack);
    site.run("restore b --bucket photos --as rescue", 0, "because they changed since: 1");
    assert_eq!([site.seen("/rescue/a/small"), site.seen("/rescue/history")], [small, history]);
}

#[test]
fn a_restore_that_failed_after_it_created_its_bucket_still_gives_it_its_settings() {
    let site = Site::new();
    site.server.create_bucket("logs");
    site.run("bucket lifecycle add logs --expire-days 4321 --yes", 0, "");
    site.run("backup create b", 0, "");
    site.ok("DELETE", "/logs", b"");
    // The rules are read only after the bucket was created.
    let manifest = fs::read(site.largest("b/backups")).expect("ours");
    let table = memchr::memmem::find(&manifest, b"lifecycle_due").expect("their table");
    let hex: Vec<_> = manifest[table..].iter().map(|byte| format!("{byte:02x}")).collect();
    let mut files = hex.windows(32).map(|hash| site.at("b/rows").join(hash.concat()));
    let rules = files.find(|file| file.exists()).expect("its file");
    flip(&rules);
    site.run("restore b --bucket logs", 1, "missing or damaged");
    assert_eq!(site.ask("GET", "/logs?lifecycle=", b"").element("Code").as_deref(), Some(NO_RULES));
    flip(&rules);
    site.run("restore b --bucket logs", 0, "");
    assert!(site.ok("GET", "/logs?lifecycle=", b"").text().contains("4321"));

    // From then on the bucket keeps its own.
    site.ok("DELETE", "/logs?lifecycle=", b"");
    site.run("restore b --bucket logs", 0, "");
    assert_eq!(site.ask("GET", "/logs?lifecycle=", b"").element("Code").as_deref(), Some(NO_RULES));
}

#[test]
fn a_copy_is_closed_to_all_but_the_restoring_user_and_root() {
    let mut site = Site::new().with_photos();
    let (root, anna) = (site.server.keys.clone(), reader(&site));
    let operator = json!({ "name": "operator", "policies": ["administrator"] }).to_string();
    assert_eq!(manage(&site.server, &root, "POST", "/api/v1/users", &operator).status, 201);
    let operator = Keys::made(&site.server, &json!({ "user": "operator" }));
    site.run("backup create b", 0, "");
    site.server.keys = operator.clone();
    site.run("restore b --bucket photos --as copy", 0, "Only you and the root account");
    site.server.keys = root.clone();
    let reads = |keys| status_at(&site, keys, "GET", "/copy/a/small");
    assert_eq!([&root, &operator, &anna].map(reads), [200, 200, 403]);
    assert_eq!(status_at(&site, &anna, "GET", "/copy"), 403);
    site.ok("DELETE", "/copy?policy=", b"");
    assert_eq!(reads(&anna), 200);
}

#[test]
fn a_bucket_from_another_store_gets_its_default_key_although_no_object_uses_it() {
    let (site, other) = (Site::new(), Site::new());
    site.server.create_bucket("vault");
    site.run("kms create payroll", 0, "");
    let rule = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
        <SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>payroll</KMSMasterKeyID>\
        </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
    site.ok("PUT", "/vault?encryption=", rule.as_bytes());
    let (target, words) = (site.at("b"), site.at("words"));
    fs::write(&words, "twelve letters or more").expect("ours");
    site.run("backup create b --passphrase-file words", 0, "");
    let (target, words) = (target.display(), words.display());
    other.run(&format!("restore {target} --bucket vault --passphrase-file {words}"), 0, "");
    let put = other.ok("PUT", "/vault/new", b"new");
    assert_eq!(put.header("x-amz-server-side-encryption"), Some("aws:kms"));
}

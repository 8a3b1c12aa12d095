//! Space and open files of a store with several drives.

use std::fs;
use std::process::Command;

use coffer_tests::{Keys, Launch, Visitor, manage, pattern, plain_get};
use serde_json::json;

use super::Site;

/// Small file systems in memory, mounted in a directory until this is dropped.
struct Volumes(Vec<std::path::PathBuf>);

impl Volumes {
    /// `None` if this user may not mount.
    fn mount(folder: &tempfile::TempDir, sizes: &[(&str, u32)]) -> Option<Self> {
        let mut mounted = Self(Vec::new());
        for (name, mebibytes) in sizes {
            let path = folder.path().join(name);
            fs::create_dir(&path).expect("ours");
            let mut mount = Command::new("mount");
            mount.args(["-t", "tmpfs", "-o", &format!("size={mebibytes}m"), "none"]).arg(&path);
            if !mount.output().is_ok_and(|output| output.status.success()) {
                coffer_tests::skip("this user cannot mount file systems");
                return None;
            }
            mounted.0.push(path);
        }
        Some(mounted)
    }
}

impl Drop for Volumes {
    fn drop(&mut self) {
        // Lazily, because the server may still run.
        let _ = Command::new("umount").arg("--lazy").args(&self.0).output();
    }
}

/// Fills three small drives, and adds two large ones.
fn grown_when_full() -> Option<(Site, Volumes)> {
    let folder = tempfile::tempdir().expect("a directory");
    let volumes =
        Volumes::mount(&folder, &[("a", 80), ("b", 80), ("c", 80), ("d", 400), ("e", 400)])?;
    let mut site = Site::within(folder, "a b c", "");
    expect_rejections(&mut site);
    let stored = (0..300).take_while(|number| accepts(&site, &format!("old{number}"))).count();
    assert!((50..200).contains(&stored), "{stored}");
    let health = plain_get(site.server.management, "/healthz").expect("a response").json();
    // Writes to drives that fill up can start a recount, which fails one more check while it runs.
    let expected = if health["protection"]["safe"] == true {
        json!(["free_space", "writes"])
    } else {
        json!(["redundancy", "free_space", "writes"])
    };
    assert_eq!(health["failing_checks"], expected, "{health}");
    site.run("drive add d", 0, "");
    site.run("drive add e", 0, "parity stays at 1");
    Some((site, volumes))
}

/// Besides "full": an upload that loses its shards to drives that fill up is told to try again.
fn expect_rejections(site: &mut Site) {
    site.server.announce("full");
    site.server.announce("SlowDown");
}

/// Retries after `SlowDown`, as clients do: it does not mean that the store is full.
fn accepts(site: &Site, key: &str) -> bool {
    let mut statuses = (0..5).map(|_| site.ask("PUT", key, &vec![7; 1 << 20]).status);
    statuses.find(|status| *status != 503) == Some(200)
}

#[test]
fn the_overview_and_the_drives_report_the_same_figures() {
    let site = Site::on("a b c d");
    site.until(|status| status["safe"] == true);
    assert!(accepts(&site, "written-after-the-count"));
    let get = |path| manage(&site.server, &site.server.keys, "GET", path, "").json();
    let (overview, drives) = (get("/api/v1/overview"), get("/api/v1/drives"));
    assert_eq!(drives["redundancy"]["full"]["objects"], 1, "{drives}");
    assert_eq!(drives["redundancy"]["full"]["bytes"], overview["stored"]["bytes"]);
    // With two data and two parity shards, at most half of the raw space is usable. The margin is
    // for other tests, which write to the same file system.
    let figure = |name: &str| overview["drive"][name].as_u64().expect(name);
    assert!((1..figure("available") / 3 * 2).contains(&figure("usable")), "{overview}");
}

#[test]
fn large_drives_added_to_full_ones_give_space() {
    let Some((mut site, _volumes)) = grown_when_full() else { return };
    // More than would fit with parity 2.
    for number in 0..150 {
        let key = format!("new{number}");
        assert!((0..5).any(|_| accepts(&site, &key)), "{key}");
    }
    site.server.stop();
    site.serve("a b c d e");
    expect_rejections(&mut site);
    let status = site.until_healthy(5);
    assert_eq!((&status["parity"], &status["sharedDevices"]), (&json!(1), &json!([])));
    site.run("bucket empty bucket --yes", 0, "");
    site.until(|status| status["parity"] == 2 && status["healthy"] == true);
}

#[test]
fn a_full_store_reaches_the_parity_that_is_asked_for_by_moving_shards_first() {
    let Some((mut site, _volumes)) = grown_when_full() else { return };
    site.server.stop();
    "parity = 2".clone_into(&mut site.settings);
    site.serve("a b c d e");
    expect_rejections(&mut site);
    assert_eq!(site.until_healthy(5)["parity"], 2);
    site.until(|_| accepts(&site, "new"));
    assert!(site.ask("GET", "old0", b"").body == vec![7; 1 << 20], "other bytes");
}

/// Small objects of a full store can be in the segments that are reserved for its log. Whether they
/// are is a matter of chance, so this backup is sized to need one such segment on each small drive.
#[test]
fn a_full_store_is_restored_to_unequal_drives_and_can_be_emptied() {
    let folder = tempfile::tempdir().expect("a directory");
    let sizes = [("x", 56), ("y", 100), ("z", 56)];
    let Some(_volumes) = Volumes::mount(&folder, &sizes) else { return };
    let mut site = Site::within(folder, "a", "");
    assert!((0..80).all(|number| accepts(&site, &format!("old{number}"))));
    site.run("backup create saved", 0, "");
    site.server.stop();
    site.run("restore saved x y z --store-key-file a/store.key", 0, "");
    site.serve("x y z");
    expect_rejections(&mut site);
    assert!(site.ask("GET", "old0", b"").body == vec![7; 1 << 20], "other bytes");
    site.run("bucket empty bucket --yes", 0, "");
    site.until(|_| accepts(&site, "new"));
}

#[test]
fn a_backup_that_fits_only_with_one_parity_shard_is_restored_with_one() {
    let folder = tempfile::tempdir().expect("a directory");
    let sizes = [("r1", 60), ("r2", 60), ("r3", 60), ("r4", 200)];
    let Some(_volumes) = Volumes::mount(&folder, &sizes) else { return };
    let mut site = Site::within(folder, "a", "");
    assert!((0..100).all(|number| accepts(&site, &format!("old{number}"))));
    site.run("backup create saved", 0, "");
    site.server.stop();
    site.run("restore saved r{1...4} --store-key-file a/store.key", 0, "the store has parity 1");
    site.serve("r1");
    let status = site.until_healthy(4);
    assert_eq!((&status["parity"], &status["withheldParity"]), (&json!(1), &json!(2)));
}

#[test]
fn drives_on_one_device_are_reported_and_their_space_is_counted_once() {
    let site = Site::on("a b c");
    let status = site.until_healthy(3);
    assert_eq!(status["sharedDevices"], json!([[0, 1, 2]]));
    site.run("status", 0, "drives share a device (0, 1, 2), so the failure of one disk loses data");
    assert!(site.server.log().contains("drives share a device"));
    let figure = |value: &serde_json::Value| value.as_u64().expect("a number");
    let drive = &status["drives"][0];
    assert_eq!(site.server.figure("coffer_drive_total_bytes"), figure(&drive["total"]));
    // Two data shards and one parity shard; other programs use the disk, too.
    assert!(figure(&status["usable"]) < figure(&drive["available"]) / 4 * 3, "{status}");
}

#[test]
fn added_drives_share_the_budget_of_open_files() {
    let mut site = Site::on("d0");
    site.server.stop();
    let launch = Launch { open_files: Some(128), ..Launch::on(&site.at("d0")) };
    site.server = launch.configured("limits.connections = 8").start();
    for number in 1..4 {
        site.shell(&format!("mkdir d{number}"));
        site.run(&format!("drive add d{number}"), 0, "");
    }
    let content = pattern(1, 4 << 20);
    for number in 0..40 {
        assert_eq!(site.ask("PUT", &number.to_string(), &content).status, 200);
    }
    let segments =
        site.open_files().filter(|path| path.extension().is_some_and(|it| it == "seg")).count();
    // A quarter of the limit, and one on each drive that is being prepared.
    assert!(segments <= 32 + 4, "{segments} segments are open");
}

#[test]
fn access_can_be_taken_away_on_a_full_drive() {
    const PASSWORD: &str = "correct horse battery";
    let folder = tempfile::tempdir().expect("a directory");
    let Some(_volumes) = Volumes::mount(&folder, &[("a", 96)]) else { return };
    let mut site = Site::within(folder, "a", "");
    expect_rejections(&mut site);
    let api = |method: &str, path: &str, body: &str| {
        manage(&site.server, &site.server.keys, method, &format!("/api/v1/{path}"), body)
    };
    let user = json!({"name": "member", "password": PASSWORD, "policies": ["readwrite"]});
    assert_eq!(api("POST", "users", &user.to_string()).status, 201);
    let key = Keys::made(&site.server, &json!({"user": "member"}));
    let key = format!("access-keys/{}", key.access);
    Visitor::signed_in(&site.server, "member", PASSWORD);
    let sessions = api("GET", "sessions", "").json();
    let session = format!("sessions/{}", sessions["sessions"][0]["id"].as_str().expect("an ID"));
    let terms = |active: bool| {
        json!({"active": active, "about": "", "ends": null, "policy": null}).to_string()
    };

    site.run("kms create payroll", 0, "");
    assert_eq!(site.ask("PUT", "tagged", b"data").status, 200);
    site.run("object tags set bucket/tagged public=yes", 0, "");

    assert!((0..100).any(|number| !accepts(&site, &format!("object{number}"))));
    // A rejected upload releases its space. This file keeps the drive full.
    fs::write(site.at("a").join("filler"), vec![1; 4 << 20]).expect("the reserve has room");
    // Small objects and ordinary changes go to the log, which has room of its own to fill.
    let rejects_changes = |number: usize| {
        let body = pattern(number as u64, 60 << 10);
        site.ask("PUT", &format!("small{number}"), &body).status != 200
            && api("PUT", &key, &terms(true)).status >= 500
    };
    assert!((0..1_000).any(rejects_changes), "ordinary changes are still accepted");

    let disabled = json!({"active": false, "groups": [], "policies": ["readwrite"]});
    for (method, path, body) in [
        ("PUT", key.as_str(), terms(false)),
        ("DELETE", &key, String::new()),
        ("DELETE", &session, String::new()),
        ("PUT", "users/member", disabled.to_string()),
        ("DELETE", "users/member", String::new()),
    ] {
        let response = api(method, path, &body);
        assert!(response.status < 300, "{method} {path}: {}", response.text());
    }
    for line in
        ["kms disable payroll --yes", "kms enable payroll", "object tags delete bucket/tagged"]
    {
        site.run(line, 0, "");
    }
}

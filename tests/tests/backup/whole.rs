//! The whole store comes back.

use std::process::Stdio;
use std::sync::Mutex;
use std::time::Duration;
use std::{fs, thread};

use coffer_tests::{
    Keys, Launch, Request, Signer, Visitor, bytes_in, flip_a_byte, manage, pattern,
};
use serde_json::json;

use crate::backup::{Site, until};

/// The key of a user who may only read.
pub(super) fn reader(site: &Site) -> Keys {
    let anna = json!({ "name": "anna", "policies": ["readonly"] }).to_string();
    let made = manage(&site.server, &site.server.keys, "POST", "/api/v1/users", &anna);
    assert_eq!(made.status, 201, "{}", made.text());
    Keys::made(&site.server, &json!({ "user": "anna" }))
}

fn status_for(site: &Site, keys: &Keys, method: &str) -> u16 {
    status_at(site, keys, method, "/photos/a/small")
}

pub(super) fn status_at(site: &Site, keys: &Keys, method: &str, path: &str) -> u16 {
    let (mut connection, signer) =
        (site.server.connect(), Signer::new(keys, &site.server.s3.to_string()));
    connection.send(&signer.head(&Request::new(method, path))).expect("it is taken");
    connection.receive().expect("an answer").status
}

fn drill(target: &str) {
    let mut site = Site::new().with_photos();
    let (photos, anna, root) = (site.photos_in("photos"), reader(&site), site.server.keys.clone());
    site.server.create_bucket("churn");
    let acknowledged = Mutex::new(Vec::new());
    let so_far = || acknowledged.lock().expect("no panic").clone();
    let before: Vec<(String, String)> = thread::scope(|scope| {
        let backup = scope.spawn(|| {
            until(|| so_far().len() >= 100);
            let before = so_far();
            site.run(&format!("backup create {target}"), 0, "Backup 1 of");
            before
        });
        for number in (0..).take_while(|_| !backup.is_finished()) {
            let body = pattern(number, if number % 10 == 0 { 200_000 } else { 3_000 });
            site.ok("PUT", &format!("/churn/{}", number % 7), &body);
            let path = format!("/photos/load/{}", number % 40);
            let put = site.ok("PUT", &path, &body);
            let version =
                format!("{path}?versionId={}", put.header("x-amz-version-id").expect("an id"));
            let seen = site.seen(&version);
            acknowledged.lock().expect("no panic").push((version, seen));
        }
        backup.join().expect("the backup")
    });
    let later = site.ok("PUT", "/photos/later", b"not in the backup");
    site.server.kill();
    fs::remove_dir_all(site.at("data")).expect("ours");

    site.run(&format!("backup verify {target}"), 0, "All backups are intact (1)");
    site.run(&format!("restore {target} data"), 2, "--store-key-file");
    site.run(&format!("restore {target} data --store-key-file KEY"), 0, "coffer serve data");
    site.serve("data");
    assert_eq!((site.photos_in("photos"), &site.server.keys.secret), (photos, &root.secret));
    for (version, seen) in before {
        assert_eq!(site.seen(&version), seen, "{version}");
    }
    assert_eq!([status_for(&site, &anna, "GET"), status_for(&site, &anna, "DELETE")], [200, 403]);
    assert_eq!(site.ask("PUT", "/photos/closed/x", b"").status, 403);
    assert_eq!(site.ask("GET", "/photos/later", b"").status, 404);
    let next = site.ok("PUT", "/photos/later", b"ids of the lost store are not given again");
    assert!(next.header("x-amz-version-id") > later.header("x-amz-version-id"));

    // It knows its target and the way there, and copies nothing twice.
    site.run("backup create", 1, "--take-over");
    site.run("backup create --take-over", 0, "Backup 2 of");
    assert!(site.json("backup list --json")["backups"][0]["written"].as_u64() < Some(200_000));
    site.server.stop();
    site.run("store check data", 0, "No problems found");
}

#[test]
fn a_store_under_load_comes_back_from_a_folder() {
    drill("b");
}

#[test]
fn a_store_under_load_comes_back_from_another_coffer() {
    let far = Site::new();
    drill(&format!("s3://far/of/us {}", far.as_remote()));
}

#[test]
fn secrets_come_back_only_with_their_key() {
    let mut site = Site::new().with_photos();
    let (photos, anna, root) = (site.photos_in("photos"), reader(&site), site.server.keys.clone());
    fs::write(site.at("words"), "twelve letters or more\n").expect("ours");
    fs::write(site.at("wrong"), "ab".repeat(32)).expect("ours");
    let console = Visitor::signed_in(&site.server, &root.access, &root.secret);
    site.run("backup create b", 0, "without the store key");
    site.run("backup create b --passphrase-file words", 0, "with the store key");
    site.run("backup create b", 0, "with the store key");
    site.server.stop();

    site.run("restore b one", 2, "--passphrase-file");
    site.run("restore b one --store-key-file wrong", 2, "not the store key");
    site.run("restore b one --passphrase-file wrong", 1, "does not open");
    assert!(!site.at("one").exists());
    site.run("restore b one --passphrase-file words", 0, "Backup 3 of");
    site.serve("one");
    assert_eq!(status_for(&site, &anna, "GET"), 200);
    let console = Visitor::console(&site.server).with("cookie", console.cookie());
    assert_eq!(console.ask("GET", "/api/v1/me", "").status, 401, "sessions are not restored");

    let said = site.run("restore b two --without-store-key", 0, "user anna of account root");
    assert!(said.contains("readonly") && said.contains(&anna.access), "{said}");
    assert!(said.contains("Targets were not restored"), "{said}");
    site.serve("two");
    assert_eq!(site.photos_in("photos"), photos);
    assert_eq!([status_for(&site, &anna, "GET"), status_for(&site, &root, "GET")], [403, 403]);
}

/// Kills a restore of the first backup right after its commit point.
fn restore_and_kill(site: &Site, drive: &str) {
    let mut command = site.command(&format!("restore b {drive} --number 1 --store-key-file KEY"));
    let mut restore = command.stdout(Stdio::null()).spawn().expect("it starts");
    let has = |name: &str| site.at(drive).join(name).exists();
    while restore.try_wait().expect("ours").is_none()
        && (!has("drive.id") || has("restore.unfinished"))
    {
        thread::sleep(Duration::from_millis(1));
    }
    restore.kill().expect("ours");
    restore.wait().expect("ours");
}

#[test]
fn an_older_backup_does_not_bring_back_what_a_later_one_shows_as_revoked() {
    let mut site = Site::new();
    site.server.create_bucket("photos");
    site.ok("PUT", "/photos/a/small", b"small");
    let (root, leaked) = (site.server.keys.clone(), reader(&site));
    let [deleted, kept] = [(); 2].map(|()| Keys::made(&site.server, &json!({ "user": "anna" })));
    fs::write(site.at("words"), "twelve letters or more").expect("ours");
    fs::write(site.at("other"), "thirteen letters or more").expect("ours");
    site.run("user create bert --password-file words", 0, "");
    site.run("user create carl --password-file words", 0, "");
    site.run("share create photos/a/small", 0, "");
    site.run("role create deploy --trust-user anna", 0, "");
    site.run("backup create b", 0, "");
    site.run("role revoke-sessions deploy", 0, "");
    site.run(&format!("key disable {}", leaked.access), 0, "");
    site.run(&format!("key delete {} --yes", deleted.access), 0, "");
    site.run("user set-password bert --password-file other", 0, "");
    site.run("user delete carl --yes", 0, "");
    let share =
        site.json("share list --json")["shares"][0]["id"].as_str().expect("an ID").to_owned();
    site.run(&format!("share delete {share} --yes"), 0, "");
    let (access, secret) =
        ("LATERROOTKEY00000001".to_owned(), "a".repeat(20) + "bcdefghij0123456789Z");
    fs::write(site.at("root"), format!("{access}:{secret}")).expect("ours");
    site.run("root-key rotate --new-key-file root --overlap 0s --yes", 0, "");
    site.server.keys = Keys { access, secret };
    site.run("backup create b", 0, "");
    site.server.stop();

    let said = site.run("restore b old --number 1 --store-key-file KEY", 0, "revoke them again");
    let link = format!("share link {share}: deleted");
    for line in ["bert of account root: password removed", "carl of account root: disabled", &link]
    {
        assert!(said.contains(line) && !said.contains("anna"), "{said}");
    }
    assert!(said.contains("role deploy: sessions revoked"), "{said}");
    let mut outdated = Launch { keys: Some(root.clone()), ..Launch::on(&site.at("old")) }.start();
    outdated.announce("rotated out");
    assert_eq!(outdated.call(&Request::new("GET", "/photos/a/small"), b"").status, 403);
    outdated.stop();
    assert!(site.at("old/credentials").exists(), "the generated root key is in no file");
    site.serve("old");
    let all = [&root, &leaked, &deleted, &kept];
    assert_eq!(all.map(|keys| status_for(&site, keys, "GET")), [403, 403, 403, 200]);
    assert!(!site.run("share list --json", 0, "").contains(&share));
    site.run(&format!("key enable {}", deleted.access), 0, "");
    assert_eq!(status_for(&site, &deleted, "GET"), 200);

    restore_and_kill(&site, "killed");
    site.serve("killed");
    assert_eq!(all.map(|keys| status_for(&site, keys, "GET")), [403, 403, 403, 200]);

    site.run("restore b exact --number 1 --store-key-file KEY --keep-revoked", 0, "");
    site.serve("exact");
    assert_eq!(all.map(|keys| status_for(&site, keys, "GET")), [200; 4]);
}

#[test]
fn an_older_backup_does_not_lift_later_restrictions() {
    let mut site = Site::new();
    site.server.create_bucket("photos");
    site.ok("PUT", "/photos/a/small", b"small");
    let key = reader(&site);
    site.run("kms create leaked", 0, "");
    site.run("kms create kept", 0, "");
    site.run("role create deploy --trust-account", 0, "");
    site.run("role create narrowed --trust-account --trust-user anna", 0, "");
    site.run("backup create b", 0, "");
    site.run("role set narrowed --trust-user anna", 0, "");
    site.run("kms disable leaked --yes", 0, "");
    site.run(&format!("key set {} --read photos/other/", key.access), 0, "");
    site.run("role set deploy --trust-user anna", 0, "");
    site.run("backup create b", 0, "");
    site.server.stop();

    let said = site.run("restore b old --number 1 --store-key-file KEY", 0, "sessions revoked");
    assert!(said.contains("encryption key leaked") && !said.contains("key kept"), "{said}");
    site.serve("old");
    assert_eq!(status_for(&site, &key, "GET"), 403);
    site.run("kms rotate leaked", 1, "is disabled");
    site.run("role show deploy --json", 0, "Deny");
    assert!(!site.run("role show narrowed --json", 0, "user/anna").contains(":root"));
}

#[test]
fn the_schedule_keeps_a_few_and_tells_when_it_fails() {
    let settings = "[backup]\nschedule = \"1 s\"\nkeep = 2\ntarget = ";
    let site = Site::with(|folder| format!("{settings}\"{}/b\"", folder.display())).with_photos();
    until(|| site.at("b/packs").exists() && bytes_in(&site.at("b/packs")) > 5 << 20);
    // One small object does not keep its pack.
    site.run("bucket empty photos --prefix parts --yes", 0, "");
    site.run("bucket empty photos --prefix b/ --yes", 0, "");
    until(|| bytes_in(&site.at("b/packs")) < 10_000);
    until(|| site.json("backup list --json")["backups"].as_array().map(Vec::len) == Some(2));
    assert_eq!(site.health()["failing"], false);
    assert!(site.server.figure("coffer_backup_age_seconds") < 600);

    fs::rename(site.at("b"), site.at("unmounted")).expect("ours");
    until(|| site.run("api GET /api/v1/overview", 0, "").contains("mount it again"));
    assert_eq!(site.server.figure("coffer_backup_failing"), 1);
    fs::rename(site.at("unmounted"), site.at("b")).expect("nothing was begun in its place");
    until(|| site.health()["failing"] == false);
}

#[test]
fn a_damaged_object_is_left_out_and_the_backup_is_not_called_good() {
    let mut site = Site::new().with_photos();
    site.server.stop();
    flip_a_byte(&site.at("data"), &pattern(900_000, 900_000)[1_000..1_064]);
    site.serve("data");
    site.server.announce("photos");
    site.server.announce("a damaged shard");
    site.run("backup create b", 3, "is missing objects");
    assert_eq!(site.health(), json!({ "age_seconds": null, "failing": true }));
    site.run("restore b back --store-key-file KEY", 3, "coffer store check back");
    assert!(site.run("store check back", 3, "b/large").contains("1 problem"));
    site.run("bucket empty photos --prefix b/ --yes", 0, "");
    site.run("backup create b", 0, "");
    assert_eq!(site.health()["failing"], false);
}

/// `golden/` was written by the first version that made backups.
#[test]
fn a_backup_of_the_first_format_is_restored() {
    let mut site = Site::new();
    std::os::unix::fs::symlink(
        concat!(env!("CARGO_MANIFEST_DIR"), "/tests/backup/golden"),
        site.at("b"),
    )
    .expect("ours");
    fs::write(site.at("words"), "the golden passphrase").expect("ours");
    site.run("restore b old --passphrase-file words", 0, "objects: 1");
    site.serve("old");
    assert_eq!(site.ok("GET", "/golden/hello", b"").text(), "hello, later versions");
    // It is paused, and still frees its memory.
    let has_run = |line: &str| line.starts_with("package-memory") && line.contains("UTC");
    until(|| site.run("alert jobs", 0, "").lines().any(has_run));
}

#[test]
fn a_command_with_the_environment_of_the_server_finds_it() {
    let site = Site::new();
    let mut command = coffer_tests::coffer();
    command.env("COFFER_DRIVES", site.at("data")).args(["backup", "create"]).arg(site.at("b"));
    let output = coffer_tests::run_for_output(&mut command, crate::backup::PATIENCE);
    assert_eq!(output.code, Some(0), "{output:?}");
}

#[test]
fn a_restored_policy_does_not_let_in_the_heir_of_a_name() {
    let site = Site::new();
    let ask = |method, path| manage(&site.server, &site.server.keys, method, path, "");
    site.server.create_bucket("bucket");
    reader(&site);
    let me = ask("GET", "/api/v1/me").json();
    let anna = format!("arn:aws:iam::{}:user/anna", me["accountNumber"].as_str().expect("text"));
    let policy = json!({ "Statement": { "Effect": "Allow", "Principal": { "AWS": anna },
        "Action": "s3:PutObject", "Resource": "arn:aws:s3:::bucket/*" } });
    site.ok("PUT", "/bucket?policy", policy.to_string().as_bytes());
    site.run("backup create b", 0, "");
    site.ok("DELETE", "/bucket", b"");
    assert!(ask("DELETE", "/api/v1/users/anna").status < 300);
    reader(&site);
    site.run("restore b --bucket bucket", 1, "newer than the backup");
}

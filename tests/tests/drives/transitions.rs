//! Redundancy while the store changes state: a drive returns, joins, is drained or is replaced.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use coffer_tests::{Connection, Request, files_in, pattern};

use super::Site;
use super::refusals::refuses;

/// A PUT of which half the body has reached the drives.
struct SlowUpload {
    connection: Connection,
    content: Vec<u8>,
}

impl SlowUpload {
    fn begin(site: &Site, drive: &str) -> Self {
        let (mut connection, content) = (site.server.connect(), pattern(7, 8_000_000));
        let put = Request::new("PUT", "/bucket/slow").length(content.len());
        connection.send(&site.server.signer().head(&put)).expect("sent");
        connection.send(&content[..4_000_000]).expect("sent");
        site.until(|_| site.find(drive, &content[..64]).is_some());
        Self { connection, content }
    }

    fn finish(mut self) -> Vec<u8> {
        self.connection.send(&self.content[4_000_000..]).expect("sent");
        assert_eq!(self.connection.receive_for("PUT").expect("a response").status, 200);
        self.content
    }
}

impl Site {
    /// The segment of the drive that contains these bytes, and their offset.
    fn find(&self, drive: &str, bytes: &[u8]) -> Option<(PathBuf, usize)> {
        files_in(&self.at(drive).join("seg")).into_iter().find_map(|path| {
            let offset = memchr::memmem::find(&fs::read(&path).ok()?, bytes)?;
            Some((path, offset))
        })
    }

    /// Inverts the first of these bytes where the drive has them, without replacing the file.
    fn rot_in_place(&self, drive: &str, bytes: &[u8]) {
        let (path, offset) = self.find(drive, bytes).expect("the bytes are in a segment");
        let file = File::options().write(true).open(path).expect("writable");
        file.write_all_at(&[!bytes[0]], offset as u64).expect("written");
    }

    #[track_caller]
    fn has(&self, key: &str, content: &[u8]) {
        let response = self.ask("GET", key, b"");
        assert!(response.status == 200 && response.body == content, "{key}: {}", response.status);
    }
}

#[test]
fn a_drive_that_was_catching_up_starts_after_the_other_is_lost() {
    let mut site = Site::on("a b");
    site.until_healthy(2);
    assert_eq!(site.ask("PUT", "old", b"on both drives").status, 200);
    site.shell("mv b away");
    site.until_away(&["/b"]);
    assert_eq!(site.ask("PUT", "alone", &pattern(1, 3_000_000)).status, 200);
    site.shell("mv away b");
    site.output("drive add b");
    assert_eq!(site.ask("PUT", "late", b"1").status, 200);
    site.server.kill();
    site.destroy("a");
    site.serve("b --accept-degraded --accept-loss");
    for text in ["damaged", "dump"] {
        site.server.announce(text);
    }
    site.has("old", b"on both drives");
    site.has("late", b"1");
    assert_eq!(site.ask("PUT", "next", b"2").status, 200);
}

#[test]
fn an_upload_that_began_without_a_drive_is_acknowledged_with_both_copies() {
    let mut site = Site::on("a b");
    site.until_healthy(2);
    // Only last copies are healed during a pause, and not before the next count.
    site.run("drive throttle 0", 0, "paused");
    site.shell("mv b away");
    site.until_away(&["/b"]);
    let upload = SlowUpload::begin(&site, "a");
    site.shell("mv away b");
    site.output("drive add b");
    site.until_healthy(2);
    let content = upload.finish();
    site.server.kill();
    site.destroy("a");
    site.serve("b --accept-degraded");
    site.has("slow", &content);
}

#[test]
fn an_open_upload_does_not_keep_a_drive_from_returning() {
    let site = Site::with("a b", "limits.idle_timeout = \"10 min\"\nlimits.upload_rate = \"1 B\"");
    site.until_healthy(2);
    let upload = SlowUpload::begin(&site, "b");
    site.shell("mv b away");
    site.until_away(&["/b"]);
    site.shell("mv away b");
    site.until_healthy(2);
    let content = upload.finish();
    assert!(site.find("b", &content[7_000_000..7_000_064]).is_some());
    site.has("slow", &content);
}

#[test]
fn an_upload_that_began_on_one_drive_gets_the_parity_of_four() {
    let mut site = Site::on("a");
    let upload = SlowUpload::begin(&site, "a");
    site.shell("mkdir b c d");
    for drive in ["b", "c", "d"] {
        site.run(&format!("drive add {drive}"), 0, "list every drive in the server's settings");
    }
    assert_eq!(site.until_healthy(4)["parity"], 2);
    let content = upload.finish();
    site.server.kill();
    site.destroy("a b");
    site.serve("c d");
    site.has("slow", &content);
}

#[test]
fn a_drain_repairs_the_copy_that_stays() {
    for len in [3_000, 300_000] {
        let mut site = Site::on("a b");
        site.server.announce("damaged");
        site.until_healthy(2);
        let content = pattern(3, len);
        assert_eq!(site.ask("PUT", "key", &content).status, 200);
        site.rot_in_place("a", &content[1_000..1_064]);
        site.shell("echo rot > a/store.key");
        site.run("drive drain b", 0, "The drive was drained");
        site.server.kill();
        site.destroy("b");
        site.serve("a");
        site.has("key", &content);
    }
}

#[test]
fn unreadable_dumps_on_a_drive_do_not_hold_up_its_drain() {
    let mut site = Site::on("a b");
    site.server.announce("snapshot");
    site.until_healthy(2);
    assert_eq!(site.ask("PUT", "key", b"kept").status, 200);
    // A link to itself cannot be opened, like a file with a damaged inode.
    site.shell("cd b/dump && ln -s group-1-00000000000000ff.dump group-1-00000000000000ff.dump");
    site.run("drive drain b --no-wait", 0, "");
    site.until_healthy(1);
    site.has("key", b"kept");
}

#[test]
fn three_drives_with_parity_two_say_what_stops_writes_and_accept_a_new_drive() {
    for is_restarted in [false, true] {
        let mut site = Site::with("a b c", "parity = 2");
        let status = site.until_healthy(3);
        assert_eq!((&status["parity"], &status["writeTolerance"]), (&2.into(), &0.into()));
        site.run("status", 0, "stop if one more drive fails");
        assert_eq!(site.ask("PUT", "old", b"kept").status, 200);
        site.destroy("c");
        site.until_away(&["/c"]);
        site.server.announce("drives");
        assert_eq!(site.ask("PUT", "new", b"").status, 503);
        site.shell("mkdir d");
        if is_restarted {
            site.server.stop();
            site.serve("a b d");
        } else {
            site.run("drive add d", 0, "");
        }
        assert_eq!(site.ask("PUT", "new", b"written").status, 200);
        assert_eq!(site.until_healthy(3)["parity"], 2);
        site.server.kill();
        site.destroy("a b");
        site.serve("d");
        site.has("old", b"kept");
        site.has("new", b"written");
    }
}

#[test]
fn replacing_the_only_named_drive_creates_no_new_store() {
    let mut site = Site::on("a");
    assert_eq!(site.ask("PUT", "key", b"precious").status, 200);
    site.shell("mkdir b && mkdir -p far/away");
    site.run("drive add b", 0, "");
    site.run("drive add far/away", 0, "");
    site.until_healthy(3);
    site.server.stop();
    site.shell("rm -r a && mkdir a");
    refuses(&site, "a", "/b had a drive there");
    site.shell("[ -z \"$(ls a)\" ]");

    // The argument overrides the settings, but they lead to the store.
    site.settings = format!("drives = [{:?}, {:?}]", site.at("a"), site.at("far/away"));
    site.serve("a");
    site.has("key", b"precious");
    site.until_healthy(3);
    site.server.stop();

    // An unrelated directory is neither refused nor taken into that store.
    site.serve("scratch");
    assert_eq!(site.ask("GET", "key", b"").status, 404);
    site.server.stop();
    site.shell("echo 'create_store = false' > strict.toml");
    refuses(&site, "new --config strict.toml", "create_store is false");
}

#[test]
fn an_empty_mount_point_becomes_no_store_if_anything_shows_an_earlier_one() {
    let mut site = Site::on("a");
    site.run("backup create backups", 0, "");
    let signs = [
        (format!("store_marker = {:?}", site.at("state/marker")), "records that there was one"),
        (format!("backup.target = {:?}", site.at("backups")), "has backups of one"),
        (format!("audit.file = {:?}", site.at("audit.log")), "has the audit log of one"),
        ("create_store_until = 1".to_owned(), "first start (create_store_until) is over"),
    ];
    site.server.stop();
    site.settings = signs.each_ref().map(|it| it.0.as_str()).join("\n");
    site.serve("a");
    site.run("bucket create audited", 0, "");
    site.server.stop();
    site.shell("mv a unmounted && mkdir a");
    for (setting, message) in &signs {
        fs::write(site.at("sign.toml"), setting).expect("the directory is ours");
        refuses(&site, "a --config sign.toml", message);
    }
    // This is what an unset variable leaves in a Compose file.
    fs::write(site.at("sign.toml"), format!("create_store = \"\"\n{}", signs[0].0)).expect("ours");
    refuses(&site, "a --config sign.toml", signs[0].1);
    site.shell("[ -z \"$(ls a)\" ]");
    site.settings = format!("create_store = true\n{}", signs[0].0);
    site.serve("a");
}

#[test]
fn erasing_a_drained_first_drive_creates_no_new_store() {
    let mut site = Site::on("a");
    assert_eq!(site.ask("PUT", "key", b"precious").status, 200);
    site.run("store-key rotate --yes", 0, "");
    site.shell("until test -f a/store.key.????????*; do sleep 0.1; done; mkdir b");
    site.run("drive add b", 0, "");
    site.until_healthy(2);
    site.shell("cp a/store.key.????????* replaced.key; touch a/credentials");
    site.shell("echo rot > a/store.key.damaged");
    site.run("drive drain a", 0, "The drive was drained");
    site.shell("while ls a | grep -E 'store.key|credentials'; do sleep 0.1; done");
    // Older backups need the replaced key, which only the first drive had.
    site.shell("cmp replaced.key b/store.key.[0-9a-f][0-9a-f][0-9a-f]*");
    site.shell("grep rot b/store.key.damaged-*");
    site.server.stop();
    // As if the server had crashed when the drive left.
    site.shell("cp b/store.key a && touch a/credentials");
    site.serve("b a");
    site.shell("! ls a | grep -E 'store.key|credentials'");
    site.server.stop();
    site.shell("rm -r a && mkdir a");
    refuses(&site, "a", "/b had a drive there");
    site.settings = format!("drives = [\"{}\"]", site.at("b").display());
    site.serve("a");
    site.has("key", b"precious");
    site.until_healthy(1);
    site.server.stop();
    "create_store = true".clone_into(&mut site.settings);
    site.serve("a");
    assert_eq!(site.ask("GET", "key", b"").status, 404);
}

#[test]
fn a_store_without_its_drives_is_not_ready_until_they_return() {
    let mut site = Site::on("a b c");
    site.server.announce("drives");
    site.until_healthy(3);
    site.shell("mv a away-a");
    site.until_away(&["/a"]);
    assert_eq!(site.server.figure("coffer_ready"), 1);
    site.shell("mv b away-b; mv c away-c");
    site.until(|status| status["state"] == "failed");
    site.run("health", 1, "");
    assert_eq!(site.server.figure("coffer_ready"), 0);
    site.shell("mv away-a a; mv away-b b; mv away-c c");
    site.until_healthy(3);
    assert_eq!(site.server.figure("coffer_ready"), 1);
}

#[test]
fn ranges_name_drives_at_the_start_and_when_adding() {
    let site = Site::on("d1 d{2...3}");
    site.shell("mkdir d4");
    site.run("drive add d{4..5}", 1, "invalid range");
    site.run("drive add d{4...5}", 1, "d5 does not exist");
    site.shell("mkdir d5");
    site.run("drive add d{4...5}", 0, "/d5");
    site.run("drive add d{4...5}", 1, "a drive of this store already");
    site.shell("[ $(ls d*/drive.id | wc -l) = 5 ]");
}

//! Stores of several drives under aws-cli, which tries each request once. `DRIVES_TEST_FILES` sets
//! the size of the corpus.

mod capacity;
mod clean_stop;
mod refusals;
mod transitions;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant, UNIX_EPOCH};

use coffer_tests::{
    Keys, Launch, Request, Response, SegmentUse, Server, client_program, coffer, files_in,
    installed, pattern, run_for_output, segments,
};
use serde_json::Value;

const PATIENCE: Duration = Duration::from_mins(10);
const SIX: &str = "d1 d2 d3 d4 d5 d6";

/// A server with the bucket `bucket`, in a folder in which commands run.
struct Site {
    server: Server,
    folder: tempfile::TempDir,
    /// Further lines of the configuration file.
    settings: String,
}

fn start(folder: &tempfile::TempDir, line: &str, settings: &str) -> Server {
    let mut words = line.split(' ').map(str::to_owned);
    let first = folder.path().join(words.next().expect("a drive"));
    let settings = format!("segment_size = \"4 MiB\"\n{settings}");
    let launch = Launch::on(&first).within(folder.path()).configured(&settings);
    let mut server = Launch { more: words.collect(), ..launch }.start();
    // Whatever has work on a drive may be the first to miss it.
    for text in ["a drive is out of service", "will be retried", "prepared in advance"] {
        server.announce(text);
    }
    server
}

impl Site {
    fn on(drives: &str) -> Self {
        Self::with(drives, "")
    }

    fn with(drives: &str, settings: &str) -> Self {
        Self::within(tempfile::tempdir().expect("a folder"), drives, settings)
    }

    fn within(folder: tempfile::TempDir, drives: &str, settings: &str) -> Self {
        let server = start(&folder, drives, settings);
        server.create_bucket("bucket");
        Self { server, folder, settings: settings.to_owned() }
    }

    fn serve(&mut self, line: &str) {
        self.server = start(&self.folder, line, &self.settings);
    }

    fn at(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn shell(&self, line: &str) {
        let output = run_for_output(
            Command::new("sh").args(["-c", line]).current_dir(&self.folder),
            PATIENCE,
        );
        assert_eq!(output.code, Some(0), "{line}: {output:?}");
    }

    /// The server may create a file in a folder while that is being deleted.
    fn destroy(&self, drives: &str) {
        self.shell(&format!("until rm -rf {drives}; do :; done"));
    }

    fn output(&self, line: &str) -> coffer_tests::Output {
        let (mut command, Keys { access, secret }) = (coffer(), &self.server.keys);
        command.env("COFFER_ENDPOINT", format!("http://{}", self.server.management));
        command.env("COFFER_ACCESS_KEY", access).env("COFFER_SECRET_KEY", secret);
        command.env("COFFER_SEGMENT_SIZE", "4 MiB");
        run_for_output(command.current_dir(&self.folder).args(line.split(' ')), PATIENCE)
    }

    /// Runs a command that has to end with this code, and to say these words.
    #[track_caller]
    fn run(&self, line: &str, code: i32, words: &str) {
        let output = self.output(line);
        assert!(output.code == Some(code) && output.text.contains(words), "{line}: {output:?}");
    }

    /// The files that the server has open.
    fn open_files(&self) -> impl Iterator<Item = PathBuf> {
        let open = fs::read_dir(format!("/proc/{}/fd", self.server.pid())).expect("our child");
        open.flatten().filter_map(|entry| fs::read_link(entry.path()).ok())
    }

    /// Waits for a status.
    #[track_caller]
    fn until(&self, holds: impl Fn(&Value) -> bool) -> Value {
        let began = Instant::now();
        loop {
            let text = self.output("status --json").text;
            let status = serde_json::from_str(text.lines().next().expect("a line")).expect(&text);
            if holds(&status) {
                return status;
            }
            assert!(began.elapsed() < PATIENCE / 3, "{status}\n{}", self.server.log());
            thread::sleep(Duration::from_millis(200));
        }
    }

    #[track_caller]
    fn until_healthy(&self, drives: usize) -> Value {
        self.until(|status| status["healthy"] == true && all(&status["drives"]).len() == drives)
    }

    #[track_caller]
    fn until_away(&self, names: &[&str]) -> Value {
        let is_away = |status: &Value, name| {
            let is_it = |drive: &Value| drive["path"].as_str().is_some_and(|it| it.ends_with(name));
            all(&status["drives"]).iter().any(|drive| is_it(drive) && drive["why"].is_string())
        };
        self.until(|status| {
            status["healthy"] == false && names.iter().all(|it| is_away(status, *it))
        })
    }

    /// Adds so many hundredths of the corpus to it: mostly small files, and some of several parts.
    fn corpus(&self, folder: &str, percent: usize) {
        let files =
            std::env::var("DRIVES_TEST_FILES").map_or(1_000, |it| it.parse().expect("a number"));
        let folder = self.at("corpus").join(folder);
        fs::create_dir_all(&folder).expect("ours");
        for number in 0..files * percent / 100 {
            let sizes = [(500, 9_000_000), (100, 1_300_000), (10, 70_000), (1, 0)];
            let (_, least) = sizes.iter().find(|(every, _)| number % every == 0).expect("the last");
            fs::write(
                folder.join(number.to_string()),
                pattern(number as u64, least + number * 7 % 9_000),
            )
            .expect("ours");
        }
    }

    fn sync(&self, from: &str, to: &str) {
        let aws =
            client_program(&installed("venv/bin/aws"), &self.server).text("AWS_MAX_ATTEMPTS", "1");
        aws.arg("s3").arg("sync").arg("--only-show-errors").arg(from).arg(to).prints(PATIENCE);
    }

    fn upload(&self) {
        self.sync(&self.at("corpus").to_string_lossy(), "s3://bucket");
    }

    /// Does something as soon as an upload of the corpus is under way. No request may fail.
    fn during_upload(&self, act: impl FnOnce()) {
        let before = self.server.figure("coffer_objects");
        thread::scope(|scope| {
            let upload = scope.spawn(|| self.upload());
            while self.server.figure("coffer_objects") < before + 20 && !upload.is_finished() {
                thread::sleep(Duration::from_millis(20));
            }
            act();
        });
    }

    fn compare(&self) {
        self.sync("s3://bucket", &self.at("back").to_string_lossy());
        self.shell("diff -r corpus back && rm -r back");
    }

    fn ask(&self, method: &str, key: &str, body: &[u8]) -> Response {
        self.server.call(&Request::new(method, &format!("/bucket/{key}")).length(body.len()), body)
    }

    /// Inverts a byte every so often in a drive's segments.
    fn rot(&self, drive: &str, every: usize) {
        for path in files_in(&self.at(drive).join("seg")) {
            let Ok(file) = File::options().read(true).write(true).open(path) else { continue };
            let mut byte = [0];
            for at in (20_000..4 << 20).step_by(every) {
                if file.read_exact_at(&mut byte, at).is_ok() {
                    file.write_all_at(&[!byte[0]], at).expect("written");
                }
            }
        }
    }
}

fn all(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

#[test]
fn two_of_six_go_under_load_are_replaced_and_two_others_go() {
    let mut site = Site::on(SIX);
    site.until_healthy(6);
    site.corpus("first", 90);
    site.during_upload(|| {
        site.destroy("d2 d5");
        let began = Instant::now();
        site.until_away(&["d2", "d5"]);
        println!("both were named after {:?}", began.elapsed());
    });
    site.corpus("second", 10);
    site.upload();
    site.compare();
    site.server.stop();
    site.shell("mkdir d2 d5");
    site.serve(SIX);
    site.until_healthy(6);
    site.destroy("d1 d6");
    site.until_away(&["d1", "d6"]);
    site.compare();
    site.server.stop();
    site.run("store check d2 d3 d4 d5", 0, "missing: 2; every object is readable");
}

#[test]
fn one_drive_grows_to_four_and_goes() {
    let mut site = Site::on("old");
    site.corpus("all", 20);
    site.upload();
    let versions = |site: &Site| {
        site.server.call(&Request::new("GET", "/bucket").query("versions"), b"").text()
    };
    let before = (versions(&site), site.server.keys.secret.clone());
    site.server.stop();
    site.shell("mkdir n1 n2 n3");
    site.serve("old n1 n2 n3");
    assert_eq!(site.until_healthy(4)["parity"], 2);
    site.server.kill();
    site.destroy("old");
    site.serve("n1 old n2 n3");
    assert_eq!((versions(&site), site.server.keys.secret.clone()), before);
    site.compare();
    // A backup does not depend on the drives that it was made from.
    site.run("backup create saved", 0, "");
    site.server.stop();
    site.run("restore saved restored --store-key-file n3/store.key", 0, "");
    site.serve("restored");
    site.compare();
    site.server.stop();
    site.run("restore saved r1 n1 --store-key-file n3/store.key", 1, "not empty");
    site.run("restore saved r1 ./r1 --store-key-file n3/store.key", 1, "named twice");
    assert!(!site.at("r1").exists(), "a restore that is refused changes nothing");
    // It has its parity at once.
    site.run(
        "restore saved r1 r2 r3 r4 r5 --store-key-file n3/store.key",
        0,
        "serve r1 r2 r3 r4 r5",
    );
    site.destroy("r1 r2");
    site.serve("r3 r4 r5");
    assert_eq!(versions(&site), before.0);
    site.compare();
}

#[test]
fn a_key_that_no_drive_has_is_replaced_on_all() {
    let mut site = Site::on("a b c");
    assert_eq!(site.ask("PUT", "key", b"kept").status, 200);
    site.server.stop();
    site.shell("rm a/store.key b/store.key && mv c away");
    site.run("store reset-key a b --yes", 1, "may still be on");
    site.shell("mv away c");
    site.run("store reset-key a --yes", 1, "is not lost");
    site.shell("rm a/store.key b/store.key && echo rot > c/store.key");
    site.run("store reset-key a b c --yes", 0, "Created a new store key");
    site.shell("cmp a/store.key c/store.key && grep rot c/store.key.damaged");
    site.destroy("a");
    site.serve("b c");
    assert_eq!(site.ask("GET", "key", b"").body, b"kept");
}

#[test]
fn rot_beside_a_missing_drive_is_healed() {
    let mut site = Site::on(SIX);
    site.server.announce("a damaged shard was found");
    // The rot also hits the log, if that is on this drive and long enough.
    site.server.announce("the log is damaged");
    site.corpus("all", 30);
    site.upload();
    site.destroy("d1");
    site.until_away(&["d1"]);
    site.rot("d2", 300_001);
    site.compare();
    site.run("scrub", 3, "");
    site.until(|it| {
        it["redundancy"]["lastCopy"]["extents"] == 0 && it["drives"][1]["damaged"] == 0
    });
    assert!(site.server.figure("coffer_moved_bytes_total") > 0);
}

#[test]
fn exactly_what_has_lost_too_much_fails_and_is_named() {
    let mut site = Site::on(SIX);
    let content = |number: u64| pattern(number, 200_000);
    (0..40).for_each(|it| assert_eq!(site.ask("PUT", &it.to_string(), &content(it)).status, 200));
    site.server.stop();
    site.rot("d3", 400_001);
    site.destroy("d5 d6");
    site.serve(SIX);
    for text in ["damaged", "could not be read", "InternalError", "request"] {
        site.server.announce(text);
    }
    site.run("scrub", 3, "");
    let status = site.until(|status| status["redundancy"]["counted"] == true);
    let damaged = all(&status["alerts"]).iter().filter(|alert| alert["kind"] == "damaged");
    let found = damaged.flat_map(|alert| all(&alert["details"]));
    let key = |line: &Value| line.as_str()?.split(['/', ':']).nth(1)?.parse().ok();
    let named: BTreeSet<u64> = found.map(|line| key(line).expect("a key")).collect();
    assert!((1..30).contains(&named.len()), "{status}");
    assert_eq!(status["redundancy"]["unreadable"]["objects"], named.len());
    for number in 0..40 {
        // An error in the middle of a body can only end the connection.
        let (mut connection, get) =
            (site.server.connect(), Request::new("GET", &format!("/bucket/{number}")));
        connection.send(&site.server.signer().head(&get)).expect("sent");
        let body =
            connection.receive_for("GET").ok().filter(|it| it.status == 200).map(|it| it.body);
        assert!(body == (!named.contains(&number)).then(|| content(number)), "{number}");
    }
}

#[test]
fn a_drive_is_added_and_another_drained_under_load() {
    let mut site = Site::on("d1 d2 d3 d4 d5");
    site.corpus("first", 50);
    site.shell("mkdir d6");
    site.during_upload(|| {
        let output = site.output("drive add d6");
        assert_eq!(output.code, Some(0), "{}", output.text);
        let drives = output.text;
        assert!(
            drives.lines().any(|row| row.contains("/d6 ") && row.ends_with("Online")),
            "{drives}"
        );
    });
    site.corpus("second", 50);
    site.run("drive drain d1 --dry-run", 0, "2 before the drain, 2 after");
    site.during_upload(|| site.run("drive drain d1", 0, "The drive was drained"));
    site.until_healthy(5);
    site.run("drive add d1", 1, "has left the store");
    site.run("audit list", 0, "coffer:DrainDrive");
    site.server.kill();
    site.destroy("d1 d2 d3");
    site.serve("d4 d5");
    site.compare();
}

#[test]
fn an_offline_drive_says_since_when_and_when_its_rebuild_starts() {
    let now = || UNIX_EPOCH.elapsed().expect("a time").as_secs();
    for (drives, delay, words) in [
        ("a b", None, "no rebuild is scheduled"),
        ("a b c", Some(0), "rebuilt without delay"),
        ("a b c d", Some(3_600_000), "rebuilt from 2"),
    ] {
        let site = Site::with(drives, "heal_after = \"1 h\"");
        let before = now();
        site.destroy("b");
        let status = site.until(|status| status["drives"][1]["offlineSince"].is_u64());
        let (online, offline) = (&status["drives"][0], &status["drives"][1]);
        assert!(online["offlineSince"].is_null() && online["rebuildAt"].is_null(), "{online}");
        let since = offline["offlineSince"].as_u64().expect("a time");
        assert!((before - 1..=now()).contains(&(since / 1_000)), "{offline}");
        assert_eq!(offline["rebuildAt"].as_u64(), delay.map(|delay| since + delay), "{offline}");
        let listed = site.output("drive list").text;
        assert!(listed.contains("Drive 1 has been offline since 2"), "{listed}");
        assert!(listed.contains(words), "{listed}");
    }
}

#[test]
fn a_pause_outlasts_a_restart_and_holds_up_all_but_last_copies() {
    let mut site = Site::on("a b c d e");
    assert_eq!(site.ask("PUT", "key", &pattern(1, 3_000_000)).status, 200);
    site.run("drive throttle 0", 0, "paused");
    site.server.kill();
    site.shell("rm -r a && mkdir a");
    site.serve("a b c d e");
    let reduced = |it: &Value| it["redundancy"]["reduced"]["objects"] == 1;
    site.until(|it| it["redundancy"]["counted"] == true && reduced(it));
    site.run("status", 3, "the rebuild is paused");
    thread::sleep(Duration::from_secs(1));
    assert_eq!(site.server.figure("coffer_moved_bytes_total"), 0);
    site.destroy("b");
    site.until(|it| it["history"][0]["bytes"].is_u64() && it["pace"] == 0);
    site.shell("mkdir f");
    site.run("drive add f", 0, "");
    site.run("drive throttle 100", 0, "100 %");
    site.until_healthy(5);
}

#[test]
fn a_drive_that_is_overwritten_with_its_older_files_is_healed() {
    let mut site = Site::on("a b");
    site.until_healthy(2);
    let pid = site.server.pid();
    site.shell("until [ -s b/probe ]; do sleep 0.1; done");
    site.shell(&format!("kill -STOP {pid}; cp -a b old; kill -CONT {pid}"));
    assert_eq!(site.ask("PUT", "key", b"newer").status, 200);
    site.shell("while cmp -s b/probe old/probe; do sleep 0.1; done; cp -a old/. b");
    site.until_away(&["/b"]);
    site.until_healthy(2);
    site.server.kill();
    site.destroy("a");
    site.serve("b --accept-degraded");
    assert_eq!(site.ask("GET", "key", b"").body, b"newer");
}

#[test]
fn a_mirror_goes_on_alone_and_takes_the_other_drive_back() {
    let mut site = Site::on("a b");
    site.corpus("all", 20);
    site.during_upload(|| site.shell("mv a away"));
    site.until_away(&["/a"]);
    assert_eq!(site.ask("DELETE", "all/0", b"").status, 204);
    site.server.kill();
    site.serve("b a");
    site.shell("rm corpus/all/0 && mv away a");
    site.until_healthy(2);
    site.until(|status| status["drives"][0]["stored"] == status["stored"]["bytes"]);
    site.destroy("b");
    site.until_away(&["/b"]);
    site.compare();
}

#[test]
fn damage_to_a_copy_of_the_log_is_mended_before_the_other_drive_goes() {
    for is_cut in [false, true] {
        let mut site = Site::on("a b");
        site.server.announce("damaged");
        // Empty objects have no shards, so only the log has them.
        (0..50).for_each(|it| assert_eq!(site.ask("PUT", &it.to_string(), b"").status, 200));
        site.until_healthy(2);
        for log in segments(&site.at("b")).iter().filter(|it| it.purpose == SegmentUse::Log) {
            let harm = if is_cut {
                "truncate -s 12K "
            } else {
                "dd if=/dev/zero conv=notrunc seek=24 count=400 of="
            };
            site.shell(&format!("{harm}b/seg/{:08x}.seg", log.id));
        }
        if is_cut {
            site.until_away(&["/b"]);
        } else {
            site.output("scrub");
        }
        site.until_healthy(2);
        site.server.kill();
        site.destroy("a");
        site.serve("b --accept-degraded");
        (0..50).for_each(|it| assert_eq!(site.ask("GET", &it.to_string(), b"").status, 200));
    }
}

#[test]
fn a_drive_that_was_healed_of_destroyed_files_starts_alone() {
    let zeros = "for it in b/seg/*; do dd if=/dev/zero of=$it conv=notrunc bs=64K count=1; done";
    let replaced = "for it in b/seg/*; do cp $it copy; mv copy $it; done";
    for harm in [zeros, replaced, "rm -r b/dump b/idx"] {
        let mut site = Site::on("a b");
        for text in ["damaged", "dump", "index"] {
            site.server.announce(text);
        }
        let content = pattern(1, 5_000_000);
        assert_eq!(site.ask("PUT", "key", &content).status, 200);
        site.until_healthy(2);
        site.shell(harm);
        site.output("scrub");
        site.until_away(&["/b"]);
        site.until_healthy(2);
        site.server.kill();
        site.destroy("a");
        site.serve("b --accept-degraded");
        assert!(site.ask("GET", "key", b"").body == content, "other bytes");
    }
}

/// The server has not read these rows since its start, so they come from the file.
#[test]
fn a_damaged_row_of_an_index_is_never_served() {
    for (drives, rotten) in [("a b", "a"), ("a b", "b"), ("a", "a")] {
        let mut site = Site::on(drives);
        for number in 0..40 {
            let key = format!("{number}-photo-{}", "x".repeat(500));
            assert_eq!(site.ask("PUT", &key, b"bytes").status, 200);
        }
        site.server.stop();
        site.serve(drives);
        for text in ["damaged", "index", "failed"] {
            site.server.announce(text);
        }
        if drives != "a" {
            site.until_healthy(2);
        }
        site.shell(&format!(
            "for it in {rotten}/idx/group*; do sed s/-photo-/-phoso-/g $it > new; \
             dd if=new of=$it conv=notrunc; done"
        ));
        let listed = site.server.call(&Request::new("GET", "/bucket").query("list-type=2"), b"");
        let is_whole = listed.text().matches("-photo-").count() == 40;
        assert!(is_whole || (drives == "a" && listed.status >= 500), "{}", listed.status);
        if !is_whole {
            site.run("status", 3, "an index is damaged");
        } else if drives != "a" {
            site.output("scrub");
            site.until(|_| site.server.log().contains("of the index is damaged"));
            site.until_healthy(2);
        }
        site.server.kill();
    }
}

#[test]
fn cut_segments_and_a_deleted_key_are_written_again_and_a_failed_drive_is_closed() {
    let mut site = Site::on("a b");
    let content = pattern(1, 3_000_000);
    assert_eq!(site.ask("PUT", "key", &content).status, 200);
    site.server.stop();
    for segment in segments(&site.at("b")).iter().filter(|it| it.purpose == SegmentUse::Bulk) {
        site.shell(&format!("truncate -s 100K b/seg/{:08x}.seg", segment.id));
    }
    site.serve("a b");
    site.server.announce("damaged");
    site.until_healthy(2);
    // The scrub can report the old shard just after its repair, which is then made once more.
    let moved = site.server.figure("coffer_moved_bytes_total");
    assert!([3_000_000, 6_000_000].contains(&moved), "{moved} bytes were moved");
    // What is healed stays so.
    site.server.kill();
    site.serve("a b");
    site.until_healthy(2);
    assert_eq!(site.server.figure("coffer_moved_bytes_total"), 0);
    site.shell("rm b/store.key");
    site.run("scrub", 0, "corrupt extents: 0");
    // An upload that has begun on both drives ends on one.
    let (mut upload, (early, late)) = (site.server.connect(), content.split_at(2_000_000));
    let put = Request::new("PUT", "/bucket/slow").length(content.len());
    upload.send(&[&site.server.signer().head(&put)[..], early].concat()).expect("sent");
    site.shell("cmp a/store.key b/store.key && mv a away");
    site.until_away(&["/a"]);
    let (pid, wait) = (site.server.pid(), "do [ $((n += 1)) -lt 60 ] || exit 1; sleep 1; done");
    thread::sleep(Duration::from_secs(3));
    upload.send(late).expect("sent");
    assert_eq!(upload.receive_for("PUT").expect("answered").status, 200);
    site.shell(&format!("while ls -l /proc/{pid}/fd | grep -q /away; {wait}"));
    assert!(site.ask("GET", "key", b"").body == content, "other bytes");
}

#[test]
fn rot_that_a_read_finds_is_repaired_everywhere_before_the_store_is_healthy() {
    let mut site = Site::on("a b");
    site.server.announce("damaged");
    let content = |number: u64| pattern(number, 400_000);
    (0..20).for_each(|it| assert_eq!(site.ask("PUT", &it.to_string(), &content(it)).status, 200));
    site.until_healthy(2);
    site.rot("b", 100_001);
    // Reads may prefer either drive.
    let found = (0..20).find(|it| {
        assert!(site.ask("GET", &it.to_string(), b"").body == content(*it), "other bytes");
        site.output("status").text.contains("needs a scrub")
    });
    assert!(found.is_some_and(|it| it < 19), "{found:?}");
    assert!(site.until_healthy(2)["scrub"]["last"].is_object());
    site.run("scrub", 0, "corrupt extents: 0");
}

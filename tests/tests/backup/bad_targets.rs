//! Targets that are wrong, full, slow, gone or changed: a sentence each, and the store goes on.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::{fs, thread};

use coffer_tests::{files_in, pattern};

use crate::backup::{Site, flip, until};

#[test]
fn what_is_no_target_of_this_store_is_left_alone() {
    let (site, other) = (Site::new(), Site::new());
    site.run("backup create", 1, "specify a target");
    site.run("backup create .", 1, "is not a Coffer backup");
    site.run("backup create data/b", 1, "inside this store");
    site.run("backup create no/such/folder", 1, "see that it exists");
    site.run("backup create s3://far", 1, "--s3-url");
    site.run(&format!("backup create s3://far {}", site.as_remote()), 1, "inside this store");
    site.run(&format!("backup create s3://missing {}", other.as_remote()), 1, "NoSuchBucket");
    other.run(&format!("backup create {}", site.at("b").display()), 0, "");
    site.run("backup create b", 1, "another store");
    assert_eq!(site.server.figure("coffer_backup_exists"), 0);
    site.run("api GET /api/v1/overview", 0, "oneCopy");
    assert!(!site.run("backup status --json", 0, "http").contains(&other.server.keys.secret));
}

#[test]
fn a_restore_takes_only_an_empty_folder() {
    let mut site = Site::new().with_photos();
    site.run("restore b new --store-key-file KEY", 1, "no such backup");
    site.run("backup create b", 0, "");
    site.run("restore b data --store-key-file KEY", 1, "in use by another process");
    site.server.stop();
    site.run("restore b data --store-key-file KEY", 1, "is not empty");
    site.run("restore b b --store-key-file KEY", 1, "is not empty");
    site.run("store check data", 0, "No problems found");
}

#[test]
#[cfg(target_os = "linux")]
fn a_file_on_a_bad_sector_counts_as_damaged() {
    let site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    let pack = site.largest("b/packs");
    fs::remove_file(&pack).expect("ours");
    // Reading the start of this file fails with EIO.
    std::os::unix::fs::symlink("/proc/self/mem", &pack).expect("ours");
    site.run("backup verify b", 3, "Corrupt backups: [1]");
    site.run("restore b back --store-key-file KEY --accept-loss", 3, "coffer store check back");
    site.run("backup create b", 0, "");
    site.run("backup verify b", 0, "intact (2)");
}

#[test]
fn damage_is_found_and_the_next_backup_mends_it() {
    let site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    flip(&site.largest("b/packs"));
    site.run("restore b back --store-key-file KEY", 1, "--accept-loss");
    site.run(
        "serve back --listen 127.0.0.1:0 --management-listen 127.0.0.1:0",
        1,
        "was interrupted",
    );
    site.run("restore b back --store-key-file KEY --accept-loss", 3, "coffer store check back");
    assert!(site.run("store check back", 3, "parts").contains("1 problem"));
    site.run("restore b --bucket photos --as again", 3, "including [\"parts\"]");
    assert!(!site.ok("GET", "/again?uploads=", b"").text().contains("<Upload>"));

    site.run("backup verify b", 3, "Corrupt backups: [1]");
    assert_eq!(site.server.figure("coffer_backup_exists"), 0);
    site.run("backup list b", 0, "Corrupt");
    site.run("backup create b", 0, "");
    site.run("backup verify b", 0, "intact (2)");
    assert!(!site.run("backup list b", 0, "Complete").contains("Corrupt"));
    // What is missing needs no verification to be noticed.
    fs::remove_dir_all(site.at("b/packs")).expect("ours");
    fs::remove_file(site.at("b/coffer-backup")).expect("ours");
    site.run("backup create b", 0, "");
    site.run("backup verify b", 0, "intact (3)");

    flip(&files_in(&site.at("b/backups")).into_iter().max().expect("the newest"));
    site.run("restore b older --store-key-file KEY", 1, "backups/000003-");
    let said = site.run("restore b older --store-key-file KEY --number 2", 3, "Backup 2 of");
    assert!(said.contains("for revocations:") && said.contains("backup 3: the file"), "{said}");
    site.run("backup create b", 3, "remove that file");
}

#[test]
fn a_backup_does_not_build_on_damaged_metadata() {
    let site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    flip(&site.largest("b/rows"));
    flip(&site.largest("b/places"));
    site.run("backup create b", 0, "");
    site.run("restore b back --store-key-file KEY", 0, "Backup 2 of");
}

#[test]
fn a_missing_mount_is_not_taken_for_a_new_target() {
    let site = Site::new();
    site.run("backup create b", 0, "");
    fs::rename(site.at("b"), site.at("unmounted")).expect("ours");
    site.run("backup create", 1, "mount it again");
    site.run("backup create --take-over", 0, "Backup 1 of");
}

#[test]
fn making_room_spares_the_last_whole_backup() {
    let mut site = Site::new();
    site.run("backup create b", 0, "");
    site = site.with_photos();
    site.run("backup create b", 0, "");
    let pack = site.largest("b/packs");
    fs::remove_file(&pack).expect("ours");
    // The next backup fails when it writes this pack again.
    fs::create_dir(pack.with_extension("tmp")).expect("ours");
    site.server.stop();
    fs::write(site.at("settings.toml"), "backup.keep = 1").expect("ours");
    site.serve("data");
    site.run("backup create b", 1, "the target cannot be used");
    site.run("backup verify b", 3, "intact: [1]");
}

#[test]
fn a_restore_leaves_the_endpoint_of_backups_alone() {
    let (site, far) = (Site::new(), Site::new());
    let flags = far.as_remote();
    site.run(&format!("backup create s3://far {flags}"), 0, "");
    let other = flags.replace(&far.server.endpoint(), &site.server.endpoint());
    site.run(&format!("restore s3://far --bucket any {other}"), 2, "already uses");
    site.run("backup create", 0, "Backup 2 of");
}

#[test]
fn a_backup_of_a_newer_version_is_refused() {
    let site = Site::new();
    site.run("backup create b", 0, "");
    let name = format!("b/backups/000002-{}", blake3::hash(b"CBAK\x7f"));
    fs::write(site.at(&name), b"CBAK\x7f").expect("ours");
    for line in ["restore b new --store-key-file KEY", "backup create b", "backup verify b"] {
        site.run(line, 1, "a newer version of Coffer");
    }
}

/// What becomes of a pack on its way to a target.
#[derive(Clone, Copy, PartialEq)]
enum Way {
    Open,
    Stalled,
    Refused(&'static str, &'static str),
}

/// A site whose backups go through a relay, which lets the first pack pass and counts all.
struct Relayed {
    site: Site,
    far: Site,
    relay: Arc<Mutex<(Way, usize)>>,
}

impl Relayed {
    /// Three buckets, which get a pack each. The backup has begun, and waits at its second pack.
    fn stalled(settings: &str) -> Self {
        let (site, far) = (Site::with(|_| settings.to_owned()), Site::new());
        for (seed, bucket) in (0..).zip(["one", "two", "three"]) {
            site.server.create_bucket(bucket);
            site.ok("PUT", &format!("/{bucket}/k"), &pattern(seed, 20_000));
        }
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let (from, to) = (listener.local_addr().expect("a port"), far.server.s3);
        let flags = far.as_remote().replace(&to.to_string(), &from.to_string());
        let relay = Arc::new(Mutex::new((Way::Stalled, 0)));
        let shared = Arc::clone(&relay);
        thread::spawn(move || {
            for (client, relay) in listener.incoming().flatten().zip(std::iter::repeat(shared)) {
                thread::spawn(move || pass(client, to, &relay));
            }
        });
        site.run(&format!("backup status {flags}"), 0, "");
        site.run(r#"api POST /api/v1/backups {"target":"s3://far"}"#, 0, "running");
        let relayed = Self { site, far, relay };
        until(|| relayed.packs() == 2);
        relayed
    }

    fn packs(&self) -> usize {
        self.relay.lock().expect("no panic").1
    }

    /// Changes the way, and waits for the end of the job.
    #[track_caller]
    fn ends(&self, way: Way, words: &str) {
        self.relay.lock().expect("no panic").0 = way;
        until(|| !self.site.run("backup status", 0, "").contains("Running"));
        self.site.run("backup status", 0, words);
    }
}

fn pass(mut client: TcpStream, to: SocketAddr, relay: &Mutex<(Way, usize)>) -> io::Result<()> {
    let mut server = TcpStream::connect(to)?;
    let (mut answers, mut back) = (server.try_clone()?, client.try_clone()?);
    thread::spawn(move || io::copy(&mut answers, &mut back).and(back.shutdown(Shutdown::Both)));
    let (mut bytes, relay) = (vec![0; 1 << 16], || relay.lock().expect("no panic"));
    while let len @ 1.. = client.read(&mut bytes)? {
        let is_pack = bytes[..len].starts_with(b"PUT /far/packs/");
        relay().1 += usize::from(is_pack);
        if is_pack && relay().1 > 1 {
            until(|| relay().0 != Way::Stalled);
            let way = relay().0;
            if let Way::Refused(status, code) = way {
                let body = format!("<Error><Code>{code}</Code></Error>");
                let head = format!("HTTP/1.1 {status} No\r\nconnection: close\r\ncontent-length");
                write!(client, "{head}: {}\r\n\r\n{body}", body.len())?;
                return io::copy(&mut client, &mut io::sink()).map(drop);
            }
        }
        server.write_all(&bytes[..len])?;
    }
    Ok(())
}

#[test]
fn a_backup_that_was_cut_short_goes_on_where_it_was() {
    let mut it = Relayed::stalled("");
    it.site.run("backup create b", 1, "another job is running (Backup to s3://far/)");
    it.ends(Way::Refused("507", "Full"), "free some space there");
    it.ends(Way::Refused("403", "AccessDenied"), "");
    it.site.run("backup create s3://far", 1, "let Coffer read and write there");
    it.site.server.kill();
    it.site.serve("data");
    it.ends(Way::Open, "");
    let before = it.packs();
    it.site.run("backup create s3://far", 0, "Backup 1 of");
    assert_eq!(it.packs() - before, 2, "the first pack is not sent again");
    it.site.run("backup verify", 0, "intact (1)");
}

#[test]
fn a_store_that_crashed_knows_its_own_lock_from_that_of_a_clone() {
    let mut it = Relayed::stalled("");
    it.site.server.kill();
    it.site.serve("data");
    it.ends(Way::Open, "");
    let listing = it.far.ok("GET", "/far?list-type=2&prefix=locks%2F", b"");
    let lock = listing.element("Key").expect("the lock of the crashed backup");
    // A block-level clone has the same drive and inode, and draws another token.
    let (name, _token) = lock.split_once('.').expect("a name");
    let of_clone = format!("/far/{name}.0123456789abcdef.lock");
    it.far.ok("PUT", &of_clone, &it.far.ok("GET", &format!("/far/{lock}"), b"").body);
    it.site.run("backup create s3://far", 1, "is writing to the target");
    it.far.ok("DELETE", &of_clone, b"");
    it.site.run("backup create s3://far", 0, "Backup 1 of");
}

#[test]
fn a_target_that_hangs_holds_up_neither_a_cancel_nor_a_stop() {
    let mut it = Relayed::stalled("");
    it.site.run("backup cancel", 0, "");
    it.ends(Way::Stalled, "was stopped before its end");
    it.site.run("backup status --json", 0, r#""canceled":true"#);
    it.site.run(r#"api POST /api/v1/backups {"target":"s3://far"}"#, 0, "running");
    until(|| it.packs() == 3);
    it.site.server.stop();
}

#[test]
fn a_target_that_is_emptied_or_gone_half_way_gets_no_backup() {
    let it = Relayed::stalled("");
    it.far.run("bucket empty far --prefix packs/ --yes", 0, "");
    it.ends(Way::Open, "was removed from the target");
    it.site.run("backup list s3://far", 1, "no backups found");

    let mut it = Relayed::stalled("backup.s3_retry = \"1 s\"");
    it.far.server.kill();
    it.ends(Way::Open, "the target cannot be used");
    assert_eq!(it.site.server.figure("coffer_backup_exists"), 0);
}

#[test]
fn what_is_deleted_is_kept_for_a_backup_up_to_a_bound() {
    for (bound, kept, words) in
        [("30 kB", 40_000, "was created"), ("10 kB", 20_000, "backup.hold_max")]
    {
        let it = Relayed::stalled(&format!("backup.hold_max = \"{bound}\""));
        it.site.ok("DELETE", "/three/k", b"");
        // This one is copied already. When it is gone, a round of collection has seen both.
        it.site.ok("DELETE", "/one/k", b"");
        until(|| it.site.server.figure("coffer_live_bytes") <= kept);
        it.ends(Way::Open, words);
        until(|| it.site.server.figure("coffer_live_bytes") == 20_000);
    }
}

#[test]
fn two_copies_of_a_store_do_not_write_to_a_target_at_once() {
    let site = Site::new();
    site.run("backup create b", 0, "");
    fs::create_dir(site.at("b/locks/@eaDir")).expect("as some file servers do");
    let now = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_millis();
    fs::write(site.at("b/locks/a-copy.lock"), now.to_string()).expect("ours");
    site.run("backup create b", 1, "remove locks/a-copy");
    fs::write(site.at("b/locks/a-copy.lock"), (now - 16 * 60_000).to_string()).expect("ours");
    site.run("backup create b", 0, "Backup 2 of");
}

#[test]
fn a_writer_that_has_lost_its_lock_neither_commits_nor_prunes() {
    let it = Relayed::stalled("");
    it.far.run("bucket empty far --prefix locks/ --yes", 0, "");
    it.ends(Way::Open, ".lock was removed from the target");
    it.site.run("backup list s3://far", 1, "no backups found");
}

#[test]
fn a_restart_does_not_forget_that_a_backup_has_failed() {
    let mut site = Site::new();
    site.run("backup create b", 0, "");
    fs::remove_dir_all(site.at("b")).expect("ours");
    for (line, code) in [("backup create", 1), ("backup create --take-over", 0)] {
        site.run(line, code, "");
        site.server.kill();
        site.serve("data");
        assert_eq!(site.health()["failing"], code != 0, "{line}");
    }
}

#[test]
fn a_way_to_s3_that_fails_does_not_replace_one_that_works() {
    let (site, far) = (Site::new(), Site::new());
    let flags = far.as_remote();
    site.run(&format!("backup create s3://far {flags}"), 0, "");
    fs::write(far.at("far.key"), "MISTYPED:mistyped").expect("ours");
    site.run(&format!("backup create s3://far {flags}"), 1, "InvalidAccessKeyId");
    site.run("backup create", 0, "Backup 2");
}

#[test]
fn a_backup_replaces_the_rotten_files_of_earlier_ones() {
    let site = Site::new().with_photos();
    site.run("backup create b", 0, "");
    flip(&site.largest("b/packs"));
    site.run("backup create b", 0, "Corrupt files of earlier backups");
    site.run("restore b --bucket photos --as again", 0, "");
    assert_eq!(site.photos_in("again"), site.photos_in("photos"));
}

#[test]
fn a_backup_on_the_only_disk_is_no_second_copy() {
    let (mut site, far) = (Site::new(), Site::new());
    site.run("backup create b", 0, "");
    site.server.stop();
    site.serve("data");
    site.run("api GET /api/v1/overview", 0, "its backups are on the same disk");
    site.run(&format!("backup create s3://far {}", far.as_remote()), 0, "");
    until(|| !site.run("api GET /api/v1/overview", 0, "").contains("oneCopy"));
}

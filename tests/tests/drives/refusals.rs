//! What is refused, each time with words that say what to do.

use super::Site;

#[track_caller]
pub(super) fn refuses(site: &Site, drives: &str, words: &str) {
    site.run(
        &format!("serve {drives} --listen 127.0.0.1:0 --management-listen 127.0.0.2:0"),
        1,
        words,
    );
}

#[test]
fn wrong_folders() {
    let mut site = Site::on("other");
    site.run("drive drain other", 1, "add another one first");
    site.run("drive throttle 10", 1, "add another drive first");
    site.server.stop();
    site.serve("a b c");
    site.shell("mkdir mine a/inner && touch mine/letter");
    for (line, words) in [
        ("add other", "belongs to another store"),
        ("add mine", "name an empty directory"),
        ("add mine/letter", "is not a directory"),
        ("add b", "a drive of this store already"),
        ("add nowhere", "create or mount it"),
        ("add a/inner", "in the directory of another drive"),
        ("drain mine", "is no drive of this store"),
        ("drain a --cancel", "is not being drained"),
    ] {
        site.run(&format!("drive {line}"), 1, words);
    }
    refuses(&site, "c", "in use by another process");
    site.server.stop();
    site.shell("cp -r a copy");
    refuses(&site, "a b ./a", "the same directory");
    refuses(&site, "a b copy", "copies of the same drive");
    refuses(&site, "a b other", "different stores");
    refuses(&site, "a b c mine", "name an empty directory");
    refuses(&site, "copy", "too many drives are missing");
    site.run("store rebuild-index a b c", 0, "rebuilt");
    site.serve("c");
    site.until_healthy(3);
}

#[test]
fn two_that_went_on_alone_are_not_merged() {
    let mut site = Site::on("a b");
    site.server.stop();
    for (here, other) in [("a", "b"), ("b", "a")] {
        site.shell(&format!("mv {other} away"));
        refuses(&site, "a b", "--accept-degraded");
        site.serve(&format!("{here} --accept-degraded"));
        site.run(&format!("drive drain {here}"), 1, "too few drives would be left");
        site.server.stop();
        site.shell(&format!("mv away {other}"));
    }
    refuses(&site, "a b", "each been used without the other");
}

/// The copy has the longer history, which must not win.
#[test]
fn a_drive_from_a_copy_that_was_served_is_refused() {
    for (all, copies, is_running) in
        [("a b", "o/a o/b", false), ("a b", "o/a o/b", true), ("a b c", "o/a o/b o/c", false)]
    {
        let mut site = Site::on(all);
        site.until_healthy(all.split(' ').count());
        let pid = site.server.pid();
        if is_running {
            site.shell(&format!("kill -STOP {pid}; mkdir o; cp -a {all} o; kill -CONT {pid}"));
        } else {
            site.server.stop();
            site.shell(&format!("mkdir o && cp -a {all} o"));
            site.serve(all);
        }
        assert_eq!(site.ask("PUT", "precious", b"kept").status, 200);
        site.server.stop();
        for _ in 0..2 {
            site.serve(copies);
            (0..9).for_each(|it| assert_eq!(site.ask("PUT", &it.to_string(), b"").status, 200));
            site.server.stop();
        }
        site.shell("mv b own && mv o/b b");
        refuses(&site, all, "and the drives (b) have each been used without the other");
        site.shell("mv b o/b && mv own b");
        site.serve(all);
        site.destroy("b");
        site.until_away(&["/b"]);
        site.run("drive add o/b", 1, "cannot be merged");
        assert_eq!(site.ask("GET", "precious", b"").body, b"kept");
    }
}

#[test]
fn a_copy_never_takes_a_drive_of_the_original() {
    let mut site = Site::on("a b");
    assert_eq!(site.ask("PUT", "key", b"kept").status, 200);
    site.server.stop();
    site.shell("cp -a a copy && cp -a b before");
    for wait in [8, 0] {
        site.serve("copy --accept-degraded");
        assert_eq!(site.ask("DELETE", "key", b"").status, 204);
        // Longer than it takes a drive to be taken back.
        std::thread::sleep(std::time::Duration::from_secs(wait));
        site.server.stop();
    }
    site.shell("diff -r b before");
    site.serve("a b");
    assert_eq!(site.ask("GET", "key", b"").body, b"kept");
}

#[test]
fn a_drive_that_has_missed_a_new_store_key_has_to_be_emptied() {
    let mut site = Site::on("a b c");
    site.server.stop();
    site.shell("mv a away && rm b/store.key c/store.key");
    site.run("store reset-key b c --yes --accept-degraded", 0, "Created a new store key");
    site.run("store rebuild-index b c", 0, "/a is missing");
    site.shell("mv away a");
    site.serve("b c a");
    site.run("status", 3, "empty it and add it again");
}

#[test]
fn a_mirror_whose_last_drive_went_and_is_back_asks_for_a_restart() {
    let mut site = Site::on("a b");
    site.shell("mv a away-a");
    site.until_away(&["/a"]);
    assert_eq!(site.ask("PUT", "key", b"alone").status, 200);
    // While the first drive is still open, the second is not the last one and needs no restart.
    site.until(|_| !site.open_files().any(|path| path.starts_with(site.at("away-a"))));
    site.shell("mv b away-b");
    site.until_away(&["/a", "/b"]);
    site.shell("mv away-a a; mv away-b b");
    site.until(|status| status.to_string().contains("is back: restart the server"));
    site.run("status", 3, "the last drive in service has failed");
    site.server.announce("drive");
    site.server.kill();
    site.serve("a b");
    site.until_healthy(2);
    assert_eq!(site.ask("GET", "key", b"").body, b"alone");
}

#[test]
fn two_of_four_only_read() {
    let mut site = Site::on("a b c d");
    assert_eq!(site.ask("PUT", "key", &vec![7; 300_000]).status, 200);
    site.destroy("a b");
    site.until_away(&["/a", "/b"]);
    for advice in ["replace them with `coffer drive add PATH`", "restart with --accept-degraded"] {
        site.server.announce("drives");
        let refused = site.ask("PUT", "key", b"new");
        assert!(refused.status == 503 && refused.text().contains("Too few drives"), "{refused:?}");
        let status = site.output("status").text;
        assert!(status.contains(advice), "{status}");
        assert_eq!(site.ask("GET", "key", b"").body.len(), 300_000);
        site.server.stop();
        site.serve("c d");
    }
    site.server.stop();
    site.shell("mkdir a b");
    site.serve("c d a b --accept-degraded");
    assert_eq!(site.until_healthy(4)["parity"], 2);
}

#[test]
fn drives_that_have_what_was_given_up_are_not_taken_back_and_emptied() {
    for (all, others, flags) in [("a b", "b", ""), ("a b c", "b c", " --accept-loss")] {
        let mut site = Site::on(all);
        site.server.stop();
        site.shell("cp -r a older");
        site.serve(all);
        assert_eq!(site.ask("PUT", "key", b"newer").status, 200);
        site.server.stop();
        site.shell(&format!("rm -r a && mv older a && mkdir away && mv {others} away"));
        site.serve(&format!("a --accept-degraded{flags}"));
        site.server.announce("snapshots");
        site.shell("mv away/* .");
        site.run("drive add b", 1, "cannot be merged");
        site.server.stop();
        refuses(&site, all, "cannot be merged");
        site.destroy("a");
        site.serve(&format!("{others} --accept-degraded"));
        assert_eq!(site.ask("GET", "key", b"").body, b"newer");
    }
}

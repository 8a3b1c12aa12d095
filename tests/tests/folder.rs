//! What people do to the folder of a store: they start a second server on it, move, delete,
//! replace, copy or link it, and lose files in it or add their own.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use coffer_tests::{
    Launch, Output, Request, Server, free_port, offline, plain_get, run_for_output,
};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

/// The store looks at its folder once a second; the machine may be busy.
const PATIENCE: Duration = Duration::from_secs(20);
/// An object that fills the log quickly.
const LEN: usize = 60_000;

#[test]
fn a_deleted_lock_file_lets_nobody_in() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    let mut server = served(&drive);
    let link = folder.path().join("link");
    symlink(&drive, &link).expect("a link");
    for path in [&drive, &link] {
        // People may delete this file when they are told "in use".
        let _ = fs::remove_file(drive.join("lock"));
        let refused = second(path);
        assert_eq!(refused.code, Some(1), "{}", refused.text);
        assert!(refused.text.contains("stop that one"), "{}", refused.text);
        for command in ["check", "rebuild-index"] {
            let _ = fs::remove_file(drive.join("lock"));
            let refused = offline(command, path);
            assert_eq!(refused.code, Some(1), "{command}: {}", refused.text);
            assert!(refused.text.contains("in use"), "{command}: {}", refused.text);
        }
    }
    put(&server, "after");
    server.kill();
    // The lock is released when the process ends, in whatever way.
    let mut server = Launch::on(&link).start();
    assert_eq!(get(&server, "after"), b"after");
    server.stop();
}

#[test]
fn writes_end_when_the_folder_is_moved_and_go_on_after_a_start() {
    let folder = tempfile::tempdir().expect("a folder");
    let (drive, away) = (folder.path().join("drive"), folder.path().join("away"));
    let mut server = served(&drive);
    server.announce("no more writes until restart");
    fs::rename(&drive, &away).expect("moved");
    let acknowledged = until_refused(&server);
    let health = plain_get(server.management, "/healthz").expect("an answer").text();
    assert!(health.contains("moved, deleted or unmounted"), "{health}");
    assert!(health.contains(r#""failing_checks":["drives","writes"]"#), "{health}");
    assert_eq!(get(&server, "first"), b"first", "reads go on");
    assert!(!drive.exists(), "nothing is made where it was");

    // A new store at the old path is a store of its own, and the first server does not touch it.
    let mut other = served(&drive);
    put(&other, "other");
    server.stop();
    other.stop();
    let check = offline("check", &drive);
    assert_eq!(check.code, Some(0), "{}", check.text);

    let mut server = Launch::on(&away).start();
    assert_eq!(get(&server, "first"), b"first");
    for key in acknowledged {
        assert_eq!(get(&server, &key), key.as_bytes(), "it was acknowledged");
    }
    put(&server, "again");
    server.stop();
}

#[test]
fn writes_end_when_the_folder_is_deleted() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    for inside in [false, true] {
        let mut server = served(&drive);
        server.announce("no more writes until restart");
        if inside {
            // As `rm -rf drive/*` does.
            for entry in fs::read_dir(&drive).expect("readable") {
                let path = entry.expect("readable").path();
                let removed =
                    if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
                removed.expect("removed");
            }
        } else {
            fs::remove_dir_all(&drive).expect("removed");
        }
        until_refused(&server);
        server.stop();
    }
}

#[test]
fn writes_end_when_the_file_of_the_log_is_deleted() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    let mut server = served(&drive);
    server.announce("no more writes until restart");
    // Its segment is newer than that of the log.
    let large = Request::new("PUT", "/bucket/large").length(1 << 20);
    assert_eq!(server.call(&large, &vec![7; 1 << 20]).status, 200);
    fs::remove_file(drive.join("seg/00000001.seg")).expect("removed");
    until_refused(&server);
    server.stop();
}

#[test]
fn a_lost_identity_is_mended_and_both_lost_have_a_way_out() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    served(&drive).stop();
    let (id, copy) = (drive.join("drive.id"), drive.join("drive.id.copy"));
    fs::remove_file(&id).expect("removed");
    let mut server = Launch::on(&drive).start();
    server.until_said("  Repaired     ");
    assert_eq!(get(&server, "first"), b"first");
    server.stop();

    for path in [&id, &copy] {
        fs::remove_file(path).expect("removed");
    }
    // A file that is not part of the store must not change the advice to "give an empty folder".
    fs::write(drive.join("notes.txt"), "of mine").expect("written");
    for refused in [second(&drive), offline("check", &drive)] {
        assert_eq!(refused.code, Some(1), "{}", refused.text);
        let remedy = format!("`coffer store rebuild-index {}`", drive.display());
        assert!(refused.text.contains(&remedy), "{}", refused.text);
    }
    let rebuilt = offline("rebuild-index", &drive);
    assert_eq!(rebuilt.code, Some(0), "{}", rebuilt.text);
    assert!(rebuilt.text.contains("drive.id"), "{}", rebuilt.text);
    let check = offline("check", &drive);
    assert_eq!(check.code, Some(0), "{}", check.text);
    let mut server = Launch::on(&drive).start();
    assert_eq!(get(&server, "first"), b"first");
    put(&server, "second");
    server.stop();
}

#[test]
fn a_drive_id_of_another_store_is_refused_and_rebuilt() {
    let folder = tempfile::tempdir().expect("a folder");
    let (drive, other) = (folder.path().join("drive"), folder.path().join("other"));
    served(&drive).stop();
    served(&other).stop();
    fs::copy(other.join("drive.id"), drive.join("drive.id")).expect("copied");
    for refused in [second(&drive), offline("check", &drive)] {
        assert_eq!(refused.code, Some(1), "{}", refused.text);
        let remedy = format!("`coffer store rebuild-index {}`", drive.display());
        for part in ["drive.id belongs to another store", &remedy] {
            assert!(refused.text.contains(part), "{part}: {}", refused.text);
        }
    }
    let rebuilt = offline("rebuild-index", &drive);
    assert_eq!(rebuilt.code, Some(0), "{}", rebuilt.text);
    assert!(rebuilt.text.contains("written again from its copy"), "{}", rebuilt.text);
    let mut server = Launch::on(&drive).start();
    assert_eq!(get(&server, "first"), b"first");
    put(&server, "second");
    server.stop();
}

#[test]
fn a_store_whose_segments_are_away_is_no_empty_store() {
    let folder = tempfile::tempdir().expect("a folder");
    let (drive, away) = (folder.path().join("drive"), folder.path().join("away"));
    served(&drive).stop();
    let segments = drive.join("seg");
    fs::rename(&segments, &away).expect("moved");
    let commands = ["check", "rebuild-index"].map(|command| offline(command, &drive));
    for refused in [second(&drive)].iter().chain(&commands) {
        assert_eq!(refused.code, Some(1), "{}", refused.text);
        for part in ["all objects were in there", &segments.display().to_string()] {
            assert!(refused.text.contains(part), "{part}: {}", refused.text);
        }
    }
    assert!(!segments.exists(), "nothing was made in its place");
    fs::rename(&away, &segments).expect("moved back");
    let mut server = Launch::on(&drive).start();
    assert_eq!(get(&server, "first"), b"first");
    server.stop();
}

#[test]
fn files_of_desktops_and_strangers_do_not_stop_a_store() {
    let folder = tempfile::tempdir().expect("a folder");
    let drive = folder.path().join("drive");
    fs::create_dir(&drive).expect("a folder");
    fs::write(drive.join(".DS_Store"), "icons").expect("written");
    served(&drive).stop();
    for place in ["", "seg", "idx", "dump"] {
        for name in [".DS_Store", "notes.txt", "notes.tmp"] {
            fs::write(drive.join(place).join(name), "not ours").expect("written");
        }
    }
    let check = offline("check", &drive);
    assert_eq!(check.code, Some(0), "{}", check.text);
    let mut server = Launch::on(&drive).start();
    assert_eq!(get(&server, "first"), b"first");
    server.stop();
    for place in ["", "seg", "idx", "dump"] {
        assert!(drive.join(place).join("notes.tmp").exists(), "it was not ours to remove");
    }
}

#[test]
fn too_many_open_files_refuse_writes_only_while_they_last() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("coffer.toml");
    fs::write(&config, "segment_size = \"4 MiB\"\n").expect("written");
    let mut server = Launch::on(&folder.path().join("drive")).config(&config).start();
    server.announce("Too many open files");
    server.announce("SlowDown");
    server.create_bucket("bucket");
    let mut connection = server.connect();
    let mut put = |number: u32| {
        let request = Request::new("PUT", &format!("/bucket/key-{number}")).length(LEN);
        let bytes = [server.signer().head(&request), vec![7; LEN]].concat();
        connection.send(&bytes).expect("sent");
        connection.receive().expect("an answer").status
    };
    assert_eq!(put(0), 200);
    let pid = Pid::from_raw(i32::try_from(server.pid()).expect("a process id"));
    // Open files stay open, but no more can be opened.
    let none = Rlimit { current: Some(0), ..getrlimit(Resource::Nofile) };
    let before = prlimit(pid, Resource::Nofile, none).expect("ours");
    // Writes succeed until the two open segments of the log are full.
    let refused = (1..300).map(&mut put).find(|status| *status != 200);
    assert_eq!(refused, Some(503));
    prlimit(pid, Resource::Nofile, before).expect("ours");
    assert_eq!(put(300), 200, "tried again");
    server.stop();
}

#[test]
fn a_copied_store_is_a_store_of_its_own() {
    let folder = tempfile::tempdir().expect("a folder");
    let (drive, copy) = (folder.path().join("drive"), folder.path().join("copy"));
    served(&drive).stop();
    let copied = Command::new("cp").arg("-a").args([&drive, &copy]).status().expect("cp runs");
    assert!(copied.success());
    let mut servers = [&drive, &copy].map(|path| Launch::on(path).start());
    for (number, server) in servers.iter().enumerate() {
        assert_eq!(get(server, "first"), b"first");
        put(server, &format!("only-{number}"));
    }
    for server in &mut servers {
        server.stop();
    }
    for path in [&drive, &copy] {
        let check = offline("check", path);
        assert_eq!(check.code, Some(0), "{}", check.text);
    }
}

/// A new store with one object.
fn served(drive: &Path) -> Server {
    let server = Launch::on(drive).start();
    server.create_bucket("bucket");
    put(&server, "first");
    server
}

/// The output of another server that is started on the folder.
fn second(drive: &Path) -> Output {
    let any = ([127, 0, 0, 1], free_port()).into();
    let other = ([127, 0, 0, 1], free_port()).into();
    run_for_output(&mut Launch::on(drive).command(any, other), PATIENCE)
}

/// Puts an object whose content is its key; returns the status.
fn try_put(server: &Server, key: &str) -> u16 {
    let request = Request::new("PUT", &format!("/bucket/{key}")).length(key.len());
    server.call(&request, key.as_bytes()).status
}

fn put(server: &Server, key: &str) {
    assert_eq!(try_put(server, key), 200, "{key}");
}

/// Writes until writes are refused; returns the keys of what was acknowledged.
fn until_refused(server: &Server) -> Vec<String> {
    let (begun, mut acknowledged) = (Instant::now(), Vec::new());
    loop {
        let key = format!("late-{}", acknowledged.len());
        match try_put(server, &key) {
            200 => acknowledged.push(key),
            503 => return acknowledged,
            status => panic!("{status}"),
        }
        assert!(begun.elapsed() < PATIENCE, "writes go on into a folder that is gone");
        thread::sleep(Duration::from_millis(20));
    }
}

fn get(server: &Server, key: &str) -> Vec<u8> {
    let answer = server.call(&Request::new("GET", &format!("/bucket/{key}")), b"");
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.body
}

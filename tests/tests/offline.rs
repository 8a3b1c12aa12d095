//! Damage and repair with the server stopped: `coffer store check` names what is rotten, a read never
//! gives wrong bytes, and `coffer store rebuild-index` brings back everything the index held.

use std::fs;
use std::path::Path;
use std::time::Duration;

use coffer_tests::{
    Launch, Request, SegmentUse, Server, flip_a_byte, free_port, manage, offline, pattern,
    plain_get, run_for_output, segments,
};

/// Long enough for a refusal on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

#[test]
fn a_clean_drive_checks_clean() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = filled(folder.path());
    let output = offline("check", &launch.drive);
    assert_eq!(output.code, Some(0), "{}", output.text);
}

#[test]
fn a_rotten_object_is_named_and_never_served() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = filled(folder.path());
    // In a later block, so that a range in an earlier one can still be read.
    let body = pattern(3, 300_000);
    flip_a_byte(&launch.drive, &body[200_000..200_064]);

    let output = offline("check", &launch.drive);
    assert_eq!(output.code, Some(3), "{}", output.text);
    assert!(output.text.contains("bucket") && output.text.contains("key-3"), "{}", output.text);
    for intact in ["key-1", "key-2", "key-4"] {
        assert!(!output.text.contains(intact), "{intact} is intact:\n{}", output.text);
    }

    let mut server = launch.start();
    // The operator has to be told when damaged data is read.
    server.announce("key-3");
    server.announce("rot");
    server.announce("checksum");
    server.announce("damaged");
    let mut connection = server.connect();
    connection.send(&server.signer().head(&Request::new("GET", "/bucket/key-3"))).expect("sent");
    if let Ok(answer) = connection.receive() {
        assert!(answer.status >= 500, "wrong bytes were served as {}", answer.status);
    }
    let health = plain_get(server.management, "/healthz").expect("an answer").text();
    assert!(health.contains("degraded") && !health.contains("key-3"), "no names: {health}");
    let overview = manage(&server, &server.keys, "GET", "/api/v1/overview", "");
    assert_eq!(overview.status, 200, "{}", overview.text());
    assert!(overview.text().contains("bucket/key-3 (version "), "{}", overview.text());
    assert_eq!(server.figure("coffer_damaged"), 1);
    assert_eq!(get(&server, "key-4"), pattern(4, 400_000));
    let early = Request::new("GET", "/bucket/key-3").header("range", "bytes=0-999");
    let answer = server.call(&early, b"");
    assert_eq!((answer.status, &answer.body[..]), (206, &body[..1000]));
    server.stop();
    drop(server);

    // The next start reports it, although nobody has read it again.
    let mut server = launch.start();
    server.announce("damaged");
    server.until_said("an object is damaged");
    let overview = manage(&server, &server.keys, "GET", "/api/v1/overview", "");
    assert!(overview.text().contains("bucket/key-3 (version "), "{}", overview.text());
    server.stop();
}

#[test]
fn a_lost_index_is_rebuilt_to_the_same_store() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = filled(folder.path());
    let mut server = launch.start();
    let before = inventory(&server);
    server.stop();
    drop(server);

    let index = launch.drive.join("idx");
    assert!(index.is_dir(), "the index lies in {}", index.display());
    fs::remove_dir_all(&index).expect("removed");
    let output = offline("rebuild-index", &launch.drive);
    assert_eq!(output.code, Some(0), "{}", output.text);
    let check = offline("check", &launch.drive);
    assert_eq!(check.code, Some(0), "{}", check.text);

    let mut server = launch.start();
    server.announce("rebuilt");
    assert_eq!(inventory(&server), before);
    for number in 1..5_u64 {
        let length = usize::try_from(number).expect("small") * 100_000;
        assert_eq!(get(&server, &format!("key-{number}")), pattern(number, length));
    }
    server.stop();
}

#[test]
fn a_log_that_lost_its_tail_is_refused_until_that_is_accepted_and_keeps_its_names() {
    let folder = tempfile::tempdir().expect("a folder");
    let launch = filled(folder.path());
    let mut server = launch.start();
    (100..160).for_each(|number| put(&server, number, 3_000));
    let before = inventory(&server);
    server.stop();
    drop(server);
    zero_half_of_the_log(&launch.drive);

    // None of these commands changes anything, in whatever order and however often they run.
    assert_eq!(offline("check", &launch.drive).code, Some(3));
    for _ in 0..2 {
        let (s3, management) = (free_port(), free_port());
        let local = |port| ([127, 0, 0, 1], port).into();
        let refused = run_for_output(&mut launch.command(local(s3), local(management)), PATIENCE);
        assert_eq!(refused.code, Some(1), "{}", refused.text);
        for word in ["the log ends here", "--accept-loss", "bucket/key-1"] {
            assert!(refused.text.contains(word), "{word} is not in {}", refused.text);
        }
        assert_eq!(offline("rebuild-index", &launch.drive).code, Some(1));
    }
    let config = folder.path().join("once.toml");
    fs::write(&config, "accept_loss = true\n").expect("written");
    for launch in [launch.clone().config(&config), launch] {
        let mut server = launch.start();
        for text in ["the log ends here", "damaged", "checksum"] {
            server.announce(text);
        }
        assert_eq!(inventory(&server), before);
        assert_eq!(get(&server, "key-4"), pattern(4, 400_000), "what lay apart is whole");
        server.stop();
    }
}

#[test]
fn a_running_drive_is_not_checked_from_outside() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = Launch::on(&folder.path().join("drive")).start();
    let output = offline("check", &server.drive);
    assert_eq!(output.code, Some(1), "{}", output.text);
    server.stop();
}

#[test]
fn a_folder_without_a_store_is_not_called_sound() {
    let folder = tempfile::tempdir().expect("a folder");
    let (empty, missing) = (folder.path().join("empty"), folder.path().join("missing"));
    fs::create_dir(&empty).expect("made");
    for drive in [&empty, &missing] {
        for command in ["check", "rebuild-index"] {
            let output = offline(command, drive);
            assert_eq!(output.code, Some(1), "{command} {}: {}", drive.display(), output.text);
            assert!(output.text.contains("there is no store"), "{}", output.text);
        }
    }
    assert!(!missing.exists() && fs::read_dir(&empty).expect("read").next().is_none());

    let file = folder.path().join("file");
    fs::write(&file, "text").expect("written");
    let output = offline("check", &file);
    assert_eq!(output.code, Some(1), "{}", output.text);
    assert!(output.text.contains("Not a directory"), "{}", output.text);
}

/// A stopped store with objects, versions and a delete marker.
fn filled(folder: &Path) -> Launch {
    let launch = Launch::on(&folder.join("drive"));
    let mut server = launch.start();
    server.create_bucket("bucket");
    let enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    for number in 0..5_u64 {
        put(&server, number, usize::try_from(number).expect("small") * 100_000);
        if number == 1 {
            let request = Request::new("PUT", "/bucket").query("versioning=").signed_body(enable);
            assert_eq!(server.call(&request, enable).status, 200);
        }
    }
    put(&server, 9, 5_000);
    assert_eq!(server.call(&Request::new("DELETE", "/bucket/key-9"), b"").status, 204);
    server.stop();
    launch
}

fn put(server: &Server, number: u64, length: usize) {
    let body = pattern(number, length);
    let request = Request::new("PUT", &format!("/bucket/key-{number}")).length(length);
    let answer = server.call(&request, &body);
    assert_eq!(answer.status, 200, "{}", answer.text());
}

fn get(server: &Server, key: &str) -> Vec<u8> {
    let answer = server.call(&Request::new("GET", &format!("/bucket/{key}")), b"");
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.body
}

/// Everything a client can list: objects, versions, markers, tags and times.
fn inventory(server: &Server) -> Vec<String> {
    ["list-type=2", "versions="]
        .into_iter()
        .map(|query| {
            let answer = server.call(&Request::new("GET", "/bucket").query(query), b"");
            assert_eq!(answer.status, 200, "{}", answer.text());
            answer.text()
        })
        .collect()
}

/// Fills the second half of the used part of a log segment with zeros: the segment that is used
/// most.
fn zero_half_of_the_log(drive: &Path) {
    let log = segments(drive).into_iter().filter(|segment| segment.purpose == SegmentUse::Log);
    let used = log.map(|segment| {
        let path = drive.join(format!("seg/{:08x}.seg", segment.id));
        let content = fs::read(&path).expect("readable");
        (content.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1), path, content)
    });
    let (used, path, mut content) = used.max_by_key(|(used, ..)| *used).expect("a log");
    content[used / 2..used].fill(0);
    fs::write(path, content).expect("writable");
}

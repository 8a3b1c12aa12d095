//! Released stores open whole although their first starts, which migrate them, are killed.
//!
//! The tests know nothing about the steps of a migration. They let the server run for a moment at a
//! time, and count after how many of those moments a file of its drives has changed. Unlike a delay,
//! such a count reaches into the start on fast and on busy machines.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use coffer_tests::Server;
use rustix::process::Signal;

use super::{LIMIT, Sample};

/// How long the server runs between two looks at its drives.
const MOMENT: Duration = Duration::from_millis(1);
/// How long a ready server is watched for work on its indexes.
const BACKGROUND_TIME: Duration = Duration::from_secs(3);
/// A test fails unless it has killed so many servers that had begun to write, and were not ready.
const INTERRUPTED_MIN: usize = 3;

/// When a server is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Before it is ready. Changes of all files count.
    Start,
    /// Once it is ready. Changes of its indexes count.
    Background,
}

type Files = BTreeMap<PathBuf, (u64, SystemTime)>;

/// Skips the files that are removed meanwhile.
fn add_files(directory: &Path, files: &mut Files) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let Ok(metadata) = entry.metadata() else { continue };
        if metadata.is_dir() {
            add_files(&entry.path(), files);
        } else {
            files.insert(entry.path(), (metadata.len(), metadata.modified().expect("a time")));
        }
    }
}

fn files(sample: &Sample, phase: Phase) -> Files {
    let mut files = Files::new();
    for drive in &sample.drives {
        add_files(&drive.join(if phase == Phase::Start { "" } else { "idx" }), &mut files);
    }
    files
}

fn was_ready(server: &Server) -> bool {
    server.log().contains(r#""message":"ready""#)
}

/// Kills a server after so many changes, or at the end of the phase. Returns whether it was killed
/// within the phase.
fn kill_after(sample: &Sample, phase: Phase, changes: usize) -> bool {
    let mut before = files(sample, phase);
    let mut server = sample.launch_all().start_unready();
    sample.announce(&mut server);
    if phase == Phase::Background {
        server.wait_until_ready(LIMIT);
        before = files(sample, phase);
    }
    let (mut seen, began) = (0, Instant::now());
    let has_ended = |server: &Server| match phase {
        Phase::Start => was_ready(server),
        Phase::Background => began.elapsed() > BACKGROUND_TIME,
    };
    while seen < changes && !has_ended(&server) {
        assert!(began.elapsed() < LIMIT, "the start has failed, or hangs");
        server.signal(Signal::CONT);
        thread::sleep(MOMENT);
        server.signal(Signal::STOP);
        let now = files(sample, phase);
        seen += usize::from(now != before);
        before = now;
    }
    server.kill();
    !has_ended(&server)
}

/// Calls `kill` with ever more changes, until it has missed each phase once.
fn sweep(next: fn(usize) -> usize, kill: impl Fn(Phase, usize) -> bool) {
    for phase in [Phase::Start, Phase::Background] {
        let points = std::iter::successors(Some(1), |&changes| Some(next(changes)));
        let interrupted = points.take_while(|&changes| kill(phase, changes)).count();
        println!("{phase:?}: {interrupted} kills");
        assert!(phase == Phase::Background || interrupted >= INTERRUPTED_MIN);
    }
}

fn assert_whole(sample: &Sample, bits_before: u64) {
    let mut server = sample.serve();
    sample.expected.verify(&server);
    sample.expected.complete_uploads(&server);
    server.stop();
    sample.assert_marked(bits_before);
    sample.offline(&["store", "check"]);
}

/// Each start gets further than the one before, and finds what that one has left.
fn kill_repeatedly(name: &str) {
    let sample = Sample::unpack(name);
    let bits = sample.feature_bits();
    sweep(|changes| 2 * changes, |phase, changes| kill_after(&sample, phase, changes));
    assert_whole(&sample, bits);
}

/// Each start is the first one, on a new copy.
fn kill_once_at_each_point(name: &str) {
    sweep(
        |changes| changes + changes.div_ceil(3),
        |phase, changes| {
            let sample = Sample::unpack(name);
            let bits = sample.feature_bits();
            let is_within_phase = kill_after(&sample, phase, changes);
            assert_whole(&sample, bits);
            is_within_phase
        },
    );
}

/// Defines both tests for each format.
macro_rules! tests {
    ($($module:ident: $name:literal,)*) => {$(
        mod $module {
            #[test]
            fn repeatedly() {
                super::kill_repeatedly($name);
            }

            #[test]
            fn once_at_each_point() {
                super::kill_once_at_each_point($name);
            }
        }
    )*};
}

tests! {
    one_drive_of_aa1d71d: "aa1d71d-one-drive",
    erasure_coded_drives_of_16bd9b5: "16bd9b5-erasure-coded",
    bucket_settings_of_a307a7d: "a307a7d-settings",
    one_drive_of_76b60295: "76b60295-one-drive",
    one_drive_of_be12eb54: "be12eb54-one-drive",
    erasure_coded_drives_of_9a1d7471: "9a1d7471-erasure-coded",
}

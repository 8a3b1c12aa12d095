//! Checking an index while it is in use.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use super::memory::Memory;
use super::*;
use crate::index::prefetch::WINDOW;
use crate::index::{CheckProgress, IndexError, OpenIndexError};

/// Overwrites all rows.
fn fill(writer: &mut IndexWriter, index: u64) {
    let mut transaction = writer.begin();
    for row in 0..300_u16 {
        transaction.put(OBJECTS, &row.to_be_bytes(), format!("row {index:0300}").as_bytes());
    }
    transaction.commit(at(index));
    checkpoint(writer);
}

#[test]
fn checkpoints_meanwhile_do_not_disturb_a_check() {
    let (_, fs) = Memory::new();
    let (index, mut writer) = create(&fs);
    fill(&mut writer, 1);
    let (writer, reads) = (Mutex::new(writer), AtomicU64::new(0));
    let before_each_read = move || {
        if let count @ 2..12 = reads.fetch_add(1, Ordering::Relaxed) {
            fill(&mut writer.lock().expect("whole"), count);
        }
        true
    };
    index.check((&fs, path()), before_each_read, || true).expect("it is intact");
    assert_eq!(index.status().checkpointed, at(11));
    assert_eq!(fs.list_dir(Path::new("idx")).expect("listed"), ["group-1"]);
}

#[test]
fn the_progress_of_a_check_rises_within_a_file_and_stays_below_100() {
    let (_, fs) = Memory::new();
    let (index, mut writer) = create(&fs);
    fill(&mut writer, 1);
    let size = index.file_len().expect("known");
    let progress = Arc::new(Mutex::new(CheckProgress::default()));
    let progress_now = || progress.lock().expect("whole");
    progress_now().expect(2 * size);
    for (first, last) in [(0, 50), (50, 99)] {
        progress_now().begin_file(&index, size);
        let seen = Arc::new(Mutex::new(Vec::new()));
        let (watched, samples) = (Arc::clone(&progress), Arc::clone(&seen));
        let sample = move || {
            samples.lock().expect("whole").push(watched.lock().expect("whole").percent());
            true
        };
        index.check((&fs, path()), sample, || true).expect("it is intact");
        progress_now().end_file(true);
        let seen = seen.lock().expect("whole");
        assert!(seen.is_sorted() && seen[0] == first, "{seen:?}");
        assert!((first + 1..=last).contains(&seen[seen.len() - 1]), "{seen:?}");
        assert_eq!(progress_now().percent(), last);
    }
    assert_eq!(progress_now().unfinished_bytes(), 0);
}

#[test]
fn rot_from_before_it_was_opened_is_found() {
    let (memory, fs) = Memory::new();
    let (index, mut writer) = create(&fs);
    fill(&mut writer, 1);
    index.close().expect("closed");
    memory.tamper(path(), |bytes| {
        let at = bytes.windows(5).position(|it| it == b"row 0").expect("a row");
        bytes[at] ^= 1;
    });
    let (index, _) = open(&fs);
    let stopped = index.check((&fs, path()), || false, || true);
    assert!(matches!(stopped, Err(OpenIndexError::Io(_))), "{stopped:?}");
    let bytes_read = || index.mirror().checked_bytes.load(Ordering::Relaxed);
    assert_eq!(bytes_read(), 0);
    let without_room = index.check((&fs, path()), || true, || false);
    assert!(matches!(without_room, Err(OpenIndexError::Damaged(_))), "{without_room:?}");
    assert!(bytes_read() > 0);
    index.condemn("a check");
    assert!(matches!(index.view().get(OBJECTS, &[0, 0]), Err(IndexError::Damaged)));
}

#[test]
fn only_a_check_prefetches_and_it_requests_each_used_window_once() {
    let (memory, fs) = Memory::new();
    let (index, mut writer) = create(&fs);
    let mut transaction = writer.begin();
    for row in 0..3_000_u16 {
        transaction.put(OBJECTS, &row.to_le_bytes(), &[b'x'; 1_000]);
    }
    transaction.commit(at(1));
    checkpoint(&mut writer);
    index.close().expect("closed");
    let (index, _) = open(&fs);
    assert!(index.view().get(OBJECTS, &[0, 0]).expect("intact").is_some());
    assert_eq!(memory.take_prefetched(), []);

    index.check((&fs, path()), || true, || true).expect("it is intact");
    let prefetched = memory.take_prefetched();
    let file = memory.bytes(path());
    let windows = (0..).zip(file.chunks(usize::try_from(WINDOW).expect("small")));
    let used: Vec<_> =
        windows.filter(|(_, bytes)| bytes.windows(9).any(|it| it == b"xxxxxxxxx")).collect();
    assert!(used.len() >= 3);
    for (number, _) in used {
        let window = number * WINDOW..(number + 1) * WINDOW;
        assert_eq!(prefetched.iter().filter(|range| **range == window).count(), 1, "{window:?}");
    }
}

//! Checking an index while it is in use.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use super::memory::Memory;
use super::*;
use crate::index::prefetch::WINDOW;
use crate::index::{IndexError, OpenIndexError};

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

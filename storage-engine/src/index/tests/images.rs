//! Checking an index while it is in use.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use super::memory::Memory;
use super::*;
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
    let without_room = index.check((&fs, path()), || true, || false);
    assert!(matches!(without_room, Err(OpenIndexError::Damaged(_))), "{without_room:?}");
    index.condemn("a check");
    assert!(matches!(index.view().get(OBJECTS, &[0, 0]), Err(IndexError::Damaged)));
}

//! The record of changed keys is complete, or says that it is not.

use super::memory::Memory;
use super::{NAMES, OBJECTS, at, checkpoint, create, put};

#[test]
fn puts_and_removals_are_recorded_across_checkpoints_until_the_limit() {
    let (_, file_system) = Memory::new();
    let (_index, mut writer) = create(&file_system);
    put(&mut writer, 1, &[(OBJECTS, "a", "1"), (OBJECTS, "unchanged", "1")]);
    let large = writer.track_changes(1_000);
    let small = writer.track_changes(12);
    put(&mut writer, 2, &[(OBJECTS, "b", "1"), (NAMES, "", "1"), (OBJECTS, "b", "2")]);
    checkpoint(&mut writer);
    let mut transaction = writer.begin();
    transaction.remove(OBJECTS, b"a");
    transaction.commit(at(3));

    let keys = large.read().expect("within the limit");
    let expected: [Vec<&[u8]>; 3] = [vec![b""], vec![b"a", b"b"], vec![]];
    assert_eq!(keys.by_table(3), expected);
    assert!(small.read().is_none(), "a later transaction that fits must not revive it");
}

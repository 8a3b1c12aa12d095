//! Rot from before an index was opened never becomes a row.

use super::memory::{Dice, Memory};
use super::*;
use crate::index::{IndexCopy, IndexError, OpenIndexError, check};
use crate::limits::PAGE_LEN;

const ROWS: u32 = 600;

/// Long keys make the tree three levels deep, and some values need several pages.
fn row(number: u32) -> (Vec<u8>, Vec<u8>) {
    let len = if number.is_multiple_of(97) { 9_000 } else { 40 };
    (format!("{number:0200}").into_bytes(), number.to_be_bytes().repeat(len / 4))
}

fn fill(writer: &mut IndexWriter, index: u64, numbers: impl Iterator<Item = u32>) {
    let mut transaction = writer.begin();
    for (key, value) in numbers.map(row) {
        transaction.put(OBJECTS, &key, &value);
    }
    transaction.commit(at(index));
}

/// The file of an index, as a crash or as a clean stop leaves it.
fn file(is_closed: bool) -> Vec<u8> {
    let (memory, fs) = Memory::new();
    let (index, mut writer) = create(&fs);
    for step in 0..3 {
        fill(&mut writer, u64::from(step) + 1, (step..ROWS).step_by(3));
        checkpoint(&mut writer);
    }
    if is_closed {
        index.close().expect("closed");
    }
    memory.bytes(path())
}

/// The offsets of the leaves that have a row. They are found by its value, because runs shorten keys.
fn leaves_of(file: &[u8], number: u32) -> Vec<usize> {
    let value = row(number).1;
    let has_row = |page: &[u8]| page[0] == 1 && page.windows(value.len()).any(|it| it == value);
    let pages = file.chunks(PAGE_LEN).enumerate().filter(|(_, page)| has_row(page));
    let leaves: Vec<_> = pages.map(|(at, _)| at * PAGE_LEN).collect();
    assert!(!leaves.is_empty(), "no leaf has row {number}");
    leaves
}

fn drive_with(bytes: Vec<u8>) -> Arc<dyn FileSystem> {
    let (memory, fs) = Memory::new();
    drop(create(&fs));
    memory.tamper(path(), |file| *file = bytes);
    fs
}

/// Reads all rows. Each must be right, or an error.
fn read_all(index: &Index) -> Result<(), IndexError> {
    let view = index.view();
    let mut range = view.range(OBJECTS, Bound::Unbounded, Bound::Unbounded);
    for (key, value) in (0..ROWS).map(row) {
        assert_eq!(view.get(OBJECTS, &key)?.as_deref(), Some(&*value));
        let listed = range.next().expect("no row is hidden")?;
        assert_eq!((&*listed.0, &*listed.1), (&*key, &*value));
    }
    assert!(range.next().is_none());
    Ok(())
}

/// Returns whether the damage was noticed.
fn is_noticed(rotten: Vec<u8>, writes_first: bool) -> bool {
    let fs = drive_with(rotten);
    let (index, mut writer) = match Index::open_checked(&fs, path(), &options(), 0) {
        Ok(opened) => opened,
        Err(OpenIndexError::Damaged(_)) => return true,
        Err(error) => panic!("{error:?}"),
    };
    let mut is_intact = true;
    if writes_first {
        // This copies most leaves, which would give their rot a valid checksum.
        fill(&mut writer, 4, (0..ROWS).step_by(11));
        is_intact = writer.freeze().expect("may be taken").expect("rows wait").run().is_ok();
    }
    is_intact &= read_all(&index).is_ok();
    assert_eq!(index.mirror().damage().is_none(), is_intact);
    assert_eq!(fs.exists(path()).expect("alive"), is_intact, "a damaged file is set aside");
    !is_intact
}

#[test]
fn a_flipped_bit_in_any_page_gives_the_right_rows_or_an_error() {
    for is_closed in [false, true] {
        let (intact, mut dice, mut noticed) = (file(is_closed), Dice(1), 0);
        assert!(!is_noticed(intact.clone(), true));
        for (page, bytes) in intact.chunks(PAGE_LEN).enumerate().skip(1) {
            let Some(used) = bytes.iter().rposition(|byte| *byte != 0) else { continue };
            let mut rotten = intact.clone();
            rotten[page * PAGE_LEN + dice.below(used + 1)] ^= 1 << dice.below(8);
            noticed += u32::from(is_noticed(rotten, page % 2 == 0));
        }
        assert!(noticed > 40, "only {noticed} pages were in use");
    }
}

#[test]
fn a_page_that_is_valid_in_another_place_is_rejected() {
    let intact = file(true);
    let (from, mut rotten) = (leaves_of(&intact, 51)[0], intact.clone());
    for to in leaves_of(&intact, 351) {
        rotten.copy_within(from..from + PAGE_LEN, to);
    }
    assert!(is_noticed(rotten, false));
}

#[test]
fn rot_in_the_header_gives_a_whole_checkpoint_or_an_error() {
    let intact = file(true);
    for at in (0..320).filter(|at| *at < 32 || at % 7 == 0) {
        let mut rotten = intact.clone();
        rotten[at] ^= 1;
        is_noticed(rotten, false);
    }
}

#[test]
fn opening_reads_only_a_few_pages() {
    let mut bytes = file(true);
    let key = row(311).0;
    for leaf in leaves_of(&bytes, 311) {
        bytes[leaf + 100] ^= 1;
    }
    let fs = drive_with(bytes);
    assert!(matches!(check(&fs, path(), &options()), Err(OpenIndexError::Damaged(_))));
    let (index, _) = Index::open_checked(&fs, path(), &options(), 0).expect("it opens");
    assert!(index.view().get(OBJECTS, &row(1).0).expect("another page").is_some());
    assert!(index.view().get(OBJECTS, &key).is_err());
}

#[test]
fn adopted_copies_with_different_corrupt_pages_repair_each_other() {
    let intact = file(true);
    let corrupt_copy = |(slot, number)| {
        let mut bytes = intact.clone();
        for leaf in leaves_of(&intact, number) {
            bytes[leaf + 100] ^= 1;
        }
        IndexCopy { slot, file_system: drive_with(bytes), path: path().to_owned() }
    };
    for check_max in [0, u64::MAX] {
        let copies = [(0, 51), (1, 311)].map(corrupt_copy);
        let (index, _writer) = Index::adopt(&copies, &options(), check_max).expect("it opens");
        read_all(&index).expect("each page is intact in some copy");
        index.close().expect("closed");
        check(&copies[0].file_system, path(), &options()).expect("the first copy was repaired");
    }
}

//! Compacting an index while it is in use.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::memory::{Dice, Memory};
use super::*;
use crate::index::{CompactError, check};
use crate::limits::PAGE_LEN;
use crate::planted::Planted;

const ROWS: u16 = 3_000;

type Model = BTreeMap<(TableId, Vec<u8>), Vec<u8>>;

/// An index and what it should hold.
struct Subject {
    index: Index,
    writer: IndexWriter,
    model: Model,
}

impl Subject {
    /// Nine of ten rows were deleted. The cache is small, so that a compaction takes many steps.
    fn shrunk(fs: &Arc<dyn FileSystem>) -> Self {
        let options = IndexOptions { cache_bytes: 128 << 10, ..options() };
        let (index, writer) = Index::create(fs, path(), &options).expect("a new index");
        let mut this = Self { index, writer, model: Model::new() };
        this.change((0..ROWS).map(|row| (row, true)));
        this.change((0..ROWS).filter(|row| row % 10 != 0).map(|row| (row, false)));
        this
    }

    /// Puts or removes rows of two tables, and takes a checkpoint.
    fn change(&mut self, rows: impl Iterator<Item = (u16, bool)>) {
        let number = self.writer.position().index + 1;
        let mut transaction = self.writer.begin();
        for (row, is_put) in rows {
            let (table, key) = ([NAMES, OBJECTS][usize::from(row % 3 > 0)], row.to_be_bytes());
            if is_put {
                let value = number.to_be_bytes().repeat(40);
                transaction.put(table, &key, &value);
                self.model.insert((table, key.to_vec()), value);
            } else {
                transaction.remove(table, &key);
                self.model.remove(&(table, key.to_vec()));
            }
        }
        transaction.commit(at(number));
        checkpoint(&mut self.writer);
    }
}

fn contents(view: &IndexView) -> Model {
    let of = |table| rows(view, table).into_iter().map(move |(key, value)| ((table, key), value));
    of(NAMES).chain(of(OBJECTS)).collect()
}

/// The pages of the file that were ever written: the others take no space.
fn used(memory: &Memory) -> usize {
    memory.bytes(path()).chunks(PAGE_LEN).filter(|page| page[0] != 0).count()
}

fn names(fs: &Arc<dyn FileSystem>) -> Vec<String> {
    fs.list_dir(Path::new("idx")).expect("listed")
}

#[test]
fn a_large_checkpoint_reuses_the_pages_that_the_previous_one_replaced() {
    let (memory, fs) = Memory::new();
    let (index, writer) = create(&fs);
    let mut subject = Subject { index, writer, model: Model::new() };
    subject.change((0..ROWS).map(|row| (row, true)));
    let one_version = used(&memory);
    for _ in 0..3 {
        subject.change((0..ROWS).map(|row| (row, true)));
        assert!(used(&memory) < one_version * 5 / 2, "{} for {one_version}", used(&memory));
    }
    let (index, _) = open(&memory.cut(&mut Dice(1)).1);
    assert_eq!(contents(&index.view()), subject.model);
}

#[test]
fn the_file_shrinks_and_keeps_what_checkpoints_write_meanwhile() {
    let (memory, fs) = Memory::new();
    let subject = Subject::shrunk(&fs);
    let (index, old_view, old_rows) =
        (subject.index.clone(), subject.index.view(), subject.model.clone());
    let before = used(&memory);
    assert_eq!(index.stored_bytes(u64::MAX, &|| true).expect("read"), Some(300 * (2 + 320 + 8)));
    assert_eq!(index.stored_bytes(10_000, &|| true).expect("read"), None);
    let state = RefCell::new((subject, Dice(5)));
    let between_steps = || {
        let (subject, dice) = &mut *state.borrow_mut();
        let mut row = || u16::try_from(dice.below(ROWS.into())).expect("small") / 5 * 5;
        subject.change((0..30).map(|_| (row(), row() % 2 == 0)));
        true
    };
    let before_position = index.view().position().index;
    index.compact(&between_steps).expect("compacted");
    assert!(index.view().position().index > before_position + 20, "it took many steps");
    let (mut subject, _) = state.into_inner();
    assert_eq!(contents(&index.view()), subject.model);
    assert!(used(&memory) <= before / 3);
    assert_eq!(names(&fs), ["group-1"]);
    for _ in 0..4 {
        subject.change((0..50).map(|row| (row, true)));
    }
    assert_eq!(contents(&old_view), old_rows, "an old view still reads the old file");
    let (_, fs) = memory.cut(&mut Dice(1));
    assert_eq!(check(&fs, path(), &options()).expect("intact"), index.view().position());
    let (reopened, _) = open(&fs);
    assert!(!reopened.status().repaired);
    assert_eq!(contents(&reopened.view()), subject.model);
}

#[test]
fn a_full_drive_or_a_power_cut_at_any_write_loses_nothing() {
    for fuse in (0..8).chain((8..).step_by(5)) {
        let (memory, fs) = Memory::new();
        let mut subject = Subject::shrunk(&fs);
        memory.set_full_after(Some(fuse));
        let done = subject.index.compact(&|| true);
        memory.set_fuse(None);
        assert!(done.as_ref().err().is_none_or(CompactError::is_transient), "{fuse}: {done:?}");
        assert_eq!(contents(&subject.index.view()), subject.model);
        assert_eq!(names(&fs), ["group-1"], "at write {fuse}");
        if fuse % 2 == 0 || done.is_ok() {
            subject.change([(1, true)].into_iter());
        }
        let (_, fs) = memory.cut(&mut Dice(fuse));
        let (index, _) = Index::open_checked(&fs, path(), &options(), u64::MAX).expect("intact");
        assert_eq!(contents(&index.view()), subject.model, "at write {fuse}");
        if done.is_ok() {
            assert!(fuse > 20);
            break;
        }
    }
}

#[test]
fn a_checkpoint_that_waits_during_the_switch_goes_to_the_new_file() {
    let (_, fs) = Memory::new();
    let Subject { index, mut writer, .. } = Subject::shrunk(&fs);
    put(&mut writer, 3, &[(NAMES, "frozen", "a")]);
    let waiting = writer.freeze().expect("may be taken").expect("rows wait");
    put(&mut writer, 4, &[(NAMES, "active", "b")]);
    index.compact(&|| true).expect("compacted");
    waiting.run().expect("written");
    assert_eq!(text(&index.view(), NAMES, "active").as_deref(), Some("b"));
    drop((index, writer));
    let (index, writer) = open(&fs);
    assert_eq!(writer.position(), at(3));
    assert_eq!(text(&index.view(), NAMES, "frozen").as_deref(), Some("a"));
}

#[test]
fn every_copy_is_compacted_unless_one_leaves_or_is_full() {
    let ((first, fs), (second, other)) = (Memory::new(), Memory::new());
    let mut subject = Subject::shrunk(&fs);
    let index = subject.index.clone();
    let copy = || index.mirror().copy_to((&other, path()), 1, Planted::default(), || true);
    copy().expect("copied");
    let before = used(&first);
    let leaves = || {
        index.mirror().leave(1);
        true
    };
    assert!(matches!(index.compact(&leaves), Err(CompactError::Interrupted)));
    copy().expect("copied");
    second.set_full_after(Some(10));
    assert!(index.compact(&|| true).expect_err("one is full").is_transient());
    second.set_fuse(None);
    assert_eq!((index.mirror().slots(), used(&first)), (vec![0, 1], before));
    let old = index.mirror();
    index.compact(&|| true).expect("compacted");
    subject.change([(1, true)].into_iter());
    assert_eq!(index.mirror().slots(), [0, 1]);
    old.leave(1);
    assert_eq!(index.mirror().slots(), [0], "a caller may still hold the old mirror");
    for memory in [first, second] {
        let (memory, fs) = memory.cut(&mut Dice(2));
        assert!(used(&memory) <= before / 5);
        assert_eq!(names(&fs), ["group-1"]);
        assert_eq!(contents(&open(&fs).0.view()), subject.model);
    }
}

#[test]
fn an_index_is_converted_to_runs_while_it_changes() {
    let (memory, fs) = Memory::new();
    let runs = RunOptions { from_the_start: false, ..options().runs };
    let options = IndexOptions { cache_bytes: 128 << 10, runs, ..options() };
    let (index, writer) = Index::create(&fs, path(), &options).expect("a new index");
    let mut subject = Subject { index: index.clone(), writer, model: Model::new() };
    subject.change((0..300).map(|row| (row, true)));
    assert!(index.lacks_runs());
    let state = RefCell::new((subject, Dice(5)));
    let between_steps = || {
        let (subject, dice) = &mut *state.borrow_mut();
        let mut row = || u16::try_from(dice.below(300)).expect("small");
        subject.change((0..5).map(|_| (row(), row() % 2 == 0)));
        true
    };
    index.compact(&between_steps).expect("converted");
    // The next checkpoint makes the new file's name durable.
    between_steps();
    let (reopened, _) = open(&memory.cut(&mut Dice(1)).1);
    assert!(!reopened.lacks_runs());
    assert_eq!(contents(&reopened.view()), state.into_inner().0.model);
}

//! A full drive is never taken for damage or for a failure, and reads go on.

use std::io::{self, IoSlice};
use std::sync::Mutex;

use super::memory::Memory;
use super::*;
use crate::index::files::Place;
use crate::index::mirror::Mirror;
use crate::index::open::open_file;
use crate::index::shared::Shared;
use crate::ports::{File, OpenMode};

/// Almost no cache, so that reads come from the file.
fn uncached() -> IndexOptions {
    IndexOptions { cache_bytes: 16 << 10, ..options() }
}

/// Adds rows, and removes some.
fn change(writer: &mut IndexWriter, index: u64) {
    let mut transaction = writer.begin();
    for row in 0..120 {
        transaction.put(OBJECTS, &((row * 37 + index) % 1000).to_be_bytes(), &[7; 300]);
        transaction.remove(OBJECTS, &((row * 74 + index - 1) % 1000).to_be_bytes());
    }
    transaction.commit(at(index));
}

/// Holds writes back and loses them if they fail, as the index files of several drives do.
#[derive(Debug)]
struct Gathering(Arc<dyn File>, Mutex<Vec<(u64, Vec<u8>)>>);

impl Gathering {
    fn write_out(&self) -> io::Result<()> {
        let writes = std::mem::take(&mut *self.1.lock().expect("whole"));
        writes.iter().try_for_each(|(at, it)| self.0.write_all_at(&mut [IoSlice::new(it)], *at))
    }
}

impl File for Gathering {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        self.1.lock().expect("whole").push((offset, slices[0].to_vec()));
        Ok(())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.write_out().and_then(|()| self.0.read_exact_at(buffer, offset))
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        Ok(0)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.write_out().and_then(|()| self.0.sync_data())
    }

    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.write_out().and_then(|()| self.0.set_len(len))
    }

    fn drop_cache(&self) -> io::Result<()> {
        Ok(())
    }
}

fn gathering(fs: &Arc<dyn FileSystem>) -> (Index, IndexWriter) {
    drop(create(fs));
    let file = Gathering(fs.open(path(), OpenMode::ReadWrite).expect("a file"), Mutex::default());
    let mirror = Mirror::of(Arc::new(file), Place::new(fs, path()));
    Shared::start(open_file(mirror, &Arc::new(uncached())).expect("it opens"))
}

#[test]
fn a_drive_that_fills_at_any_write_disturbs_no_reader_and_damages_nothing() {
    for fuse in 0.. {
        let (memory, fs) = Memory::new();
        let (index, mut writer) = gathering(&fs);
        for number in 1..=3 {
            change(&mut writer, number);
            checkpoint(&mut writer);
        }
        change(&mut writer, 4);
        let running = writer.freeze().expect("may be taken").expect("rows wait");
        let view = index.view();
        let expected = rows(&view, OBJECTS);
        let mut range = view.range(OBJECTS, Bound::Unbounded, Bound::Unbounded);
        let mut keys = |count| -> Vec<_> {
            range.by_ref().take(count).map(|row| row.expect("read").0.to_vec()).collect()
        };
        let mut listed = keys(50);
        memory.set_full_after(Some(fuse));
        let Err(error) = running.run() else {
            assert!(fuse > 20);
            break;
        };
        assert!(error.is_full(), "at write {fuse}: {error:?}");
        listed.extend(keys(50));
        assert!(index.resume().expect_err("still full").is_full());
        assert_eq!(rows(&view, OBJECTS), expected);
        memory.set_fuse(None);
        index.resume().expect("there is space");
        index.check((&fs, path()), || true, || true).expect("it is intact");
        checkpoint(&mut writer);
        listed.extend(keys(usize::MAX));
        assert!(listed.iter().eq(expected.iter().map(|(key, _)| key)), "at write {fuse}");
        assert_eq!(index.mirror().damage(), None, "at write {fuse}");
    }
}

#[test]
fn a_file_that_could_not_grow_is_intact_and_opens_on_a_drive_that_takes_no_write() {
    for fuse in (0..40).chain((40..).step_by(23)) {
        let (memory, fs) = Memory::new();
        let (index, mut writer) = create(&fs);
        change(&mut writer, 1);
        checkpoint(&mut writer);
        let expected = rows(&index.view(), OBJECTS);
        let mut transaction = writer.begin();
        (0..400_u16).for_each(|row| transaction.put(NAMES, &row.to_be_bytes(), &[1; 3_000]));
        transaction.commit(at(2));
        memory.set_full_after(Some(fuse));
        if writer.freeze().expect("may be taken").expect("rows wait").run().is_ok() {
            break;
        }
        drop((index, writer));
        let opened = Index::open_checked(&fs, path(), &options(), u64::MAX);
        let (index, mut writer) = opened.unwrap_or_else(|it| panic!("at write {fuse}: {it:?}"));
        assert_eq!(rows(&index.view(), OBJECTS), expected);
        put(&mut writer, 3, &[(NAMES, "later", "row")]);
        assert!(index.resume().expect_err("still full").is_full());
        memory.set_fuse(None);
        index.resume().expect("there is space");
        checkpoint(&mut writer);
        drop((index, writer));
        assert_eq!(text(&open(&fs).0.view(), NAMES, "later").as_deref(), Some("row"));
    }
}

#[test]
fn an_index_that_cannot_be_built_leaves_no_file() {
    let (memory, fs) = Memory::new();
    memory.set_full_after(Some(3));
    let error = Index::create(&fs, path(), &options()).expect_err("it is full");
    assert!(matches!(error, crate::index::OpenIndexError::Io(_)), "{error:?}");
    assert_eq!(fs.list_dir(Path::new("idx")).expect("listed"), [""; 0]);
}

//! Work on a whole file must not hold up checkpoints or the WAL.

use super::*;
use crate::index::tests::memory::Memory;

/// A file of zeros whose first read of each offset stands for a wait for the device.
#[derive(Debug, Default)]
struct ColdFile {
    mirror: OnceLock<Weak<Mirror>>,
    cached: Mutex<BTreeSet<u64>>,
    flushes: Mutex<u64>,
}

impl ColdFile {
    fn wait_for_device(&self) {
        if let Some(mirror) = self.mirror.get().and_then(Weak::upgrade) {
            assert!(mirror.writing.try_lock().is_ok(), "a checkpoint would wait, too");
        }
    }
}

impl File for ColdFile {
    fn write_all_at(&self, _: &mut [IoSlice<'_>], _: u64) -> io::Result<()> {
        Ok(())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        if lock(&self.cached).insert(offset) {
            self.wait_for_device();
        }
        buffer.fill(0);
        Ok(())
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        Ok(0)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.wait_for_device();
        *lock(&self.flushes) += 1;
        Ok(())
    }

    fn len(&self) -> io::Result<u64> {
        Ok(2 * UNFLUSHED_MAX)
    }

    fn set_len(&self, _: u64) -> io::Result<()> {
        Ok(())
    }

    fn drop_cache(&self) -> io::Result<()> {
        lock(&self.cached).clear();
        Ok(())
    }
}

fn mirror_of(files: &[Arc<ColdFile>]) -> Arc<Mirror> {
    let place = Place::new(&Memory::new().1, Path::new("index"));
    let copy = |(slot, file): (Slot, &Arc<ColdFile>)| Copy {
        file: file.clone(),
        place: place.clone(),
        slot: Some(slot),
        is_whole: true,
    };
    Mirror::with((0..).zip(files).map(copy).collect())
}

#[test]
fn a_scrub_reads_the_devices_without_the_write_lock() {
    let files: [Arc<ColdFile>; 3] = Default::default();
    let mirror = mirror_of(&files);
    for file in &files {
        file.mirror.set(Arc::downgrade(&mirror)).expect("unset");
    }
    mirror.scrub(|| true).expect("readable");
    let last = 2 * UNFLUSHED_MAX - CHUNK as u64;
    assert!(files.iter().all(|file| lock(&file.cached).contains(&last)));
}

#[test]
fn a_new_copy_is_flushed_in_steps() {
    let mirror = mirror_of(&[Arc::default()]);
    let new = ColdFile { mirror: Arc::downgrade(&mirror).into(), ..ColdFile::default() };
    assert!(mirror.fill(&new, Planted::default(), &|| true).expect("written"));
    assert_eq!(*lock(&new.flushes), 2);
}

//! How far the verification of several index files is, which are read one after the other.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::mirror::Mirror;
use super::shared::Index;

/// redb reads each page once for its checksum, and once to see which pages are in use.
const REDB_PASSES: u64 = 2;

/// Progress in bytes of the files. Free pages are not read, so it can jump at the end of a file.
#[derive(Debug, Default)]
pub(crate) struct CheckProgress {
    finished: u64,
    unfinished: u64,
    current: Option<CurrentFile>,
}

#[derive(Debug)]
struct CurrentFile {
    mirror: Arc<Mirror>,
    size: u64,
    passes: u64,
    read_before: u64,
}

impl CheckProgress {
    /// Sets the size of the files that remain.
    pub(crate) fn expect(&mut self, bytes: u64) {
        self.unfinished = bytes;
    }

    pub(crate) fn begin_file(&mut self, index: &Index, size: u64) {
        let mirror = index.mirror();
        let compares_copies = mirror.is_adopted() && mirror.slots().len() > 1;
        let passes = REDB_PASSES + u64::from(compares_copies);
        let read_before = mirror.checked_bytes.load(Ordering::Relaxed);
        self.current = Some(CurrentFile { mirror, size, passes, read_before });
    }

    /// A file that is not done is read again from its beginning.
    pub(crate) fn end_file(&mut self, is_done: bool) {
        if let Some(file) = self.current.take().filter(|_| is_done) {
            self.finished += file.size;
            self.unfinished = self.unfinished.saturating_sub(file.size);
        }
    }

    /// The size of the files whose verification has not ended.
    pub(crate) fn unfinished_bytes(&self) -> u64 {
        self.unfinished
    }

    /// An estimate, which stays below 100.
    pub(crate) fn percent(&self) -> u8 {
        let current = self.current.as_ref().map_or(0, |file| {
            let read = file.mirror.checked_bytes.load(Ordering::Relaxed) - file.read_before;
            file.size.min(read / file.passes)
        });
        let percent =
            ((self.finished + current) * 100).checked_div(self.finished + self.unfinished);
        u8::try_from(percent.unwrap_or(0).min(99)).expect("below 100")
    }
}

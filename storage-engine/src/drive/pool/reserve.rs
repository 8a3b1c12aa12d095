//! What other parts of the engine ask a pool about its free space, and tell it about their needs.

use std::io;
use std::path::PathBuf;

use super::SegmentPool;
use crate::format::segment::Stream;
use crate::ports::{OpenMode, Overwrite, Space, WriteClass};

/// How the name of a dump ends while it is being written.
const UNFINISHED_DUMP: &str = ".dump.tmp";

impl SegmentPool {
    /// Whether a write of this class is accepted now.
    pub fn admits(&self, class: WriteClass) -> bool {
        self.state().space.admits(class)
    }

    /// Whether there is enough space to prepare segments long before they are needed.
    pub(crate) fn is_roomy(&self) -> bool {
        self.state().space.is_roomy()
    }

    /// Whether space is scarce, and reusing an index's pages is certain to save some. Under a
    /// snapshot, further checkpoints would only copy more blocks.
    pub(crate) fn needs_small_checkpoints(&self) -> bool {
        let space = &self.state().space;
        space.overwrite() == Overwrite::InPlace && !space.is_roomy()
    }

    /// Whether shards may be rewritten to save space. A snapshot may keep the old ones, so where one is
    /// likely, a quarter of the file system is left to uploads.
    pub(crate) fn may_rewrite(&self) -> bool {
        let Space { total, available } = self.space();
        !self.state().space.is_reuse_costly() || available >= total / 4
    }

    /// Whether uploads get no segment: nothing may be stored under the epoch of this start before
    /// the log has recorded it.
    pub(crate) fn hold_uploads(&self, wait: bool) {
        self.state().space.hold_uploads(wait);
    }

    /// Whether a segment could be acquired now.
    pub(crate) fn has_room(&self, stream: Stream, class: WriteClass) -> bool {
        self.state().space.allows_acquisition(stream, class)
    }

    /// Whether the log would get a segment now, if necessary from the last space. Blocks.
    pub(crate) fn offers_to_log(&self, class: WriteClass) -> bool {
        // After an error, the acquisition runs into it too, and reports it.
        self.refresh_space().is_err()
            || self.state().space.offers_to_log(class, self.world.clock.monotonic())
    }

    /// Lets the log take the last space without waiting for the background jobs.
    pub(crate) fn end_log_wait(&self) {
        self.state().space.end_log_wait();
    }

    /// The bytes that the file system has for other files, when it was last asked.
    pub(crate) fn available(&self) -> u64 {
        self.state().space.available()
    }

    /// Sets how many bytes of the file system must stay free for checkpoints.
    pub fn reserve_bytes(&self, bytes: u64) {
        self.state().space.keep(bytes);
    }

    /// Lets a restore fill one more of the log's reserved segments, as the small objects of a running
    /// store can. Returns whether there was one.
    pub(crate) fn lend_log_segment(&self) -> bool {
        self.state().space.lend_log_segment()
    }

    /// Sets how many further bytes must stay free for dumps.
    pub(crate) fn reserve_for_dumps(&self, bytes: u64) {
        self.state().space.keep_for_dumps(bytes);
    }

    /// Says how much space the drive would need to begin keeping indexes and dumps; 0 if it has some.
    pub(crate) fn note_space_for_indexes(&self, bytes: u64) {
        let space = &mut self.state().space;
        space.is_too_full_for_indexes = space.room() < bytes;
    }

    pub(crate) fn is_too_full_for_indexes(&self) -> bool {
        self.state().space.is_too_full_for_indexes
    }

    /// The free bytes that uploads may not take: those for deletes, compaction, checkpoints and dumps.
    pub(crate) fn reserved_bytes(&self) -> u64 {
        self.state().space.reserved()
    }

    /// Runs `write`, which writes a dump into the space that is reserved for it. What a failed dump
    /// has written is deleted: it may hold the last free bytes of the drive. Blocks.
    pub(crate) fn dumping<T, E>(&self, write: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
        self.state().space.set_dumping(true);
        let written = write();
        if written.is_err() {
            for path in self.unfinished_dumps() {
                // The next dump tries again.
                let _ = self.world.file_system.remove_file(&path);
            }
        }
        self.state().space.set_dumping(false);
        written
    }

    fn unfinished_dumps(&self) -> impl Iterator<Item = PathBuf> {
        let folder = self.paths.dumps();
        let names = self.world.file_system.list_dir(&folder).unwrap_or_default().into_iter();
        names.filter(|name| name.ends_with(UNFINISHED_DUMP)).map(move |name| folder.join(name))
    }

    /// Updates the free space figure from the file system.
    pub fn refresh_space(&self) -> io::Result<()> {
        let fs = &self.world.file_system;
        let space = fs.space(self.paths.root())?;
        let is_dumping = self.state().space.is_dumping();
        let dumped = is_dumping.then(|| {
            let files = self.unfinished_dumps().map(|path| fs.open(&path, OpenMode::Read)?.len());
            files.filter_map(Result::ok).sum()
        });
        let is_one_of_many = self.is_one_of_many();
        let mut state = self.state();
        state.space.set_one_of_many(is_one_of_many);
        state.space.note_dumped(dumped.unwrap_or(0));
        state.space.set_reported(space.available);
        drop(state);
        self.note_space(space);
        Ok(())
    }
}

//! Segments whose headers are destroyed, on one of several drives.
//!
//! A start cannot tell whether such a file was a copy of the log, so it counts the drive as missing.
//! Hence they are looked for, and removed once other files have all that they had.

use std::io;

use super::{SegmentInfo, SegmentPool, read_segment};
use crate::format::segment::SegmentHeader;
use crate::limits::PAGE_LEN;
use crate::ports::OpenMode;

impl SegmentPool {
    /// The segments that had no header when the drive was opened.
    pub(crate) fn headless(&self) -> Vec<u32> {
        let state = self.state();
        state.segments.iter().filter(|(_, it)| it.header.is_err()).map(|(id, _)| *id).collect()
    }

    /// Whether the device has lost the header of a segment since, or the end of its file, or has an
    /// older header again. Blocks.
    pub(crate) fn has_lost_header(&self, info: &SegmentInfo) -> bool {
        let path = self.paths.segment(info.id);
        let file = self.world.file_system.open(&path, OpenMode::Read);
        let (Ok(known), Ok(file)) = (info.header, file) else { return false };
        if file.len().is_ok_and(|len| len < info.len) {
            // The pool itself may have truncated it since.
            return !self.state().unusable.contains(&info.id);
        }
        let is_current =
            |header: SegmentHeader| header.generation.counter >= known.generation.counter;
        let slots = file.read_uncached(0, 2 * PAGE_LEN);
        if slots.is_ok_and(|it| SegmentHeader::parse(&it).is_ok_and(is_current)) {
            return false;
        }
        // The first batch may still tell.
        file.drop_cache().is_ok()
            && read_segment(&*file, self.drive, info.id)
                .is_ok_and(|found| !found.header.is_ok_and(is_current))
    }

    /// Deletes a segment without a header. Nothing may need it. Blocks.
    pub(crate) fn discard(&self, id: u32) -> io::Result<()> {
        let fs = &self.world.file_system;
        match fs.remove_file(&self.paths.segment(id)) {
            // Accepting a loss has set it aside.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            removed => removed?,
        }
        fs.sync_dir(&self.paths.segments())?;
        self.files.forget(id);
        self.state().segments.remove(&id);
        Ok(())
    }
}

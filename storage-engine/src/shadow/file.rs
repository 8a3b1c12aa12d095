//! A file that stays unchanged, because everything written to it is kept in memory.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::refuse;
use crate::ports::File;

/// Bytes of one piece; redb's page size, so most writes fill pieces whole.
const PIECE: usize = 4096;

/// What was written to a file, in memory.
#[derive(Debug, Default)]
pub(super) struct Written {
    pieces: BTreeMap<u64, Box<[u8; PIECE]>>,
    len: u64,
    /// A piece that was not written is read from the file up to this offset, and reads as zeros
    /// after it.
    file_len: u64,
}

impl Written {
    /// Nothing written yet, for a file of this length.
    pub(super) fn over(len: u64) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self { pieces: BTreeMap::new(), len, file_len: len }))
    }
}

/// An open file. Writes only change a copy in memory.
#[derive(Debug)]
pub(crate) struct ShadowFile {
    /// The path that errors name.
    pub(super) path: PathBuf,
    /// The real file; `None` if it only exists in memory.
    pub(super) below: Option<Arc<dyn File>>,
    pub(super) written: Arc<Mutex<Written>>,
    pub(super) writable: bool,
}

impl ShadowFile {
    /// A new shadow of an open file, shared with no other. Errors use this name for it.
    pub(crate) fn over(file: Arc<dyn File>, name: &str) -> io::Result<Self> {
        let written = Written::over(file.len()?);
        Ok(Self { path: Path::new(name).to_owned(), below: Some(file), written, writable: true })
    }

    fn written(&self) -> MutexGuard<'_, Written> {
        // A panic cannot leave a piece half changed, so poison is ignored.
        self.written.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Fills the buffer with what the file holds at an offset, and with zeros after its end.
    fn read_below(&self, written: &Written, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let there = written.file_len.saturating_sub(offset).min(out.len() as u64);
        let (head, tail) =
            out.split_at_mut(usize::try_from(there).expect("at most the buffer's length"));
        tail.fill(0);
        match &self.below {
            Some(file) if !head.is_empty() => file.read_exact_at(head, offset),
            _ => Ok(()),
        }
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let mut written = self.written();
        written.len = written.len.max(offset + data.len() as u64);
        for (piece, inside, range) in pieces(offset, data.len()) {
            let mut bytes = if let Some(bytes) = written.pieces.remove(&piece) {
                bytes
            } else {
                let mut bytes = Box::new([0; PIECE]);
                // A page that is overwritten whole may be unused, and unreadable.
                if range.len() < PIECE {
                    self.read_below(&written, piece * PIECE as u64, &mut bytes[..])?;
                }
                bytes
            };
            bytes[inside..inside + range.len()].copy_from_slice(&data[range]);
            written.pieces.insert(piece, bytes);
        }
        Ok(())
    }

    fn may_write(&self) -> io::Result<()> {
        let refused = || refuse(io::ErrorKind::PermissionDenied, &self.path);
        if self.writable { Ok(()) } else { Err(refused()) }
    }
}

/// Splits a run of bytes at the borders of pieces: (piece, offset in it, range of the run).
fn pieces(offset: u64, len: usize) -> impl Iterator<Item = (u64, usize, Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let at = offset + done as u64;
        let inside = usize::try_from(at % PIECE as u64).expect("below the length of a piece");
        let take = (PIECE - inside).min(len - done);
        let range = done..done + take;
        done += take;
        (take > 0).then_some((at / PIECE as u64, inside, range))
    })
}

impl File for ShadowFile {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], mut offset: u64) -> io::Result<()> {
        self.may_write()?;
        for slice in slices.iter().filter(|slice| !slice.is_empty()) {
            self.write(offset, slice)?;
            offset += slice.len() as u64;
        }
        Ok(())
    }

    fn read_exact_at(&self, out: &mut [u8], offset: u64) -> io::Result<()> {
        let written = self.written();
        if out.is_empty() {
            return Ok(());
        }
        if offset.saturating_add(out.len() as u64) > written.len {
            return Err(refuse(io::ErrorKind::UnexpectedEof, &self.path));
        }
        if !pieces(offset, out.len()).all(|(piece, ..)| written.pieces.contains_key(&piece)) {
            self.read_below(&written, offset, out)?;
        }
        if written.pieces.is_empty() {
            return Ok(());
        }
        for (piece, inside, range) in pieces(offset, out.len()) {
            if let Some(bytes) = written.pieces.get(&piece) {
                out[range.clone()].copy_from_slice(&bytes[inside..inside + range.len()]);
            }
        }
        Ok(())
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        // Requests never read object bytes through a shadow, so its reads may always block.
        Ok(0)
    }

    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.written().len)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.may_write()?;
        let mut written = self.written();
        if len < written.len {
            // Bytes that are cut off must read as zeros if the file grows again.
            written.file_len = written.file_len.min(len);
            let last = len / PIECE as u64;
            written.pieces.retain(|piece, _| *piece <= last);
            let inside = usize::try_from(len % PIECE as u64).expect("below the length of a piece");
            if let Some(bytes) = written.pieces.get_mut(&last) {
                bytes[inside..].fill(0);
            }
        }
        written.len = len;
        Ok(())
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.below.as_ref().map_or(Ok(()), |file| file.drop_cache())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::testing::TestWorld;
    use crate::ports::{FileSystem, OpenMode};

    /// Random reads, writes and lengths against plain bytes; the file below never changes.
    #[test]
    fn a_shadow_is_a_file_that_is_not_there() {
        let world = TestWorld::new();
        let below =
            |end: usize| usize::try_from(world.ports.rand.next_u64() % end as u64).expect("small");
        for _ in 0..40 {
            let path = Path::new("file");
            let mut model = vec![7; below(20_000)];
            world.disk.put(path, &model);
            let before = model.clone();
            let file = world.disk.open(path, OpenMode::Read).expect("a file");
            let shadow = ShadowFile::over(file, "file").expect("the drive works");
            for step in 0..200_u8 {
                let (at, len) = (below(30_000), 1 + below(9000));
                match below(5) {
                    0 | 1 => {
                        model.resize(model.len().max(at + len), 0);
                        model[at..at + len].fill(step);
                        let bytes = vec![step; len];
                        let written = shadow.write_all_at(&mut [IoSlice::new(&bytes)], at as u64);
                        written.expect("memory");
                    }
                    2 => {
                        model.resize(at, 0);
                        shadow.set_len(at as u64).expect("memory");
                    }
                    _ => {
                        let mut out = vec![1; len];
                        let read = shadow.read_exact_at(&mut out, at as u64);
                        match model.get(at..at + len) {
                            Some(expected) => assert_eq!(out, expected),
                            None => assert!(read.is_err()),
                        }
                    }
                }
                assert_eq!(shadow.len().expect("memory"), model.len() as u64);
            }
            assert_eq!(world.disk.device_bytes(path), before);
        }
    }
}

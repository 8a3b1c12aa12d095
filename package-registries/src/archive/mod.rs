//! Looking into an archive before it is published. Nothing is unpacked anywhere: entries are read
//! once, on a thread, and only a few small ones are kept.
//!
//! Refused are links and devices, paths that are absolute, lead upwards or have two contents, and archives
//! with too many entries or bytes.

mod tarball;
mod zip;

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::OnceLock;

use coffer_storage_engine::changes::Staged;
use futures::TryStreamExt;
use sha2::{Digest, Sha256};

use crate::failure::{Failure, quoted};
use crate::shared::Shared;

const ENTRIES_MAX: usize = 100_000;
/// An archive may unpack to so many bytes, or to so many times its size.
const UNPACKED_MAX: (u64, u64) = (512 << 20, 20);
/// The most bytes of all entries that are kept.
const KEPT_MAX: u64 = 4 << 20;

/// How an archive is packed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Packing {
    /// With tar and gzip, all in one folder.
    Tarball,
    Zip,
}

/// What was found. Paths of a tarball are those below its folder.
#[derive(Default)]
pub(crate) struct Contents {
    /// The folder of a tarball.
    pub(crate) folder: String,
    pub(crate) kept: BTreeMap<String, Vec<u8>>,
}

impl Contents {
    /// The text of an entry that has to be there.
    pub(crate) fn text(&self, path: &str) -> Result<&str, Failure> {
        let bytes = self.kept.get(path).ok_or_else(|| refused(&format!("it has no {path}")))?;
        let text =
            str::from_utf8(bytes).map_err(|_| refused(&format!("its {path} is not UTF-8")))?;
        Ok(text.trim_start_matches('\u{feff}'))
    }
}

pub(crate) fn refused(why: &str) -> Failure {
    Failure::invalid(format!("the archive is refused: {why}"))
}

/// Reads all of an archive, and keeps the entries whose paths are `wanted`.
pub(crate) async fn inspect(
    shared: &Shared,
    staged: Staged,
    packing: Packing,
    wanted: fn(&str) -> bool,
) -> Result<(Staged, Contents), Failure> {
    let look = move || {
        // Set if the store has failed, so that the archive is not blamed.
        let failed = OnceLock::<Failure>::new();
        let window = |offset| {
            let read =
                async { staged.read(offset, 256 << 10).await?.try_collect::<Vec<_>>().await };
            futures_executor::block_on(read).map(|pieces| pieces.concat()).map_err(|error| {
                let _ = failed.set(error.into());
                io::ErrorKind::Other.into()
            })
        };
        let walked = Source { window: &window, size: staged.size() }.walk(packing, wanted);
        match (failed.into_inner(), walked) {
            (Some(failure), _) => Err(failure),
            (None, Err(why)) => Err(refused(&why.to_string())),
            (None, Ok(contents)) => Ok((staged, contents)),
        }
    };
    shared.blocking(look).await?
}

/// The bytes of an archive, for code that blocks.
pub(crate) struct Source<'s> {
    /// Those from an offset on, as many as are read at once.
    pub(crate) window: &'s dyn Fn(u64) -> io::Result<Vec<u8>>,
    pub(crate) size: u64,
}

impl Source<'_> {
    pub(crate) fn walk(&self, packing: Packing, wanted: fn(&str) -> bool) -> io::Result<Contents> {
        let left = UNPACKED_MAX.0.max(UNPACKED_MAX.1 * self.size);
        let mut walk = Walk::new(wanted, left);
        match packing {
            Packing::Tarball => {
                let reader = rawzip::RangeReader::new(zip::Cached::new(self), 0..self.size);
                tarball::walk(reader, &mut walk)?;
            }
            Packing::Zip => zip::walk(self, &mut walk)?,
        }
        Ok(walk.contents)
    }
}

/// The state of a walk over the entries.
struct Walk {
    wanted: fn(&str) -> bool,
    contents: Contents,
    entries: usize,
    /// The digest of each file so far, by that of its path, which takes less room than a path may.
    seen: BTreeMap<[u8; 16], [u8; 16]>,
    /// Bytes that may still be unpacked.
    left: u64,
    kept: u64,
}

/// A reader that hashes what passes.
struct Hashed<R>(R, Sha256);

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).inspect(|read| self.1.update(&buffer[..*read]))
    }
}

fn wrong(why: String) -> io::Error {
    io::Error::other(why)
}

impl Walk {
    fn new(wanted: fn(&str) -> bool, left: u64) -> Self {
        let (contents, entries, seen, kept) = Default::default();
        Self { wanted, contents, entries, seen, left, kept }
    }

    /// Checks the path of an entry, and returns its parts.
    fn path<'p>(&mut self, raw: &'p [u8]) -> io::Result<Vec<&'p str>> {
        let text = str::from_utf8(raw).map_err(|_| wrong("a path in it is not UTF-8".into()))?;
        let parts: Vec<_> = text.split('/').filter(|part| !["", "."].contains(part)).collect();
        let has_drive = text.as_bytes().get(1) == Some(&b':');
        if text.starts_with('/')
            || has_drive
            || text.contains(['\\', '\0'])
            || parts.contains(&"..")
        {
            return Err(wrong(format!("the path {} leads out of it", quoted(text))));
        }
        self.spend(512)?;
        self.entries += 1;
        if self.entries > ENTRIES_MAX {
            return Err(wrong(format!("it has more than {ENTRIES_MAX} entries")));
        }
        Ok(parts)
    }

    fn spend(&mut self, bytes: u64) -> io::Result<()> {
        let left = self.left.checked_sub(bytes);
        self.left = left.ok_or_else(|| wrong("it unpacks to too many bytes".into()))?;
        Ok(())
    }

    /// Reads a file that claims to have `size` bytes.
    fn file(&mut self, path: &str, size: u64, bytes: impl Read) -> io::Result<()> {
        self.spend(size)?;
        let mut bytes = Hashed(bytes.take(size + 1), Sha256::new());
        let read = if (self.wanted)(path) {
            self.kept += size + 512;
            if self.kept > KEPT_MAX {
                return Err(wrong(format!("{} is too large", quoted(path))));
            }
            let kept = self.contents.kept.entry(path.to_owned()).or_default();
            kept.clear();
            bytes.read_to_end(kept)? as u64
        } else {
            io::copy(&mut bytes, &mut io::sink())?
        };
        if read != size {
            return Err(wrong(format!("{} has another size than it claims", quoted(path))));
        }
        // npm packs a file twice if the manifest names it with `./`.
        let short = |digest: &[u8]| *digest.first_chunk().expect("it has 32 bytes");
        let content = short(&bytes.1.finalize());
        if *self.seen.entry(short(&Sha256::digest(path))).or_insert(content) != content {
            return Err(wrong(format!("it has {} twice, with other contents", quoted(path))));
        }
        Ok(())
    }
}

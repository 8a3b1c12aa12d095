//! Lists the first entries of a stored zip, tar or gzip-compressed tar archive.
//!
//! The parsers are blocking, so they run on the blocking pool and ask the request's task for each
//! block that they need. Limits on the bytes read and inflated bound the cost of a hostile archive.

use std::io::{self, Read, Seek, SeekFrom};
use std::sync::mpsc::{Receiver, sync_channel};

use coffer_mgmt_api::{ArchiveEntry, ArchiveListing};
use coffer_storage_engine::object::get::{ByteRange, GetObject};
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_storage_engine::ports::Runtime;
use flate2::read::MultiGzDecoder;
use futures::channel::{mpsc, oneshot};
use futures::{StreamExt, TryStreamExt};

use super::client::{BucketClient, OperationError, if_etag};
use super::slots::Slot;

const ENTRIES_MAX: usize = 1_000;
const NAME_MAX: usize = 1_024;
const BLOCK: u64 = 64 << 10;
/// The most blocks that are read from the object: 64 MiB.
const BLOCKS_MAX: usize = 1_024;
/// The most bytes of tar headers, which the parser holds in memory.
const HEADER_BYTES_MAX: u64 = 4 << 20;
/// The most bytes that are inflated to get past the contents of files.
const INFLATED_MAX: u64 = 256 << 20;

/// Lists an archive; `None` if the object is not one.
pub(crate) async fn list(
    client: &BucketClient,
    runtime: &dyn Runtime,
    object: &VersionInfo,
    version: Option<VersionId>,
    slot: Slot,
) -> Result<Option<ArchiveListing>, OperationError> {
    let ((requests, mut wanted), (replies, blocks)) = (mpsc::channel(1), sync_channel(1));
    let (finish, finished) = oneshot::channel();
    let reader = RemoteReader { requests, blocks, size: object.size, offset: 0, block: None };
    let parse = move || {
        finish.send(parse(reader)).ok();
        drop(slot);
    };
    runtime.spawn_blocking("list-archive", Box::new(parse));
    for _ in 0..BLOCKS_MAX {
        let Some(start) = wanted.next().await else { break };
        let get = GetObject {
            range: Some(ByteRange::Between(start, start + BLOCK - 1)),
            condition: if_etag(&object.etag),
            ..client.read_of(&object.key, version)
        };
        let chunks: Vec<_> = client.get(get).await?.body.try_collect().await?;
        // The parser waits for exactly this block, so the channel has room.
        replies.try_send(chunks.concat()).ok();
    }
    drop(replies);
    Ok(finished.await.ok().flatten())
}

fn parse(mut reader: RemoteReader) -> Option<ArchiveListing> {
    let mut magic = [0; 4];
    reader.read_exact(&mut magic).ok()?;
    reader.rewind().ok()?;
    let mut entries = Vec::new();
    let is_complete = match magic {
        [b'P', b'K', 3, 4] | [b'P', b'K', 5, 6] => list_zip(reader, &mut entries).ok(),
        [0x1f, 0x8b, ..] => {
            let inflated = MultiGzDecoder::new(reader).take(INFLATED_MAX);
            list_tar(ForwardSeek { inner: inflated, offset: 0 }, &mut entries).ok()
        }
        _ => list_tar(reader, &mut entries).ok(),
    };
    // An error after some entries is a limit or a truncated archive: those entries are still valid.
    let complete = is_complete.or((!entries.is_empty()).then_some(false))?;
    Some(ArchiveListing { entries, complete })
}

/// Appends entries, and returns whether those are all.
fn list_zip(reader: RemoteReader, entries: &mut Vec<ArchiveEntry>) -> Result<bool, rawzip::Error> {
    let mut buffer = vec![0; rawzip::RECOMMENDED_BUFFER_SIZE];
    let archive = rawzip::ZipArchive::from_seekable(reader, &mut buffer)?;
    let mut headers = archive.entries(&mut buffer);
    while let Some(header) = headers.next_entry()? {
        if entries.len() == ENTRIES_MAX {
            return Ok(false);
        }
        let (size, directory) = (header.uncompressed_size_hint(), header.is_dir());
        entries.push(ArchiveEntry { name: name(header.file_path().as_bytes()), size, directory });
    }
    Ok(true)
}

/// Appends entries, and returns whether those are all.
fn list_tar(reader: impl Read + Seek, entries: &mut Vec<ArchiveEntry>) -> io::Result<bool> {
    let mut archive = tar::Archive::new(Headers { inner: reader, left: HEADER_BYTES_MAX });
    for entry in archive.entries_with_seek()? {
        let entry = entry?;
        if entries.len() == ENTRIES_MAX {
            return Ok(false);
        }
        let kind = entry.header().entry_type();
        if !kind.is_pax_global_extensions() {
            let (size, directory) = (entry.size(), kind.is_dir());
            entries.push(ArchiveEntry { name: name(&entry.path_bytes()), size, directory });
        }
    }
    Ok(true)
}

fn name(bytes: &[u8]) -> String {
    String::from_utf8_lossy(&bytes[..bytes.len().min(NAME_MAX)]).into_owned()
}

/// The object as a file, read one block at a time.
struct RemoteReader {
    requests: mpsc::Sender<u64>,
    blocks: Receiver<Vec<u8>>,
    size: u64,
    offset: u64,
    /// The last block, and where it starts.
    block: Option<(u64, Vec<u8>)>,
}

impl Read for RemoteReader {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.offset >= self.size {
            return Ok(0);
        }
        let start = self.offset - self.offset % BLOCK;
        let block = match self.block.take() {
            Some((cached, block)) if cached == start => block,
            _ => {
                self.requests.try_send(start).map_err(io::Error::other)?;
                self.blocks.recv().map_err(io::Error::other)?
            }
        };
        let skipped = usize::try_from(self.offset - start).map_err(io::Error::other)?;
        let count = block.get(skipped..).unwrap_or_default().read(out)?;
        self.offset += count as u64;
        self.block = Some((start, block));
        Ok(count)
    }
}

impl Seek for RemoteReader {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let offset = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(delta) => self.size.checked_add_signed(delta),
            SeekFrom::Current(delta) => self.offset.checked_add_signed(delta),
        };
        self.offset = offset.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.offset)
    }
}

/// Seeks forward in a stream by reading it.
struct ForwardSeek<R> {
    inner: R,
    offset: u64,
}

impl<R: Read> Read for ForwardSeek<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.inner.read(out).inspect(|count| self.offset += *count as u64)
    }
}

impl<R: Read> Seek for ForwardSeek<R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let SeekFrom::Current(delta @ 0..) = to else {
            return Err(io::ErrorKind::Unsupported.into());
        };
        io::copy(&mut self.by_ref().take(delta.cast_unsigned()), &mut io::sink())?;
        Ok(self.offset)
    }
}

/// Limits what the tar parser reads. A tar file ends with a block of zeros, so running out of bytes
/// is an error too; the parser would take it for the end.
struct Headers<R> {
    inner: R,
    left: u64,
}

impl<R: Read> Read for Headers<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.by_ref().take(self.left).read(out)?;
        self.left -= count as u64;
        if count == 0 && !out.is_empty() {
            Err(io::ErrorKind::UnexpectedEof.into())
        } else {
            Ok(count)
        }
    }
}

impl<R: Seek> Seek for Headers<R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.inner.seek(to)
    }
}

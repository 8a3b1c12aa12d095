//! Streams objects as a zip archive: stored rather than deflated, with UTF-8 names, and ZIP64 where
//! sizes require it.
//!
//! Invariants: the central directory is written only after every entry was read completely, so a
//! failed download is never a valid archive. Memory holds a few chunks, plus the names and the
//! central directory, which [`ENTRIES_MAX`] and [`NAME_BYTES_MAX`] bound.

mod names;
#[cfg(test)]
mod tests;

use std::error::Error;
use std::io::{self, Write};
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::{Bytes, BytesMut};
use coffer_storage_engine::engine::ObjectRead;
use coffer_storage_engine::object::ObjectError;
use coffer_storage_engine::object::get::ByteStream;
use coffer_types::Timestamp;
use crc_fast::{CrcAlgorithm, Digest};
use futures::channel::mpsc;
use futures::{SinkExt, Stream, StreamExt, stream};
use rawzip::time::UtcDateTime;
use rawzip::{DataDescriptorOutput, ZipArchiveWriter};

use self::names::Names;

/// The most entries of one archive.
pub const ENTRIES_MAX: usize = 100_000;
/// The most bytes of all entry names together.
pub const NAME_BYTES_MAX: usize = 16 << 20;
/// Headers and small objects are buffered up to this size. Larger chunks are sent without a copy.
const CHUNK: usize = 64 << 10;

/// One object of an archive.
pub struct ZipEntry {
    /// The path in the archive. It may be any text: the writer makes it safe and unique. An empty
    /// object whose name ends in `/` becomes a directory.
    pub name: String,
    /// When the object was written.
    pub modified: Timestamp,
    /// The number of bytes in `body`.
    pub size: u64,
    /// The object's bytes.
    pub body: ByteStream,
}

impl ZipEntry {
    /// An entry for a whole object that has been opened.
    pub fn new(name: String, read: ObjectRead) -> Self {
        Self { name, modified: read.info.modified, size: read.info.size, body: read.body }
    }
}

/// Why an archive was cut off. The response must be aborted.
#[derive(Debug, thiserror::Error)]
pub enum ZipError {
    /// The caller could not list, authorize or open an object.
    #[error("an object could not be opened")]
    Open(#[source] Box<dyn Error + Send + Sync>),
    /// An object failed while it was read.
    #[error("an object could not be read")]
    Read(#[from] ObjectError),
    /// There are too many entries, or their names are too long.
    #[error("a zip file holds at most {ENTRIES_MAX} objects and 16 MiB of names")]
    TooLarge,
    /// The zip library rejected an entry.
    #[error("the archive could not be written")]
    Format(#[from] rawzip::Error),
    /// Nobody reads the archive any more.
    #[error("the download was canceled")]
    Canceled(#[from] mpsc::SendError),
}

/// Streams `entries` as an archive. The first error ends the stream.
pub fn archive(
    entries: impl Stream<Item = Result<ZipEntry, ZipError>> + Send + 'static,
) -> impl Stream<Item = Result<Bytes, ZipError>> + Send + 'static {
    let (sender, chunks) = mpsc::channel(0);
    // The writer borrows its archive across awaits, so it is a future that the stream drives.
    let writer = stream::once(async move {
        let mut output = Output { buffer: Buffer::default(), sender };
        if let Err(error) = write(entries, &mut output).await {
            // If this fails too, the receiver is gone and there is nobody to tell.
            output.sender.send(Err(error)).await.ok();
        }
    });
    stream::select(chunks, writer.filter_map(|()| std::future::ready(None)))
}

async fn write(
    entries: impl Stream<Item = Result<ZipEntry, ZipError>>,
    output: &mut Output,
) -> Result<(), ZipError> {
    let mut archive = ZipArchiveWriter::new(output.buffer.clone());
    let (mut entries, mut names) = (pin!(entries), Names::default());
    while let Some(entry) = entries.next().await {
        let entry = entry?;
        let modified = UtcDateTime::from_unix(entry.modified.as_secs().cast_signed());
        if entry.size == 0 && (entry.name.is_empty() || entry.name.ends_with('/')) {
            if let Some(name) = names.directory(&entry.name)? {
                let directory = archive.new_dir(name.as_str()).unix_permissions(0o40_755);
                directory.last_modified(modified).create()?;
            }
        } else {
            let name = names.file(&entry.name)?;
            let file = archive.new_file(name.as_str()).unix_permissions(0o100_644);
            let (mut file, _) = file.last_modified(modified).start()?;
            let descriptor = copy(entry, &mut file, output).await?;
            file.finish(descriptor)?;
        }
        if output.buffer.lock().bytes.len() >= CHUNK {
            output.flush().await?;
        }
    }
    drop(names);
    archive.finish()?;
    output.flush().await
}

/// Writes the bytes of one entry.
async fn copy(
    mut entry: ZipEntry,
    file: &mut (impl Write + Send),
    output: &mut Output,
) -> Result<DataDescriptorOutput, ZipError> {
    let (mut crc, mut size) = (Digest::new(CrcAlgorithm::Crc32IsoHdlc), 0);
    while let Some(chunk) = entry.body.next().await {
        let chunk = chunk?;
        crc.update(&chunk);
        size += chunk.len() as u64;
        let bypasses = chunk.len() >= CHUNK;
        output.buffer.lock().discards = bypasses;
        file.write_all(&chunk).map_err(rawzip::Error::from)?;
        output.buffer.lock().discards = false;
        if bypasses || output.buffer.lock().bytes.len() >= CHUNK {
            output.flush().await?;
        }
        if bypasses {
            output.sender.feed(Ok(chunk)).await?;
        }
    }
    if size != entry.size {
        return Err(ObjectError::WrongLength { expected: entry.size, actual: size }.into());
    }
    let crc = u32::try_from(crc.finalize()).expect("a CRC-32 has 32 bits");
    Ok(DataDescriptorOutput::new(crc, size))
}

/// Where the archive goes.
struct Output {
    buffer: Buffer,
    sender: mpsc::Sender<Result<Bytes, ZipError>>,
}

impl Output {
    async fn flush(&mut self) -> Result<(), ZipError> {
        let bytes = self.buffer.lock().bytes.split().freeze();
        if !bytes.is_empty() {
            self.sender.feed(Ok(bytes)).await?;
        }
        Ok(())
    }
}

/// Collects what rawzip writes. It is shared because rawzip owns its writer until the end.
#[derive(Clone, Default)]
struct Buffer(Arc<Mutex<Buffered>>);

#[derive(Default)]
struct Buffered {
    bytes: BytesMut,
    /// Set for a chunk that rawzip only has to count, because it is sent directly.
    discards: bool,
}

impl Buffer {
    fn lock(&self) -> MutexGuard<'_, Buffered> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut buffered = self.lock();
        if !buffered.discards {
            buffered.bytes.extend_from_slice(bytes);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Makes any text a safe file name.
pub fn file_name(text: &str) -> String {
    names::component(&text.replace('/', "_"))
}

/// The `Content-Disposition` of a download with this file name, which may be any text.
pub fn content_disposition(name: &str) -> String {
    let name = file_name(name);
    let encoded = percent_encoding::utf8_percent_encode(&name, percent_encoding::NON_ALPHANUMERIC);
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " .-_".contains(c);
    let plain = name.replace(|c| !is_plain(c), "_");
    format!("attachment; filename=\"{plain}\"; filename*=UTF-8''{encoded}")
}

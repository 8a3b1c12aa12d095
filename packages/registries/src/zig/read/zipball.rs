//! Converts a stored tarball to a zip archive while it is sent.
//!
//! GitHub's shapes require a `zipball_url`, but few clients use it, so no zip is stored. Paths and
//! contents stay the same, and so does Zig's hash unless it covers a link. The tarball was validated
//! at upload. If reading it fails, the response is aborted before the central directory.
//!
//! A conversion takes a thread only to produce its next chunk, so a slow client holds none.

use std::io::{self, Read, Write};
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::{Buf, Bytes};
use coffer_http_common::yield_now;
use coffer_storage_engine::object::ReadCondition;
use coffer_storage_engine::object::get::ByteStream;
use coffer_types::Timestamp;
use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::DeflateEncoder;
use futures::future::{self, BoxFuture, Either};
use futures::{FutureExt, TryStreamExt, stream};
use futures_executor::block_on;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use hyper::http::Extensions;
use hyper::{Method, Response, header};
use rawzip::path::EntryPath;
use rawzip::time::UtcDateTime;
use rawzip::{CompressionMethod, ZipArchiveWriter};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::failure::{Failure, Kind};
use crate::record::File;
use crate::service::{self, Answer, BoxError, Call};
use crate::shared::Shared;
use crate::store::Reader;

const THREADS: usize = 4;
/// Bounds memory. A conversion takes one slot, and more as its central directory grows.
const SLOTS: usize = 128;
const DIRECTORY_BYTES_PER_SLOT: usize = 1 << 20;
/// An estimate for an entry of the central directory in memory, without its path.
const DIRECTORY_ENTRY_BYTES: usize = 160;
const SLOT_TIMEOUT: Duration = Duration::from_secs(10);
const CHUNK: usize = 64 << 10;
const TAR_BLOCK: u64 = 512;

/// Separate from the limits of uploads, which anonymous downloads must not delay.
struct Limits {
    threads: Arc<Semaphore>,
    slots: Arc<Semaphore>,
}

pub(crate) fn add_state(states: &mut Extensions) {
    states.insert(Arc::new(Limits {
        threads: Arc::new(Semaphore::new(THREADS)),
        slots: Arc::new(Semaphore::new(SLOTS)),
    }));
}

pub(super) async fn serve(
    call: &Call<'_>,
    reader: &Reader,
    tarball: &File,
    modified: Timestamp,
) -> Result<Answer, Failure> {
    if call.head.method == Method::HEAD {
        return Ok(response(stream::empty()));
    }
    let slot = wait_for_slot(call.shared).await?;
    let mut chunks = reader.0.get(&tarball.path, None, ReadCondition::default()).await?.body;
    // Read now, so that corruption at the start gets an error status.
    let current = chunks.try_next().await?.unwrap_or_default();
    let output = Output::default();
    let work = convert(Input { chunks, current }, output.clone(), modified, slot).boxed();
    let conversion = Conversion { shared: Arc::clone(&call.asker.shared), work, output };
    Ok(response(stream::try_unfold(Some(conversion), |conversion| async move {
        let Some(conversion) = conversion else { return Ok(None) };
        let output = conversion.output.clone();
        let rest = conversion.advance().await?;
        Ok::<_, BoxError>(Some((output.take(), rest)))
    })))
}

async fn wait_for_slot(shared: &Shared) -> Result<OwnedSemaphorePermit, Failure> {
    let slot = pin!(Arc::clone(&shared.state::<Limits>().slots).acquire_owned());
    match future::select(slot, shared.config.world.runtime.sleep(SLOT_TIMEOUT)).await {
        Either::Left((Ok(slot), _)) => Ok(slot),
        _ => Err(too_busy()),
    }
}

fn too_busy() -> Failure {
    let message = "too many zip archives are being downloaded: try again, or download the .tar.gz";
    Failure::new(Kind::Unavailable, message)
}

struct Conversion {
    shared: Arc<Shared>,
    work: BoxFuture<'static, Result<(), BoxError>>,
    output: Output,
}

impl Conversion {
    /// Runs until the output has a chunk. Returns `None` if that is the last one.
    async fn advance(mut self) -> Result<Option<Self>, BoxError> {
        let shared = Arc::clone(&self.shared);
        let thread = Arc::clone(&shared.state::<Limits>().threads).acquire_owned().await?;
        let step = move || {
            while self.output.bytes().len() < CHUNK {
                if let Some(result) = self.work.as_mut().now_or_never() {
                    return result.map(|()| None);
                }
            }
            Ok(Some(self))
        };
        shared.on_thread("zipball", thread, step).await?
    }
}

fn response(
    chunks: impl futures::Stream<Item = Result<Bytes, BoxError>> + Send + 'static,
) -> Answer {
    let mut response = Response::new(StreamBody::new(chunks.map_ok(Frame::data)).boxed_unsync());
    service::set(&mut response, header::CONTENT_TYPE, "application/zip");
    response
}

/// This blocks. It is a future only so that it can be suspended, and awaits nothing but yields.
async fn convert(
    tarball: Input,
    output: Output,
    modified: Timestamp,
    mut slots: OwnedSemaphorePermit,
) -> Result<(), BoxError> {
    let modified = UtcDateTime::from_unix(modified.as_secs().cast_signed());
    let mut zip = ZipArchiveWriter::new(output);
    let mut tar = MultiGzDecoder::new(tarball);
    let mut directory_bytes = 0;
    while let Some(TarFile { path, size, mode, target }) = next_file(&mut tar)? {
        directory_bytes += DIRECTORY_ENTRY_BYTES + path.len();
        if directory_bytes > slots.num_permits() * DIRECTORY_BYTES_PER_SLOT {
            // Waiting for a slot while holding others could deadlock.
            let more = Arc::clone(slots.semaphore()).try_acquire_owned();
            slots.merge(more.map_err(|_| too_busy())?);
        }
        // Normalization would take the text before a colon for a drive, and drop it.
        let path = if path.contains(':') {
            EntryPath::verbatim(path.into_bytes())
        } else {
            EntryPath::conformant(path)
        };
        let (mut file, config) = zip
            .new_file(path)
            .compression_method(CompressionMethod::DEFLATE)
            .unix_permissions(mode)
            .last_modified(modified)
            .start()?;
        // Level 1 uses only fixed Huffman codes, and Zig 0.15 crashes on a long block of those.
        let mut writer = config.wrap(DeflateEncoder::new(&mut file, Compression::new(2)));
        writer.write_all(&target)?;
        for offset in (0..size).step_by(CHUNK) {
            copy_exactly(&mut tar, (size - offset).min(CHUNK as u64), &mut writer)?;
            yield_now().await;
        }
        let (encoder, descriptor) = writer.finish()?;
        encoder.finish()?;
        file.finish(descriptor)?;
        copy_exactly(&mut tar, size.next_multiple_of(TAR_BLOCK) - size, &mut io::sink())?;
        yield_now().await;
    }
    zip.finish()?;
    // Keeps the slots until the client is ready for more after a large central directory.
    yield_now().await;
    Ok(())
}

struct TarFile {
    path: String,
    size: u64,
    /// With the file type.
    mode: u32,
    /// That of a symbolic link, which a zip archive stores as its content.
    target: Vec<u8>,
}

/// Reads up to the content of the next file or link. The library's entries cannot move between
/// threads, so it parses only the headers.
fn next_file(input: &mut impl Read) -> Result<Option<TarFile>, BoxError> {
    let mut archive = tar::Archive::new(input);
    for entry in archive.entries()? {
        let entry = entry?;
        let path = String::from_utf8(entry.path_bytes().into_owned())?;
        if entry.header().entry_type().is_file() && !path.ends_with('/') {
            let is_executable = entry.header().mode().is_ok_and(|mode| mode & 0o100 != 0);
            let mode = if is_executable { 0o100_755 } else { 0o100_644 };
            return Ok(Some(TarFile { path, size: entry.size(), mode, target: Vec::new() }));
        }
        if entry.header().entry_type().is_symlink() {
            let target = entry.link_name_bytes().unwrap_or_default().into_owned();
            return Ok(Some(TarFile { path, size: 0, mode: 0o120_777, target }));
        }
    }
    Ok(None)
}

fn copy_exactly(input: impl Read, size: u64, output: &mut impl Write) -> io::Result<()> {
    let copied = io::copy(&mut input.take(size), output)?;
    if copied == size { Ok(()) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}

/// A stored object, for code that blocks.
struct Input {
    chunks: ByteStream,
    current: Bytes,
}

impl Read for Input {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.current.is_empty() {
            let Some(chunk) = block_on(self.chunks.try_next()).map_err(io::Error::other)? else {
                // A stream must not be polled after its end.
                self.chunks = Box::pin(stream::empty());
                return Ok(0);
            };
            self.current = chunk;
        }
        (&mut self.current).reader().read(buffer)
    }
}

/// The bytes that are converted and not sent yet.
#[derive(Clone, Default)]
struct Output(Arc<Mutex<Vec<u8>>>);

impl Output {
    fn bytes(&self) -> MutexGuard<'_, Vec<u8>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take(&self) -> Bytes {
        std::mem::take(&mut *self.bytes()).into()
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

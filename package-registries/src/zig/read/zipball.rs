//! Converts a stored tarball to a zip archive while it is sent.
//!
//! GitHub's shapes require a `zipball_url`, but few clients use it, so no zip is stored. Paths and
//! contents stay the same, and so does Zig's hash. The tarball was validated at upload. If reading
//! it fails, the response is aborted before the central directory.

use std::io::{self, BufWriter, Read, Write};
use std::sync::Arc;

use bytes::{Buf, Bytes};
use coffer_storage_engine::object::ReadCondition;
use coffer_storage_engine::object::get::ByteStream;
use coffer_types::Timestamp;
use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::DeflateEncoder;
use futures::channel::mpsc;
use futures::{SinkExt, TryStreamExt, stream};
use futures_executor::block_on;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use hyper::http::Extensions;
use hyper::{Method, Response, header};
use rawzip::path::EntryPath;
use rawzip::time::UtcDateTime;
use rawzip::{CompressionMethod, ZipArchiveWriter};
use tokio::sync::Semaphore;

use crate::failure::Failure;
use crate::record::File;
use crate::service::{self, Answer, BoxError, Call};
use crate::store::Reader;

const CONVERSIONS_MAX: usize = 4;
const CHUNK: usize = 64 << 10;

/// Bounds the threads that convert. A slow client holds one, so uploads must not share them.
struct Conversions(Arc<Semaphore>);

pub(crate) fn add_state(states: &mut Extensions) {
    states.insert(Arc::new(Conversions(Arc::new(Semaphore::new(CONVERSIONS_MAX)))));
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
    let conversions = Arc::clone(&call.shared.state::<Conversions>().0);
    let permit = conversions.acquire_owned().await.expect("it is never closed");
    let mut chunks = reader.0.get(&tarball.path, None, ReadCondition::default()).await?.body;
    // Read now, so that corruption at the start gets an error status.
    let current = chunks.try_next().await?.unwrap_or_default();
    let (sender, receiver) = mpsc::channel(1);
    let work = move || {
        let mut output = BufWriter::with_capacity(CHUNK, Output(sender));
        if let Err(error) = convert(Input { chunks, current }, &mut output, modified) {
            // If this fails too, the client is gone.
            block_on(output.get_mut().0.send(Err(error))).ok();
        }
        drop(permit);
    };
    call.shared.config.world.runtime.spawn_blocking("zipball", Box::new(work));
    Ok(response(receiver))
}

fn response(
    chunks: impl futures::Stream<Item = Result<Bytes, BoxError>> + Send + 'static,
) -> Answer {
    let mut response = Response::new(StreamBody::new(chunks.map_ok(Frame::data)).boxed_unsync());
    service::set(&mut response, header::CONTENT_TYPE, "application/zip");
    response
}

fn convert(tarball: impl Read, output: impl Write, modified: Timestamp) -> Result<(), BoxError> {
    let modified = UtcDateTime::from_unix(modified.as_secs().cast_signed());
    let mut zip = ZipArchiveWriter::new(output);
    let mut tar = tar::Archive::new(MultiGzDecoder::new(tarball));
    for entry in tar.entries()? {
        let mut entry = entry?;
        let path = String::from_utf8(entry.path_bytes().into_owned())?;
        if !entry.header().entry_type().is_file() || path.ends_with('/') {
            continue;
        }
        let is_executable = entry.header().mode().is_ok_and(|mode| mode & 0o100 != 0);
        // Normalization would take the text before a colon for a drive, and drop it.
        let path = if path.contains(':') {
            EntryPath::verbatim(path.into_bytes())
        } else {
            EntryPath::conformant(path)
        };
        let (mut file, config) = zip
            .new_file(path)
            .compression_method(CompressionMethod::DEFLATE)
            .unix_permissions(if is_executable { 0o100_755 } else { 0o100_644 })
            .last_modified(modified)
            .start()?;
        let mut writer = config.wrap(DeflateEncoder::new(&mut file, Compression::fast()));
        io::copy(&mut entry, &mut writer)?;
        let (encoder, descriptor) = writer.finish()?;
        encoder.finish()?;
        file.finish(descriptor)?;
    }
    Ok(zip.finish()?.flush()?)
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

/// The response body, for code that blocks.
struct Output(mpsc::Sender<Result<Bytes, BoxError>>);

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        block_on(self.0.send(Ok(Bytes::copy_from_slice(bytes)))).map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

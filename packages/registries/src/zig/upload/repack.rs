//! Rewrites an upload as a plain tarball with one top directory, which Zion strips. The Zig hash
//! stays the same. Equal uploads give equal tarballs, so that those are stored once.

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};

use bytes::Bytes;
use coffer_storage_engine::changes::Staged;
use coffer_zig_package::append_link;
use futures::{StreamExt, future, stream};
use tokio::sync::mpsc;

use super::contents::Layout;
use super::gzip::Gzip;
use crate::archive::{self, EntryKind, Source};
use crate::failure::Failure;
use crate::store::{Wanted, Writer};

const CHUNK_LEN: usize = 256 << 10;
/// 2000-01-01. Some tools warn about files from 1970.
const MODIFIED: u64 = 946_684_800;

pub(super) struct Repacked {
    pub(super) original: Staged,
    pub(super) tarball: Staged,
}

pub(super) async fn repack(
    writer: &Writer,
    original: Staged,
    layout: Layout,
    directory: String,
) -> Result<Repacked, Failure> {
    let (sender, mut receiver) = mpsc::channel(2);
    let pack = archive::read_staged(&writer.shared, original, move |source| {
        let output = BufWriter::with_capacity(CHUNK_LEN, ChannelWriter(sender));
        write_tarball(source, &layout, &directory, output)
    });
    // The size limit is for the upload, which may be better compressed.
    let limit = writer.repository().terms.largest_file.saturating_mul(2).max(1 << 20);
    let chunks = stream::poll_fn(move |cx| receiver.poll_recv(cx)).map(Ok);
    let stage = writer.stage_up_to(limit, chunks, Wanted::artifact(None));
    let (packed, staged) = future::join(pack, stage).await;
    // If staging fails, packing fails as a consequence.
    let tarball = staged?;
    let (original, ()) = packed?;
    Ok(Repacked { original, tarball })
}

fn write_tarball(
    source: &Source<'_>,
    layout: &Layout,
    directory: &str,
    output: impl Write,
) -> io::Result<()> {
    let mut packed = Gzip::new(output)?;
    let mut tarball = tar::Builder::<&mut dyn Write>::new(&mut packed);
    let mut written = BTreeSet::new();
    layout.visit(source, |file| {
        // Zig fails on a file that appears twice.
        if !written.insert(file.path.to_owned()) {
            return Ok(());
        }
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_size(file.size);
        let is_executable = matches!(file.kind, EntryKind::File { is_executable: true });
        header.set_mode(if is_executable { 0o755 } else { 0o644 });
        header.set_mtime(MODIFIED);
        header.set_uid(0);
        header.set_gid(0);
        let path = format!("{directory}/{}", file.path);
        match file.kind {
            EntryKind::File { .. } => tarball.append_data(&mut header, path, file.content),
            EntryKind::SymbolicLink { target } => append_link(&mut tarball, header, &path, target),
            // These are outside `.paths`, where Zig discards them too.
            EntryKind::HardLink => Ok(()),
        }
    })?;
    tarball.into_inner()?;
    packed.finish()?.flush()
}

/// Passes bytes from the packing thread to the request's task.
struct ChannelWriter(mpsc::Sender<Bytes>);

impl Write for ChannelWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = futures_executor::block_on(self.0.send(Bytes::copy_from_slice(bytes)));
        sent.map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

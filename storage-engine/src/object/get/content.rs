//! From a range of a version to its plain bytes: which stored bytes to read, and how to decrypt
//! and decompress them.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{BucketId, GroupId, PartNumber};
use futures::{StreamExt, stream};

use super::ByteStream;
use crate::compression::{BodyDecompressor, CorruptFrame};
use crate::encryption::DataKey;
use crate::encryption::frames::BadFrame;
use crate::extents::Opened;
use crate::index::IndexView;
use crate::keys::{self, BodyOpener, KeyAccessError, Span};
use crate::metadata::rows::{ExtentRun, PartRow, Transform, VersionRow, cut};
use crate::metadata::tables::part_key;
use crate::metadata::{MetadataError, query};
use crate::model::{CustomerKey, FrameIndex, PartLayout};
use crate::object::ObjectError;
use crate::object::find::Target;
use crate::ports::ReadError;
use crate::store::Store;

impl From<KeyAccessError> for ObjectError {
    fn from(error: KeyAccessError) -> Self {
        match error {
            KeyAccessError::Encryption(error) => error.into(),
            KeyAccessError::Metadata(error) => error.into(),
        }
    }
}

/// Where the bytes of a version are, and its key if it is encrypted.
pub(crate) struct Location {
    extents: Vec<ExtentRun>,
    /// The position under which its parts are kept, if it has parts.
    holder: Option<u64>,
    size: u64,
    transform: Transform,
    pub(crate) key: Option<Box<DataKey>>,
}

impl Location {
    /// Takes the extents out of a row. Fails unless the version can be decrypted.
    pub(crate) fn take(
        store: &Store,
        row: &mut VersionRow,
        customer_key: Option<&CustomerKey>,
    ) -> Result<Self, ObjectError> {
        Ok(Self {
            key: keys::for_read(store, row.key_envelope.as_deref(), customer_key)?,
            extents: std::mem::take(&mut row.extents),
            holder: row.parts.as_ref().map(|parts| parts.holder),
            size: row.size,
            transform: std::mem::take(&mut row.transform),
        })
    }

    /// Whether any of its bytes are compressed.
    pub(crate) fn is_compressed(&self) -> bool {
        self.transform.compressed().is_some()
    }

    /// The stored bytes that hold a range.
    pub(crate) fn content(
        &self,
        store: &Store,
        target: &Target,
        parts: &PartLayout,
        customer_key: Option<&CustomerKey>,
        range: Span,
    ) -> Result<Content, ObjectError> {
        let Target { view, bucket, .. } = target;
        let Span { first, len } = range;
        let Some(holder) = self.holder else {
            let (key, frames) = (self.key.clone(), self.transform.frames());
            let body = StoredBody { extents: &self.extents, size: self.size, key, frames };
            return Ok(Content::of_body(store, body, range)?);
        };
        let mut content = Content::new(store, self.key.is_some(), self.is_compressed());
        if self.key.is_none() && !self.is_compressed() {
            content.runs = query::runs(view, *bucket, holder, parts, first, len)?;
            return Ok(content);
        }
        for place in parts.covering(first, len) {
            let row = part(view, *bucket, holder, place.number)?;
            let key = keys::for_read(store, row.key_envelope.as_deref(), customer_key)?;
            let frames = row.transform.frames();
            let start = first.saturating_sub(place.offset);
            let end = (first + len - place.offset).min(place.size);
            let body = StoredBody { extents: &row.extents, size: place.size, key, frames };
            content.push(body, Span { first: start, len: end - start }).ok_or(DAMAGED_PART)?;
        }
        Ok(content)
    }
}

const DAMAGED_PART: MetadataError = MetadataError::Row { table: "parts" };

fn part(
    view: &IndexView,
    bucket: BucketId,
    holder: u64,
    number: PartNumber,
) -> Result<PartRow, MetadataError> {
    query::get(view, &part_key(bucket, holder, number.get()))?.ok_or(DAMAGED_PART)
}

/// A version in one piece, or a part.
pub(crate) struct StoredBody<'a> {
    pub(crate) extents: &'a [ExtentRun],
    /// Its plain bytes.
    pub(crate) size: u64,
    pub(crate) key: Option<Box<DataKey>>,
    pub(crate) frames: Option<&'a FrameIndex>,
}

/// Stored bytes in order, and what decrypts and decompresses them if that is needed.
pub(crate) struct Content {
    pub(crate) runs: Vec<ExtentRun>,
    opener: Option<Box<BodyOpener>>,
    decompressor: Option<Box<BodyDecompressor>>,
}

impl Content {
    fn new(store: &Store, is_encrypted: bool, is_compressed: bool) -> Self {
        let opener = || Box::new(BodyOpener::new(store.frame_buffers().clone()));
        let decompressor = || Box::new(BodyDecompressor::new(store.codec().clone()));
        Self {
            runs: Vec::new(),
            opener: is_encrypted.then(opener),
            decompressor: is_compressed.then(decompressor),
        }
    }

    /// A range within one body.
    pub(crate) fn of_body(
        store: &Store,
        body: StoredBody<'_>,
        range: Span,
    ) -> Result<Self, MetadataError> {
        let mut content = Self::new(store, body.key.is_some(), body.frames.is_some());
        content.push(body, range).ok_or(MetadataError::Row { table: "versions" })?;
        Ok(content)
    }

    /// Appends a range within a body; `None` if its row contradicts itself or that of its version.
    fn push(&mut self, body: StoredBody<'_>, mut range: Span) -> Option<()> {
        let StoredBody { extents, mut size, key, frames } = body;
        if let Some(decompressor) = &mut self.decompressor {
            let read =
                decompressor.push(frames, size, range.first..range.first + range.len).ok()?;
            range = Span { first: read.start, len: read.end - read.start };
            size = frames.map_or(size, FrameIndex::compressed_size);
        } else if frames.is_some() {
            return None;
        }
        match (&mut self.opener, key) {
            (Some(opener), Some(key)) => range = opener.push(key, size, range),
            (None, None) => {}
            _ => return None,
        }
        let runs = cut(extents, 0, range.first, range.len);
        if self.runs.is_empty() {
            self.runs = runs;
        } else {
            self.runs.extend(runs);
        }
        Some(())
    }

    /// Reads the bytes, or leases their extents; `None` if there are none.
    pub(crate) async fn read(
        &self,
        store: &Store,
        group: GroupId,
    ) -> Result<Option<Opened>, ReadError> {
        if self.runs.is_empty() {
            return Ok(None);
        }
        store.extents().open(group, &self.runs).await.map(Some)
    }

    /// The plain bytes of what was read for its runs.
    pub(crate) fn decode(mut self, store: &Store, stored: Opened) -> Result<Opened, ReadError> {
        let (Some(mut decompressor), Some(&ExtentRun { extent, offset, .. })) =
            (self.decompressor.take(), self.runs.first())
        else {
            return self.decrypt(store, stored);
        };
        let corrupt = move || ReadError::Corrupt { extent, offset };
        Ok(match self.decrypt(store, stored)? {
            Opened::Pieces(frames) => Opened::Pieces(decompressor.stream(frames, corrupt).boxed()),
            // A few stored bytes can hold many frames, so only the first is decompressed now.
            Opened::Whole(mut frames) => {
                let first = decompressor.next(&mut frames).map_err(|CorruptFrame| corrupt())?;
                let first = first.ok_or_else(corrupt)?;
                if decompressor.is_done() {
                    return Ok(Opened::Whole(first));
                }
                let rest = decompressor.stream(stream::iter([Ok(frames)]), corrupt);
                Opened::Pieces(stream::iter([Ok(first)]).chain(rest).boxed())
            }
        })
    }

    fn decrypt(self, store: &Store, stored: Opened) -> Result<Opened, ReadError> {
        let (Some(opener), Some(&first)) = (self.opener, self.runs.first()) else {
            return Ok(stored);
        };
        let mut decryption = Decryption { store: store.clone(), opener, first };
        let pieces = match stored {
            Opened::Whole(mut frame) => {
                let plain = decryption.next(&mut frame)?;
                decryption.finish()?;
                return Ok(Opened::Whole(plain.unwrap_or_default()));
            }
            Opened::Pieces(pieces) => pieces,
        };
        let state = (decryption, pieces, Bytes::new());
        let plain = stream::try_unfold(state, |(mut decryption, mut pieces, mut piece)| async {
            loop {
                if let Some(plain) = decryption.next(&mut piece)? {
                    return Ok(Some((plain, (decryption, pieces, piece))));
                }
                match pieces.next().await {
                    Some(next) => piece = next?,
                    None => return decryption.finish().map(|()| None),
                }
            }
        });
        Ok(Opened::Pieces(plain.boxed()))
    }
}

/// A stream of one piece.
pub(crate) fn once(bytes: Bytes) -> ByteStream {
    stream::once(std::future::ready(Ok(bytes))).boxed()
}

/// A running decryption, with its counters and errors.
struct Decryption {
    store: Store,
    opener: Box<BodyOpener>,
    /// Where the read began. Errors name it.
    first: ExtentRun,
}

impl Decryption {
    fn next(&mut self, stored: &mut Bytes) -> Result<Option<Bytes>, ReadError> {
        let plain = self.opener.open(stored).map_err(|BadFrame| self.failed())?;
        if let Some(plain) = &plain {
            self.store.keyring().decrypted_bytes.fetch_add(plain.len() as u64, Ordering::Relaxed);
        }
        Ok(plain)
    }

    fn finish(&self) -> Result<(), ReadError> {
        if self.opener.is_done() { Ok(()) } else { Err(self.failed()) }
    }

    fn failed(&self) -> ReadError {
        self.store.keyring().failed_frames.fetch_add(1, Ordering::Relaxed);
        ReadError::Corrupt { extent: self.first.extent, offset: self.first.offset }
    }
}

//! From a range of a version to its plaintext: which stored bytes to read, and how to decrypt them.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_types::{BucketId, GroupId, PartNumber};
use futures::{StreamExt, stream};

use super::ByteStream;
use crate::encryption::DataKey;
use crate::encryption::frames::BadFrame;
use crate::extents::Opened;
use crate::index::IndexView;
use crate::keys::{self, BodyOpener, KeyAccessError, Span};
use crate::metadata::rows::{ExtentRun, PartRow, VersionRow, cut};
use crate::metadata::tables::part_key;
use crate::metadata::{MetadataError, query};
use crate::model::{CustomerKey, PartLayout};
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
        })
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
        match (self.holder, &self.key) {
            (None, key) => {
                Ok(Content::of_body(store, &self.extents, self.size, key.clone(), range))
            }
            (Some(holder), None) => {
                let runs = query::runs(view, *bucket, holder, parts, first, len)?;
                Ok(Content { runs, opener: None })
            }
            (Some(holder), Some(_)) => {
                let (mut runs, mut opener) =
                    (Vec::new(), Box::new(BodyOpener::new(store.frame_buffers().clone())));
                for place in parts.covering(first, len) {
                    let row = part(view, *bucket, holder, place.number)?;
                    let key = keys::for_read(store, row.key_envelope.as_deref(), customer_key)?;
                    let start = first.saturating_sub(place.offset);
                    let end = (first + len - place.offset).min(place.size);
                    let within = Span { first: start, len: end - start };
                    let stored = opener.push(key.ok_or(DAMAGED_PART)?, place.size, within);
                    runs.extend(cut(&row.extents, 0, stored.first, stored.len));
                }
                Ok(Content { runs, opener: Some(opener) })
            }
        }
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

/// Stored bytes in order, and what decrypts them if they are encrypted.
pub(crate) struct Content {
    pub(crate) runs: Vec<ExtentRun>,
    opener: Option<Box<BodyOpener>>,
}

impl Content {
    /// A range within one body of `size` bytes, which is stored in `extents`.
    pub(crate) fn of_body(
        store: &Store,
        extents: &[ExtentRun],
        size: u64,
        key: Option<Box<DataKey>>,
        range: Span,
    ) -> Self {
        let Some(key) = key else {
            return Self { runs: cut(extents, 0, range.first, range.len), opener: None };
        };
        let mut opener = Box::new(BodyOpener::new(store.frame_buffers().clone()));
        let stored = opener.push(key, size, range);
        Self { runs: cut(extents, 0, stored.first, stored.len), opener: Some(opener) }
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

    /// The plaintext of what was read for its runs.
    pub(crate) fn decrypt(self, store: &Store, stored: Opened) -> Result<Opened, ReadError> {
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

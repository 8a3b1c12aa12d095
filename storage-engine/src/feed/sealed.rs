//! Reads versions that are encrypted with a customer's key as they are stored. The server does not
//! have that key, so another store gets the ciphertext and what is needed to open it.

use coffer_types::{ChecksumValue, PartNumber};
use futures::TryStreamExt;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::reader::FeedReader;
use crate::encryption::frames::stored_size;
use crate::format::Crc64;
use crate::keys::Span;
use crate::metadata::rows::{ExtentRun, PartRow};
use crate::metadata::tables::part_key;
use crate::metadata::{MetadataError, query};
use crate::model::{ETag, EncryptionInfo, VersionInfo};
use crate::object::get::content::{Content, StoredBody};
use crate::object::get::{self, ByteStream};
use crate::object::{ObjectError, find};

const DAMAGED_PART: MetadataError = MetadataError::Row { table: "parts" };

/// An encrypted body: that of a version in one piece, or of a part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedBody {
    /// The length of its plaintext.
    pub size: u64,
    /// From which its key is derived, together with the customer's.
    pub envelope: Vec<u8>,
    /// Its checksums as they are stored, hidden by its key.
    pub checksums: Vec<ChecksumValue>,
    /// The CRC64 of its ciphertext, which the receiver can verify without the key.
    pub stored_crc64: u64,
}

/// A part of an encrypted version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedPart {
    /// Its number.
    pub number: PartNumber,
    /// Its entity tag.
    pub etag: ETag,
    /// The CRC64 of its plaintext, hidden like its checksums.
    pub crc64: u64,
    /// Its body.
    pub body: SealedBody,
}

/// What another store needs besides the ciphertext.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedVersion {
    /// The version as a whole. With parts, it has no ciphertext of its own.
    pub whole: SealedBody,
    /// Its parts, in order.
    pub parts: Vec<SealedPart>,
}

/// A version as its rows describe it.
struct Stored {
    version: SealedVersion,
    runs: Vec<ExtentRun>,
}

impl SealedBody {
    /// The length of its ciphertext.
    pub fn stored_size(&self) -> u64 {
        stored_size(self.size)
    }
}

impl SealedVersion {
    /// The length of all its ciphertext.
    pub fn stored_size(&self) -> u64 {
        if self.parts.is_empty() {
            return self.whole.stored_size();
        }
        self.parts.iter().map(|part| part.body.stored_size()).sum()
    }

    /// Whether all its bodies are encrypted with a customer's key. A sender must not be able to
    /// name a key of the receiving store.
    pub fn has_customer_key(&self) -> bool {
        let mut bodies = self.parts.iter().map(|part| &part.body).chain([&self.whole]);
        bodies.all(|it| EncryptionInfo::of_envelope(&it.envelope) == Some(EncryptionInfo::Customer))
    }
}

impl FeedReader {
    /// Describes exactly this version. It reads all of its ciphertext, for the checksums.
    pub fn describe_sealed<'a>(
        &'a self,
        info: &'a VersionInfo,
    ) -> BoxFuture<'a, Result<SealedVersion, ObjectError>> {
        Box::pin(async move {
            let mut version = self.stored(info)?.version;
            let (mut bytes, mut piece) = (self.read_sealed(info, 0).await?, bytes::Bytes::new());
            let SealedVersion { whole, parts } = &mut version;
            let whole = parts.is_empty().then_some(whole);
            let bodies: Vec<_> = parts.iter_mut().map(|part| &mut part.body).chain(whole).collect();
            for body in bodies {
                let (mut crc64, mut left) = (Crc64::new(), body.stored_size());
                while left > 0 {
                    if piece.is_empty() {
                        piece = bytes.try_next().await?.ok_or(DAMAGED_PART)?;
                    }
                    let length = piece.len().min(usize::try_from(left).unwrap_or(usize::MAX));
                    crc64.update(&piece.split_to(length));
                    left -= length as u64;
                }
                body.stored_crc64 = crc64.finalize();
            }
            Ok(version)
        })
    }

    /// The ciphertext of exactly this version, from an offset on.
    pub fn read_sealed<'a>(
        &'a self,
        info: &'a VersionInfo,
        offset: u64,
    ) -> BoxFuture<'a, Result<ByteStream, ObjectError>> {
        Box::pin(async move {
            let (store, bucket) = (&self.feed.store, &self.feed.bucket);
            let _pass = store.read_gate().enter();
            let Stored { version, runs } = self.stored(info)?;
            let size = version.stored_size();
            let span = Span { first: offset.min(size), len: size.saturating_sub(offset) };
            let group = find::target(store, bucket)?.group;
            let body = StoredBody { extents: &runs, size, key: None, frames: None };
            let content = Content::of_body(store, body, span)?;
            get::open(store, group, content, || get::damage_name(bucket, info)).await
        })
    }

    fn stored(&self, info: &VersionInfo) -> Result<Stored, ObjectError> {
        let target = find::target(&self.feed.store, &self.feed.bucket)?;
        let row = find::version(&target, &info.key, Some(info.version))?.row;
        if (row.modified, &row.etag.to_etag()) != (info.modified, &info.etag) {
            return Err(ObjectError::Conflict);
        }
        let body = |size, envelope: Option<Vec<u8>>, checksums| SealedBody {
            size,
            envelope: envelope.unwrap_or_default(),
            checksums,
            stored_crc64: 0,
        };
        let (mut runs, mut parts) = (row.extents, Vec::new());
        if let Some(all) = &row.parts {
            for place in all.layout.iter() {
                let row_key = part_key(target.bucket, all.holder, place.number.get());
                let part: PartRow = query::get(&target.view, &row_key)?.ok_or(DAMAGED_PART)?;
                runs.extend(part.extents);
                parts.push(SealedPart {
                    number: place.number,
                    etag: part.etag.to_etag(),
                    crc64: part.crc64,
                    body: body(part.size, part.key_envelope, part.checksums),
                });
            }
        }
        let whole = body(row.size, row.key_envelope, row.checksums);
        Ok(Stored { version: SealedVersion { whole, parts }, runs })
    }
}

//! The source of a copy: a version, found once, and its bytes as a body.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_types::{ChecksumAlgorithm, ChecksumValue, GroupId};
use futures::StreamExt;

use super::{CopySource, NewMetadata};
use crate::bucket::Versioning;
use crate::damage::DamagedVersion;
use crate::encryption::DataKey;
use crate::format::Crc64;
use crate::keys::Span;
use crate::limits::ROWS_MAX;
use crate::metadata::command::SourceVersion;
use crate::metadata::tier::is_tiered;
use crate::model::{Compression, EncryptionRequest, TagRow, Tags, UploadChecksum};
use crate::object::body::{Body, BodyError, ExpectedDigests};
use crate::object::digest::{Digests, Verified};
use crate::object::find::Target;
use crate::object::get::content::{Content, Location};
use crate::object::get::{self, ByteRange, ByteStream};
use crate::object::{ChecksumKind, ETag, ObjectError, VersionId, VersionInfo, find};
use crate::read_gate::ReadPass;
use crate::store::Store;

/// Marks an error as one of the source.
pub(crate) fn in_source(error: ObjectError) -> ObjectError {
    ObjectError::Source(Box::new(error))
}

/// Converts an error of receiving the source's bytes: if reading the source has failed, it is
/// marked as an error of the source.
pub(crate) fn from_source(error: ObjectError) -> ObjectError {
    match error {
        ObjectError::Body(body) => match body.downcast::<ObjectError>() {
            Ok(error) => in_source(*error),
            Err(body) => ObjectError::Body(body),
        },
        error => error,
    }
}

/// A version that is copied. The extents that it refers to are not collected while this value
/// exists.
pub(crate) struct Source {
    target: Target,
    info: VersionInfo,
    location: Location,
    /// Its MD5, if its entity tag is known to be that.
    md5: Option<[u8; 16]>,
    is_tiered: bool,
    from: CopySource,
    _pass: ReadPass,
}

impl Source {
    /// Finds the version, and decides the conditions on it. All errors are errors of the source.
    pub(crate) fn find(store: &Store, from: &CopySource) -> Result<Self, ObjectError> {
        Self::look(store, from).map_err(in_source)
    }

    fn look(store: &Store, from: &CopySource) -> Result<Self, ObjectError> {
        let pass = store.read_gate().enter();
        let target = find::target(store, &from.bucket)?;
        let mut found = get::expected_version(&target, &from.key, from.version, &from.options)?;
        let is_tiered = is_tiered(&target.view, target.bucket, &found.row)?;
        let location = Location::take(store, &mut found.row, from.options.customer_key.as_ref())?;
        let md5 = match found.row.etag {
            TagRow::Md5(md5) if location.key.is_none() => Some(md5),
            _ => None,
        };
        let info = get::describe(&target, from.key.clone(), found, location.key.as_deref())?;
        // Nothing can have been modified since a date in the future. Clients expect that a copy
        // ignores such a date instead of failing.
        let mut condition = from.condition.clone();
        let now = store.world().clock.wall();
        condition.if_modified_since = condition.if_modified_since.filter(|since| *since <= now);
        find::check(&condition, &info).map_err(|error| match error {
            // The date counts only if there is no tag.
            ObjectError::NotModified { .. } if condition.if_none_match.is_none() => {
                ObjectError::PreconditionFailed("If-Modified-Since")
            }
            ObjectError::NotModified { .. } => ObjectError::PreconditionFailed("If-None-Match"),
            error => error,
        })?;
        Ok(Self { target, info, location, md5, is_tiered, from: from.clone(), _pass: pass })
    }

    pub(crate) fn size(&self) -> u64 {
        self.info.size
    }

    pub(crate) fn group(&self) -> GroupId {
        self.target.group
    }

    pub(crate) fn etag(&self) -> ETag {
        self.info.etag.clone()
    }

    /// How many parts it has; 0 for an object in one piece.
    pub(crate) fn parts(&self) -> u16 {
        self.info.parts.count()
    }

    /// How a command refers to it.
    pub(crate) fn version(&self) -> SourceVersion {
        let key = self.from.key.clone();
        SourceVersion { bucket: self.target.bucket, key, version: self.info.position }
    }

    /// The version id that clients get; nothing where its bucket was never versioned.
    pub(crate) fn shown_version(&self) -> Option<VersionId> {
        (self.target.row.versioning != Versioning::Off).then_some(self.info.version)
    }

    /// Its data key, if it is encrypted.
    pub(crate) fn key(&self) -> Option<&DataKey> {
        self.location.key.as_deref()
    }

    /// Whether any of its bytes are compressed.
    pub(crate) fn is_compressed(&self) -> bool {
        self.location.is_compressed()
    }

    /// Whether it is stored as a new body with this request and key would be. Only then can a copy
    /// share its bytes. After a rotation it is not, so a copy moves it to the current version.
    pub(crate) fn is_encrypted_like(
        &self,
        request: Option<&EncryptionRequest>,
        new_key: Option<&DataKey>,
    ) -> bool {
        if let Some(EncryptionRequest::Customer(key)) = request {
            return self.from.options.customer_key.as_ref() == Some(key);
        }
        self.key().map(|key| &key.envelope().master) == new_key.map(|key| &key.envelope().master)
    }

    pub(crate) fn tags(&self) -> Tags {
        self.info.attributes.as_ref().map(|it| it.tags.clone()).unwrap_or_default()
    }

    /// Whether a copy must read its bytes instead of sharing them. If a read of it has failed before,
    /// either they are intact by now, or there can be no copy. Bytes in a tier are never shared.
    pub(crate) fn must_be_read(&self, store: &Store) -> bool {
        self.is_tiered || store.failed_reads().has(&self.named())
    }

    fn named(&self) -> DamagedVersion {
        get::damage_name(&self.from.bucket, &self.info)
    }

    /// Its headers and user metadata.
    pub(crate) fn metadata(&self) -> NewMetadata {
        let info = &self.info;
        NewMetadata { headers: info.headers.clone(), user_metadata: info.user_metadata.clone() }
    }

    /// First offset and length of a range, all of which must lie inside.
    pub(crate) fn range(&self, range: Option<ByteRange>) -> Result<(u64, u64), ObjectError> {
        let size = self.size();
        let Some(range) = range else { return Ok((0, size)) };
        let inside = match range {
            ByteRange::Between(_, last) if last >= size => None,
            range => range.within(size),
        };
        inside.ok_or_else(|| in_source(ObjectError::RangeNotSatisfiable { size }))
    }

    /// The stored bytes that hold some of its bytes.
    pub(crate) fn content(&self, store: &Store, range: Span) -> Result<Content, ObjectError> {
        let customer_key = self.from.options.customer_key.as_ref();
        self.location.content(store, &self.target, &self.info.parts, customer_key, range)
    }

    /// How many rows of parts and extents change when all of it is copied.
    pub(crate) fn rows_of_bytes(&self, content: &Content) -> usize {
        usize::from(self.parts()) + 2 * content.runs.len()
    }

    /// Whether one command of a group can refer to all of it.
    pub(crate) fn is_shareable(&self, store: &Store, content: &Content, group: GroupId) -> bool {
        const ROWS_OF_VERSION: usize = 16;
        group == self.group()
            && ROWS_OF_VERSION + self.rows_of_bytes(content) <= ROWS_MAX as usize
            && !self.must_be_read(store)
    }

    /// Like [`Self::is_encrypted_like`], for a bucket with this compression. Bytes that are both
    /// compressed and encrypted only enter a bucket that allows them.
    pub(crate) fn is_stored_like(
        &self,
        request: Option<&EncryptionRequest>,
        new_key: Option<&DataKey>,
        compression: Compression,
    ) -> bool {
        self.is_encrypted_like(request, new_key)
            && (!self.is_compressed() || new_key.is_none() || compression == Compression::All)
    }

    pub(crate) fn own_checksums(&self) -> (Vec<ChecksumValue>, ChecksumKind) {
        (self.info.checksums.clone(), self.info.checksum_kind)
    }

    fn full_checksum(&self, algorithm: ChecksumAlgorithm) -> Option<&ChecksumValue> {
        let info = &self.info;
        let is_full = info.checksum_kind == ChecksumKind::FullObject;
        info.checksums.iter().find(|sum| is_full && sum.algorithm() == algorithm)
    }

    /// The checksums of a copy, which must have one of the algorithm `wanted`, if that is given;
    /// `None` if the source does not have it.
    pub(crate) fn checksums(
        &self,
        wanted: Option<ChecksumAlgorithm>,
    ) -> Option<(Vec<ChecksumValue>, ChecksumKind)> {
        match wanted {
            None => Some(self.own_checksums()),
            Some(algorithm) => {
                let known = self.full_checksum(algorithm)?;
                Some((vec![known.clone()], ChecksumKind::FullObject))
            }
        }
    }

    /// The checksum algorithms of a copy whose bytes are rewritten.
    pub(crate) fn algorithms(&self, wanted: Option<ChecksumAlgorithm>) -> Vec<ChecksumAlgorithm> {
        match wanted {
            Some(algorithm) => vec![algorithm],
            None => self.info.checksums.iter().map(ChecksumValue::algorithm).collect(),
        }
    }

    /// The digests of a part that is made of these bytes, if they are known without reading them.
    pub(crate) fn known(
        &self,
        first: u64,
        len: u64,
        upload: Option<UploadChecksum>,
    ) -> Option<Verified> {
        let md5 = self.md5?;
        if first != 0 || len != self.size() {
            return None;
        }
        let crc64 = self.full_checksum(ChecksumAlgorithm::Crc64Nvme)?;
        let checksums = match upload {
            None => vec![crc64.clone()],
            Some(upload) => vec![self.full_checksum(upload.algorithm)?.clone()],
        };
        let crc64 = u64::from_be_bytes(crc64.as_bytes().try_into().ok()?);
        Some(Verified { md5, checksums, crc64 })
    }

    /// Opens some of its bytes. Their extents are not collected until they are read.
    pub(crate) async fn open(
        self,
        store: &Store,
        content: Content,
        algorithms: Vec<ChecksumAlgorithm>,
    ) -> Result<StoredBytes, ObjectError> {
        let bytes =
            get::open(store, self.group(), content, || self.named()).await.map_err(in_source)?;
        Ok(StoredBytes { bytes, algorithms })
    }
}

/// Bytes of a source, verified as they are read.
pub(crate) struct StoredBytes {
    bytes: ByteStream,
    algorithms: Vec<ChecksumAlgorithm>,
}

impl StoredBytes {
    /// Reads them to the end and returns their digests.
    pub(crate) async fn digest(mut self, store: &Store) -> Result<Verified, ObjectError> {
        let mut digests = Digests::new(std::mem::take(&mut self.algorithms));
        let mut crc64 = Crc64::new();
        while let Some(piece) = self.bytes.next().await {
            let piece = piece.map_err(in_source)?;
            digests.update(&piece);
            crc64.update(&piece);
            digests.update_md5(store, std::slice::from_ref(&piece)).await?;
        }
        digests.verify(&ExpectedDigests::default(), crc64.finalize()).await
    }
}

impl Body for StoredBytes {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        let piece = self.bytes.as_mut().poll_next(cx);
        piece.map(|piece| piece.map(|piece| piece.map_err(BodyError::from)))
    }

    fn algorithms(&self) -> Vec<ChecksumAlgorithm> {
        self.algorithms.clone()
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

//! Stores a version again from its bytes: in one piece or in parts, as plaintext or, if only a
//! customer has its key, as ciphertext.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use coffer_storage_engine::Engine;
use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::engine::DriveState;
use coffer_storage_engine::feed::{
    Destination, FeedReader, FeedRules, Reader, SealedBody, SealedVersion,
};
use coffer_storage_engine::import::VersionImport;
use coffer_storage_engine::jobs;
use coffer_storage_engine::keys::{DefaultEncryption, EncryptionInfo, EncryptionRequest};
use coffer_storage_engine::multipart::UploadChecksum;
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::get::{ByteStream, GetObject};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ChecksumKind, ObjectError, PartLayout, ReadCondition, ReadOptions, StoredHeader, VersionId,
    VersionInfo, WriteCondition, WriteOptions,
};
use coffer_types::ChecksumAlgorithm::{Crc32, Crc32c, Crc64Nvme};
use coffer_types::{ChecksumAlgorithm, ChecksumValue, ObjectKey, TargetName, Timestamp};
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use serde::{Deserialize, Serialize};

pub(crate) type Pieces<'a> = BoxStream<'a, Result<Bytes, BodyError>>;

/// Everything about a version except its identity and its bytes. It is part of a
/// [line](super::line::Line).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Content {
    pub(crate) size: u64,
    parts: PartLayout,
    checksums: Vec<ChecksumValue>,
    checksum_kind: ChecksumKind,
    headers: Vec<StoredHeader>,
    user_metadata: Vec<StoredHeader>,
    class: u8,
    pub(crate) attributes: Attributes,
    /// `None` also with a customer's key.
    pub(crate) encryption: Option<DefaultEncryption>,
}

/// Finds a version, or the current one, with the checksums that its key hides from listings.
pub(crate) async fn head(
    engine: &Engine,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: Option<VersionId>,
) -> Result<VersionInfo, ObjectError> {
    let get = GetObject {
        bucket: bucket.clone(),
        key: key.clone(),
        version,
        range: None,
        part: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    engine.head_object(get).await
}

/// A reader without records, for a bucket that may have no rule. Only readers return ciphertext, and
/// the times at which attributes have changed.
pub(crate) fn reader(engine: &Engine, bucket: &BucketRef) -> Result<FeedReader, BucketError> {
    let target = TargetName::parse(Destination::STANDBY).expect("letters and hyphens");
    let reader = Reader {
        id: u64::MAX,
        generation: 0,
        destination: Destination { target, bucket: None },
        next: 0,
        lost: 0,
        failed: 0,
        scan: None,
        peer: String::new(),
    };
    let (feed, rules) = (engine.bucket_feed(bucket)?, FeedRules::default());
    Ok(FeedReader { feed, reader, rules, created: Timestamp::default() })
}

/// The bytes of exactly this version, as ciphertext if only a customer has its key.
pub(crate) async fn bytes(
    reader: &FeedReader,
    info: &VersionInfo,
) -> Result<ByteStream, ObjectError> {
    if info.encryption == Some(EncryptionInfo::Customer) {
        return reader.read_sealed(info, 0).await;
    }
    Ok(reader.read(info, None).await?.body)
}

/// Reads all of a version, and so verifies its checksums.
pub(crate) async fn read_all(reader: &FeedReader, info: &VersionInfo) -> Result<(), ObjectError> {
    let mut pieces = bytes(reader, info).await?;
    while pieces.try_next().await?.is_some() {
        jobs::progress();
    }
    Ok(())
}

/// Reads a version, and returns the error if that proves damage which waiting would not end.
pub(crate) async fn damage(
    engine: &Engine,
    reader: &FeedReader,
    info: &VersionInfo,
) -> Option<ObjectError> {
    // Without peers, a read does not tell shards on an absent drive from lost ones.
    let lacks_drive = || {
        let Ok(status) = engine.status() else { return true };
        status.drives.iter().any(|it| matches!(it.state, DriveState::Failed(_)))
    };
    let lacked_drive = lacks_drive();
    read_all(reader, info).await.err().filter(|error| match error {
        ObjectError::Corrupt | ObjectError::Missing | ObjectError::Unreadable(_) => {
            !lacked_drive && !lacks_drive()
        }
        ObjectError::Tier(error) => error.problem.is_damage(),
        _ => false,
    })
}

impl Content {
    /// That of a version that [`head`] has found.
    pub(crate) fn of(info: &VersionInfo) -> Self {
        // Only a CRC of the whole can be derived from those of the parts.
        let keeps_parts = info.checksum_kind == ChecksumKind::Composite
            || info.checksums.iter().all(|it| matches!(it.algorithm(), Crc32 | Crc32c | Crc64Nvme))
            || info.encryption == Some(EncryptionInfo::Customer);
        Self {
            size: info.size,
            parts: if keeps_parts { info.parts.clone() } else { PartLayout::default() },
            checksums: info.checksums.clone(),
            checksum_kind: info.checksum_kind,
            headers: info.headers.clone(),
            user_metadata: info.user_metadata.clone(),
            class: info.class,
            attributes: info.attributes.as_deref().cloned().unwrap_or_default(),
            encryption: match &info.encryption {
                Some(EncryptionInfo::Managed) => Some(DefaultEncryption::Managed),
                Some(EncryptionInfo::Named(name)) => {
                    Some(DefaultEncryption::Named(Some(name.clone())))
                }
                Some(EncryptionInfo::Customer) | None => None,
            },
        }
    }

    pub(crate) fn put(&self, bucket: BucketRef, key: ObjectKey) -> PutObject {
        let attributes = (!self.attributes.is_empty()).then(|| Box::new(self.attributes.clone()));
        let encryption = self.encryption.clone().map(|it| match it {
            DefaultEncryption::Managed => EncryptionRequest::Managed,
            DefaultEncryption::Named(name) => EncryptionRequest::Named(name),
        });
        PutObject {
            bucket,
            key,
            length: Some(self.size),
            headers: self.headers.clone(),
            user_metadata: self.user_metadata.clone(),
            class: self.class,
            condition: WriteCondition::default(),
            options: WriteOptions { attributes, encryption },
        }
    }

    /// Commits the version if its bytes have their checksums, or else removes its parts.
    pub(crate) async fn store(
        &self,
        mut import: VersionImport,
        sealed: Option<&SealedVersion>,
        pieces: Pieces<'_>,
    ) -> Result<(), ObjectError> {
        let (rest, algorithms, checksums) = Default::default();
        let mut body = Sections { pieces, rest, left: 0, algorithms, checksums };
        let stored = match sealed {
            None => self.plaintext(&mut import, &mut body).await,
            Some(sealed) => self.ciphertext(&mut import, sealed, &mut body).await,
        };
        if stored.is_err() {
            import.abort().await.ok();
        }
        stored
    }

    async fn plaintext(
        &self,
        import: &mut VersionImport,
        body: &mut Sections<'_>,
    ) -> Result<(), ObjectError> {
        body.algorithms = self.checksums.iter().map(ChecksumValue::algorithm).collect();
        if self.parts.is_empty() {
            body.checksums.clone_from(&self.checksums);
            return import.whole(body.section(self.size)).await.map(drop);
        }
        let (checksum, kind) = (self.checksums.first(), self.checksum_kind);
        body.algorithms.truncate(1);
        import.begin(checksum.map(|it| UploadChecksum { algorithm: it.algorithm(), kind })).await?;
        let parts: Vec<_> = self.parts.iter().collect();
        for part in parts {
            import.part(part.number, part.size, body.section(part.size)).await?;
        }
        import.complete(checksum.cloned()).await.map(drop)
    }

    async fn ciphertext(
        &self,
        import: &mut VersionImport,
        sealed: &SealedVersion,
        body: &mut Sections<'_>,
    ) -> Result<(), ObjectError> {
        if sealed.parts.is_empty() {
            return import.whole_sealed(&sealed.whole, body.sealed(&sealed.whole)).await.map(drop);
        }
        import.begin_sealed(&sealed.whole).await?;
        for part in &sealed.parts {
            import.part_sealed(part, body.sealed(&part.body)).await?;
        }
        import.complete_sealed(sealed, self.parts.clone(), self.checksum_kind).await.map(drop)
    }
}

/// Several bodies that follow each other in one stream.
struct Sections<'a> {
    pieces: Pieces<'a>,
    /// What the last body has left of its last piece.
    rest: Bytes,
    left: u64,
    algorithms: Vec<ChecksumAlgorithm>,
    checksums: Vec<ChecksumValue>,
}

impl Sections<'_> {
    fn section(&mut self, length: u64) -> Pin<&mut Self> {
        self.left = length;
        Pin::new(self)
    }

    fn sealed(&mut self, body: &SealedBody) -> Pin<&mut Self> {
        let checksum = ChecksumValue::new(Crc64Nvme, &body.stored_crc64.to_be_bytes());
        self.algorithms = vec![Crc64Nvme];
        self.checksums = vec![checksum.expect("a CRC64 has eight bytes")];
        self.section(body.stored_size())
    }
}

impl Body for Sections<'_> {
    fn poll_piece(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        let this = self.get_mut();
        if this.left == 0 {
            return Poll::Ready(None);
        }
        while this.rest.is_empty() {
            match ready!(this.pieces.poll_next_unpin(cx)) {
                Some(Ok(piece)) => this.rest = piece,
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                None => return Poll::Ready(Some(Err("the bytes end too early".into()))),
            }
        }
        let length = this.rest.len().min(usize::try_from(this.left).unwrap_or(usize::MAX));
        this.left -= length as u64;
        Poll::Ready(Some(Ok(this.rest.split_to(length))))
    }

    fn algorithms(&self) -> Vec<ChecksumAlgorithm> {
        self.algorithms.clone()
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests { md5: None, checksums: self.checksums.clone() })
    }
}

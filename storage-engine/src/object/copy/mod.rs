//! Copying an object.
//!
//! Within a group the copy refers to the extents of its source: the command names the source
//! version, and apply resolves it or refuses. Between groups, where the source consists of very many
//! pieces, where a read of it has failed, where it is in a tier, and where the copy is encrypted differently, the bytes are
//! read, verified and written again.

pub(crate) mod source;

use std::pin::pin;

use coffer_types::{ChecksumAlgorithm, ChecksumValue, ObjectKey, Timestamp};

use super::get::content::Content;
use super::intake::{self, Reception};
use super::put::{self, Destination, PutObject};
use super::{
    ChecksumKind, ETag, ObjectError, ReadCondition, StoredHeader, VersionId, WriteCondition, find,
};
use crate::bucket::BucketRef;
use crate::encryption::DataKey;
use crate::keys::{self, Span};
use crate::limits::OBJECT_MAX;
use crate::metadata::command::{Command, CopyVersion, Outcome, WriteExtras};
use crate::metadata::{condition, query};
use crate::model::{
    Attributes, Compression, EncryptionInfo, Expiration, Origin, ReadOptions, WriteOptions,
};
use crate::store::Store;
use source::{Source, from_source, in_source};

/// What to copy.
#[derive(Clone, Debug)]
pub struct CopySource {
    /// From which bucket.
    pub bucket: BucketRef,
    /// Which key.
    pub key: ObjectKey,
    /// Which version; `None` for the current one.
    pub version: Option<VersionId>,
    /// Conditions on what is found; one that does not hold is
    /// [`super::ObjectError::PreconditionFailed`], also where a read would be "not modified".
    pub condition: ReadCondition,
    /// The key to decrypt with, and the version to expect.
    pub options: ReadOptions,
}

/// Metadata that a copy gets instead of that of its source.
#[derive(Clone, Debug, Default)]
pub struct NewMetadata {
    /// Headers to store and to return.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata.
    pub user_metadata: Vec<StoredHeader>,
}

/// Where to copy to.
#[derive(Clone, Debug)]
pub struct CopyTarget {
    /// Into which bucket.
    pub bucket: BucketRef,
    /// Under which key.
    pub key: ObjectKey,
    /// The metadata of the copy; `None` takes that of the source.
    pub metadata: Option<NewMetadata>,
    /// Headers that are never taken from the source, with their value if the copy has one.
    pub own_headers: Vec<(&'static str, Option<String>)>,
    /// Storage class of the copy, whatever its source has; 0 is the standard one.
    pub class: u8,
    /// A checksum that the copy must have; one that the source does not have is computed.
    pub checksum: Option<ChecksumAlgorithm>,
    /// Conditions on the current version.
    pub condition: WriteCondition,
    /// Its attributes and encryption.
    pub options: WriteOptions,
    /// Whether it takes the tags of the source, instead of those in the options.
    pub copies_tags: bool,
}

impl CopyTarget {
    /// The metadata of the source, except for the headers that are the copy's own.
    fn described_by(&self, source: NewMetadata) -> NewMetadata {
        let NewMetadata { mut headers, user_metadata } = source;
        for (name, value) in &self.own_headers {
            headers.retain(|header| header.name != *name);
            let value = value.clone().map(|value| StoredHeader { name: (*name).to_owned(), value });
            headers.extend(value);
        }
        NewMetadata { headers, user_metadata }
    }

    /// The attributes of the copy. Only tags are ever taken from the source.
    fn attributes(&self, source: &Source) -> Option<Box<Attributes>> {
        let mut attributes = self.options.attributes.as_deref().cloned().unwrap_or_default();
        if self.copies_tags {
            attributes.tags = source.tags();
        }
        (!attributes.is_empty()).then(|| Box::new(attributes))
    }
}

/// A copy that is durable. Within a group it has the entity tag, the checksums and the parts of its
/// source; one that was written again is an object put in one piece.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyDone {
    /// Its version; `None` where the bucket was never versioned.
    pub version: Option<VersionId>,
    /// The version that was copied; `None` where its bucket was never versioned.
    pub source_version: Option<VersionId>,
    /// Its entity tag.
    pub etag: ETag,
    /// When it was committed.
    pub modified: Timestamp,
    /// Its checksums.
    pub checksums: Vec<ChecksumValue>,
    /// What they are computed over.
    pub checksum_kind: ChecksumKind,
    /// How many parts it has; 0 for an object in one piece.
    pub parts: u16,
    /// How it is encrypted, if it is.
    pub encryption: Option<EncryptionInfo>,
    /// When a lifecycle rule will remove it, if one will.
    pub expiration: Option<Expiration>,
}

/// How often to try a copy while its source keeps being replaced.
pub(crate) const TRIES: usize = 8;

/// Copies an object.
pub(crate) async fn copy(
    store: &Store,
    from: CopySource,
    to: CopyTarget,
) -> Result<CopyDone, ObjectError> {
    store.admit_upload()?;
    for _ in 0..TRIES {
        if let Some(done) = try_copy(store, &from, &to).await? {
            return Ok(done);
        }
    }
    Err(ObjectError::Conflict)
}

/// One try; `None` if the source was replaced meanwhile.
async fn try_copy(
    store: &Store,
    from: &CopySource,
    to: &CopyTarget,
) -> Result<Option<CopyDone>, ObjectError> {
    let source = Source::find(store, from)?;
    if source.size() > OBJECT_MAX {
        return Err(in_source(ObjectError::TooLarge { limit: OBJECT_MAX }));
    }
    let target = find::target(store, &to.bucket)?;
    let attributes = to.attributes(&source);
    target.check_attributes(store, attributes.as_deref())?;
    let current = query::current(target.key(&to.key))?;
    condition::check(&to.condition, current.as_ref())
        .map_err(|outcome| super::refusal(outcome, &to.bucket))?;
    target.check_quota(&to.key, Some(source.size()))?;
    let encryption = keys::effective(store, &target.row, to.options.encryption.as_ref());
    let (destination, compression) = (Destination::of(&target), store.compression_of(&target.row));
    drop(target);
    let key = keys::for_write(store, &to.bucket, encryption.clone()).await?;
    let metadata = to.metadata.clone().unwrap_or_else(|| to.described_by(source.metadata()));
    let content = source.content(store, Span { first: 0, len: source.size() })?;
    let can_share = source.is_shareable(store, &content, destination.group)
        && source.is_stored_like(encryption.as_ref(), key.as_deref(), compression);
    let copying = Copying { source, content, metadata, attributes, destination };
    if can_share {
        share(store, copying, to).await
    } else {
        rewrite(store, copying, key, compression, to).await.map(Some)
    }
}

/// A copy whose source and target were found.
struct Copying {
    source: Source,
    content: Content,
    metadata: NewMetadata,
    attributes: Option<Box<Attributes>>,
    destination: Destination,
}

/// Copies by reference: the copy refers to the extents of its source, and has its envelope.
async fn share(
    store: &Store,
    Copying { source, content, metadata, attributes, destination }: Copying,
    to: &CopyTarget,
) -> Result<Option<CopyDone>, ObjectError> {
    let (version, source_version, etag) = (source.version(), source.shown_version(), source.etag());
    let (parts, key) = (source.parts(), source.key().cloned());
    let (checksums, checksum_kind) = match source.checksums(to.checksum) {
        Some(known) => known,
        None => {
            let algorithms = to.checksum.into_iter().collect();
            let verified = source.open(store, content, algorithms).await?.digest(store).await?;
            (verified.checksums, ChecksumKind::FullObject)
        }
    };
    let mut stored_checksums = checksums.clone();
    if let Some(key) = &key {
        key.toggle_checksums(&mut stored_checksums, checksum_kind, &etag);
    }
    let command = Command::CopyVersion(CopyVersion {
        bucket: destination.bucket,
        key: to.key.clone(),
        source: version,
        headers: metadata.headers,
        user_metadata: metadata.user_metadata,
        checksums: stored_checksums,
        checksum_kind,
        condition: to.condition.clone(),
        class: to.class,
    })
    .with_extras(WriteExtras { attributes, encoded: None });
    match store.commit(destination.group, command).await? {
        Outcome::Put { version, versioned, modified, .. } => Ok(Some(CopyDone {
            version: versioned.then(|| version.into()),
            source_version,
            etag,
            modified,
            checksums,
            checksum_kind,
            parts,
            encryption: key.map(|key| key.envelope().master.info()),
            expiration: destination.expiration(store, &to.bucket, &to.key, version.into()),
        })),
        Outcome::SourceGone => Ok(None),
        refused => Err(super::refusal(refused, &to.bucket)),
    }
}

/// Copies by rewriting: the copy gets extents of its own, encrypted with `key` if there is one.
async fn rewrite(
    store: &Store,
    Copying { source, content, metadata, attributes, destination }: Copying,
    key: Option<Box<DataKey>>,
    compression: Compression,
    to: &CopyTarget,
) -> Result<CopyDone, ObjectError> {
    let (length, source_version) = (Some(source.size()), source.shown_version());
    let algorithms = source.algorithms(to.checksum);
    let bytes = pin!(source.open(store, content, algorithms.clone()).await?);
    let how =
        Reception { group: destination.group, announced: length, algorithms, key, compression };
    let taken = intake::take_with(store, how, bytes).await.map_err(from_source)?;
    let put = PutObject {
        bucket: to.bucket.clone(),
        key: to.key.clone(),
        length,
        headers: metadata.headers,
        user_metadata: metadata.user_metadata,
        class: to.class,
        condition: to.condition.clone(),
        options: WriteOptions { attributes, encryption: None },
    };
    let done = put::commit(store, destination, put, taken, Origin::Copy).await?;
    Ok(CopyDone {
        version: done.version,
        source_version,
        etag: done.etag,
        modified: done.modified,
        checksums: done.checksums,
        checksum_kind: ChecksumKind::FullObject,
        parts: 0,
        encryption: done.encryption,
        expiration: done.expiration,
    })
}

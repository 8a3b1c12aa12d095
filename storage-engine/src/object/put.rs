//! Putting an object.

use std::pin::Pin;

use coffer_types::{BucketId, GroupId, ObjectKey, Timestamp};

use super::body::Body;
use super::find::Target;
use super::intake::{self, Reception, Recorded, Taken};
use super::{ETag, ObjectError, StoredHeader, VersionId, WriteCondition, find, get};
use crate::bucket::BucketRef;
use crate::keys;
use crate::metadata::bucket_feed::{HeadRow, head_key};
use crate::metadata::command::{
    Command, ExtendedWrite, ObjectWrite, Outcome, PutVersion, WriteExtras,
};
use crate::metadata::{condition, query};
use crate::model::{EncryptionInfo, Expiration, Origin, WriteOptions};
use crate::store::Store;

/// What to put.
#[derive(Clone, Debug)]
pub struct PutObject {
    /// Into which bucket.
    pub bucket: BucketRef,
    /// Under which key.
    pub key: ObjectKey,
    /// The announced length of the body, if there is one: the body must have exactly this length.
    pub length: Option<u64>,
    /// Headers to store and to return.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// Its storage class: a number chosen by the caller, which reads and listings return and which
    /// has no other effect; 0 is the standard one.
    pub class: u8,
    /// Conditions on the current version.
    pub condition: WriteCondition,
    /// Its attributes and encryption.
    pub options: WriteOptions,
}

/// A committed version.
#[derive(Clone, Debug)]
pub struct PutDone {
    /// Its id; `None` where the bucket was never versioned.
    pub version: Option<VersionId>,
    /// Its entity tag.
    pub etag: ETag,
    /// Its size.
    pub size: u64,
    /// When it was committed.
    pub modified: Timestamp,
    /// Checksums that were computed and compared.
    pub checksums: Vec<coffer_types::ChecksumValue>,
    /// How it is encrypted, if it is.
    pub encryption: Option<EncryptionInfo>,
    /// When a lifecycle rule will remove it, if one will.
    pub expiration: Option<Expiration>,
}

/// What a write keeps of its bucket while it waits.
#[derive(Clone, Copy)]
pub(crate) struct Destination {
    pub(crate) bucket: BucketId,
    pub(crate) group: GroupId,
    has_lifecycle: bool,
}

impl Destination {
    pub(crate) fn of(target: &Target) -> Self {
        let has_lifecycle = target.row.lifecycle.is_some();
        Self { bucket: target.bucket, group: target.group, has_lifecycle }
    }

    /// When a lifecycle rule will remove a version that was just written here.
    pub(crate) fn expiration(
        self,
        store: &Store,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: VersionId,
    ) -> Option<Expiration> {
        self.has_lifecycle.then(|| get::expiration_of_new(store, bucket, key, version))?
    }
}

/// Puts an object. Its bytes are durable before the command or, if they are few, with it in the
/// same flush. The conditions are decided when the command is applied, in log order.
pub(crate) async fn put(
    store: &Store,
    put: PutObject,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<PutDone, ObjectError> {
    store.admit_upload()?;
    let (to, encryption, compression) = {
        let target = find::target(store, &put.bucket)?;
        target.check_attributes(store, put.options.attributes.as_deref())?;
        // This refuses a put early, before its body is received, and loads the index pages that
        // `apply` will read.
        let current = query::current(target.key(&put.key))?;
        condition::check(&put.condition, current.as_ref())
            .map_err(|outcome| super::refusal(outcome, &put.bucket))?;
        target.check_quota(&put.key, put.length)?;
        let encryption = keys::effective(store, &target.row, put.options.encryption.as_ref());
        (Destination::of(&target), encryption, store.compression_of(&target.row))
    };
    let key = keys::for_write(store, &put.bucket, encryption).await?;
    let algorithms = body.algorithms();
    let how = Reception { group: to.group, announced: put.length, algorithms, key, compression };
    let taken = intake::take_with(store, how, body).await?;
    commit(store, to, put, taken, Origin::Put).await
}

/// Commits a body that was received.
pub(super) async fn commit(
    store: &Store,
    to: Destination,
    put: PutObject,
    taken: Taken,
    origin: Origin,
) -> Result<PutDone, ObjectError> {
    let (Recorded { etag, checksums, encoded, .. }, encryption) =
        (taken.recorded(), taken.encryption());
    let Taken { size, verified, extents, small, written, .. } = taken;
    let key = to.has_lifecycle.then(|| put.key.clone());
    let command = command(
        store,
        to.group,
        origin,
        WriteExtras { attributes: put.options.attributes, encoded },
        PutVersion {
            bucket: to.bucket,
            key: put.key,
            size,
            etag,
            headers: put.headers,
            user_metadata: put.user_metadata,
            checksums,
            extents,
            condition: put.condition,
            class: put.class,
        },
    )?;
    let _epoch = written.hand_over();
    match store.propose_with(to.group, store.with_entry(command), small).await? {
        Outcome::Put { version, versioned, modified, etag, .. } => Ok(PutDone {
            version: versioned.then(|| version.into()),
            etag: etag.to_etag(),
            size,
            modified,
            checksums: verified.checksums,
            encryption,
            expiration: key.and_then(|key| to.expiration(store, &put.bucket, &key, version.into())),
        }),
        refused => Err(super::refusal(refused, &put.bucket)),
    }
}

/// A copy has a command of its own only where a feed needs to tell it from an upload.
fn command(
    store: &Store,
    group: GroupId,
    origin: Origin,
    extras: WriteExtras,
    put: PutVersion,
) -> Result<Command, ObjectError> {
    if origin == Origin::Copy
        && query::get::<HeadRow>(&store.view(group), &head_key(put.bucket))?.is_some()
    {
        return Ok(Command::Extended(Box::new(ExtendedWrite {
            write: ObjectWrite::Rewrite(put),
            extras,
        })));
    }
    Ok(Command::PutVersion(put).with_extras(extras))
}

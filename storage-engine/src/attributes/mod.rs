//! Reading and changing the tags, access data and locks of versions.

use coffer_types::{ObjectKey, UploadId, VersionSeq};

use crate::bucket::BucketRef;
use crate::metadata::command::{Command, Outcome, SetAttribute};
use crate::metadata::query;
use crate::model::{ETag, EncryptionInfo};
use crate::object::{self, ObjectError, VersionId, find};
use crate::store::Store;

pub use crate::model::{
    AttributeChange, Attributes, DefaultRetention, InvalidTags, LegalHold, LockConfiguration,
    LockReason, Retention, RetentionMode, RetentionPeriod, Tag, Tags,
};

/// How often a change is tried while other requests keep replacing its version.
const ATTEMPTS: usize = 8;

/// A version and its attributes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAttributes {
    /// Its id.
    pub version: VersionId,
    /// Its position in the log, which tells two null versions of a key apart.
    pub position: VersionSeq,
    /// Its entity tag.
    pub etag: ETag,
    /// Its attributes; empty if it has none.
    pub attributes: Attributes,
}

/// What an open upload will give to its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UploadAttributes {
    /// The attributes that it was begun with.
    pub attributes: Attributes,
    /// How it is encrypted, if it is.
    pub encryption: Option<EncryptionInfo>,
}

/// Which attribute of which version to change.
#[derive(Clone, Debug)]
pub struct ChangeAttributes {
    /// In which bucket.
    pub bucket: BucketRef,
    /// Which key.
    pub key: ObjectKey,
    /// Which version; `None` for the current one.
    pub version: Option<VersionId>,
    /// The position of the version for which the call was authorized. If the call finds another
    /// one, it fails with a conflict.
    pub expected: Option<VersionSeq>,
    /// The change.
    pub change: AttributeChange,
}

/// The attributes of a version.
pub(crate) fn get(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: Option<VersionId>,
) -> Result<FoundAttributes, ObjectError> {
    let target = find::target(store, bucket)?;
    let found = find::version(&target, key, version)?;
    let row = query::attributes(target.key(key), found.seq)?.unwrap_or_default();
    let (version, etag) = (found.id(), found.row.etag.to_etag());
    Ok(FoundAttributes { version, position: found.seq, etag, attributes: row.attributes })
}

/// The attributes of an open upload.
pub(crate) fn of_upload(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    upload: UploadId,
) -> Result<UploadAttributes, ObjectError> {
    let target = find::target(store, bucket)?;
    let row = query::upload(target.key(key), upload)?.ok_or(ObjectError::NoSuchUpload)?;
    Ok(UploadAttributes {
        attributes: row.attributes.unwrap_or_default().attributes,
        encryption: row.key_envelope.as_deref().and_then(EncryptionInfo::of_envelope),
    })
}

/// Changes one attribute, and returns all of them as they are afterwards.
pub(crate) async fn change(
    store: &Store,
    request: ChangeAttributes,
) -> Result<FoundAttributes, ObjectError> {
    let ChangeAttributes { bucket, key, version, expected, change } = request;
    for _ in 0..ATTEMPTS {
        let target = find::target(store, &bucket)?;
        if change.is_of_lock() {
            target.check_lock(store, change.retention())?;
        }
        let found = find::version(&target, &key, version)?;
        let (id, position, group) = (found.id(), found.seq, target.group);
        if expected.is_some_and(|expected| expected != position) {
            break;
        }
        let command = Command::SetAttribute(Box::new(SetAttribute {
            bucket: target.bucket,
            key: key.clone(),
            position,
            must_be_current: version.is_none(),
            change: change.clone(),
        }));
        drop(target);
        match store.commit(group, command).await? {
            Outcome::AttributesSet(attributes) => {
                let (etag, attributes) = (found.row.etag.to_etag(), *attributes);
                return Ok(FoundAttributes { version: id, position, etag, attributes });
            }
            Outcome::VersionGone => {}
            rejected => return Err(object::refusal(rejected, &bucket)),
        }
    }
    Err(ObjectError::Conflict)
}

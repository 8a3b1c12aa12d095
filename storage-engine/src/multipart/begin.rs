//! Beginning an upload.

use coffer_types::{ObjectKey, UploadId};

use super::{BeginDone, BeginUpload, list};
use crate::keys;
use crate::metadata::command::{Command, Encoded, NewUpload, Outcome, WriteExtras};
use crate::metadata::query;
use crate::model::{BucketRef, Expiration};
use crate::object::{ObjectError, find};
use crate::store::Store;

/// Begins an upload, and returns its id.
pub(crate) async fn begin(store: &Store, begin: BeginUpload) -> Result<UploadId, ObjectError> {
    Ok(begin_described(store, begin).await?.upload)
}

/// Begins an upload. Its envelope fixes the master key of all parts, and becomes that of the
/// version.
pub(crate) async fn begin_described(
    store: &Store,
    begin: BeginUpload,
) -> Result<BeginDone, ObjectError> {
    store.refuse_if_full()?;
    let target = find::target(store, &begin.bucket)?;
    target.check_attributes(store, begin.options.attributes.as_deref())?;
    let encryption = keys::effective(store, &target.row, begin.options.encryption.as_ref());
    let (bucket, group) = (target.bucket, target.group);
    let has_lifecycle = target.row.lifecycle.is_some();
    drop(target);
    let key = keys::for_write(store, &begin.bucket, encryption).await?;
    let encoded = key.as_ref().map(|key| Encoded::encrypted(0, key.envelope().encode()));
    let command = Command::BeginUpload(NewUpload {
        bucket,
        key: begin.key.clone(),
        headers: begin.headers,
        user_metadata: begin.user_metadata,
        checksum: begin.checksum,
        class: begin.class,
    })
    .with_extras(WriteExtras { attributes: begin.options.attributes, encoded });
    match store.propose(group, command).await? {
        Outcome::UploadBegun { upload } => Ok(BeginDone {
            upload,
            encryption: key.map(|key| key.envelope().master.info()),
            expiration: has_lifecycle
                .then(|| expiration(store, &begin.bucket, &begin.key, upload))
                .flatten(),
        }),
        refused => Err(super::refusal(refused, &begin.bucket)),
    }
}

/// The upload has begun, so a failure here only means that the date is not reported.
fn expiration(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    upload: UploadId,
) -> Option<Expiration> {
    let target = find::target(store, bucket).ok()?;
    let row = query::upload(target.key(key), upload).ok()??;
    list::abort_date(&target, key, &row).ok()?
}

//! Versions that come from another store, and keep their id, date and entity tag.
//!
//! The order of a key's versions is the order of their commits, so they are imported oldest first.
//! Each command names the newest version that its proposer saw, and so never hides a client's write.

pub(crate) mod replica;
mod sealed;
mod version;

use coffer_types::ObjectKey;

pub use self::replica::NEWER_REPLICA;
pub use self::version::{Origin, VersionImport};
use crate::attributes::ChangeAttributes;
use crate::bucket::BucketRef;
pub use crate::metadata::command::STAGING_KEY;
use crate::metadata::command::{Command, Outcome, SetAttribute, staging_key};
use crate::metadata::query;
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::{
    UPLOADS, VERSIONS, parse_upload_key, parse_version_key, version_prefix,
};
use crate::object::find::{self, Found};
use crate::object::{self, ObjectError, VersionInfo};
use crate::store::Store;

/// A version, and where it came from.
#[derive(Clone, Debug)]
pub struct StoredVersion {
    /// The version.
    pub info: VersionInfo,
    /// Whether an import wrote it, and not a client.
    pub is_imported: bool,
    /// Whether its attributes are not as an import has left them.
    pub has_own_attributes: bool,
}

pub(crate) fn history(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
) -> Result<Vec<StoredVersion>, ObjectError> {
    let target = find::target(store, bucket)?;
    let prefix = version_prefix(target.bucket, key.as_bytes());
    let (mut rows, mut all) = (query::with_prefix(&target.view, VERSIONS, &prefix), Vec::new());
    while let Some((row_key, row)) = query::next_row::<VersionRow>(&mut rows)?
        && let Some((_, seq)) = parse_version_key(&row_key)
        && seq.0 > target.row.floor(key)
    {
        let is_imported = row.imported.is_some();
        let attributes = query::attributes(target.key(key), seq)?;
        let has_own_attributes =
            row.imported != Some(attributes.as_ref().map_or(0, |it| it.revision));
        let info = query::info(key.clone(), seq, row, attributes, all.is_empty());
        all.push(StoredVersion { info, is_imported, has_own_attributes });
    }
    Ok(all)
}

pub(crate) async fn attribute(store: &Store, request: ChangeAttributes) -> Result<(), ObjectError> {
    let ChangeAttributes { bucket, key, version, expected, change } = request;
    let target = find::target(store, &bucket)?;
    let Found { seq: position, row, .. } = find::version(&target, &key, version)?;
    if row.imported.is_none() || expected.is_some_and(|expected| expected != position) {
        return Err(ObjectError::Conflict);
    }
    let set = SetAttribute { bucket: target.bucket, key, position, must_be_current: false, change };
    let group = target.group;
    drop(target);
    match store.commit(group, Command::ImportAttribute(Box::new(set))).await? {
        Outcome::AttributesSet(_) => Ok(()),
        Outcome::VersionGone => Err(ObjectError::Conflict),
        rejected => Err(object::refusal(rejected, &bucket)),
    }
}

pub(crate) async fn abort_all(store: &Store, bucket: &BucketRef) -> Result<(), ObjectError> {
    let target = find::target(store, bucket)?;
    let (bucket, group) = (target.bucket, target.group);
    let prefix = version_prefix(bucket, staging_key().as_bytes());
    let rows = query::with_prefix(&target.view, UPLOADS, &prefix).map_while(Result::ok);
    let uploads: Vec<_> = rows.filter_map(|(row_key, _)| parse_upload_key(&row_key)).collect();
    drop(target);
    for (key, upload) in uploads {
        store.propose(group, Command::AbortUpload { bucket, key, upload }).await?;
    }
    Ok(())
}

//! Buckets whose creation or removal was interrupted, and those that have lost their names.

use std::collections::BTreeMap;

use coffer_types::{BucketId, BucketName, GroupId};

use crate::commit::MemberState;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{BucketRow, BucketState, NameRow, Row};
use crate::store::Store;

/// Makes the leader of a cluster look for unfinished buckets, unless it is disarmed. It acts when
/// dropped, because a request may fail or be cancelled between any two commands.
pub(super) struct CleanUpOnDrop<'a>(Option<&'a MemberState>);

impl<'a> CleanUpOnDrop<'a> {
    pub(super) fn new(store: &'a Store) -> Self {
        Self(store.member().map(AsRef::as_ref))
    }

    pub(super) fn disarm(mut self) {
        self.0 = None;
    }
}

impl Drop for CleanUpOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(member) = self.0 {
            member.bucket_interrupted.notify_one();
        }
    }
}

/// A bucket to finish: its group, its id, and the name it still has.
pub(crate) type Unfinished = (GroupId, BucketId, Option<BucketName>);

/// Sealed buckets, open ones without a name, and names without a bucket.
pub(crate) fn unfinished(store: &Store) -> Result<Vec<Unfinished>, MetadataError> {
    let mut names = BTreeMap::new();
    let system = store.view(GroupId::SYSTEM);
    for row in query::with_prefix(&system, NameRow::TABLE, &[]) {
        let (key, value) = row?;
        let row = NameRow::decode(&value)?;
        names.insert((row.group()?, row.bucket), query::bucket_name(&key)?);
    }
    let mut unfinished = Vec::new();
    for group in store.data_groups() {
        let view = store.view(group);
        for row in query::with_prefix(&view, BucketRow::TABLE, &[]) {
            let (key, value) = row?;
            let damaged = |_| MetadataError::Row { table: "buckets" };
            let bucket = BucketId::from_bytes((*key).try_into().map_err(damaged)?);
            let name = names.remove(&(group, bucket));
            if BucketRow::decode(&value)?.state == BucketState::Sealed || name.is_none() {
                unfinished.push((group, bucket, name));
            }
        }
    }
    // Names whose bucket is missing. A removal frees the name first, so only a loss of log leaves
    // these.
    unfinished.extend(names.into_iter().map(|((group, bucket), name)| (group, bucket, Some(name))));
    Ok(unfinished)
}

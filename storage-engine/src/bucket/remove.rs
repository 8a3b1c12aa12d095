//! Deletes a bucket in three steps: it is sealed if it is empty, its name is freed, its rows are
//! dropped. If a crash interrupts this after the first step, the next start finishes it. In a
//! cluster the leader does.

use coffer_types::{BucketId, BucketName, GroupId};

use super::unfinished::CleanUpOnDrop;
use super::{BucketError, BucketRef, read};
use crate::metadata::command::{Command, Outcome};
use crate::store::Store;

/// Deletes an empty bucket.
pub(crate) async fn remove(store: &Store, bucket: &BucketRef) -> Result<(), BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let name = bucket.name();
    let cleanup = CleanUpOnDrop::new(store);
    let result = match store.commit(group, Command::SealBucket { bucket: id }).await? {
        Outcome::NotEmpty => Err(BucketError::NotEmpty(name.clone())),
        Outcome::NoBucket => Err(BucketError::NotFound(name.clone())),
        _ => Ok(finish(store, name, group, id).await?),
    };
    cleanup.disarm();
    result
}

/// Frees the name of a sealed bucket and drops its rows.
pub(crate) async fn finish(
    store: &Store,
    name: &BucketName,
    group: GroupId,
    bucket: BucketId,
) -> Result<(), BucketError> {
    let free = Command::FreeName { name: name.clone(), bucket };
    store.propose(GroupId::SYSTEM, free).await?;
    store.propose(group, Command::DropBucket { bucket }).await?;
    Ok(())
}

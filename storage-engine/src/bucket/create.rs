//! Creating a bucket: first it is opened in its group, then it is named in group 0. If two requests
//! race for a name, the loser seals and drops the bucket that it opened. The next start drops
//! buckets that a crash or an error left without a name; in a cluster, the leader does.

use super::unfinished::CleanUpOnDrop;
use super::{BucketError, BucketInfo, CreateBucket, Versioning};
use crate::documents::PutDocument;
use crate::documents::access::sealed;
use crate::metadata::MetadataError;
use crate::metadata::command::{BucketSetting, Command, Outcome, Write};
use crate::metadata::query;
use crate::metadata::rows::{BucketRow, BucketState, NameRow};
use crate::model::{CommandActor, LockConfiguration};
use crate::store::Store;
use coffer_types::{AccountId, BucketId, BucketName, GroupId};

/// Makes a document about the bucket with this id.
pub(crate) type BucketNote = fn(&BucketName, BucketId) -> PutDocument;

/// Creates a bucket.
pub(crate) async fn create(store: &Store, create: CreateBucket) -> Result<BucketInfo, BucketError> {
    create_noted(store, create, None).await
}

/// The same, and writes a document before the bucket gets its name.
pub(crate) async fn create_noted(
    store: &Store,
    create: CreateBucket,
    note: Option<BucketNote>,
) -> Result<BucketInfo, BucketError> {
    let CreateBucket { name, owner, location, object_lock } = create;
    let lock = object_lock.then(LockConfiguration::default);
    let versioning = if object_lock { Versioning::Enabled } else { Versioning::Off };
    let _creating = match store.member() {
        Some(member) => Some(member.bucket_creation.read().await),
        None => None,
    };
    loop {
        if let Some(taken) = taken_by(store, &name).await? {
            return Err(BucketError::Exists { name, owner: taken });
        }
        let bucket = store.next_bucket_id().await?;
        let group = lightest_group(store)?;
        let cleanup = CleanUpOnDrop::new(store);
        store.propose(group, Command::OpenBucket { bucket }).await?;
        // Before the name is taken, so that no client ever sees the bucket without its lock.
        if let Some(lock) = lock {
            store.propose(group, Command::SetVersioning { bucket, versioning }).await?;
            let setting = BucketSetting::Lock(lock);
            store.propose(group, Command::SetBucket { bucket, setting }).await?;
        }
        if let Some(note) = note {
            let write = Write::Document(sealed(store, &note(&name, bucket)));
            store.propose(GroupId::SYSTEM, Command::WriteBatch(vec![write])).await?;
        }
        let (wanted, place) = (name.clone(), location.clone());
        let take = Command::TakeName { name: wanted, bucket, owner, group, location: place };
        match store.commit(GroupId::SYSTEM, take).await? {
            Outcome::Named { created } => {
                cleanup.disarm();
                let (id, encryption) = (bucket, None);
                return Ok(BucketInfo {
                    name,
                    id,
                    group,
                    owner,
                    created,
                    versioning,
                    location,
                    lock,
                    encryption,
                });
            }
            // Another request took the name first. The loop looks again, because that bucket may
            // already be deleted.
            _ => {
                drop_unnamed(store, group, bucket).await?;
                cleanup.disarm();
            }
        }
    }
}

/// The owner of the bucket that has this name. For clients a sealed bucket no longer exists, so its
/// removal is finished here to free the name.
async fn taken_by(store: &Store, name: &BucketName) -> Result<Option<AccountId>, BucketError> {
    let Some(row) = query::name(&store.view(GroupId::SYSTEM), name)? else {
        return Ok(None);
    };
    let group = row.group()?;
    let bucket = query::bucket(&store.view(group), row.bucket)?;
    if bucket.is_some_and(|bucket| bucket.state == BucketState::Open) {
        return Ok(Some(row.owner));
    }
    // Somebody else requested the removal.
    let unasked = store.asked_by(CommandActor::default());
    super::remove::finish(&unasked, name, group, row.bucket).await?;
    Ok(None)
}

/// Removes a bucket that has no name.
pub(crate) async fn drop_unnamed(
    store: &Store,
    group: GroupId,
    bucket: BucketId,
) -> Result<(), BucketError> {
    store.unfenced().propose(group, Command::SealBucket { bucket }).await?;
    store.propose(group, Command::DropBucket { bucket }).await?;
    Ok(())
}

/// The data group with the fewest buckets.
fn lightest_group(store: &Store) -> Result<GroupId, BucketError> {
    let view = store.view(GroupId::SYSTEM);
    let mut lightest = (u64::MAX, GroupId(1));
    for group in store.data_groups() {
        let load = query::load(&view, group.0)?.buckets;
        if load < lightest.0 {
            lightest = (load, group);
        }
    }
    Ok(lightest.1)
}

/// Builds the description of a bucket from its rows.
pub(crate) fn info(
    name: BucketName,
    row: NameRow,
    settings: BucketRow,
) -> Result<BucketInfo, MetadataError> {
    let group = row.group()?;
    let NameRow { bucket: id, owner, created, location, .. } = row;
    let BucketRow { versioning, lock, encryption, .. } = settings;
    Ok(BucketInfo { name, id, group, owner, created, versioning, location, lock, encryption })
}

//! Imports one bucket: the settings that its versions need, the versions, and then the settings that
//! could reject or remove them.

use std::sync::Arc;

use coffer_access::NewBucket;
use coffer_access::action::{self, BucketSetting};
use coffer_storage_engine::attributes::LockConfiguration;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketStats, CreateBucket};
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{BucketName, Timestamp};
use futures::{FutureExt, TryStreamExt, stream};

use super::consent::{NOT_SHOWN, Removal};
use super::context::{Bucket, Run, Traits};
use super::earlier::{Earlier, Imported};
use super::error::{ImportError, Result};
use super::seen::{self, Compared, Seen};
use super::settings::{self, State};
use super::{cross_check, key, prune};
use crate::destination;
use crate::source::xml::Element;
use crate::source::{SourceBucket, header};

/// Enough to hide the source's latency, and to share flushes here.
const KEYS_AT_ONCE: usize = 32;

/// Returns what it has seen on both sides.
pub(super) async fn import(
    run: &Arc<Run>,
    name: &BucketName,
    earlier: &Earlier,
) -> Result<Compared> {
    let (source, local_name) = (run.source.bucket(name.clone()), run.local_name(name));
    earlier.check(run, name)?;
    source.check_listing("").await?;
    let source_settings =
        if run.request.verify { seen::source_settings(&source).await } else { Vec::new() };
    let traits = inspect(&source).await?;
    let is_new = run.services.store.bucket(&local_name).is_err();
    let local = find_or_create(run, &local_name).await?;
    let mut bucket = Bucket::new(run, name, traits, local);
    if run.request.fetch.is_some() {
        bucket.traits.is_coffer = destination::is_coffer(&bucket.source).await?;
        let bucket = Arc::new(bucket);
        let listing = import_keys(&bucket, false).await?;
        return Compared::new(&bucket, listing, source_settings);
    }
    let is_empty = bucket.stats()? == BucketStats::default();
    let mut state = State::load(&bucket, is_new, is_empty)?;
    // A later run keeps the protections that it finds, unless the source wins.
    let is_own = state.created_by.is_some_and(|job| job == run.job || run.source_wins());
    bucket.may_open =
        is_own && matches!(bucket.source.setting("publicAccessBlock").await, Ok(None));
    bucket.imported_since = state.imported_since(run);
    settings::early(&bucket, &mut state).boxed().await?;
    bucket.expiries = settings::expiries(&bucket).boxed().await;
    let bucket = Arc::new(bucket);

    let lacks_lock = bucket.local.as_ref().is_some_and(|local| local.lock.is_none());
    if bucket.traits.has_lock && lacks_lock && !bucket.is_dry_run() {
        let put = bucket.may(BucketSetting::PutBucketObjectLockConfiguration)?;
        bucket.store().set_object_lock(put, LockConfiguration::default()).await?;
    }
    remove_staged_parts(&bucket.run, bucket.name.clone()).await;
    let with_tags = bucket.traits.is_minio && (!is_empty || run.request.verify);
    let listing = import_keys(&bucket, with_tags).await?;
    state.record_listing(listing.oldest, listing.newest);
    let is_doubtful = !bucket.traits.is_minio || bucket.run.request.verify;
    if bucket.traits.is_versioned && is_doubtful && !bucket.is_dry_run() {
        cross_check::run(&bucket).boxed().await?;
    }
    if (!is_empty && run.request.delete) || (run.request.verify && bucket.local.is_some()) {
        prune::run(&bucket, listing.oldest, state.emptied_before).boxed().await?;
    }
    settings::late(&bucket, &mut state).boxed().await?;
    Compared::new(&bucket, listing, source_settings)
}

/// Deals with an imported bucket that the source has deleted. It is deleted here only if the request
/// names it for that, since people also delete a bucket there because it has moved.
pub(super) async fn follow_deletion(run: &Arc<Run>, imported: &Imported) -> Result<()> {
    let Imported { name, local, state } = imported;
    let traits = Traits { is_deleted: true, ..Traits::default() };
    let mut bucket = Bucket::new(run, name, traits, Some(local.clone()));
    (bucket.local_name, bucket.imported_since) = (local.name.clone(), state.imported_since(run));
    if !run.deletes_bucket(name) {
        prune::report_spared(&bucket, "the source no longer has this bucket");
        return Ok(());
    }
    let missing = run.report.with(|report| report.missing);
    prune::run(&bucket, None, state.emptied_before).boxed().await?;
    let has_only_imports = bucket.imported_since == Timestamp::default();
    if !has_only_imports || run.report.with(|report| report.missing) > missing {
        bucket
            .note(None, "the source no longer has this bucket, but some of its objects stay here");
        return Ok(());
    }
    if !run.consent.covers(Removal::Bucket(local.id)) {
        bucket.miss(None, NOT_SHOWN);
        return Ok(());
    }
    let delete = run.caller.authorize(action::DeleteBucket, bucket.local()?)?;
    if !bucket.is_dry_run() {
        bucket.store().delete_bucket(&delete).await?;
        run.services.bucket_settings.forget_bucket(delete).await?;
    }
    bucket.note(None, "the bucket is deleted here, because the source no longer has it");
    Ok(())
}

/// Frees the parts of versions whose import was cut short. If this fails, the next run does it.
pub(super) async fn remove_staged_parts(run: &Run, name: BucketName) {
    if !run.request.dry_run {
        run.services.store.abort_imports(&run.allowed, &run.local_name(&name).into()).await.ok();
    }
}

/// Fails if the source does not say, because versions, locks or grants would be dropped silently.
async fn inspect(source: &SourceBucket) -> Result<Traits> {
    let lock = source.setting("object-lock").await?;
    let mut traits = Traits {
        is_versioned: source.is_versioned().await?,
        has_lock: lock.is_some_and(|lock| lock.text("ObjectLockEnabled") == "Enabled"),
        ..Traits::default()
    };
    // If the bucket's ACL is denied, the step for that setting reports it.
    let acl = match source.raw_setting("acl").await {
        Err(error) if error.rejection().is_some_and(|it| it.status == 403) => None,
        other => other?,
    };
    let Some(acl) = acl else { return Ok(traits) };
    let root = Element::parse(&acl.body)?;
    let owner = root.text("Owner/ID");
    // MinIO has no ACLs, and returns one with an empty owner. A proxy may have replaced its header.
    traits.is_minio = header(&acl.headers, "server").contains("MinIO")
        || (root.child("Owner").is_some() && owner.is_empty());
    let ownership = source.setting("ownershipControls").await.ok().flatten();
    let is_enforced =
        ownership.is_some_and(|it| it.text("Rule/ObjectOwnership") == "BucketOwnerEnforced");
    traits.acl_owner =
        (!traits.is_minio && !is_enforced && !owner.is_empty()).then(|| owner.to_owned());
    Ok(traits)
}

async fn find_or_create(run: &Run, name: &BucketName) -> Result<Option<BucketInfo>> {
    let (store, owner) = (&run.services.store, run.caller.account());
    match store.bucket(name) {
        Ok(found) if found.owner == owner => return Ok(Some(found)),
        Ok(_) => return Err(ImportError::NotOwner),
        Err(BucketError::NotFound(_)) if run.request.fetch.is_none() => {}
        Err(error) => return Err(error.into()),
    }
    let new = CreateBucket { name: name.clone(), owner, location: None, object_lock: false };
    let create = run.caller.authorize(action::CreateBucket, NewBucket::from(new))?;
    if run.request.dry_run {
        return Ok(None);
    }
    Ok(Some(run.services.bucket_settings.create_bucket(store, create, &()).await?))
}

async fn import_keys(bucket: &Arc<Bucket>, with_tags: bool) -> Result<Seen> {
    let prefix = bucket.run.request.fetch.as_ref().map_or("", |fetch| &fetch.prefix);
    let listing = bucket.source.list(bucket.traits.is_versioned, with_tags).below(prefix);
    let keys = stream::try_unfold(listing, |mut listing| async move {
        Ok(listing.next().await?.map(|history| (history, listing)))
    });
    // Each key has a task, so that all cores hash and encrypt. Dropping the handle ends the task.
    let mut seen = Seen::new(bucket.traits.is_versioned, with_tags);
    let spawn = |history| {
        seen.add(&history);
        let own = Arc::clone(bucket);
        let (task, handle) = async move { key::import(&own, &history).await }.remote_handle();
        bucket.run.services.world.runtime.spawn("import", Box::pin(LeaderTerm::inherit(task)));
        handle
    };
    keys.try_for_each_concurrent(KEYS_AT_ONCE, spawn).await?;
    Ok(seen)
}

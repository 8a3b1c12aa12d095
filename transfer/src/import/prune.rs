//! Finds imported versions that the source no longer has, and deletes them if that was asked for.
//!
//! This runs only after the source's listing was read to its end once. It then walks both listings
//! side by side, and asks the source about each candidate, so that a listing with gaps or in another
//! order deletes nothing.

use std::collections::BTreeSet;

use coffer_access::action;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{
    ObjectError, TagCondition, VersionId, VersionInfo, WriteCondition,
};
use coffer_types::ObjectKey;
use futures::{StreamExt, TryStreamExt, stream};

use super::context::Bucket;
use super::error::{ImportError, Result};
use crate::source::{Address, Portion};

pub(super) const ONLY_HERE: &str =
    "the source no longer has a version that was imported; --delete removes it here";
const PAGE: usize = 1_000;
const KEYS_AT_ONCE: usize = 32;

pub(super) async fn run(bucket: &Bucket) -> Result<()> {
    let mut listing = bucket.source.list(bucket.traits.is_versioned, false);
    let (mut theirs, mut after) = (listing.next().await?, None);
    loop {
        let (keys, next) = local_keys(bucket, after).await?;
        let mut checks = Vec::new();
        for key in keys {
            while theirs.as_ref().is_some_and(|it| *it.key < *key.as_bytes()) {
                theirs = listing.next().await?;
            }
            let same = theirs.iter().filter(|it| it.key == key.as_bytes());
            let listed = same.flat_map(|it| &it.versions).map(|it| it.id().to_string()).collect();
            checks.push(check_key(bucket, key, listed));
        }
        stream::iter(checks).buffer_unordered(KEYS_AT_ONCE).try_collect::<()>().await?;
        if next.is_none() {
            return Ok(());
        }
        after = next;
    }
}

/// A page of the keys that have versions here, and the key after which the next page begins.
async fn local_keys(
    bucket: &Bucket,
    after: Option<String>,
) -> Result<(Vec<ObjectKey>, Option<String>)> {
    let (prefix, delimiter, after) = (String::new(), String::new(), after.map(|key| (key, None)));
    let list = ListVersions { bucket: bucket.local()?, prefix, delimiter, after, limit: PAGE };
    let page = bucket
        .store()
        .list_versions(bucket.run.caller.authorize(action::ListBucketVersions, list)?)
        .await?;
    let keys = page.entries.into_iter().filter_map(|entry| match entry {
        ListEntry::Item(info) if info.is_latest => Some(info.key),
        _ => None,
    });
    Ok((keys.collect(), page.next.map(|(key, _)| key)))
}

async fn check_key(bucket: &Bucket, key: ObjectKey, listed: BTreeSet<String>) -> Result<()> {
    // Oldest first, so that an interruption does not leave an old version current.
    for stored in bucket.history(&key)?.into_iter().rev() {
        let id = stored.info.version.to_string();
        if !stored.is_imported || listed.contains(&id) {
            continue;
        }
        let has_id = bucket.traits.is_versioned || stored.info.version != VersionId::Null;
        let of = Address { key: key.as_str(), version: has_id.then_some(&id) };
        match remove_if_gone(bucket, of, &stored.info).await {
            // A client has replaced it in the meantime.
            Ok(())
            | Err(ImportError::Object(
                ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch,
            )) => {}
            Err(ImportError::Object(ObjectError::Locked(_))) => bucket
                .note(Some(of), "the source no longer has it, but object lock protects it here"),
            Err(error) => {
                let error = bucket.run.tolerate(error)?;
                bucket.miss(
                    Some(of),
                    &format!("the source no longer lists it, but it was not deleted: {error}"),
                );
            }
        }
    }
    Ok(())
}

async fn remove_if_gone(bucket: &Bucket, of: Address<'_>, stored: &VersionInfo) -> Result<()> {
    let probe = bucket.source.read(of, Portion::Range { first: 0, last: 0 }).await;
    match probe.map_err(ImportError::from) {
        Err(error) if error.is_gone() => {}
        // These are the responses for a delete marker and for an empty object.
        Err(error) if !matches!(error.source_status(), 405 | 416) => return Err(error),
        _ => return Ok(()),
    }
    if !bucket.run.request.delete {
        bucket.note(Some(of), ONLY_HERE);
        return Ok(());
    }
    let condition = if stored.is_delete_marker {
        WriteCondition { if_none_match: Some(TagCondition::Any), ..WriteCondition::default() }
    } else {
        let if_match = Some(TagCondition::OneOf(vec![stored.etag.clone()]));
        WriteCondition {
            if_match,
            if_modified_at: Some(stored.modified),
            ..WriteCondition::default()
        }
    };
    let (key, version) = (stored.key.clone(), Some(stored.version));
    let delete =
        DeleteObject { bucket: bucket.local()?, key, version, condition, bypass_governance: false };
    let delete = bucket.run.caller.authorize(action::DeleteObject, delete)?;
    if !bucket.is_dry_run() {
        bucket.store().delete_object(delete).await?;
    }
    bucket.note(Some(of), "it is deleted here, because the source no longer has it");
    bucket.count(|counts| counts.deleted += 1);
    Ok(())
}

//! Finds the versions that the source does not have, and deletes them if that was asked for.
//!
//! This runs only after the source's listing was read to its end once. It then walks both listings
//! side by side, and asks the source about each candidate, so that a listing with gaps or in another
//! order deletes nothing. Nor does a bucket that is empty at the source, unless the request names it:
//! people empty a bucket there to free space once it has moved. The same holds if it has only got
//! new objects since, and for the versions from before MinIO's bucket was created anew, which a setup
//! script or an application may do.

use std::collections::BTreeSet;

use coffer_access::action;
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::{
    ObjectError, TagCondition, VersionId, VersionInfo, WriteCondition,
};
use coffer_types::{ObjectKey, Timestamp};
use futures::{StreamExt, TryStreamExt, stream};

use super::compare::is_held;
use super::consent::Removal;
use super::context::Bucket;
use super::error::{ImportError, Result};
use super::local_writes;
use super::report::Severity;
use crate::source::listing::bare_etag;
use crate::source::{Address, Portion, header};

pub(super) const ONLY_HERE: &str =
    "the source no longer has a version that was imported; --delete removes it here";
const DELETED: &str = "it is deleted here, because the source no longer has it";
const HIDDEN: &str = "the source has another object under this key, but does not list it: see whether a key is the name of its folder";
const PAGE: usize = 1_000;
const KEYS_AT_ONCE: usize = 32;

/// `oldest` is the date of the oldest version at the source, and `emptied_before` the one that it had
/// when it last had nothing left of earlier runs.
pub(super) async fn run(
    bucket: &Bucket,
    oldest: Option<Timestamp>,
    emptied_before: Timestamp,
) -> Result<()> {
    let mut listing = bucket.source.list(bucket.traits.is_versioned, false);
    let mut theirs = if bucket.traits.is_deleted { None } else { listing.next().await? };
    let (spared_before, cause) = if bucket.run.deletes_bucket(&bucket.name) {
        (0, "")
    } else if theirs.is_none() {
        (u64::MAX, "the source has emptied this bucket")
    } else if was_emptied(bucket, oldest).await? {
        (u64::MAX, "the source has none of the objects from before the first import any more")
    } else {
        let emptied = (emptied_before.as_secs(), "the source has emptied and refilled this bucket");
        emptied.max(creation(bucket, oldest).await?)
    };
    let (mut after, mut has_spared) = (None, false);
    loop {
        let (newest, next) = newest_versions(bucket, after).await?;
        let mut checks = Vec::new();
        for VersionInfo { key, .. } in newest {
            while theirs.as_ref().is_some_and(|it| *it.key < *key.as_bytes()) {
                theirs = listing.next().await?;
            }
            let same = theirs.iter().filter(|it| it.key == key.as_bytes());
            let listed = same.flat_map(|it| &it.versions).map(|it| it.id().to_string()).collect();
            checks.push(check_key(bucket, key, listed, spared_before));
        }
        let spared: Vec<bool> =
            stream::iter(checks).buffer_unordered(KEYS_AT_ONCE).try_collect().await?;
        has_spared |= spared.contains(&true);
        if next.is_none() {
            if has_spared {
                report_spared(bucket, cause);
            }
            return Ok(());
        }
        after = next;
    }
}

/// The second in which MinIO's bucket was created, at the latest, and why older versions are spared.
async fn creation(bucket: &Bucket, oldest: Option<Timestamp>) -> Result<(u64, &'static str)> {
    if !bucket.traits.is_minio {
        return Ok((0, ""));
    }
    Ok(match bucket.run.source.minio_creation(&bucket.name).await? {
        Some(created) => (created.as_secs(), "the source has created this bucket anew"),
        None => (
            oldest.map_or(u64::MAX, Timestamp::as_secs),
            "without s3:ListAllMyBuckets, it is unknown whether the source has created this bucket anew",
        ),
    })
}

/// Whether only this side has objects from before the first import. Dates decide, since this run or
/// an earlier one has also imported what the source got after it was emptied.
async fn was_emptied(bucket: &Bucket, oldest: Option<Timestamp>) -> Result<bool> {
    let Some(local) = &bucket.local else { return Ok(false) };
    let first_import = local.created.max(bucket.imported_since);
    if oldest.is_none_or(|oldest| oldest <= first_import) {
        return Ok(false);
    }
    let mut after = None;
    loop {
        let (newest, next) = newest_versions(bucket, after).await?;
        for info in newest.iter().filter(|it| it.modified <= first_import) {
            if bucket.history(&info.key)?.iter().any(|it| it.is_imported) {
                return Ok(true);
            }
        }
        if next.is_none() {
            return Ok(false);
        }
        after = next;
    }
}

/// Reports that a bucket keeps its imported versions, which may be their only copy.
pub(super) fn report_spared(bucket: &Bucket, cause: &str) {
    let (name, request) = (&bucket.name, &bucket.run.request);
    if bucket.run.keeps_bucket(name) {
        return bucket.note(None, &format!("{cause}, and its objects stay here unverified"));
    }
    let message = format!(
        "{cause}, so this may be the only copy: confirm that it stays with --keep-bucket {name}, \
         or remove it with --delete-bucket {name}"
    );
    if request.delete { bucket.miss(None, &message) } else { bucket.differ(None, &message) }
}

/// A page of the newest versions of the keys here, and the key after which the next page begins.
pub(super) async fn newest_versions(
    bucket: &Bucket,
    after: Option<String>,
) -> Result<(Vec<VersionInfo>, Option<String>)> {
    let (prefix, delimiter, after) = (String::new(), String::new(), after.map(|key| (key, None)));
    let list = ListVersions { bucket: bucket.local()?, prefix, delimiter, after, limit: PAGE };
    let page = bucket
        .store()
        .list_versions(bucket.run.caller.authorize(action::ListBucketVersions, list)?)
        .await?;
    let keys = page.entries.into_iter().filter_map(|entry| match entry {
        ListEntry::Item(info) if info.is_latest => Some(info),
        _ => None,
    });
    Ok((keys.collect(), page.next.map(|(key, _)| key)))
}

/// Spares the imported versions from before a second of the source's clock, and returns whether that
/// has saved any.
async fn check_key(
    bucket: &Bucket,
    key: ObjectKey,
    listed: BTreeSet<String>,
    spared_before: u64,
) -> Result<bool> {
    let mut stored = bucket.history(&key)?;
    // The import of a key that the source lists has done this.
    if listed.is_empty() {
        stored = local_writes::make_way(bucket, &key, &[], stored).await?;
    }
    let mut has_spared = false;
    // Oldest first, so that an interruption does not leave an old version current.
    for stored in stored.into_iter().rev() {
        let id = stored.info.version.to_string();
        if !stored.is_imported || listed.contains(&id) {
            continue;
        }
        if stored.info.modified.as_secs() < spared_before {
            has_spared = true;
            continue;
        }
        let has_id = bucket.traits.is_versioned || stored.info.version != VersionId::Null;
        let of = Address { key: key.as_str(), version: has_id.then_some(&id) };
        match is_gone(bucket, of, &stored.info).await {
            Ok(false) => {}
            Ok(true) if bucket.run.request.delete => {
                _ = remove(bucket, &stored.info, DELETED).await?;
            }
            Ok(true) => bucket.differ(Some(of), ONLY_HERE),
            Err(error) => {
                let error = bucket.run.tolerate(error)?;
                bucket.miss(
                    Some(of),
                    &format!("the source no longer lists it, but it was not deleted: {error}"),
                );
            }
        }
    }
    Ok(has_spared)
}

async fn is_gone(bucket: &Bucket, of: Address<'_>, stored: &VersionInfo) -> Result<bool> {
    if bucket.traits.is_deleted {
        return Ok(true);
    }
    let probe = bucket.source.read(of, Portion::Range { first: 0, last: 0 }).await;
    match probe.map_err(ImportError::from) {
        Err(error) if error.is_gone() => return Ok(true),
        // These are the responses for a delete marker and for an empty object.
        Err(error) if !matches!(error.source_status(), 405 | 416) => return Err(error),
        Err(_) => {}
        Ok(response) => {
            let etag = bare_etag(header(response.headers(), "etag")).unwrap_or_default();
            if !etag.is_empty() && etag != stored.etag.as_str() {
                bucket.differ(Some(of), HIDDEN);
            }
        }
    }
    Ok(false)
}

/// Deletes a version for good, and reports why. Returns whether it is gone, or in a dry run would be.
pub(super) async fn remove(bucket: &Bucket, stored: &VersionInfo, why: &str) -> Result<bool> {
    let id = stored.version.to_string();
    let version = (stored.version != VersionId::Null).then_some(id.as_str());
    let of = Some(Address { key: stored.key.as_str(), version });
    let (severity, message) = match try_remove(bucket, stored).await {
        Ok(()) => {
            bucket.note(of, why);
            bucket.count(|counts| counts.deleted += 1);
            return Ok(true);
        }
        Err(ImportError::Object(
            ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch,
        )) => (
            bucket.run.difference(),
            "it was to be deleted, but has changed here meanwhile".to_owned(),
        ),
        Err(error @ ImportError::NotShown) => (Severity::Missing, error.to_string()),
        Err(ImportError::Locked | ImportError::Object(ObjectError::Locked(_))) => {
            (bucket.run.difference(), ImportError::Locked.to_string())
        }
        Err(error) => {
            (Severity::Missing, format!("it was not deleted: {}", bucket.run.tolerate(error)?))
        }
    };
    bucket.run.report.find(severity, bucket.name.as_str(), of, &message);
    Ok(false)
}

async fn try_remove(bucket: &Bucket, stored: &VersionInfo) -> Result<()> {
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
    let is_locked = stored.attributes.as_ref().is_some_and(|it| {
        is_held(it)
            || it.retention.is_some_and(|retention| retention.until > bucket.run.caller.time())
    });
    if is_locked {
        return Err(ImportError::Locked);
    }
    if !bucket.may_remove(|id| Removal::Version(id, stored)) {
        return Err(ImportError::NotShown);
    }
    if !bucket.is_dry_run() {
        bucket.store().delete_object(delete).await?;
    }
    Ok(())
}

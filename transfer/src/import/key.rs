//! Imports the versions of one key, oldest first.

use std::sync::atomic::Ordering;

use coffer_storage_engine::object::{ObjectError, VersionId};
use coffer_types::{ObjectKey, VersionSeq};
use futures::FutureExt;

use super::context::Bucket;
use super::describe::Version;
use super::error::{ImportError, Result};
use super::plan::{self, Step};
use super::report::{Severity, add};
use super::{compare, copy, fetch, local_writes, prune};
use crate::source::Address;
use crate::source::listing::History;
use crate::sync::lock;

const CONFLICT: &str = "the key was also written here, and that is kept; --source-wins removes it, unless it was here before the first import";
const SUPERSEDED: &str = "it was replaced or deleted here since, and that is kept";
const EXPIRED: &str = "its lifecycle rules have removed it here";
const MAY_HIDE: &str = "MinIO does not list the keys below KEY/ while this deleted or empty key exists: if there are any, remove its versions there, and run again";
const OUT_OF_ORDER: &str = "newer versions are here already: it was deleted here, or could not be read when they were imported";
const BLOCKED: &str = "an older version of its key failed, and versions are imported in order";
pub(super) const OVER_QUOTA: &str =
    "the bucket's quota is reached: raise it, or run again if --delete has freed space";
/// With more problems than this, the listing is not checked against another.
const REPORTED_MAX: usize = 100_000;
const CUSTOMER_KEY: &str =
    "it is encrypted with a customer's key (SSE-C): copy it with a client that has the key";

pub(super) async fn import(bucket: &Bucket, history: &History) -> Result<()> {
    let Some(key) = str::from_utf8(&history.key).ok().and_then(|key| ObjectKey::parse(key).ok())
    else {
        let key = &String::from_utf8_lossy(&history.key);
        for listed in &history.versions {
            let of = Address { key, version: listed.version.as_deref() };
            bucket.miss(Some(of), "a key must have 1 to 1,024 bytes of UTF-8");
            bucket.count(|counts| add(&mut counts.failed, listed.size));
        }
        return Ok(());
    };
    if let Some(request) = &bucket.run.request.fetch {
        return fetch::key(bucket, request, &key, history).boxed().await;
    }
    let versions = || history.versions.iter().map(|listed| Version { bucket, key: &key, listed });
    if bucket.traits.is_minio && may_hide_keys(&key, history) {
        bucket.note(Some(Address { key: key.as_str(), version: None }), MAY_HIDE);
    }
    let stored = bucket.history(&key)?;
    let mut stored =
        local_writes::make_way(bucket, &key, &history.versions, stored).boxed().await?;
    let mut newest = stored.first().map(|it| it.info.position);
    let mut is_blocked = false;
    let steps = plan::steps(&history.versions, &stored);
    for (index, (version, step)) in versions().zip(steps).enumerate() {
        let has_expired = || local_writes::has_expired(bucket, &key, &history.versions, index);
        match step {
            Step::Present(_) => bucket.count(|it| add(&mut it.unchanged, version.listed.size)),
            Step::Superseded => {
                // A cut-over must not succeed without the source's object.
                let is_cut_over = bucket.run.request.delete || bucket.run.request.verify;
                let is_lost = is_cut_over && !version.listed.is_marker;
                skip(version, if is_lost { Severity::Missing } else { Severity::Note }, SUPERSEDED);
            }
            Step::OutOfOrder if has_expired() => skip(version, Severity::Note, EXPIRED),
            Step::Conflict => fail(version, CONFLICT),
            Step::OutOfOrder => fail(version, OUT_OF_ORDER),
            Step::Copy if bucket.is_full.load(Ordering::Relaxed) => fail(version, OVER_QUOTA),
            Step::Copy if is_blocked => fail(version, BLOCKED),
            Step::Copy => is_blocked = !add_version(version, &mut newest).boxed().await?,
        }
    }

    let request = &bucket.run.request;
    if request.verify && !request.dry_run {
        stored = bucket.history(&key)?;
    } else if !(request.delete || request.verify)
        && let Some(current) =
            stored.first().filter(|it| it.is_imported && Some(it.info.position) == newest)
        && history.versions.iter().all(|listed| listed.id() != current.info.version)
    {
        // It hides the version that is current at the source.
        bucket.note(Some(Address { key: key.as_str(), version: None }), prune::ONLY_HERE);
    }
    for (version, step) in versions().zip(plan::steps(&history.versions, &stored)) {
        match step {
            Step::Present(own) if compare::is_needed(version, own) => {
                compare::run(version, own).boxed().await?;
            }
            Step::Present(_) => {}
            _ if request.verify && !request.dry_run && !is_reported(bucket, &key) => {
                version.miss("it changed during the import, and was not compared: run again");
            }
            _ => {}
        }
    }
    Ok(())
}

/// Copies a version and counts it. Returns whether newer versions may follow: after a failure that
/// can pass, they wait for the next run, which could not put this one below them.
pub(super) async fn add_version(
    version: Version<'_>,
    newest: &mut Option<VersionSeq>,
) -> Result<bool> {
    let Version { bucket, listed, .. } = version;
    match copy_with_retries(version, *newest).await {
        Ok(position) => {
            *newest = position;
            bucket.run.failures_in_a_row.store(0, Ordering::Relaxed);
            bucket.count(|counts| add(&mut counts.copied, listed.size));
            match listed.version.as_ref().filter(|id| **id != listed.id().to_string()) {
                Some(id) if id.parse::<VersionId>().is_ok() => version
                    .note("it is listed under a shorter version id; the source's id works too"),
                Some(_) => {
                    version.note("it has a new version id, because the source's is not valid here");
                }
                None => {}
            }
        }
        Err(error) if error.is_gone() => {
            // A source that has lost an object may go on listing it.
            let severity =
                if bucket.run.request.verify { Severity::Missing } else { Severity::Note };
            skip(version, severity, "it was listed, but the source no longer has it");
        }
        Err(error) if error.needs_customer_key() => fail(version, CUSTOMER_KEY),
        Err(error) => {
            match bucket.run.tolerate(error)? {
                ImportError::Object(ObjectError::PreconditionFailed("versioning")) => {
                    fail(version, "the bucket has no versioning here");
                }
                ImportError::Object(ObjectError::PreconditionFailed(_)) => fail(version, CONFLICT),
                ImportError::Object(ObjectError::QuotaExceeded) => {
                    bucket.is_full.store(true, Ordering::Relaxed);
                    fail(version, OVER_QUOTA);
                }
                error => fail(version, &error.to_string()),
            }
            return Ok(false);
        }
    }
    Ok(true)
}

async fn copy_with_retries(
    version: Version<'_>,
    after: Option<VersionSeq>,
) -> Result<Option<VersionSeq>> {
    let mut attempts = 0;
    loop {
        let error = match copy::run(version, after).await {
            Ok(position) => return Ok(position),
            Err(error) => error,
        };
        // A commit whose result was unknown, or one of the previous leader, may have taken effect.
        if let Some(newest) = version.bucket.history(version.key)?.first()
            && newest.is_imported
            && plan::is_same(version.listed, &newest.info)
        {
            return Ok(Some(newest.info.position));
        }
        version.bucket.run.back_off(&mut attempts, error).await?;
    }
}

/// Whether it looks like the name of a folder, and nobody would miss it as an object.
fn may_hide_keys(key: &ObjectKey, history: &History) -> bool {
    let name = key.as_str().rsplit('/').next().unwrap_or_default();
    !name.is_empty()
        && !name.contains('.')
        && history.versions.last().is_some_and(|current| current.size == 0)
}

fn skip(version: Version<'_>, severity: Severity, why: &str) {
    let Bucket { run, name, .. } = version.bucket;
    run.report.find(severity, name.as_str(), Some(version.address()), why);
    remember(version);
    version.bucket.count(|counts| add(&mut counts.skipped, version.listed.size));
}

pub(super) fn fail(version: Version<'_>, why: &str) {
    version.miss(why);
    remember(version);
    version.bucket.count(|counts| add(&mut counts.failed, version.listed.size));
}

fn remember(version: Version<'_>) {
    let mut reported = lock(&version.bucket.reported);
    if reported.len() < REPORTED_MAX {
        reported.insert(blake3::hash(version.key.as_bytes()).into());
    }
}

/// Whether a version of this key may be in the report as skipped or failed.
pub(super) fn is_reported(bucket: &Bucket, key: &ObjectKey) -> bool {
    let reported = lock(&bucket.reported);
    reported.len() == REPORTED_MAX || reported.contains(blake3::hash(key.as_bytes()).as_bytes())
}

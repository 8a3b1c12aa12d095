//! Connects the engine to its tiers, and describes their state.

mod store;

use std::pin::pin;

use coffer_control_plane::targets::Target;
use coffer_mgmt_api::{Alert, AlertKind, Severity, TierInfo};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::tier::{Tier, TierCounts, TierLocation, TierStatus};
use coffer_types::BucketName;
use futures::future::{self, Either};

pub use self::store::S3Targets;
use crate::source::Source;
use crate::targets::{SAVE_TEST_TIMEOUT, split_place};

/// The location at `BUCKET` or `BUCKET/PREFIX` of a target; `None` if that is not valid.
pub fn location(target: &str, place: &str, remote_class: Option<String>) -> Option<TierLocation> {
    let (bucket, prefix) = split_place(place)?;
    Some(TierLocation {
        target: target.to_owned(),
        bucket: bucket.to_string(),
        prefix,
        remote_class,
    })
}

/// What an administrator should know about the bucket of a new tier.
pub async fn warnings(target: &Target, tier: &Tier, world: &World) -> Vec<String> {
    let (Ok(source), Ok(name)) =
        (Source::new(target, world), BucketName::parse(&tier.location.bucket))
    else {
        return Vec::new();
    };
    let (bucket, test) = (source.bucket(name), tier.test_file());
    // The key need not be allowed to ask about versions.
    let tests = pin!(future::join(bucket.is_versioned(), store::test_checksums(&bucket.0, &test)));
    let Either::Left(((is_versioned, verifies_checksums), _)) =
        future::select(tests, world.runtime.sleep(SAVE_TEST_TIMEOUT)).await
    else {
        return Vec::new();
    };
    let versions = "the bucket keeps versions, so deleting frees no space there: give it a lifecycle \
                    rule that expires noncurrent versions and delete markers";
    let checksums = "the server has not rejected a wrong checksum, so each file is downloaded once \
                     after its upload: the provider may charge for that";
    let all = [
        matches!(is_versioned, Ok(true)).then_some(versions),
        (!matches!(verifies_checksums, Ok(true))).then_some(checksums),
    ];
    all.into_iter().flatten().map(str::to_owned).collect()
}

/// What is wrong with a tier, the worst first.
fn problems(status: &TierStatus) -> Vec<String> {
    let TierStatus { tier, counts, other_copies, .. } = status;
    let with = |what: &str, why: &Option<String>| {
        why.as_ref().map(|why| format!("{what}: {}", why.trim_end_matches('.')))
    };
    let damaged = format!(
        "files that are missing or corrupt: {}; `coffer object unreadable` names their objects",
        counts.damaged
    );
    let shared = format!(
        "another copy of this store uses it, so nothing is deleted from it; when that copy is gone \
         for good, run `coffer tier claim {}`",
        tier.name
    );
    // An outage explains why nothing else works.
    let is_up = status.unavailable.is_none();
    let all = [
        with("it is unavailable", &status.unavailable),
        (counts.damaged > 0).then_some(damaged),
        with("objects do not move to it", &status.upload_error).filter(|_| is_up),
        with("objects do not come back from it", &status.recall_error).filter(|_| is_up),
        with("files cannot be deleted from it", &status.removal_error).filter(|_| is_up),
        (*other_copies > 0).then_some(shared),
    ];
    all.into_iter().flatten().collect()
}

fn state(status: &TierStatus) -> &'static str {
    let TierCounts { pieces, queued, restoring, damaged, .. } = status.counts;
    let errors = [&status.upload_error, &status.recall_error, &status.removal_error];
    if status.unavailable.is_some() {
        "unavailable"
    } else if damaged > 0 {
        "damaged"
    } else if errors.iter().any(|error| error.is_some()) {
        "failing"
    } else if status.tier.is_draining {
        if pieces > 0 { "draining" } else { "drained" }
    } else if status.other_copies > 0 {
        "shared"
    } else if queued + restoring > 0 || status.is_scanning {
        "moving"
    } else {
        "healthy"
    }
}

/// The alert of a tier that has problems. It is critical if objects cannot be read.
pub fn alert(status: &TierStatus) -> Option<Alert> {
    let problems = problems(status);
    let (worst, others) = problems.split_first()?;
    let name = &status.tier.name;
    let alert =
        Alert::new(AlertKind::Tier, format!("the tier {name}: {worst}")).about(name.clone());
    let severity = if status.has_unreadable() { Severity::Critical } else { Severity::Warning };
    let alert = Alert { severity, ..alert };
    Some(if others.is_empty() { alert } else { alert.with_details(others.to_vec()) })
}

/// A tier as the API shows it.
pub fn shown(status: TierStatus) -> TierInfo {
    let (state, problems) = (state(&status).to_owned(), problems(&status));
    let TierStatus { tier, counts, held_buckets, checked, other_copies, .. } = status;
    TierInfo {
        class: tier.name.parse().expect("a tier is created with the name of its class"),
        directory: tier.directory(),
        target: tier.location.target,
        bucket: tier.location.bucket,
        remote_class: tier.location.remote_class,
        minio_tier: tier.alias,
        keep_deleted_days: tier.keep_deleted_days,
        created: tier.created,
        state,
        problems,
        draining: tier.is_draining,
        confirmed: tier.confirmed,
        waiting_buckets: held_buckets,
        versions: counts.versions,
        bytes: counts.bytes,
        files: counts.pieces,
        damaged_files: counts.damaged,
        queued: counts.queued,
        restoring: counts.restoring,
        deleted_files: counts.deleted_pieces,
        deleted_bytes: counts.deleted_bytes,
        other_copies: other_copies as u64,
        checked,
        warnings: Vec::new(),
    }
}

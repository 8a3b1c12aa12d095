//! Looks for what MinIO's listings leave out without an error: buckets that the target's key may not
//! see, and keys below the name of an object.

use coffer_types::BucketName;
use serde_json::Value;

use crate::import::context::Run;
use crate::import::error::{ImportError, Result};
use crate::import::seen::Compared;
use crate::minio::admin;

const LIMITED_KEY: &str = "the target's key may not see every bucket: allow it s3:List* on \
    arn:aws:s3:::* without a Deny, or name the buckets to move";

pub(in crate::import) async fn check(run: &Run, seen: &[(&BucketName, Compared)]) -> Result<()> {
    let (account, severity) = (admin::account(&run.source).await?, run.difference());
    if run.request.buckets.is_empty()
        && (denies_listing(&account.policy) || !may_list_any_bucket(run).await?)
    {
        run.report.find(severity, "", None, LIMITED_KEY);
    }
    for usage in account.buckets.iter().flatten() {
        let listed = seen.iter().find(|(name, _)| name.as_str() == usage.name);
        if let Some(listed) = listed.map(|it| it.1.keys()).filter(|keys| *keys < usage.objects) {
            let message = format!(
                "MinIO's last scan counted {} objects, but it lists {listed}: it hides the keys \
                 below KEY/ while KEY exists, so rename such objects there; after recent \
                 deletions, wait for its next scan instead",
                usage.objects
            );
            run.report.find(severity, &usage.name, None, &message);
        }
    }
    Ok(())
}

/// MinIO says that a bucket does not exist only to a key that could list it. Unlike the policy that
/// it reports, this includes the limits of a service account.
async fn may_list_any_bucket(run: &Run) -> Result<bool> {
    let name = BucketName::parse(&format!("0{:x}0", run.started.as_millis()));
    let bucket = run.source.bucket(name.expect("hexadecimal digits are a valid name"));
    match bucket.check_listing("").await.map_err(ImportError::from) {
        Err(error) if error.source_status() == 403 => Ok(false),
        Err(error) if !error.lacks_bucket() => Err(error),
        _ => Ok(true),
    }
}

/// Whether a statement may deny the listing of some bucket.
fn denies_listing(policy: &Value) -> bool {
    let may_match = |action: &Value| {
        let start = action.as_str().and_then(|it| it.split(['*', '?']).next());
        "s3:ListBucket".starts_with(start.unwrap_or_default())
    };
    let statements = policy["Statement"].as_array().into_iter().flatten();
    statements
        .filter(|it| it["Effect"] == "Deny")
        .any(|it| it["Action"].as_array().is_none_or(|all| all.iter().any(may_match)))
}

//! Jobs on many objects.

mod lifecycle;
mod operations;

use serde_json::Value;

/// Checks the status of a job, and its counts: done, skipped and failed.
#[track_caller]
fn assert_ended(job: &Value, status: &str, counts: [u64; 3]) {
    assert_eq!(job["status"], status, "{job}");
    assert_eq!(["done", "skipped", "failed"].map(|name| job[name].clone()), counts, "{job}");
    assert_eq!(job["total"], counts.iter().sum::<u64>(), "{job}");
}

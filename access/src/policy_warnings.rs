//! Logs the warnings of stored policies at startup. An earlier release may have accepted them
//! silently, and the response to `PutBucketPolicy` has no place for warnings.

use crate::directory::Directory;
use crate::policy::Warning;

/// Logs one line for each stored policy that has warnings.
pub(crate) fn log_all(directory: &Directory) {
    for policy in directory.policies.values() {
        log(&format!("policy/{}", policy.name), policy.written.warnings());
    }
    for key in directory.keys.values() {
        if let Some(policy) = &key.terms.policy {
            log(&format!("key/{}", key.id), policy.warnings());
        }
    }
    for policy in directory.rules.values().filter_map(|rules| rules.policy.as_ref()) {
        log(&format!("bucket/{}", policy.bucket), policy.warnings());
    }
}

fn log(policy: &str, warnings: &[Warning]) {
    if warnings.is_empty() {
        return;
    }
    let warnings = warnings.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | ");
    tracing::warn!(policy, warnings, "a stored policy may not work as intended");
}

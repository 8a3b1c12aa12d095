//! Logs the warnings of stored policies at startup. An earlier release may have accepted them
//! silently, and the response to `PutBucketPolicy` has no place for warnings.

use crate::policy::Warning;

/// Logs one line for a policy, if it has warnings.
pub(crate) fn log(policy: &str, warnings: &[Warning]) {
    if warnings.is_empty() {
        return;
    }
    let warnings = warnings.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | ");
    tracing::warn!(policy, warnings, "a stored policy may not work as intended");
}

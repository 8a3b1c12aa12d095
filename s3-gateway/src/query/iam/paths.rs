//! Rejects a policy that restricts access by path. ARNs have no path here, so the restriction would
//! silently not apply.

use hyper::StatusCode;
use serde_json::Value;

use crate::query::QueryError;

/// Checks a valid policy document.
pub(super) fn reject_restrictions(policy: &str) -> Result<(), QueryError> {
    let policy: Value = serde_json::from_str(policy).unwrap_or_default();
    for statement in one_or_many(&policy["Statement"]) {
        let field = if statement["Effect"] == "Deny" { "Resource" } else { "NotResource" };
        let mut excluded = one_or_many(&statement[field]).iter().filter_map(Value::as_str);
        if let Some(arn) = excluded.find(|arn| has_path(arn)) {
            let message = format!(
                "{arn} would exclude nobody, because ARNs have no path here: use a name prefix"
            );
            return Err(QueryError::new(
                StatusCode::BAD_REQUEST,
                "MalformedPolicyDocument",
                message,
            ));
        }
    }
    Ok(())
}

fn one_or_many(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

fn has_path(arn: &str) -> bool {
    arn.split(':').nth(2) == Some("iam") && arn.matches('/').count() > 1
}

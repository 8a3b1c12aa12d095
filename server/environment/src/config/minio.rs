//! Warnings for `MINIO_*` variables, which are left over when a deployment changes only its image.
//!
//! They are never applied, because few mean exactly the same here. Their values may be secrets, so
//! this module sees only names.

/// Names without `MINIO_`, and what replaces them. An entry also covers longer names, and the first
/// match counts.
const REPLACEMENTS: &[(&str, &str)] = &[
    ("ROOT_USER_FILE", "COFFER_ROOT_KEY_FILE"),
    ("ROOT_PASSWORD_FILE", "COFFER_ROOT_KEY_FILE"),
    ("ACCESS_KEY_FILE", "COFFER_ROOT_KEY_FILE"),
    ("SECRET_KEY_FILE", "COFFER_ROOT_KEY_FILE"),
    ("ROOT_USER", "COFFER_ROOT_ACCESS_KEY"),
    ("ACCESS_KEY", "COFFER_ROOT_ACCESS_KEY"),
    ("ROOT_PASSWORD", "COFFER_ROOT_SECRET_KEY"),
    ("SECRET_KEY", "COFFER_ROOT_SECRET_KEY"),
    ("VOLUMES", "COFFER_DRIVES"),
    ("CONFIG", "COFFER_CONFIG"),
    ("OPTS", "COFFER_S3_LISTEN and COFFER_MANAGEMENT_LISTEN"),
    ("ADDRESS", "COFFER_S3_LISTEN"),
    ("CONSOLE_ADDRESS", "COFFER_MANAGEMENT_LISTEN"),
    ("SERVER_URL", "COFFER_S3_URL"),
    ("BROWSER_REDIRECT_URL", "COFFER_MANAGEMENT_URL"),
    ("DOMAIN", "COFFER_S3_DOMAINS"),
    ("REGION", "COFFER_S3_REGION"),
    ("SITE_REGION", "COFFER_S3_REGION"),
    ("DEFAULT_BUCKETS", "COFFER_PROVISION_BUCKETS"),
    ("API_CORS_ALLOW_ORIGIN", "COFFER_S3_CORS_ORIGINS"),
    ("API_REQUESTS_MAX", "COFFER_LIMITS_CONNECTIONS"),
    ("STORAGE_CLASS_STANDARD", "COFFER_PARITY"),
    ("COMPRESSION_", "COFFER_COMPRESSION_DEFAULT"),
    ("KMS_AUTO_ENCRYPTION", "COFFER_ENCRYPTION_BY_DEFAULT"),
    ("KMS_", "COFFER_KEY_SERVICE_URL or COFFER_STORE_KEY_FILE with `coffer kms`"),
    ("IDENTITY_OPENID_", "COFFER_OIDC_ISSUER and the other oidc settings"),
    ("IDENTITY_LDAP_", "COFFER_LDAP_URL and the other ldap settings"),
    ("AUDIT_", "COFFER_AUDIT_FILE"),
    ("PROMETHEUS_", "the path /-/metrics with a bearer token, or COFFER_S3_PUBLIC_METRICS"),
];

/// The warning for a variable, if it is one of MinIO's.
pub(super) fn warning(variable: &str) -> Option<String> {
    let name = variable.strip_prefix("MINIO_")?;
    Some(match REPLACEMENTS.iter().find(|(prefix, _)| name.starts_with(prefix)) {
        Some((_, replacement)) => format!("ignored: this is Coffer; use {replacement}"),
        None => "ignored: this is Coffer; see docs/start/moving-from-minio.md".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::table::{OTHER_VARIABLES, SETTINGS};

    #[test]
    fn every_replacement_exists() {
        let words = REPLACEMENTS.iter().flat_map(|(_, text)| text.split(' '));
        for name in words.filter(|word| word.starts_with("COFFER_")) {
            let is_setting = SETTINGS.iter().any(|setting| setting.variable() == name);
            assert!(is_setting || OTHER_VARIABLES.contains(&name), "{name}");
        }
    }
}

//! The CORS rules of a bucket.

use serde::{Deserialize, Serialize};

/// Allows pages from other origins to send requests to a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CorsRule {
    /// A name for the rule, of at most 255 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Origins such as `https://app.example.com`, each with at most one `*`.
    pub allowed_origins: Vec<String>,
    /// Any of `GET`, `HEAD`, `PUT`, `POST` and `DELETE`.
    pub allowed_methods: Vec<String>,
    /// The request headers that a page may send, each with at most one `*`.
    #[serde(default)]
    pub allowed_headers: Vec<String>,
    /// The response headers that a page may read, such as `ETag`.
    #[serde(default)]
    pub expose_headers: Vec<String>,
    /// How long a browser may cache the preflight response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age_seconds: Option<u32>,
}

impl CorsRule {
    /// The allowed origins that no browser sends, because they lack a scheme or have a path. S3
    /// accepts them, so clients can only warn.
    pub fn unmatchable_origins(&self) -> impl Iterator<Item = &str> {
        self.allowed_origins.iter().map(String::as_str).filter(|origin| {
            match origin.split_once("://") {
                Some((_, host)) => host.contains('/'),
                None => origin.ends_with('/') || !(origin.contains('*') || *origin == "null"),
            }
        })
    }
}

/// Replaces the CORS rules of the bucket in the path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetCors {
    /// 1 to 100 rules.
    pub rules: Vec<CorsRule>,
}

/// Removes all CORS rules of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteCors {}

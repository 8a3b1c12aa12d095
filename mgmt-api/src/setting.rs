//! The settings that the server runs with.

use serde::{Deserialize, Serialize};

/// Lists them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSettings {}

/// All settings. None of them is a secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    /// In the order of the documentation.
    pub settings: Vec<Setting>,
}

/// One setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Setting {
    /// Its path in `coffer.toml`, such as `s3.listen`.
    pub key: String,
    /// What it is for.
    pub about: String,
    /// Its value; empty if it has none.
    pub value: String,
    /// Its value if nobody sets it.
    pub default: String,
    /// The file and line, the variable or the flag that set it; `None` if nobody did.
    pub source: Option<String>,
    /// What changing it takes, in a sentence.
    pub change: String,
}

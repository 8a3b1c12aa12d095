//! The settings that the server runs with.

use serde::{Deserialize, Serialize};

/// Lists the settings.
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
    /// A description.
    pub about: String,
    /// Its value; empty if it has none.
    pub value: String,
    /// The default value.
    pub default: String,
    /// The file and line, variable or flag that set it; null for the default.
    pub source: Option<String>,
    /// How to change it.
    pub change: String,
}

//! The settings of a repository, as the management API shows and changes them.

use std::str::FromStr;

use coffer_types::PackageFormat;
use serde::{Deserialize, Serialize};

use crate::Capabilities;

/// The presentation, publishing rules and limits of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent switches
pub struct RepositorySettings {
    /// The display name; empty to show the name of the repository.
    pub title: String,
    /// One line about the repository.
    pub description: String,
    /// Whether its web pages are served.
    pub website: bool,
    /// Whether downloads and search queries are counted.
    pub statistics: bool,
    /// Which signatures an upload needs. Only for Zig.
    pub signatures: SignaturePolicy,
    /// Whether uploads need no token. Only for public Zig repositories.
    pub anonymous_publish: bool,
    /// Whether visitors can create their own users. Only for Zig.
    pub registration: bool,
    /// The packages that one user may own; 0 for no limit. Only for Zig.
    pub package_limit: u32,
    /// API calls per hour from one address without a token; 0 for no limit.
    pub anonymous_per_hour: u32,
    /// API calls per hour by one user; 0 for no limit.
    pub user_per_hour: u32,
    /// Uploads per day by one user or address; 0 for no limit.
    pub uploads_per_day: u32,
    /// Searches per minute by one user or address; 0 for no limit.
    pub searches_per_minute: u32,
    /// Bytes per second that all responses share; 0 for no limit.
    pub bandwidth: u64,
    /// Addresses that get a mail for each new version. Only administrators see them.
    pub notify: Vec<String>,
}

impl RepositorySettings {
    /// Whether a format obeys the setting with this JSON name.
    pub fn applies_to(format: PackageFormat, setting: &str) -> bool {
        let capabilities = Capabilities::of(format);
        match setting {
            "signatures" => capabilities.has_signatures,
            "anonymousPublish" | "registration" => capabilities.has_registration,
            "packageLimit" => capabilities.has_namespaces,
            "searchesPerMinute" => capabilities.has_search,
            // A schema does not say which of its routes are downloads or uploads.
            "anonymousPerHour" | "userPerHour" | "uploadsPerDay" => !capabilities.has_schema,
            _ => true,
        }
    }
}

/// Changes to the settings of a repository. Omitted fields keep their values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct SettingsChange {
    /// The display name; empty to show the name of the repository.
    pub title: Option<String>,
    /// One line about the repository.
    pub description: Option<String>,
    /// Whether its web pages are served.
    pub website: Option<bool>,
    /// Whether downloads and search queries are counted.
    pub statistics: Option<bool>,
    /// Which signatures an upload needs. Only for Zig.
    pub signatures: Option<SignaturePolicy>,
    /// Whether uploads need no token. Only for public Zig repositories.
    pub anonymous_publish: Option<bool>,
    /// Whether visitors can create their own users. Only for Zig.
    pub registration: Option<bool>,
    /// The packages that one user may own; 0 for no limit. Only for Zig.
    pub package_limit: Option<u32>,
    /// API calls per hour from one address without a token; 0 for no limit.
    pub anonymous_per_hour: Option<u32>,
    /// API calls per hour by one user; 0 for no limit.
    pub user_per_hour: Option<u32>,
    /// Uploads per day by one user or address; 0 for no limit.
    pub uploads_per_day: Option<u32>,
    /// Searches per minute by one user or address; 0 for no limit.
    pub searches_per_minute: Option<u32>,
    /// Bytes per second that all responses share; 0 for no limit.
    #[serde(deserialize_with = "coffer_types::quantity::optional_size")]
    pub bandwidth: Option<u64>,
    /// Addresses that get a mail for each new version. Only administrators see them.
    pub notify: Option<Vec<String>>,
}

impl SettingsChange {
    /// Whether it changes nothing.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Which signatures an upload needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum SignaturePolicy {
    /// Signatures are not accepted.
    #[default]
    Off,
    /// A signature is verified if there is one.
    Optional,
    /// Every upload needs a valid signature.
    Required,
    /// Every upload needs a valid signature by a trusted key.
    Trusted,
}

impl SignaturePolicy {
    /// All policies, the strictest last.
    pub const ALL: [Self; 4] = [Self::Off, Self::Optional, Self::Required, Self::Trusted];

    /// Its name in JSON and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Optional => "optional",
            Self::Required => "required",
            Self::Trusted => "trusted",
        }
    }
}

impl FromStr for SignaturePolicy {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|policy| policy.as_str() == name);
        found.ok_or("expected off, optional, required or trusted")
    }
}

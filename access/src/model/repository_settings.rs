//! The stored settings of a repository. The order of all fields and variants is on disk.

use coffer_types::PackageFormat;
use serde::{Deserialize, Serialize};

use crate::model::entry::{Properties, properties};

/// The presentation, publishing rules and limits of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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
    pub signatures: Signatures,
    /// Whether uploads need no token. Only for public Zig repositories.
    pub anonymous_publish: bool,
    /// Whether visitors can create their own users. Only for Zig.
    pub registration: bool,
    /// The packages that one user may own; 0 for no limit. Only for Zig.
    pub package_limit: u32,
    /// How many requests each caller may make.
    pub rate_limits: RateLimits,
    /// Bytes per second that all responses share; 0 for no limit.
    pub bandwidth: u64,
    /// Addresses that get a mail for each new version. Only administrators see them.
    pub notify: Vec<String>,
}

/// How many requests each caller may make.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateLimits {
    /// API calls per hour from one address without a token; 0 for no limit.
    pub anonymous_per_hour: u32,
    /// API calls per hour by one user; 0 for no limit.
    pub user_per_hour: u32,
    /// Uploads per day by one user or address; 0 for no limit.
    pub uploads_per_day: u32,
    /// Searches per minute by one user or address; 0 for no limit.
    pub searches_per_minute: u32,
}

/// Which signatures an upload needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Signatures {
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

impl RepositorySettings {
    /// The settings of a new repository, and of one that was stored without any.
    pub fn initial(format: PackageFormat) -> Self {
        // Pages do not run a schema's routes, which may hide names and versions.
        let website = format != PackageFormat::Declarative;
        let unlimited = Self { website, statistics: true, ..Self::default() };
        if format != PackageFormat::Zig {
            return unlimited;
        }
        // Reads have no limit: after a 429, Zion takes a package of that name from its next registry.
        let rate_limits = RateLimits { uploads_per_day: 100, ..unlimited.rate_limits };
        Self { signatures: Signatures::Optional, package_limit: 100, rate_limits, ..unlimited }
    }

    /// The settings that differ from the initial ones, for the audit log.
    pub(crate) fn changed_properties(&self, format: PackageFormat) -> Properties {
        let initial = Self::initial(format).properties();
        self.properties().into_iter().filter(|property| !initial.contains(property)).collect()
    }

    fn properties(&self) -> Properties {
        properties([
            ("title", self.title.clone()),
            ("description", self.description.clone()),
            ("website", self.website.to_string()),
            ("statistics", self.statistics.to_string()),
            ("signatures", format!("{:?}", self.signatures).to_lowercase()),
            ("anonymous publish", self.anonymous_publish.to_string()),
            ("registration", self.registration.to_string()),
            ("package limit", self.package_limit.to_string()),
            ("anonymous per hour", self.rate_limits.anonymous_per_hour.to_string()),
            ("user per hour", self.rate_limits.user_per_hour.to_string()),
            ("uploads per day", self.rate_limits.uploads_per_day.to_string()),
            ("searches per minute", self.rate_limits.searches_per_minute.to_string()),
            ("bandwidth", self.bandwidth.to_string()),
            ("notify", self.notify.join(", ")),
        ])
    }
}

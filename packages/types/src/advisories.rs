//! Security advisories, and the releases of a cache that they affect.

use std::str::FromStr;
use std::time::Duration;

use coffer_types::{PackageFormat, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Sources;

/// How bad a vulnerability is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum AdvisorySeverity {
    /// A CVSS score below 4.
    Low,
    /// From 4 on. GitHub and npm call it moderate.
    Medium,
    /// From 7 on.
    High,
    /// From 9 on, and all malware.
    Critical,
}

impl AdvisorySeverity {
    /// All of them, in ascending order.
    pub const ALL: [Self; 4] = [Self::Low, Self::Medium, Self::High, Self::Critical];

    /// Its name in JSON and on the command line.
    pub fn as_str(self) -> &'static str {
        ["low", "medium", "high", "critical"][self as usize]
    }

    /// Parses the least severity that is blocked. `off` and the empty text block none.
    pub fn parse_threshold(text: &str) -> Result<Option<Self>, &'static str> {
        if matches!(text.trim(), "" | "off") { Ok(None) } else { text.parse().map(Some) }
    }
}

impl FromStr for AdvisorySeverity {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let name = text.trim().to_ascii_lowercase().replace("moderate", "medium");
        let found = Self::ALL.into_iter().find(|it| it.as_str() == name);
        found.ok_or("the severities are low, medium, high and critical")
    }
}

/// The rules by which a format's clients compare versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionOrder {
    /// Semantic versions.
    Semver,
    /// The same with a fourth number, and without regard to case.
    Nuget,
    /// Python's.
    Pep440,
    /// Maven's.
    Maven,
    /// That of `dpkg`.
    Debian,
    /// That of `rpm`.
    Rpm,
}

/// What version ranges and advisories need to know about a format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AdvisoryProfile {
    /// `None` if its versions have no order, and so no ranges.
    pub order: Option<VersionOrder>,
    /// Its name in OSV; `None` if its caches cannot use advisories.
    pub ecosystem: Option<&'static str>,
    /// The extensions of files that only describe a release. Clients read these for versions that they
    /// then do not use, so advisories never block them.
    pub descriptors: &'static [&'static str],
}

impl AdvisoryProfile {
    /// The constants of this format.
    pub const fn of(format: PackageFormat) -> Self {
        use VersionOrder::{Debian, Maven, Nuget, Pep440, Rpm, Semver};
        let (order, ecosystem, descriptors): (_, _, &[&str]) = match format {
            PackageFormat::Npm => (Some(Semver), Some("npm"), &[]),
            PackageFormat::Cargo => (Some(Semver), Some("crates.io"), &[]),
            PackageFormat::Go => (Some(Semver), Some("Go"), &["mod", "info"]),
            PackageFormat::Pypi => (Some(Pep440), Some("PyPI"), &[]),
            PackageFormat::Maven => (Some(Maven), Some("Maven"), &["pom", "module"]),
            PackageFormat::Nuget => (Some(Nuget), Some("NuGet"), &[]),
            PackageFormat::Helm => (Some(Semver), None, &[]),
            // Their advisories name source packages, which the path of a file does not reveal.
            PackageFormat::Debian => (Some(Debian), None, &[]),
            PackageFormat::Rpm => (Some(Rpm), None, &[]),
            _ => (None, None, &[]),
        };
        Self { order, ecosystem, descriptors }
    }

    /// Whether a file is a descriptor, or the checksum or signature of one.
    pub fn is_descriptor(&self, file: &str) -> bool {
        const COMPANIONS: [&str; 5] = ["md5", "sha1", "sha256", "sha512", "asc"];
        let extension = file.rsplit('.').find(|it| !COMPANIONS.contains(it));
        extension.is_some_and(|it| self.descriptors.contains(&it))
    }
}

impl Sources {
    /// How often the advisories should be renewed.
    pub fn advisory_interval(&self) -> Duration {
        match self.advisory_interval_seconds {
            0 if self.advisory_feed.is_empty() => Duration::from_hours(7 * 24),
            0 => Duration::from_hours(6),
            seconds => Duration::from_secs(seconds.into()),
        }
    }

    /// Whether advisories can block releases.
    pub fn blocks_by_advisory(&self) -> bool {
        self.block_malware || self.block_severity.is_some()
    }

    /// Whether any setting is about advisories.
    pub fn has_advisory_settings(&self) -> bool {
        self.blocks_by_advisory()
            || self.advisory_interval_seconds > 0
            || !(self.advisory_feed.is_empty() && self.advisory_exceptions.is_empty())
    }
}

/// The advisories that a cache has loaded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
pub struct LoadedAdvisories {
    /// When they were first loaded, or last found unchanged in the feed.
    pub time: Timestamp,
    /// How many of them are about the cache's format.
    pub count: u64,
    /// How many of those have no severity, and so block nothing.
    pub unrated: u64,
    /// When the newest one was modified.
    pub newest: Option<Timestamp>,
    /// How many could not be read, in whole or in part. What could not be read is not applied.
    pub skipped: u64,
    /// What is wrong with the first of those.
    pub first_skipped: Option<String>,
}

/// The state of a cache's advisories, and the releases that they affect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AdvisoryReport {
    /// Null if there are none.
    pub loaded: Option<LoadedAdvisories>,
    /// Why they cannot be relied on, if they are missing or stale.
    pub problem: Option<String>,
    /// Why the latest request to the feed failed, if it did.
    pub feed_error: Option<String>,
    /// The affected releases that the cache holds, the most severe first.
    pub affected: Vec<AffectedRelease>,
    /// The advisories that raise an alert until they are acknowledged.
    pub unacknowledged: Vec<String>,
}

/// A release with advisories.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AffectedRelease {
    /// The package.
    pub package: String,
    /// The version.
    pub version: String,
    /// The day of its last download in UTC, as `2027-01-31`.
    pub last_download: String,
    /// Whether one of its advisories blocks it.
    pub blocked: bool,
    /// Until when exceptions keep its advisories from blocking it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub excepted_until: Option<Timestamp>,
    /// Its advisories, the most severe first.
    pub advisories: Vec<Advisory>,
}

/// An advisory. This JSON is also a stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
pub struct Advisory {
    /// Its ID, such as `GHSA-35jh-r3h4-6jhm`.
    pub id: String,
    /// Its IDs in other databases.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub aliases: Vec<String>,
    /// One line about it.
    pub summary: String,
    /// Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub severity: Option<AdvisorySeverity>,
    /// Whether the release is malicious.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub malware: bool,
    /// The affected versions, as `>=1.0 <1.4 || =2.0`, or `*` for all.
    pub range: String,
}

impl Advisory {
    /// `malware`, its severity, or `unrated`.
    pub fn rating(&self) -> &'static str {
        if self.malware {
            "malware"
        } else {
            self.severity.map_or("unrated", AdvisorySeverity::as_str)
        }
    }
}

//! Where the packages of a repository come from: publishers, an upstream, or other repositories.

use std::fmt;

use coffer_types::{RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{AdvisorySeverity, CleanupReport};

/// What a repository is. It cannot be changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum RepositoryKind {
    /// It holds what is published to it.
    #[default]
    Hosted,
    /// It keeps what it fetches from an upstream.
    Cache,
    /// It passes each request to one of its members.
    Group,
}

impl RepositoryKind {
    /// Its name in JSON and on the command line.
    pub fn as_str(self) -> &'static str {
        ["hosted", "cache", "group"][self as usize]
    }
}

/// The settings of caches and groups. This JSON is also a stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools)] // independent settings
pub struct Sources {
    /// The URL of the registry that a cache fetches from.
    pub upstream: String,
    /// The user for the upstream. Without one, the secret is a bearer token.
    pub upstream_user: String,
    /// Other servers that may receive the credentials, such as a token service.
    pub credential_origins: Vec<String>,
    /// The certificates to trust instead of the machine's, in PEM format.
    pub upstream_ca: String,
    /// The armored public keys with which a group verifies the upstream's indexes.
    pub upstream_keys: String,
    /// The URL of an HTTP proxy. Its user and password are never shown.
    pub proxy: String,
    /// The URL of Go's checksum database, if the upstream does not pass it through.
    pub checksum_database: String,
    /// How long lists and "not found" are used without revalidation. Initially 300.
    pub list_seconds: u32,
    /// Whether a cache serves only what it has.
    pub offline: bool,
    /// How old an upstream release must be.
    pub min_age_seconds: u32,
    /// Releases that need no minimum age, as `NAME` or `NAME@VERSION` with `*` as a wildcard, or as
    /// `NAME@>=VERSION <VERSION`.
    pub min_age_exempt: Vec<String>,
    /// If there are any, only these releases are served. In the same syntax.
    pub allow: Vec<String>,
    /// Releases that are never served. In the same syntax.
    pub block: Vec<String>,
    /// The repositories of a group.
    pub members: Vec<RepositoryName>,
    /// Prefixes of names that a group never requests from a cache.
    pub claims: Vec<String>,
    /// The architectures of Debian indexes. If there are none, `amd64` and `arm64`.
    pub architectures: Vec<String>,
    /// Whether a group merges the versions of its hosted members. Initially true.
    #[serde(skip_serializing_if = "is_default")]
    pub merge_hosted: bool,
    /// The names whose hosted versions a group merges with those of an upstream.
    #[serde(skip_serializing_if = "is_default")]
    pub merge_upstream: Vec<String>,
    /// The members that serve certain names, as `NAME=MEMBER` with `*` as a wildcard.
    #[serde(skip_serializing_if = "is_default")]
    pub assignments: Vec<String>,
    /// Whether a group passes the searches of package tools on to its upstreams.
    #[serde(skip_serializing_if = "is_default")]
    pub search_upstream: bool,
    /// Whether groups sign what a cache without upstream keys has fetched.
    #[serde(skip_serializing_if = "is_default")]
    pub trust_unsigned: bool,
    /// Whether a cache of plain files revalidates all paths but the immutable ones. Initially true.
    #[serde(skip_serializing_if = "is_default")]
    pub http_caching: bool,
    /// The paths that such a cache never revalidates, with `*` as a wildcard.
    #[serde(skip_serializing_if = "is_default")]
    pub immutable: Vec<String>,
    /// The versions or tags that clean-up rules never delete, with `*` as a wildcard.
    #[serde(skip_serializing_if = "is_default")]
    pub protect: Vec<String>,
    /// Clean-up rules never delete what was stored or read within this many days.
    #[serde(skip_serializing_if = "is_default")]
    pub protect_read_days: u32,
    /// Further URL paths at which it is served, such as `/repository/npm-hosted`.
    #[serde(skip_serializing_if = "is_default")]
    pub old_paths: Vec<String>,
    /// The URL from which a cache fetches advisories in the OSV format.
    #[serde(skip_serializing_if = "is_default")]
    pub advisory_feed: String,
    /// How often the advisories are renewed. 0 stands for 6 hours with a feed, and else for 7 days.
    #[serde(skip_serializing_if = "is_default")]
    pub advisory_interval_seconds: u32,
    /// Whether releases with an advisory for malware are blocked.
    #[serde(skip_serializing_if = "is_default")]
    pub block_malware: bool,
    /// The least severity of an advisory that blocks a release.
    #[serde(skip_serializing_if = "is_default")]
    pub block_severity: Option<AdvisorySeverity>,
    /// What advisories do not block until a time, as `ID=TIME` or `PATTERN=TIME`.
    #[serde(skip_serializing_if = "is_default")]
    pub advisory_exceptions: Vec<String>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Sources {
    /// The claim that covers a package, if there is one. Some formats put a marker before the name of
    /// the organization, and a claim need not repeat it.
    pub fn claim_of(&self, name: &str) -> Option<&str> {
        let unmarked = ["@", "datasets/", "spaces/"].iter().find_map(|it| name.strip_prefix(it));
        let group = name.split_once(':').map(|(group, _)| group);
        self.claims.iter().map(String::as_str).find(|claim| {
            // `acme-` also covers `acme`, and `com.acme.` the Maven group `com.acme`.
            let bare = claim.strip_suffix(['.', '-', '_', '/']);
            name.starts_with(claim)
                || unmarked.is_some_and(|it| it.starts_with(claim))
                || (bare.is_some() && [Some(name), unmarked, group].contains(&bare))
        })
    }

    /// The initial [`Self::list_seconds`] of a cache.
    pub const LIST_SECONDS: u32 = 300;
    /// The most segments of one of the [`Self::old_paths`].
    pub const OLD_PATH_SEGMENTS_MAX: usize = 6;

    /// What they make of a repository.
    pub fn kind(&self) -> RepositoryKind {
        match (self.upstream.is_empty(), self.members.is_empty()) {
            (false, _) => RepositoryKind::Cache,
            (true, false) => RepositoryKind::Group,
            (true, true) => RepositoryKind::Hosted,
        }
    }
}

/// A text that may contain a secret, and so is hidden from `Debug`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WriteOnly(pub String);

impl fmt::Debug for WriteOnly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}

/// Changes to the settings of caches and groups. Omitted fields stay, and empty ones are removed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct SourcesChange {
    /// The URL of the registry that a cache fetches from.
    pub upstream: Option<String>,
    /// The user for the upstream. Without one, the secret is a bearer token.
    pub upstream_user: Option<String>,
    /// Other servers that may receive the credentials, such as a token service.
    pub credential_origins: Option<Vec<String>>,
    /// The certificates to trust instead of the machine's, in PEM format.
    pub upstream_ca: Option<String>,
    /// The armored public keys with which a group verifies the upstream's indexes.
    pub upstream_keys: Option<String>,
    /// The URL of an HTTP proxy. Its user and password are never shown.
    pub proxy: Option<WriteOnly>,
    /// The URL of Go's checksum database, if the upstream does not pass it through.
    pub checksum_database: Option<String>,
    /// How long lists and "not found" are used without revalidation. Initially 300.
    pub list_seconds: Option<u32>,
    /// Whether a cache serves only what it has.
    pub offline: Option<bool>,
    /// How old an upstream release must be.
    pub min_age_seconds: Option<u32>,
    /// Releases that need no minimum age, as `NAME` or `NAME@VERSION` with `*` as a wildcard.
    pub min_age_exempt: Option<Vec<String>>,
    /// If there are any, only these releases are served. In the same syntax.
    pub allow: Option<Vec<String>>,
    /// Releases that are never served. In the same syntax.
    pub block: Option<Vec<String>>,
    /// The repositories of a group.
    pub members: Option<Vec<RepositoryName>>,
    /// Prefixes of names that a group never requests from a cache.
    pub claims: Option<Vec<String>>,
    /// The architectures of Debian indexes. If there are none, `amd64` and `arm64`.
    pub architectures: Option<Vec<String>>,
    /// Whether a group merges the versions of its hosted members. Initially true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merge_hosted: Option<bool>,
    /// The names whose hosted versions a group merges with those of an upstream.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merge_upstream: Option<Vec<String>>,
    /// The members that serve certain names, as `NAME=MEMBER` with `*` as a wildcard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assignments: Option<Vec<String>>,
    /// Whether a group passes the searches of package tools on to its upstreams.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search_upstream: Option<bool>,
    /// Whether groups sign what a cache without upstream keys has fetched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust_unsigned: Option<bool>,
    /// Whether a cache of plain files revalidates all paths but the immutable ones. Initially true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http_caching: Option<bool>,
    /// The paths that such a cache never revalidates, with `*` as a wildcard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub immutable: Option<Vec<String>>,
    /// The versions or tags that clean-up rules never delete, with `*` as a wildcard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub protect: Option<Vec<String>>,
    /// Clean-up rules never delete what was stored or read within this many days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub protect_read_days: Option<u32>,
    /// Further URL paths at which it is served. Only the root account can change them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_paths: Option<Vec<String>>,
    /// The URL from which a cache fetches advisories in the OSV format.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advisory_feed: Option<String>,
    /// How often the advisories are renewed. 0 stands for 6 hours with a feed, and else for 7 days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advisory_interval_seconds: Option<u32>,
    /// Whether releases with an advisory for malware are blocked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub block_malware: Option<bool>,
    /// The least severity of an advisory that blocks a release, or `off`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub block_severity: Option<String>,
    /// What advisories do not block until a time, as `ID=TIME` or `PATTERN=TIME`. The time can be
    /// a date, or a duration from now such as `30d`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advisory_exceptions: Option<Vec<String>>,
    /// The password or token for the upstream.
    pub upstream_secret: Option<WriteOnly>,
    /// An armored secret Ed25519 or RSA key for Debian and RPM indexes. By default one is generated.
    pub signing_key: Option<WriteOnly>,
    /// A second such key, or `generate`. Both sign the indexes until `finishKeyChange`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_signing_key: Option<WriteOnly>,
    /// Makes the second key the only one.
    #[serde(skip_serializing_if = "is_default")]
    pub finish_key_change: bool,
}

impl SourcesChange {
    /// As [`Self::next_signing_key`], it asks for a new key.
    pub const GENERATE: &str = "generate";

    /// Whether it changes nothing.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The state of a repository's sources. Counts and events are those of one node since its start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SourcesStatus {
    /// Whether a secret for the upstream is stored.
    pub has_secret: bool,
    /// Whether it may connect to private addresses.
    pub allow_private_upstream: bool,
    /// The fingerprint of the key that signs its indexes.
    pub signing_key: Option<String>,
    /// That of the key which is to replace it, and signs too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_signing_key: Option<String>,
    /// When the upstream last responded properly.
    pub last_response: Option<Timestamp>,
    /// Why the latest request to the upstream failed, if it did.
    pub problem: Option<String>,
    /// Requests that were served without the upstream.
    pub hits: u64,
    /// Requests that needed the upstream.
    pub misses: u64,
    /// Requests that got an outdated list.
    pub stale: u64,
    /// Bytes that were fetched and kept.
    pub downloaded_bytes: u64,
    /// The latest requests to the upstream, newest first.
    pub fetches: Vec<CacheEvent>,
    /// The latest releases that a rule rejected or hid, newest first.
    pub blocked: Vec<CacheEvent>,
    /// The first 1,000 names of deleted packages that groups do not request upstream.
    pub reserved_names: Vec<String>,
    /// The last clean-up that was no preview.
    pub last_cleanup: Option<CleanupReport>,
    /// How a group serves the name in the request.
    pub resolution: Option<String>,
    /// Stored patterns that may not match what they seem to.
    pub warnings: Vec<String>,
}

/// A request to an upstream, or a blocked release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct CacheEvent {
    /// When it happened.
    pub time: Timestamp,
    /// The package with its version or file.
    pub subject: String,
    /// What became of it.
    pub outcome: String,
    /// Whether that is a failure.
    pub failed: bool,
}

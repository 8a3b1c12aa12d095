//! The protocols of package tools, over objects of the store.
//!
//! A registry is a program over objects and keeps nothing of its own: artifacts, the record of each
//! package and the indexes that clients read are objects of one bucket, and change in one commit.
//!
//! ```text
//! import                 recreates the repositories of another server
//! registries, manage     entry points for the S3 port and the management API
//! site, dispatch         web pages; the member or the cache that serves a request
//! files, cargo, npm, pypi, oci, maven, go, helm, debian, rpm, nuget, conda, huggingface, zig, declarative
//! format                 the traits that those formats implement
//! copier, remote         copies packages from another server; the requests to it
//! promotion              copies a version to another repository
//! index, cleanup         indexes of whole repositories; what clean-up rules select
//! cache, group           what is fetched from upstreams; which member owns a name
//! advisories, ranges     the security advisories of caches; ranges of versions
//! community, accounts    aliases, comments, trusted keys; self-registration
//! search                 the index, and discovery
//! package                changes to a package's record
//! readme                 the README of a version, its images and its HTML
//! usage, throttle, mail  download counts, rate limits, notifications
//! problems               what keeps failing, for alerts
//! service, store         shared HTTP code; the only path to objects
//! ```
//!
//! Public functions return `BoxFuture`, because an `async fn` is compiled again in each crate that
//! awaits it.
//!
//! `docs/packages/packages.md` describes the layout of the objects.

mod accounts;
mod advisories;
mod archive;
mod cache;
mod cargo;
mod changes;
mod checksum;
mod cleanup;
mod community;
mod conda;
mod conventions;
mod copier;
mod debian;
mod declarative;
mod digest;
mod dispatch;
mod dry_run;
mod errors;
mod facts;
mod failure;
mod files;
mod format;
#[doc(hidden)]
pub mod fuzzing;
mod go;
mod group;
mod gzip_cache;
mod helm;
mod huggingface;
mod import;
mod index;
mod json;
mod leader;
mod mail;
mod manage;
mod maven;
mod names;
mod npm;
mod nuget;
mod oci;
mod openpgp;
mod order;
mod outbound;
mod package;
mod problems;
mod profile;
mod promotion;
mod pypi;
mod ranges;
mod readme;
mod record;
mod record_pages;
mod registries;
mod remote;
mod rpm;
mod search;
mod service;
mod shared;
mod site;
mod sized_lru;
mod source_archive;
mod store;
mod text;
mod throttle;
mod usage;
mod zig;

pub use cache::CacheMetrics;
pub use copier::{ImportObserver, ImportOutcome, ImportSeverity, PlannedRepository};
pub use declarative::manage::{
    AreaUsage, ArtifactInfo, ArtifactRef, BlobDownload, CacheUsage, ConnectionSettings,
    DeclarativeRepository, KeyInfo, KeyPage, KeyQuery, NewArtifact, PackageContents, Published,
    RepositoryState, SampleOutcome, SchemaRevision, SecretStatus, UpstreamState, UsagePage,
};
pub use declarative::replication::{Applied, FollowerStatus, ReplicationStatus};
pub use declarative::retention::{Exposed, SweepReport, SweepStatus, SweptVersion};
pub use declarative::stats::DeclarativeStats;
pub use dry_run::end_of_dry_run;
pub use errors::refusal;
pub use failure::{Failure, Kind};
pub use format::{PackageQuery, StoredRelease};
pub use import::{ImportRequest, RemoteTest};
pub use manage::{
    AdvisoryChange, BlockingPreview, Caller, Check, Community, Contents, CopiedVersion, Disposal,
    NewRepository, PackageSearch, RegistryMetrics, Saved, VersionRef,
};
pub use problems::{ProblemKind, RepositoryProblem};
pub use promotion::Suites;
pub use registries::{Outcome, Registries, is_metadata};
pub use remote::{Remote, RemoteSettings};
pub use search::CategoryChange;
pub use service::{Answer, Mount, StreamedRequest, is_registry_path, redacted_path};
pub use shared::{RegistriesConfig, StoreHealth};

//! The package data that the registries, the management API and the console share.
//!
//! These types are not in `coffer-types`, so that changing them does not recompile the engine.

mod advisories;
mod cache_profile;
mod capabilities;
mod change;
mod cleanup;
mod community;
mod go_files;
mod image;
mod import;
pub mod layout;
mod lists;
mod package;
mod search;
mod settings;
mod sources;
mod status;
mod usage;

pub use advisories::{
    Advisory, AdvisoryProfile, AdvisoryReport, AdvisorySeverity, AffectedRelease, LoadedAdvisories,
    VersionOrder,
};
pub use cache_profile::{CacheProfile, VersionSyntax};
pub use capabilities::Capabilities;
pub use change::ChangeRepository;
pub use cleanup::{CleanedVersion, CleanupReport, CleanupRules};
pub use community::{
    Alias, AliasChange, AliasHistory, AliasProposal, AliasProposals, Aliases, Comment, Comments,
    Namespace, PackageOwners, PackageRole, Stars, TrustedKey, TrustedKeys, Vote,
};
pub use go_files::GoFiles;
pub use image::{ImageManifest, ImagePart, is_attachment_tag};
pub use import::PackageImport;
pub use lists::{ListEdit, RepositoryList};
pub use package::{
    ArtifactTag, Checked, Package, PackageDetail, PackageFile, PackageLine, PackageRights,
    PackageVersion, Setup,
};
pub use search::{
    Category, DependencyGraph, DependencyNode, Discovery, PackageRelations, SearchHit,
    SearchResults, SearchSort,
};
pub use settings::{RepositorySettings, SettingsChange, SignaturePolicy};
pub use sources::{CacheEvent, RepositoryKind, Sources, SourcesChange, SourcesStatus, WriteOnly};
pub use status::{RepositorySize, RepositoryStatus, UpstreamTest, UpstreamTests};
pub use usage::{DailyDownloads, PackageDownloads, QueryCount, RepositoryUsage, TopPackage};

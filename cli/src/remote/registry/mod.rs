//! `coffer registry`: the repositories of a running server, and their packages.

mod advisories;
mod aliases;
mod artifacts;
mod cleanup;
mod comments;
mod connections;
mod copy;
mod deletion;
mod description;
mod events;
mod help;
mod lists;
mod packages;
mod publishers;
mod quickstart;
mod repositories;
mod schema;
mod search;
mod settings;
mod sources;
mod statistics;
mod storage;
mod token;
mod upstream_test;
mod zepplin;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{CreateRepository, Endpoint};
use coffer_types::{AccountName, BucketName, InvalidText, PackageFormat, RepositoryName};
use serde::Serialize;

use self::aliases::AliasCommand;
use self::artifacts::ArtifactCommand;
use self::comments::{CommentCommand, StarCommand};
use self::connections::ConnectionCommand;
use self::events::EventsCommand;
use self::lists::EditOptions;
use self::publishers::{NamespaceCommand, OwnerCommand, TrustCommand};
use self::schema::SchemaCommand;
use self::search::SearchCommand;
use self::settings::SettingsOptions;
use self::sources::SourcesOptions;
use self::storage::StorageCommand;
use self::token::TokenArgs;
use super::archive::{RepositoryExportArgs, RepositoryImportArgs};
use super::session::Session;
use super::{RemoteArgs, runtime};
use crate::output;
use crate::prompt::Confirmation;
use crate::terminal::one_line;

/// Time for a sweep, or for a step of verifying, which reads at least one whole package or layer.
const STEP_TIMEOUT: Duration = Duration::from_hours(6);

#[derive(Args)]
#[command(help_template = help::template())]
pub(crate) struct RegistryArgs {
    #[command(subcommand)]
    command: Command,
    /// Print the result as JSON
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: RemoteArgs,
}

#[derive(Subcommand)]
enum Command {
    /// Create a hosted repository, a cache or a group, private by default
    Create {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Package format: files, cargo, npm, pypi, oci, maven, go, helm, debian, rpm, nuget, conda,
        /// huggingface, zig or declarative
        #[arg(long, required_unless_present = "from")]
        format: Option<PackageFormat>,
        /// Create a Zig repository from Zepplin's configuration file and environment variables
        #[arg(long, value_name = "FILE")]
        #[expect(clippy::option_option, reason = "clap's form of a flag with an optional value")]
        from: Option<Option<PathBuf>>,
        /// Bucket that stores the packages; created if missing [default: packages]
        #[arg(long, value_parser = |name: &str| BucketName::parse(name))]
        bucket: Option<BucketName>,
        /// Key prefix within the bucket [default: NAME/]
        #[arg(long)]
        prefix: Option<String>,
        /// Adopt existing packages under the prefix, left by a deleted repository or a restore
        #[arg(long)]
        take_over: bool,
        /// Schema of a declarative repository; - reads standard input [default: the built-in one]
        #[arg(long, value_name = "FILE")]
        schema: Option<PathBuf>,
        #[command(flatten)]
        terms: RepositoryOptions,
    },
    /// Create a hosted repository, a cache and their group for each format
    Quickstart(quickstart::QuickstartArgs),
    /// List the repositories, with their size and health
    List,
    /// Show a repository and the setup commands for its clients
    Show {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Print only the setup for this client, such as cargo, npm, uv or docker
        #[arg(long)]
        client: Option<String>,
    },
    /// Show the upstream's health, the hit rate, blocked releases and reserved names
    Status {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Explain which member of a group serves this package
        #[arg(long)]
        package: Option<String>,
    },
    /// Test the upstreams of a repository with their credentials; exit code 3 if one fails
    Test(RepositoryArg),
    /// List the cached releases that security advisories affect; exit code 3 if those are missing or stale
    Advisories(advisories::AdvisoriesArgs),
    /// Change the visibility, settings and limits of a repository; "" removes a setting
    Set {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        #[command(flatten)]
        terms: RepositoryOptions,
        #[command(flatten)]
        edits: Box<EditOptions>,
    },
    /// Delete a repository
    Delete {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Keep or permanently delete its objects; required unless it is empty
        #[arg(long, value_parser = ["keep", "delete"])]
        objects: Option<String>,
        #[command(flatten)]
        confirmation: Confirmation,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Give the name of a deleted repository to another account; only for the root account
    Reserve {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// The only account that may then create a repository of this name
        #[arg(value_parser = AccountName::parse)]
        account: AccountName,
    },
    /// Write a hosted repository of any format to a tar file, while it stays in use
    Export(RepositoryExportArgs),
    /// Create a repository from an exported one
    Import(RepositoryImportArgs),
    /// Make a replica writable, and stop accepting changes from the other site
    Promote {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Make a repository a read-only replica, which bucket replication may overwrite
    Demote {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Verify the checksums of all artifacts; exit code 3 if problems are found
    Verify {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Regenerate the package indexes from the package records
    Reindex {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Preview, store or run clean-up rules; flags override the stored rules, and 0 turns one off
    Cleanup(cleanup::CleanupArgs),
    /// Permanently remove deleted versions, tags and manifests, and reclaim their space
    Purge {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Confirm the permanent deletion
        #[arg(long, required_unless_present = "dry_run")]
        yes: bool,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
    #[command(flatten)]
    Search(SearchCommand),
    /// Show a package with its versions, or an image with its tags
    Package {
        /// Repository name
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Package or image name
        package: String,
    },
    /// Show the size, platforms, layers and referrers of an image's tag or digest
    Image(VersionArgs),
    /// Copy a version to another repository or Debian suite; its files are shared where possible
    Copy(copy::CopyArgs),
    /// Yank a version: existing users can still download it, but resolvers no longer select it
    Yank {
        #[command(flatten)]
        version: VersionArgs,
        /// Reason, which npm and pip display
        #[arg(long, default_value = "")]
        reason: String,
        /// Undo the yank
        #[arg(long, conflicts_with = "reason")]
        undo: bool,
    },
    /// Delete a version or a tag; unless the repository is declarative or a cache, it can be
    /// restored until packages.keep_deleted expires
    Unpublish {
        #[command(flatten)]
        version: VersionArgs,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Restore a deleted version, or point a tag back to an earlier manifest
    Restore {
        #[command(flatten)]
        version: VersionArgs,
        /// Digest of the manifest, or of a file of the version [default: the previous one]
        #[arg(long)]
        digest: Option<String>,
    },
    /// Allow a deleted version or tag to be published again with other contents
    Forget {
        #[command(flatten)]
        package: PackageArgs,
        /// Version or tag; if declarative, VERSION[/VARIANT]
        #[arg(required_unless_present = "all")]
        version: Option<String>,
        /// Forget all deleted versions; a proxy route may then fetch a package that has none left
        #[arg(long, conflicts_with = "version")]
        all: bool,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Let groups request the name of a deleted package upstream again
    ReleaseName {
        #[command(flatten)]
        package: PackageArgs,
        /// Show what would be deleted, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Show downloads per day, the top packages, and the top and empty search queries
    Usage(statistics::UsageArgs),
    /// Create a token (a scoped access key) that publishes one package or reads a repository
    Token(TokenArgs),
    /// Manage the owners and collaborators of a package
    #[command(subcommand)]
    Owner(OwnerCommand),
    /// Manage who may create Zig packages under an owner name
    #[command(subcommand)]
    Namespace(NamespaceCommand),
    /// Manage the trusted signing keys of a Zig repository
    #[command(subcommand)]
    Trust(TrustCommand),
    /// Manage short names for Zig packages, and proposals for them
    #[command(subcommand)]
    Alias(AliasCommand),
    /// List, post, edit and delete comments on a package
    #[command(subcommand)]
    Comment(CommentCommand),
    /// Star a package, or show its stars
    #[command(subcommand)]
    Star(StarCommand),
    /// Check, load, export and extend the schemas of declarative repositories
    #[command(subcommand)]
    Schema(SchemaCommand),
    #[command(flatten)]
    Artifacts(ArtifactCommand),
    #[command(flatten)]
    Connections(ConnectionCommand),
    /// Export or import the event log of a declarative repository
    #[command(subcommand)]
    Events(EventsCommand),
    #[command(flatten)]
    Storage(StorageCommand),
}

#[derive(Args)]
struct RepositoryOptions {
    /// Allow anonymous reads [initially: false]
    #[arg(long)]
    public: Option<bool>,
    /// Allow overwriting versions and moving tags [initially: true for oci, else false]
    #[arg(long)]
    replace: Option<bool>,
    /// Maximum size of a file or layer [initially: 5 GiB; 100 GiB for oci; 50 GiB for huggingface; 50 MiB for zig]
    #[arg(long, value_name = "SIZE", value_parser = crate::values::size)]
    largest_file: Option<usize>,
    /// Also serve the repository at the root of this host name; repeatable; "" clears the list
    #[arg(long, value_name = "NAME")]
    host: Option<Vec<String>>,
    /// Let a cache or a declarative repository connect to private addresses [initially: false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true")]
    allow_private_upstream: Option<bool>,
    #[command(flatten)]
    settings: SettingsOptions,
    #[command(flatten)]
    sources: SourcesOptions,
}

#[derive(Args)]
struct RepositoryArg {
    /// Repository name
    #[arg(value_parser = repository)]
    name: RepositoryName,
}

#[derive(Args)]
struct PackageArgs {
    /// Repository name
    #[arg(value_parser = repository)]
    name: RepositoryName,
    /// Package or image name
    package: String,
}

#[derive(Args)]
struct VersionArgs {
    /// Repository name
    #[arg(value_parser = repository)]
    name: RepositoryName,
    /// Package or image name
    package: String,
    /// Version; for an image, a tag or a manifest digest; if declarative, VERSION[/VARIANT]
    version: String,
}

fn repository(name: &str) -> Result<RepositoryName, InvalidText> {
    RepositoryName::parse(name)
}

impl RegistryArgs {
    /// Runs the command.
    pub(crate) fn run(&self) -> Result<(), Failure> {
        match &self.command {
            Command::Create { name, format, from, bucket, prefix, take_over, schema, terms } => {
                let request = CreateRepository {
                    name: name.clone(),
                    format: format.unwrap_or(PackageFormat::Zig),
                    bucket: bucket.clone(),
                    prefix: prefix.clone(),
                    take_over: *take_over,
                    terms: terms.change()?,
                    schema: schema.as_deref().map(|file| self.valid_schema(file)).transpose()?,
                };
                match from {
                    Some(file) => self.create_from_zepplin(request, file.as_deref()),
                    None => self.create(&request),
                }
            }
            Command::Quickstart(args) => self.quickstart(args),
            Command::List => self.list(),
            Command::Show { name, client } => self.show(name, client.as_deref()),
            Command::Status { name, package } => self.status(name, package.clone()),
            Command::Test(RepositoryArg { name }) => self.test(name),
            Command::Advisories(args) => self.advisories(args),
            Command::Set { name, terms, edits } => self.set(name, terms, edits),
            Command::Delete { name, objects, dry_run: true, .. } => {
                self.preview_delete(name, objects.as_deref())
            }
            Command::Delete { name, objects, confirmation, .. } => {
                self.delete(name, objects.as_deref(), *confirmation)
            }
            Command::Reserve { name, account } => self.reserve(name, account),
            Command::Export(export) => {
                self.in_session(|session| export.run(session, self.find(&export.name)?))
            }
            Command::Import(import) => self.in_session(|session| import.run(session)),
            Command::Promote { name } => self.set_replica(name, false),
            Command::Demote { name } => self.set_replica(name, true),
            Command::Verify { name } => self.verify(name),
            Command::Reindex { name } => self.reindex(name),
            Command::Cleanup(args) => self.cleanup(args),
            Command::Purge { name, dry_run: true, .. } => self.preview_purge(name),
            Command::Purge { name, .. } => self.purge(name),
            Command::Search(command) => self.search(command),
            Command::Image(args) => self.image(args),
            Command::Package { name, package } => self.package(name, package),
            Command::Copy(args) => self.copy(args),
            Command::Yank { version, reason, undo } => {
                self.yank(version, (!undo).then(|| reason.clone()))
            }
            Command::Unpublish { version, dry_run } => self.remove(version, *dry_run),
            Command::Restore { version, digest } => self.restore(version, digest.clone()),
            Command::Forget { package, version, dry_run, .. } => {
                self.forget(package, version.as_deref(), *dry_run)
            }
            Command::ReleaseName { package, dry_run } => self.release_name(package, *dry_run),
            Command::Usage(args) => self.show_usage(args),
            Command::Token(token) => self.token(token),
            Command::Owner(command) => self.owner(command),
            Command::Namespace(command) => self.namespace(command),
            Command::Trust(command) => self.trust(command),
            Command::Alias(command) => self.alias(command),
            Command::Comment(command) => self.comment(command),
            Command::Star(command) => self.star(command),
            Command::Schema(command) => self.schema(command),
            Command::Artifacts(command) => self.artifacts(command),
            Command::Connections(command) => self.connections(command),
            Command::Events(command) => self.events(command),
            Command::Storage(command) => self.storage(command),
        }
    }

    fn in_session(&self, run: impl FnOnce(&Session) -> Result<(), Failure>) -> Result<(), Failure> {
        Session::run(self.server.clone(), self.json, run)
    }

    fn call<E: Endpoint>(&self, at: &E::At, request: &E) -> Result<E::Answer, Failure> {
        Ok(self.server.client()?.call(&runtime()?, at, request)?)
    }

    /// Calls an endpoint that may read a whole repository.
    fn call_slow<E: Endpoint>(&self, at: &E::At, request: &E) -> Result<E::Answer, Failure> {
        let client = self.server.client()?.with_timeout(STEP_TIMEOUT);
        Ok(client.call(&runtime()?, at, request)?)
    }

    /// Prints a response. `text` must pass whatever a publisher wrote through [`one_line`]; this
    /// only makes sure that no other control character than its own line breaks is left.
    fn print(&self, answer: &impl Serialize, text: impl FnOnce() -> String) -> Result<(), Failure> {
        output::print(&if self.json { output::json(answer) } else { printable_lines(&text()) })
    }

    /// Says that something without a response is done.
    fn done(&self, sentence: &str) -> Result<(), Failure> {
        self.print(&serde_json::json!({"done": sentence}), || one_line(sentence) + "\n")
    }

    /// Ends a dry run: says what would be deleted, and on which server.
    fn would_delete(&self, what: String) -> Result<(), Failure> {
        self.in_session(|session| session.would_delete(what))
    }

    /// The same with the server's `report`, which counts a `total` and names the first `items`.
    fn would_delete_items(
        &self,
        what: String,
        items: Vec<String>,
        total: u64,
        report: &impl Serialize,
    ) -> Result<(), Failure> {
        self.in_session(|session| {
            let preview = session.preview(what).with_first_items(items, total);
            preview.with_fields(report).print(self.json)
        })
    }
}

fn printable_lines(text: &str) -> String {
    text.split('\n').map(one_line).collect::<Vec<_>>().join("\n")
}

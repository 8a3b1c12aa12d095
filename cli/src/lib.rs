//! Commands, flags and exit codes: 0 done, 1 failed, 2 wrong usage, 3 found a problem.
//!
//! This crate is compiled with little optimisation. Without the feature `server` it is only the
//! client, `coffer-client`. With it, `full` adds the commands that open a store, such as `serve`.

#[cfg(feature = "server")]
mod full;
mod generate;
mod grammar;
mod output;
mod platform;
mod progress;
mod prompt;
#[cfg(test)]
mod reference;
mod remote;
mod table;
mod terminal;
mod user_config;
mod values;

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use coffer_cli_common::failure::Failure;

#[cfg(feature = "server")]
pub use self::full::run;
use self::output::print;
use self::remote::{
    AlertCommand, ApiArgs, AuditCommand, BackupCommand, BucketCommand, CommandGroup, DriveCommand,
    GroupCommand, ImportCommand, JobCommand, KeyCommand, KmsCommand, LimitCommand, Mode,
    ObjectCommand, OtherServerArgs, PolicyCommand, RestoreArgs, RoleCommand, RootKeyCommand,
    ScrubArgs, ShareCommand, StatusArgs, StoreKeyCommand, TokenCommand, UserCommand, needs_full,
};

#[derive(Parser)]
#[command(name = "coffer", version, about = "An S3-compatible object store", max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Start the server on one or more drives
    Serve {
        #[command(flatten)]
        args: Box<ServeArgs>,
        /// Serve from a new temporary directory that is deleted at exit; for tests
        #[arg(long, conflicts_with_all = ["drives", "cluster_peer"])]
        ephemeral: bool,
    },
    /// Create and configure buckets, with their replication and notifications
    Bucket(Box<CommandGroup<BucketCommand>>),
    /// List, upload, download, sync, copy, move, delete and restore objects
    Object(Box<CommandGroup<ObjectCommand>>),
    /// Create, list and revoke share links
    Share(Box<CommandGroup<ShareCommand>>),
    /// List, follow and cancel jobs that copy, move, delete or restore objects
    Job(Box<CommandGroup<JobCommand>>),
    /// Manage users and their bucket access
    User(Box<CommandGroup<UserCommand>>),
    /// Manage groups and their members
    Group(Box<CommandGroup<GroupCommand>>),
    /// Manage, attach, validate and simulate IAM policies
    Policy(Box<CommandGroup<PolicyCommand>>),
    /// Create, rotate and delete access keys
    Key(Box<CommandGroup<KeyCommand>>),
    /// Manage roles, and get temporary access keys
    Role(Box<CommandGroup<RoleCommand>>),
    /// Create and revoke bearer tokens, and rotate their signing key
    Token(Box<CommandGroup<TokenCommand>>),
    /// Create, rotate, disable and delete the keys that encrypt objects
    Kms(Box<CommandGroup<KmsCommand>>),
    /// Rotate the root access key
    RootKey(Box<CommandGroup<RootKeyCommand>>),
    /// Manage other servers, for replication, notifications, imports and backups
    Target(Box<CommandGroup<remote::TargetCommand>>),
    /// Move the data of a storage class to another S3 store
    Tier(Box<CommandGroup<remote::TierCommand>>),
    /// Keep a standby at a second site, and fail over to it
    Site(Box<CommandGroup<remote::SiteCommand>>),
    /// Rotate the store key, which encrypts secrets
    StoreKey(Box<CommandGroup<StoreKeyCommand>>),
    /// List and silence alerts, and send them to a webhook or by mail
    Alert(Box<CommandGroup<AlertCommand>>),
    /// Limit requests and bandwidth, and see quotas and who is throttled
    Limit(Box<CommandGroup<LimitCommand>>),
    /// Move in from another server
    Import(Box<CommandGroup<ImportCommand>>),
    /// Create, list and verify backups
    #[command(subcommand)]
    Backup(Box<BackupCommand>),
    /// Restore a backup into empty directories, or one bucket into a running server
    Restore(Box<RestoreArgs>),
    /// Show the health, drives and alerts of a running server; exit code 3 if it is unhealthy
    Status(Box<StatusArgs>),
    /// Verify the checksums of all stored data on a running server; exit code 3 if it is unhealthy
    Scrub(Box<ScrubArgs>),
    /// Print the S3 and registry requests of all nodes as they finish, and why any was denied
    Trace(Box<remote::TraceArgs>),
    /// Check health, proxies and S3, measure speeds, or save a support bundle; exit code 3 if a
    /// check fails
    Doctor(Box<remote::DoctorArgs>),
    /// Show which server the commands reach, and as which user
    Whoami(Box<StatusArgs>),
    /// Save a server and an access key under a name, and choose a default
    Profile(Box<remote::ProfileArgs>),
    /// List, add and drain drives, and throttle rebuilds and rebalancing
    #[command(subcommand)]
    Drive(Box<DriveCommand>),
    /// List, drain and remove the nodes of a cluster, or recover it
    #[command(subcommand)]
    Node(Box<remote::NodeCommand>),
    /// Manage repositories: cargo, npm, PyPI, Maven, Go, NuGet, Helm, Debian, RPM, images and more
    Registry(Box<remote::RegistryArgs>),
    /// Log in to a Zig repository, and sign and publish packages
    Package(Box<remote::PackageArgs>),
    /// Validate the configuration
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Check or repair a store whose server is stopped
    #[command(subcommand)]
    Store(StoreCommand),
    /// Check whether the server is ready (readiness probe); exit code 1 if it is not
    Health {
        #[command(flatten)]
        drive: DriveArgs,
        #[command(flatten)]
        server: OtherServerArgs,
        /// Print the full health report as JSON
        #[arg(long)]
        json: bool,
    },
    /// Print environment variables for the AWS CLI and SDKs; use it as eval "$(coffer env ./data)"
    Env {
        #[command(flatten)]
        drive: DriveArgs,
        #[command(flatten)]
        server: OtherServerArgs,
    },
    /// List the audit log of a running server, newest first, or verify its audit file
    Audit(Box<CommandGroup<AuditCommand>>),
    /// Call an endpoint of the management API; without arguments, list all endpoints
    Api(Box<ApiArgs>),
    /// Print a one-time sign-in link for the web console
    Signin {
        #[command(flatten)]
        drive: DriveArgs,
        #[command(flatten)]
        server: OtherServerArgs,
    },
    /// Print a shell completion script
    Completions {
        /// Shell to generate the script for
        shell: clap_complete::Shell,
    },
    /// Write the man pages: coffer.1, and one page per subcommand
    Man {
        /// Output directory; created if missing
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
}

#[derive(Subcommand)]
enum StoreCommand {
    /// Check the integrity of a stopped store; exit code 3 if problems are found
    Check {
        #[command(flatten)]
        drive: DriveArgs,
        /// Print the report as JSON
        #[arg(long)]
        json: bool,
    },
    /// Rebuild the metadata index of a stopped store from its index snapshots and write-ahead log
    /// (WAL)
    RebuildIndex {
        #[command(flatten)]
        drive: DriveArgs,
        /// Continue even if acknowledged writes were lost
        #[arg(long)]
        accept_loss: bool,
        /// Continue even if the missing drives could hold newer writes (split-brain risk)
        #[arg(long)]
        accept_degraded: bool,
    },
    /// Replace a lost store key; deletes all users, access keys and share links, and keeps buckets,
    /// unencrypted objects, groups and policies
    #[command(arg = remote::dry_run::flag())]
    ResetKey {
        #[command(flatten)]
        drive: DriveArgs,
        /// Confirm the deletion
        #[arg(long)]
        yes: bool,
        /// Also give up all objects that are encrypted with SSE-S3 or SSE-KMS, which can never be
        /// read without the lost key
        #[arg(long)]
        discard_encrypted: bool,
        /// Continue even if drives are missing that may still hold the key
        #[arg(long)]
        accept_degraded: bool,
    },
}

#[derive(Subcommand)]
enum ConfigCommand {
    /// Print the effective settings and their sources; exit code 3 if any is invalid
    Check(Box<ServeArgs>),
}

#[derive(Args)]
struct ServeArgs {
    /// Data directories, one per drive, or a range such as /mnt/disk{1...4}; created if missing
    #[arg(value_name = "DRIVE")]
    drives: Vec<String>,
    /// Configuration file [default: coffer.toml, if it exists]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Listen address of the S3 API [default: 127.0.0.1:9000]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<String>,
    /// Listen address of the console, management API, health probes and metrics [default:
    /// 127.0.0.1:9001]
    #[arg(long, value_name = "ADDRESS")]
    management_listen: Option<String>,
    /// Node of the cluster; repeatable, in the same order on all nodes
    #[arg(long, value_name = "HOST:PORT")]
    cluster_peer: Vec<String>,
    /// UDP listen address for traffic between nodes [default: 127.0.0.1:9002]
    #[arg(long, value_name = "ADDRESS")]
    cluster_listen: Option<String>,
    /// Address of this node as its peers name it [default: the UDP listen address]
    #[arg(long, value_name = "HOST:PORT")]
    cluster_advertise: Option<String>,
    /// Zone of this node: a rack or room whose nodes may fail together
    #[arg(long, value_name = "ZONE")]
    cluster_zone: Option<String>,
    /// File with the cluster key, as 64 hexadecimal digits; reloaded when it changes
    #[arg(long, value_name = "FILE")]
    cluster_key_file: Option<String>,
    /// Accept only requests signed for this region [default: any]
    #[arg(long)]
    region: Option<String>,
    /// Base domain for virtual-hosted-style bucket URLs; repeatable
    #[arg(long, value_name = "DOMAIN")]
    domain: Vec<String>,
    /// PEM file with the TLS certificate chain; reloaded when it changes
    #[arg(long, value_name = "FILE")]
    tls_cert: Option<String>,
    /// PEM file with the TLS private key
    #[arg(long, value_name = "FILE")]
    tls_key: Option<String>,
    /// Log format: text or json [default: text]
    #[arg(long, value_name = "FORMAT")]
    log_format: Option<String>,
    /// Log level: off, error, warn, info, debug or trace, optionally per target, as in
    /// info,access=debug [default: info]
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// Log one line per request to the S3 and management APIs
    #[arg(long)]
    access_log: bool,
    /// File with the root access key, as ACCESS-KEY-ID:SECRET [default: generated at first start]
    #[arg(long, value_name = "FILE")]
    root_key_file: Option<String>,
    /// File with the store key, which encrypts stored secrets [default: store.key on the drive]
    #[arg(long, value_name = "FILE")]
    store_key_file: Option<String>,
    /// Start even if acknowledged writes were lost; use for one start only
    #[arg(long)]
    accept_loss: bool,
    /// Accept writes even if the missing drives could hold newer ones (split-brain risk); use for
    /// one start only
    #[arg(long)]
    accept_degraded: bool,
}

#[derive(Args)]
struct DriveArgs {
    /// Data directories [default: the configured drives, or ./data]
    #[arg(value_name = "DRIVE")]
    drives: Vec<String>,
    /// Configuration file [default: coffer.toml, if it exists]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

#[derive(Args)]
pub(crate) struct RecoverArgs {
    #[command(flatten)]
    drive: DriveArgs,
    /// ID or address of another surviving node, which rejoins with its data; repeatable
    #[arg(long, value_name = "NODE")]
    keep: Vec<String>,
    /// Confirm that all other nodes are lost for good; without it, only report what would be lost
    #[arg(long)]
    yes: bool,
}

/// The definition of all commands and flags.
pub(crate) fn command_tree() -> clap::Command {
    grammar::complete(Cli::command())
}

/// The same for the client. It knows the server's commands too, in order to say what they need.
fn client_tree() -> clap::Command {
    let about =
        "The remote commands of Coffer. Those for a server's own files need the full `coffer`.";
    command_tree().name("coffer-client").bin_name("coffer-client").about(about)
}

/// Runs the command line of `coffer-client`.
pub fn run_client() -> ExitCode {
    let (command, mode) = match parse(client_tree()) {
        Ok(parsed) => parsed,
        Err(error) => return grammar::report(&error),
    };
    match dispatch(command, mode, client_tree) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            let _ = io::stderr().write_all(failure_text(&failure).as_bytes());
            failure.code()
        }
    }
}

fn parse(tree: clap::Command) -> Result<(Command, Mode), clap::Error> {
    let matches = grammar::parse(tree, std::env::args_os().skip(1).collect())?;
    Ok((Cli::from_arg_matches(&matches)?.command, Mode::of(&matches)))
}

fn failure_text(failure: &Failure) -> String {
    terminal::lines(&format!("coffer: {failure}\n"))
}

/// Runs what needs only a running server. The full `coffer` takes the other commands before this.
fn dispatch(command: Command, mode: Mode, tree: fn() -> clap::Command) -> Result<(), Failure> {
    let server_of = |drive: DriveArgs, server: OtherServerArgs| {
        server.named_or_of_environment(&drive.drives, drive.config.is_some())
    };
    match command {
        Command::Serve { .. } => Err(needs_full("`serve`")),
        Command::Bucket(group) => group.run(mode),
        Command::Object(group) => group.run(mode),
        Command::Share(group) => group.run(mode),
        Command::Job(group) => group.run(mode),
        Command::User(group) => group.run(mode),
        Command::Group(group) => group.run(mode),
        Command::Policy(group) => group.run(mode),
        Command::Key(group) => group.run(mode),
        Command::Role(group) => group.run(mode),
        Command::Token(group) => group.run(mode),
        Command::Target(group) => group.run(mode),
        Command::Tier(group) => group.run(mode),
        Command::RootKey(group) => group.run(mode),
        Command::Site(group) => group.run(mode),
        Command::StoreKey(group) => group.run(mode),
        Command::Alert(group) => group.run(mode),
        Command::Limit(group) => group.run(mode),
        Command::Import(group) => group.run(mode),
        Command::Kms(group) => group.run(mode),
        Command::Backup(args) => remote::backup(*args),
        Command::Restore(args) => args.run(),
        Command::Status(args) => remote::status(&args),
        Command::Drive(command) => command.run(),
        Command::Node(command) => command.run(mode),
        Command::Scrub(args) => remote::scrub(&args),
        Command::Trace(args) => args.run(),
        Command::Doctor(args) => args.run(),
        Command::Whoami(args) => remote::whoami(*args),
        Command::Profile(args) => args.run(mode),
        Command::Registry(args) => args.run(),
        Command::Package(args) => args.run(mode),
        Command::Config(_) => Err(needs_full("`config`")),
        Command::Store(_) => Err(needs_full("`store`")),
        Command::Health { drive, server, json } => {
            remote::health_at(&server_of(drive, server)?, json)
        }
        Command::Env { drive, server } => remote::print_environment(server_of(drive, server)?),
        Command::Completions { shell } => print(&generate::completions(tree(), shell)),
        Command::Man { directory } => generate::man_pages(tree(), &directory),
        Command::Audit(group) => group.run(mode),
        Command::Api(args) => remote::api(&args),
        Command::Signin { drive, server } => remote::signin_at(&server_of(drive, server)?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        command_tree().debug_assert();
    }
}

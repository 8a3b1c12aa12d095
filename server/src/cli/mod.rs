//! Commands, flags and exit codes: 0 done, 1 failed, 2 wrong usage, 3 found a problem.

mod banner;
mod offline;
mod output;
mod remote;
mod serve;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use coffer_mgmt_api::Setting;

use self::output::print;
use self::remote::{
    ApiArgs, AuditArgs, BackupArgs, DriveCommand, EmptyArgs, RestoreArgs, ScrubArgs, StatusArgs,
};
use crate::config::{self, CA_VARIABLE, DEFAULT_DRIVE, Flags, Loaded};
use crate::failure::Failure;
use crate::host::stdio::{EXIT_FLUSH_TIMEOUT, StreamWriter};
use crate::host::{open_files, shell};
use crate::http::tls::Certificate;
use crate::observability::logging;

#[derive(Parser)]
#[command(name = "coffer", version, about = "An S3-compatible object store", max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the store on a drive
    Serve(Box<ServeArgs>),
    /// Delete everything in a bucket of a running server, or below a prefix: objects, all their
    /// versions and open uploads; takes effect at once and cannot be undone
    Empty(Box<EmptyArgs>),
    /// Back up the whole store of a running server; only what the target lacks is copied
    Backup(Box<BackupArgs>),
    /// Bring a backup back: all of it into an empty directory, or a bucket into a running server
    Restore(Box<RestoreArgs>),
    /// Show how a running server stands, and what needs you; exit code 3 if it is not healthy
    Status(Box<StatusArgs>),
    /// Make a running server read and verify all objects now; exit code 3 if it is not healthy
    Scrub(Box<ScrubArgs>),
    /// List, add and drain the drives of a running server
    #[command(subcommand)]
    Drive(Box<DriveCommand>),
    /// Create repositories for cargo, npm, pip, docker and plain files, and manage their packages
    Registry(Box<remote::RegistryArgs>),
    /// Check the configuration
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Read and verify everything on drives that no server is using, and report what is wrong;
    /// exit code 3 if anything is
    Check {
        #[command(flatten)]
        drive: DriveArgs,
        /// Print the report as JSON
        #[arg(long)]
        json: bool,
    },
    /// Rebuild the index of a drive that no server is using, from its dumps and its log
    RebuildIndex {
        #[command(flatten)]
        drive: DriveArgs,
        /// Accept that acknowledged writes were lost, and continue with what is left
        #[arg(long)]
        accept_loss: bool,
        /// Although drives are missing that could have gone on without these
        #[arg(long)]
        accept_degraded: bool,
    },
    /// Go on without a store key that is lost for good: buckets, objects, groups and policies stay,
    /// all users and access keys are deleted
    ResetStoreKey {
        #[command(flatten)]
        drive: DriveArgs,
        /// Really do it
        #[arg(long)]
        yes: bool,
        /// Although drives are missing, on which the key may still be
        #[arg(long)]
        accept_degraded: bool,
    },
    /// Ask the server on this machine whether it is ready; exit code 1 if it is not
    Health {
        #[command(flatten)]
        drive: DriveArgs,
        /// Print all that it says about its health, as JSON
        #[arg(long)]
        json: bool,
    },
    /// Print shell commands that set up aws-cli and SDKs for this store, for use as
    /// eval "$(coffer env ./data)"
    Env(DriveArgs),
    /// List who did what on a running server, the newest first
    Audit(Box<AuditArgs>),
    /// Call any endpoint of the management API of a running server; without arguments, list them
    Api(Box<ApiArgs>),
    /// Print a link that opens the console of the running server and signs you in, once
    Signin {
        #[command(flatten)]
        drive: DriveArgs,
        /// PEM file with the certificates to trust [default: those that this machine trusts]
        #[arg(long, value_name = "FILE", env = CA_VARIABLE)]
        ca: Option<PathBuf>,
    },
}

#[derive(Subcommand)]
enum ConfigCommand {
    /// Print the settings in effect and where they come from; exit code 3 if something is wrong
    Check(Box<ServeArgs>),
}

#[derive(Args)]
struct ServeArgs {
    /// Directory of the drive; created if it is missing
    #[arg(value_name = "DRIVE")]
    drives: Vec<String>,
    /// Configuration file [default: coffer.toml, if there is one]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Address of the S3 port [default: 127.0.0.1:9000]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<String>,
    /// Address of the console, health and metrics [default: 127.0.0.1:9001]
    #[arg(long, value_name = "ADDRESS")]
    management_listen: Option<String>,
    /// The only region that request signatures may name [default: any]
    #[arg(long)]
    region: Option<String>,
    /// Domain whose subdomains are bucket names; may be given several times
    #[arg(long, value_name = "DOMAIN")]
    domain: Vec<String>,
    /// PEM file with the certificate chain; reloaded when it changes
    #[arg(long, value_name = "FILE")]
    tls_cert: Option<String>,
    /// PEM file with the private key of the certificate
    #[arg(long, value_name = "FILE")]
    tls_key: Option<String>,
    /// Format of log lines: text or json [default: text]
    #[arg(long, value_name = "FORMAT")]
    log_format: Option<String>,
    /// Log level: off, error, warn, info, debug or trace, also for one target, as in
    /// info,access=debug [default: info]
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// File with the root account's access key, as ACCESS-KEY-ID:SECRET [default: the first start
    /// makes a key]
    #[arg(long, value_name = "FILE")]
    root_key_file: Option<String>,
    /// File with the key that encrypts the stored secrets, if it should not be on the drive
    #[arg(long, value_name = "FILE")]
    store_key_file: Option<String>,
    /// Accept that acknowledged writes were lost, and start with what is left; needed only once
    #[arg(long)]
    accept_loss: bool,
    /// Write although the missing drives could have gone on without these; needed only once
    #[arg(long)]
    accept_degraded: bool,
}

#[derive(Args)]
struct DriveArgs {
    /// Directories of the drives [default: the configured ones, or ./data]
    #[arg(value_name = "DRIVE")]
    drives: Vec<String>,
    /// Configuration file [default: coffer.toml, if there is one]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl ServeArgs {
    fn flags(self) -> Flags {
        let one = |key, value: Option<String>| value.map(|value| (key, vec![value]));
        let many = |key, values: Vec<String>| (!values.is_empty()).then_some((key, values));
        let accept_loss = self.accept_loss.then(|| "true".to_owned());
        let values = [
            many("drives", self.drives),
            one("root_key_file", self.root_key_file),
            one("store_key_file", self.store_key_file),
            one("accept_loss", accept_loss),
            one("accept_degraded", self.accept_degraded.then(|| "true".to_owned())),
            one("s3.listen", self.listen),
            one("s3.region", self.region),
            many("s3.domains", self.domain),
            one("management.listen", self.management_listen),
            one("tls.cert", self.tls_cert),
            one("tls.key", self.tls_key),
            one("log.format", self.log_format),
            one("log.level", self.log_level),
        ];
        Flags { config: self.config, values: values.into_iter().flatten().collect() }
    }
}

impl DriveArgs {
    fn flags(self) -> Flags {
        let drives = (!self.drives.is_empty()).then_some(("drives", self.drives));
        Flags { config: self.config, values: drives.into_iter().collect() }
    }
}

/// Runs the command line of this process.
pub(crate) fn run() -> ExitCode {
    let command = Cli::parse().command;
    let log = match StreamWriter::to(io::stderr()) {
        Ok(log) => log,
        Err(error) => {
            let _ = writeln!(io::stderr(), "coffer: cannot log to standard error: {error}");
            return ExitCode::FAILURE;
        }
    };
    // A server has to exit even if its log is not read; other commands wait until it is.
    let timeout = match command {
        Command::Serve(_) => EXIT_FLUSH_TIMEOUT,
        _ => Duration::MAX,
    };
    let code = match dispatch(command, &log) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            log.push(format!("coffer: {failure}\n"));
            failure.code()
        }
    };
    log.flush(timeout);
    code
}

fn dispatch(command: Command, log: &StreamWriter) -> Result<(), Failure> {
    open_files::raise_limits();
    match command {
        Command::Serve(args) => {
            let loaded = load(&args.flags())?;
            begin_log(&loaded, log)?;
            serve::run(&loaded.settings, log)
        }
        Command::Empty(args) => remote::empty(&args),
        Command::Backup(args) => remote::backup(*args),
        Command::Restore(args) => args.run(|flags| {
            let loaded = load(flags)?;
            begin_log(&loaded, log)?;
            Ok(loaded.settings)
        }),
        Command::Status(args) => remote::status(&args),
        Command::Drive(command) => command.run(),
        Command::Scrub(args) => remote::scrub(&args),
        Command::Registry(args) => args.run(),
        Command::Config(ConfigCommand::Check(args)) => config_check(&args.flags()),
        Command::Check { drive, json } => {
            let (loaded, _) = load_for_drive(&drive.flags().without_root_key(), log)?;
            offline::check(&loaded.settings, json)
        }
        Command::RebuildIndex { drive, accept_loss, accept_degraded } => {
            let (mut loaded, _) = load_for_drive(&drive.flags().without_root_key(), log)?;
            loaded.settings.accept_loss |= accept_loss;
            loaded.settings.protection.accept_degraded |= accept_degraded;
            offline::rebuild_index(&loaded.settings)
        }
        Command::ResetStoreKey { drive, yes, accept_degraded } => {
            let mut flags = drive.flags().without_root_key();
            flags
                .values
                .extend(accept_degraded.then(|| ("accept_degraded", vec!["true".to_owned()])));
            offline::reset_store_key(&load_for_drive(&flags, log)?.0.settings, yes)
        }
        Command::Health { drive, json } => {
            let is_named = !drive.drives.is_empty();
            remote::health(&load(&drive.flags().without_root_key())?.settings, is_named, json)
        }
        Command::Env(drive) => {
            let (loaded, drive) = load_for_drive(&drive.flags(), log)?;
            print(&shell::exports(&loaded.settings, &drive)?)
        }
        Command::Audit(args) => remote::audit(*args),
        Command::Api(args) => remote::api(&args),
        Command::Signin { drive, ca } => {
            let (loaded, drive) = load_for_drive(&drive.flags(), log)?;
            remote::signin(&loaded.settings, &drive, ca.as_deref())
        }
    }
}

fn load(flags: &Flags) -> Result<Loaded, Failure> {
    config::load(flags, std::env::vars_os())
        .map_err(|problems| Failure::usage(config::lines(&problems)))
}

/// Also returns the drive that has the server's own files.
fn load_for_drive(flags: &Flags, log: &StreamWriter) -> Result<(Loaded, PathBuf), Failure> {
    let mut loaded = load(flags)?;
    begin_log(&loaded, log)?;
    let drives = &mut loaded.settings.drives;
    if drives.is_empty() && Path::new(DEFAULT_DRIVE).is_dir() {
        drives.push(DEFAULT_DRIVE.into());
    }
    let unnamed = || Failure::usage("name the folder of the store, for example ./data");
    let drive = crate::host::drive_files::best(drives).ok_or_else(unnamed)?.to_owned();
    Ok((loaded, drive))
}

fn begin_log(loaded: &Loaded, log: &StreamWriter) -> Result<(), Failure> {
    logging::begin(loaded.settings.log_format, &loaded.settings.log_level, log)
        .map_err(|error| Failure::from_error(&error))?;
    for warning in &loaded.warnings {
        tracing::warn!("{warning}");
    }
    Ok(())
}

fn config_check(flags: &Flags) -> Result<(), Failure> {
    let loaded = config::load(flags, std::env::vars_os())
        .map_err(|problems| Failure::found(config::lines(&problems)))?;
    if let Some(files) = loaded.settings.tls.clone() {
        Certificate::load(files)
            .map_err(|error| Failure::found(Failure::from_error(&error).to_string()))?;
    }
    let mut lines = vec![match &loaded.file {
        Some(file) => format!(
            "{} is valid. The settings in effect, and where they come from:",
            file.display()
        ),
        None => "There is no configuration file. The settings in effect, and where they come from:"
            .to_owned(),
    }];
    lines.extend(loaded.settings.shown.iter().map(|Setting { key, value, source, .. }| {
        let origin = source.as_deref().unwrap_or("default");
        let value = if value.is_empty() { "(not set)" } else { value };
        format!("  {key:<24} {value:<28} {origin}")
    }));
    lines.extend(
        loaded
            .settings
            .bootstrap_accounts
            .iter()
            .map(|account| format!("  account {:<16} {}", account.name.as_str(), account.id)),
    );
    lines.extend(loaded.warnings.iter().map(|warning| format!("warning: {warning}")));
    print(&(lines.join("\n") + "\n"))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::config::SETTINGS;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_flag_of_the_table_exists_and_sets_its_key() {
        for setting in SETTINGS {
            let Some(flag) = setting.flag else { continue };
            let value = match setting.key {
                "accept_loss" | "accept_degraded" => "true",
                _ => "value",
            };
            let line = match flag {
                "DRIVE" => vec!["coffer", "serve", value],
                "--accept-loss" | "--accept-degraded" => vec!["coffer", "serve", flag],
                _ => vec!["coffer", "serve", flag, value],
            };
            let cli = Cli::try_parse_from(&line).expect(flag);
            let Command::Serve(args) = cli.command else { panic!("not serve: {line:?}") };
            assert_eq!(args.flags().values, [(setting.key, vec![value.to_owned()])]);
        }
    }

    #[test]
    fn every_flag_of_serve_is_in_the_table() {
        let command = Cli::command();
        let serve = command.find_subcommand("serve").expect("it exists");
        for argument in serve.get_arguments() {
            let Some(long) = argument.get_long() else {
                continue;
            };
            let flag = format!("--{long}");
            let known = SETTINGS.iter().any(|setting| setting.flag == Some(&flag));
            assert!(known || ["--config", "--help"].contains(&flag.as_str()), "{flag}");
        }
    }
}

//! The command line of the full `coffer`. Commands that open a store, such as `serve` and `store`,
//! only print here; their work is in [`coffer_server::cli`].

mod offline;
mod recover;

use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use coffer_cli_common::failure::Failure;
use coffer_environment::config::{Flags, unknown_variables};
use coffer_environment::host::stdio::{EXIT_FLUSH_TIMEOUT, StreamWriter};
use coffer_environment::host::{open_files, shell};
use coffer_server::Packed;
use coffer_server::cli::{config_check, load, load_and_log, load_for_drive, serve};

use crate::output::{print, warn};
use crate::remote::{self, Mode, NodeCommand, OtherServerArgs};
use crate::{
    Command, ConfigCommand, DriveArgs, ServeArgs, StoreCommand, command_tree, failure_text,
    grammar, parse,
};

/// Runs the command line of this process. `--version` prints `version`, and a server serves
/// `console` on its management port.
pub fn run(version: &'static str, console: Option<&'static Packed>) -> ExitCode {
    remote::full::install();
    let (command, mode) = match parse(command_tree().version(version)) {
        Ok(parsed) => parsed,
        Err(error) => return grammar::report(&error),
    };
    let log = match StreamWriter::to(io::stderr()) {
        Ok(log) => log,
        Err(error) => {
            let _ = writeln!(io::stderr(), "coffer: cannot log to standard error: {error}");
            return ExitCode::FAILURE;
        }
    };
    // A server has to exit even if its log is not read; other commands wait until it is.
    let timeout = match command {
        Command::Serve { .. } => EXIT_FLUSH_TIMEOUT,
        _ => Duration::MAX,
    };
    let code = match dispatch(command, mode, console, &log) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            log.push(failure_text(&failure));
            failure.code()
        }
    };
    log.flush(timeout);
    code
}

fn dispatch(
    command: Command,
    mode: Mode,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    open_files::raise_limits();
    if !command.reports_unknown_variables() {
        warn_about_unknown_variables();
    }
    match command {
        Command::Serve { args, ephemeral } => run_server(&args.flags(), ephemeral, console, log),
        Command::Config(ConfigCommand::Check(args)) => print(&config_check(&args.flags())?),
        Command::Store(command) => run_offline(command, mode, log),
        Command::Health { drive, server, json } => {
            if let Some(server) = server.named(&drive.drives, drive.config.is_some())? {
                return remote::health_at(&server, json);
            }
            let is_named = !drive.drives.is_empty();
            remote::full::health(&load(&drive.flags().without_root_key())?.settings, is_named, json)
        }
        Command::Env { drive, server } => run_env(drive, &server, log),
        Command::Signin { drive, server } => run_signin(drive, &server, log),
        Command::Restore(args) if args.bucket.is_none() => args.restore_store(log),
        Command::Node(command) => match *command {
            NodeCommand::Recover(args) => args.run(log),
            command => command.run(mode),
        },
        command => crate::dispatch(command, mode, command_tree),
    }
}

impl Command {
    /// Whether it logs the warnings of the server's settings. `env` and `signin` do so unless they
    /// are given another server, and the two generators read no variables.
    fn reports_unknown_variables(&self) -> bool {
        matches!(
            self,
            Self::Serve { .. }
                | Self::Config(_)
                | Self::Store(_)
                | Self::Env { .. }
                | Self::Signin { .. }
                | Self::Completions { .. }
                | Self::Man { .. }
        )
    }
}

fn warn_about_unknown_variables() {
    for warning in unknown_variables(&std::env::vars_os().collect::<Vec<_>>()) {
        warn(&warning);
    }
}

fn run_env(drive: DriveArgs, server: &OtherServerArgs, log: &StreamWriter) -> Result<(), Failure> {
    if let Some(server) = server.named(&drive.drives, drive.config.is_some())? {
        warn_about_unknown_variables();
        return remote::print_environment(server);
    }
    let (loaded, drive) = load_for_drive(&drive.flags(), log)?;
    print(&shell::exports(&loaded.settings, &drive)?)
}

fn run_signin(
    drive: DriveArgs,
    server: &OtherServerArgs,
    log: &StreamWriter,
) -> Result<(), Failure> {
    if let Some(server) = server.named(&drive.drives, drive.config.is_some())? {
        warn_about_unknown_variables();
        return remote::signin_at(&server);
    }
    let (loaded, drive) = load_for_drive(&drive.flags(), log)?;
    remote::full::signin(&loaded.settings, &drive, server.ca())
}

fn run_offline(command: StoreCommand, mode: Mode, log: &StreamWriter) -> Result<(), Failure> {
    match command {
        StoreCommand::Check { drive, json } => {
            let (loaded, _) = load_for_drive(&drive.flags().without_root_key(), log)?;
            offline::check(&loaded.settings, json)
        }
        StoreCommand::RebuildIndex { drive, accept_loss, accept_degraded } => {
            let (mut loaded, _) = load_for_drive(&drive.flags().without_root_key(), log)?;
            loaded.settings.accept_loss |= accept_loss;
            loaded.settings.protection.accept_degraded |= accept_degraded;
            offline::rebuild_index(&loaded.settings)
        }
        StoreCommand::ResetKey { drive, yes, discard_encrypted, accept_degraded } => {
            let mut flags = drive.flags().without_root_key();
            let degraded = accept_degraded.then(|| ("accept_degraded", vec!["true".to_owned()]));
            flags.values.extend(degraded);
            let settings = load_for_drive(&flags, log)?.0.settings;
            offline::reset_store_key(&settings, mode, yes, discard_encrypted)
        }
    }
}

fn run_server(
    flags: &Flags,
    is_ephemeral: bool,
    console: Option<&'static Packed>,
    log: &StreamWriter,
) -> Result<(), Failure> {
    if is_ephemeral {
        return serve::run_ephemeral(flags, console, log);
    }
    serve::run(&load_and_log(flags, log)?.settings, console, log)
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
            many("cluster.peers", self.cluster_peer),
            one("cluster.listen", self.cluster_listen),
            one("cluster.advertise", self.cluster_advertise),
            one("cluster.zone", self.cluster_zone),
            one("cluster.key_file", self.cluster_key_file),
            one("tls.cert", self.tls_cert),
            one("tls.key", self.tls_key),
            one("log.format", self.log_format),
            one("log.level", self.log_level),
            one("log.access", self.access_log.then(|| "true".to_owned())),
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

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};
    use coffer_environment::config::SETTINGS;

    use super::*;
    use crate::Cli;

    #[test]
    fn every_flag_of_the_table_exists_and_sets_its_key() {
        for setting in SETTINGS {
            let Some(flag) = setting.flag else { continue };
            let value = match setting.key {
                "accept_loss" | "accept_degraded" | "log.access" => "true",
                _ => "value",
            };
            let line = match flag {
                "DRIVE" => vec!["coffer", "serve", value],
                "--accept-loss" | "--accept-degraded" | "--access-log" => {
                    vec!["coffer", "serve", flag]
                }
                _ => vec!["coffer", "serve", flag, value],
            };
            let cli = Cli::try_parse_from(&line).expect(flag);
            let Command::Serve { args, .. } = cli.command else { panic!("not serve: {line:?}") };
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
            assert!(
                known || ["--config", "--ephemeral", "--help"].contains(&flag.as_str()),
                "{flag}"
            );
        }
    }
}

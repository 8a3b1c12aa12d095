//! `coffer package`: publishes Zig packages. It uses only the repository's own API, so authors need
//! no access to the management port.

mod api;
mod git_ignored;
mod login;
mod logins;
mod pack;
mod publish;
mod secrets;
mod signing;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_server::config::CA_VARIABLE;
use coffer_server::failure::Failure;
use serde_json::Value;

use crate::output;
use crate::terminal::one_line;

#[derive(Args)]
pub(crate) struct PackageArgs {
    #[command(subcommand)]
    command: Command,
    /// Print the result as JSON
    #[arg(long, global = true)]
    json: bool,
    /// PEM file with trusted CA certificates [default: the system trust store]
    #[arg(long, value_name = "FILE", env = CA_VARIABLE, global = true)]
    ca: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Store a token for a Zig repository
    Login(login::LoginArgs),
    /// Remove the stored token, and revoke it if a login with --user created it
    Logout {
        /// URL of the repository [default: the only one that you are logged in to]
        url: Option<String>,
    },
    /// Pack a Zig project and publish it
    Publish(Box<publish::PublishArgs>),
    /// Create an Ed25519 signing key
    Keygen(signing::KeyArgs),
    /// Show the public key and fingerprint of a signing key
    Key(signing::KeyArgs),
}

/// The result of a command, in both output forms.
struct Outcome {
    json: Value,
    lines: Vec<String>,
}

impl PackageArgs {
    /// Runs the command.
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let ca = self.ca.as_deref();
        let outcome = match &self.command {
            Command::Login(args) => args.run(ca),
            Command::Logout { url } => login::logout(url.as_deref(), ca),
            Command::Publish(args) => args.run(ca),
            Command::Keygen(args) => args.generate(),
            Command::Key(args) => args.show(),
        }?;
        if self.json {
            return output::print(&output::json(&outcome.json));
        }
        output::print(&outcome.lines.iter().map(|line| one_line(line) + "\n").collect::<String>())
    }
}

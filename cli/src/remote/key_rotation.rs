//! `coffer store-key` and `coffer root-key`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Subcommand;
use coffer_cli_common::access_key::parse_root_key;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{date_time, span};
use coffer_mgmt_api::{
    GetStoreKeyStatus, Hidden, RetireStoreKey, RotateRootKey, RotateStoreKey, StoreKeyStatus,
};
use coffer_types::quantity::parse_duration;

use super::dry_run;
use super::server_code::server_code;
use super::session::{Run, Session};
use crate::output::{self, note, print_secret};
use crate::prompt::{Confirmation, input_name, read_input};
use crate::terminal::one_line;

/// Nodes look at their key files once a second, so `retire` waits a little for them.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
const POLLS_MAX: usize = 20;

#[derive(Subcommand)]
pub(crate) enum StoreKeyCommand {
    /// Show the store key's ID, and how far a rotation has got
    Status,
    /// Encrypt all secrets with a new key; the previous one opens the store until it is retired
    Rotate {
        /// File with the new key, 64 hexadecimal digits; required if the key is kept off the drives
        #[arg(long, value_name = "FILE")]
        new_key_file: Option<PathBuf>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// End the overlap, so that only the new key opens the store
    #[command(arg = dry_run::flag())]
    Retire {
        /// Do so although absent nodes still need the previous key; give them the new one yourself
        #[arg(long)]
        force: bool,
    },
}

#[derive(Subcommand)]
pub(crate) enum RootKeyCommand {
    /// Replace the root key; the old one keeps working during an overlap
    Rotate {
        /// How long the old key keeps working, at most 90d; 0s deletes it now
        #[arg(long, value_name = "DURATION", default_value = "1d", value_parser = parse_duration)]
        overlap: Duration,
        /// File with the new key as ACCESS-KEY-ID:SECRET; without it, one is generated and printed
        #[arg(long, value_name = "FILE")]
        new_key_file: Option<PathBuf>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

impl Run for StoreKeyCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Status => {
                let status = session.call(&(), &GetStoreKeyStatus {})?;
                session.print(&status, || describe(&status))
            }
            Self::Rotate { new_key_file, confirmation } => {
                let key = new_key_file.as_deref().map(read_store_key).transpose()?;
                confirmation.ask("Replace the store key? New backups will need the new one.")?;
                let status = session.call(&(), &RotateStoreKey { key })?;
                session.print(&status, || next_steps(&status))
            }
            Self::Retire { force } if session.is_dry_run() => {
                let status = session.call(&(), &GetStoreKeyStatus {})?;
                let none =
                    || Failure::failed("no rotation is in progress, so there is no key to retire");
                let previous = status.previous_id.ok_or_else(none)?;
                if !force && !status.pending_nodes.is_empty() {
                    let nodes = status.pending_nodes.join(", ");
                    return Err(Failure::failed(format!(
                        "the previous key is still needed by {nodes}"
                    )));
                }
                session.would_delete(format!("the previous store key {previous}"))
            }
            Self::Retire { force } => {
                wait_for_nodes(session);
                let status = session.call(&(), &RetireStoreKey { force })?;
                session.report(&status, &format!("Only the key {} opens the store now.", status.id))
            }
        }
    }
}

impl Run for RootKeyCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let Self::Rotate { overlap, new_key_file, confirmation } = self;
        let key = new_key_file.as_deref().map(read_root_key).transpose()?;
        confirmation.ask(&format!("End the current root key in {}?", span(overlap.as_secs())))?;
        let overlap_seconds = overlap.as_secs().try_into().unwrap_or(u32::MAX);
        let new = session.call(&(), &RotateRootKey { overlap_seconds, key })?;
        match &new.secret {
            Some(_) if session.json => print_secret(&output::json(&new), "the root key")?,
            Some(secret) => {
                let line = one_line(&format!("{}:{}", new.id, secret.expose())) + "\n";
                print_secret(&line, "the root key")?;
            }
            None => session.report(&new, &format!("The root key is now {}.", new.id))?,
        }
        note(&format!(
            "The old key works until {}. If the settings name a root key, put the new one there.",
            date_time(new.old_key_expires_at)
        ));
        Ok(())
    }
}

/// The request that follows reports errors, and nodes that are still pending.
fn wait_for_nodes(session: &Session) {
    for _ in 0..POLLS_MAX {
        match session.call(&(), &GetStoreKeyStatus {}) {
            Ok(status) if !status.pending_nodes.is_empty() => std::thread::sleep(POLL_INTERVAL),
            _ => return,
        }
    }
}

fn read_store_key(file: &Path) -> Result<Hidden, Failure> {
    (server_code("reading a store key from a file")?.read_store_key)(file)
}

fn read_root_key(file: &Path) -> Result<Hidden, Failure> {
    let key = parse_root_key(&read_input(file)?)
        .map_err(|why| Failure::usage(format!("{} {why}", input_name(file))))?;
    Ok(Hidden::new(format!("{}:{}", key.access_key, key.secret.expose())))
}

fn describe(status: &StoreKeyStatus) -> String {
    let place = match &status.wrapped_by {
        Some(key) => format!("under the key {key} of the key service: see `coffer kms status`"),
        None if status.on_drives => "on the drives".to_owned(),
        None => "from the settings".to_owned(),
    };
    let rotated = status.rotated_at.map_or_else(|| "never".to_owned(), date_time);
    let mut lines = vec![format!("Key: {}, {place}", status.id), format!("Rotated: {rotated}")];
    if let Some(previous) = &status.previous_id {
        lines.push(format!("Previous key: {previous}, valid until `coffer store-key retire`"));
    }
    if status.outdated_secrets > 0 {
        lines.push(format!("Secrets left to re-encrypt: {}", status.outdated_secrets));
    }
    if !status.pending_nodes.is_empty() {
        lines.push(format!("Still needed by: {}", status.pending_nodes.join(", ")));
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}

fn next_steps(status: &StoreKeyStatus) -> String {
    let save = if status.on_drives {
        "Copy the new store.key from a drive to a safe place."
    } else if status.wrapped_by.is_some() {
        "Move the new key's file to a safe place: it is your recovery copy. Each node wraps it by itself."
    } else {
        "Put the new key into store_key_file or COFFER_STORE_KEY, on every node."
    };
    format!(
        "The store key is now {}. Next:\n\
         1. {save} Keep the old key for older backups.\n\
         2. If backups include the key, run `coffer backup create` with --passphrase-file once per target.\n\
         3. Run `coffer store-key retire`.\n",
        one_line(&status.id)
    )
}

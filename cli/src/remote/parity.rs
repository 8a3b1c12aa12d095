//! `coffer node parity`: changes the parity of a cluster, after a preview.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::{ParityChange, ParityEffect, SetParity};

use super::session::Session;
use super::status::StatusArgs;
use crate::prompt::Confirmation;
use crate::table::{details, table};

#[derive(Args)]
pub(crate) struct ParityArgs {
    /// The number of parity shards
    parity: u8,
    /// Only show the capacity and the tolerated failures afterwards
    #[arg(long = "dry-run")]
    preview: bool,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    args: StatusArgs,
}

impl ParityArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let Self { parity, preview, confirmation, args } = self;
        Session::run(args.server, args.json, |session| {
            let change = session.call(&(), &SetParity { parity, preview: true })?;
            if preview {
                return session.print(&change, || describe(&change));
            }
            let ParityChange { before, after, .. } = change;
            confirmation.ask(&format!(
                "Change the parity from {} to {parity}? The capacity goes from {} to {}, and the \
                 nodes that may fail from {} to {}.",
                before.parity,
                bytes(before.capacity),
                bytes(after.capacity),
                before.tolerates,
                after.tolerates
            ))?;
            let change = session.call(&(), &SetParity { parity, preview: false })?;
            let done = format!("The parity is {parity}. `coffer status` shows the conversion.");
            session.report(&change, &done)
        })
    }
}

fn describe(change: &ParityChange) -> String {
    let row = |when: &str, ParityEffect { data, parity, tolerates, capacity }| {
        [when.to_owned(), format!("{data}+{parity}"), tolerates.to_string(), bytes(capacity)]
    };
    let rows = [row("now", change.before), row("afterwards", change.after)];
    let effects = table(["WHEN", "DATA+PARITY", "NODES THAT MAY FAIL", "CAPACITY"], rows);
    let work = details([("To write", format!("up to about {}", bytes(change.bytes_to_write)))]);
    format!("{effects}\n{work}")
}

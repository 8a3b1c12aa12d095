//! `coffer status`: what the first page of the console says, for a terminal or a script.

use clap::Args;
use coffer_mgmt_api::{
    Drives, GetOverview, GetScrub, ListDrives, Need, Overview, Scrub, ScrubPass, State, Stored,
};
use coffer_types::Timestamp;
use serde::Serialize;

use super::RemoteArgs;
use crate::cli::output::{json, print};
use crate::failure::Failure;
use crate::units::{bytes, utc};

#[derive(Args)]
pub(crate) struct StatusArgs {
    /// Print the status as JSON
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) server: RemoteArgs,
}

#[derive(Serialize)]
struct Status {
    /// Whether all writes are accepted, no damage is known, and everything has its full parity.
    healthy: bool,
    state: State,
    #[serde(flatten)]
    drives: Option<Drives>,
    stored: Option<Stored>,
    backup: Option<Timestamp>,
    /// `None` if it cannot be read.
    scrub: Option<Scrub>,
    needs: Vec<Need>,
}

/// Runs the command.
pub(crate) fn status(args: &StatusArgs) -> Result<(), Failure> {
    let Overview { state, stored, backup, needs, .. } = args.server.call(&GetOverview {})?;
    let drives = args.server.call(&ListDrives {}).ok();
    let healthy = state == State::Serving
        && drives.as_ref().is_some_and(|it| !it.unchecked && (it.safe || it.redundancy.is_none()));
    let scrub = args.server.call(&GetScrub {}).ok();
    let status = Status { healthy, state, drives, stored, backup, scrub, needs };
    print(&if args.json { json(&status) } else { text(status) })?;
    if healthy { Ok(()) } else { Err(Failure::found("the store is not healthy")) }
}

fn text(status: Status) -> String {
    let never = || "never".to_owned();
    let mut facts = vec![("State", format!("{:?}", status.state).to_lowercase())];
    facts.extend(status.drives.iter().flat_map(super::drive_facts::facts));
    facts.extend(status.stored.map(|Stored { buckets, objects, bytes: all, .. }| {
        ("Stored", format!("{} (buckets: {buckets}, objects: {objects})", bytes(all)))
    }));
    facts.push(("Last backup", status.backup.map_or_else(never, |then| utc(then).to_string())));
    if let Some(Scrub { last, running }) = status.scrub {
        facts.push(("Last scrub", last.map_or_else(never, pass)));
        facts.extend(running.map(|running| ("Scrubbing", pass(running))));
    }
    facts.extend(status.needs.into_iter().map(|it| ("Needs you", need(it))));
    table(&facts)
}

pub(super) fn table(facts: &[(&str, String)]) -> String {
    let lines: Vec<_> = facts.iter().map(|(name, value)| format!("{name:<13}{value}\n")).collect();
    lines.concat()
}

fn pass(ScrubPass { began, done, expected, damaged }: ScrubPass) -> String {
    format!("{}: {} of {}, damaged extents: {damaged}", utc(began), bytes(done), bytes(expected))
}

fn need(need: Need) -> String {
    match need {
        Need::WritesRefused { why } | Need::Drives { why } | Need::Backup { why } => why,
        Need::Damaged { mut found, count } => {
            if count > found.len() as u64 {
                found.push("and more: `coffer check` names all".to_owned());
            }
            format!("damage: check the drive, and see docs/durability.md\n  {}", found.join("\n  "))
        }
        Need::DriveFull { percent } => format!("the drive is {percent} % full"),
        Need::NotEncrypted => "this connection is not encrypted: set up TLS".to_owned(),
        Need::OneCopy => "there is one drive and no backup: run `coffer backup TARGET`".to_owned(),
        Need::KeysUnused { keys } => format!("access keys unused for 90 days: {}", keys.len()),
    }
}

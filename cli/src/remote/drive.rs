//! `coffer drive`: the drives of a running server.

use std::path::{Path, PathBuf};
use std::thread;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::{AddDrive, CancelDrain, Drain, DrainDrive, ListDrives, SetPace};

use super::RemoteArgs;
use super::drive_facts::{PAUSED, drive_table, facts, progress, waiting_for_indexes};
use super::status::StatusArgs;
use crate::output::{json, print};
use crate::progress::{POLL_INTERVAL, ProgressLine};
use crate::table::details;

const NAME_ALL_DRIVES: &str =
    "list every drive in the server's settings, so that it can start after any disk fails";

const SEVERAL_NODES: &str = "several nodes respond at this endpoint, but the command concerns the \
                             drives of one: set --endpoint to that node's own management port";

#[derive(Subcommand)]
pub(crate) enum DriveCommand {
    /// Show the state, usage and latency of each drive, and the redundancy of the store
    List(StatusArgs),
    /// Add an empty directory as a drive; it replaces a missing drive if there is one
    Add {
        /// The drive's directory on the server, or a range such as /mnt/disk{5...8}
        path: PathBuf,
        #[command(flatten)]
        args: StatusArgs,
    },
    /// Decommission a drive: move its data to the other drives, and wait until it is removed
    Drain(DrainArgs),
    /// Throttle or pause rebuilds, drains and rebalancing; data with no redundancy left is always
    /// rebuilt at full speed
    Throttle {
        /// Percentage of time for this work while clients are active (initially 33); 0 pauses it
        #[arg(value_parser = clap::value_parser!(u8).range(..=100))]
        percent: u8,
        #[command(flatten)]
        args: StatusArgs,
    },
}

#[derive(Args)]
pub(crate) struct DrainArgs {
    /// The drive's directory on the server
    path: PathBuf,
    /// Only show how the data would be redistributed
    #[arg(long = "dry-run", group = "instead")]
    preview: bool,
    /// Cancel a running drain and keep the drive; Ctrl-C only stops waiting for it
    #[arg(long, group = "instead")]
    cancel: bool,
    /// Return immediately; `coffer status` shows the progress
    #[arg(long, group = "instead")]
    no_wait: bool,
    #[command(flatten)]
    args: StatusArgs,
}

impl DriveCommand {
    /// Runs the command.
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let args = match self {
            Self::List(args) => args,
            Self::Add { path, args } => {
                let node = only_node(&args.server)?;
                args.server.call(&AddDrive { path: absolute(path)?, node }).map(|()| args)?
            }
            Self::Drain(DrainArgs { path, cancel: true, args, .. }) => {
                let node = only_node(&args.server)?;
                args.server.call(&CancelDrain { path: absolute(path)?, node }).map(|()| args)?
            }
            Self::Drain(drain) => return drain.run(),
            Self::Throttle { percent, args } => {
                args.server.call(&SetPace { percent: *percent }).map(|()| args)?
            }
        };
        let drives = args.server.call(&ListDrives {})?;
        if args.json {
            return print(&json(&drives));
        }
        let mut facts = facts(&drives);
        let shared = drives.shared_devices_warning(drives.node.is_some());
        facts.extend(shared.map(|warning| ("Warning", warning)));
        if matches!(self, Self::Add { .. }) {
            facts.push(("Next", NAME_ALL_DRIVES.to_owned()));
        }
        let facts = if facts.is_empty() { String::new() } else { format!("\n{}", details(facts)) };
        print(&(drive_table(&drives) + &facts))
    }
}

impl DrainArgs {
    fn run(&self) -> Result<(), Failure> {
        let (StatusArgs { server, json: is_json }, path) = (&self.args, absolute(&self.path)?);
        let node = only_node(server)?;
        let request = DrainDrive { path: path.clone(), node: node.clone(), preview: self.preview };
        let drain = server.call(&request)?;
        print(&if *is_json { json(&drain) } else { describe(&path, &drain) })?;
        if self.preview || self.no_wait {
            return Ok(());
        }
        let mut line = ProgressLine::new();
        loop {
            let all = server.call(&ListDrives {})?;
            // That another node lacks the drive does not mean that it is empty.
            if all.node != node {
                return Err(Failure::failed(format!(
                    "{SEVERAL_NODES}. The drain continues: keep the drive until `coffer drive \
                     list` there no longer shows it"
                )));
            }
            let Some(drive) = all.drives.iter().rfind(|drive| drive.path == path) else { break };
            if !drive.leaving {
                return Err(Failure::failed("the drain was canceled"));
            }
            if all
                .redundancy
                .is_some_and(|it| it.counted && (all.lacks_room || it.unreadable.extents > 0))
            {
                return Err(Failure::found(
                    "some data cannot be moved yet, so keep the drive connected: see `coffer \
                     status`",
                ));
            }
            let verifying = all.index_verification_percent.map(waiting_for_indexes);
            let waits = if all.pace == 0 {
                PAUSED
            } else if let Some(verifying) = &verifying {
                verifying
            } else if all.drives.iter().any(|drive| !drive.leaving && !drive.state.serves()) {
                "another drive is offline, which can delay the drain: see `coffer drive list`"
            } else {
                "waiting for running uploads, index snapshots, backups and the redundancy count"
            };
            line.show(&all.moving.map_or_else(|| waits.to_owned(), progress));
            thread::sleep(POLL_INTERVAL);
        }
        drop(line);
        if *is_json {
            Ok(())
        } else {
            print(
                "The drive was drained. Remove it from the server's settings, and delete its \
                 directory.\n",
            )
        }
    }
}

/// The node at the endpoint; `None` without peers. Fails if that is evidently a load balancer.
pub(super) fn only_node(server: &RemoteArgs) -> Result<Option<String>, Failure> {
    // The command itself reports errors, and may be allowed where this call is not.
    let responding = || server.call(&ListDrives {}).ok().and_then(|drives| drives.node);
    let Some(node) = responding() else { return Ok(None) };
    if (0..3).filter_map(|_| responding()).any(|other| other != node) {
        return Err(Failure::usage(SEVERAL_NODES));
    }
    Ok(Some(node))
}

fn describe(path: &str, drain: &Drain) -> String {
    let Drain { bytes: stored, parity_before, parity_after, gains, .. } = drain;
    // If the parity drops, the other drives may receive almost nothing.
    let added = gains.iter().map(|gain| gain.bytes).sum();
    let mut fields = vec![
        ("Drive", format!("{path}, which holds about {}", bytes(*stored))),
        ("Parity", format!("{parity_before} before the drain, {parity_after} after")),
        ("Added to other drives", format!("about {}", bytes(added))),
    ];
    fields.extend(
        gains.iter().map(|gain| (gain.path.as_str(), format!("about {}", bytes(gain.bytes)))),
    );
    details(fields)
}

fn absolute(path: &Path) -> Result<String, Failure> {
    let path = std::path::absolute(path).map_err(|error| Failure::usage(error.to_string()))?;
    Ok(path.components().collect::<PathBuf>().to_string_lossy().into_owned())
}

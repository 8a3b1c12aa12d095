//! `coffer node`: the members of a running cluster.

use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, span};
use coffer_mgmt_api::{
    CancelNodeDrain, DrainNode, Drives, ListDrives, ListNodes, NodeDrain, NodeInfo, NodeState,
    Nodes, ReadmitNode, RemoveNode,
};

use super::call_error::CallError;
use super::can_stop::CanStopArgs;
use super::drive_facts::{drive_table, progress};
use super::dry_run::{self, Mode};
use super::parity::ParityArgs;
use super::session::Session;
use super::status::StatusArgs;
use crate::RecoverArgs;
use crate::output::warn;
use crate::progress::{POLL_INTERVAL, ProgressLine};
use crate::prompt::Confirmation;
use crate::table::{details, optional, table};

/// How long a waiting drain tolerates a server that does not respond, as during a restart.
const OUTAGE_MAX: Duration = Duration::from_secs(30);
/// How long `node list` waits for a node that was just started to open its port, and its store.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(1);
const START_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Subcommand)]
pub(crate) enum NodeCommand {
    /// Show the nodes, the leader, and how many more nodes may fail
    List {
        /// Also show the drives of each node
        #[arg(long)]
        drives: bool,
        /// Exit with code 3 if the cluster is not healthy
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        args: StatusArgs,
    },
    /// Check that reads and writes would go on without a node; exit code 3 if not
    CanStop(CanStopArgs),
    /// Change the parity of the cluster, and write all data again in the background
    Parity(ParityArgs),
    /// Decommission a node: move its data to the other nodes, and wait until it is removed
    Drain(DrainArgs),
    /// Remove a dead node for good, and rebuild its data from the other nodes
    #[command(arg = dry_run::flag())]
    Remove {
        /// The node's ID or cluster address
        node: String,
        /// Continue even if objects cannot be read without the node
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        confirmation: Confirmation,
        #[command(flatten)]
        args: StatusArgs,
    },
    /// Make a stopped node the only voter of a new cluster, after a majority is lost for good
    Recover(RecoverArgs),
    /// Let a node that a recovery gave up return with its shards; its metadata is replaced
    Readmit {
        /// The node's ID, which it prints when it is started
        node: String,
        /// Its cluster address
        address: String,
        #[command(flatten)]
        args: StatusArgs,
    },
}

#[derive(Args)]
pub(crate) struct DrainArgs {
    /// The node's ID or cluster address
    node: String,
    /// Cancel a running drain and keep the node; Ctrl-C only stops waiting for it
    #[arg(long, group = "instead")]
    cancel: bool,
    /// Return immediately; `coffer node list` shows the progress
    #[arg(long, group = "instead")]
    no_wait: bool,
    /// Only show how the data would be redistributed
    #[arg(long = "dry-run", group = "instead")]
    preview: bool,
    #[command(flatten)]
    args: StatusArgs,
}

impl NodeCommand {
    /// Runs the command.
    pub(crate) fn run(self, mode: Mode) -> Result<(), Failure> {
        match self {
            Self::List { drives, check, args } => Session::run(args.server, args.json, |session| {
                let list = list_once_started(session, ListNodes { details: drives })?;
                session.print(&list, || describe(&list))?;
                if check && !list.healthy {
                    return Err(Failure::found("the cluster is not healthy"));
                }
                Ok(())
            }),
            Self::CanStop(args) => args.run(),
            Self::Parity(args) => args.run(),
            Self::Readmit { node, address, args } => {
                Session::run(args.server, args.json, |session| {
                    let done = session.call(&(), &ReadmitNode { node, address })?;
                    session.report(&done, &format!("Readmitted node {}. Now start it.", done.id))
                })
            }
            Self::Drain(drain) => {
                Session::run(drain.args.server.clone(), drain.args.json, |session| {
                    drain.run(session)
                })
            }
            Self::Remove { node, args, .. } if mode == Mode::DryRun => {
                Session::run(args.server.with_mode(mode), args.json, |it| {
                    preview_removal(it, &node)
                })
            }
            Self::Remove { node, accept_loss, confirmation, args } => {
                confirmation.check_possible()?;
                Session::run(args.server, args.json, |session| {
                    warn_of_upgrade(session);
                    confirmation.ask(&format!("Remove node {node}? Its shards are given up."))?;
                    let removed = session.call(&(), &RemoveNode { node, accept_loss })?;
                    let id = &removed.id;
                    session.report(
                        &removed,
                        &format!("Removed node {id}. Now rotate the cluster key."),
                    )
                })
            }
            Self::Recover(_) => Err(super::needs_full("`node recover`")),
        }
    }
}

impl DrainArgs {
    fn run(&self, session: &Session) -> Result<(), Failure> {
        let node = &self.node;
        if self.cancel {
            let kept = session.call(&(), &CancelNodeDrain { node: node.clone() })?;
            return session.report(&kept, &format!("Node {node} stays in the cluster."));
        }
        warn_of_upgrade(session);
        let drained =
            session.call(&(), &DrainNode { node: node.clone(), preview: self.preview })?;
        if self.preview {
            return session.print(&drained, || describe_drain(node, &drained));
        }
        if self.no_wait {
            return session.report(&drained, &format!("Draining node {node}."));
        }
        wait_until_removed(session, &drained.id)?;
        let done = format!("Node {node} was drained and removed. Its directories can be deleted.");
        session.report(&drained, &done)
    }
}

fn preview_removal(session: &Session, node: &str) -> Result<(), Failure> {
    let (list, node) = (session.call(&(), &ListNodes::default())?, node.trim());
    let is_named = |it: &&NodeInfo| {
        [Some(&it.id), it.address.as_ref()]
            .into_iter()
            .flatten()
            .any(|name| name.eq_ignore_ascii_case(node))
    };
    // A dead node may share its address with the node that has replaced it.
    let found = list.nodes.iter().filter(is_named).min_by_key(|it| it.state != NodeState::Away);
    let found = found.ok_or_else(|| {
        Failure::failed(format!("there is no node {node:?}: see `coffer node list`"))
    })?;
    if found.state == NodeState::Up {
        return Err(Failure::failed(format!(
            "node {node} is running, so it would not be removed: use `coffer node drain`"
        )));
    }
    warn_of_upgrade(session);
    session.would_delete(format!("node {} at {}, with its shards,", found.id, name(found)))
}

/// Removing the last node with the older version ends an upgrade.
fn warn_of_upgrade(session: &Session) {
    // Removing a node does not need the permission to list nodes.
    let Ok(list) = session.call(&(), &ListNodes::default()) else { return };
    if !list.older_version_on.is_empty() {
        warn(&format!(
            "an older version runs on {}: removing the last of these nodes finishes the upgrade, \
             which cannot be undone",
            list.older_version_on.join(", ")
        ));
    }
}

fn list_once_started(session: &Session, request: ListNodes) -> Result<Nodes, Failure> {
    let begun = Instant::now();
    loop {
        match session.call(&(), &request) {
            Err(CallError::Unreachable(..)) if begun.elapsed() < LISTEN_TIMEOUT => {}
            Err(CallError::Problem(problem)) if problem.code == "ServerStarting" => {
                if begun.elapsed() >= START_TIMEOUT {
                    return Err(Failure::failed(
                        "the node is still starting: if it is new, its log says which peers it \
                         waits for",
                    ));
                }
            }
            result => return Ok(result?),
        }
        thread::sleep(POLL_INTERVAL);
    }
}

fn describe_drain(node: &str, drain: &NodeDrain) -> String {
    let effect = &drain.effect;
    let duration = drain.seconds.map_or_else(
        || "unknown until the cluster has moved data".to_owned(),
        |seconds| format!("about {}, at the rate of recent moves", span(seconds)),
    );
    let facts = details([
        ("Node", format!("{node} holds about {}, and can be drained", bytes(effect.bytes))),
        (
            "Parity",
            format!("{} before the drain, {} after", effect.parity_before, effect.parity_after),
        ),
        ("To write", format!("up to about {}", bytes(drain.bytes_to_write))),
        ("Duration", duration),
    ]);
    let gains = effect.gains.iter().map(|gain| [gain.path.clone(), bytes(gain.bytes)]);
    format!("{facts}\n{}", table(["NODE", "GROWS BY"], gains))
}

fn wait_until_removed(session: &Session, id: &str) -> Result<(), Failure> {
    let mut line = ProgressLine::new();
    let mut last_response = Instant::now();
    loop {
        thread::sleep(POLL_INTERVAL);
        let list = match session.call(&(), &ListNodes::default()) {
            Ok(list) => list,
            Err(error) if error.is_transient() && last_response.elapsed() < OUTAGE_MAX => continue,
            Err(error) => {
                return Err(Failure::failed(format!(
                    "{error}; keep the node's data until `coffer node list` on another node no \
                     longer shows it"
                )));
            }
        };
        last_response = Instant::now();
        let Some(node) = list.nodes.iter().find(|node| node.id == id) else { return Ok(()) };
        // Without a leader, the list may be older than the drain.
        let state = match node.state {
            _ if list.leader.is_none() => "waiting for a leader".to_owned(),
            NodeState::Up => return Err(Failure::failed("the drain was canceled")),
            NodeState::Away => "the node is offline".to_owned(),
            NodeState::Joining | NodeState::Draining => format!("{} left", bytes(node.stored)),
        };
        let moving = session.call(&(), &ListDrives {}).ok().and_then(|drives| drives.moving);
        line.show(
            &moving.map_or_else(|| [vec![state], list.warnings].concat().join("; "), progress),
        );
    }
}

fn describe(list: &Nodes) -> String {
    let leader = list.nodes.iter().find(|node| list.leader.as_ref() == Some(&node.id));
    let mut facts = vec![
        ("Cluster", list.cluster.clone().unwrap_or_else(|| "None (no peers)".to_owned())),
        ("Status", if list.healthy { "Healthy" } else { "Not healthy" }.to_owned()),
        ("Leader", leader.map_or_else(|| "None".to_owned(), name)),
        ("Tolerates", count(list.tolerates.into(), "node failure")),
    ];
    if let Some(tolerates) = list.tolerates_zone {
        let outcome =
            if tolerates { "any one may fail" } else { "the failure of one is not tolerated" };
        facts.push(("Zones", outcome.to_owned()));
    }
    facts.extend(list.warnings.iter().map(|warning| ("Warning", warning.clone())));
    facts.extend(list.advice.iter().map(|advice| ("Advice", advice.clone())));
    let rows = list.nodes.iter().map(|node| {
        // A node that has not responded since this one started is not known to be empty.
        let if_known = |figure: String| optional((!node.version.is_empty()).then_some(figure));
        [
            node.id.clone(),
            optional(node.address.as_ref()),
            format!("{:?}", node.role).to_lowercase(),
            format!("{:?}", node.state).to_lowercase(),
            node.version.clone(),
            if_known(node.applied.to_string()),
            if_known(bytes(node.stored)),
        ]
    });
    let header = ["ID", "ADDRESS", "ROLE", "STATE", "VERSION", "APPLIED", "STORED"];
    let mut sections = vec![details(facts), table(header, rows)];
    if list.tolerates_zone.is_some() {
        let mut rows: Vec<_> =
            list.nodes.iter().map(|it| [optional(it.zone.as_ref()), name(it)]).collect();
        rows.sort();
        sections.push(table(["ZONE", "NODE"], rows));
    }
    for node in list.nodes.iter().filter(|node| !node.drives.is_empty()) {
        let drives = Drives { drives: node.drives.clone(), ..Drives::default() };
        sections.push(details([("Node", name(node))]) + &drive_table(&drives));
    }
    sections.join("\n")
}

fn name(node: &NodeInfo) -> String {
    node.address.as_ref().unwrap_or(&node.id).clone()
}

//! `coffer scrub`: asks a running server or cluster for a pass of the scrub, and shows its status afterwards.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::speed::ByteRate;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::{BeginScrub, CancelScrub, GetScrub, ListNodes, NodeState, Scrub, ScrubPass};

use super::RemoteArgs;
use super::drive::only_node;
use super::drive_facts::waiting_for_indexes;
use super::status::{StatusArgs, status};
use crate::output::note;
use crate::progress::{POLL_INTERVAL, ProgressLine};

/// How long a node may fail to report its scrub, as during a restart.
const SILENCE_MAX: Duration = Duration::from_secs(30);

#[derive(Args)]
pub(crate) struct ScrubArgs {
    /// Cancel the running scrub; Ctrl-C only stops waiting for it
    #[arg(long)]
    cancel: bool,
    /// Return immediately; `coffer status` shows the progress
    #[arg(long, conflicts_with = "cancel")]
    no_wait: bool,
    /// In a cluster, only the node that responds
    #[arg(long)]
    this_node: bool,
    #[command(flatten)]
    status: StatusArgs,
}

/// The scrub of each node that responds, by its address.
type Scrubs = BTreeMap<String, Scrub>;

/// What the nodes of a cluster report.
struct Reports {
    scrubs: Scrubs,
    /// A node that is up, but has not reported its scrub.
    silent: Option<String>,
}

/// Runs the command.
pub(crate) fn scrub(args: &ScrubArgs) -> Result<(), Failure> {
    let server = &args.status.server;
    // A user who may only start a scrub cannot read this. It is empty without peers.
    let reports = if args.this_node { None } else { of_nodes(server).ok() };
    let all_nodes = !args.this_node && reports.as_ref().is_none_or(|it| !it.scrubs.is_empty());
    if !all_nodes {
        only_node(server)?;
    }
    if args.cancel {
        return server.call(&CancelScrub { all_nodes });
    }
    let own = server.call(&BeginScrub { all_nodes })?;
    if args.no_wait {
        return Ok(());
    }
    let passes = if all_nodes {
        let Reports { scrubs: before, silent } = reports.map_or_else(|| of_nodes(server), Ok)?;
        // Without its last pass, the end of its new one cannot be recognised.
        if let Some(node) = silent {
            return Err(Failure::failed(format!(
                "the scrub has started, but node {node} did not report its progress: run \
                 `coffer scrub` again to wait for all nodes"
            )));
        }
        let passes = wait(&before, || of_nodes(server).map(|reports| reports.scrubs))?;
        // The status below has the figures of only one node.
        for (node, ScrubPass { done, damaged, .. }) in before.keys().zip(&passes) {
            note(&format!("Node {node}: {} verified, corrupt extents: {damaged}", bytes(*done)));
        }
        passes
    } else {
        let only = |scrub| Scrubs::from([(String::new(), scrub)]);
        wait(&only(own), || server.call(&GetScrub {}).map(only))?
    };
    status(&args.status)?;
    if passes.iter().any(|pass| pass.damaged > 0) {
        let text = "the scrub found corruption in data that has since been repaired or deleted: \
             check the drive";
        return Err(Failure::found(text));
    }
    // Only the leader's scrub checks the tiers.
    if args.this_node { Ok(()) } else { require_checked_tiers(server, &passes) }
}

fn require_checked_tiers(server: &RemoteArgs, passes: &[ScrubPass]) -> Result<(), Failure> {
    let began = passes.iter().map(|pass| pass.began).min();
    let tiers = super::tier::visible(server)?;
    match tiers.iter().find(|tier| tier.files > 0 && tier.checked < began) {
        Some(tier) => Err(Failure::found(format!(
            "the scrub could not check the tier {}: the server's log has the cause",
            tier.class
        ))),
        None => Ok(()),
    }
}

fn of_nodes(server: &RemoteArgs) -> Result<Reports, Failure> {
    let nodes = server.call(&ListNodes { details: true })?.nodes;
    let serving = nodes.iter().filter(|it| matches!(it.state, NodeState::Up | NodeState::Draining));
    let silent = serving.filter(|node| node.scrub.is_none()).find_map(|node| node.address.clone());
    let scrubs = nodes.into_iter().filter_map(|node| Some((node.address?, node.scrub?))).collect();
    Ok(Reports { scrubs, silent })
}

/// Shows the progress until each node has finished another pass than `before`, and returns those.
fn wait(
    before: &Scrubs,
    read: impl Fn() -> Result<Scrubs, Failure>,
) -> Result<Vec<ScrubPass>, Failure> {
    let mut line = ProgressLine::new();
    let mut rate_meter = ByteRate::default();
    let mut last_complete = Instant::now();
    if verification_percent(before).is_some() {
        note("The scrub begins once the indexes are verified after startup.");
    }
    loop {
        thread::sleep(POLL_INTERVAL);
        let now = read()?;
        if let Some(silent) = before.keys().find(|node| !now.contains_key(*node)) {
            if last_complete.elapsed() < SILENCE_MAX {
                continue;
            }
            return Err(Failure::failed(format!(
                "node {silent} stopped responding during the scrub"
            )));
        }
        last_complete = Instant::now();
        let finished = |node: &String| now[node].last.filter(|it| Some(*it) != before[node].last);
        let passes = before.keys().map(|node| finished(node).or(now[node].running));
        let passes: Vec<_> = passes.collect::<Option<_>>().ok_or_else(|| {
            Failure::failed("the scrub was stopped before it finished: see `coffer status`")
        })?;
        if before.keys().all(|node| finished(node).is_some()) {
            return Ok(passes);
        }
        if let Some(percent) = verification_percent(&now) {
            // The time of the wait must not count towards the scrub's rate.
            rate_meter = ByteRate::default();
            line.show(&waiting_for_indexes(percent));
            continue;
        }
        let done = passes.iter().map(|pass| pass.done).sum();
        let expected = passes.iter().map(|pass| pass.expected).sum();
        line.show(&rate_meter.describe("Data", done, expected));
    }
}

/// How far the slowest node is that still verifies its indexes.
fn verification_percent(scrubs: &Scrubs) -> Option<u8> {
    scrubs.values().filter_map(|scrub| scrub.index_verification_percent).min()
}

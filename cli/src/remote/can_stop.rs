//! `coffer node can-stop`: tells a rollout whether reads and writes would go on without a node.

use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::{ListNodes, NodeInfo, NodeState, Nodes};

use super::call_error::CallError;
use super::drive::only_node;
use super::session::Session;
use super::status::StatusArgs;
use crate::progress::{POLL_INTERVAL, ProgressLine};

#[derive(Args)]
pub(crate) struct CanStopArgs {
    /// The node's ID or cluster address [default: the node that responds]
    node: Option<String>,
    /// Wait up to this long until it can be stopped
    #[arg(long, value_name = "SECONDS", default_value_t = 0)]
    wait: u32,
    #[command(flatten)]
    args: StatusArgs,
}

impl CanStopArgs {
    pub(super) fn run(&self) -> Result<(), Failure> {
        if self.node.is_none() {
            only_node(&self.args.server)?;
        }
        Session::run(self.args.server.clone(), self.args.json, |session| {
            let node = self.until_stoppable(session)?;
            let name = node.address.unwrap_or(node.id);
            let check = node
                .stop
                .ok_or_else(|| Failure::failed("the response lacks the details of the node"))?;
            let Some(reason) = &check.reason else {
                return session.report(&check, &format!("Node {name} can be stopped."));
            };
            session.print(&check, String::new)?;
            Err(Failure::found(format!("node {name} cannot be stopped now: {reason}")))
        })
    }

    /// The node once it can be stopped, or when the time is up.
    fn until_stoppable(&self, session: &Session) -> Result<NodeInfo, Failure> {
        let deadline = Instant::now() + Duration::from_secs(self.wait.into());
        let mut line = ProgressLine::new();
        loop {
            let may_wait = Instant::now() < deadline;
            match session.call(&(), &ListNodes { details: true }) {
                // A node whose store is not open serves nobody, and must not hold up its own stop.
                Err(CallError::Problem(problem)) if problem.code == "ServerStarting" => {
                    return Err(CallError::Problem(problem).into());
                }
                Err(error) if error.is_transient() && may_wait => line.show(&error.to_string()),
                list => {
                    let node = self.find(list?)?;
                    match node.stop.as_ref().and_then(|check| check.reason.as_ref()) {
                        Some(reason) if may_wait => line.show(reason),
                        _ => return Ok(node),
                    }
                }
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn find(&self, list: Nodes) -> Result<NodeInfo, Failure> {
        let name = self.node.as_ref().unwrap_or(&list.this_node).trim();
        let is_named = |node: &NodeInfo| {
            node.address.iter().chain([&node.id]).any(|it| it.eq_ignore_ascii_case(name))
        };
        // A wiped node shares its address with its former ID, which is away.
        let named = list.nodes.into_iter().filter(is_named);
        named.min_by_key(|node| node.state == NodeState::Away).ok_or_else(|| {
            Failure::failed(format!("no node has the id or address {name}: see `coffer node list`"))
        })
    }
}

//! One machine of a cluster: its drives, and the process that runs a node as the server does.

use std::path::PathBuf;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_cluster::{Exit, Node, NodeConfig, StartError};
use coffer_storage_engine::EngineConfig;
use coffer_storage_engine::bucket::Compression;
use coffer_storage_engine::ports::network::Network;
use coffer_storage_engine::ports::{Overwrite, Runtime, World};
use coffer_storage_engine::replica::LEVEL;
use coffer_types::NodeId;
use futures::future::{Either, select};
use tokio::sync::Notify;

use super::ledger::Ledger;
use crate::disk::{DiskFaults, Restart, VolumeOptions};
use crate::failure::FailureKind;
use crate::fleet::fates::{FatedFileSystem, Fates};
use crate::scenario::describe;
use crate::world::{Host, Process, SimWorld};

/// How long a supervisor waits before it starts a node again that has failed.
const RESTART_DELAY: Duration = Duration::from_secs(2);

pub(super) struct Machine {
    pub(super) host: Host,
    pub(super) process: Process,
    /// Those of the current process.
    pub(super) ports: Option<World>,
    pub(super) drives: Vec<PathBuf>,
    pub(super) fates: Fates,
    pub(super) state: SharedState,
    /// Asks the current process to stop cleanly.
    pub(super) terminate: Arc<Notify>,
    /// Stands for the locks that the layers above the engine hold on the leader.
    pub(super) leader_lock: Arc<tokio::sync::Mutex<()>>,
    /// Held by the fault that pauses or restarts this machine, so that no other one does.
    pub(super) control: Arc<tokio::sync::Mutex<()>>,
    /// It has left the cluster or was destroyed, and is never started again.
    pub(super) is_retired: bool,
    /// A fault has damaged or removed shards on its drives, and they are not repaired yet.
    pub(super) has_lost_shards: bool,
    /// The highest level that the installed version supports.
    pub(super) max_level: u32,
    pub(super) zone: Option<String>,
    drives_made: usize,
}

/// What a machine shares with its process.
#[derive(Clone, Default)]
pub(super) struct SharedState(Arc<Mutex<State>>);

#[derive(Default)]
pub(super) struct State {
    pub(super) node: Option<Node>,
    pub(super) id: Option<NodeId>,
    /// A drive is faulty, so the node may fail to start, to run or to stop.
    pub(super) may_fail: bool,
    /// Why it has failed last.
    pub(super) failure: Option<String>,
    /// An operator has asked for its removal.
    pub(super) may_leave: bool,
}

impl SharedState {
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Machine {
    /// A machine without drives, whose process runs nothing yet.
    pub(super) fn new(world: &SimWorld, number: usize, faults: DiskFaults) -> Self {
        let mut host = Host::new(world, number, faults);
        Self {
            process: host.boot(world, Restart::Process),
            fates: Fates::on(host.disk()),
            host,
            ports: None,
            drives: Vec::new(),
            state: SharedState::default(),
            terminate: Arc::default(),
            leader_lock: Arc::default(),
            control: Arc::default(),
            is_retired: false,
            has_lost_shards: false,
            max_level: LEVEL,
            zone: None,
            drives_made: 0,
        }
    }

    pub(super) fn add_drive(&mut self) -> PathBuf {
        let root = self.name_drive();
        self.host.disk().make_folder(&root);
        root
    }

    /// Adds a drive of exactly this size. Other drives report a random part of their disk.
    pub(super) fn add_drive_of(&mut self, capacity: u64) {
        let options =
            VolumeOptions { capacity, overwrite: Overwrite::InPlace, fails_at_flush: false };
        let root = self.name_drive();
        self.host.disk().make_volume(&root, options);
    }

    fn name_drive(&mut self) -> PathBuf {
        let root = PathBuf::from(format!("/n{}-drive-{}", self.process.host(), self.drives_made));
        self.drives_made += 1;
        self.drives.push(root.clone());
        root
    }

    /// Replaces the process with an empty one, and returns its ports.
    pub(super) fn reboot(&mut self, world: &SimWorld, restart: Restart) -> World {
        self.process.kill();
        self.state.lock().node = None;
        self.host.disk().disarm();
        self.process = self.host.boot(world, restart);
        self.terminate = Arc::default();
        self.leader_lock = Arc::default();
        let ports = self.host.ports(world, &self.process);
        let file_system = Arc::new(FatedFileSystem(ports.file_system, self.fates.clone()));
        self.ports.insert(World { file_system, ..ports }).clone()
    }

    /// The node, if it has started and its process has not ended.
    pub(super) fn node(&self) -> Option<Node> {
        self.state.lock().node.clone().filter(|_| self.process.is_alive())
    }
}

/// The main task of a process.
pub(super) struct Supervisor {
    pub(super) node_config: NodeConfig,
    pub(super) engine_config: EngineConfig,
    pub(super) ports: World,
    pub(super) network: Arc<dyn Network>,
    pub(super) process: Process,
    pub(super) state: SharedState,
    pub(super) terminate: Arc<Notify>,
    pub(super) ledger: Ledger,
}

impl Supervisor {
    /// Runs the node until it is terminated or removed.
    pub(super) async fn run(self) {
        while let Some(exit) = self.run_once().await {
            match exit {
                Exit::Reopen => self.ledger.count("node reopened"),
                Exit::Removed if self.state.lock().may_leave => return,
                Exit::Removed => return self.violate("was removed unasked"),
                Exit::Failed(reason) => {
                    self.fail(&reason);
                    self.process.sleep(RESTART_DELAY).await;
                }
            }
        }
    }

    /// Returns `None` if the process is to end.
    async fn run_once(&self) -> Option<Exit> {
        let start = Node::start(
            self.node_config.clone(),
            self.engine_config.clone(),
            self.ports.clone(),
            Arc::clone(&self.network),
        );
        let node = match Box::pin(start).await {
            Ok(node) => node,
            Err(StartError::Removed | StartError::MarkedRemoved) => return Some(Exit::Removed),
            Err(error) => return Some(Exit::Failed(format!("at the start: {}", describe(&error)))),
        };
        node.engine().start_scrubbing(None);
        node.engine().compress_by_default(Compression::Unencrypted);
        self.publish(&node);
        let exit = match select(pin!(node.until_exit()), pin!(self.terminate.notified())).await {
            // A node that learns of its removal only when it returns reports a failed start.
            Either::Left((Exit::Failed(reason), _))
                if reason == StartError::Removed.to_string() =>
            {
                Some(Exit::Removed)
            }
            Either::Left((exit, _)) => Some(exit),
            Either::Right(_) => None,
        };
        if exit.is_none() {
            node.engine().stop_taking_shards();
            node.hand_over().await;
        }
        self.state.lock().node = None;
        if let Err(error) = node.stop().await {
            self.fail(&format!("at the stop: {}", describe(&error)));
        }
        exit
    }

    fn publish(&self, node: &Node) {
        tracing::info!(id = %node.id(), "node started");
        self.ledger.lock().starts += 1;
        if let Some(damage) = node.report().damage.iter().chain(&node.report().gone).next() {
            self.fail(&format!("the start reports: {damage}"));
        }
        let mut state = self.state.lock();
        state.node = Some(node.clone());
        if state.id.replace(node.id()).is_some_and(|earlier| earlier != node.id()) {
            self.violate("has a new id, although its drives were kept");
        }
    }

    fn fail(&self, reason: &str) {
        tracing::info!(reason, "node failed");
        self.state.lock().failure = Some(reason.to_owned());
        if !self.state.lock().may_fail {
            self.violate(&format!("fails on sound drives: {reason}"));
        }
    }

    fn violate(&self, text: &str) {
        // After a power cut, the rest of the current step sees errors that nobody else could see.
        if self.process.is_alive() {
            self.ledger.violate(FailureKind::Refused, format!("n{} {text}", self.process.host()));
        }
    }
}

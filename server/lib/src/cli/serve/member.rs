//! `coffer serve` with peers. The ports outlive the store, which is reopened after a snapshot.
//!
//! ```text
//! ports bound ─► node founds, joins or opens ─► serves ─► signal ─► not ready, but serving for 5 s
//!                          ▲                      │                 and handing over ─► requests
//!                          └─ snapshot received ──┘                 finish ─► node stops
//! ```

use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use coffer_cluster::quic::QuicNetwork;
use coffer_cluster::{Exit, Node};
use coffer_environment::config::{ClusterSettings, Settings};
use coffer_environment::failure::Failure;
use coffer_environment::host::cluster_key;
use coffer_environment::host::shutdown::{Stage, StopRequest};
use coffer_frontend::observability::supervisor;
use coffer_storage_engine::jobs::{JobSpec, Runner};
use coffer_storage_engine::ports::network::Network;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::running::Running;
use super::{CUT_GRACE, Handlers, Listening, PortTask, drain, unless_job_dies};
use crate::wiring::member::{self, Member};
use crate::wiring::store_key;

/// How long a node accepts requests after it has become unready, so that balancers notice first.
const UNREADY_PERIOD: Duration = Duration::from_secs(5);
/// How long a removed node keeps responding, so that a `node drain` that asks it sees the end.
const REMOVED_PERIOD: Duration = Duration::from_secs(3);
/// Bounds the last writes of a stop, which cannot succeed without a majority.
const LAST_WRITES_TIMEOUT: Duration = Duration::from_secs(3);
const READY_INTERVAL: Duration = Duration::from_millis(50);

/// Serves until a signal asks to stop, or the node is removed or fails.
pub(super) async fn serve(
    settings: &Settings,
    cluster: &ClusterSettings,
    listening: Listening,
    stop: StopRequest,
) -> Result<(), Failure> {
    let network = bind(cluster, &listening.handlers.jobs)?;
    let Listening { handlers, s3, management } = listening;
    // Not only when it is ready: `systemctl start` would wait for nodes that are started after it.
    supervisor::ready(Arc::clone(&handlers.lifecycle));
    let mut process = Process {
        settings,
        cluster,
        network: Arc::<QuicNetwork>::clone(&network),
        handlers,
        ports: vec![s3, management],
        stop,
        is_announced: false,
    };
    let result = process.run().await;
    network.close().await;
    result.inspect(|()| tracing::info!("stopped"))
}

fn bind(cluster: &ClusterSettings, jobs: &Runner) -> Result<Arc<QuicNetwork>, Failure> {
    let ClusterSettings { listen, advertise, key_file, .. } = cluster;
    let keys = cluster_key::read(key_file)?;
    let fingerprints = keys.fingerprints().join(",");
    let network = QuicNetwork::bind(*listen, advertise, keys)
        .map_err(|error| Failure::bind(*listen, "--cluster-listen", &error))?;
    let (file, own) = (key_file.clone(), Arc::clone(&network));
    let follow = move || cluster_key::follow(file.clone(), Arc::clone(&own));
    tokio::spawn(jobs.run(JobSpec::every_node("cluster-key-file"), follow));
    tracing::info!(%listen, advertise, fingerprints, "listening for other nodes on UDP");
    Ok(network)
}

/// Why a store stops serving.
enum Ending {
    Signal,
    Node(Exit),
}

struct Process<'a> {
    settings: &'a Settings,
    cluster: &'a ClusterSettings,
    network: Arc<dyn Network>,
    handlers: Handlers,
    ports: Vec<PortTask>,
    stop: StopRequest,
    is_announced: bool,
}

impl Process<'_> {
    async fn run(&mut self) -> Result<(), Failure> {
        loop {
            let begun = Instant::now();
            let (network, progress) =
                (Arc::clone(&self.network), self.handlers.lifecycle.start_progress.clone());
            let key_service = self.handlers.key_service.as_ref();
            let start =
                member::start_node(self.settings, self.cluster, network, key_service, progress);
            let start = self.handlers.starting(self.settings, start);
            let node = tokio::select! {
                biased;
                _ = self.stop.wait() => return Ok(()),
                node = start => node?,
            };
            let serve = Box::pin(self.serve_store(&node, begun));
            let ending = unless_job_dies(node.engine(), serve).await?;
            let stopped = node.stop().await.map_err(|error| Failure::from_error(&error));
            if node.is_removed() {
                member::erase_secrets(self.settings).await;
            }
            match ending? {
                Ending::Node(Exit::Reopen) => stopped?,
                Ending::Node(Exit::Failed(reason)) => return Err(Failure::failed(reason)),
                Ending::Node(Exit::Removed) => {
                    tracing::info!("this node was removed from its cluster, so it stops");
                    return stopped;
                }
                Ending::Signal => return stopped,
            }
            tracing::info!("reopening the store");
        }
    }

    async fn serve_store(&mut self, node: &Node, begun: Instant) -> Result<Ending, Failure> {
        let (network, key_service) = (Arc::clone(&self.network), self.handlers.key_service.clone());
        let open =
            member::open(self.settings, node, network, key_service.as_ref(), begun.into_std());
        let store = tokio::select! {
            biased;
            ending = until_ending(node, &mut self.stop) => return Ok(ending),
            store = open => store?,
        };
        let member = store.member.clone().expect("it was opened as a member");
        let mut running = Running::start(self.settings, store, &self.handlers, &self.stop)?;
        let target = Arc::clone(&self.handlers.management);
        // Dropping the set ends its tasks.
        let mut routing = JoinSet::new();
        let router = Arc::clone(&member.router);
        let receive = move || Arc::clone(&target).receive_forwarded(Arc::clone(&router));
        let spec = JobSpec::every_node("forwarding-listener").event_driven();
        routing.spawn(node.engine().run_job(spec, receive));
        let router = Arc::clone(&member.router);
        let follow = move || Arc::clone(&router).follow_access();
        routing.spawn(node.engine().run_job(JobSpec::every_node("access-refresh"), follow));

        let announce = async {
            while !self.is_announced {
                sleep(READY_INTERVAL).await;
                if self.handlers.lifecycle.is_ready() {
                    self.is_announced = true;
                    running.announce(self.settings, &self.handlers).await;
                }
            }
            pending::<Infallible>().await
        };
        let ending = tokio::select! {
            biased;
            ending = until_ending(node, &mut self.stop) => ending,
            never = announce => match never {},
        };
        running.stop_listeners();
        match ending {
            Ending::Signal => self.leave(&member).await,
            Ending::Node(Exit::Removed) => {
                self.become_unready();
                sleep(REMOVED_PERIOD).await;
                self.drain_ports(CUT_GRACE).await;
            }
            Ending::Node(Exit::Reopen | Exit::Failed(_)) => {
                self.handlers.lifecycle.reopening();
                self.handlers.s3.close();
                self.handlers.management.close();
            }
        }
        let last_writes = async move {
            running.stop_jobs().await;
            running.finish().await;
        };
        if timeout(LAST_WRITES_TIMEOUT, last_writes).await.is_err() {
            tracing::info!("the cluster does not respond: the newest statistics are not stored");
        }
        Ok(ending)
    }

    /// Takes the node out of service without failing a request.
    async fn leave(&mut self, member: &Member) {
        let grace = self.settings.limits.shutdown_grace;
        let period = UNREADY_PERIOD.min(grace);
        let deadline = Instant::now() + period + grace;
        self.become_unready();
        member.node.engine().stop_taking_shards();
        let clients = async {
            sleep(period).await;
            self.drain_ports(grace).await;
        };
        tokio::join!(clients, member.router.hand_over(deadline));
        // The first attempt may have found no successor.
        member.router.hand_over(deadline).await;
    }

    fn become_unready(&self) {
        self.handlers.lifecycle.stop();
        supervisor::stopping();
        for port in &self.ports {
            port.stop.advance(Stage::Leaving);
        }
    }

    async fn drain_ports(&mut self, grace: Duration) {
        let deadline = Instant::now() + grace;
        // In turn: the management port is last, and serves probes while S3 requests finish.
        for port in self.ports.drain(..) {
            drain(port, deadline.saturating_duration_since(Instant::now()).max(CUT_GRACE)).await;
        }
    }
}

async fn until_ending(node: &Node, stop: &mut StopRequest) -> Ending {
    tokio::select! {
        biased;
        exit = node.until_exit() => Ending::Node(exit),
        signal = stop.wait() => {
            tracing::info!(signal, "stopping: running requests finish first");
            Ending::Signal
        }
        // Opening finds the new key if it is in place by now, and otherwise fails and asks for it.
        () = store_key::until_missed(node.engine()) => Ending::Node(Exit::Reopen),
    }
}

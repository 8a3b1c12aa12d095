//! From whatever the directories hold to a running member.
//!
//! | the directories hold | next step | its commit point |
//! |---|---|---|
//! | nothing | found, or format for joining | the first topology; `drive.id` |
//! | a store without peers | found | the first topology |
//! | the mark `CLUSTER`, but no topology | be admitted, and fetch a snapshot | the snapshot's marker |
//! | a topology, on half of the drives | wait for the peers to confirm them | the drive membership |
//! | a topology | open | |
//!
//! Each step begins by looking at the directories, so a start continues where a crash ended the last.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use coffer_storage_engine::engine::OpenError;
use coffer_storage_engine::engine::membership::{
    Invitation, SnapshotSink, StoredNode, format_for_joining, inspect, restore_key,
};
use coffer_storage_engine::jobs::JobSpec;
use coffer_storage_engine::ports::network::{MemberId, Peer, Service, listener};
use coffer_storage_engine::replica::{
    ClusterLinks, DegradedStart, DriveQuorum, Liveness, Replica, watch,
};
use coffer_storage_engine::{Engine, EngineConfig, Planted, Sizes, StartReport};
use coffer_types::ClusterId;

use super::confirmation::Confirmation;
use super::{Node, monitor, rival, warnings};
use crate::config::NodeConfig;
use crate::consensus::{Doubt, Raft, StartOptions, doubt};
use crate::error::StartError;
use crate::membership::announcements::{Announcements, announce};
use crate::membership::catch_up::CatchUp;
use crate::membership::client::{Client, check_versions, members};
use crate::membership::discovery::{Discovered, discover};
use crate::membership::member::Member;
use crate::membership::protocol::{Request, Standing};
use crate::membership::{leader, pings, service};
use crate::snapshot::SnapshotServer;
use crate::tasks::TaskGroup;

pub(super) async fn start(
    config: NodeConfig,
    storage: EngineConfig,
    client: Client,
) -> Result<Node, StartError> {
    let mut founding_report = None;
    let announcements = Announcements::new(&client);
    loop {
        let stored = inspect(&storage, &client.world).await?;
        if let Some(stored) = stored {
            if stored.is_removed {
                let leader = leader_if_readmitted(&config, &client, stored).await?;
                // Without a response, opening says that the key is missing.
                if let Ok(invitation) = client.call::<Invitation>(&leader, &Request::Invite).await {
                    restore_key(&storage, &client.world, &invitation).await?;
                }
            }
            if stored.is_clustered && !stored.is_upgraded {
                // Before the drives are marked, so that the old binary can start again.
                check_versions(&client.survey(config.other_peers().collect(), None).await)?;
            }
            let open = open_confirmed(&config, &storage, &client, stored, &announcements);
            match Box::pin(open).await {
                Ok(None) => continue,
                Ok(Some(mut opened)) => {
                    if stored.is_removed {
                        opened.engine.unmark_removed().await?;
                    }
                    opened.report = founding_report.unwrap_or(opened.report);
                    return opened.run(config, client).await;
                }
                Err(StartError::Open(OpenError::NotMember)) => {}
                Err(error) => return Err(error),
            }
            if stored.is_clustered {
                let joining = Box::pin(join(&config, &storage, &client, stored, &announcements));
                announcements.during(None, joining).await?;
                continue;
            }
        }
        match discover(&client, &config, stored.is_some(), &announcements).await? {
            Discovered::Found => founding_report = Some(found(&config, &storage, &client).await?),
            Discovered::Join(invitation) => {
                format_for_joining(&storage, &client.world, invitation).await?;
            }
        }
    }
}

/// Opens a member, once its drives are known to be current or its vote no longer counts. Returns
/// `None` if other drives are there by now.
async fn open_confirmed(
    config: &NodeConfig,
    storage: &EngineConfig,
    client: &Client,
    stored: StoredNode,
    announcements: &Announcements,
) -> Result<Option<Opened>, StartError> {
    let mut degraded: Option<DegradedStart> = None;
    loop {
        let opened = Opened::open(storage, client, config.max_level, degraded.clone()).await?;
        let doubt = match opened.doubt().await {
            Ok(None) => return Ok(Some(opened)),
            Ok(Some(doubt)) => doubt,
            Err(error) => {
                // The first error is the one to report.
                let _ = opened.close().await;
                return Err(error);
            }
        };
        // A replacement may have joined by now. Drives without space stay read-only.
        let DriveQuorum { present, is_met, .. } = &doubt.quorum;
        let is_settled =
            |it: DegradedStart| it.drives == *present || (*is_met && it.drives.is_subset(present));
        if degraded.is_some_and(is_settled) {
            return Ok(Some(opened));
        }
        let (topology, missing) = (opened.replica.topology(), opened.replica.missing_drives());
        opened.close().await?;
        let doubt = &doubt;
        let confirmation =
            Confirmation { config, client, announcements, stored, topology, doubt, missing };
        degraded = Box::pin(confirmation.wait(storage)).await?;
        if degraded.is_none() {
            return Ok(None);
        }
    }
}

/// The leader, if the peer that is furthest knows a removed node as a member again. If that peer is
/// only behind, the node learns of its removal once more.
async fn leader_if_readmitted(
    config: &NodeConfig,
    client: &Client,
    stored: StoredNode,
) -> Result<Peer, StartError> {
    let survey = client.survey(config.other_peers().collect(), Some(stored.node)).await;
    let led = members(&survey).map(|(_, member)| member).filter(|member| member.leader.is_some());
    let newest = led.max_by_key(|member| member.applied).ok_or(StartError::MarkedRemoved)?;
    match newest.standing {
        Standing::Member { .. } => newest.leader_peer().ok_or(StartError::MarkedRemoved),
        Standing::Removed => Err(StartError::Removed),
        Standing::Duplicate { .. } | Standing::Unknown => Err(StartError::MarkedRemoved),
    }
}

async fn found(
    config: &NodeConfig,
    storage: &EngineConfig,
    client: &Client,
) -> Result<StartReport, StartError> {
    let (engine, report) = Box::pin(Engine::open(storage.clone(), client.world.clone())).await?;
    let cluster = ClusterId::random(&*client.world.rand);
    let commit = async {
        if let Some(day) = config.lifecycle_day {
            engine.set_lifecycle_day(day).await.map_err(|error| StartError::storage(&error))?;
        }
        let founded = engine.found_cluster(cluster, config.advertise.clone()).await;
        founded.map_err(|error| StartError::storage(&error))
    };
    commit.await.and(engine.close().await.map_err(|error| StartError::storage(&error)))?;
    tracing::info!(%cluster, "founded a cluster");
    Ok(report)
}

async fn join(
    config: &NodeConfig,
    storage: &EngineConfig,
    client: &Client,
    stored: StoredNode,
    announcements: &Announcements,
) -> Result<(), StartError> {
    tracing::info!(node = %stored.node, "joining the cluster");
    // Everything comes from the other nodes, so it does not matter whether a missing drive is newer.
    let mut storage = storage.clone();
    storage.protection.accept_degraded = true;
    let mut catch_up = CatchUp::new(client, config, stored.node, stored.store);
    loop {
        let addresses = config.other_peers().chain(announcements.addresses()).collect();
        let Some(source) = catch_up.find_source(addresses).await? else { continue };
        let sink = SnapshotSink::for_joining(&storage, &client.world).await?;
        if let Some(sink) = catch_up.fetch(source, sink).await {
            return Ok(sink.commit().await?);
        }
    }
}

/// A member's engine, before it takes part in anything.
pub(super) struct Opened {
    pub(super) engine: Engine,
    pub(super) replica: Replica,
    raft: Raft,
    report: StartReport,
    liveness: watch::Sender<Liveness>,
}

impl Opened {
    pub(super) async fn open(
        storage: &EngineConfig,
        client: &Client,
        max_level: u32,
        degraded: Option<DegradedStart>,
    ) -> Result<Self, OpenError> {
        let planted = match &storage.sizes {
            Sizes::Given(limits) => limits.planted,
            Sizes::ByDrive { .. } => Planted::default(),
        };
        let Client { world, network } = client.clone();
        let raft = Raft::new(&world, Arc::clone(&network), planted);
        let liveness = watch::Sender::new(Liveness::new());
        let links = ClusterLinks {
            consensus: Arc::new(raft.clone()),
            network,
            liveness: liveness.subscribe(),
            max_level,
            degraded,
        };
        let (engine, report) = Box::pin(Engine::open_member(storage.clone(), world, links)).await?;
        let replica = engine.replica().expect("it was opened as a member");
        Ok(Self { engine, replica, raft, report, liveness })
    }

    pub(super) async fn doubt(&self) -> Result<Option<Doubt>, StartError> {
        let may_have_lost_log = self.engine.has_lost_log().await?;
        let doubt = doubt(&self.engine, &self.replica, may_have_lost_log).await;
        doubt.map_err(|error| StartError::storage(&error))
    }

    pub(super) async fn close(self) -> Result<(), StartError> {
        self.raft.stop().await;
        self.engine.close().await.map_err(|error| StartError::storage(&error))
    }

    async fn run(self, config: NodeConfig, client: Client) -> Result<Node, StartError> {
        let topology = self.replica.topology();
        let id = MemberId { cluster: topology.cluster, node: self.replica.node() };
        let raft_id = match self.start_consensus(&config, &client, id).await {
            Ok(raft_id) => raft_id,
            Err(error) => {
                // The first error is the one to report.
                let _ = self.close().await;
                return Err(error);
            }
        };
        let Self { engine, replica, raft, report, liveness } = self;
        let has_buckets = || engine.status().is_ok_and(|status| status.buckets > 0);
        let member = Arc::new(Member {
            id,
            raft_id,
            run: client.world.rand.next_u64(),
            started_at: client.world.clock.monotonic(),
            was_in_use: topology.is_formed || !topology.removed.is_empty() || has_buckets(),
            tasks: TaskGroup::new(Arc::clone(&client.world.runtime)),
            exit: watch::Sender::new(None),
            has_been_ready: AtomicBool::new(false),
            peers: Mutex::default(),
            findings: Mutex::default(),
            config,
            client,
            engine,
            replica,
            raft,
            liveness,
        });
        rival::follow_if_kept(&member).await;
        spawn_jobs(&member);
        tracing::info!(cluster = %id.cluster, node = %id.node, "started as a member of a cluster");
        Ok(Node { member, report: Arc::new(report) })
    }

    /// Checks that this node may take part, and returns its raft id.
    async fn start_consensus(
        &self,
        config: &NodeConfig,
        client: &Client,
        id: MemberId,
    ) -> Result<u64, StartError> {
        let topology = self.replica.topology();
        let own = topology.nodes.get(&id.node).ok_or(StartError::Removed)?;
        StartError::check_level(topology.level, config.max_level)?;
        if own.address != config.advertise {
            // It has either moved or been copied, and a copy must not vote even once.
            let survey = client.survey([own.address.clone()].into(), None).await;
            if members(&survey).any(|(_, other)| other.id == id) {
                return Err(StartError::Duplicate(own.address.clone()));
            }
        }
        let may_have_lost_log = self.engine.has_lost_log().await?;
        client.network.identify(id);
        let started = self.raft.start(&self.engine, StartOptions { may_have_lost_log }).await;
        started.map(|()| own.raft_id).map_err(|error| StartError::storage(&error))
    }
}

fn spawn_jobs(member: &Arc<Member>) {
    let (job, network) = (JobSpec::every_node, &member.client.network);
    let listen = listener(Arc::clone(network), Service::Snapshot);
    member.spawn_job(job("snapshot-listener").event_driven(), move |member| {
        let Member { client, engine, raft, .. } = &*member;
        SnapshotServer::new(client.world.clone(), engine.clone(), raft.clone()).run(listen())
    });
    let listen = listener(Arc::clone(network), Service::Membership);
    let serve = move |member| service::run(member, listen());
    member.spawn_job(job("membership-listener").event_driven(), serve);
    member.spawn_job(job("peer-list"), pings::run);
    member.spawn_job(job("announcements").event_driven(), announce);
    member.spawn_job(JobSpec::leader("topology"), leader::run);
    // It may have stopped consensus, or be in the middle of a snapshot.
    member.spawn_job(job("node-monitor").stops_server_on_panic(), monitor::run);
    member.spawn_job(job("space-monitor"), monitor::reopen_with_space);
    member.spawn_job(job("peer-search"), monitor::search_peers);
    member.spawn_job(job("successor-search"), monitor::search_successor);
    member.spawn_job(job("rival-search"), rival::watch);
    member.spawn_job(job("cluster-warnings"), warnings::log);
}

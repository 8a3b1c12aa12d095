//! Makes a member that has only half of its drives wait until it is safe to continue (decision 58).
//!
//! Either all other voters confirm that these drives are current, and the node keeps its vote, or a
//! leader replaces its raft id. Nothing on the drives changes before one of the two has happened.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::EngineConfig;
use coffer_storage_engine::engine::membership::{StoredNode, inspect};
use coffer_storage_engine::ports::network::Peer;
use coffer_storage_engine::replica::{DegradedStart, Topology};
use futures::future::{join_all, select};

use crate::config::NodeConfig;
use crate::consensus::{Doubt, Testimony, Unconfirmed};
use crate::error::{ChangeError, StartError};
use crate::membership::announcements::Announcements;
use crate::membership::client::{Client, members};
use crate::membership::protocol::{Admission, Applicant, Request, Standing};
use crate::membership::waiting::Waiting;

/// A new raft id costs a snapshot, so voters and drives that are late get this much time first.
const REJOIN_AFTER: Duration = Duration::from_secs(10);
const LOOK_FOR_DRIVES_EVERY: Duration = Duration::from_secs(2);

/// A member whose store is closed while it waits.
pub(super) struct Confirmation<'a> {
    pub(super) config: &'a NodeConfig,
    pub(super) client: &'a Client,
    pub(super) announcements: &'a Announcements,
    pub(super) stored: StoredNode,
    pub(super) topology: Arc<Topology>,
    pub(super) doubt: &'a Doubt,
    /// The paths of the missing drives.
    pub(super) missing: String,
}

impl Confirmation<'_> {
    /// Returns `None` if drives have come or gone, so that the start must begin again.
    pub(super) async fn wait(
        &self,
        storage: &EngineConfig,
    ) -> Result<Option<DegradedStart>, StartError> {
        let until_drives_change = async {
            let world = &self.client.world;
            while inspect(storage, world).await? == Some(self.stored) {
                world.runtime.sleep(LOOK_FOR_DRIVES_EVERY).await;
            }
            Ok(None)
        };
        let decision = async {
            let keeps_vote = self.until_decided().await?;
            Ok(Some(DegradedStart { drives: self.doubt.quorum.present.clone(), keeps_vote }))
        };
        let either =
            async { select(pin!(decision), pin!(until_drives_change)).await.factor_first().0 };
        self.announcements.testify_during(self.doubt.testimony.as_ref(), either).await
    }

    /// Returns whether the node keeps its vote.
    async fn until_decided(&self) -> Result<bool, StartError> {
        let (world, drives) = (&self.client.world, &self.missing);
        let mut waiting = Waiting::new(world);
        let rejoins_at = world.clock.monotonic() + REJOIN_AFTER;
        loop {
            let Err(obstacle) = self.ask_voters().await else {
                tracing::info!(drives, "the other voters confirm that no missing drive is newer");
                return Ok(true);
            };
            if world.clock.monotonic() >= rejoins_at && self.give_up_raft_id().await? {
                tracing::info!(drives, obstacle, "this node rejoins without the missing drives");
                return Ok(false);
            }
            let reason = format!(
                "the other nodes to confirm that this one can start without {drives}: {obstacle}. \
                 It starts by itself once they do, once they elect a leader, or once the missing \
                 drives are back. If none of that is possible, see \"Lost drives\" in \
                 docs/operations/cluster.md"
            );
            waiting.retry_after(reason).await;
        }
    }

    fn addresses(&self) -> BTreeSet<String> {
        let known = self.topology.nodes.values().map(|node| node.address.clone());
        let all = known.chain(self.config.other_peers()).chain(self.announcements.addresses());
        all.filter(|address| *address != self.config.advertise).collect()
    }

    /// The error says what is in the way.
    async fn ask_voters(&self) -> Result<(), String> {
        let Some(own) = &self.doubt.testimony else {
            return Err("they have no record by which they could tell".to_owned());
        };
        let ask = |address| async move {
            let peer = Peer { address, member: None };
            self.client.call::<Option<Testimony>>(&peer, &Request::Testify).await.ok().flatten()
        };
        let others = join_all(self.addresses().into_iter().map(ask)).await;
        let others: Vec<_> = others.into_iter().flatten().collect();
        own.confirm(&others).map_err(|reason| self.explain(reason))
    }

    fn explain(&self, reason: Unconfirmed) -> String {
        let name = |raft_id| match self.topology.node_of_raft_id(raft_id) {
            Some(node) if node == self.stored.node => "this node".to_owned(),
            Some(node) => self.topology.nodes[&node].address.clone(),
            None => "another voter".to_owned(),
        };
        match reason {
            Unconfirmed::NoTestimony(id) => {
                format!("{} is offline, or has lost its own log", name(id))
            }
            Unconfirmed::Outdated(id) => {
                format!("{} has continued on a drive that it lacks now", name(id))
            }
            Unconfirmed::AllWaiting => "all voters lack drives".to_owned(),
        }
    }

    /// Returns whether the cluster has committed that the old raft id no longer counts. Only then is
    /// it certain that the others can do without its vote.
    async fn give_up_raft_id(&self) -> Result<bool, StartError> {
        let StoredNode { node, store, .. } = self.stored;
        let own_id = self.topology.nodes[&node].raft_id;
        let survey = self.client.survey(self.addresses(), Some(node)).await;
        let mut leader = None;
        for (address, other) in members(&survey).filter(|(_, other)| other.store == store) {
            let is_own_cluster = other.id.cluster == self.topology.cluster;
            match other.standing {
                Standing::Member { raft_id } if raft_id > own_id => return Ok(true),
                _ if is_own_cluster => leader = leader.or_else(|| other.leader_peer()),
                Standing::Removed => {
                    return Err(StartError::given_up(address, node, &self.config.advertise));
                }
                _ => {}
            }
        }
        let Some(leader) = leader else { return Ok(false) };
        let NodeConfig { advertise: address, max_level, .. } = self.config.clone();
        let request = Request::Admit(Applicant { node, address, max_level });
        match self.client.call::<Admission>(&leader, &request).await {
            Ok(Ok(Standing::Member { .. })) => Ok(true),
            Ok(Ok(Standing::Removed)) => Err(StartError::Removed),
            Ok(Ok(Standing::Duplicate { address })) => Err(StartError::Duplicate(address)),
            Ok(Ok(Standing::Unknown) | Err(ChangeError::Unavailable(_))) | Err(_) => Ok(false),
            Ok(Err(error)) => Err(error.into()),
        }
    }
}

//! Gets a snapshot from the leader, and before it a new raft id if the node has none that it can use.
//! Both a new node and a member that the log cannot bring up to date go through this.

use std::collections::BTreeSet;
use std::time::Duration;

use coffer_storage_engine::engine::membership::SnapshotSink;
use coffer_storage_engine::ports::network::Peer;
use coffer_types::{ClusterId, NodeId, StoreId};

use super::client::{Client, Survey, advice, members};
use super::protocol::{Admission, Applicant, Condition, Greeting, Introduction, Request, Standing};
use super::waiting::Waiting;
use crate::config::NodeConfig;
use crate::error::{ChangeError, StartError};
use crate::snapshot::{self, SnapshotRequest, TransferError};

/// A full or failing drive does not recover at once, and every attempt costs the leader a scan.
const STORAGE_RETRY: Duration = Duration::from_secs(5);

/// The attempts of one node. A step that fails logs why, waits, and returns `None`.
pub(crate) struct CatchUp<'a> {
    client: &'a Client,
    config: &'a NodeConfig,
    node: NodeId,
    store: StoreId,
    /// `None` accepts any cluster of the store.
    pub(crate) cluster: Option<ClusterId>,
    /// `None` asks for a new one.
    pub(crate) raft_id: Option<u64>,
    /// The position that this node has.
    pub(crate) applied: u64,
    waiting: Waiting<'a>,
}

/// Whom to ask for a snapshot.
pub(crate) struct Source {
    peer: Peer,
    request: SnapshotRequest,
}

impl<'a> CatchUp<'a> {
    pub(crate) fn new(
        client: &'a Client,
        config: &'a NodeConfig,
        node: NodeId,
        store: StoreId,
    ) -> Self {
        let waiting = Waiting::new(&client.world);
        Self { client, config, node, store, cluster: None, raft_id: None, applied: 0, waiting }
    }

    /// Finds the leader through the nodes at these addresses, and is admitted if necessary.
    pub(crate) async fn find_source(
        &mut self,
        addresses: BTreeSet<String>,
    ) -> Result<Option<Source>, StartError> {
        let survey = self.client.survey(addresses, Some(self.node)).await;
        let Some(peer) = self.leader_in(&survey)?.or_else(|| self.furthest_in(&survey)) else {
            self.waiting.retry_after(self.why_no_leader(&survey)).await;
            return Ok(None);
        };
        if self.raft_id.is_none() {
            self.raft_id = self.apply_to(&peer).await?;
        }
        let request = self.raft_id.map(|raft_id| SnapshotRequest { node: self.node, raft_id });
        Ok(request.map(|request| Source { peer, request }))
    }

    /// Fills the sink, and returns it when it is ready to be committed.
    pub(crate) async fn fetch(&mut self, from: Source, sink: SnapshotSink) -> Option<SnapshotSink> {
        let Client { world, network } = self.client;
        let Err(error) = snapshot::fetch(world, network, &from.peer, from.request, &sink).await
        else {
            return Some(sink);
        };
        sink.abandon().await;
        self.waiting.retry_after(format!("a snapshot from {} ({error})", from.peer.address)).await;
        match error {
            TransferError::StaleRaftId => self.raft_id = None,
            TransferError::Storage(_) => world.runtime.sleep(STORAGE_RETRY).await,
            _ => {}
        }
        None
    }

    fn is_own_cluster(&self, member: &Introduction) -> bool {
        member.store == self.store && self.cluster.is_none_or(|own| own == member.id.cluster)
    }

    fn leader_in(&self, survey: &Survey) -> Result<Option<Peer>, StartError> {
        let own = members(survey).map(|(_, one)| one).filter(|member| self.is_own_cluster(member));
        let newest = own.filter(|member| member.leader.is_some()).max_by_key(|member| member.term);
        let Some(newest) = newest else { return Ok(None) };
        StartError::check_level(newest.level, self.config.max_level)?;
        Ok(newest.leader_peer())
    }

    /// A new leader takes office with its first commit. If that needs this node, and this node needs
    /// a snapshot, waiting for a leader would never end.
    fn furthest_in(&self, survey: &Survey) -> Option<Peer> {
        let is_usable = |member: &Introduction| {
            self.raft_id.is_some()
                && self.is_own_cluster(member)
                && member.condition == Condition::Working
                && member.applied > self.applied
        };
        let usable = members(survey).filter(|(_, member)| is_usable(member));
        let (address, member) = usable.max_by_key(|(_, member)| member.applied)?;
        Some(Peer { address: address.clone(), member: Some(member.id) })
    }

    fn why_no_leader(&self, survey: &Survey) -> String {
        let mut peers = Vec::new();
        for (address, greeting) in survey {
            let state = match greeting {
                Ok(Greeting::Member(member)) if self.is_own_cluster(member) => "no leader".into(),
                Ok(Greeting::Member(_)) => "it belongs to another cluster".into(),
                Ok(Greeting::Waiting(_)) => "it is not a member".into(),
                Err(error) => advice(error),
            };
            peers.push(format!("{address} ({state})"));
        }
        format!(
            "a leader to send a snapshot: {}. If most voters are lost for good, see `coffer node \
             recover`",
            peers.join(", ")
        )
    }

    async fn apply_to(&mut self, leader: &Peer) -> Result<Option<u64>, StartError> {
        let request = Request::Admit(Applicant {
            node: self.node,
            address: self.config.advertise.clone(),
            max_level: self.config.max_level,
        });
        let reason = match self.client.call::<Admission>(leader, &request).await {
            Ok(Ok(Standing::Member { raft_id })) => return Ok(Some(raft_id)),
            Ok(Ok(Standing::Removed)) => return Err(StartError::Removed),
            Ok(Ok(Standing::Duplicate { address })) => return Err(StartError::Duplicate(address)),
            Ok(Ok(Standing::Unknown)) => "it does not know this node".to_owned(),
            Ok(Err(ChangeError::Unavailable(reason))) => reason,
            Ok(Err(error)) => return Err(error.into()),
            Err(error) => advice(&error),
        };
        self.waiting.retry_after(format!("{} to admit this node ({reason})", leader.address)).await;
        Ok(None)
    }
}

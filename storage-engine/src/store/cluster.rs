//! What use cases need of the cluster. A store without peers always leads.

use std::pin::pin;
use std::sync::Arc;

use coffer_types::GroupId;
use futures::future::select;

use super::Store;
use crate::commit::{MemberState, OrderedLog};
use crate::metadata::{Applied, Command, MetadataError, Outcome};
use crate::model::CommandActor;
use crate::model::topology::{Topology, TopologyChange, TopologyError};
use crate::peers::{Barrier, ClusterView, LeaderTerm};
use crate::ports::SmallShard;

/// Why the topology was not changed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ChangeError {
    /// A condition of the change did not hold.
    #[error(transparent)]
    Rejected(#[from] TopologyError),
    /// The command has no outcome. It may still take effect.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl Store {
    pub(crate) fn member(&self) -> Option<&Arc<MemberState>> {
        self.shared.ordered.as_ref().map(|log| &log.member)
    }

    /// `None` without peers.
    pub(crate) fn cluster(&self) -> Option<&Arc<ClusterView>> {
        self.member().map(|member| &member.view)
    }

    /// Waits until the indexes show everything that any node has acknowledged.
    pub(crate) async fn barrier(&self) -> Result<Barrier, MetadataError> {
        match self.member() {
            Some(member) => member.consensus.barrier().await.or(Err(MetadataError::Unavailable)),
            None => Ok(Barrier { leader: self.identity().node, term: 0 }),
        }
    }

    /// The current term, if this node believes that it leads.
    pub(crate) fn leader_term(&self) -> Option<LeaderTerm> {
        self.cluster().map_or(Some(LeaderTerm(0)), |cluster| cluster.leader_term())
    }

    /// Whether the caller runs in the scope of a term that has not ended.
    pub(crate) fn is_in_current_term(&self) -> bool {
        self.cluster().is_none_or(|cluster| {
            LeaderTerm::current().is_some_and(|term| cluster.leader_term() == Some(term))
        })
    }

    /// Starts a job in each term that this node leads, and drops it when the term ends. Returns when
    /// the store closes. Without peers this only runs the job.
    pub(crate) async fn while_leading<F: Future<Output = ()>>(&self, mut job: impl FnMut() -> F) {
        let Some(cluster) = self.cluster() else { return job().await };
        let mut leadership = cluster.watch_leadership();
        let terms = async move {
            loop {
                let current = leadership.wait_for(|now| now.leader == Some(cluster.node)).await;
                let term = LeaderTerm(current.term);
                select(pin!(cluster.until_term_ends(term)), Box::pin(term.scope(job()))).await;
                cluster.until_term_ends(term).await;
            }
        };
        select(pin!(self.tasks().closing()), pin!(terms)).await;
    }

    /// The index in group 0 of the last write of a document since the start; 0 without peers.
    pub(crate) fn document_changes(&self) -> u64 {
        self.member().map_or(0, |member| member.documents.latest())
    }

    /// The same for one kind of document.
    pub(crate) fn document_kind_changed_at(&self, kind: &str) -> u64 {
        self.member().map_or(0, |member| member.documents.of_kind(kind))
    }

    /// Proposes a command whose caller needs its index.
    pub(crate) async fn propose_for_position(
        &self,
        group: GroupId,
        mut command: Command,
        small: Vec<SmallShard>,
    ) -> Result<Applied, MetadataError> {
        let admitted = self.admit_past_fence(&mut command, &small)?;
        let applied = match &self.shared.ordered {
            Some(log) => self.propose_ordered(log, group, command, small).await,
            None => self.log().propose(group, command, small, CommandActor::default()).await,
        }?;
        self.confirm_past_fence(&admitted, &applied.outcome).map(|()| applied)
    }

    /// Writes the shards that a command still lacks, and then submits it.
    pub(super) async fn propose_ordered(
        &self,
        log: &OrderedLog,
        group: GroupId,
        mut command: Command,
        small: Vec<SmallShard>,
    ) -> Result<Applied, MetadataError> {
        let written = self.extents().prepare(group, &mut command, small, self.is_urgent).await?;
        let _pin = written.hand_over();
        let mut extents = Vec::new();
        command.each_new_extent(&mut |new| extents.push(new.id));
        let applied = log.submit(group, command, self.asker, self.is_urgent).await;
        // After any other error the command may still be committed, so its shards must stay.
        if matches!(applied, Err(MetadataError::DriveFull)) {
            drop(self.extents().written(extents));
        }
        applied
    }

    /// Commits a change of the topology.
    pub(crate) async fn change_topology(&self, change: TopologyChange) -> Result<(), ChangeError> {
        self.topology_after(change).await.map(drop)
    }

    /// The same, and returns the topology directly after the change.
    pub(crate) async fn topology_after(
        &self,
        change: TopologyChange,
    ) -> Result<Arc<Topology>, ChangeError> {
        match self.commit(GroupId::SYSTEM, Command::ChangeTopology(change)).await? {
            Outcome::Topology(result) => Ok(result?),
            other => unreachable!("a change of the topology has no outcome {other:?}"),
        }
    }
}

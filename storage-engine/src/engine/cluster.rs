//! The engine in a cluster. A store without peers always leads, so callers need no special case.

use std::sync::Arc;

use coffer_types::{ClusterId, NodeId};
use futures::future::BoxFuture;

use super::{Engine, EngineConfig, OpenError, StartReport};
use crate::documents::DocumentView;
use crate::metadata::MetadataError;
use crate::ports::World;
use crate::ports::network::Peer;
use crate::replica::{Barrier, ClusterLinks, LeaderTerm, Replica, Topology, founding};

impl Engine {
    /// Opens a member of a cluster. This needs no leader, and never formats a store.
    pub fn open_member(
        config: EngineConfig,
        world: World,
        links: ClusterLinks,
    ) -> BoxFuture<'static, Result<(Self, StartReport), OpenError>> {
        Box::pin(async move {
            let (store, report) = crate::start::open_with(config, world, Some(links)).await?;
            Ok((Self { store }, report))
        })
    }

    /// Makes this store the only voter of a new cluster. It must then be closed, and opened with
    /// [`Self::open_member`].
    pub fn found_cluster(
        &self,
        cluster: ClusterId,
        address: String,
    ) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(founding::found(&self.store, cluster, address))
    }

    /// The handle for consensus; `None` without peers.
    pub fn replica(&self) -> Option<Replica> {
        Replica::of(&self.store)
    }

    /// Whether it was opened as a member of a cluster.
    pub fn is_member(&self) -> bool {
        self.store.cluster().is_some()
    }

    /// This node.
    pub fn node_id(&self) -> NodeId {
        self.store.identity().node
    }

    /// The topology as this node has applied it; `None` without peers.
    pub fn topology(&self) -> Option<Arc<Topology>> {
        self.store.cluster().map(|cluster| cluster.topology())
    }

    /// Where a member is reached.
    pub fn peer(&self, node: NodeId) -> Option<Peer> {
        self.store.cluster()?.peer(node)
    }

    /// Waits until this node shows everything that any node has acknowledged.
    pub fn barrier(&self) -> BoxFuture<'_, Result<Barrier, MetadataError>> {
        Box::pin(self.store.barrier())
    }

    /// The term of a barrier, if this node is its leader.
    pub fn leader_term_of(&self, barrier: Barrier) -> Option<LeaderTerm> {
        (barrier.leader == self.node_id()).then_some(LeaderTerm(barrier.term))
    }

    /// The current term, if this node believes that it leads.
    pub fn leader_term(&self) -> Option<LeaderTerm> {
        self.store.leader_term()
    }

    /// Returns once this node does not lead in this term; never without peers.
    pub fn until_term_ends(&self, term: LeaderTerm) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            match self.store.cluster() {
                Some(cluster) => cluster.until_term_ends(term).await,
                None => std::future::pending().await,
            }
        })
    }

    /// Starts a job in the scope of each term that this node leads, and drops it when the term ends.
    /// Returns when the engine closes. Without peers this only runs the job.
    pub async fn while_leading<F: Future<Output = ()>>(&self, job: impl FnMut() -> F) {
        self.store.while_leading(job).await;
    }

    /// All documents as they are now.
    pub fn document_view(&self) -> DocumentView {
        DocumentView::of(&self.store)
    }

    /// A [`DocumentView`] with a lower position than this is outdated. Always 0 without peers.
    pub fn document_changes(&self) -> u64 {
        self.store.document_changes()
    }
}

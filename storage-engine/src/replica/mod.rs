//! The engine as one replica of a cluster. The engine knows no consensus protocol: it submits
//! commands to a [`Consensus`], which calls back through a [`Replica`].
//!
//! ```text
//! any node     shards flushed ─► Consensus::submit
//! leader       Admission::admit ─► entry on a majority
//! every node   Replica::append ─► local log ─► apply ─► outcome
//! ```
//!
//! Every entry becomes exactly one command, and nothing else takes an index in a member's groups. So
//! tables and version ids are the same on all nodes.

mod admission;
mod append;
mod drives;
pub(crate) mod epochs;
pub(crate) mod founding;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;

use coffer_types::NodeId;

use crate::commit::MemberState;
use crate::limits::Limits;
use crate::ports::network::Network;
use crate::ports::{DriveError, WriteClass};
use crate::store::Store;

pub use crate::metadata::consensus::{Consensus, Rejection, SubmitError};
pub use crate::metadata::{Applied, MetadataError};
pub use crate::model::topology::{
    ClusterDrive, DrivePhase, FailureDomain, LEVEL, NODES_MAX, NODES_MIN, NodeDrive, NodeInfo,
    PREVIOUS_LEVEL, Phase, PlacementPolicy, RaftPosition, Role, Topology, TopologyChange,
    TopologyError,
};
pub use crate::peers::{Barrier, LeaderTerm, Leadership, Liveness, NoLeader, PeerState};
pub use crate::store::cluster::ChangeError;
pub use crate::watch;
pub use admission::Admission;
pub use append::{CommittedEntry, PendingOutcomes};
pub use drives::{DegradedStart, DriveQuorum};

/// What connects an engine to the other members.
#[derive(Clone, Debug)]
pub struct ClusterLinks {
    /// Orders commands.
    pub consensus: Arc<dyn Consensus>,
    /// Carries shards.
    pub network: Arc<dyn Network>,
    /// Which nodes are up.
    pub liveness: watch::Receiver<Liveness>,
    /// The highest level that this node supports: [`LEVEL`], unless an upgrade is simulated.
    pub max_level: u32,
    /// Without this, a member that has only half of its drives opens read-only.
    pub degraded: Option<DegradedStart>,
}

/// The engine of a member, as consensus and membership use it. Cheap to clone.
#[derive(Clone)]
pub struct Replica {
    pub(crate) store: Store,
    member: Arc<MemberState>,
}

impl Replica {
    /// `None` without peers.
    pub(crate) fn of(store: &Store) -> Option<Self> {
        Some(Self { member: Arc::clone(store.member()?), store: store.clone() })
    }

    /// This node.
    pub fn node(&self) -> NodeId {
        self.member.view.node
    }

    /// The topology, at least as new as [`Self::applied`].
    pub fn topology(&self) -> Arc<Topology> {
        self.member.view.topology()
    }

    /// Follows [`Self::topology`].
    pub fn watch_topology(&self) -> watch::Receiver<Arc<Topology>> {
        self.member.view.watch_topology()
    }

    /// The last entry that is durable in the local log and visible.
    pub fn applied(&self) -> RaftPosition {
        self.member.view.applied()
    }

    /// Follows [`Self::applied`].
    pub fn watch_applied(&self) -> watch::Receiver<RaftPosition> {
        self.member.view.watch_applied()
    }

    /// The sizes that the engine runs with.
    pub fn limits(&self) -> &Limits {
        self.store.limits()
    }

    /// Whether the local log has only its reserve left.
    pub fn is_log_full(&self) -> bool {
        matches!(self.store.local().log.handle.admit(WriteClass::Normal), Err(DriveError::Full))
    }

    /// Whether a drive hangs that this node cannot do without. Such a drive returns no error.
    pub fn is_hung(&self) -> bool {
        let now = self.store.world().clock.monotonic();
        self.store.drives().members().in_service().any(|pool| pool.health().is_hung(now))
    }

    /// Why entries cannot be logged or applied. It ends if drives that were missing return.
    pub fn failure(&self) -> Option<String> {
        let of_drives = || self.store.drives().members().may_write().err().map(|it| it.to_string());
        self.store.checkpoints().failure.get().cloned().or_else(of_drives)
    }

    /// Commits a change of the topology, from any node. In the scope of a term it is bound to that.
    pub async fn change(&self, change: TopologyChange) -> Result<(), ChangeError> {
        self.store.change_topology(change).await
    }
}

impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Replica({} at {})", self.node(), self.applied().index)
    }
}

//! Terms of leadership, and the scope that binds work to one.
//!
//! Work that relies on a lock or a cache in the leader's memory is correct only while no other node
//! has led. So it runs in the scope of a term, and its commands are accepted in that term only.

use std::fmt::Debug;

use coffer_types::NodeId;
use futures::future::BoxFuture;

tokio::task_local! {
    static TERM: Option<LeaderTerm>;
}

/// The newest term that this node knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    /// The term.
    pub term: u64,
    /// Its leader, if known. This node counts only once it has applied all entries of earlier terms.
    pub leader: Option<NodeId>,
}

impl Leadership {
    /// The term, if this node is its leader.
    pub fn term_of(self, node: NodeId) -> Option<LeaderTerm> {
        (self.leader == Some(node)).then_some(LeaderTerm(self.term))
    }
}

/// Shows that this node has applied everything that was acknowledged before it asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Barrier {
    /// The leader that confirmed it.
    pub leader: NodeId,
    /// That leader's term.
    pub term: u64,
}

/// A barrier has timed out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this node has no contact with a leader, or has not caught up with it")]
pub struct NoLeader;

/// The part of consensus that the layers below the metadata need.
pub(crate) trait BarrierSource: Send + Sync + Debug {
    fn pass(&self) -> BoxFuture<'_, Result<Barrier, NoLeader>>;
}

/// A term in which this node leads or has led. A store without peers always leads in term 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LeaderTerm(pub u64);

impl LeaderTerm {
    /// Binds all commands of a future to this term.
    pub fn scope<F: Future>(self, future: F) -> impl Future<Output = F::Output> {
        TERM.scope(Some(self), future)
    }

    /// The term of the enclosing scope.
    pub fn current() -> Option<Self> {
        TERM.try_with(|term| *term).ok().flatten()
    }

    /// Carries the caller's scope, if any, into a future that will run as another task.
    pub fn inherit<F: Future>(future: F) -> impl Future<Output = F::Output> {
        TERM.scope(Self::current(), future)
    }
}
